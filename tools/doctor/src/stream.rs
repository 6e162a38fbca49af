//! Reads an image that can be read only once, from start to end: a compressed one, or one from a pipe.
//!
//! The doctor reads a lease disk at any offset, and some parts twice. So the stream is cut into pieces of 4096 bytes,
//! and those that are not all zero stay in memory.

use lease_core::format::is_zero;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, Read};

/// The size of a piece in bytes.
const PIECE: usize = 4096;
/// The largest number of pieces that are kept in memory. Lease disks consist mostly of zeros, which need no memory.
const PIECES_MAX: usize = (256 << 20) / PIECE;

/// A stream that keeps all pieces with other bytes than zeros, so that they can be read again.
pub(crate) struct Stream {
    /// The part of the stream that was not read yet.
    bytes: Box<dyn Read>,
    /// The pieces that are not all zero, by their number from the start of the stream.
    pieces: BTreeMap<u64, Vec<u8>>,
    /// How many bytes were read so far.
    end: u64,
    is_over: bool,
}

impl fmt::Debug for Stream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stream").field("end", &self.end).finish_non_exhaustive()
    }
}

impl Stream {
    pub(crate) fn new(bytes: Box<dyn Read>) -> Stream {
        Stream { bytes, pieces: BTreeMap::new(), end: 0, is_over: false }
    }

    /// Copies the bytes from `offset` on into `buffer`, and reads the stream that far if needed. Returns their number,
    /// which is smaller than the buffer only at the end. `offset` must be the start of a piece.
    pub(crate) fn read(&mut self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.advance(offset + buffer.len() as u64)?;
        let filled = self.end.saturating_sub(offset).min(buffer.len() as u64) as usize;
        for (number, part) in (offset / PIECE as u64..).zip(buffer[..filled].chunks_mut(PIECE)) {
            match self.pieces.get(&number) {
                Some(piece) => part.copy_from_slice(&piece[..part.len()]),
                // Pieces of zeros are not kept.
                None => part.fill(0),
            }
        }
        Ok(filled)
    }

    /// Reads the stream up to `end`, or until the stream ends, and keeps the pieces that are not all zero. Fails if
    /// there are more than [`PIECES_MAX`] of them.
    fn advance(&mut self, end: u64) -> io::Result<()> {
        while self.end < end && !self.is_over {
            let mut piece = Vec::with_capacity(PIECE);
            (&mut self.bytes).take(PIECE as u64).read_to_end(&mut piece)?;
            self.is_over = piece.len() < PIECE;
            let number = self.end / PIECE as u64;
            self.end += piece.len() as u64;
            if is_zero(&piece) {
                continue;
            }
            if self.pieces.len() == PIECES_MAX {
                return Err(io::Error::other("it has too much data for a packed lease disk: unpack it first"));
            }
            self.pieces.insert(number, piece);
        }
        Ok(())
    }
}
