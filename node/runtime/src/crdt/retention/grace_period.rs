//! Tracks when the retention rules last changed. New rules have a grace period, so that a mistake can be undone.

use std::path::{Path, PathBuf};
use std::time::Duration;

use vigil_crdt::control::Control;
use vigil_data_dir::RETENTION_RULES_FILE;
use vigil_fate::rules::Rules;
use vigil_model::{Hash, Timestamp};

/// Prepares a node for a change of its cluster, in which its legal holds will not count. The rules then count as new, which
/// leaves time to place the holds again. Returns the warning, if it has any holds.
pub(crate) fn end_holds(control: &Control, data_dir: &Path) -> Option<String> {
    let names = Vec::from_iter(control.holds().active().map(|hold| format!("`{}`", hold.name)));
    if names.is_empty() {
        return None;
    }
    GracePeriod::open(data_dir.join(RETENTION_RULES_FILE)).forget();
    let warning = format!(
        "the legal holds {} no longer protect this node's events; place them again before retention.grace has passed, \
         and at once if retention.free_disk is short of space",
        names.join(", ")
    );
    tracing::warn!("{warning}");
    Some(warning)
}

/// Why the rules delete nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pause {
    DryRun,
    Until(Timestamp),
}

impl std::fmt::Display for Pause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Pause::DryRun => f.write_str("retention.dry_run is on: nothing is retired by the rules"),
            Pause::Until(until) => write!(
                f,
                "the retention rules are new, so they delete nothing before {until} (retention.grace); `vigil privacy \
                 retention show` lists what will be deleted"
            ),
        }
    }
}

/// The most recently seen rules, persisted across restarts.
pub(super) struct GracePeriod {
    file: PathBuf,
    seen: Option<(String, Timestamp)>,
}

impl GracePeriod {
    /// Loads the state that the previous process left in `file`.
    pub(super) fn open(file: PathBuf) -> GracePeriod {
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        let seen = text.trim().split_once(' ');
        let seen = seen.and_then(|(hash, since)| Some((hash.to_owned(), Timestamp(since.parse().ok()?))));
        GracePeriod { file, seen }
    }

    /// Returns why these rules and `archive.keep` are not applied yet; `None` if they are.
    pub(super) fn pause(&mut self, rules: &Rules, archive_keep: Option<Duration>, now: Timestamp) -> Option<Pause> {
        if rules.is_empty() && archive_keep.is_none() {
            self.forget();
            return None;
        }
        if rules.dry_run {
            return Some(Pause::DryRun);
        }
        let archive_keep = archive_keep.map(|keep| format!(" archive.keep {keep:?}")).unwrap_or_default();
        let until = self.since(&format!("{rules:?}{archive_keep}"), now).plus(rules.grace());
        (until > now).then_some(Pause::Until(until))
    }

    /// Records that there are no rules. The next rules count as new, even if they were in effect before.
    pub(super) fn forget(&mut self) {
        if self.seen.take().is_some()
            && let Err(error) = std::fs::remove_file(&self.file)
        {
            tracing::warn!(%error, "cannot record the removal of the retention rules");
        }
    }

    /// Returns when these rules were first seen.
    fn since(&mut self, rules: &str, now: Timestamp) -> Timestamp {
        let hash = Hash::of("vigil retention rules v1", rules.as_bytes()).to_string();
        // A time in the future comes from a wrong clock.
        if let Some((_, since)) = self.seen.as_ref().filter(|(seen, since)| *seen == hash && *since <= now) {
            return *since;
        }
        if let Err(error) = std::fs::write(&self.file, format!("{hash} {}", now.0)) {
            tracing::warn!(%error, "cannot record when the retention rules changed");
        }
        self.seen = Some((hash, now));
        now
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Class;

    use super::*;
    use vigil_fate::rules::ClassRule;

    fn rules(days: u64) -> Rules {
        let rule = ClassRule { age: Some(Duration::from_secs(days * 86_400)), size: None };
        Rules { classes: [(Class::Logs, rule)].into(), ..Rules::default() }
    }

    #[test]
    fn new_rules_wait_for_an_hour_even_across_restarts() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let open = || GracePeriod::open(dir.path().join("rules"));
        let at = |minutes: i64| Timestamp(0).plus_millis(minutes * 60_000);
        let mut grace = open();
        assert_eq!(grace.pause(&Rules::default(), None, at(0)), None, "there is nothing to wait for");
        assert_eq!(grace.pause(&rules(30), None, at(0)), Some(Pause::Until(at(60))));
        assert!(open().pause(&rules(30), None, at(59)).is_some());
        assert_eq!(open().pause(&rules(30), None, at(60)), None);
        assert_eq!(grace.pause(&Rules::default(), None, at(60)), None);
        assert!(open().pause(&rules(30), None, at(60)).is_some(), "it was removed and added again");
        assert!(grace.pause(&rules(1), None, at(61)).is_some(), "it was shortened");
        assert_eq!(grace.pause(&Rules { grace: Some(Duration::ZERO), ..rules(1) }, None, at(62)), None);
        assert!(grace.pause(&Rules { dry_run: true, ..rules(30) }, None, at(9_000)).is_some());

        let mut keeping =
            |days, minutes| grace.pause(&Rules::default(), rules(days).classes[&Class::Logs].age, at(minutes));
        assert_eq!([keeping(365, 100).is_some(), keeping(365, 160).is_some()], [true, false]);
        assert!(keeping(36, 161).is_some(), "archive.keep was shortened");
    }
}
