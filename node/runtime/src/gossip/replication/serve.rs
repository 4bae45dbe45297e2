//! Serves a peer's pull from the store, block by block in ascending order, within its byte credit.

use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::mpsc;
use vigil_backend::run_blocking;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{Layout, LogStore, StoreError};
use vigil_gossip::{End, Event, Link, Part, Pull, ServeId};
use vigil_gossip_libp2p::Serving;
use vigil_model::{BlockRef, ClassSet, LogNumber};

use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::crdt::dropped::DroppedBodies;
use crate::crdt::wire;

/// Number of frames read ahead of the network; each holds at most one block.
const READ_AHEAD: usize = 4;

/// The response to one pull.
pub(crate) struct Answer {
    pub(crate) link: Link,
    pub(crate) serve: ServeId,
    pub(crate) request: Pull,
    /// What the peer reads.
    pub(crate) layout: Layout,
    pub(crate) reads_summaries: bool,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) core: Sender<CoreMessage>,
}

impl Answer {
    /// Sends the requested blocks that are stored locally, then the end marker.
    pub(crate) async fn send(self, mut serving: Serving) {
        let (frames, mut read) = mpsc::channel(READ_AHEAD);
        let store = self.store.clone();
        let request = self.request.clone();
        let Answer { layout, reads_summaries, .. } = self;
        let reading =
            run_blocking(move || Range { store: &*store, request: &request, layout, reads_summaries }.read(&frames));
        let mut bytes = 0;
        while let Some(frame) = next(&mut read, &mut serving).await {
            bytes += frame.len() as u64;
            if serving.send(&frame).await.is_err() {
                break;
            }
        }
        drop(read);
        // The reader stops when its channel closes. If it panics, the response has no end marker.
        if let Ok(last) = reading.await {
            finish(serving, &last).await;
        }
        send_to_core(
            &self.core,
            CoreMessage::Gossip(Box::new(Event::Served { link: self.link, serve: self.serve, bytes })),
        )
        .await;
    }
}

/// Returns the next frame, flushing buffered output before waiting for it.
async fn next(read: &mut mpsc::Receiver<Vec<u8>>, serving: &mut Serving) -> Option<Vec<u8>> {
    if let Ok(frame) = read.try_recv() {
        return Some(frame);
    }
    // A disconnected peer is detected by the next send.
    let _ = serving.flush().await;
    read.recv().await
}

/// Sends the last frame, ignoring a disconnected peer.
pub(crate) async fn finish(mut serving: Serving, last: &[u8]) {
    if serving.send(last).await.is_ok() {
        let _ = serving.finish().await;
    }
}

/// The result of reading one seq.
enum Read {
    Frame(Box<BlockFrame>),
    /// The block has no such body.
    Nothing,
    /// Its bodies were dropped here.
    Dropped,
    /// The requested data is not stored locally.
    NotHeld,
}

/// Reads the requested range from the store.
struct Range<'a> {
    store: &'a dyn LogStore,
    request: &'a Pull,
    layout: Layout,
    reads_summaries: bool,
}

impl Range<'_> {
    /// Sends the frames to `frames`, and returns the final one, which says where the range ended.
    fn read(&self, frames: &mpsc::Sender<Vec<u8>>) -> Vec<u8> {
        let mut next = self.request.from;
        let mut credit = u64::from(self.request.bytes);
        let Some(number) = self.store.log_number(&self.request.log) else { return wire::end(next, End::NotHeld) };
        let dropped = DroppedBodies::of(self.store);
        let pruned = self.store.pruned(number);
        let after = |seq: u64| pruned.next_kept(seq).clamp(seq + 1, self.request.until);
        let mut first_dropped = None;
        let mut has_sent = false;
        while next < self.request.until {
            let frame = match self.frame(number, next, &dropped) {
                Ok(Read::Frame(frame)) => frame,
                Ok(Read::Nothing) => {
                    next = after(next);
                    continue;
                }
                Ok(Read::Dropped) => {
                    first_dropped.get_or_insert(next);
                    next = after(next);
                    continue;
                }
                Ok(Read::NotHeld) => return wire::end(next, End::NotHeld),
                Err(error) => {
                    tracing::warn!(%error, "a block cannot be sent to a peer");
                    return wire::end(next, End::NotHeld);
                }
            };
            let bytes = wire::block(&frame);
            let length = bytes.len() as u64;
            if frames.blocking_send(bytes).is_err() {
                return wire::end(next, End::Broken);
            }
            has_sent = true;
            next = frame.seq + 1;
            credit = credit.saturating_sub(length);
            if credit == 0 && next < self.request.until {
                return wire::end(next, End::Credit);
            }
        }
        match first_dropped {
            // The peer then asks what this node holds, and pauses before it pulls again.
            Some(seq) if !has_sent => wire::end(seq, End::NotHeld),
            _ => wire::end(next, End::Done),
        }
    }

    /// A pull of bodies passes over a pruned header. A pull of blocks gets its summary with the next block, or else
    /// ends, and the peer turns to another member.
    fn without_header(&self, at: BlockRef, dropped: &DroppedBodies) -> Result<Read, StoreError> {
        let pruned = self.store.pruned(at.log);
        if self.request.part == Part::Bodies && pruned.containing(at.seq).is_some() {
            let is_dropped = self.request.classes.iter().any(|class| dropped.has(at, class));
            return Ok(if is_dropped { Read::Dropped } else { Read::Nothing });
        }
        let Some(summary) = pruned.transferable(at.seq).filter(|_| self.reads_summaries) else {
            return Ok(Read::NotHeld);
        };
        Ok(match self.frame(at.log, summary.seqs.end, dropped)? {
            Read::Frame(frame) if frame.seq == summary.seqs.end => Read::Frame(Box::new(frame.after(Some(summary)))),
            // The next block was pruned meanwhile.
            _ => Read::NotHeld,
        })
    }

    /// Reads the block, or only the bodies, of one seq.
    #[expect(clippy::disallowed_methods, reason = "a peer fetches elsewhere what this node lacks")]
    fn frame(&self, log: LogNumber, seq: u64, dropped: &DroppedBodies) -> Result<Read, StoreError> {
        let at = BlockRef { log, seq };
        let Some(header) = self.store.header(at)? else { return self.without_header(at, dropped) };
        let listed: ClassSet = header.header.bodies.iter().map(|body| body.class).collect();
        // The peer may not know of all dropped ranges, and needs the bodies that follow them.
        let kept: ClassSet = listed.iter().filter(|class| !dropped.has(at, *class)).collect();
        let wanted = kept.common(self.request.classes);
        let mut bodies = Vec::new();
        for class in wanted.iter() {
            // A damaged body is left out; the peer fetches it elsewhere.
            if let Ok(Some(body)) = self.store.encoded(at, class, self.layout) {
                bodies.push((class, WireBody::Encoded(body.0)));
            }
        }
        // The peer would wait for ever for control records that have just been compacted.
        if bodies.len() < wanted.iter().count() && self.store.header(at)?.is_none() {
            return self.without_header(at, dropped);
        }
        let backfill = self.request.part == Part::Bodies;
        if backfill && wanted.is_empty() {
            let was_listed = !listed.common(self.request.classes).is_empty();
            return Ok(if was_listed { Read::Dropped } else { Read::Nothing });
        }
        if backfill && bodies.len() < wanted.iter().count() {
            return Ok(Read::NotHeld);
        }
        Ok(Read::Frame(Box::new(match backfill {
            true => BlockFrame::backfill(self.request.log, seq, bodies),
            false => BlockFrame::block(header, bodies),
        })))
    }
}
