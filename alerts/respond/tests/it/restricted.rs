//! Tests what a restricted member can decide, and when it notifies.

use vigil_respond::{Action, ActionKind, Case, Cover, Decision, Effect, Incidents, Input, Notifier, Silence, State};
use vigil_turns::{Member, Roster};

use crate::support::{START, after, case, contents, entries, node, one_receiver, record, recorded, settings};

/// The author of the evidence in [`case`].
const SHOP: u8 = 9;

fn of_shop() -> Case {
    Case { sole_site: Some(node(SHOP)), ..case("tries", "till", START, START) }
}

fn decided(decision: Decision, seconds: i64) -> Action {
    let kind = ActionKind::Incident(of_shop().episode.id, decision);
    Action::new(after(seconds), "ana", "", kind)
}

fn hub() -> Notifier {
    let mut hub = Notifier::new(node(1), one_receiver());
    enter(&mut hub, of_shop());
    hub
}

fn enter(notifier: &mut Notifier, case: Case) {
    entries(case).into_iter().for_each(|entry| notifier.apply(Input::Entry(record(1, 9), entry), START));
}

fn state(notifier: &Notifier) -> State {
    notifier.incidents(after(5)).remove(0).state
}

#[test]
fn a_decision_counts_only_while_all_evidence_is_from_its_author() {
    let mut hub = hub();
    hub.apply_for_site(recorded(8, 0, decided(Decision::Resolve, 1)), START);
    assert_eq!(state(&hub), State::Open, "another shop has no say");
    hub.apply_for_site(recorded(SHOP, 0, decided(Decision::Acknowledge(None), 2)), START);
    assert!(matches!(state(&hub), State::Acknowledged(_)));
    enter(&mut hub, Case { sole_site: None, ..of_shop() });
    assert_eq!(state(&hub), State::Open);
}

#[test]
fn a_decision_of_a_site_lasts_as_long_as_its_incident() {
    let mut incidents = Incidents::default();
    crate::support::enter(&mut incidents, of_shop());
    incidents.act(recorded(1, 0, decided(Decision::Acknowledge(None), 1)));
    incidents.act_for_site(recorded(SHOP, 0, decided(Decision::Unacknowledge, 2)));
    let now = after(90 * 86_400);
    incidents.forget(after(60 * 86_400), now);
    assert_eq!(incidents.all(now)[0].state, State::Open);
}

#[test]
fn silences_and_referrals_of_a_restricted_member_are_ignored() {
    let mut hub = hub();
    let before = contents(hub.memory(), START);
    let referral = decided(Decision::Refer("board".to_owned()), 1);
    let silence =
        Silence { tests: vec!["host=till".parse().unwrap()], from: START, until: after(600), runs_workflows: false };
    hub.apply_for_site(recorded(SHOP, 0, Action { kind: ActionKind::Silence(silence), ..referral.clone() }), START);
    hub.apply_for_site(recorded(SHOP, 1, referral), START);
    assert_eq!(contents(hub.memory(), START), before);
}

#[test]
fn a_full_member_overrules_a_site_whose_clock_is_ahead() {
    let mut hub = hub();
    hub.apply_for_site(recorded(SHOP, 0, decided(Decision::Acknowledge(None), 300)), START);
    let undoing = hub.act("ben", "", decided(Decision::Unacknowledge, 0).kind, after(1));
    hub.apply(Input::Action(recorded(1, 0, undoing)), after(1));
    assert_eq!(state(&hub), State::Open);
}

#[test]
fn a_site_is_told_only_of_decisions_about_its_incidents() {
    let mut hub = hub();
    hub.apply(Input::Action(recorded(1, 0, decided(Decision::Acknowledge(None), 1))), START);
    hub.apply(Input::Action(recorded(1, 1, decided(Decision::Note, 2))), START);
    assert_eq!(hub.memory().of_site(node(SHOP), START).actions, [record(1, 0)].into());
    assert_eq!(hub.memory().of_site(node(8), START), Default::default());
}

#[test]
fn a_restricted_member_sends_exactly_what_no_full_member_covers() {
    let other_receiver = settings("receivers:\n  chat:\n    webhook: https://chat.example.org/hook\n");
    for later_cover in [Cover::new(), other_receiver.cover()] {
        let mut shop = Notifier::new(node(SHOP), one_receiver());
        let members = [(node(SHOP), Member { reachable: true, ..Member::default() })].into();
        shop.apply(Input::Roster(Roster { members, in_step: true, gossip_p99: 0 }), START);
        enter(&mut shop, of_shop());
        let mut sends_within_a_minute = |cover: Cover, from: i64| {
            let mut effects = Vec::new();
            shop.stand_by(cover, after(from));
            (from..from + 60).for_each(|second| shop.handle(Input::Wake, after(second), &mut effects));
            effects.iter().any(|effect| matches!(effect, Effect::Send { .. }))
        };
        assert!(!sends_within_a_minute(one_receiver().cover(), 0));
        assert!(sends_within_a_minute(later_cover, 60));
    }
}
