//! The network between the hosts and the array. leaselab passes each Ethernet frame on itself, so that nothing else is
//! reachable, and so that a cut takes effect at once.
//!
//! The last byte of a guest's Ethernet address is its number. The last byte of an address of the array is the number of
//! the storage, counted from 1.

use crate::rack::ARRAY;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufReader, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// QEMU sends the length of each frame before it, in so many bytes.
const LENGTH: usize = 4;
/// How many frames may wait for a guest. Further ones are dropped, as by a real switch.
const QUEUE: usize = 1000;

#[derive(Clone, Default)]
pub(crate) struct Switch(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    ports: BTreeMap<usize, SyncSender<Vec<u8>>>,
    /// Each guest and storage between which no frame passes.
    cuts: BTreeSet<(usize, u8)>,
    /// What each guest has sent into a cut, since [`Switch::take_dropped`] last asked.
    dropped: BTreeMap<(usize, u8), BTreeSet<Frame>>,
}

/// What an Ethernet frame carries.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Frame {
    Ip,
    Arp,
}

impl Switch {
    /// Connects a guest's network card, in place of its earlier one.
    pub(crate) fn plug(&self, guest: usize, card: UnixStream) -> std::io::Result<()> {
        let (port, frames) = sync_channel::<Vec<u8>>(QUEUE);
        let mut outgoing = card.try_clone()?;
        self.state().ports.insert(guest, port);
        std::thread::spawn(move || frames.iter().try_for_each(|frame| outgoing.write_all(&frame)));
        let (switch, mut incoming) = (self.clone(), BufReader::new(card));
        std::thread::spawn(move || -> std::io::Result<()> {
            loop {
                let mut length = [0; LENGTH];
                incoming.read_exact(&mut length)?;
                let mut frame = vec![0; LENGTH + u32::from_be_bytes(length) as usize];
                frame[..LENGTH].copy_from_slice(&length);
                incoming.read_exact(&mut frame[LENGTH..])?;
                switch.pass_on(guest, &frame);
            }
        });
        Ok(())
    }

    /// Cuts or mends both paths from a guest to the storage with this index.
    pub(crate) fn set_cut(&self, guest: usize, storage: u8, is_cut: bool) {
        let (cuts, cut) = (&mut self.state().cuts, (guest, storage + 1));
        let _ = if is_cut { cuts.insert(cut) } else { cuts.remove(&cut) };
    }

    pub(crate) fn is_cut(&self, guest: usize, storage: u8) -> bool {
        self.state().cuts.contains(&(guest, storage + 1))
    }

    pub(crate) fn has_cut(&self, guest: usize) -> bool {
        self.state().cuts.iter().any(|(cut, _)| *cut == guest)
    }

    /// Returns the kinds of frames that a guest has sent into its cut from a storage since the last call.
    pub(crate) fn take_dropped(&self, guest: usize, storage: u8) -> BTreeSet<Frame> {
        self.state().dropped.remove(&(guest, storage + 1)).unwrap_or_default()
    }

    fn pass_on(&self, from: usize, with_length: &[u8]) {
        let frame = &with_length[LENGTH..];
        let mut state = self.state();
        // Where the array's address ends, in a frame from the array and in one to it.
        let (kind, ends) = match frame.get(12..14) {
            Some([0x08, 0x00]) => (Frame::Ip, [29, 33]),
            Some([0x08, 0x06]) => (Frame::Arp, [31, 41]),
            _ => return,
        };
        let Some(storage) = frame.get(ends[usize::from(from != ARRAY)]) else { return };
        if state.cuts.contains(&(from, *storage)) {
            state.dropped.entry((from, *storage)).or_default().insert(kind);
        }
        for (to, port) in &state.ports {
            let is_addressed = frame[0] == 0xff || usize::from(frame[5]) == *to;
            if is_addressed && (from == ARRAY) != (*to == ARRAY) && !state.cuts.contains(&(from.max(*to), *storage)) {
                let _ = port.try_send(with_length.to_vec());
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
