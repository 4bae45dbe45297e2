//! One node's view of one check: how the results of probes change it, and when it must be written.

use std::time::Duration;

use vigil_model::{GroupKey, Timestamp};

use crate::intermittent::Intermittent;
use crate::limits::{HOLD_MS, NEW_REASON_EVERY_MS, NEW_SHARE_POINTS, RESTATE_EVERY_MS, TEXT_BYTES_MAX};
use crate::{Health, View};

/// The result of a probe, or the state of a heartbeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Success,
    Failure(String),
    /// The job itself has said that it failed, so no other site has to agree.
    Reported(String),
    /// The node is not set up to ask the target.
    Unable(String),
    /// The node has not asked the target this time, because it lacked a resource.
    Skipped(String),
}

#[derive(Clone, Debug, Default)]
pub struct Tracker {
    view: Option<View>,
    intermittent: Option<Intermittent>,
    /// Why the last probe failed that did.
    last_failure: String,
    /// The view is that of an earlier session, and must not be written.
    is_inherited: bool,
    is_reported: bool,
    /// When the first of the latest probes in a row was skipped.
    skipping_since: Option<Timestamp>,
    /// The last view that was written in this session.
    written: Option<(Timestamp, View)>,
}

impl Tracker {
    /// Goes on from the view that the node had before a restart, so that a failure needs no second confirmation.
    pub fn resuming(view: Option<View>) -> Tracker {
        Tracker { view, is_inherited: true, ..Tracker::default() }
    }

    pub fn observe(&mut self, outcome: Outcome, at: Timestamp, confirm: Duration) {
        let before = self.view.as_ref().map(|view| (view.health, view.since));
        let since_if = |health| before.filter(|(before, _)| *before == health).map_or(at, |(_, since)| since);
        self.skipping_since = matches!(outcome, Outcome::Skipped(_)).then(|| self.skipping_since.unwrap_or(at));
        // A shortage often comes with an outage. For a while it neither ends a failure nor lowers the quorum.
        let is_brief = self.skipping_since.is_some_and(|since| at < since.plus_millis(HOLD_MS));
        if is_brief && matches!(before, Some((Health::Suspect { .. } | Health::Down { .. }, _))) {
            return;
        }
        self.is_inherited = false;
        self.is_reported = matches!(outcome, Outcome::Reported(_));
        let (health, since, reason) = match outcome {
            Outcome::Success => (Health::Up, since_if(Health::Up), String::new()),
            Outcome::Skipped(reason) if is_brief => (Health::Off, since_if(Health::Off), reason),
            Outcome::Unable(reason) | Outcome::Skipped(reason) => (Health::Unable, since_if(Health::Unable), reason),
            Outcome::Failure(reason) | Outcome::Reported(reason) => {
                let (health, since) = match before {
                    Some(failing @ (Health::Suspect { .. } | Health::Down { .. }, _)) => failing,
                    _ => (Health::Suspect { was_up: matches!(before, Some((Health::Up, _))) }, at),
                };
                (
                    if self.is_reported || at >= since.plus(confirm) { Health::Down { quorum: 1 } } else { health },
                    since,
                    reason,
                )
            }
        };
        self.follow_failures(health, &reason, at, confirm);
        self.view = Some(View { health, since, reason: one_short_line(&reason) });
    }

    fn follow_failures(&mut self, health: Health, reason: &str, at: Timestamp, confirm: Duration) {
        if let Some(View { health: Health::Degraded { percent, .. }, reason, .. }) = &self.view {
            self.intermittent = Some(Intermittent::resumed(at, *percent));
            self.last_failure.clone_from(reason);
        }
        self.intermittent = match health {
            Health::Up => self.intermittent.and_then(|known| known.after(false, at, confirm)),
            Health::Suspect { .. } => {
                self.last_failure = one_short_line(reason);
                self.intermittent.and_then(|known| known.after(true, at, confirm)).or(Some(Intermittent::new(at)))
            }
            Health::Off => self.intermittent,
            Health::Down { .. } | Health::Degraded { .. } | Health::Unable => None,
        };
    }

    fn degraded_view(&self, quorum: u32) -> Option<View> {
        let intermittent = self.intermittent.filter(|intermittent| intermittent.is_degraded)?;
        let percent = match self.written.as_ref().map(|(_, written)| written.health) {
            Some(Health::Degraded { percent, .. }) if percent.abs_diff(intermittent.percent()) < NEW_SHARE_POINTS => {
                percent
            }
            _ => intermittent.percent(),
        };
        let health = Health::Degraded { quorum, percent };
        Some(View { health, since: intermittent.since, reason: self.last_failure.clone() })
    }

    /// Notes that the node has no opinion any more.
    pub fn withdraw(&mut self, at: Timestamp) {
        self.intermittent = None;
        if self.view.as_ref().is_some_and(|view| view.health != Health::Off) {
            self.view = Some(View { health: Health::Off, since: at, reason: String::new() });
            self.is_inherited = false;
        }
    }

    /// Returns when a failure would be confirmed, which is worth a probe out of turn.
    pub fn confirmation_due(&self, confirm: Duration) -> Option<Timestamp> {
        // Otherwise a node that is short of resources would try again without a pause.
        if self.skipping_since.is_some() {
            return None;
        }
        let suspect = self.view.as_ref().filter(|view| matches!(view.health, Health::Suspect { .. }))?;
        Some(suspect.since.plus(confirm))
    }

    /// Returns the view if it must be written. `quorum` is the number of sites that must agree on a failure.
    pub fn to_write(&self, quorum: u32, now: Timestamp) -> Option<View> {
        let degraded = self.degraded_view(quorum);
        let view = degraded.as_ref().or(self.view.as_ref()).filter(|_| !self.is_inherited)?;
        let health = match view.health {
            Health::Down { .. } => Health::Down { quorum: if self.is_reported { 1 } else { quorum } },
            other => other,
        };
        let is_due = self.written.as_ref().is_none_or(|(at, written)| {
            let pause = if written.reason == view.reason { RESTATE_EVERY_MS } else { NEW_REASON_EVERY_MS };
            written.health != health || written.since != view.since || now >= at.plus_millis(pause)
        });
        is_due.then(|| View { health, ..view.clone() })
    }

    pub fn note_written(&mut self, view: View, at: Timestamp) {
        self.written = Some((at, view));
    }

    /// Makes the next result be written, because the check was edited or a new session has begun.
    pub fn renew(&mut self) {
        self.written = None;
        self.is_inherited = true;
    }
}

/// A reason may quote what a server has sent.
fn one_short_line(text: &str) -> String {
    let mut line = text.replace(char::is_control, " ");
    while line.len() > TEXT_BYTES_MAX {
        line.pop();
    }
    line
}

/// Returns the first round of a check after `time`. Checks are spread evenly, and all sites probe at the same instants.
pub fn next_round(check: &str, interval: Duration, time: Timestamp) -> Timestamp {
    let interval = i64::try_from(interval.as_millis()).unwrap_or(i64::MAX).max(1);
    let phase = GroupKey::of([check]).0.iter().take(4).fold(0, |number, byte| number << 8 | i64::from(*byte));
    Timestamp::from_millis(time.millis() + interval - (time.millis() - phase).rem_euclid(interval))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const CONFIRM: Duration = Duration::from_secs(60);

    /// Returns the health that a result makes the node write.
    fn written(tracker: &mut Tracker, second: i64, outcome: Outcome) -> Option<Health> {
        let at = Timestamp::from_millis(second * 1_000);
        tracker.observe(outcome, at, CONFIRM);
        let view = tracker.to_write(2, at)?;
        tracker.note_written(view.clone(), at);
        Some(view.health)
    }

    fn failure() -> Outcome {
        Outcome::Failure("refused".to_owned())
    }

    #[test]
    fn only_changes_are_written_and_a_failure_must_last() {
        let tracker = &mut Tracker::default();
        assert_eq!(written(tracker, 0, Outcome::Success), Some(Health::Up));
        assert_eq!(written(tracker, 30, Outcome::Success), None);
        assert_eq!(written(tracker, 60, failure()), Some(Health::Suspect { was_up: true }));
        assert_eq!(written(tracker, 90, Outcome::Success), Some(Health::Up));
        assert_eq!(written(tracker, 120, failure()), Some(Health::Suspect { was_up: true }));
        assert_eq!(written(tracker, 150, failure()), None);
        assert_eq!(written(tracker, 180, failure()), Some(Health::Down { quorum: 2 }));
        assert_eq!(written(tracker, 210, Outcome::Failure("reset".to_owned())), None);
        assert_eq!(written(tracker, 240, Outcome::Unable("no sockets".to_owned())), Some(Health::Unable));
        assert_eq!(written(tracker, 270, failure()), Some(Health::Suspect { was_up: false }));
    }

    #[test]
    fn frequent_short_failures_degrade_a_check_until_it_is_steady() {
        let last_written = |probes: String| {
            let tracker = &mut Tracker::default();
            let outcomes = probes.chars().map(|probe| if probe == 'x' { failure() } else { Outcome::Success });
            Vec::from_iter((0..).zip(outcomes).filter_map(|(round, it)| written(tracker, round * 30, it)))
                .pop()
                .unwrap()
        };
        assert!(matches!(last_written("xx.".repeat(20)), Health::Degraded { quorum: 2, percent: 62..=71 }));
        assert!(matches!(last_written("x.......".repeat(50) + &"x.".repeat(8)), Health::Degraded { .. }));
        assert_eq!(last_written("xx.".repeat(20) + "xxx"), Health::Down { quorum: 2 });
        assert_eq!(last_written("xx.".repeat(20) + &".".repeat(9)), Health::Up);
        assert_eq!(last_written("x.......".repeat(20)), Health::Up);
    }

    #[test]
    fn a_skipped_probe_neither_ends_a_failure_nor_counts_as_up() {
        let skipped = || Outcome::Skipped("no sockets".to_owned());
        let tracker = &mut Tracker::default();
        assert_eq!(written(tracker, 0, Outcome::Success), Some(Health::Up));
        assert_eq!(written(tracker, 30, skipped()), Some(Health::Off));
        assert_eq!(written(tracker, 60, failure()), Some(Health::Suspect { was_up: false }));
        assert_eq!(written(tracker, 90, skipped()), None);
        assert_eq!(written(tracker, 120, failure()), Some(Health::Down { quorum: 2 }));
        assert_eq!(written(tracker, 150, skipped()), None);
        assert_eq!(written(tracker, 150 + HOLD_MS / 1_000, skipped()), Some(Health::Unable));
    }

    #[test]
    fn a_restart_keeps_a_failure_but_repeats_nothing_unchecked() {
        let view = View { health: Health::Down { quorum: 2 }, since: Timestamp(0), reason: String::new() };
        let tracker = &mut Tracker::resuming(Some(view));
        assert_eq!(tracker.to_write(2, Timestamp(1)), None);
        assert_eq!(written(tracker, 10, failure()), Some(Health::Down { quorum: 2 }));
    }

    proptest! {
        #[test]
        fn rounds_are_one_interval_apart(check: String, seconds in 1u64..86_400, now in 0i64..4_000_000_000_000) {
            let interval = Duration::from_secs(seconds);
            let now = Timestamp::from_millis(now);
            let first = next_round(&check, interval, now);
            prop_assert!(now < first && first <= now.plus(interval));
            prop_assert_eq!(next_round(&check, interval, first), first.plus(interval));
        }
    }
}
