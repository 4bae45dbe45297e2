//! Spreads a query over this node and the members that hold what it lacks, and merges their partial results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::{Missing, QueryFailure, QueryRequest};
use vigil_index::wire::Reply;
use vigil_index::{Answer, BodySource, Cut, Execution, Options, Posting, QueryError, Resolved};
use vigil_model::{Class, NodeId};
use vigil_query::TimeRange;

use super::fetched_bodies::FetchedBodies;
use super::holder;
use super::input::Input;
use super::pool::QueryPanicked;
use super::queries::Queries;
use super::samples::LACKS_DEFINITIONS;
use super::snapshot::Snapshot;
use super::watched::READ_ATTEMPTS;
use crate::base::calls::CallError;
use crate::base::error::source_error;
use crate::index::remote::{Gathered, Inventory, Lacking, Request, Share};
use crate::index::traces::Copies;

/// Why a result is partial after [`READ_ATTEMPTS`].
const KEPT_VANISHING: &str = "events were deleted here while the query read them; repeat it";

/// What one query and its subqueries need in order to ask other members, and what they have learned.
pub(super) struct Spread<'a> {
    queries: &'a Queries,
    inventory: Inventory,
    /// Whether the query reads cold storage. Its bodies are then never asked for, so that none counts twice.
    reads_cold_storage: bool,
    copies: &'a Copies,
    /// `None` once it is taken. The queries that only look for hints come later.
    report: Mutex<Option<Report>>,
}

/// Who has answered, and what nobody has.
#[derive(Default)]
pub(super) struct Report {
    /// Whether any block was asked for.
    pub(super) has_asked: bool,
    pub(super) members: BTreeSet<NodeId>,
    pub(super) missing: Vec<Missing>,
    /// Whether the query needs bodies in cold storage for which no member has answered.
    pub(super) lacks_archived: bool,
    /// What is wrong with a connected member that may hold blocks for which nobody has answered.
    failing_holder: Option<String>,
}

impl Report {
    /// Notes the outcome of a request, and returns the results.
    pub(super) fn add<T>(
        &mut self,
        queries: &Queries,
        class: Class,
        time: &TimeRange,
        lacking: &Lacking,
        gathered: Gathered<T>,
    ) -> Vec<T> {
        let unanswered = lacking.within(&gathered.unanswered);
        self.has_asked |= !lacking.is_empty();
        self.lacks_archived |= !unanswered.archived.is_empty();
        if !unanswered.required.is_empty() && self.failing_holder.is_none() {
            let is_passing = |error: &CallError| !matches!(error, CallError::Unreachable | CallError::Unsupported);
            let failure = gathered.failures.iter().find(|(_, error)| is_passing(error));
            self.failing_holder = failure
                .map(|(holder, error)| format!("{}, which may hold the event, {error}", queries.members.name(holder)));
        }
        self.members.extend(gathered.parts.iter().map(|(member, _)| *member));
        add_missing(&mut self.missing, queries.remote.missing(class, time, &unanswered.required, &gathered.failures));
        gathered.parts.into_iter().map(|(_, result)| result).collect()
    }

    pub(super) fn merge(&mut self, other: Report) {
        self.has_asked |= other.has_asked;
        self.lacks_archived |= other.lacks_archived;
        self.failing_holder = self.failing_holder.take().or(other.failing_holder);
        self.members.extend(other.members);
        add_missing(&mut self.missing, other.missing);
    }

    /// Fails if a connected holder did. A lookup that found nothing must not let an event look deleted because its
    /// holder is busy.
    pub(super) fn check_holders(&self) -> Result<(), QueryFailure> {
        self.failing_holder.clone().map_or(Ok(()), |why| Err(QueryFailure::Failed(why)))
    }

    /// Returns the names of this node and of the members that have answered; none if no member has.
    pub(super) fn answered_by(&self, queries: &Queries) -> Vec<String> {
        let mut names: Vec<String> = self.members.iter().map(|member| queries.members.name(member)).collect();
        names.sort_unstable();
        if !names.is_empty() {
            names.insert(0, queries.members.my_name());
        }
        names
    }
}

/// Adds the entries about authors that have none of this kind yet.
pub(super) fn add_missing(missing: &mut Vec<Missing>, more: Vec<Missing>) {
    for entry in more {
        if !missing.iter().any(|known| known.node == entry.node && known.kind == entry.kind) {
            missing.push(entry);
        }
    }
}

impl<'a> Spread<'a> {
    /// Returns `None` if this node holds everything. Call it before the snapshot of the data is taken.
    pub(super) fn of(
        queries: &'a Queries,
        request: &QueryRequest,
        copies: &'a Copies,
    ) -> Result<Option<Spread<'a>>, QueryError> {
        let cursor = request.cursor.as_ref();
        let inventory = queries.remote.inventory(request.permitted.class(), cursor.map(|cursor| cursor.local_seq));
        let inventory = inventory.map_err(source_error)?;
        let is_needed = !inventory.absent.is_empty() || cursor.is_some_and(|cursor| cursor.has_asked_members);
        Ok(is_needed.then(|| Spread {
            queries,
            inventory,
            reads_cold_storage: queries.cold_storage.is_on() && queries.cold_storage.is_read_by(request),
            copies,
            report: Mutex::new(Some(Report::default())),
        }))
    }

    /// Returns what has happened so far, and notes it in the answer.
    pub(super) fn take_report(&self, answer: &mut Answer, options: &Options) -> Report {
        let report = self.report.lock().take().unwrap_or_default();
        answer.answered_by = report.answered_by(self.queries);
        if let Some(next) = &mut answer.cursor {
            next.has_asked_members = report.has_asked || options.cursor.as_ref().is_some_and(|it| it.has_asked_members);
        }
        report
    }

    /// Runs a query whose subqueries are resolved.
    pub(super) fn execute(
        &self,
        snapshot: &Snapshot<'_>,
        resolved: &Resolved,
        options: &Options,
    ) -> Result<Result<Answer, QueryPanicked>, QueryError> {
        let mut outcome = self.gather(snapshot, resolved, options)?;
        if let Ok(answer) = &mut outcome
            && let Some(older) = self.older_holder().filter(|_| self.inventory.class != Class::Metrics)
            && let Some(probe) = resolved.unfollowed_events()
            && let Ok(misread) = self.gather(snapshot, &probe, &Options { limit: 1, cursor: None, ..*options })?
            && !misread.rows.is_empty()
        {
            answer
                .mark_partial(format!("{older} holds some of the events, and its release follows no path into a list"));
        }
        Ok(outcome)
    }

    /// Returns the name of a member of an earlier release that has answered.
    fn older_holder(&self) -> Option<String> {
        let older = self.queries.remote.older_members();
        let report = self.report.lock();
        let holder = report.as_ref()?.members.iter().find(|member| older.contains(member))?;
        Some(self.queries.members.name(holder))
    }

    fn gather(
        &self,
        snapshot: &Snapshot<'_>,
        resolved: &Resolved,
        options: &Options,
    ) -> Result<Result<Answer, QueryPanicked>, QueryError> {
        let mut attempts_left = READ_ATTEMPTS;
        loop {
            attempts_left -= 1;
            let input = Input::of(self.queries, snapshot, resolved.permitted())?;
            let (execution, inventory, lacking) = self.plan(snapshot, &input, resolved, options)?;
            let time = input.record_times(execution.time());
            let pending =
                (!lacking.is_empty()).then(|| self.queries.remote.start(self.request(snapshot, &execution, &lacking)));
            let mut local = match snapshot.pool.read(&execution, input.bodies()) {
                Ok(local) => local,
                Err(panicked) => return Ok(Err(panicked)),
            };
            let has_lost_bodies = input.watched.has_lost_any(&inventory);
            if has_lost_bodies && attempts_left > 0 {
                continue;
            }

            let mut report = Report::default();
            let mut lacks_definitions = input.lacks_definitions();
            if let Some(pending) = pending {
                let replies = report.add(self.queries, inventory.class, &time, &lacking, pending.wait()?);
                for (reply, holder_lacks_definitions) in replies {
                    lacks_definitions |= holder_lacks_definitions;
                    local.cut = Cut::merge(local.cut, local.partial.merge_reply(reply));
                }
            }
            report.lacks_archived |=
                self.reads_cold_storage || self.queries.remote.has_objects_beyond_logs(&self.inventory, &time);

            // Only the `context` pipe reads further bodies.
            let neighbours = FetchedBodies::new(self.queries, snapshot.source, inventory, snapshot.supervisor);
            let mut answer = match &input.samples {
                Some(samples) => local.finish(&execution, &**samples),
                None => local.finish(&execution, &neighbours),
            };
            report.merge(neighbours.into_report());
            if lacks_definitions {
                answer.mark_partial(LACKS_DEFINITIONS.to_owned());
            }
            if has_lost_bodies {
                answer.mark_partial(KEPT_VANISHING.to_owned());
            }
            if let Some(all) = &mut *self.report.lock() {
                all.merge(report);
            }
            return Ok(Ok(answer));
        }
    }

    /// Divides the blocks into those that this node reads and those that it asks for.
    fn plan(
        &self,
        snapshot: &Snapshot<'_>,
        input: &Input,
        resolved: &Resolved,
        options: &Options,
    ) -> Result<(Arc<Execution>, Inventory, Lacking), QueryError> {
        let remote = &self.queries.remote;
        let mut inventory = self.inventory.clone();
        let mut lacking = Lacking::default();
        let mut select = |postings: &mut Vec<Posting>, time: &TimeRange| {
            remote.add_dropped(&mut inventory);
            lacking = remote.lacking(&inventory, &input.record_times(time));
            if self.reads_cold_storage {
                lacking.archived = Share::default();
            }
            let asked = lacking.all();
            let mut logs = BTreeMap::new();
            postings.retain(|posting| {
                let block = posting.at.block;
                let log =
                    logs.entry(block.log).or_insert_with(|| snapshot.source.log_id(block.log).unwrap_or_default());
                // A body that has arrived since the first page was part of it, on another member.
                let counts = posting.local_seq <= inventory.local_seq || inventory.counted(log).contains(&block.seq);
                counts && !asked.contains(log, block.seq)
            });
        };
        let execution =
            Execution::of_part(resolved, options, input.sources(snapshot), self.inventory.local_seq, &mut select)?;
        let execution = Arc::new(execution.supervised(snapshot.supervisor));
        let lacking = lacking.within(&lacking.all().clipped(execution.possible_blocks()));
        Ok((execution, inventory, lacking))
    }

    /// Each result also says whether samples lack their definitions.
    fn request(
        &self,
        snapshot: &Snapshot<'_>,
        execution: &Arc<Execution>,
        lacking: &Lacking,
    ) -> Request<(Reply, bool)> {
        let authors: BTreeSet<NodeId> = lacking.all().iter().map(|(log, _)| log.node).collect();
        let copies = self.copies.within(&lacking.all(), &*self.queries.store);
        let context = holder::Context { is_about_person: snapshot.is_about_person, copies };
        let question = holder::question(&execution.question(&|node| authors.contains(node)), &context);
        let execution = execution.clone();
        let source = snapshot.source.clone();
        let decode = move |bytes: &[u8], covered: &Share| {
            let (lacks_definitions, bytes) = bytes.split_first().ok_or_else(|| "an empty result".to_owned())?;
            let reply = execution.read_reply(bytes, &|log, seq| covered.contains(log, seq), &*source);
            reply.map(|reply| (reply, *lacks_definitions != 0)).map_err(|error| error.to_string())
        };
        Request {
            kind: holder::KIND,
            class: self.inventory.class,
            lacking: lacking.clone(),
            question,
            decode: Box::new(decode),
            supervisor: snapshot.supervisor.clone(),
        }
    }
}
