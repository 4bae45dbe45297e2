//! Simulates erasures by filter, for which every member searches its own events.

use vigil_crdt::LogStore;
use vigil_crdt::control::{CoverageStep, Extent, Op, Search, closing_request};
use vigil_model::{BlockRef, Class, ClassSet, EventId, Record, RequestId, Timestamp};

use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Fault, ProcessId};
use crate::cluster::process::Process;
use crate::mutants::Mutant;
use crate::sample_records;

/// Every filter matches one in this many of the events that exist when it is made.
const ONE_IN: u64 = 97;
/// With these faults, an event may return from a copy of a disk, or a member may be unable to answer.
const EXCLUDED_FAULTS: [Fault; 4] = [Fault::Restore, Fault::Clone, Fault::Remove, Fault::Equivocate];

/// Selects logs by their number. Its text is the number below which it matches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NumberFilter {
    below: u64,
}

impl NumberFilter {
    pub(crate) fn matches(&self, record: Record<'_>) -> bool {
        sample_records::number(record)
            .is_some_and(|number| number < self.below && number % ONE_IN == self.below % ONE_IN)
    }

    /// Returns the matching events that a process holds.
    pub(crate) fn find(&self, process: &Process) -> Vec<EventId> {
        let mut found = Vec::new();
        for head in process.store.log_heads() {
            for seq in process.store.sequences(head.number, Class::Logs, 0, usize::MAX).unwrap_or_default() {
                let body = process.store.body(BlockRef { log: head.number, seq }, Class::Logs);
                let Ok(Some((_, records))) = body else { continue };
                let matching =
                    (0..).zip(records.iter()).filter(|(_, record)| record.is_some_and(|it| self.matches(it)));
                found.extend(matching.map(|(offset, _)| EventId { log: head.log, seq, class: Class::Logs, offset }));
            }
        }
        found
    }
}

/// A search that was opened.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OpenedSearch {
    pub(crate) request: RequestId,
    pub(crate) filter: NumberFilter,
    /// The virtual time of the request.
    pub(crate) at_ns: u64,
}

impl Cluster<'_> {
    pub(crate) fn may_search(&self) -> bool {
        !EXCLUDED_FAULTS.iter().any(|fault| self.plan.faults.contains_key(fault))
    }

    /// Opens a search. The requester then finds its own events like any other member.
    pub(crate) fn open_search(&mut self, who: ProcessId) -> CheckResult {
        let request = RequestId(self.random.bytes());
        let filter = NumberFilter { below: self.numbers };
        let step =
            CoverageStep::Search(Search { filter: filter.below.to_string(), classes: ClassSet::one(Class::Logs) });
        if self.author(who, Op::Coverage { request, step })?.is_ok() {
            self.stats.searches += 1;
            self.promises.searches.push(OpenedSearch { request, filter, at_ns: self.now_ns });
        }
        Ok(())
    }

    /// Writes the next record that each search needs from a process.
    pub(crate) fn serve_searches(&mut self, who: ProcessId) -> CheckResult {
        for search in self.promises.searches.clone() {
            for op in self.next_search_step(who, &search) {
                if self.runs(who) && self.author(who, op.clone())?.is_ok() {
                    trace_line!(self, "{} writes for {:?}: {op:?}", self.sites[who.site].name, search.request);
                    self.promises.record_op(&op);
                }
            }
        }
        self.check_done(who.site)
    }

    /// A report follows only once the records that name the member's events are durable.
    fn next_search_step(&self, who: ProcessId, search: &OpenedSearch) -> Vec<Op> {
        let Some(process) = &self.sites[who.site].process else { return Vec::new() };
        let control = process.node.control();
        let request = search.request;
        if control.open_search(&request).is_none() {
            return Vec::new();
        }
        if control.is_searched(&request) {
            return vec![Op::erase_nothing(closing_request(&request), "")];
        }
        let is_cluster = self.holds_everything(who.site, search.at_ns);
        let Some(extent) = is_cluster.then_some(Extent::Cluster).or(control.search_due(&request, &process.log.node))
        else {
            return Vec::new();
        };
        let Some(known) = control.erasures().request(&request) else { return vec![Op::erase_nothing(request, "")] };
        let mut unnamed = search.filter.find(process);
        unnamed.retain(|event| !known.contains(event));
        if unnamed.is_empty() || (self.has(Mutant::LazySearch) && extent != Extent::Cluster) {
            let step = CoverageStep::Searched { extent: Some(extent), removed: Vec::new() };
            return vec![Op::Coverage { request, step }];
        }
        Op::erase(request, unnamed, "")
    }

    /// Whether a site holds all logs that any member held at a virtual time.
    fn holds_everything(&self, site: usize, at_ns: u64) -> bool {
        let it = &self.sites[site];
        let Some(process) = &it.process else { return false };
        let now: Timestamp = self.wall(site);
        let coverage = process.node.freshness().coverage(process.node.control(), Class::Logs, now);
        let has_deleted = process.store.dropped().iter().any(|(_, class, _)| *class == Class::Logs);
        let is_current = self.clock_is_steady(site) && self.virtual_time(coverage.as_of, now) > at_ns;
        let has_all = it.follows(Class::Logs) && !process.lacks_by_placement(Class::Logs);
        has_all && !has_deleted && coverage.missing.is_empty() && is_current
    }
}
