//! Serves a peer's pull from the store, block by block in ascending order, within its byte credit.

use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::mpsc;
use vigil_backend::run_blocking;
use vigil_crdt::transfer::BlockFrame;
use vigil_crdt::{LogStore, StoreError};
use vigil_fate::DroppedBodies;
use vigil_gossip::{End, Event, Link, Part, Pull, ServeId};
use vigil_gossip_libp2p::{EncodedFrame, FrameEncoder, Outgoing, Serving};
use vigil_model::{BlockRef, ClassSet, LogNumber};

use super::framing::{Form, Framer};
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::crdt::wire;

/// Number of frames read ahead of the network; each holds one block or group.
const READ_AHEAD: usize = 4;

/// The response to one pull.
pub(crate) struct Answer {
    pub(crate) link: Link,
    pub(crate) serve: ServeId,
    pub(crate) request: Pull,
    pub(crate) form: Form,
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
        let Answer { form, reads_summaries, .. } = self;
        let reading =
            run_blocking(move || Range { store: &*store, request: &request, form, reads_summaries }.send(frames));
        let mut bytes = 0;
        while let Some(frame) = next(&mut read, &mut serving).await {
            bytes += frame.bytes() as u64;
            if serving.send_encoded(&frame).await.is_err() {
                break;
            }
        }
        drop(read);
        // The reader stops when its channel closes. If it fails, the response has no end marker.
        if let Ok(Some(last)) = reading.await {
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
async fn next(read: &mut mpsc::Receiver<EncodedFrame>, serving: &mut Serving) -> Option<EncodedFrame> {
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

/// Compresses the frames of a response, and passes them to the network.
struct Output {
    encoder: FrameEncoder,
    frames: mpsc::Sender<EncodedFrame>,
    bytes: usize,
}

impl Output {
    /// Returns `None` if the response cannot go on.
    fn send(&mut self, frames: &[Outgoing]) -> Option<()> {
        for frame in frames {
            let encoded = self.encoder.encode(frame);
            let encoded = encoded.inspect_err(|error| tracing::warn!(%error, "cannot compress blocks")).ok()?;
            self.bytes += encoded.bytes();
            self.frames.blocking_send(encoded).ok()?;
        }
        Some(())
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
    form: Form,
    reads_summaries: bool,
}

impl Range<'_> {
    /// Sends the frames to `frames`, and returns the final one, which says where the range ended. Returns `None` if
    /// one could not be sent.
    fn send(&self, frames: mpsc::Sender<EncodedFrame>) -> Option<Vec<u8>> {
        let mut framer = Framer::new(self.store, self.form);
        let mut output = Output { encoder: FrameEncoder::default(), frames, bytes: 0 };
        let (next, end) = self.read(&mut framer, &mut output)?;
        output.send(&framer.flush())?;
        Some(wire::end(next, end))
    }

    /// Returns the first seq that was not read, and why.
    fn read(&self, framer: &mut Framer<'_>, output: &mut Output) -> Option<(u64, End)> {
        let mut next = self.request.from;
        let Some(number) = self.store.log_number(&self.request.log) else { return Some((next, End::NotHeld)) };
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
                Ok(Read::NotHeld) => return Some((next, End::NotHeld)),
                Err(error) => {
                    tracing::warn!(%error, "a block cannot be sent to a peer");
                    return Some((next, End::NotHeld));
                }
            };
            has_sent = true;
            next = frame.seq + 1;
            output.send(&framer.push(*frame))?;
            if output.bytes >= self.request.bytes as usize && next < self.request.until {
                return Some((next, End::Credit));
            }
        }
        match first_dropped {
            // The peer then asks what this node holds, and pauses before it pulls again.
            Some(seq) if !has_sent => Some((seq, End::NotHeld)),
            _ => Some((next, End::Done)),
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
            if let Some(body) = self.form.body(self.store, at, class) {
                bodies.push((class, body));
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
