//! Tests of verdicts and histories, from reports that have passed through their records.

use proptest::prelude::*;
use serde_json::json;
use vigil_model::{RecordBuilder, Records};

use super::SiteState::{Down, Failing, Pending, Silent, Unable, Unreachable, Up};
use super::*;
use crate::Check;

const DOWN: Health = Health::Down { quorum: 2 };
const FALTERING: Health = Health::Suspect { was_up: true };

fn second(number: i64) -> Timestamp {
    Timestamp::from_millis(number * 1_000)
}

fn session(node: u8, started: i64) -> Session {
    // Nodes 1 and 11 share a site.
    Session { started: second(started), site: format!("site-{}", node % 10), probes: true, groups_checks: true }
}

fn add(ledger: &mut Ledger, node: u8, at: i64, entry: Entry) {
    let report = Report { at: second(at), entry };
    let mut fields = RecordBuilder::new();
    let mut records = Records::new();
    report.write(&mut fields);
    records.push(&mut fields, report.at, false).unwrap();
    assert_eq!(Report::read(&records.get(0).unwrap()).as_ref(), Some(&report));
    ledger.add(NodeId([node; 32]), report, second(at));
}

/// Takes the node, the second and the health of each view.
fn ledger_of(views: &[(u8, i64, Health)]) -> Ledger {
    let mut ledger = Ledger::default();
    for (node, at, health) in views.iter().copied() {
        let view = View { health, since: second(at), reason: String::new() };
        add(&mut ledger, node, at, Entry::View { session: session(node, 0), check: "shop".to_owned(), view });
    }
    ledger
}

fn outlook(ledger: &Ledger, now: i64, lost: &[u8]) -> Outlook {
    outlook_of(&json!({"tcp": "shop:1"}), ledger, now, lost)
}

fn outlook_of(check: &serde_json::Value, ledger: &Ledger, now: i64, lost: &[u8]) -> Outlook {
    let nodes = |numbers: &[u8]| numbers.iter().map(|node| NodeId([*node; 32])).collect();
    let hearing = Hearing { now: second(now), members: nodes(&[1, 2, 3, 11]), lost: nodes(lost) };
    ledger.outlook("shop", &Check::from_json(check).unwrap(), &hearing)
}

fn states(ledger: &Ledger, now: i64, lost: &[u8]) -> (Verdict, Vec<SiteState>) {
    let outlook = outlook(ledger, now, lost);
    (outlook.verdict, outlook.sites.iter().map(|site| site.state).collect())
}

#[test]
fn a_check_is_down_only_if_enough_sites_agree() {
    let of = |healths: [Health; 3]| ledger_of(&[(1, 1, healths[0]), (2, 2, healths[1]), (3, 3, healths[2])]);
    assert_eq!(states(&of([DOWN, Health::Up, Health::Up]), 9, &[]), (Verdict::Up, vec![Unreachable, Up, Up]));
    assert_eq!(states(&of([DOWN, FALTERING, Health::Up]), 9, &[]), (Verdict::Up, vec![Failing, Failing, Up]));
    assert_eq!(states(&of([DOWN, DOWN, Health::Up]), 9, &[]), (Verdict::Down, vec![Down, Down, Up]));
    assert_eq!(outlook(&of([DOWN; 3]), 9, &[]).down_since, Some(second(2)));
    assert_eq!(states(&of([Health::Unable; 3]), 9, &[]), (Verdict::Unknown, vec![Unable; 3]));
    assert_eq!(outlook(&of([Health::Up, Health::Unable, Health::Unable]), 9, &[]).quorum, 1);
}

#[test]
fn two_nodes_of_one_site_have_one_vote() {
    let ledger = ledger_of(&[(1, 1, DOWN), (11, 1, DOWN), (2, 1, Health::Up)]);
    assert_eq!(states(&ledger, 9, &[]), (Verdict::Up, vec![Unreachable, Up]));
}

#[test]
fn silent_sites_are_awaited_before_the_last_one_decides_alone() {
    let ledger = ledger_of(&[(1, 150, DOWN), (2, 100, Health::Up), (3, 0, Health::Up)]);
    assert_eq!(states(&ledger, 160, &[2]), (Verdict::Unknown, vec![Unreachable, Silent, Silent]));
    assert_eq!(states(&ledger, 201, &[2]), (Verdict::Down, vec![Down, Silent, Silent]));
    assert_eq!(states(&ledger, 251, &[]), (Verdict::Down, vec![Down, Silent, Silent]));
    assert_eq!(outlook(&ledger, 251, &[]).quorum, 2);
}

#[test]
fn the_restart_of_a_failing_site_is_no_recovery() {
    let mut ledger = ledger_of(&[(1, 1, DOWN), (2, 1, DOWN), (3, 1, Health::Up)]);
    add(&mut ledger, 2, 5, Entry::Stopped(session(2, 0)));
    assert_eq!(states(&ledger, 6, &[]), (Verdict::Unknown, vec![Unreachable, Silent, Up]));
    add(&mut ledger, 2, 7, Entry::Present(session(2, 7)));
    assert_eq!(states(&ledger, 8, &[]), (Verdict::Unknown, vec![Unreachable, Pending, Up]));
    for node in [1, 3] {
        add(&mut ledger, node, 1_000, Entry::Present(session(node, 0)));
    }
    assert_eq!(outlook(&ledger, 1_000, &[]).verdict, Verdict::Up, "it is not awaited forever");
}

#[test]
fn an_outage_counts_from_its_first_failure_and_silence_is_not_observed() {
    let alone = Health::Down { quorum: 1 };
    let blip = [(1, 10, Health::Up), (1, 20, FALTERING), (1, 30, Health::Up)];
    let outage = [(1, 40, FALTERING), (1, 50, alone), (1, 60, Health::Up)];
    let mut ledger = ledger_of(&[blip, outage].concat());
    add(&mut ledger, 1, 110, Entry::Present(session(1, 0)));
    let period = |from, to| Period { from: second(from), to: second(to) };
    assert_eq!(ledger.history("shop", Agreement::Quorum, second(120)).observed, [period(10, 120)]);
    let history = ledger.history("shop", Agreement::Quorum, second(1_000));
    assert_eq!(history, History { outages: vec![period(40, 60)], degraded: vec![], observed: vec![period(10, 110)] });
    assert_eq!(history.availability(period(0, 1_000)), Some(0.8));
    assert_eq!(history.availability(period(200, 300)), None);
}

#[test]
fn a_lone_site_makes_an_outage_only_after_a_wait_and_without_a_fixed_quorum() {
    let mut ledger = ledger_of(&[(1, 10, DOWN)]);
    assert_eq!(ledger.history("shop", Agreement::HeardSites, second(20)).outages, []);
    add(&mut ledger, 1, 110, Entry::Present(session(1, 0)));
    let outages = |agreement| ledger.history("shop", agreement, second(120)).outages.len();
    assert_eq!([Agreement::HeardSites, Agreement::Quorum].map(outages), [1, 0]);
}

proptest! {
    #[test]
    fn every_node_derives_the_same_and_the_history_ends_with_the_verdict(
        changes in prop::collection::vec((1u8..4, 1i64..100, 0usize..5), 1..30),
        order in Just((0..30).collect::<Vec<usize>>()).prop_shuffle(),
    ) {
        let mut now = 0;
        let views: Vec<_> = changes.into_iter().map(|(node, pause, health)| {
            now += pause;
            (node, now, [Health::Up, FALTERING, DOWN, DOWN, Health::Unable][health])
        }).collect();
        let ledger = ledger_of(&views);
        let shuffled: Vec<_> = order.iter().chain(&order).filter_map(|index| views.get(*index).copied()).collect();
        prop_assert_eq!(&ledger, &ledger_of(&shuffled));

        let history = ledger.history("shop", Agreement::Quorum, second(now + 1));
        let lasts = |periods: &[Period]| periods.last().is_some_and(|period| period.to == second(now + 1));
        let verdict = outlook_of(&json!({"tcp": "shop:1", "quorum": 2}), &ledger, now + 1, &[]).verdict;
        prop_assert_eq!(lasts(&history.outages), verdict == Verdict::Down);
        prop_assert_eq!(lasts(&history.observed), verdict != Verdict::Unknown);
    }
}
