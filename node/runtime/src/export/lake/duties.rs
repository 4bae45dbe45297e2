//! Decides which rows must leave a file, because they are erased or have expired.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_crdt::Dropped;
use vigil_crdt::control::Control;
use vigil_fate::LegalHolds;
use vigil_lake::{Contents, Row};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, Hash, LogId, RequestId, Timestamp};

use super::Lake;
use super::error::LakeError;
use crate::base::clock;
use crate::crdt::retention::hold_filter;

/// The erasures, expiries and legal holds of a class at one moment.
pub(super) struct Duties {
    pub(super) control: Arc<Control>,
    /// The requests that this node has carried out on its disk, for which it knows all earlier legal holds.
    pub(super) requests: Vec<RequestId>,
    class: Class,
    expired: BTreeMap<LogId, Ranges>,
    /// What this node has deleted of removed and restricted members. They announce no expiry, so its own rules decide.
    orphaned: BTreeMap<LogId, Dropped>,
    /// Events before this time have outlived all of those rules.
    orphans_before: Timestamp,
    legal_holds: LegalHolds,
}

/// The part of the duties that concerns the blocks of one file.
#[derive(Default)]
pub(super) struct Duty {
    /// With their numbers of events.
    requests: Vec<(RequestId, u64)>,
    expired: BTreeMap<LogId, Ranges>,
}

/// What becomes of a row.
pub(super) enum Verdict {
    Stays,
    Goes,
    /// A legal hold keeps it from expiry or from these requests.
    Held(Vec<RequestId>),
}

impl Duty {
    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty() && self.expired.is_empty()
    }

    pub(super) fn has_erasures(&self) -> bool {
        !self.requests.is_empty()
    }

    pub(super) fn concerns(&self, request: &RequestId) -> bool {
        self.requests.iter().any(|(id, _)| id == request)
    }

    /// Returns a digest that is the same on all nodes with the same duty.
    pub(super) fn digest(&self) -> Hash {
        let mut bytes = Vec::new();
        for (request, events) in &self.requests {
            bytes.extend(format!("{request} {events}\n").bytes());
        }
        for (log, seqs) in &self.expired {
            bytes.extend(format!("{log} ").bytes());
            ranges::encode(seqs, &mut bytes);
        }
        Hash::of("vigil lake duty v1", &bytes)
    }
}

impl Lake {
    /// Returns the duties. `purging` are requests whose receipt waits only for files like these.
    pub(super) fn duties(&self, class: Class, purging: &[RequestId]) -> Result<Duties, LakeError> {
        let expired = self.expired(class)?;
        let control = self.members.snapshot();
        let requests = self.carried_out(&control).chain(purging.iter().copied());
        let mut requests: Vec<RequestId> = requests.collect();
        requests.sort_unstable();
        requests.dedup();
        let unannounced = self.store.log_heads().into_iter().filter(|head| !control.is_full(&head.log.node));
        Ok(Duties {
            requests,
            class,
            expired,
            orphaned: unannounced.filter_map(|mut head| Some((head.log, head.dropped.remove(&class)?))).collect(),
            orphans_before: self.outlived_before(class).unwrap_or(Timestamp::MIN),
            legal_holds: hold_filter::legal_holds(control.holds(), &*self.store),
            control,
        })
    }

    /// Returns the requests for which this node has written its receipt.
    pub(super) fn carried_out<'c>(&self, control: &'c Control) -> impl Iterator<Item = RequestId> + use<'c> {
        let me = self.members.me();
        let erasures = control.erasures();
        erasures
            .requests()
            .filter_map(move |(id, request)| erasures.receipts(id).get(&me)?.covers(request).then_some(*id))
    }

    /// Returns `None` without an age rule, and while retention is paused.
    fn outlived_before(&self, class: Class) -> Option<Timestamp> {
        let rules = self.retention.rules();
        let age = rules.classes.get(&class)?.age?;
        let longest = rules.keep.iter().map(|rule| rule.age).fold(age, Ord::max);
        let is_paused = rules.dry_run || !self.retention.problem.lock().is_empty();
        (!is_paused).then(|| clock::now().minus(longest))
    }
}

impl Duties {
    /// Returns the duty of a file.
    pub(super) fn of(&self, contents: &Contents) -> Duty {
        let erasures = self.control.erasures();
        let mut named = Vec::new();
        let mut duty = Duty::default();
        for (log, seqs) in &contents.blocks {
            // `Dropped::last` counts an event that is dated far ahead by the time at which it was sealed.
            let last = |dropped: &Dropped| dropped.time_spans().next().map_or(contents.last, |(_, last)| last);
            let is_outlived = |dropped: &&Dropped| contents.last.min(last(dropped)) < self.orphans_before;
            let orphaned = self.orphaned.get(log).filter(is_outlived).map(Dropped::ranges).unwrap_or_default();
            let announced = self.expired.get(log).map_or(&[][..], Vec::as_slice);
            let expired = ranges::union(&ranges::clip(announced, seqs.clone()), &ranges::clip(&orphaned, seqs.clone()));
            if !expired.is_empty() {
                duty.expired.insert(*log, expired);
            }
            if erasures.count_within(log, seqs.clone(), self.class) > 0 {
                named.push((log, seqs));
            }
        }
        if named.is_empty() {
            return duty;
        }
        for id in &self.requests {
            let Some(request) = erasures.request(id) else { continue };
            if named.iter().any(|(log, seqs)| request.touches(log, (*seqs).clone(), ClassSet::one(self.class))) {
                duty.requests.push((*id, request.events()));
            }
        }
        duty
    }

    /// Whether a file can go without being read.
    pub(super) fn has_expired_whole(&self, contents: &Contents, duty: &Duty) -> bool {
        let has_expired = |(log, seqs)| duty.expired.get(log).is_some_and(|all| all == std::slice::from_ref(seqs));
        contents.blocks.iter().all(has_expired) && !self.legal_holds.may_keep(self.class, contents.first, contents.last)
    }

    /// Judges a row of the file that has this duty.
    pub(super) fn judge(&self, row: &Row, duty: &Duty) -> Verdict {
        let erasures = self.control.erasures();
        let mut naming = Vec::new();
        if erasures.contains(&row.id) {
            let names = |id: &RequestId| erasures.request(id).is_some_and(|request| request.contains(&row.id));
            naming.extend(duty.requests.iter().map(|(id, _)| *id).filter(names));
        }
        let expired = duty.expired.get(&row.id.log).and_then(|expired| ranges::containing(expired, row.id.seq));
        if naming.is_empty() && expired.is_none() {
            return Verdict::Stays;
        }
        // A row that cannot be tested counts as matching.
        let is_held = self.legal_holds.may_keep(self.class, row.time(), row.time())
            && row.satisfies(|record| self.legal_holds.keep(self.class, record)).unwrap_or(true);
        if is_held { Verdict::Held(naming) } else { Verdict::Goes }
    }
}
