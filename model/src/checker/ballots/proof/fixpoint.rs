//! Grows the views and the interference until neither changes.

use super::board::{Board, Interference, Outlook, Outlooks, Rank};
use super::local::{Frame, Local, PRESENT};
use super::obligation::{Obligation, catching};
use super::transitions::Locals;
use super::views::{Expansion, Known};
use super::work::{Unproved, Workers};
use crate::checker::search::{Progress, Stop};
use lease_core::format::HostBlock;
use lease_core::numbers::Stamp;
use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

/// How many states of hosts the threads expand between two merges.
const BATCH: usize = 2048;
/// The measured memory for each state of a host, with its engine, its successors and the tables' spare room.
const BYTES_PER_STATE: u64 = 2_400;

#[derive(Default)]
struct Node {
    seen: Outlooks,
    /// The outlooks that wait for their expansion.
    waiting: Outlooks,
    known: Mutex<Known>,
}

#[derive(Default)]
pub(super) struct Views {
    /// By the id of the host's state. Ids depend on the threads, so they never give an order.
    nodes: Vec<Node>,
    in_order: Vec<u32>,
    queue: VecDeque<u32>,
    pub(super) count: u64,
}

impl Views {
    pub(super) fn states(&self) -> u64 {
        self.in_order.len() as u64
    }

    pub(super) fn contains(&self, id: u32, outlook: Outlook) -> bool {
        self.nodes.get(id as usize).is_some_and(|node| (Outlooks::from(outlook) - node.seen).is_empty())
    }

    /// Records views, and returns the new ones.
    fn see(&mut self, id: u32, outlooks: Outlooks) -> Outlooks {
        self.nodes.resize_with(self.nodes.len().max(id as usize + 1), Node::default);
        let node = &mut self.nodes[id as usize];
        let new = outlooks - node.seen;
        if !new.is_empty() {
            self.in_order.extend(node.seen.is_empty().then_some(id));
            node.seen = node.seen | new;
            self.count += new.len();
        }
        new
    }

    fn enqueue(&mut self, id: u32, outlooks: Outlooks) {
        let node = &mut self.nodes[id as usize];
        self.queue.extend((node.waiting.is_empty() && !outlooks.is_empty()).then_some(id));
        node.waiting = node.waiting | outlooks;
    }

    fn add(&mut self, id: u32, outlooks: Outlooks) {
        let new = self.see(id, outlooks);
        self.enqueue(id, new);
    }

    pub(super) fn search(&mut self, locals: &Locals, workers: &Workers<'_>) -> Result<(), Unproved> {
        let context = &locals.context;
        for me in 0..context.hosts() {
            let joined = catching(me, || {
                Obligation::OwnNumbers
                    .require(context.joins_safely(me))
                    .map_err(|it| it.at(me, "joins on a faulty disk"))?;
                let host = context.running_host(me, PRESENT, Stamp::FREE);
                let local = Local { me, host, own: HostBlock::default(), top: 0, won: Vec::new() };
                Frame::canonical(context).abstracted(local).map_err(|obligation| obligation.at(me, "joins"))
            });
            self.add(
                locals.all.id(joined.map_err(Unproved::Failed)?),
                Outlook { board: Board::FRESH, rank: Rank::Behind }.into(),
            );
        }
        let mut interference = vec![Vec::new(); Board::COUNT];
        while !self.queue.is_empty() {
            self.expand_batch(locals, &mut interference, workers)?;
            let bytes = self.states() * BYTES_PER_STATE;
            (workers.progress)(&Progress { unique: self.count, generated: self.count, bytes });
            if workers.options.max_bytes.is_some_and(|most| bytes > most) {
                return Err(Unproved::Stopped(Stop::Memory));
            }
        }
        Ok(())
    }

    fn expand_batch(
        &mut self,
        locals: &Locals,
        interference: &mut [Vec<Interference>],
        workers: &Workers<'_>,
    ) -> Result<(), Unproved> {
        let batch: Vec<_> = self.queue.drain(..BATCH.min(self.queue.len())).collect();
        let all_found = workers.map(batch.len(), &|index| {
            let (id, node) = (batch[index], &self.nodes[batch[index] as usize]);
            let known = &mut node.known.lock().unwrap_or_else(PoisonError::into_inner);
            catching(locals.all.get(id).me, || {
                Expansion::new(locals, interference, id, known).run(node.waiting, node.seen)
            })
        })?;
        for (&id, found) in batch.iter().zip(&all_found) {
            self.nodes[id as usize].waiting = Outlooks::default();
            self.see(id, found.covered);
        }
        let mut changed_boards = 0;
        for found in all_found {
            found.views.into_iter().for_each(|(id, outlooks)| self.add(id, outlooks));
            for step in found.interference {
                if !interference[step.from.index()].contains(&step) {
                    interference[step.from.index()].push(step);
                    changed_boards |= 1 << step.from.index();
                }
            }
        }
        if changed_boards != 0 {
            for id in self.in_order.clone() {
                self.enqueue(id, self.nodes[id as usize].seen.on(changed_boards));
            }
        }
        Ok(())
    }
}
