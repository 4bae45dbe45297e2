//! Imports an archive: offers its blocks like those of a peer, one window at a time, until the store has them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::Sender;
use tokio::sync::Semaphore;
use vigil_backend::{ArchiveImport, Boxed, ClusterFailure, FailureKind, Imported, fail};
use vigil_crdt::LogStore;
use vigil_crdt::transfer::BlockFrame;
use vigil_gossip::Link;
use vigil_model::{BlockRef, ClassSet, NodeId, SignedHeader};
use vigil_node::Offer;

use super::recovery::Recovery;
use crate::base::limits::{IMPORT_BLOCKS_MAX, IMPORT_BYTES_MAX};
use crate::base::task::{blocking, flat};
use crate::base::wait;
use crate::base::writing::message::{CoreMessage, ask_core, send_to_core};
use crate::base::writing::offers::{Held, offer_of, permits};
use crate::crdt::cold_storage::Repairs;

/// A link id that no transport assigns.
const NO_LINK: Link = Link(u64::MAX);
/// How long an import may make no progress before it fails. A lagging index or a full disk can stall it.
const TIME_LIMIT: Duration = Duration::from_secs(60);
/// The timeout for cases in which waiting does not help.
const SHORT_TIMEOUT: Duration = Duration::from_secs(2);
/// Delay between two attempts.
const PAUSE: Duration = Duration::from_millis(50);

/// An import in progress.
pub(crate) struct Importer {
    store: Arc<dyn LogStore>,
    core: Sender<CoreMessage>,
    me: NodeId,
    /// Limits the bytes in flight. All permits are back once every offer is written or rejected.
    capacity: Arc<Semaphore>,
    window: Vec<BlockFrame>,
    bytes: usize,
    done: Imported,
    repairs: Option<Repairs>,
    recovery: Option<Recovery>,
}

/// The part of a block that the store lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MissingPart {
    Nothing,
    Bodies(ClassSet),
    Whole,
    /// The store has a different block at this position.
    Other,
}

impl Importer {
    pub(crate) fn new(store: Arc<dyn LogStore>, core: Sender<CoreMessage>, me: NodeId) -> Importer {
        let capacity = Arc::new(Semaphore::new(permits(IMPORT_BYTES_MAX) as usize));
        Importer {
            store,
            core,
            me,
            capacity,
            window: Vec::new(),
            bytes: 0,
            done: Imported::default(),
            repairs: None,
            recovery: None,
        }
    }

    /// Also repairs objects in cold storage from the imported blocks, and deals with those that retention has deleted.
    pub(super) fn with(self, repairs: Repairs, recovery: Recovery) -> Importer {
        Importer { repairs: Some(repairs), recovery: Some(recovery), ..self }
    }

    async fn add(&mut self, frame: BlockFrame) -> Result<(), ClusterFailure> {
        self.done.blocks += 1;
        self.bytes += frame.bodies.iter().map(|(_, body)| body.bytes()).sum::<usize>() + 1_024;
        self.repairs.iter_mut().for_each(|repairs| repairs.offer(&frame));
        self.window.push(frame);
        if self.window.len() >= IMPORT_BLOCKS_MAX || self.bytes >= IMPORT_BYTES_MAX / 2 {
            self.settle().await
        } else {
            Ok(())
        }
    }

    /// Offers the missing parts of the window until the store has all of them.
    async fn settle(&mut self) -> Result<(), ClusterFailure> {
        let window = std::mem::take(&mut self.window);
        if let Some(recovery) = &mut self.recovery {
            recovery.take(&window, &mut self.done).await?;
        }
        let mut window = self.find_missing(window).await?;
        self.bytes = 0;
        self.count(&window);
        let mut moved = Instant::now();
        while let Some((first, _)) = window.first() {
            let log = first.log;
            let seq = first.seq;
            let before = window.len();
            for (frame, missing_part) in &window {
                self.offer(frame, *missing_part).await;
            }
            self.decided().await;
            if let Some((frame, _)) = window.iter().find(|(_, missing_part)| *missing_part == MissingPart::Other) {
                return Err(forked(frame));
            }
            window = self.find_missing(window.into_iter().map(|(frame, _)| frame).collect()).await?;
            if window.len() < before {
                moved = Instant::now();
                continue;
            }
            let refusal = self.why(BlockRefusal { log, seq }).await;
            if moved.elapsed() > refusal.time_limit {
                return Err(refusal.failure);
            }
            wait::before_retry(PAUSE).await;
        }
        if let Some(job) = self.repairs.as_mut().and_then(Repairs::job) {
            for outcome in flat(blocking(move || Ok(job())).await)? {
                match outcome {
                    Ok(()) => self.done.repaired_objects += 1,
                    Err(error) => self.done.failed_repairs.push(error.to_string()),
                }
            }
        }
        Ok(())
    }

    fn count(&mut self, window: &[(BlockFrame, MissingPart)]) {
        self.done.new_blocks += window.len() as u64;
        for (frame, missing_part) in window {
            let brings = |class| match missing_part {
                MissingPart::Bodies(classes) => classes.has(class),
                _ => true,
            };
            let header = frame.header.as_ref().expect("the decoder takes none without");
            let bodies = frame.bodies.iter().filter(|(class, _)| brings(*class));
            let records = bodies.filter_map(|(class, _)| Some(u64::from(header.header.body(*class)?.count)));
            self.done.new_events += records.sum::<u64>();
        }
    }

    /// Returns the blocks that are wholly or partly missing from the store.
    async fn find_missing(&self, frames: Vec<BlockFrame>) -> Result<Vec<(BlockFrame, MissingPart)>, ClusterFailure> {
        let store = self.store.clone();
        let compared = blocking(move || {
            let missing_part = |frame: BlockFrame| {
                let missing_part = missing_part(&*store, &frame);
                (frame, missing_part)
            };
            Ok(frames
                .into_iter()
                .map(missing_part)
                .filter(|(_, missing_part)| *missing_part != MissingPart::Nothing)
                .collect())
        });
        flat(compared.await)
    }

    async fn offer(&self, frame: &BlockFrame, missing_part: MissingPart) {
        let frame = match missing_part {
            MissingPart::Bodies(classes) => {
                let bodies = frame.bodies.iter().filter(|(class, _)| classes.has(*class));
                BlockFrame::backfill(frame.log, frame.seq, bodies.cloned().collect())
            }
            _ => frame.clone(),
        };
        let bytes = frame.bodies.iter().map(|(_, body)| body.bytes()).sum::<usize>() + 1_024;
        let permit = self.capacity.clone().acquire_many_owned(permits(bytes)).await;
        let permit = permit.expect("the semaphore is never closed");
        let offer = Offer { imported: true, ..offer_of(&frame, NO_LINK, self.me, None) };
        send_to_core(&self.core, CoreMessage::Offered { offer, held: Box::new(Held { frame, permit }) }).await;
    }

    /// Waits until every offer is written or rejected.
    async fn decided(&self) {
        let all = self.capacity.acquire_many(permits(IMPORT_BYTES_MAX)).await;
        drop(all.expect("the semaphore is never closed"));
    }

    /// Determines why the first block of a window is not accepted.
    async fn why(&self, at: BlockRefusal) -> Refused {
        let BlockRefusal { log, seq } = at;
        let known = ask_core(&self.core, move |node| {
            let control = node.control();
            let ends = control.bound(&log).into_iter().chain(control.fork(&log).map(|fork| fork.seq())).min();
            (control.log_cluster(&log).is_some(), ends)
        });
        let (is_known, ends) = known.await.unwrap_or((true, None));
        if !is_known {
            let message = format!("log {log} was written by a node that is not a known member of this cluster");
            let hint = "import an archive with the control records that admit it: one of all logs";
            return Refused {
                time_limit: SHORT_TIMEOUT,
                failure: fail(FailureKind::Conflict, "unknown_author", &message, hint),
            };
        }
        if ends.is_some_and(|ends| ends <= seq) {
            let message = format!("log {log} ends before block {seq}: its author was removed, or it is forked");
            let hint = "ingest the later events as new ones: vigil export --blocks FILE --file events.ndjson, then \
                vigil ingest";
            return Refused {
                time_limit: SHORT_TIMEOUT,
                failure: fail(FailureKind::Conflict, "log_ended", &message, hint),
            };
        }
        let held = self.store.log_head(&log).map_or(0, |head| head.seq + 1);
        if held < seq {
            let message = format!("the archive has log {log} from block {seq} on, this node has it up to {held}");
            let hint = "import an archive that begins earlier first";
            return Refused { time_limit: SHORT_TIMEOUT, failure: fail(FailureKind::Conflict, "gap", &message, hint) };
        }
        let message = format!("block {seq} of log {log} was not accepted");
        let hint = "the node is out of space or busy: vigil status";
        Refused { time_limit: TIME_LIMIT, failure: fail(FailureKind::Conflict, "not_taken", &message, hint) }
    }
}

/// A block that the state machine did not accept.
struct BlockRefusal {
    log: vigil_model::LogId,
    seq: u64,
}

/// The reason for a refusal, and how long it is worth waiting.
struct Refused {
    time_limit: Duration,
    failure: ClusterFailure,
}

impl ArchiveImport for Importer {
    fn block(&mut self, frame: BlockFrame) -> Boxed<'_, Result<(), ClusterFailure>> {
        Box::pin(self.add(frame))
    }

    fn finish(&mut self) -> Boxed<'_, Result<Imported, ClusterFailure>> {
        Box::pin(async move {
            self.repairs.iter_mut().for_each(Repairs::finish);
            self.settle().await?;
            Ok(std::mem::take(&mut self.done))
        })
    }
}

/// Compares a block with the store. Unreadable data counts as missing, so it is imported again.
fn missing_part(store: &dyn LogStore, frame: &BlockFrame) -> MissingPart {
    let hash = frame.header.as_ref().map(|header| header.hash);
    let held = held(store, frame);
    let is_pruned = |log| store.pruned(log).containing(frame.seq).is_some();
    match held {
        None if store.log_number(&frame.log).is_some_and(is_pruned) => MissingPart::Nothing,
        None => MissingPart::Whole,
        Some(held) if Some(held.hash) != hash => MissingPart::Other,
        Some(_) => {
            let head = store.log_head(&frame.log).expect("a log with a header has an end");
            let missing = |class: &vigil_model::Class| {
                head.missing[usize::from(class.number())].iter().any(|range| range.contains(&frame.seq))
            };
            let lacked: ClassSet = frame.classes().iter().filter(missing).collect();
            if lacked.is_empty() { MissingPart::Nothing } else { MissingPart::Bodies(lacked) }
        }
    }
}

fn held(store: &dyn LogStore, frame: &BlockFrame) -> Option<SignedHeader> {
    let log = store.log_number(&frame.log)?;
    store.header(BlockRef { log, seq: frame.seq }).ok()?
}

fn forked(frame: &BlockFrame) -> ClusterFailure {
    let message = format!("log {} is forked: the archive has another block {} than this node", frame.log, frame.seq);
    let hint = "if its author signed both, the proof has now been recorded: vigil cluster";
    fail(FailureKind::Conflict, "forked", &message, hint)
}
