//! Verifies that episodes do not depend on order, duplicates or the split between nodes, and match a naive count.

use std::collections::BTreeMap;

use proptest::prelude::*;
use vigil_model::{Episode, GroupKey, Timestamp};

use super::given::*;
use crate::window::{Counts, Partial, Windows};
use crate::{Comparison, Condition, Rule, WindowTest};

const HOSTS: [&str; 2] = ["a", "b"];
const END: i64 = 40 * MINUTE;

/// Minute, host, size and node.
type Draw = (i64, usize, u8, u8);

fn tests() -> Vec<Rule> {
    let tests = [
        "count > 2",
        "count < 2",
        "count >= 1 and < 3",
        "sum of size > 300",
        "avg of size > 100",
        "max of size > 200",
        "p90 of size > 100",
        "different size > 2",
        "share of 'size:>100' > 50%",
        "deviation of count > 1",
        "new size",
        "rarest size < 2",
    ];
    let rule = |(n, test): (usize, &&str)| {
        let learn = if test.starts_with("new") || test.starts_with("rarest") { "learn: 4m" } else { "" };
        let text =
            format!("title: T\nid: r{n}\nquery: '*'\ngroup-by: host\nwindow: 2m\nremember: 20m\nwhen: {test}\n{learn}");
        self::rule(&text)
    };
    tests.iter().enumerate().map(rule).collect()
}

fn events(draws: &[Draw]) -> Vec<(u8, Event)> {
    let one = |(n, (minute, host, size, node)): (usize, &Draw)| {
        (*node, event(minute * MINUTE + n as i64, &[("host", HOSTS[*host]), ("size", &size.to_string())]))
    };
    draws.iter().enumerate().map(one).collect()
}

/// Returns the partials of all nodes, each counting its own events in blocks of two.
fn reported(rules: &[Rule], events: &[(u8, Event)]) -> Vec<Partial> {
    let mut partials = Vec::new();
    for node in 0..3 {
        let own: Vec<Event> = events.iter().filter(|(at, _)| *at == node).map(|(_, event)| event.clone()).collect();
        let mut counts = Counts::new(log(node, 1), 0, rules);
        for (seq, block) in own.chunks(2).enumerate() {
            feed(&mut counts, rules, log(node, 1), seq as u64, block);
            partials.extend(counts.take(Timestamp(BEGIN + seq as i64 * 7 * SECOND)));
        }
        partials.extend(counts.finish());
    }
    partials
}

fn judged(rules: &[Rule], partials: &[&Partial]) -> Vec<Episode> {
    let mut windows = Windows::new(rules, Timestamp(BEGIN));
    partials.iter().for_each(|partial| windows.add(partial));
    windows.judge(Timestamp(BEGIN + END), &last_seen(&[(0, END), (1, END), (2, 0)]));
    windows.episodes()
}

/// Returns the windows that hold, by a naive count.
fn naive(condition: &Condition, events: &[(u8, Event)], waits: bool) -> BTreeMap<(GroupKey, i64), u64> {
    let mut counts: BTreeMap<(GroupKey, i64), u64> = BTreeMap::new();
    for (_, (after, fields)) in events {
        *counts.entry((GroupKey::of([fields[0].1.as_str()]), after / (2 * MINUTE))).or_default() += 1;
    }
    let groups = HOSTS.map(|host| GroupKey::of([host]));
    let all = groups.iter().flat_map(|group| (0..END / (2 * MINUTE) - 1).map(move |window| (*group, window)));
    let seen_before =
        |(group, window): &(GroupKey, i64)| counts.range((*group, window - 10)..(*group, *window)).next().is_some();
    let evaluated = all.filter(|key| if waits { seen_before(key) } else { counts.contains_key(key) });
    let counted = evaluated.map(|key| (key, counts.get(&key).copied().unwrap_or(0)));
    counted.filter(|(_, count)| condition.holds(*count as f64)).collect()
}

fn draws() -> impl Strategy<Value = Vec<Draw>> {
    prop::collection::vec((0i64..36, 0usize..2, any::<u8>(), 0u8..3), 1..60)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn order_duplicates_and_evaluation_times_do_not_matter(
        draws in draws(),
        order in prop::collection::vec((any::<prop::sample::Index>(), any::<bool>()), 0..300),
    ) {
        let rules = tests();
        let partials = reported(&rules, &events(&draws));
        let wanted = judged(&rules, &partials.iter().collect::<Vec<_>>());

        let mut windows = Windows::new(&rules, Timestamp(BEGIN));
        for (n, (at, judges)) in order.iter().enumerate() {
            windows.add(at.get(&partials));
            if *judges {
                let now = n as i64 * END / 300;
                windows.judge(Timestamp(BEGIN + now), &last_seen(&[(0, now)]));
            }
        }
        partials.iter().rev().for_each(|partial| windows.add(partial));
        windows.judge(Timestamp(BEGIN + END), &last_seen(&[(0, END), (1, END), (2, 0)]));
        prop_assert_eq!(windows.episodes(), wanted);
    }

    #[test]
    fn the_last_report_matches_the_final_state(draws in draws(), shuffled in any::<prop::sample::Index>()) {
        let rules = tests();
        let mut partials = reported(&rules, &events(&draws));
        let middle = shuffled.index(partials.len());
        partials.rotate_left(middle);
        let mut windows = Windows::new(&rules, Timestamp(BEGIN));
        let mut last = BTreeMap::new();
        for (n, partial) in partials.iter().enumerate() {
            windows.add(partial);
            let now = END * (n as i64 + 1) / partials.len() as i64;
            for episode in windows.judge(Timestamp(BEGIN + now), &last_seen(&[(0, now)])) {
                last.retain(|id, _| !episode.aliases.contains(id));
                last.insert(episode.id, episode);
            }
        }
        let mut reported: Vec<_> = last.into_values().filter(|episode| !episode.withdrawn).map(|reported| (reported.id, reported.count)).collect();
        let mut holds: Vec<_> = windows.episodes().into_iter().map(|episode| (episode.id, episode.count)).collect();
        reported.sort_unstable();
        holds.sort_unstable();
        prop_assert_eq!(reported, holds);
    }

    #[test]
    fn nodes_share_events_in_any_way(draws in draws(), nodes in prop::collection::vec(0u8..3, 60)) {
        let rules = tests();
        let events = events(&draws);
        let moved: Vec<_> = events.iter().zip(&nodes).map(|((_, event), node)| (*node, event.clone())).collect();
        let short = |events: &[(u8, Event)]| {
            let partials = reported(&rules, events);
            let episodes = judged(&rules, &partials.iter().collect::<Vec<_>>());
            episodes.into_iter().map(|episode| (episode.id, episode.aliases, episode.from, episode.to, episode.count)).collect::<Vec<_>>()
        };
        prop_assert_eq!(short(&events), short(&moved));
    }

    #[test]
    fn counts_are_those_of_the_events(draws in draws()) {
        let events = events(&draws);
        let holds = |bound: f64, comparison| Condition(vec![(comparison, bound)]);
        for (n, condition) in [(0, holds(2.0, Comparison::Greater)), (1, holds(2.0, Comparison::Less))] {
            let rule = tests().swap_remove(n);
            assert!(matches!(&window(&rule).test, WindowTest::Figure(_, evaluated) if *evaluated == condition));
            let partials = reported(std::slice::from_ref(&rule), &events);
            let found = judged(std::slice::from_ref(&rule), &partials.iter().collect::<Vec<_>>());
            let wanted = naive(&condition, &events, n == 1);
            prop_assert_eq!(found.iter().map(|episode| episode.count).sum::<u64>(), wanted.values().sum::<u64>());
            prop_assert_eq!(found.iter().map(|episode| 1 + episode.aliases.len()).sum::<usize>(), wanted.len());
        }
    }
}
