//! Guards that protect events from retention: legal holds, keep rules and user accounts.
//!
//! The author of audit events that hold account data copies them forward once per `age` of its own audit rule, so that
//! later events can be deleted.

use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_crdt::control::Hold;
use vigil_metrics::rows::LabelFilter;
use vigil_model::{BlockRef, Class, ClassSet, LogNumber, Record, Records, Timestamp};
use vigil_query::{Permission, TimeRange};

use crate::bodies::BodyInfo;
use crate::numberings::Numbering;
use crate::rules::{KeepRule, Rules};

/// What protects the metrics whose definitions new samples may still need.
const OPEN_NUMBERING: &str = "the current hour of metrics";

/// All guards at one moment.
pub struct Guards {
    all: Vec<Guard>,
    now: Timestamp,
    /// Changes whenever a hold or a keep rule does.
    version: String,
}

/// Protects matching events from retention.
struct Guard {
    /// Display name, such as `hold NAME` or `keep NAME`.
    name: Arc<str>,
    span: Span,
    classes: ClassSet,
    /// The events to protect; `None` means all.
    filter: Option<Permission>,
}

/// Which events a guard protects, by their time.
#[derive(Clone, Copy)]
enum Span {
    /// Those within a range, for as long as the guard exists.
    Within(TimeRange),
    /// Those younger than an age.
    Younger(Duration),
    /// Any, but the events that match are erased when they are no longer needed.
    WhilePresent,
}

/// Why a body stays.
#[derive(Clone, Debug)]
pub(crate) struct Protection {
    /// The guard's name.
    pub(crate) by: Arc<str>,
    /// The body needs no new check before this time, unless the guards change.
    pub(crate) until: Timestamp,
    /// The body's earliest event time.
    pub(crate) first: Timestamp,
    /// Whether the body was read. Otherwise it is absent, and only might match.
    pub(crate) was_read: bool,
    /// The events of the body that no guard protects, and that stay with it. Samples of metrics are not counted.
    pub(crate) others: u64,
    pub(crate) is_by_keep_rule: bool,
}

impl Protection {
    fn new(by: Arc<str>, until: Timestamp, first: Timestamp) -> Protection {
        Protection { by, until, first, was_read: true, others: 0, is_by_keep_rule: false }
    }
}

impl Guard {
    /// Builds the guard for a hold. An unreadable filter protects everything.
    fn of_hold(hold: &Hold, now: Timestamp) -> Guard {
        let time = TimeRange { from: hold.from.unwrap_or(Timestamp::MIN), to: hold.to.unwrap_or(Timestamp::MAX) };
        let filter = hold.filter.trim();
        // Relative times in a hold's filter always refer to when it was placed.
        let placed = if hold.at == Timestamp(0) { now } else { hold.at };
        let filter =
            if filter.is_empty() { None } else { Permission::with_span_attributes(ClassSet::ALL, filter, placed).ok() };
        Guard { name: format!("hold {}", hold.name).into(), span: Span::Within(time), classes: hold.classes, filter }
    }

    fn of_rule(rule: &KeepRule, now: Timestamp) -> Guard {
        let filter = Permission::new(ClassSet::ALL, &rule.filter, now).ok();
        let name = format!("keep {}", rule.name).into();
        Guard { name, span: Span::Younger(rule.age), classes: ClassSet::ALL, filter }
    }

    /// Builds the guard for audit events that carry encrypted data in `field`. It uses a filter because an event arrives
    /// before the record that points to it; old versions are erased and then no longer match.
    fn of_audit_field(name: &str, field: &str, now: Timestamp) -> Guard {
        let filter = Permission::new(ClassSet::ALL, &format!("{field}:*"), now).ok();
        Guard { name: name.into(), span: Span::WhilePresent, classes: ClassSet::one(Class::Audit), filter }
    }

    /// Returns until when the guard protects matching events from `first` to `last` of a block; `None` if it does not.
    fn covers_until(&self, first: Timestamp, last: Timestamp, sealed: Timestamp, now: Timestamp) -> Option<Timestamp> {
        match self.span {
            Span::Within(time) => time.overlaps(first, last).then_some(Timestamp::MAX),
            Span::Younger(age) => Some(last.min(sealed).plus(age)).filter(|until| *until > now),
            Span::WhilePresent => Some(now),
        }
    }

    fn presumed(&self, body: &BodyInfo, until: Timestamp) -> Protection {
        Protection { was_read: false, ..Protection::new(self.name.clone(), until, body.first) }
    }

    fn matches(&self, class: Class, record: &Record<'_>) -> bool {
        self.filter.as_ref().is_none_or(|filter| filter.admits(class, record))
    }
}

impl Guards {
    /// Builds the guards of the keep rules, and of the holds in force, whose filters must be decrypted.
    pub fn new(rules: &Rules, holds: &[Hold], now: Timestamp) -> Guards {
        let mut all: Vec<Guard> = holds.iter().map(|hold| Guard::of_hold(hold, now)).collect();
        all.extend(rules.keep.iter().map(|rule| Guard::of_rule(rule, now)));
        Guards { all, now, version: format!("{holds:?} {:?}", rules.keep) }
    }

    /// Adds a guard for the audit events that have `field`.
    pub fn protect_audit_field(&mut self, name: &str, field: &str) {
        self.all.push(Guard::of_audit_field(name, field, self.now));
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.now
    }

    pub(crate) fn version(&self) -> &str {
        &self.version
    }

    /// Returns the guards that may apply to a body, judging by its header, each with the end of its protection.
    fn touching(&self, class: Class, body: &BodyInfo) -> impl Iterator<Item = (&Guard, Timestamp)> {
        let of_class = self.all.iter().filter(move |guard| guard.classes.has(class));
        of_class.filter_map(|guard| Some((guard, guard.covers_until(body.first, body.last, body.sealed, self.now)?)))
    }

    /// Returns the protection of a body that cannot be read here, if any guard may apply to it.
    pub(crate) fn may_protect(&self, class: Class, body: &BodyInfo) -> Option<Protection> {
        self.touching(class, body).next().map(|(guard, until)| guard.presumed(body, until))
    }

    /// Like [`Guards::may_protect`], for legal holds only.
    pub(crate) fn may_hold(&self, class: Class, body: &BodyInfo) -> Option<Protection> {
        let mut holds = self.touching(class, body).filter(|(guard, _)| matches!(guard.span, Span::Within(_)));
        holds.next().map(|(guard, until)| guard.presumed(body, until))
    }

    /// Returns the protection of all bodies of a numbering of metrics. A guard protects them if it covers some of their
    /// times, and one of their series.
    pub(crate) fn protecting_numbering(
        &self,
        store: &dyn LogStore,
        log: LogNumber,
        numbering: &Numbering,
    ) -> Option<Protection> {
        let whole = &numbering.whole;
        let protection = |by: &Arc<str>, until| Protection::new(by.clone(), until, whole.first);
        if numbering.is_open {
            return Some(protection(&OPEN_NUMBERING.into(), self.now));
        }
        for (guard, until) in self.touching(Class::Metrics, whole) {
            let Some(labels) = guard.filter.as_ref().map(LabelFilter::of_guard) else {
                return Some(protection(&guard.name, until));
            };
            if numbering.is_incomplete {
                return Some(guard.presumed(whole, self.now));
            }
            for body in &numbering.bodies {
                match store.body(BlockRef { log, seq: body.seq }, Class::Metrics) {
                    Ok(Some((_, records))) if records.iter().flatten().any(|it| labels.admits_definition(&it)) => {
                        return Some(protection(&guard.name, until));
                    }
                    Ok(_) => {}
                    Err(error) => return Some(protection(&format!("{} ({error})", guard.name).into(), self.now)),
                }
            }
        }
        None
    }

    /// Returns the protection of a stored body. An unreadable body is protected until the next pass.
    pub(crate) fn protecting(
        &self,
        store: &dyn LogStore,
        block: BlockRef,
        class: Class,
        body: &BodyInfo,
    ) -> Option<Protection> {
        // Most bodies concern no guard, and are not read.
        let (first, _) = self.touching(class, body).next()?;
        match store.body(block, class) {
            Ok(stored) => self.protect(class, body, &stored?.1),
            Err(error) => {
                tracing::debug!(seq = block.seq, %class, %error, "keeping an unreadable body that a guard may protect");
                Some(Protection::new(format!("{} ({error})", first.name).into(), self.now, body.first))
            }
        }
    }

    /// Returns the protection of a body with these records.
    pub(crate) fn protect(&self, class: Class, body: &BodyInfo, records: &Records) -> Option<Protection> {
        let touching: Vec<&Guard> = self.touching(class, body).map(|(guard, _)| guard).collect();
        let protects_until = |guard: &Guard, record: &Record<'_>| {
            let until = guard.covers_until(record.time(), record.time(), body.sealed, self.now);
            until.filter(|_| guard.matches(class, record))
        };
        // One event is enough to keep the whole body. When its protection ends, the body is checked again.
        let (guard, until) = touching.iter().find_map(|guard| {
            Some((guard, records.iter().flatten().find_map(|record| protects_until(guard, &record))?))
        })?;
        let is_unprotected = |record: &Record<'_>| touching.iter().all(|guard| protects_until(guard, record).is_none());
        let others = records.iter().flatten().filter(is_unprotected).count() as u64;
        let is_by_keep_rule = matches!(guard.span, Span::Younger(_));
        Some(Protection { others, is_by_keep_rule, ..Protection::new(guard.name.clone(), until, body.first) })
    }
}
