//! Runs queries: admission, a snapshot of the node's data, execution in the pool, and slow query logging.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_backend::{Coverage, Missing, QueryAnswer, QueryFailure, QueryRequest, Sensitivity, requester};
use vigil_crdt::LogStore;
use vigil_fate::mask::{ErasureMask, read_whole};
use vigil_index::{Options, Postings, QueryError, QueryMemory, Requester, Sources, Supervisor};
use vigil_model::{Class, NodeId};
use vigil_settings::QuerySettings;

use super::admission::{Admission, Lane};
use super::first_pages::FirstPages;
use super::late_blocks::HiddenBlocks;
use super::pool::Pool;
use super::query_metrics::{QueryTime, Tally};
use super::snapshot::Snapshot;
use super::source::Source;
use super::spread::{Spread, add_missing};
use super::trace;
use super::unindexed::{IndexView, Unindexed};
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::os::{cpu, memory};
use crate::base::shared::Shared;
use crate::base::task::blocking;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::crdt::cold_storage::{ColdStorage, FetchedData};
use crate::crdt::former_cluster::FormerCluster;
use crate::crdt::retention::RetentionTracker;
use crate::index::indexing::follower::Published;
use crate::index::reader::LogReader;
use crate::index::remote::{Elsewhere, Remote};
use crate::index::traces::{Copies, SpanCache, Spans};

/// `query.memory: auto` is the available memory divided by this. The rest is for ingest, the index and the page cache.
const MEMORY_SHARE: u64 = 4;
/// `query.memory: auto` where the available memory is unknown.
const MEMORY_FALLBACK_BYTES: u64 = 1 << 30;

/// Creates the memory budget that the settings ask for.
pub(crate) fn memory_budget(settings: &QuerySettings) -> Arc<QueryMemory> {
    let derived = || memory::available().map_or(MEMORY_FALLBACK_BYTES, |bytes| bytes / MEMORY_SHARE);
    QueryMemory::new(settings.memory.unwrap_or_else(derived))
}

/// Everything needed to run queries.
pub(crate) struct Queries {
    pub(crate) pool: Pool,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) index: Arc<Published>,
    pub(crate) unindexed: Unindexed,
    pub(crate) first_pages: FirstPages,
    pub(crate) erasure_mask: Arc<ErasureMask>,
    pub(crate) members: Arc<Members>,
    pub(crate) rows: Arc<PeerRows>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(crate) former_cluster: FormerCluster,
    /// Knows what was deleted here, which results report.
    pub(crate) retention: Arc<RetentionTracker>,
    pub(crate) remote: Arc<Remote>,
    pub(crate) reader: Arc<LogReader>,
    /// This node.
    pub(crate) node: NodeId,
    pub(crate) limits: QuerySettings,
    pub(crate) memory: Arc<QueryMemory>,
    pub(crate) span_cache: SpanCache,
    pub(crate) admission: Admission,
    pub(crate) tally: Tally,
}

/// Whose bodies a query reads.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    ThisNode,
    Cluster,
}

/// Whether a span that is stored twice is shown once. The front ends without hints drop copies themselves, or must find
/// them all, as an erasure does.
fn hides_span_copies(request: &QueryRequest) -> bool {
    request.permitted.class() == Class::Traces && request.hints && !request.is_about_person()
}

impl Queries {
    /// Runs a query, asking other members for what this node lacks. Dropping the future cancels it.
    pub(crate) async fn answer(self: Arc<Queries>, request: QueryRequest) -> Result<QueryAnswer, QueryFailure> {
        self.answer_within(Reach::Cluster, request).await
    }

    /// Like [`Queries::answer`], for an erasure, which every member performs on its own bodies.
    pub(crate) async fn answer_alone(self: Arc<Queries>, request: QueryRequest) -> Result<QueryAnswer, QueryFailure> {
        requester::scope(Requester::Erasure, self.answer_within(Reach::ThisNode, request)).await
    }

    /// Like [`Queries::answer`], from the bodies of this node.
    pub(crate) async fn answer_locally(self: Arc<Queries>, request: QueryRequest) -> Result<QueryAnswer, QueryFailure> {
        self.answer_within(Reach::ThisNode, request).await
    }

    async fn answer_within(
        self: Arc<Queries>,
        reach: Reach,
        mut request: QueryRequest,
    ) -> Result<QueryAnswer, QueryFailure> {
        let span = trace::query_span(&request);
        let arrived = Instant::now();
        self.shared.startup_barrier.wait().await;
        self.take_over_cursor(&mut request).await;
        let admitted = self.admission.admit(Lane::Events).await;
        let slot = admitted.inspect_err(|failure| span.in_scope(|| trace::log_failure(failure)))?;
        span.in_scope(|| tracing::debug!(waited_ms = arrived.elapsed().as_millis(), "started a query"));
        let supervisor = self.supervise();
        let _cancel = supervisor.stop_on_drop();
        let queries = self.clone();
        let work = move || span.in_scope(|| queries.timed(&request, reach, &supervisor));
        let answer = slot.run(work).await.and_then(|answer| answer);
        if let Some(damage) = answer.as_ref().ok().and_then(|answer| answer.answer.problems.last()) {
            self.shared.damage.lock().clone_from(damage);
        }
        self.tally.count(answer.is_ok());
        answer
    }

    /// Returns the supervisor for a new query of the current requester.
    pub(crate) fn supervise(&self) -> Supervisor {
        self.memory.supervise_within(requester::current(), requester::time_left())
    }

    fn timed(
        self: &Arc<Queries>,
        request: &QueryRequest,
        reach: Reach,
        supervisor: &Supervisor,
    ) -> Result<QueryAnswer, QueryFailure> {
        let begun = Instant::now();
        let used = cpu::of_this_thread();
        let mut answer = self.run(request, reach, supervisor);
        let mut took = QueryTime { wall: begun.elapsed(), cpu: cpu::of_this_thread().saturating_sub(used) };
        if let Ok(QueryAnswer { answer, .. }) = &mut answer {
            answer.stats.cpu_us += took.cpu.as_micros() as u64;
            took.cpu = Duration::from_micros(answer.stats.cpu_us);
        }
        match &answer {
            Ok(answer) => trace::log_answer(answer, took),
            Err(failure) => trace::log_failure(failure),
        }
        let stats = answer.as_ref().map_or(Default::default(), |answer| answer.answer.stats);
        let question = (request.sensitivity == Sensitivity::Ordinary).then_some(&request.permitted);
        self.tally.note(&took, self.limits.slow_ms, question, request.limit, &stats);
        answer
    }

    /// Runs `work` on a thread that may block, once the node may serve data. Dropping the future stops its supervisor.
    pub(super) async fn supervised<T: Send + 'static>(
        self: Arc<Queries>,
        work: impl FnOnce(&Queries, &Supervisor) -> Result<T, QueryFailure> + Send + 'static,
    ) -> Result<T, QueryFailure> {
        self.shared.startup_barrier.wait().await;
        let supervisor = self.supervise();
        let _cancel = supervisor.stop_on_drop();
        blocking(move || work(&self, &supervisor)).await?
    }

    /// Returns a view of the current data with erased events hidden.
    pub(crate) fn source(&self) -> Source {
        self.reader.source()
    }

    /// Returns the members whose latest events of a class a read of series or of span statistics may lack.
    pub(crate) fn missing_members(&self, class: Class) -> Vec<Missing> {
        self.coverage(class, self.remote.is_on(), false).missing
    }

    /// Returns what an answer covers if it reads its data after this call. A strict one, such as a privacy search, has no
    /// `as_of` that could excuse a lag.
    pub(super) fn coverage(&self, class: Class, asks_members: bool, is_strict: bool) -> Coverage {
        let coverage = if asks_members { self.rows.coverage_with_holders(class) } else { self.rows.coverage(class) };
        if is_strict { self.rows.made_strict(coverage, asks_members) } else { coverage }
    }

    /// Returns the data of a query that does not read cold storage.
    pub(crate) fn nothing_fetched(&self, class: Class) -> FetchedData {
        self.cold_storage.nothing_fetched(class)
    }

    /// Runs the query on a snapshot of the data.
    fn run(
        self: &Arc<Queries>,
        request: &QueryRequest,
        reach: Reach,
        supervisor: &Supervisor,
    ) -> Result<QueryAnswer, QueryFailure> {
        let class = request.permitted.class();
        let asked = request.permitted.query().time;
        let time = if class == Class::Metrics { vigil_metrics::rows::record_times(&asked) } else { asked };
        let asks_members = reach == Reach::Cluster && self.remote.is_on();
        // Taken before the data, which can only grow meanwhile.
        let mut coverage = self.coverage(class, asks_members, request.is_about_person());
        let copies = self.span_copies(request, asks_members, supervisor)?;
        let spread = if asks_members { Spread::of(self, request, &copies)? } else { None };
        let seen = request.cursor.as_ref().map_or_else(|| self.buffer.local_seq(), |cursor| cursor.local_seq);
        let cold = match reach {
            Reach::Cluster => self.cold_storage.open_for_query(request, supervisor.stop_flag()),
            // An erasure searches cold storage by itself, without a budget.
            Reach::ThisNode => self.nothing_fetched(class),
        };
        let cold = Arc::new(cold.seen_up_to(seen));
        let frontier = self.shared.machine.lock().frontier;
        let source = copies.hidden_in(self.source());
        let (mut answer, report) =
            self.on_snapshot_of(source, request, &cold, supervisor, |it| it.answer(request, spread.as_ref()))?;
        answer.hints.extend(copies.hint());
        // Checking them would fetch every object of their time, which the indexes of cold storage are there to avoid.
        if hides_span_copies(request) && cold.postings(class, &time).next().is_some() {
            answer.hints.push("a span in cold storage counts twice if it was sent twice".to_owned());
        }
        let unanswered = report.as_ref().map(|report| report.missing.clone()).unwrap_or_default();
        // Later pages are no more complete than the first, and may lack more.
        coverage.missing.extend(unanswered.iter().cloned());
        let Coverage { as_of, mut missing } = self.first_pages.coverage(request, &mut answer, coverage);
        add_missing(&mut missing, unanswered);
        // Last, so that data dropped in the meantime is reported.
        let gaps = &self.retention.gaps;
        missing.extend(match report {
            Some(_) => gaps.lost(&*self.store, &self.members, class, &time),
            None => gaps.missing(&*self.store, &self.members, class, &time),
        });
        if reach == Reach::Cluster && !asks_members {
            missing.extend(self.remote.never_arrived(class, &time));
        }
        if report.is_none_or(|report| report.lacks_archived) {
            missing.extend(self.cold_storage.missing(&cold, &time));
        }
        // An erasure answers for this cluster only.
        if reach == Reach::Cluster {
            missing.extend(self.former_cluster.missing(class, &time));
        }
        let local_seq = answer.local_seq;
        Ok(QueryAnswer { answer, frontier, local_seq, as_of, missing })
    }

    /// Finds the spans that a query must hide because they repeat others.
    fn span_copies(
        self: &Arc<Queries>,
        request: &QueryRequest,
        asks_members: bool,
        supervisor: &Supervisor,
    ) -> Result<Copies, QueryError> {
        if !hides_span_copies(request) {
            return Ok(Copies::default());
        }
        let elsewhere = asks_members.then(|| Elsewhere::new(self, Class::Traces, supervisor)).transpose()?;
        let elsewhere = elsewhere.map(Elsewhere::without_cold_storage);
        Spans::new(self, &request.permitted, elsewhere, supervisor).copies(request.permitted.query())
    }

    /// Snapshots the data for a request. The in-memory buffer is taken before the index, so that no block can leave
    /// the buffer before it is visible in the index.
    pub(crate) fn on_snapshot<T>(
        &self,
        request: &QueryRequest,
        cold: &Arc<FetchedData>,
        supervisor: &Supervisor,
        work: impl FnOnce(&Snapshot<'_>) -> T,
    ) -> T {
        self.on_snapshot_of(self.source(), request, cold, supervisor, work)
    }

    /// `source` is taken before the index: events that are no longer hidden are no longer in it.
    pub(super) fn on_snapshot_of<T>(
        &self,
        source: Source,
        request: &QueryRequest,
        cold: &Arc<FetchedData>,
        supervisor: &Supervisor,
        work: impl FnOnce(&Snapshot<'_>) -> T,
    ) -> T {
        let source = Arc::new(Source { cold: Some(cold.clone()), ..source });
        let snapshot = self.index.snapshot();
        let buffer_after = source.buffer.after;
        let unindexed = &self.unindexed;
        let hidden = &*source.hidden;
        let store = &*self.store;
        let late = HiddenBlocks::for_query(&self.members, store, supervisor.requester());
        let index = IndexView { snapshot, unindexed, store, buffer_after, hidden, late, cold, supervisor };
        let mut buffer = source.buffer.postings(index.local_seq(), request.permitted.class());
        index.late.remove_from(&mut buffer);
        read_whole(&source.hidden, &mut buffer);
        let options = Options {
            node: self.node,
            limit: request.limit,
            requested_at: request.reference_time,
            cursor: request.cursor.clone(),
            bytes_max: Some(self.limits.max_bytes),
        };
        let sources = Sources { index: &index, tail: &buffer, bodies: &*source };
        work(&Snapshot {
            pool: &self.pool,
            sources,
            source: &source,
            options,
            is_about_person: request.is_about_person(),
            supervisor,
            spread: None,
        })
    }
}
