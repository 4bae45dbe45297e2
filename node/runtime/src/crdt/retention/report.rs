//! Builds the retention report: what is stored since when, what expires when, and what is protected.

use std::collections::{BTreeMap, BTreeSet};

use vigil_backend::{ClassRetention, DownsampleStatus, Expiring, KeepStatus, Protected, RetentionStatus};
use vigil_crdt::LogStore;
use vigil_model::units::{events_text, size_text};
use vigil_model::{Class, Timestamp};
use vigil_settings::retention_rules::{FreeDisk, Rules};

use super::guards::Guards;
use super::pass::{ClusterView, LogPlan, RetentionPass};
use super::plan::{self, Cutoff, GuardCheck};
use super::status::RetentionTracker;
use super::survey::{Amount, Survey};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

impl RetentionTracker {
    /// Builds the report for the current rules and holds. Reads headers.
    pub(crate) fn report(&self, store: &dyn LogStore, view: &ClusterView, now: Timestamp) -> RetentionStatus {
        let report = self.report_of(&self.rules(), &mut self.survey.lock(), store, view, now);
        RetentionStatus { made_room: self.last_cleanup.lock().clone(), problem: self.problem.lock().clone(), ..report }
    }

    /// Builds the report for any rules.
    pub(super) fn report_of(
        &self,
        rules: &Rules,
        survey: &mut Survey,
        store: &dyn LogStore,
        view: &ClusterView,
        now: Timestamp,
    ) -> RetentionStatus {
        let heads = store.log_heads();
        let guards = Guards::new(rules, &view.control, store, now);
        let retention_pass = RetentionPass {
            store,
            rules,
            heads: &heads,
            view,
            guards: &guards,
            archived: self.archived,
            replaced: self.downsampling.replaced.lock().clone(),
            is_stopping: &|| false,
        };
        let keep = rules.keep.iter().map(|rule| KeepStatus {
            name: rule.name.clone(),
            filter: vigil_query::common::as_written(&rule.filter),
            age_s: rule.age.as_secs(),
        });
        RetentionStatus {
            classes: Class::ALL.into_iter().map(|class| retention_pass.report(class, survey)).collect(),
            keep: keep.collect(),
            downsample: rules
                .downsample
                .map(|rule| DownsampleStatus { after_s: rule.after.as_secs(), interval_s: rule.interval.as_secs() }),
            free_disk: rules.free_disk.map(free_text),
            ..RetentionStatus::default()
        }
    }
}

impl RetentionPass<'_> {
    fn report(&self, class: Class, survey: &mut Survey) -> ClassRetention {
        let rule = self.rule(class);
        let mut plans = self.expire(class, survey);
        self.limit_size(class, &mut plans);
        let mut next = Amount::default();
        let mut held = Amount::default();
        let mut held_from = Timestamp::MAX;
        for plan in &mut plans {
            next.add(plan.expired.amount);
            next.add(plan.oversize.amount);
            let (total, first) = plan.log.total();
            held.add(total);
            held_from = held_from.min(first);
        }
        let retired = self
            .heads
            .iter()
            .filter_map(|head| head.dropped.get(&class))
            .filter(|it| it.retired > 0 || it.is_retired());
        let report = ClassRetention {
            class: class.to_string(),
            age_s: rule.age.map(|age| age.as_secs()),
            size: rule.size,
            held_from: (held_from < Timestamp::MAX).then(|| held_from.to_string()),
            records: held.records,
            bytes: held.bytes,
            retired: retired.map(|dropped| dropped.records).sum(),
            next: expiring(next),
            next_24h: expiring(self.forecast(class, &mut plans, 1).unwrap_or(next)),
            next_7d: expiring(self.forecast(class, &mut plans, 7).unwrap_or(next)),
            protected: protected(&plans),
        };
        plans.into_iter().for_each(|plan| survey.close(plan.log));
        report
    }

    /// Returns what will be gone in some days; `None` without an age rule.
    fn forecast(&self, class: Class, plans: &mut [LogPlan<'_>], days: i64) -> Option<Amount> {
        let cutoff = Cutoff::of(self.rule(class).age?, self.guards.now().plus_millis(days * DAY_MS));
        let mut gone = Amount::default();
        for plan in plans {
            let going = vigil_model::ranges::union(&plan.expired.seqs, &plan.oversize.seqs);
            gone.add(plan::expired(&mut plan.log, cutoff, &going, GuardCheck::KnownOnly, self.is_stopping).amount);
        }
        Some(gone)
    }
}

/// Lists the guards that keep bodies which are due, each with its number of logs and their earliest event time.
fn protected(plans: &[LogPlan<'_>]) -> Vec<Protected> {
    let mut guards: BTreeMap<&str, (BTreeSet<usize>, Timestamp, u64)> = BTreeMap::new();
    for (number, plan) in plans.iter().enumerate() {
        for protection in plan.log.protections().filter(|protection| protection.was_read) {
            let (logs, first, others) = guards.entry(&protection.by).or_insert((BTreeSet::new(), Timestamp::MAX, 0));
            logs.insert(number);
            *first = protection.first.min(*first);
            *others += protection.others;
        }
    }
    let row = |(by, (logs, first, others)): (&str, (BTreeSet<usize>, Timestamp, u64))| Protected {
        by: by.to_owned(),
        logs: logs.len() as u64,
        from: first.to_string(),
        others,
    };
    guards.into_iter().map(row).collect()
}

/// Returns a warning if keep rules retain events that they do not match. A hold does so too, but only until its release.
pub(super) fn kept_too_long(plans: &[LogPlan<'_>]) -> Option<String> {
    let protections = plans.iter().flat_map(|plan| plan.log.protections());
    let others: u64 = protections.filter(|it| it.is_by_keep_rule).map(|it| it.others).sum();
    (others > 0).then(|| {
        format!(
            "retention cannot delete {} in blocks that a `keep` rule protects for other events; see `vigil privacy \
             retention show`, and send the kept source to a node of its own",
            events_text(others)
        )
    })
}

fn expiring(amount: Amount) -> Expiring {
    Expiring { records: amount.records, bytes: amount.bytes }
}

/// Formats the limit as it is written in the settings.
fn free_text(least: FreeDisk) -> String {
    match least {
        FreeDisk::Bytes(bytes) => size_text(bytes),
        FreeDisk::Percent(percent) => format!("{percent}%"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_disk_is_formatted_as_in_the_settings() {
        assert_eq!([FreeDisk::Bytes(2 << 30), FreeDisk::Percent(5)].map(free_text), ["2GiB", "5%"]);
    }
}
