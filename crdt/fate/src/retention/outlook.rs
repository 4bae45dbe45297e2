//! Works out what is stored of a class, what expires when, and what is protected.

use std::collections::BTreeMap;

use vigil_model::{Class, Timestamp, ranges};

use super::pass::{LogPlan, RetentionPass};
use super::plan::{self, Cutoff, GuardCheck};
use super::survey::{Amount, Survey};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// What the rules mean for one class.
pub struct Outlook {
    pub stored: Amount,
    /// The earliest time of a stored event.
    pub stored_from: Option<Timestamp>,
    /// What a pass would delete now.
    pub due: Amount,
    pub due_in_a_day: Amount,
    pub due_in_a_week: Amount,
    /// The guards that keep bodies which are due, by name.
    pub protectors: BTreeMap<String, Protector>,
}

/// What one guard keeps.
pub struct Protector {
    /// The number of logs in which it keeps bodies.
    pub logs: u64,
    /// The earliest event time in those bodies.
    pub from: Timestamp,
    /// The number of their events that no guard matches.
    pub others: u64,
}

impl RetentionPass<'_> {
    /// Reads headers, and the bodies that a guard may protect.
    pub fn outlook(&self, class: Class, survey: &mut Survey) -> Outlook {
        let mut plans = self.expire(class, survey);
        self.limit_size(class, &mut plans);
        let mut due = Amount::default();
        let mut stored = Amount::default();
        let mut stored_from = Timestamp::MAX;
        for plan in &mut plans {
            due.add(plan.expired.amount);
            due.add(plan.oversize.amount);
            let (total, first) = plan.log.total();
            stored.add(total);
            stored_from = stored_from.min(first);
        }
        let outlook = Outlook {
            stored,
            stored_from: (stored_from < Timestamp::MAX).then_some(stored_from),
            due,
            due_in_a_day: self.forecast(class, &mut plans, 1).unwrap_or(due),
            due_in_a_week: self.forecast(class, &mut plans, 7).unwrap_or(due),
            protectors: protectors(&plans),
        };
        plans.into_iter().for_each(|plan| survey.close(plan.log));
        outlook
    }

    /// Returns what will be gone in some days; `None` without an age rule.
    fn forecast(&self, class: Class, plans: &mut [LogPlan<'_>], days: i64) -> Option<Amount> {
        let cutoff = Cutoff::of(self.rule(class).age?, self.guards.now().plus_millis(days * DAY_MS));
        let mut gone = Amount::default();
        for plan in plans {
            let going = ranges::union(&plan.expired.seqs, &plan.oversize.seqs);
            gone.add(plan::expired(&mut plan.log, cutoff, &going, GuardCheck::KnownOnly, self.is_stopping).amount);
        }
        Some(gone)
    }
}

fn protectors(plans: &[LogPlan<'_>]) -> BTreeMap<String, Protector> {
    let mut protectors: BTreeMap<String, Protector> = BTreeMap::new();
    for plan in plans {
        let mut protections: Vec<_> = plan.log.protections().filter(|protection| protection.was_read).collect();
        protections.sort_by(|a, b| a.by.cmp(&b.by));
        for of_guard in protections.chunk_by(|a, b| a.by == b.by) {
            let nothing = Protector { logs: 0, from: Timestamp::MAX, others: 0 };
            let protector = protectors.entry(of_guard[0].by.to_string()).or_insert(nothing);
            protector.logs += 1;
            for protection in of_guard {
                protector.from = protector.from.min(protection.first);
                protector.others += protection.others;
            }
        }
    }
    protectors
}
