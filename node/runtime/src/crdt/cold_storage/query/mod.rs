//! Provides the bodies in cold storage to queries, and names those that a query has not read.
//!
//! An aggregation needs every object of its time that the index does not rule out, so those are fetched before it runs.
//! A list of events may be full long before. It runs first with one empty *placeholder* for each object, and again with
//! the objects whose placeholders it has reached.

mod late;
mod load;
mod missing;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use vigil_backend::QueryRequest;
use vigil_cold::object::ObjectName;
use vigil_crdt::body::{self, Salts};
use vigil_crdt::control::{ColdObject, Control};
use vigil_fate::{LegalHolds, NUMBERING_TIME_MAX};
use vigil_index::{Footprint, Posting, Prune, ReadingOrder, SourceError};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyRef, Class, EventId, Hash, LogId, LogNumber, Records};
use vigil_query::{Query, TimeRange};

use self::late::LateBodies;
use self::load::Budget;
use self::missing::{LeftOut, Omissions};
use super::ColdStorage;
use super::cache::Fetched;
use crate::crdt::retention::hold_filter;

/// Hash domain for numbering logs that are not stored locally.
const UNHELD_DOMAIN: &str = "vigil log that is not held v1";
/// The seq of the first placeholder. No log has as many blocks.
const FIRST_PLACEHOLDER: u64 = 1 << 62;
/// Objects that a list of events fetches before it runs a second time, and the factor for each further run.
const FIRST_BATCH: usize = 1;
const BATCH_GROWTH: usize = 4;

/// The data that one query has fetched from cold storage.
pub(crate) struct FetchedData {
    cold_storage: Arc<ColdStorage>,
    control: Arc<Control>,
    class: Class,
    /// `None` if the query may not read cold storage.
    budget: Option<Mutex<Budget>>,
    /// The query's stop flag, if a body is fetched when it is asked for, as the neighbours of an event are.
    on_demand: Mutex<Option<Arc<AtomicBool>>>,
    legal_holds: OnceLock<LegalHolds>,
    /// Logs with no local blocks, by the numbers assigned to them.
    unheld: OnceLock<BTreeMap<LogNumber, LogId>>,
    /// `None` if the reader has no view of the data, but asks the store for each body.
    late: Option<Mutex<LateBodies>>,
    loaded: RwLock<Loaded>,
    placeholders: Mutex<Placeholders>,
    omissions: Mutex<Omissions>,
}

/// The fetched objects.
#[derive(Default)]
struct Loaded {
    objects: BTreeSet<ObjectName>,
    /// Their unexpired bodies.
    bodies: BTreeMap<BodyRef, Arc<Fetched>>,
}

/// The objects that the current run sees as placeholders, in reading order.
#[derive(Default)]
struct Placeholders {
    objects: Vec<ColdObject>,
    /// The positions of those that it has tried to read.
    reached: BTreeSet<usize>,
}

impl ColdStorage {
    /// Returns the data of a query that does not read cold storage.
    pub(crate) fn nothing_fetched(self: &Arc<Self>, class: Class) -> FetchedData {
        self.empty_data(class, None, None)
    }

    /// Whether a query reads cold storage.
    pub(crate) fn is_read_by(&self, request: &QueryRequest) -> bool {
        request.cold_storage || self.is_in_every_query()
    }

    /// Returns the data for a query, which [`FetchedData::run`] fills as its parts need it.
    pub(crate) fn open_for_query(self: &Arc<Self>, request: &QueryRequest, stop: Arc<AtomicBool>) -> FetchedData {
        let budget = self.is_read_by(request).then(|| Budget::of(&self.settings, request.cold_storage));
        self.empty_data(request.permitted.class(), budget, Some(stop))
    }

    /// Returns the data for a read of series or of span statistics, which [`FetchedData::fetch_more`] fills.
    pub(crate) fn open_for_statistics(self: &Arc<Self>, class: Class) -> FetchedData {
        self.empty_data(class, self.is_in_every_query().then(|| Budget::of(&self.settings, false)), None)
    }

    /// Returns data that fetches the object of any event that is looked up. That is little, so it needs no asking.
    pub(crate) fn open_for_lookup(self: &Arc<Self>) -> Option<Arc<FetchedData>> {
        let budget = self.is_on().then(|| Budget::of(&self.settings, false))?;
        Some(Arc::new(self.empty_data(Class::Logs, Some(budget), Some(Arc::default()))))
    }

    fn empty_data(
        self: &Arc<Self>,
        class: Class,
        budget: Option<Budget>,
        on_demand: Option<Arc<AtomicBool>>,
    ) -> FetchedData {
        FetchedData {
            cold_storage: self.clone(),
            control: self.members.snapshot(),
            class,
            budget: budget.map(Mutex::new),
            on_demand: Mutex::new(on_demand),
            legal_holds: OnceLock::new(),
            unheld: OnceLock::new(),
            late: None,
            loaded: RwLock::default(),
            placeholders: Mutex::default(),
            omissions: Mutex::default(),
        }
    }

    /// Returns the objects that have bodies missing locally, newest first.
    pub(super) fn lacking(&self, control: &Control, class: Class, time: &TimeRange) -> Vec<ColdObject> {
        self.lacking_except(control, class, time, |_| Ranges::new())
    }

    /// Like [`ColdStorage::lacking`], but expired bodies do not count.
    fn needed(&self, control: &Control, class: Class, time: &TimeRange) -> Vec<ColdObject> {
        self.lacking_except(control, class, time, |log| control.expired(log, class))
    }

    fn lacking_except(
        &self,
        control: &Control,
        class: Class,
        time: &TimeRange,
        ignored: impl Fn(&LogId) -> Ranges,
    ) -> Vec<ColdObject> {
        let holdings = |log: &LogId| match self.store.log_head(log) {
            Some(head) => (head.seq + 1, ranges::subtract(&head.absent_seqs(class), &ignored(log))),
            None => (0, Ranges::new()),
        };
        let mut by_log = BTreeMap::new();
        let mut lacks = |object: &&ColdObject| {
            let (blocks, absent) = by_log.entry(object.log).or_insert_with(|| holdings(&object.log));
            if object.until > *blocks {
                // No node has these blocks any more. Blocks beyond the end of a log do not count.
                let end = control.bound(&object.log).unwrap_or(u64::MAX);
                return object.until <= end && !control.is_forked(&object.log, object.until - 1);
            }
            ranges::touches(absent, &(object.from..object.until))
        };
        let about = |object: &&ColdObject| object.class == class && time.overlaps(object.first, object.last);
        let mut objects: Vec<ColdObject> = control.cold_objects().filter(about).filter(&mut lacks).copied().collect();
        sort_newest_first(&mut objects);
        objects
    }
}

fn sort_newest_first(objects: &mut [ColdObject]) {
    objects.sort_by_key(|object| std::cmp::Reverse((object.last, object.until)));
}

impl FetchedData {
    /// Declares that the reader sees the disk as of this local sequence number. Later bodies then count as not local.
    pub(crate) fn seen_up_to(self, local_seq: u64) -> FetchedData {
        let late = LateBodies::after(local_seq, self.class);
        FetchedData { late: Some(Mutex::new(late)), ..self }
    }

    /// Returns the objects of `time` with unexpired bodies that the reader does not see on the disk, newest first.
    fn needed(&self, control: &Control, time: &TimeRange) -> Vec<ColdObject> {
        let mut objects = self.cold_storage.needed(control, self.class, time);
        let lacking: BTreeSet<ObjectName> = objects.iter().map(ObjectName::of).collect();
        let is_about = |object: &&ColdObject| object.class == self.class && time.overlaps(object.first, object.last);
        let mut stored: Vec<&ColdObject> = control.cold_objects().filter(is_about).collect();
        stored.retain(|object| !lacking.contains(&ObjectName::of(object)));
        let store = &self.cold_storage.store;
        let blocks = |object: &&ColdObject| Some((store.log_number(&object.log)?, object.from..object.until));
        objects.extend(self.late_among(stored, blocks));
        sort_newest_first(&mut objects);
        objects
    }

    /// Returns those of the `stored` items of whose blocks a body has arrived too late for the reader.
    fn late_among<T>(&self, mut stored: Vec<T>, blocks: impl Fn(&T) -> Option<(LogNumber, Range<u64>)>) -> Vec<T> {
        let Some(late) = &self.late else { return Vec::new() };
        if stored.is_empty() {
            return stored;
        }
        let mut late = late.lock();
        late.catch_up(&*self.cold_storage.store);
        stored.retain(|item| blocks(item).is_some_and(|(log, seqs)| late.touches(log, seqs)));
        stored
    }

    /// Fetches the wanted objects of `time` that are not local, newest first, with what is left of the budget.
    pub(crate) fn fetch_more(&self, time: &TimeRange, is_wanted: impl Fn(&ColdObject) -> bool, stop: &AtomicBool) {
        let mut objects = self.needed(&self.control, time);
        self.omissions.lock().consider(*time, &objects);
        objects.retain(|object| is_wanted(object) && !self.has(object));
        objects.retain(|object| !self.omissions.lock().has_left_out(object));
        self.load(&objects, &Prune::All, time, usize::MAX, stop);
    }

    /// Runs a query or a subquery with the objects that it needs. `execute` may be called several times.
    pub(crate) fn run<T, E>(&self, query: &Query, mut execute: impl FnMut() -> Result<T, E>) -> Result<T, E> {
        let Some(stop) = &self.stop_flag() else { return execute() };
        let footprint = Footprint::of(query);
        let is_metrics = self.class == Class::Metrics;
        let time = if is_metrics { vigil_metrics::rows::record_times(&footprint.time) } else { footprint.time };
        let mut objects = self.needed(&self.control, &time);
        self.omissions.lock().consider(time, &objects);
        objects.retain(|object| footprint.may_read(&object.log, object.from..object.until));
        if self.budget.is_none() {
            self.omissions.lock().leave_out(&objects, &LeftOut::NotAsked);
            return execute();
        }
        if is_metrics {
            // The definitions of the first samples are in earlier bodies.
            let from = footprint.time.from.minus(NUMBERING_TIME_MAX).min(time.from);
            let time = TimeRange { from, ..time };
            let objects = self.needed(&self.control, &time);
            self.load(&objects, &Prune::All, &time, usize::MAX, stop);
            return execute();
        }
        match footprint.order {
            ReadingOrder::Any => {
                self.load(&objects, &footprint.prune(), &time, usize::MAX, stop);
                return execute();
            }
            ReadingOrder::OldestFirst => objects.sort_by_key(|object| object.first),
            ReadingOrder::NewestFirst => {}
        }
        self.run_until_full(objects, &footprint, stop, execute)
    }

    /// Runs a list of events until it reaches no placeholder that hides a match.
    fn run_until_full<T, E>(
        &self,
        mut unread: Vec<ColdObject>,
        footprint: &Footprint,
        stop: &AtomicBool,
        mut execute: impl FnMut() -> Result<T, E>,
    ) -> Result<T, E> {
        let is_left_out = |object: &ColdObject| self.omissions.lock().has_left_out(object);
        let mut unneeded: BTreeSet<ObjectName> =
            unread.iter().filter(|object| !is_left_out(object)).map(ObjectName::of).collect();
        let mut batch = FIRST_BATCH;
        loop {
            unread.retain(|object| !self.has(object));
            *self.placeholders.lock() = Placeholders { objects: unread.clone(), reached: BTreeSet::new() };
            let answer = execute();
            let reached = std::mem::take(&mut *self.placeholders.lock()).reached;
            let answer = answer?;
            let reached: Vec<ColdObject> = reached.into_iter().map(|position| unread[position]).collect();
            let wanted: Vec<ColdObject> = reached.iter().filter(|object| !is_left_out(object)).copied().collect();
            let done = self.load(&wanted, &footprint.prune(), &footprint.time, batch, stop);
            if !wanted.iter().any(|object| self.has(object)) && done == wanted.len() {
                // A batch may have gone further than the page. What it could not fetch there is not missing.
                for object in &reached {
                    unneeded.remove(&ObjectName::of(object));
                }
                self.omissions.lock().forget(&unneeded);
                return Ok(answer);
            }
            // Those that were left out stay as placeholders, to show whether the page needs them.
            let settled = wanted[..done].iter().filter(|object| !is_left_out(object));
            let settled: BTreeSet<ObjectName> = settled.map(ObjectName::of).collect();
            unread.retain(|object| !settled.contains(&ObjectName::of(object)));
            batch = batch.saturating_mul(BATCH_GROWTH);
        }
    }

    fn has(&self, object: &ColdObject) -> bool {
        self.loaded.read().objects.contains(&ObjectName::of(object))
    }

    fn stop_flag(&self) -> Option<Arc<AtomicBool>> {
        self.on_demand.lock().clone()
    }

    /// Ends all fetching, before the queries that look for hints. Returns whether those can be trusted: they would
    /// overlook the events in objects that were ruled out.
    pub(crate) fn close(&self) -> bool {
        *self.on_demand.lock() = None;
        !self.omissions.lock().has_ruled_out
    }

    /// Returns the log for an assigned number, if it has no local blocks.
    pub(crate) fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.unheld().get(&number).copied()
    }

    /// Returns the number assigned to such a log.
    pub(crate) fn log_number(&self, log: &LogId) -> Option<LogNumber> {
        self.unheld().iter().find(|(_, known)| *known == log).map(|(number, _)| *number)
    }

    /// Numbers the logs that exist only in cold storage. A number derives from the log's id, so that it is the same for
    /// the next page.
    fn unheld(&self) -> &BTreeMap<LogNumber, LogId> {
        self.unheld.get_or_init(|| {
            let logs: BTreeSet<LogId> = self.control.cold_objects().map(|object| object.log).collect();
            let mut unheld = BTreeMap::new();
            for log in logs.into_iter().filter(|log| self.cold_storage.store.log_number(log).is_none()) {
                let hash = Hash::of(UNHELD_DOMAIN, log.to_string().as_bytes());
                let derived = u32::from_le_bytes(*hash.0.first_chunk().expect("a hash is longer than a number"));
                // Set the top bit: the store numbers its logs from 0.
                let mut number = LogNumber(derived | 1 << 31);
                while unheld.contains_key(&number) {
                    number = LogNumber(number.0.wrapping_add(1) | 1 << 31);
                }
                unheld.insert(number, log);
            }
            unheld
        })
    }

    /// Returns the number of a log that has objects.
    fn number(&self, log: &LogId) -> LogNumber {
        let number = self.cold_storage.store.log_number(log).or_else(|| self.log_number(log));
        number.expect("a log is either stored or numbered here")
    }

    fn any_log_id(&self, number: LogNumber) -> Option<LogId> {
        self.cold_storage.store.log_id(number).or_else(|| self.log_id(number))
    }

    /// Returns the seqs of a log that the fetched objects span.
    pub(crate) fn seqs(&self, log: LogNumber) -> Ranges {
        let log = self.any_log_id(log);
        let loaded = self.loaded.read();
        let of_log = loaded.objects.iter().filter(|object| Some(object.log) == log && object.class == self.class);
        ranges::normalise(of_log.map(|object| object.from..object.until).collect())
    }

    /// Returns the postings of the fetched bodies that the reader does not see on the disk, and those of the
    /// placeholders. The index may have further postings for the same bodies.
    pub(crate) fn postings(&self, class: Class, time: &TimeRange) -> impl Iterator<Item = Posting> + use<> {
        // 0 precedes every local sequence number that a cursor can name.
        let posting = |at, times| Posting::unindexed(at, 0, TimeRange::ALL, times);
        let loaded = self.loaded.read();
        let fetched = loaded.bodies.iter().map(|(at, fetched)| posting(*at, fetched.places[&at.block.seq].times));
        let is_wanted = |posting: &Posting| posting.at.class == class && time.overlaps(posting.first, posting.last);
        let is_local = |at: BodyRef| !matches!(self.cold_storage.store.erased(at.block, at.class), Ok(None));
        let (stored, mut postings): (Vec<Posting>, Vec<Posting>) =
            fetched.filter(is_wanted).partition(|posting| is_local(posting.at));
        let blocks = |Posting { at, .. }: &Posting| Some((at.block.log, at.block.seq..at.block.seq + 1));
        postings.extend(self.late_among(stored, blocks));
        for (seq, object) in (FIRST_PLACEHOLDER..).zip(&self.placeholders.lock().objects) {
            let at = BodyRef { block: BlockRef { log: self.number(&object.log), seq }, class: object.class };
            postings.extend(Some(posting(at, (object.first, object.last))).filter(is_wanted));
        }
        postings.into_iter()
    }

    /// Returns a body without the erased events that are still in the object; `None` if it was not fetched.
    pub(crate) fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        if let Some(position) = at.block.seq.checked_sub(FIRST_PLACEHOLDER) {
            let mut placeholders = self.placeholders.lock();
            let position = usize::try_from(position).ok().filter(|position| *position < placeholders.objects.len());
            placeholders.reached.extend(position);
            return Ok(position.map(|_| Arc::default()));
        }
        Ok(self.body(at)?.map(|(_, records)| Arc::new(records)))
    }

    /// Like [`FetchedData::records`], with the salts.
    pub(crate) fn body(&self, at: BodyRef) -> Result<Option<(Salts, Records)>, SourceError> {
        let BodyRef { block, class } = at;
        let Some(log) = self.any_log_id(block.log) else { return Ok(None) };
        if !self.loaded.read().bodies.contains_key(&at) {
            self.fetch_on_demand(&log, at)?;
        }
        let Some(fetched) = self.loaded.read().bodies.get(&at).cloned() else { return Ok(None) };
        let failed = |error: std::io::Error| SourceError::Failed(format!("cannot read a fetched object: {error}"));
        let Some(packed) = fetched.read(block.seq).map_err(failed)? else { return Ok(None) };
        let store = &*self.cold_storage.store;
        let (salts, records) = store.decode(class, &packed).map_err(|error| SourceError::Corrupt(error.to_string()))?;
        let erased = self.control.erasures().offsets(&log, block.seq, class);
        if erased.is_empty() {
            return Ok(Some((salts, records)));
        }
        let legal_holds = self.legal_holds.get_or_init(|| hold_filter::legal_holds(self.control.holds(), store));
        let (records, salts) = body::erase(&records, &salts, &legal_holds.free(class, erased, &records));
        Ok(Some((salts, records)))
    }

    /// Fetches the object that has a body, if there is one.
    fn fetch_on_demand(&self, log: &LogId, at: BodyRef) -> Result<(), SourceError> {
        let Some(stop) = &self.stop_flag().filter(|stop| !stop.load(Ordering::Relaxed)) else { return Ok(()) };
        let seq = at.block.seq;
        let mut objects = self.control.cold_objects_of(log, at.class);
        let Some(object) = objects.find(|object| (object.from..object.until).contains(&seq)) else { return Ok(()) };
        let header = self.cold_storage.store.header(at.block).ok().flatten();
        let has_no_body = header.is_some_and(|signed| signed.header.body(at.class).is_none());
        let is_void = self.control.bound(log).is_some_and(|end| seq >= end) || self.control.is_forked(log, seq);
        if has_no_body || is_void || self.control.has_expired(log, at.class, &(seq..seq + 1)) {
            return Ok(());
        }
        if self.budget.is_none() {
            self.omissions.lock().leave_out(&[*object], &LeftOut::NotAsked);
            return Ok(());
        }
        let first_event = EventId { log: *log, seq, class: at.class, offset: 0 };
        // A walk through the neighbours would otherwise try again for each block.
        if self.problem_with(&first_event).is_none() {
            self.load(&[*object], &Prune::All, &TimeRange::ALL, 1, stop);
        }
        if self.has(object) { Ok(()) } else { self.problem_with(&first_event).map_or(Ok(()), Err) }
    }

    /// Adds an object's unexpired bodies.
    fn add(&self, object: &ColdObject, fetched: &Arc<Fetched>) {
        let log = self.number(&object.log);
        let expired = self.control.expired(&object.log, object.class);
        let unexpired = fetched.places.keys().filter(|seq| ranges::containing(&expired, **seq).is_none());
        let body = |seq: &u64| (BodyRef { block: BlockRef { log, seq: *seq }, class: object.class }, fetched.clone());
        let mut loaded = self.loaded.write();
        loaded.objects.insert(ObjectName::of(object));
        loaded.bodies.extend(unexpired.map(body));
    }
}
