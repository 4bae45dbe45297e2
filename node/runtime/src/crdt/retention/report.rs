//! Builds the retention report: what is stored since when, what expires when, and what is protected.

use vigil_backend::{ClassRetention, DownsampleStatus, Expiring, KeepStatus, Protected, RetentionStatus};
use vigil_crdt::LogStore;
use vigil_fate::rules::{FreeDisk, Rules};
use vigil_fate::{Amount, ClusterView, Protector, RetentionPass, Survey};
use vigil_model::units::{events_text, size_text};
use vigil_model::{Class, Timestamp};

use super::guards;
use super::status::RetentionTracker;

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
        let guards = guards(rules, &view.control, store, now);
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
            classes: Class::ALL.into_iter().map(|class| class_report(&retention_pass, class, survey)).collect(),
            keep: keep.collect(),
            downsample: rules
                .downsample
                .map(|rule| DownsampleStatus { after_s: rule.after.as_secs(), interval_s: rule.interval.as_secs() }),
            archive_keep_s: self.archive_keep.map(|keep| keep.as_secs()),
            free_disk: rules.free_disk.map(free_text),
            ..RetentionStatus::default()
        }
    }
}

fn class_report(retention_pass: &RetentionPass<'_>, class: Class, survey: &mut Survey) -> ClassRetention {
    let rule = retention_pass.rules.classes.get(&class).copied().unwrap_or_default();
    let outlook = retention_pass.outlook(class, survey);
    let dropped = retention_pass.heads.iter().filter_map(|head| head.dropped.get(&class));
    let retired = dropped.filter(|dropped| dropped.retired > 0 || dropped.is_retired());
    let protected = |(by, Protector { logs, from, others })| Protected { by, logs, from: from.to_string(), others };
    ClassRetention {
        class: class.to_string(),
        age_s: rule.age.map(|age| age.as_secs()),
        size: rule.size,
        held_from: outlook.stored_from.map(|time| time.to_string()),
        records: outlook.stored.records,
        bytes: outlook.stored.bytes,
        retired: retired.map(|dropped| dropped.records).sum(),
        next: expiring(outlook.due),
        next_24h: expiring(outlook.due_in_a_day),
        next_7d: expiring(outlook.due_in_a_week),
        protected: outlook.protectors.into_iter().map(protected).collect(),
    }
}

/// Returns a warning if keep rules retain events that they do not match. A hold does so too, but only until its release.
pub(super) fn kept_too_long(others: u64) -> Option<String> {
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
