//! Verifies that a trial evaluates `when` over any span of past events.

use vigil_model::Timestamp;

use super::given::*;
use crate::window::Trial;

/// Group, first minute and count of each episode.
fn tried(rest: &str, events: &[Event], end: i64) -> Vec<(String, i64, u64)> {
    let rule = when(rest);
    let mut trial = Trial::of(&rule).expect("a window rule");
    records(events).iter().flatten().for_each(|record| trial.count(record));
    let episodes = trial.judge(Timestamp(BEGIN + end)).episodes.into_iter();
    episodes.map(|(episode, group)| (group.join(","), (episode.from.0 - BEGIN) / MINUTE, episode.count)).collect()
}

#[test]
fn thresholds_hold_by_group_and_window_across_weeks_in_any_order() {
    let at = |minute: i64, host: &str| event(minute * MINUTE, &[("host", host)]);
    let late = 30 * 24 * 60;
    let events = [at(late + 1, "b"), at(0, "a"), at(1, "a"), at(2, "b"), at(7, "b"), at(late, "b")];
    let found = tried("group-by: host\nwindow: 5m\nwhen: count >= 2", &events, 60 * DAY);
    assert_eq!(found, [("a".to_owned(), 0, 2), ("b".to_owned(), late, 2)]);
}

#[test]
fn silence_is_found_only_in_windows_that_are_complete() {
    let beats: Vec<Event> = [0, 5, 15].iter().map(|minute| event(minute * MINUTE, &[])).collect();
    assert_eq!(tried("window: 5m\nwhen: count < 1", &beats, 21 * MINUTE), [(String::new(), 10, 0)]);
    assert_eq!(tried("window: 5m\nwhen: count < 1", &[], DAY), []);
}
