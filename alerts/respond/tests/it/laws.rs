//! Verifies that nodes with the same data agree, regardless of arrival order and duplicates.

use proptest::collection::vec;
use proptest::prelude::*;
use vigil_model::{IncidentId, RecordBuilder, Records, Severity, SilenceId};
use vigil_respond::limits::SILENCES_MAX;
use vigil_respond::{
    Action, ActionKind, Case, Decision, EndReason, Ending, Entry, Incidents, NoticeRecord, Recorded, Silence, State,
    Status,
};

use crate::actions::notice_record;
use crate::support::{Random, START, after, case, contents, enter, entries, record, recorded};

const HOSTS: [&str; 3] = ["web1", "web2", "db1"];

fn incident(number: usize) -> IncidentId {
    case("rule", HOSTS[number % 3], START, START).episode.id
}

fn silence(number: usize) -> Silence {
    let tests = vec![format!("host=\"{}\"", HOSTS[number % 3]).parse().expect("a test")];
    Silence { tests, from: START, until: after(500), runs_workflows: false }
}

fn silence_id(number: usize) -> SilenceId {
    silence(number).id(START)
}

fn kind() -> impl Strategy<Value = ActionKind> {
    let decision = prop_oneof![
        Just(Decision::Acknowledge(None)),
        (0_i64..600).prop_map(|at| Decision::Acknowledge(Some(after(at)))),
        Just(Decision::Unacknowledge),
        Just(Decision::Resolve),
        Just(Decision::Reopen),
        Just(Decision::Note),
        "[a-c]?".prop_map(Decision::Assign),
    ];
    prop_oneof![
        8 => (0_usize..3, decision).prop_map(|(number, decision)| ActionKind::Incident(incident(number), decision)),
        2 => (0_usize..3).prop_map(|number| ActionKind::Silence(silence(number))),
        1 => (0_usize..3, 0_i64..600).prop_map(|(number, at)| ActionKind::EndSilence(silence_id(number), after(at))),
        1 => (0_usize..3).prop_map(|number| ActionKind::ExpireSilence(silence_id(number))),
        2 => (0_usize..3, 0_i64..9, any::<bool>()).prop_map(|(number, at, over)| {
            let status = if over { Status::Resolved } else { Status::Firing };
            ActionKind::Sent(NoticeRecord { status, ..notice_record(&[incident(number)], after(at)) })
        }),
    ]
}

/// Generates actions with few distinct times, so that the record id often breaks ties.
fn actions() -> impl Strategy<Value = Vec<Recorded>> {
    vec((0_i64..4, 1_u8..4, "[a-b]", kind()), 0..30).prop_map(|drawn| {
        let record = |(seq, (at, author, by, kind)): (usize, (i64, u8, String, ActionKind))| {
            recorded(author, seq as u64, Action::new(after(at), &by, "", kind))
        };
        drawn.into_iter().enumerate().map(record).collect()
    })
}

fn cases() -> Vec<Case> {
    let mut cases: Vec<Case> = HOSTS.iter().map(|host| case("rule", host, START, after(2))).collect();
    // The second case has an alias that the third shares.
    let alias = IncidentId([1; 16]);
    cases[1].episode.aliases = vec![alias];
    cases[2].episode.aliases = vec![alias];
    cases[0].ending = Ending::ended(after(300), EndReason::RuleChanged);
    cases
}

/// Applies all inputs in an order drawn from `seed`, some of them twice.
fn fold(cases: &[Case], actions: &[Recorded], seed: u64) -> Incidents {
    let mut random = Random(seed);
    let mut inputs: Vec<(u64, usize)> = (0..cases.len() + actions.len()).map(|n| (random.next(), n)).collect();
    let again: Vec<(u64, usize)> = inputs.iter().map(|(order, n)| (order.rotate_left(17), *n)).collect();
    inputs.extend(again);
    inputs.sort_unstable();
    let mut incidents = Incidents::default();
    for (_, n) in inputs {
        match n.checked_sub(cases.len()) {
            None => enter(&mut incidents, cases[n].clone()),
            Some(n) => incidents.act(actions[n].clone()),
        }
    }
    incidents
}

proptest! {
    #[test]
    fn order_and_repetition_change_nothing(actions in actions(), seeds in (any::<u64>(), any::<u64>()), at in 0_i64..2_000) {
        let (a, b) = (fold(&cases(), &actions, seeds.0), fold(&cases(), &actions, seeds.1));
        prop_assert_eq!(contents(&a, after(at)), contents(&b, after(at)));
    }

    #[test]
    fn all_nodes_forget_the_same_records(actions in actions(), seeds in (any::<u64>(), any::<u64>()), days in 0_i64..800) {
        let now = after(days * 86_400);
        let (mut a, mut b) = (fold(&cases(), &actions, seeds.0), fold(&cases(), &actions, seeds.1));
        // One expires daily, the other only once.
        let forget = |incidents: &mut Incidents, day: i64| incidents.forget(after((day - 400) * 86_400), after(day * 86_400));
        (0..=days).for_each(|day| forget(&mut a, day));
        forget(&mut b, days);
        prop_assert_eq!(contents(&a, now), contents(&b, now));
        // Expired actions that an offline node sends again expire again.
        actions.iter().for_each(|action| a.act(action.clone()));
        forget(&mut a, days);
        prop_assert_eq!(contents(&a, now), contents(&b, now));
    }

    #[test]
    fn an_ended_silence_never_mutes_again(actions in actions(), seed in any::<u64>(), at in 0_i64..600) {
        let ended = |number: usize| actions.iter().any(|recorded| {
            recorded.action.kind == ActionKind::ExpireSilence(silence_id(number))
        });
        let incidents = fold(&cases(), &actions, seed);
        for number in (0..3).filter(|number| ended(*number)) {
            let known = incidents.silences().get(&silence_id(number)).expect("its end is known");
            prop_assert!(!known.is_active(after(at)));
        }
    }

    #[test]
    fn all_names_of_an_incident_lead_to_it(actions in actions(), seed in any::<u64>(), at in 0_i64..600) {
        let incidents = fold(&cases(), &actions, seed);
        let all = incidents.all(after(at));
        prop_assert_eq!(all.len(), 2, "the second and the third are one");
        for incident in all {
            for name in &incident.names {
                prop_assert_eq!(incidents.incident(name, after(at)), Some(incident.clone()));
            }
        }
    }
}

fn state_after(decisions: &[(i64, Decision)], at: i64) -> State {
    let mut incidents = Incidents::default();
    let case = case("rule", "web1", START, after(10));
    let id = case.episode.id;
    enter(&mut incidents, case);
    for (seq, (at, decision)) in decisions.iter().enumerate() {
        let action = Action::new(after(*at), "ann", "", ActionKind::Incident(id, decision.clone()));
        incidents.act(recorded(1, seq as u64, action));
    }
    incidents.incident(&id, after(at)).expect("it is known").state
}

#[test]
fn an_acknowledgement_holds_until_it_runs_out_or_is_taken_back() {
    let until = Decision::Acknowledge(Some(after(60)));
    assert_eq!(state_after(&[(20, until.clone())], 59).name(), "acknowledged");
    assert_eq!(state_after(&[(20, until.clone())], 60), State::Open);
    assert_eq!(state_after(&[(20, until), (30, Decision::Unacknowledge)], 31), State::Open);
}

#[test]
fn evidence_after_the_end_opens_an_incident_again() {
    assert_eq!(state_after(&[(20, Decision::Resolve)], 30).name(), "resolved");
    assert_eq!(state_after(&[(5, Decision::Resolve)], 30), State::Open, "the last evidence is of second 10");
    assert_eq!(state_after(&[(20, Decision::Resolve), (21, Decision::Reopen)], 30), State::Open);
    assert_eq!(state_after(&[(8 * 3_600, Decision::Resolve)], 30), State::Open, "a clock that runs hours ahead");
}

#[test]
fn time_alone_changes_no_incident() {
    let year = 366 * 86_400;
    assert_eq!(state_after(&[], year), State::Open);
    assert_eq!(state_after(&[(20, Decision::Acknowledge(None))], year).name(), "acknowledged");
}

#[test]
fn an_acknowledgement_is_kept_for_as_long_as_its_incident_lasts() {
    let mut incidents = Incidents::default();
    enter(&mut incidents, case("rule", HOSTS[0], START, START));
    let kind = ActionKind::Incident(incident(0), Decision::Acknowledge(None));
    incidents.act(recorded(1, 0, Action::new(START, "a", "", kind)));
    let now = after(500 * 86_400);
    incidents.forget(after(100 * 86_400), now);
    assert_eq!(incidents.incident(&incident(0), now).expect("it is kept").state.name(), "acknowledged");
}

/// Draws what one member may have recorded about the incident of the first host.
fn account() -> impl Strategy<Value = Case> {
    let end = proptest::option::of((0_i64..4, 0_usize..4));
    (0_i64..3, 3_i64..6, end, 0_i64..3, 0_u64..3, any::<bool>()).prop_map(
        |(from, to, end, stated, generation, late)| {
            let mut case = Case { late, ..case("rule", HOSTS[0], after(from), after(to)) };
            case.episode.aliases = Vec::from_iter((from > 0).then(|| incident(0)));
            case.episode.count = (to - from).unsigned_abs();
            case.episode.severity = [Severity::Low, Severity::High, Severity::Critical][generation as usize];
            case.filing.version.generation = generation;
            case.filing.opened = after(from + stated);
            case.filing.stated = after(to + stated);
            if let Some((at, reason)) = end {
                case.ending = Ending::ended(after(to + at), EndReason::ALL[reason]);
            }
            case
        },
    )
}

proptest! {
    #[test]
    fn accounts_of_one_incident_merge_in_any_order(accounts in vec(account(), 1..6), seeds in (any::<u64>(), any::<u64>())) {
        let [a, b] = [seeds.0, seeds.1].map(|seed| fold(&accounts, &[], seed).all(after(60)));
        prop_assert_eq!(a.len(), 1);
        let first = accounts.iter().map(|case| (case.late, case.filing.opened, case.episode.id)).min().expect("there is one");
        prop_assert_eq!(a[0].id, first.2, "it keeps the id with which it was first open");
        prop_assert_eq!(a, b);
    }

    #[test]
    fn an_incident_is_read_as_it_was_written(account in account()) {
        let mut read = Incidents::default();
        for entry in entries(account.clone()) {
            let (mut fields, mut records) = (RecordBuilder::new(), Records::new());
            entry.write(&mut fields);
            records.push(&mut fields, entry.at(), false).expect("it is small");
            read.enter(record(1, 1), Entry::read(&records.get(0).expect("one record")).expect("an entry"), START);
        }
        prop_assert_eq!(read.all(START), fold(&[account], &[], 0).all(START));
    }
}

#[test]
fn an_incident_is_historical_only_if_no_member_has_learnt_of_it_in_time() {
    let timely = case("rule", "web1", START, after(10));
    let late = Case { late: true, ..timely.clone() };
    let state = |cases: &[Case]| fold(cases, &[], 0).all(after(20)).remove(0).state;
    assert_eq!(state(&[late.clone(), timely]), State::Open);
    assert_eq!(state(&[late]), State::Historical);
}

#[test]
fn an_action_of_a_slow_clock_still_comes_after_what_was_seen() {
    let mut incidents = Incidents::default();
    let kind = ActionKind::Incident(incident(0), Decision::Note);
    incidents.act(recorded(1, 1, Action::new(after(100), "", "", kind.clone())));
    assert!(incidents.stamp(after(40)) > after(100));
    assert_eq!(incidents.stamp(after(200)), after(200));
    let far = Action::new(after(100_000), "", "", kind);
    incidents.act(recorded(1, 2, far));
    assert_eq!(incidents.stamp(after(200)), after(200), "a clock that runs hours ahead has no effect");
}

#[test]
fn a_flood_of_actions_displaces_only_its_own_in_any_order() {
    let known = case("rule", "web1", START, after(10));
    let id = known.episode.id;
    let other = case("rule", "web2", START, after(10)).episode.id;
    let action = |at, by: &str, kind| Action::new(after(at), by, "", kind);
    let mut actions = vec![recorded(1, 0, action(20, "ana", ActionKind::Incident(id, Decision::Acknowledge(None))))];
    let flood = 0..vigil_respond::limits::ACTIONS_MAX as u64 + 5;
    actions.extend(flood.map(|seq| recorded(2, seq, action(30, "bot", ActionKind::Incident(other, Decision::Note)))));
    let fold = |actions: &[Recorded]| {
        let mut incidents = Incidents::default();
        enter(&mut incidents, known.clone());
        actions.iter().for_each(|action| incidents.act(action.clone()));
        incidents
    };
    let incidents = fold(&actions);
    assert_eq!(incidents.incident(&id, after(40)).expect("it is known").state.name(), "acknowledged");
    assert_eq!(incidents.flooding_member(after(40)), Some(crate::support::node(2)));
    actions.reverse();
    assert!(contents(&fold(&actions), after(40)) == contents(&incidents, after(40)));
}

#[test]
fn silences_beyond_the_limit_of_one_node_all_keep_muting() {
    let mut incidents = Incidents::default();
    for number in 0..=SILENCES_MAX {
        let at = START.plus_millis(number as i64);
        let action = Action::new(at, "a", "", ActionKind::Silence(silence(0)));
        incidents.act(recorded(1 + (number % 2) as u8, number as u64, action));
    }
    assert_eq!(incidents.silences().active(after(100)).len(), SILENCES_MAX + 1);
    assert!(incidents.silences().is_full(after(100)));
}
