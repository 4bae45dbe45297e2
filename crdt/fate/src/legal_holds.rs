//! Decides which records legal holds protect from destruction.
//!
//! An unreadable body counts as matching; if the filter is unreadable, everything does. Whether a hold covers an event
//! is implemented twice: here for erasures, and in `retention/guards.rs` for retention.

use vigil_crdt::control::Hold;
use vigil_metrics::format::{is_batch, is_definition};
use vigil_metrics::rows::LabelFilter;
use vigil_model::{Class, ClassSet, Record, Records, Timestamp};
use vigil_query::Permission;

/// The active legal holds, compiled for matching many records.
#[derive(Default)]
pub struct LegalHolds(Vec<LegalHold>);

struct LegalHold {
    hold: Hold,
    /// The filter; `None` if it is unreadable on this node, in which case the hold protects everything.
    filter: Option<Permission>,
    /// What the filter asks of the labels of a series.
    labels: Option<LabelFilter>,
}

impl LegalHolds {
    /// Compiles the holds in force, whose filters must be decrypted.
    pub fn new(holds: &[Hold]) -> LegalHolds {
        LegalHolds(holds.iter().map(LegalHold::of).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a hold may cover this class within this inclusive time range, without reading any record.
    pub fn may_keep(&self, class: Class, first: Timestamp, last: Timestamp) -> bool {
        // A definition has the time of its arrival, and may serve samples of any time.
        let may_define = |legal_hold: &LegalHold| class == Class::Metrics && legal_hold.hold.classes.has(class);
        self.0.iter().any(|legal_hold| may_define(legal_hold) || legal_hold.hold.overlaps(class, first, last))
    }

    /// Returns the offsets that no hold protects. Already erased records count as unprotected.
    pub fn free(&self, class: Class, offsets: &[u32], records: &Records) -> Vec<u32> {
        let kept = |offset: u32| records.get(offset as usize).is_some_and(|record| self.keep(class, &record));
        offsets.iter().copied().filter(|offset| !kept(*offset)).collect()
    }

    /// Returns whether a hold protects this record.
    pub fn keep(&self, class: Class, record: &Record<'_>) -> bool {
        if class == Class::Metrics && is_definition(record) {
            let admits = |labels: &LabelFilter| labels.admits_definition(record);
            return self.0.iter().any(|it| it.hold.classes.has(class) && it.labels.as_ref().is_none_or(admits));
        }
        // A batch does not say whose samples or exemplar it has, so any hold on metrics may be meant for it.
        if class == Class::Metrics && is_batch(record) {
            return self.0.iter().any(|it| it.hold.classes.has(class));
        }
        let time = record.time();
        let admits = |filter: &Permission| filter.admits(class, record);
        let keeps = |legal_hold: &&LegalHold| legal_hold.hold.overlaps(class, time, time);
        self.0.iter().filter(keeps).any(|legal_hold| legal_hold.filter.as_ref().is_none_or(admits))
    }
}

impl LegalHold {
    fn of(hold: &Hold) -> LegalHold {
        // Relative times in the filter refer to when the hold was placed, so it always protects the same records.
        let filter = Permission::with_span_attributes(ClassSet::ALL, &hold.filter, hold.at);
        if let Err(error) = &filter {
            tracing::warn!(hold = %hold.id, %error, "the filter of a legal hold cannot be read: it keeps everything");
        }
        let labels = filter.as_ref().ok().map(LabelFilter::of_guard);
        LegalHold { hold: hold.clone(), filter: filter.ok(), labels }
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{HoldId, NodeId, RecordBuilder, Value};

    use super::*;

    /// Records with times 0, 1, 2, …, alternating between two hosts.
    fn records(count: i64) -> Records {
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for n in 0..count {
            builder.clear();
            builder.push("host", Value::Str(["a", "b"][n as usize % 2]));
            records.push(&mut builder, Timestamp(n), false).expect("small");
        }
        records
    }

    fn legal_hold(from: Option<i64>, to: Option<i64>, filter: &str) -> LegalHolds {
        LegalHolds::new(&[Hold {
            id: HoldId([0; 16]),
            name: String::new(),
            from: from.map(Timestamp),
            to: to.map(Timestamp),
            classes: ClassSet::one(Class::Logs),
            filter: filter.to_owned(),
            reason: String::new(),
            by: NodeId([0; 32]),
            at: Timestamp(0),
        }])
    }

    #[test]
    fn a_hold_keeps_its_times_its_classes_and_what_matches() {
        let records = records(6);
        let all = [0, 1, 2, 3, 4, 5];
        let free = |legal_holds: &LegalHolds, class| legal_holds.free(class, &all, &records);
        assert_eq!(free(&LegalHolds::default(), Class::Logs), all);
        assert!(free(&legal_hold(None, None, ""), Class::Logs).is_empty());
        assert_eq!(free(&legal_hold(None, None, ""), Class::Traces), all);
        assert_eq!(free(&legal_hold(Some(2), Some(4), ""), Class::Logs), [0, 1, 4, 5]);
        assert_eq!(free(&legal_hold(None, None, "host:a"), Class::Logs), [1, 3, 5]);
        assert!(
            free(&legal_hold(None, None, "host:("), Class::Logs).is_empty(),
            "what cannot be read keeps everything"
        );
        let erased = records.erase(&[1]);
        assert_eq!(legal_hold(None, None, "").free(Class::Logs, &all, &erased), [1], "what is gone is not kept");
    }

    #[test]
    fn times_alone_can_rule_a_hold_out() {
        let legal_holds = legal_hold(Some(10), Some(20), "host:a");
        let may = |first, last| legal_holds.may_keep(Class::Logs, Timestamp(first), Timestamp(last));
        assert!(may(0, 10) && may(19, 30) && may(12, 13));
        assert!(!may(0, 9) && !may(20, 30) && !legal_holds.may_keep(Class::Audit, Timestamp(12), Timestamp(13)));
    }
}
