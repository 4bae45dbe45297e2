//! Runs PromQL queries and the listings of Prometheus's API on the cluster's series.
//!
//! They share the slots, the memory budget, the metrics and the slow query log with the queries of events.

mod missing;

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Instant;

use vigil_backend::{Covered, PromqlBackend, PromqlFailure, QueryFailure, SeriesLimits, SeriesRead};
use vigil_index::Supervisor;
use vigil_metrics::index::loan::BorrowingReader;
use vigil_metrics::query::{ScopedReader, SeriesScope, SeriesSearch, TimeSpan};
use vigil_metrics::rules::{Overlay, UnstoredSeries};
use vigil_metrics::span_series::SpanSeries;
use vigil_metrics::{Cardinality, Listing, Metadata, SeriesExemplars};
use vigil_model::Class;
use vigil_promql::{Answer, Engine, LabelSet, Options, Query, StorageError, Times};

pub(crate) use self::missing::IncompleteMember;
use self::missing::MissingMembers;
use crate::base::clock;
use crate::base::os::cpu;
use crate::index::remote::Elsewhere;
use crate::index::search::admission::Lane;
use crate::index::search::queries::Queries;
use crate::index::search::query_metrics::QueryTime;
use crate::index::series::{Lenders, SeriesStore};
use crate::index::traces::Spans;

/// The share of `query.memory` that each sample of a query's limit stands for. It is twice the size of a sample, so the
/// engine reaches its own limit, and divides the query, before the query is stopped for its memory.
const MEMORY_BYTES_PER_SAMPLE: u64 = 32;

/// Reads series for requests.
#[derive(Clone)]
pub(crate) struct Promql {
    store: SeriesStore,
    queries: Arc<Queries>,
}

/// A read, which runs on its own thread.
trait Read<T>: FnOnce(&ScopedReader<'_>, &Supervisor) -> Result<Covered<T>, PromqlFailure> + Send + 'static {}

impl<T, F> Read<T> for F where
    F: FnOnce(&ScopedReader<'_>, &Supervisor) -> Result<Covered<T>, PromqlFailure> + Send + 'static
{
}

impl Promql {
    pub(crate) fn new(store: SeriesStore, queries: Arc<Queries>) -> Promql {
        Promql { store, queries }
    }

    /// Returns the members of which this node may lack samples up to `time`.
    pub(crate) fn incomplete_members(&self, time: i64) -> Vec<IncompleteMember> {
        MissingMembers::now(&self.queries).incomplete(&self.queries.members, time)
    }

    /// Evaluates the query of a rule, which also sees what recording rules have left unstored.
    pub(crate) fn evaluate_rule(
        &self,
        query: Query,
        times: Times,
        unstored: Vec<Arc<UnstoredSeries>>,
    ) -> SeriesRead<Answer> {
        let description = query.text().to_owned();
        self.request(SeriesScope::unlimited(), description, self.evaluation(query, times, Options::default(), unstored))
    }

    fn evaluation(
        &self,
        query: Query,
        times: Times,
        options: Options,
        unstored: Vec<Arc<UnstoredSeries>>,
    ) -> impl Read<Answer> + use<> {
        let affordable = usize::try_from(self.queries.memory.limit() / MEMORY_BYTES_PER_SAMPLE).unwrap_or(usize::MAX);
        let options = Options { samples_max: options.samples_max.min(affordable), ..options };
        move |reader: &ScopedReader<'_>, supervisor: &Supervisor| {
            let memory = RefCell::new(supervisor.reserve(0));
            let storage = &Overlay { stored: Some(reader), unstored: &unstored };
            let engine = Engine { storage, options, is_cancelled: &|| supervisor.is_stopped() };
            let answer = engine.evaluate(&query, times, &|bytes| memory.borrow_mut().set(bytes))?;
            let warnings = answer.storage_warnings.clone();
            Ok(Covered::new(answer, warnings))
        }
    }

    fn listing<T: Send + 'static>(
        &self,
        scope: SeriesScope,
        description: &str,
        list: impl FnOnce(&ScopedReader<'_>) -> Result<Listing<T>, StorageError> + Send + 'static,
    ) -> SeriesRead<Vec<T>> {
        self.request(scope, description.to_owned(), |reader: &ScopedReader<'_>, _: &Supervisor| {
            let listing = list(reader)?;
            Ok(Covered::new(listing.items, listing.warnings))
        })
    }

    /// Runs a read once it has a slot, and stops it if the future is dropped. `description` stands for it in the slow
    /// query log.
    fn request<T: Send + 'static>(&self, scope: SeriesScope, description: String, read: impl Read<T>) -> SeriesRead<T> {
        let promql = self.clone();
        Box::pin(async move {
            promql.queries.shared.startup_barrier.wait().await;
            let slot = promql.queries.admission.admit(Lane::Series).await?;
            // Taken before the data, which can only grow meanwhile.
            let members = MissingMembers::now(&promql.queries);
            let supervisor = promql.queries.supervise();
            let of_class = |class| Elsewhere::new(&promql.queries, class, &supervisor).map_err(QueryFailure::from);
            let (samples_elsewhere, spans_elsewhere) = (of_class(Class::Metrics)?, of_class(Class::Traces)?);
            let own = promql.store.reader(supervisor.clone()).await;
            let _cancel = supervisor.stop_on_drop();
            slot.run(move || {
                let begun = Instant::now();
                let queries = &*promql.queries;
                let lenders = Lenders { queries, elsewhere: &samples_elsewhere, supervisor: &supervisor, author: None };
                let store = BorrowingReader { own, lender: &lenders };
                let spans = scope.spans().map(|it| Spans::new(queries, it, Some(spans_elsewhere), &supervisor));
                let of_spans = spans.as_ref().map(|statistics| SpanSeries { statistics, now: clock::now().millis() });
                let reader = ScopedReader::new(&store, &scope, of_spans);
                let outcome = covered(&reader, members, &samples_elsewhere, &supervisor, read);
                let took = QueryTime { wall: begun.elapsed(), cpu: cpu::of_this_thread() };
                promql.record(&description, took, outcome.is_ok());
                outcome
            })
            .await?
        })
    }

    fn record(&self, description: &str, took: QueryTime, is_answered: bool) {
        let wall_ms = took.wall.as_millis();
        tracing::debug!(wall_ms, cpu_ms = took.cpu.as_millis(), is_answered, "read series");
        self.queries.tally.count(is_answered);
        self.queries.tally.note_promql(&took, self.queries.limits.slow_ms, description);
    }
}

/// Runs a read, and adds what it may be missing.
fn covered<T>(
    reader: &ScopedReader<'_>,
    members: MissingMembers,
    elsewhere: &Elsewhere,
    supervisor: &Supervisor,
    read: impl Read<T>,
) -> Result<Covered<T>, PromqlFailure> {
    let found = read(reader, supervisor);
    // The engine only knows that it was stopped. The supervisor knows why.
    supervisor.check().map_err(QueryFailure::from)?;
    let found = found?;
    let Some(times) = reader.times_read() else { return Ok(found) };
    let infos = members.unlikely_to_affect(times.end).map(missing::info).collect();
    let missing = members.and_gaps(elsewhere, times);
    let of_index = found.warnings.iter().map(|cause| missing::missing_data(cause));
    let warning = |missing| missing::warning(missing, elsewhere.reads_cold_storage());
    let warnings = missing.iter().map(warning).chain(of_index).collect();
    Ok(Covered { value: found.value, warnings, infos })
}

impl PromqlBackend for Promql {
    fn evaluate(&self, scope: SeriesScope, query: Query, times: Times, options: Options) -> SeriesRead<Answer> {
        self.request(scope, query.text().to_owned(), self.evaluation(query, times, options, Vec::new()))
    }

    fn series(&self, scope: SeriesScope, search: SeriesSearch, limit: usize) -> SeriesRead<Vec<LabelSet>> {
        self.listing(scope, "(series)", move |reader| reader.series(&search, limit))
    }

    fn label_names(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<String>> {
        self.listing(scope, "(label names)", move |reader| reader.label_names(&search))
    }

    fn label_values(&self, scope: SeriesScope, name: String, search: SeriesSearch) -> SeriesRead<Vec<String>> {
        self.listing(scope, "(label values)", move |reader| reader.label_values(&name, &search))
    }

    fn metadata(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<Metadata>> {
        self.listing(scope, "(metadata)", move |reader| reader.metadata(&search))
    }

    fn exemplars(&self, scope: SeriesScope, search: SeriesSearch) -> SeriesRead<Vec<SeriesExemplars>> {
        self.listing(scope, "(exemplars)", move |reader| reader.exemplars(&search))
    }

    fn cardinality(&self, scope: SeriesScope, times: TimeSpan, top: usize) -> SeriesRead<Cardinality> {
        self.request(scope, "(cardinality)".to_owned(), move |reader: &ScopedReader<'_>, _: &Supervisor| {
            let counts = reader.cardinality(times, top)?;
            let warnings = counts.warnings.clone();
            Ok(Covered::new(counts, warnings))
        })
    }

    fn limits(&self, scope: &SeriesScope) -> Option<SeriesLimits> {
        if scope.is_unlimited() { Some(self.store.limits()) } else { None }
    }
}
