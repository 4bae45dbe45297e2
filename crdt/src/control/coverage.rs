//! Tracks whether an erasure has reached the events that its requester could not.
//!
//! A request names the events that one node found. If that node lacks some data, it opens a search: every member runs the
//! filter over what it holds, adds its matches to the request, and then reports. One report of a member that holds
//! everything ends the search. Otherwise each member searches twice, the second time after all have searched once: a body
//! may have moved to a member that had already searched, from one that had not and then dropped it.
//!
//! The search is closed by the request that erases its filter, so members that join later need not search.
//!
//! A removed member writes no receipts, so any member that can reach its objects in cold storage cleans them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{ClassSet, Hash, List, LogId, NodeId, RecordBuilder, RequestId, Timestamp, Value};

use super::erasure::{check_erased, read_request};
use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, front};
use super::write::{kind, push_classes};
use super::{ColdObject, ControlError, ErasureRemains, Op, Receipt, RecordPosition, RemainsReport, Request};
use crate::limits::{CONTROL_REASON_BYTES_MAX, TOKEN_FILTER_BYTES_MAX};
use crate::shared_map::SharedMap;

/// Maximum number of obstacles in one record.
const OBSTACLES_MAX: usize = 16;
/// Maximum number of removed members in one report.
const REMOVED_MAX: usize = 4_096;

/// A step towards reaching all events of an erasure request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CoverageStep {
    /// Asks every member to search for further events.
    Search(Search),
    /// The author has added all matching events that it holds to the request.
    Searched {
        /// `None` if it could search only the objects of removed members.
        extent: Option<Extent>,
        /// The removed members whose objects in cold storage it searched too.
        removed: Vec<NodeId>,
    },
    /// Names what keeps the author from finishing. Supersedes its earlier list.
    Unreached { obstacles: Vec<String> },
    /// The author has erased the events from a removed member's objects in cold storage.
    Cleaned {
        member: NodeId,
        /// Number of events in the request at that time.
        events: u64,
        /// Events that a legal hold keeps in those objects.
        held: u64,
    },
    /// Names what the erasure leaves.
    Remains(RemainsReport),
}

/// What to search for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// Where the encrypted filter is, and its key.
    pub filter: String,
    pub classes: ClassSet,
}

/// Who opened a search, and when. Other members add to the request later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchOrigin {
    pub by: NodeId,
    pub at: Timestamp,
    seen: Arc<[(LogId, u64)]>,
}

impl SearchOrigin {
    /// Whether the requester is known to have had the header of this block.
    pub fn had_seen(&self, log: &LogId, seq: u64) -> bool {
        let found = self.seen.binary_search_by_key(log, |(log, _)| *log);
        found.is_ok_and(|at| seq < self.seen[at].1)
    }
}

/// How much a member's search covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// What the member holds.
    First,
    /// What the member holds, after all members had searched once.
    Second,
    /// Every event of the cluster.
    Cluster,
}

/// How far a removed member's cold storage is from being free of a request's events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemovedProgress {
    /// No member has searched its objects yet.
    Unsearched,
    /// These objects still have events.
    Uncleaned(Vec<ColdObject>),
    /// Cleaned, except for this number of events under a legal hold.
    Cleaned { held: u64 },
}

/// The joined steps of all requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Coverages(SharedMap<RequestId, Arc<Coverage>>);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Coverage {
    search: Option<(Key, Search, SearchOrigin)>,
    extents: BTreeMap<NodeId, Extent>,
    searched_removed: BTreeSet<NodeId>,
    /// Where the members reported their searches.
    reports: BTreeSet<Key>,
    obstacles: BTreeMap<NodeId, ((Timestamp, Key), Vec<String>)>,
    cleaned: BTreeMap<NodeId, Cleaned>,
    remains: ErasureRemains,
}

/// Of two cleanings, the one that knew more events wins, then the one that left fewer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Cleaned {
    events: u64,
    held: std::cmp::Reverse<u64>,
}

impl Coverages {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        let Op::Coverage { request, step } = &*record.op else { return };
        let coverage = Arc::make_mut(self.0.get_or_insert_with(*request, Arc::default));
        let author = key.0.log.node;
        match step {
            CoverageStep::Search(search) => {
                if coverage.search.as_ref().is_none_or(|(known, ..)| key < known) {
                    let origin = SearchOrigin { by: author, at: record.at, seen: record.seen.clone() };
                    coverage.search = Some((*key, search.clone(), origin));
                }
            }
            CoverageStep::Searched { extent, removed } => {
                extent.iter().for_each(|extent| keep_greatest(&mut coverage.extents, author, *extent));
                coverage.searched_removed.extend(removed);
                coverage.reports.insert(*key);
            }
            CoverageStep::Unreached { obstacles } => {
                keep_greatest(&mut coverage.obstacles, author, ((record.at, *key), obstacles.clone()));
            }
            CoverageStep::Cleaned { member, events, held } => {
                let cleaned = Cleaned { events: *events, held: std::cmp::Reverse(*held) };
                keep_greatest(&mut coverage.cleaned, *member, cleaned);
            }
            CoverageStep::Remains(report) => coverage.remains.add(key, record.at, report),
        }
    }
}

pub(super) fn keep_greatest<T: Ord>(values: &mut BTreeMap<NodeId, T>, node: NodeId, value: T) {
    if values.get(&node).is_none_or(|known| *known < value) {
        values.insert(node, value);
    }
}

/// Returns the id of the request that erases the filter of a search, and thereby closes it.
pub fn closing_request(request: &RequestId) -> RequestId {
    let hash = Hash::of("vigil erasure filter v1", &request.0);
    RequestId(std::array::from_fn(|n| hash.0[n]))
}

impl Control {
    fn coverage(&self, request: &RequestId) -> Option<&Coverage> {
        self.evidence().coverages.0.get(request).map(|coverage| &**coverage)
    }

    /// Returns the searches that are not closed yet.
    pub fn open_searches(&self) -> impl Iterator<Item = (&RequestId, &Search)> {
        self.evidence().coverages.0.iter().filter_map(|(request, _)| Some((request, self.open_search(request)?)))
    }

    /// Returns who opened the search of a request, if it has or had one.
    pub fn search_origin(&self, request: &RequestId) -> Option<&SearchOrigin> {
        self.coverage(request)?.search.as_ref().map(|(_, _, origin)| origin)
    }

    /// Returns the classes of a request's search and the reports about it, if it has or had a search.
    pub(super) fn search_reports(&self, request: &RequestId) -> Option<(ClassSet, &BTreeSet<Key>)> {
        let coverage = self.coverage(request)?;
        Some((coverage.search.as_ref()?.1.classes, &coverage.reports))
    }

    /// Returns the ids of the requests that close searches.
    pub fn closing_requests(&self) -> BTreeSet<RequestId> {
        let searched = self.evidence().coverages.0.iter().filter(|(_, coverage)| coverage.search.is_some());
        searched.map(|(request, _)| closing_request(request)).collect()
    }

    /// Returns the search of a request, unless it has none or it is closed.
    pub fn open_search(&self, request: &RequestId) -> Option<&Search> {
        let (_, search, _) = self.coverage(request)?.search.as_ref()?;
        self.erasures().request(&closing_request(request)).is_none().then_some(search)
    }

    /// Returns the coverage of a request while its search is open and no member has searched the whole cluster.
    fn partial_coverage(&self, request: &RequestId) -> Option<&Coverage> {
        self.open_search(request)?;
        let coverage = self.coverage(request)?;
        coverage.extents.values().all(|extent| *extent != Extent::Cluster).then_some(coverage)
    }

    /// Whether one member has searched everything that members hold. A table of the lake may still keep the search open.
    pub fn is_cluster_searched(&self, request: &RequestId) -> bool {
        self.partial_coverage(request).is_none()
    }

    /// Whether a member may hold matching events that the request does not name yet.
    fn must_search(&self, request: &RequestId, member: &NodeId) -> bool {
        let extent = |coverage: &Coverage| coverage.extents.get(member).copied();
        self.partial_coverage(request).is_some_and(|coverage| extent(coverage) < Some(Extent::Second))
    }

    /// Returns the search that a member must run now; `None` if it is done or waits for others.
    pub fn search_due(&self, request: &RequestId, member: &NodeId) -> Option<Extent> {
        let extents = &self.partial_coverage(request)?.extents;
        match extents.get(member) {
            None => Some(Extent::First),
            Some(Extent::First) => {
                self.active_members().all(|other| extents.contains_key(other)).then_some(Extent::Second)
            }
            Some(Extent::Second | Extent::Cluster) => None,
        }
    }

    /// Returns the removed members that have objects in cold storage which no member has searched yet.
    pub fn unsearched_removed(&self, request: &RequestId) -> BTreeSet<NodeId> {
        let Some(coverage) = self.partial_coverage(request) else { return BTreeSet::new() };
        let classes = self.open_search(request).map_or(ClassSet::NONE, |search| search.classes);
        let owners = self.cold_objects().filter(|object| classes.has(object.class)).map(|object| object.log.node);
        owners.filter(|owner| !self.active(owner) && !coverage.searched_removed.contains(owner)).collect()
    }

    /// Whether the request names all events that it is meant to erase.
    pub fn is_searched(&self, request: &RequestId) -> bool {
        !self.active_members().any(|member| self.must_search(request, member))
            && self.unsearched_removed(request).is_empty()
            && !self.tables().any(|(_, table)| self.is_table_unsearched(request, table))
    }

    /// Returns a member's receipt if it covers the request, and the member has no search to run.
    pub fn final_receipt(&self, id: &RequestId, member: &NodeId) -> Option<&Receipt> {
        let request = self.erasures().request(id)?;
        let receipt = self.erasures().receipts(id).get(member)?;
        let is_final = receipt.covers(request) && self.search_due(id, member).is_none();
        (is_final && !self.may_lack_matches(id)).then_some(receipt)
    }

    /// Whether the end of a search may have overtaken records in other logs that name its matches.
    fn may_lack_matches(&self, id: &RequestId) -> bool {
        let Some(coverage) = self.coverage(id) else { return false };
        let closing = closing_request(id);
        // A member confirms the closing request once it has what came before, or knows that no member has.
        if self.active_members().all(|member| self.erasures().receipts(&closing).contains_key(member)) {
            return false;
        }
        let closed_at = self.erasures().request(&closing).map(Request::position);
        !self.has_all_before(coverage.reports.iter().map(|key| key.0).chain(closed_at))
    }

    /// Whether every record is here that these records had seen, directly or through others.
    fn has_all_before(&self, places: impl Iterator<Item = RecordPosition>) -> bool {
        let mut wanted: Vec<(LogId, u64)> = places.map(|place| (place.log, place.seq + 1)).collect();
        let mut followed: BTreeMap<LogId, u64> = BTreeMap::new();
        while let Some((log, blocks)) = wanted.pop() {
            let next = followed.entry(log).or_default();
            let start = (RecordPosition { log, seq: *next, offset: 0 }, Hash::ZERO);
            let records = self.records.range(start..);
            for ((place, _), record) in records.take_while(|((place, _), _)| place.log == log && place.seq < blocks) {
                wanted.extend(record.seen.iter().copied());
                *next = place.seq + 1;
            }
            let is_compacted = || self.is_waived(&log, blocks - 1) && !self.awaits(&log, blocks - 1);
            if *next < blocks && !is_compacted() {
                return false;
            }
        }
        true
    }

    /// Returns what the members have stated about the data that a request leaves.
    pub fn erasure_remains(&self, request: &RequestId) -> Option<&ErasureRemains> {
        self.coverage(request).map(|coverage| &coverage.remains)
    }

    /// Returns the requests whose late events no other member erases, because no search has spread their filter.
    pub fn late_filters_only_on(&self, member: &NodeId, now: Timestamp) -> Vec<RequestId> {
        let unshared = self.evidence().coverages.0.iter().filter(|(_, coverage)| coverage.search.is_none());
        let current = unshared.filter(|(_, coverage)| coverage.remains.late_filter_of(member) > Some(now));
        current.map(|(request, _)| *request).collect()
    }

    /// Returns what last kept a member from finishing a request.
    pub fn obstacles(&self, request: &RequestId, member: &NodeId) -> &[String] {
        let reported = self.coverage(request).and_then(|coverage| coverage.obstacles.get(member));
        reported.map_or(&[], |(_, obstacles)| obstacles)
    }

    /// Returns the record that names a member's obstacles, cut to what a record takes; `None` if it is known already.
    pub fn obstacle_report(&self, request: &RequestId, member: &NodeId, obstacles: &[String]) -> Option<Op> {
        let cut = |text: &String| front(text, CONTROL_REASON_BYTES_MAX).to_owned();
        let obstacles: Vec<String> = obstacles.iter().take(OBSTACLES_MAX).map(cut).collect();
        let is_new = obstacles != self.obstacles(request, member);
        is_new.then_some(Op::Coverage { request: *request, step: CoverageStep::Unreached { obstacles } })
    }

    /// Returns the unexpired objects in cold storage whose owners were removed, by owner.
    pub fn orphaned_objects(&self) -> BTreeMap<NodeId, Vec<ColdObject>> {
        let mut orphaned: BTreeMap<NodeId, Vec<ColdObject>> = BTreeMap::new();
        for object in self.cold_objects().filter(|object| !self.active(&object.log.node)) {
            orphaned.entry(object.log.node).or_default().push(*object);
        }
        orphaned
    }

    /// Returns the progress of a request in the `objects` of a removed member; `None` if they do not concern it.
    pub fn removed_progress(&self, id: &RequestId, member: &NodeId, objects: &[ColdObject]) -> Option<RemovedProgress> {
        if self.unsearched_removed(id).contains(member) {
            return Some(RemovedProgress::Unsearched);
        }
        let request = self.erasures().request(id)?;
        let cleaned = self.coverage(id).and_then(|coverage| coverage.cleaned.get(member));
        if let Some(cleaned) = cleaned.filter(|cleaned| cleaned.events >= request.events()) {
            return Some(RemovedProgress::Cleaned { held: cleaned.held.0 });
        }
        let own_receipt = self.erasures().receipts(id).get(member);
        if own_receipt.is_some_and(|receipt| receipt.covers(request) && receipt.held == 0) {
            return None;
        }
        // A rewritten object proves nothing: it is listed before the one that it replaces is deleted.
        let is_named =
            |object: &&ColdObject| request.touches(&object.log, object.from..object.until, ClassSet::one(object.class));
        let left: Vec<ColdObject> = objects.iter().filter(is_named).copied().collect();
        (!left.is_empty()).then_some(RemovedProgress::Uncleaned(left))
    }
}

impl CoverageStep {
    /// Validates the step against the format rules.
    pub(super) fn check(&self) -> Result<(), ControlError> {
        match self {
            CoverageStep::Search(search) => at_most("bytes of filter", search.filter.len(), TOKEN_FILTER_BYTES_MAX),
            CoverageStep::Searched { removed, .. } => at_most("removed members", removed.len(), REMOVED_MAX),
            CoverageStep::Unreached { obstacles } => {
                at_most("obstacles", obstacles.len(), OBSTACLES_MAX)?;
                obstacles.iter().try_for_each(|text| at_most("bytes of obstacle", text.len(), CONTROL_REASON_BYTES_MAX))
            }
            CoverageStep::Cleaned { events, held, .. } => check_erased([*events, *held, 0]),
            CoverageStep::Remains(report) => report.check(),
        }
    }

    pub(super) fn message(&self, request: &RequestId) -> String {
        match self {
            CoverageStep::Search(_) => format!("request {request}: every member must search for matching events"),
            CoverageStep::Searched { .. } => format!("request {request}: searched for matching events"),
            CoverageStep::Unreached { obstacles } => format!("request {request} waits: {}", obstacles.join("; ")),
            CoverageStep::Cleaned { member, .. } => {
                format!("request {request}: erased from the cold storage of the removed member {member}")
            }
            CoverageStep::Remains(report) => format!("request {request}: {}", report.message()),
        }
    }

    pub(super) fn push(&self, fields: &mut RecordBuilder, request: &RequestId) {
        fields.push("control.request", Value::Str(&request.to_string()));
        match self {
            CoverageStep::Search(search) => {
                fields.push("control.kind", Value::Str(kind::SEARCH));
                fields.push("control.filter", Value::Str(&search.filter));
                push_classes(fields, search.classes);
            }
            CoverageStep::Searched { extent, removed } => {
                fields.push("control.kind", Value::Str(kind::SEARCHED));
                fields.push("control.extent", Value::Str(extent.map_or("none", Extent::name)));
                let keys: Vec<u8> = removed.iter().flat_map(|node| node.0).collect();
                fields.push("control.removed", Value::Bytes(&keys));
            }
            CoverageStep::Unreached { obstacles } => {
                fields.push("control.kind", Value::Str(kind::UNREACHED));
                let mut items = Vec::new();
                obstacles.iter().for_each(|text| Value::Str(text).encode(&mut items));
                fields.push("control.obstacles", Value::List(List::from_encoded(&items)));
            }
            CoverageStep::Cleaned { member, events, held } => {
                fields.push("control.kind", Value::Str(kind::CLEANED));
                fields.push("control.node", Value::Str(&member.to_string()));
                fields.push("control.events", Value::Int(events.cast_signed()));
                fields.push("control.held", Value::Int(held.cast_signed()));
            }
            CoverageStep::Remains(report) => report.push(fields),
        }
    }
}

impl Extent {
    fn name(self) -> &'static str {
        match self {
            Extent::First => "first",
            Extent::Second => "second",
            Extent::Cluster => "cluster",
        }
    }

    fn parse(name: &str) -> Option<Extent> {
        [Extent::First, Extent::Second, Extent::Cluster].into_iter().find(|extent| extent.name() == name)
    }
}

pub(super) fn read_coverage(kind: &str, fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let step = match kind {
        kind::SEARCH => {
            let filter = fields.text("control.filter")?.to_owned();
            CoverageStep::Search(Search { filter, classes: fields.classes()? })
        }
        kind::SEARCHED => CoverageStep::Searched {
            extent: Extent::parse(fields.text("control.extent")?),
            removed: unpack(fields.bytes("control.removed")?, |reader| reader.array().map(NodeId))?,
        },
        kind::UNREACHED => CoverageStep::Unreached { obstacles: fields.texts("control.obstacles")? },
        kind::CLEANED => CoverageStep::Cleaned {
            member: fields.node()?,
            events: fields.count("control.events")?,
            held: fields.count("control.held")?,
        },
        other => CoverageStep::Remains(RemainsReport::read(other, fields)?),
    };
    Ok(Op::Coverage { request: read_request(fields)?, step })
}
