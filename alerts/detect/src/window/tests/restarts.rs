//! Verifies that each event is counted once, wherever the process crashes and whatever it had written.

use proptest::prelude::*;
use vigil_model::Timestamp;

use super::given::*;
use crate::limits::WINDOW_COUNTERS_MAX;
use crate::window::{Counts, Partial, Windows};

fn total(rules: &[crate::Rule], partials: &[Partial]) -> u64 {
    let mut windows = Windows::new(rules, Timestamp(BEGIN));
    partials.iter().for_each(|partial| windows.add(partial));
    windows.judge(Timestamp(BEGIN + HOUR), &last_seen(&[]));
    windows.episodes().iter().map(|episode| episode.count).sum()
}

proptest! {
    /// The process crashes after some blocks. Its last records may be lost, and with them the cursor that follows them.
    #[test]
    fn every_event_is_counted_once(
        minutes in prop::collection::vec(0i64..30, 1..60),
        dies in prop::collection::vec((1u64..12, any::<prop::sample::Index>()), 0..4),
    ) {
        let rules = [when("group-by: host\nwindow: 5m\nwhen: count > 0")];
        let events: Vec<Event> =
            minutes.iter().map(|minute| event(minute * MINUTE, &[("host", if minute % 2 == 0 { "a" } else { "b" })])).collect();
        let blocks: Vec<&[Event]> = events.chunks(2).collect();
        let log = log(1, 1);
        let mut durable = Vec::<Partial>::new();
        let mut cursor = 0;
        let mut counts = Counts::new(log, 0, &rules);
        let mut seq = 0;
        for (runs, lost) in dies {
            for _ in 0..runs {
                let Some(block) = blocks.get(seq as usize) else { break };
                feed(&mut counts, &rules, log, seq, block);
                seq += 1;
                let taken = counts.take(Timestamp(BEGIN + seq as i64 * 4 * SECOND));
                let kept = lost.index(taken.len() + 1);
                durable.extend_from_slice(&taken[..kept]);
                if kept < taken.len() {
                    break;
                }
                cursor = counts.settled();
            }
            counts = Counts::resume(log, cursor, &rules, &durable);
            seq = cursor;
        }
        for (seq, block) in blocks.iter().enumerate().skip(seq as usize) {
            feed(&mut counts, &rules, log, seq as u64, block);
        }
        durable.extend(counts.finish());
        prop_assert_eq!(counts.settled(), blocks.len() as u64);
        prop_assert_eq!(total(&rules, &durable), events.len() as u64);
    }
}

#[test]
fn more_groups_than_fit_are_reported_in_parts() {
    let rules = [when("group-by: host\nwindow: 1h\nwhen: count > 1")];
    let log = log(1, 1);
    let mut counts = Counts::new(log, 0, &rules);
    let mut partials = Vec::new();
    for round in 0..2u64 {
        for seq in 0..12u64 {
            let hosts = (0..10_000).map(|host| (seq * 10_000 + host).to_string());
            let events: Vec<Event> = hosts.map(|host| event(0, &[("host", &host)])).collect();
            feed(&mut counts, &rules, log, round * 12 + seq, &events);
            partials.extend(counts.take(Timestamp(BEGIN)));
        }
    }
    assert!(!partials.is_empty() && partials.len() < 3 * WINDOW_COUNTERS_MAX);
    partials.extend(counts.finish());
    assert_eq!(partials.iter().map(|partial| partial.tally.count).max(), Some(2));
    assert_eq!(total(&rules, &partials), 240_000);
}

#[test]
fn doubled_counts_are_reported_at_once_and_others_in_ten_seconds() {
    let rules = [when("window: 5m\nwhen: count > 3")];
    let log = log(1, 1);
    let mut counts = Counts::new(log, 0, &rules);
    let mut reported = Vec::new();
    for seq in 0..12 {
        feed(&mut counts, &rules, log, seq, &[event(seq as i64 * SECOND, &[])]);
        reported.push(counts.take(Timestamp(BEGIN + seq as i64 * SECOND)).len());
    }
    assert_eq!(reported, [1, 1, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0]);
    assert_eq!((counts.settled(), counts.take(Timestamp(BEGIN + 17 * SECOND)).len(), counts.settled()), (8, 1, 12));
}

/// Feeds an event every ten seconds, and returns the block and count of each partial.
fn reports(condition: &str) -> Vec<(u64, u64)> {
    let rules = [when(&format!("window: 1m\nwhen: {condition}"))];
    let log = log(1, 1);
    let mut counts = Counts::new(log, 0, &rules);
    let mut reported = Vec::new();
    for seq in 0..9 {
        feed(&mut counts, &rules, log, seq, &[event(seq as i64 * 10 * SECOND, &[])]);
        let taken = counts.take(Timestamp(BEGIN + seq as i64 * 10 * SECOND));
        reported.extend(taken.iter().map(|partial| (seq, partial.tally.count)));
    }
    reported
}

#[test]
fn conditions_on_a_whole_window_are_reported_at_its_end() {
    assert_eq!(reports("count < 10"), [(6, 6)]);
}

#[test]
fn a_count_that_ends_an_absence_is_reported_at_once() {
    assert_eq!(reports("count < 3"), [(2, 3), (6, 6), (8, 3)]);
}
