//! Reads a lease disk for the doctor, while other hosts may write to it. Bypasses the page cache of this host, which
//! may contain old data.

use crate::stream::Stream;
use inputs::Source;
use inputs::open::is_packed;
use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// O_DIRECT as Linux defines it. The last value is that of x86, s390 and RISC-V.
const DIRECT: i32 = if cfg!(any(target_arch = "aarch64", target_arch = "arm")) {
    0o200_000
} else if cfg!(any(target_arch = "powerpc", target_arch = "powerpc64")) {
    0o400_000
} else {
    0o40_000
};
/// With O_DIRECT, the kernel accepts only addresses and lengths that are multiples of this.
const ALIGNED: usize = 4096;
const LOG_PART: usize = 16 << 10;

/// A disk or an image, opened only for reading. Compressed images are decompressed while they are read.
#[derive(Debug)]
pub struct Reader {
    content: Content,
    /// The size of the disk in bytes. `u64::MAX` if it is not known before the end is reached.
    pub length: u64,
    /// Whether reads bypass the page cache. Not all file systems support that.
    pub direct: bool,
    /// Holds the bytes of the last read, at an aligned address.
    buffer: Vec<u8>,
}

/// Where the bytes come from.
#[derive(Debug)]
enum Content {
    /// A file or device that can be read at any offset.
    File(File),
    /// Standard input, a pipe or a compressed file, which can be read only once.
    Stream(Stream),
}

impl Reader {
    /// Opens a disk or an image; `-` is standard input. Standard input, pipes and compressed files are read as streams.
    ///
    /// # Errors
    ///
    /// Fails if it cannot be read.
    pub fn open(path: &Path) -> io::Result<Reader> {
        let stream = |source: &Source| {
            let bytes =
                source.open().map_err(|error| io::Error::other(error.why.trim_start_matches("cannot read it: ")))?;
            let content = Content::Stream(Stream::new(bytes));
            Ok(Reader { content, length: u64::MAX, direct: false, buffer: Vec::new() })
        };
        if path == Path::new("-") {
            return stream(&Source::file(path, None));
        }
        let opened = OpenOptions::new().read(true).custom_flags(DIRECT).open(path);
        let (mut file, direct) = match opened {
            // The file system does not support O_DIRECT.
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => (File::open(path)?, false),
            other => (other?, true),
        };
        let length = match file.seek(SeekFrom::End(0)) {
            Ok(length) => length,
            // A pipe can be read only once, so it needs a stream.
            Err(error) if error.kind() == io::ErrorKind::NotSeekable => return stream(&Source::file(path, None)),
            Err(error) => return Err(error),
        };
        let mut reader = Reader { content: Content::File(file), length, direct, buffer: Vec::new() };
        if is_packed(reader.read(0, ALIGNED)?) {
            return stream(&Source::file(path, None));
        }
        Ok(reader)
    }

    /// Whether it begins as a log.
    pub(crate) fn is_log(&mut self) -> bool {
        self.read(0, LOG_PART).is_ok_and(crate::logs::is_log)
    }

    /// Reads as [`Reader::read`] does, and calls `news` before each request. A log is read in small parts, so that a
    /// slow mount or pipe shows progress. A lease disk needs few requests instead.
    pub(crate) fn read_with_news(
        &mut self,
        offset: u64,
        length: usize,
        is_log: bool,
        news: &mut dyn FnMut(),
    ) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        loop {
            news();
            let wanted = if is_log { LOG_PART.min(length - bytes.len()) } else { length };
            let part = self.read(offset + bytes.len() as u64, wanted)?;
            bytes.extend_from_slice(part);
            if part.len() < wanted || bytes.len() == length {
                return Ok(bytes);
            }
        }
    }

    /// Reads `length` bytes from `offset` on, or fewer at the end of the disk.
    ///
    /// # Errors
    ///
    /// Fails if they cannot be read.
    pub fn read(&mut self, offset: u64, length: usize) -> io::Result<&[u8]> {
        // O_DIRECT needs an aligned address, so use an aligned part of a larger buffer.
        // The allocator has zeroed pages at hand, whereas `resize` writes each byte.
        if self.buffer.len() < length + ALIGNED {
            self.buffer = vec![0; length + ALIGNED];
        }
        let start = self.buffer.as_ptr().align_offset(ALIGNED);
        let buffer = &mut self.buffer[start..start + length];
        let file = match &mut self.content {
            Content::File(file) => file,
            Content::Stream(stream) => {
                let filled = stream.read(offset, buffer)?;
                return Ok(&buffer[..filled]);
            }
        };
        file.seek(SeekFrom::Start(offset))?;
        let mut filled = 0;
        while filled < length {
            match file.read(&mut buffer[filled..]) {
                Ok(0) => break,
                Ok(more) => filled += more,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
            // A short read means the end of the disk. Besides, the next read would not be aligned.
            if filled % ALIGNED != 0 {
                break;
            }
        }
        Ok(&buffer[..filled])
    }
}
