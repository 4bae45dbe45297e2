//! Selects the blocks of an archive and streams them with their bodies, wherever those are, with backpressure.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::{StreamExt, stream};
use tokio::sync::mpsc;
use vigil_backend::{Absence, ArchiveSelection, ClusterFailure, FailureKind, Obstacle, Pieces, fail};
use vigil_crdt::archive::{Encoder, Manifest, Stretch};
use vigil_crdt::control::{ColdObject, Control};
use vigil_crdt::headers::{self, held, sealed_before};
use vigil_crdt::limits::ARCHIVE_LOGS_MAX;
use vigil_crdt::subtrees::Subtrees;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{EncodedBody, Layout, LogHead, LogStore, PrunedHeaders, StoreError, Summary};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, ClusterId, LogId, LogNumber, NodeId};

use crate::base::clock;
use crate::base::follower::LogFollower;
use crate::base::headers::sealed;
use crate::crdt::signed_bodies::{BlockId, ColdReads, SignedBodies};

/// Bytes buffered before a chunk is sent.
const PIECE_BYTES: usize = 256 * 1024;
/// Maximum number of chunks queued for the consumer.
const PIECES_WAITING: usize = 4;
/// Blocks whose bodies are read together.
const BLOCKS_AT_ONCE: usize = 64;
const _: () = assert!(BLOCKS_AT_ONCE <= crate::base::limits::BODIES_AT_ONCE);

/// Why an archive was not written to its file.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    #[error(transparent)]
    Selection(#[from] ClusterFailure),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    File(#[from] io::Error),
}

/// Writes some classes of a store that no node has open as an archive, as of its last block. Returns the number of
/// bodies that it has but cannot read.
pub fn archive_of(
    store: Arc<dyn LogStore>,
    (cluster, node): (ClusterId, NodeId),
    classes: ClassSet,
    file: &mut dyn Write,
) -> Result<u64, ExportError> {
    let made = store.log_heads().iter().map(sealed).max();
    let choice = ArchiveSelection { classes, logs: Vec::new(), nodes: Vec::new(), from: None, to: None };
    let mut selection = Selection::choose(store.clone(), cluster, node, &choice, &[])?;
    selection.manifest.made = made.expect("a store without a log has no blocks to choose");
    let mut wrote = Ok(());
    let closed = ClosedStore { store, unreadable: AtomicU64::new(0) };
    selection.write(&closed, |piece| {
        wrote = file.write_all(&piece);
        wrote.is_ok()
    })?;
    wrote?;
    Ok(closed.unreadable.into_inner())
}

/// A store that no node has open, so that there is nowhere else to look.
struct ClosedStore {
    store: Arc<dyn LogStore>,
    unreadable: AtomicU64,
}

impl SignedBodies for ClosedStore {
    #[expect(clippy::disallowed_methods, reason = "a stopped node has only its disk")]
    fn signed_bodies(&self, class: Class, blocks: &[BlockId], _: ColdReads) -> Vec<Result<EncodedBody, Absence>> {
        let read = |(log, seq): &BlockId| {
            let block = BlockRef { log: self.store.log_number(log).ok_or(Absence::Unknown)?, seq: *seq };
            let failed = |error: StoreError| {
                self.unreadable.fetch_add(1, Ordering::Relaxed);
                Absence::Unreachable(Obstacle::Failed(error.to_string()))
            };
            self.store.encoded(block, class, Layout::Frames).map_err(failed)?.ok_or(Absence::Unknown)
        };
        blocks.iter().map(read).collect()
    }
}

/// The blocks selected for an archive.
pub(crate) struct Selection {
    store: Arc<dyn LogStore>,
    manifest: Manifest,
    logs: BTreeMap<LogNumber, SelectedLog>,
    /// The number of blocks that match too, but that only cold storage has.
    out_of_reach: u64,
}

struct SelectedLog {
    /// The selected blocks that have a header. Summaries stand for those in between.
    seqs: Ranges,
    pruned: PrunedHeaders,
}

impl SelectedLog {
    fn summary_before(&self, seq: u64) -> Option<&Summary> {
        let is_first = self.seqs.first()?.start == seq;
        if is_first { None } else { self.pruned.containing(seq - 1) }
    }
}

impl Selection {
    /// Selects the blocks. `nodes` restricts the authors; empty means all. This call blocks.
    pub(crate) fn choose(
        store: Arc<dyn LogStore>,
        cluster: ClusterId,
        node: NodeId,
        choice: &ArchiveSelection,
        nodes: &[NodeId],
    ) -> Result<Selection, ClusterFailure> {
        let mut logs = Vec::new();
        let mut selected = BTreeMap::new();
        let mut heads = store.log_heads();
        heads.retain(|head| has_log(choice, nodes, &head.log));
        heads.sort_by_key(|head| head.log);
        for head in heads {
            let pruned = store.pruned(head.number);
            if let Some(stretch) = stretch(&*store, &head, &pruned, choice)? {
                selected.insert(head.number, SelectedLog { seqs: pruned.kept(stretch.first()..stretch.until), pruned });
                logs.push(stretch);
            }
        }
        if logs.is_empty() {
            return Err(fail(
                FailureKind::NotFound,
                "no_blocks",
                "no block on this node matches the selection",
                "see the logs: vigil cluster --full",
            ));
        }
        if logs.len() > ARCHIVE_LOGS_MAX {
            return Err(fail(
                FailureKind::Invalid,
                "too_many",
                "too many logs for one archive",
                "export a few nodes at a time: --node",
            ));
        }
        let manifest = Manifest { cluster, node, made: clock::now(), classes: choice.classes, logs };
        Ok(Selection { store, manifest, logs: selected, out_of_reach: 0 })
    }

    /// Counts the blocks of objects in cold storage that follow the end of their log here, as after a restore.
    pub(crate) fn count_cold_blocks(&mut self, control: &Control, choice: &ArchiveSelection, nodes: &[NodeId]) {
        let is_chosen = |object: &&ColdObject| {
            let is_too_early = choice.from.is_some_and(|from| object.last < from);
            let is_too_late = choice.to.is_some_and(|to| object.first >= to);
            has_log(choice, nodes, &object.log) && choice.classes.has(object.class) && !is_too_early && !is_too_late
        };
        for object in control.cold_objects().filter(is_chosen) {
            let blocks_here = self.store.log_head(&object.log).map_or(0, |head| head.seq + 1);
            let end = object.until.min(control.bound(&object.log).unwrap_or(u64::MAX));
            self.out_of_reach += end.saturating_sub(object.from.max(blocks_here));
        }
    }

    /// Streams the archive. An error item ends the stream and leaves the archive without its end marker.
    pub(crate) fn stream(self, reader: Arc<dyn SignedBodies>) -> Pieces {
        let (pieces, taken) = mpsc::channel(PIECES_WAITING);
        tokio::task::spawn_blocking(move || {
            if let Err(error) = self.write(&*reader, |piece| pieces.blocking_send(Ok(piece)).is_ok()) {
                tracing::warn!(%error, "an archive export was aborted");
                // The consumer may have disconnected.
                let _ = pieces.blocking_send(Err(error));
            }
        });
        stream::unfold(taken, |mut taken| async move { Some((taken.recv().await?, taken)) }).boxed()
    }

    /// Writes blocks in local sequence order, in which each log's seqs ascend and follow the admission of its author.
    /// Stops early when `take` returns `false`.
    fn write(&self, reader: &dyn SignedBodies, mut take: impl FnMut(Vec<u8>) -> bool) -> Result<(), StoreError> {
        let (mut encoder, mut piece) = Encoder::begin(&self.manifest);
        let mut left: u64 = self.logs.values().map(|log| ranges::count(&log.seqs)).sum();
        let mut follower = LogFollower::default();
        while left > 0 {
            let pruned = || StoreError::Io("headers were pruned during the export; start it again".to_owned());
            let rows = follower.next_blocks(&*self.store, u64::MAX)?.ok_or_else(pruned)?;
            let selected = rows.iter().filter(|row| !row.backfill && self.has(row.block));
            let selected: Vec<BlockRef> = selected.map(|row| row.block).collect();
            for blocks in selected.chunks(BLOCKS_AT_ONCE) {
                for (frame, left_out) in self.frames(reader, blocks)? {
                    piece.extend(encoder.block(&frame, left_out));
                    left -= 1;
                    if piece.len() >= PIECE_BYTES && !take(std::mem::take(&mut piece)) {
                        return Ok(());
                    }
                }
            }
        }
        encoder.leave_out(self.out_of_reach);
        piece.extend(encoder.end());
        take(piece);
        Ok(())
    }

    fn has(&self, block: BlockRef) -> bool {
        self.logs.get(&block.log).is_some_and(|log| ranges::containing(&log.seqs, block.seq).is_some())
    }

    /// Returns each block with its selected bodies, and the number of those that cannot be read.
    fn frames(&self, reader: &dyn SignedBodies, blocks: &[BlockRef]) -> Result<Vec<(BlockFrame, u64)>, StoreError> {
        let mut frames = Vec::new();
        for block in blocks {
            // A header that was pruned since the selection must end the archive with an error.
            let frame = BlockFrame::block(held(&*self.store, block.log, block.seq)?, Vec::new());
            frames.push((frame.after(self.logs[&block.log].summary_before(block.seq)), 0));
        }
        let lists = |frame: &BlockFrame, class| frame.header.iter().any(|signed| signed.header.body(class).is_some());
        for class in self.manifest.classes.iter() {
            let listing: Vec<_> = frames.iter_mut().filter(|(frame, _)| lists(frame, class)).collect();
            let ids: Vec<BlockId> = listing.iter().map(|(frame, _)| (frame.log, frame.seq)).collect();
            let bodies = reader.signed_bodies(class, &ids, ColdReads::LikeQueries);
            for ((frame, left_out), body) in listing.into_iter().zip(bodies) {
                match body {
                    Ok(body) => frame.bodies.push((class, WireBody::Encoded(body.0))),
                    Err(Absence::Unreachable(Obstacle::Failed(error))) => {
                        tracing::warn!(%error, "an unreadable body is left out of an archive");
                        *left_out += 1;
                    }
                    Err(_) => *left_out += 1,
                }
            }
        }
        Ok(frames)
    }
}

fn has_log(choice: &ArchiveSelection, nodes: &[NodeId], log: &LogId) -> bool {
    (choice.logs.is_empty() || choice.logs.contains(log)) && (nodes.is_empty() || nodes.contains(&log.node))
}

/// Returns the blocks of a log that were sealed in the selected time range; `None` if there are none.
fn stretch(
    store: &dyn LogStore,
    head: &LogHead,
    pruned: &PrunedHeaders,
    choice: &ArchiveSelection,
) -> Result<Option<Stretch>, ClusterFailure> {
    let blocks = head.seq + 1;
    let first = choice.from.map_or(Ok(0), |from| sealed_before(store, head.number, blocks, from)).map_err(damaged)?;
    let until = choice.to.map_or(Ok(blocks), |to| sealed_before(store, head.number, blocks, to)).map_err(damaged)?;
    if first >= until {
        return Ok(None);
    }
    let needs_keeper = |summary: &&Summary| pruned.transferable(summary.seqs.start).is_none();
    if let Some(summary) = pruned.overlapping(&(first..until)).iter().rfind(needs_keeper) {
        let log = head.log;
        let message = format!("this node has pruned headers of log {log} up to {}", summary.sealed.time());
        let hint = "export on a member that keeps all headers, or choose a later start with --from";
        return Err(fail(FailureKind::Conflict, "headers_pruned", &message, hint));
    }
    // A stretch begins and ends with a header.
    let seqs = pruned.next_kept(first)..pruned.kept_end(until);
    if seqs.is_empty() {
        return Ok(None);
    }
    headers::stretch(store, head, &mut Subtrees::default(), seqs).map(Some).map_err(damaged)
}

fn damaged(error: StoreError) -> ClusterFailure {
    fail(FailureKind::Internal, "damaged", &error.to_string(), "the log is damaged there: vigil audit verify")
}
