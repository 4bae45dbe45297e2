//! Writes a daily checkpoint of this node's logs, and compares other nodes' checkpoints with local data.
//!
//! A member never witnesses a checkpoint that differs from its own copy. The status shows the dispute until the process
//! ends; after a restart it is detected and reported again.

use std::time::Duration;

use tokio::sync::oneshot;
use vigil_backend::ClusterFailure;
use vigil_crdt::LogStore;
use vigil_crdt::control::{LogPrefix, Op, RecordPosition};
use vigil_model::{Class, LogId, NodeId, RecordBuilder, Records, Timestamp, Value};
use vigil_node::{Submission, SubmissionId};

use super::schedule::{grown, is_due, summary};
use super::summary::Unwitnessed;
use super::{EvidenceService, EvidenceTracker};
use crate::base::clock;
use crate::base::limits::CHECKPOINT_LOGS_MAX;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::base::writing::message::{CoreMessage, send_to_core};

/// How often to check for a due checkpoint and for new checkpoints of other nodes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The same at most, while no block arrives.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);

/// Result of comparing other nodes' checkpoints.
#[derive(Default)]
struct Compared {
    /// Checkpoints that match local data: author and positions.
    agreed: Vec<(NodeId, Vec<LogPrefix>)>,
    /// Checkpoints that do not match, with the reason.
    disputed: Vec<(RecordPosition, String)>,
}

/// How another node's checkpoint relates to the local copy of its logs.
enum Comparison {
    Agreed,
    /// Some of its headers are not here yet, or are unreadable, which does not count against its author.
    Undecided,
    /// The root over the first `blocks` headers of `log` differs.
    Disputed {
        log: LogId,
        blocks: u64,
    },
}

/// Starts maintaining checkpoints. This node writes its own every `every_ms` milliseconds.
pub(super) fn start(evidence: EvidenceService, every_ms: u64, tasks: &Tasks) {
    let plan = Plan::new("checkpoints")
        .start_after(POLL_INTERVAL)
        .wake_on(tasks.log_changes())
        .debounce(POLL_INTERVAL)
        .long_rounds();
    tasks.worker(plan, Checkpoints { evidence, every_ms });
}

struct Checkpoints {
    evidence: EvidenceService,
    every_ms: u64,
}

impl Worker for Checkpoints {
    async fn round(&mut self) -> Outcome {
        let (service, every_ms) = (self.evidence.clone(), self.every_ms);
        if blocking(move || is_due(&service, every_ms)).await? {
            // A failed write is retried; the node reports elsewhere why it cannot write.
            drop(write_checkpoints(&self.evidence).await);
        }
        let service = self.evidence.clone();
        let compared = blocking(move || compare_all(&service)).await?;
        act(&self.evidence, compared).await;
        Ok(Next::Poll((Duration::from_millis(every_ms) / 10).clamp(POLL_INTERVAL, IDLE_INTERVAL)))
    }
}

/// Writes checkpoints for this node's logs that grew since their last one. Returns the start time.
pub(super) async fn write_checkpoints(evidence: &EvidenceService) -> Result<Timestamp, ClusterFailure> {
    let since = clock::now();
    let service = evidence.clone();
    let grown = blocking(move || grown(&*service.store, &summary(&service), &service.members.me())).await;
    for positions in grown.unwrap_or_default().chunks(CHECKPOINT_LOGS_MAX) {
        evidence.admin.change(Op::Checkpoint { positions: positions.to_vec() }).await?;
    }
    Ok(since)
}

/// Compares the latest checkpoint of each log of other nodes with local data. One that covers more blocks than are
/// stored locally is retried later.
fn compare_all(evidence: &EvidenceService) -> Compared {
    let store = &*evidence.store;
    let tracker = &evidence.tracker;
    let summary = summary(evidence);
    let mut compared = Compared::default();
    for checkpoint in &summary.unwitnessed {
        if tracker.disputes.lock().contains_key(&checkpoint.place) {
            continue;
        }
        match compare(store, checkpoint, tracker) {
            Comparison::Agreed => compared.agreed.push((checkpoint.by, checkpoint.positions.clone())),
            Comparison::Undecided => {}
            Comparison::Disputed { log, blocks } => {
                let why = format!(
                    "the checkpoint of {} by {} has another root for {blocks} blocks of log {log} than this node \
                     holds; one of the two was rewritten",
                    checkpoint.at, checkpoint.by
                );
                compared.disputed.push((checkpoint.place, why));
            }
        }
    }
    compared
}

fn compare(store: &dyn LogStore, checkpoint: &Unwitnessed, tracker: &EvidenceTracker) -> Comparison {
    let is_held = |(log, blocks, _): &LogPrefix| store.log_head(log).is_some_and(|head| head.seq + 1 >= *blocks);
    if !checkpoint.positions.iter().all(is_held) {
        return Comparison::Undecided;
    }
    for (log, blocks, root) in &checkpoint.positions {
        match tracker.trees.lock().root(store, log, *blocks) {
            Ok(found) if found == *root => {}
            Ok(_) => return Comparison::Disputed { log: *log, blocks: *blocks },
            Err(why) => {
                tracing::warn!(%why, "a checkpoint cannot be compared");
                return Comparison::Undecided;
            }
        }
    }
    Comparison::Agreed
}

async fn act(evidence: &EvidenceService, compared: Compared) {
    let may_witness = !evidence.members.snapshot().is_restricted(&evidence.members.me());
    for (node, positions) in compared.agreed.into_iter().filter(|_| may_witness) {
        // After a failed write, the checkpoint is compared again.
        drop(evidence.admin.change(Op::Witness { node, positions }).await);
    }
    for (place, why) in compared.disputed {
        tracing::error!(why, "a checkpoint does not match the local log");
        let (submission, records) = alert(&place, &why);
        evidence.tracker.disputes.lock().insert(place, why);
        let (reply, _) = oneshot::channel();
        send_to_core(&evidence.admin.core, CoreMessage::Submit { submission: Box::new(submission), records, reply })
            .await;
    }
}

/// Builds the finding for a disputed checkpoint.
fn alert(place: &RecordPosition, why: &str) -> (Submission, Records) {
    let mut builder = RecordBuilder::new();
    builder.push("event.kind", Value::Str("alert"));
    builder.push("event.action", Value::Str("checkpoint.disputed"));
    builder.push("level", Value::Str("critical"));
    builder.push("message", Value::Str(why));
    builder.push("checkpoint.log", Value::Str(&place.log.to_string()));
    builder.push("checkpoint.seq", Value::Int(i64::try_from(place.seq).unwrap_or(i64::MAX)));
    let mut records = Records::new();
    records.push(&mut builder, clock::now(), false).expect("a few short fields are within every limit");
    let submission = Submission {
        id: SubmissionId(0),
        class: Class::Findings,
        records: records.len() as u32,
        bytes: records.bytes().len() as u32,
        seal_now: true,
        idempotent: None,
    };
    (submission, records)
}
