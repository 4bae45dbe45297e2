//! Replaces this node's old samples with downsampled ones.
//!
//! A job reads about a day of raw numberings, wherever their bodies are, and appends the result to this node's log.
//! When that is durable, has a copy, and no erasure has come in between, retention may delete the raw bodies on all
//! members.

mod copies;
mod job;
mod ledger;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use vigil_backend::{Absence, Status};
use vigil_crdt::{LogHead, LogStore};
use vigil_data_dir::DOWNSAMPLED_FILE;
use vigil_fate::rules::DownsampleRule;
use vigil_fate::{BodyInfo, NUMBERING_TIME_MAX};
use vigil_model::{Class, LogId, Timestamp, ranges};

use self::job::Job;
use self::ledger::Ledger;
use super::SeriesStore;
use crate::base::calls::Calls;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::limits::DOWNSAMPLED_PERIOD_MAX;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};
use crate::crdt::placement::PlacementService;
use crate::crdt::retention::RetentionTracker;
use crate::index::reader::LogReader;

/// How long raw samples outlive their job, so that members can report their erasures.
const SETTLING_TIME_MAX: Duration = Duration::from_secs(10 * 60);

#[derive(Debug, thiserror::Error)]
enum DownsampleError {
    #[error("cannot read block {seq} of log {log}, so its raw samples stay: {why}")]
    Absent { log: LogId, seq: u64, why: Absence },
    #[error("cannot decode block {seq} of log {log}, so its raw samples stay: {why}")]
    Malformed { log: LogId, seq: u64, why: vigil_metrics::format::FormatError },
    #[error(transparent)]
    Read(#[from] vigil_index::QueryError),
    #[error("cannot store downsampled samples, so the raw ones stay: {0}")]
    Write(#[from] vigil_node::Refusal),
    #[error(transparent)]
    Sync(#[from] vigil_crdt::CommitError),
    #[error("no other member has fetched the downsampled samples yet, so the raw ones stay")]
    NoCopy,
    #[error("the node is stopping")]
    Stopping,
}

#[derive(Clone)]
pub(crate) struct Downsampling {
    series: SeriesStore,
    reader: Arc<LogReader>,
    retention: Arc<RetentionTracker>,
    placement: PlacementService,
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    peers: Arc<PeerRows>,
    calls: Calls,
    runtime: Handle,
    own_log: LogId,
    ledger_file: PathBuf,
}

impl Downsampling {
    pub(crate) fn new(
        foundation: &Foundation,
        series: SeriesStore,
        reader: Arc<LogReader>,
        retention: Arc<RetentionTracker>,
        placement: PlacementService,
    ) -> Downsampling {
        Downsampling {
            series,
            reader,
            retention,
            placement,
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            peers: foundation.rows.clone(),
            calls: foundation.calls.clone(),
            runtime: foundation.runtime.clone(),
            own_log: foundation.identity.log,
            ledger_file: foundation.settings.data_dir.join(DOWNSAMPLED_FILE),
        }
    }

    /// Returns why this node must leave its samples raw for now.
    fn obstacle(&self) -> Option<String> {
        let control = self.members.snapshot();
        if control.is_restricted(&self.own_log.node) {
            return Some("a restricted member cannot delete its samples on other members".to_owned());
        }
        let stores = self.other_stores();
        if !stores.is_empty() && !stores.iter().any(|node| self.calls.is_connected(node)) {
            return Some("no member is connected that could keep a copy of the result".to_owned());
        }
        let member = self.members.name(self.peers.members_without_histories().first()?);
        Some(format!(
            "{member} runs an earlier release, or has not connected since this node started; \
             queries on an earlier release leave out downsampled samples"
        ))
    }

    /// Returns the job for the oldest raw samples of a log, if they are due.
    fn due_job<'a>(
        &'a self,
        head: &'a LogHead,
        ledger: &mut Ledger,
        rule: DownsampleRule,
        now: Timestamp,
    ) -> Option<Job<'a>> {
        let expired = self.members.snapshot().expired(&head.log, Class::Metrics);
        let gone = ranges::union(&expired, &self.store.pruned(head.number).waived());
        let open = ranges::subtract(&ledger.open_seqs(head), &gone);
        let first =
            open.iter().cloned().flatten().find_map(|seq| BodyInfo::read(&*self.store, head, Class::Metrics, seq));
        ledger.skip(head.log, first.map_or(head.seq + 1, |first| first.seq));
        let first = first?;
        let period_end = first.sealed.plus(rule.after.min(DOWNSAMPLED_PERIOD_MAX));
        let is_due = period_end.plus(NUMBERING_TIME_MAX).plus(rule.after) <= now;
        is_due.then(|| Job::new(self, head, ranges::clip(&open, first.seq..u64::MAX), period_end, rule.interval))
    }
}

struct Rounds {
    downsampling: Downsampling,
    ledger: Ledger,
}

impl BlockingWorker for Rounds {
    fn round(&mut self) -> Outcome {
        let Rounds { downsampling, ledger } = self;
        let Some((rule, now)) = downsampling.retention.downsampling.in_force() else { return Ok(Next::OnChange) };
        if downsampling.obstacle().is_some() {
            return Ok(Next::OnChange);
        }
        let settled_before = now.minus(SETTLING_TIME_MAX.min(rule.after / 10));
        // Asking may take long, so one job without a copy holds up those after it.
        let mut has_copies = true;
        ledger.settle(&downsampling.members.snapshot(), settled_before, |job| {
            has_copies = has_copies && downsampling.keeps_a_copy(job);
            has_copies
        });
        ledger.save()?;
        downsampling.retention.set_replaced(ledger.replaced());

        let mut outcome = if has_copies { Ok(Next::OnChange) } else { Err(DownsampleError::NoCopy.into()) };
        for head in downsampling.store.log_heads().iter().filter(|head| head.log.node == downsampling.own_log.node) {
            let Some(job) = downsampling.due_job(head, ledger, rule, now) else { continue };
            // A log that cannot be read does not hold up the others.
            match job.run(ledger) {
                Ok(()) => outcome = outcome.and(Ok(Next::Now)),
                Err(DownsampleError::Stopping) => {}
                Err(error) => outcome = Err(error.into()),
            }
            ledger.save()?;
        }
        outcome
    }
}

impl Subsystem for Downsampling {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let rounds =
            Rounds { downsampling: self.clone(), ledger: Ledger::open(self.ledger_file.clone(), &*self.store) };
        let plan = Plan::new("downsampling").wake_on(self.retention.downsampling.passes()).long_rounds();
        tasks.blocking_worker(plan, rounds);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        let obstacle = self.retention.rules().downsample.and_then(|_| self.obstacle());
        status.warnings.extend(obstacle.map(|why| format!("this node does not downsample its metrics: {why}")));
    }
}
