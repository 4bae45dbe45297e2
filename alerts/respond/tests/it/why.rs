//! Tests of the explanations of why a receiver was or was not notified.

use expect_test::{Expect, expect};
use vigil_model::IncidentId;
use vigil_respond::{ActionKind, Decision, Outcome, Settings, Silence, Status, WithheldReason};

use crate::escalation::add_dora;
use crate::support::{START, after, case, settings};
use crate::world::{Plan, World};

fn check_why(world: &World, incident: &IncidentId, expected: &Expect) {
    let machine = world.nodes[0].machine.as_ref().expect("it lives");
    expected.assert_eq(&(machine.why(incident, world.now).join("\n") + "\n"));
}

#[test]
fn every_message_and_every_silence_is_explained() {
    let text = r#"
receivers:
  ops: { webhook: https://ops.example.org }
  night: { slack: "https://slack.example.org", teams: "https://teams.example.org" }
times: { days: { days: mon-fri, from: "08:00", to: "18:00" } }
inhibit: { source: rule="site-down", target: rule="disk" }
route:
  receiver: ops
  routes:
    - { match: rule!="test", receiver: night, mute: days, continue: true }
    - { match: rule="test", receiver: nobody }
    - { match: rule=~".*", receiver: ops }
"#;
    let mut world = World::new(3, Plan::new(3, settings(text)));
    let [disk, site, test] = ["disk", "site-down", "test"].map(|rule| case(rule, "db1", START, START));
    let ids = [&disk, &site, &test].map(|case| case.episode.id);
    world.see(0, disk);
    world.see(0, test);
    world.run_to(2);
    check_why(
        &world,
        &ids[0],
        &expect![[r#"
            It is open and not acknowledged.
            Muted now by time interval (days): rule!="test" to night.
            ops will next be notified at 2026-12-18T12:00:05.75Z.
            night/teams is not notified now: the route is muted during `days`.
            night/slack is not notified now: the route is muted during `days`.
        "#]],
    );
    world.run_to(60);
    world.see(0, site);
    world.run_to(90);
    check_why(
        &world,
        &ids[0],
        &expect![[r#"
            It is open and not acknowledged.
            Muted now by inhibition (site-down holds): rule="disk".
            Muted now by time interval (days): rule!="test" to night.
            ops was notified at 2026-12-18T12:00:05.874Z by site-1, first in the order.
            ops is not notified while the incident "site-down holds" is active.
            night/teams is not notified while the incident "site-down holds" is active.
            night/slack is not notified while the incident "site-down holds" is active.
        "#]],
    );
    check_why(
        &world,
        &ids[1],
        &expect![[r#"
            It is open and not acknowledged.
            Muted now by time interval (days): rule!="test" to night.
            ops was notified at 2026-12-18T12:01:05.383Z by site-2, first in the order.
            night/teams is not notified now: the route is muted during `days`.
            night/slack is not notified now: the route is muted during `days`.
            ops will next be notified at 2026-12-18T16:01:05.383Z.
        "#]],
    );
    check_why(
        &world,
        &ids[2],
        &expect![[r#"
        It is open and not acknowledged.
        It matches no route, so no one is notified.
    "#]],
    );
    world.act(0, ActionKind::Incident(ids[0], Decision::Acknowledge(Some(after(3_600)))));
    let tests = vec!["rule=site-down".parse().expect("a test")];
    world.act(0, ActionKind::Silence(Silence { tests, from: START, until: after(600), runs_workflows: false }));
    world.run_to(91);
    check_why(
        &world,
        &ids[0],
        &expect![[r#"
            It is acknowledged by ann until 2026-12-18T13:00:00Z.
            Muted now by inhibition (site-down holds): rule="disk".
            Muted now by time interval (days): rule!="test" to night.
            ops was notified at 2026-12-18T12:00:05.874Z by site-1, first in the order.
            ops gets no further notifications in this state.
            night/teams gets no further notifications in this state.
            night/slack gets no further notifications in this state.
        "#]],
    );
    check_why(
        &world,
        &ids[1],
        &expect![[r#"
            It is silenced until 2026-12-18T12:10:00Z by a silence of ann.
            Muted now by time interval (days): rule!="test" to night.
            ops was notified at 2026-12-18T12:01:05.383Z by site-2, first in the order.
            night/teams gets no further notifications in this state.
            night/slack gets no further notifications in this state.
            ops gets no further notifications in this state.
        "#]],
    );
}

#[test]
fn a_receiver_that_does_not_answer_is_explained() {
    let answer = |_| Outcome::Failed(None, "503".to_owned());
    let mut world = World::new(3, Plan { answer, ..Plan::new(3, crate::support::one_receiver()) });
    let seen = case("disk", "db1", START, START);
    let id = seen.episode.id;
    world.see(0, seen);
    world.run_to(80);
    check_why(
        &world,
        &id,
        &expect![[r#"
            It is open and not acknowledged.
            ops was tried in 3 turns since 2026-12-18T12:00:05.552Z, but has not confirmed delivery. Its last error: 503
            ops is being notified by site-2; this node would take over at 2026-12-18T12:02:24.898Z.
        "#]],
    );
    world.rest_to(5 * 3_600);
    check_why(
        &world,
        &id,
        &expect![[r#"
            It is open and not acknowledged.
            ops was tried in 187 turns since 2026-12-18T12:00:05.552Z, but has not confirmed delivery. Its last error: 503
            ops has failed for too long, and is tried again only when a reminder is due.
        "#]],
    );
}

/// Returns the reasons for which each node withholds its one notification.
fn reasons(world: &World) -> Vec<WithheldReason> {
    let machines = world.nodes.iter().filter_map(|node| node.machine.as_ref());
    machines.flat_map(|machine| machine.withheld(world.now)).map(|withheld| withheld.reason).collect()
}

#[test]
fn each_node_names_the_reason_for_which_it_does_not_notify() {
    let answer =
        |now| if now < after(8) { Outcome::Failed(None, "503".to_owned()) } else { Outcome::Delivered(String::new()) };
    let mut world = World::new(3, Plan { answer, ..Plan::new(2, crate::support::one_receiver()) });
    let seen = case("disk", "db1", START, START);
    let id = seen.episode.id;
    world.see(0, seen);
    world.run_to(2);
    assert_eq!(reasons(&world), [WithheldReason::Grouping; 2]);
    world.run_to(8);
    let while_failing = reasons(&world);
    assert!(while_failing.iter().any(|it| matches!(it, WithheldReason::OtherNodeIsSending(_))), "{while_failing:?}");
    world.run_to(60);
    assert_eq!(reasons(&world), [WithheldReason::AlreadyNotified; 2]);
    world.act(0, ActionKind::Incident(id, Decision::Acknowledge(None)));
    world.run_to(70);
    assert_eq!(reasons(&world), [WithheldReason::Acknowledged; 2]);
}

#[test]
fn routes_and_inhibitions_match_the_source_of_events_without_a_host() {
    let text = r#"
receivers: { ops: { webhook: https://ops.example.org } }
inhibit: { source: rule="down", target: [rule="disk", host=~"nas.*"], equal: host }
route: { receiver: nobody, routes: [{ match: host=~"nas.*", receiver: ops }] }
"#;
    let mut world = World::new(3, Plan::new(3, settings(text)));
    let [_, same, other] = [("down", "nas1"), ("disk", "nas1"), ("disk", "nas2")].map(|(rule, source)| {
        let mut case = case(rule, source, START, START);
        case.literal_labels.extend(case.labels.remove_entry("host"));
        let id = case.episode.id;
        world.see(0, case);
        id
    });
    world.run_to(60);
    let machine = world.nodes[0].machine.as_ref().expect("it lives");
    for (incident, expected) in [(same, "ops is not notified while"), (other, "ops was notified")] {
        let why = machine.why(&incident, world.now).join("\n");
        assert!(why.contains(expected), "{why}");
    }
}

#[test]
fn a_notification_names_users_instead_of_their_ids() {
    let mut settings = settings("receivers: {ops: {webhook: 'https://ops.example.org'}}\nroute: {receiver: ops}");
    add_dora(&mut settings, &serde_json::Value::Null);
    let mut world = World::new(1, Plan::new(1, settings));
    let disk = case("disk", "db1", START, START);
    let id = disk.episode.id;
    world.see(0, disk);
    world.run_to(60);
    world.act_as("user:7", 0, ActionKind::Incident(id, Decision::Acknowledge(None)));
    world.run_to(70);
    world.act_as("user:erased", 0, ActionKind::Incident(id, Decision::Resolve));
    world.run_to(900);
    let last = world.deliveries.last().expect("the end is announced");
    assert_eq!(last.notice.acknowledged_by, ["Dora", "an unknown user"]);
}

fn only_receiver(name: &str) -> Settings {
    settings(&format!("receivers: {{{name}: {{webhook: 'https://a.example'}}}}\nroute: {{receiver: {name}}}"))
}

/// Returns a node that has told the receiver `pager` of an incident.
fn after_a_page() -> (World, IncidentId) {
    let mut world = World::new(1, Plan::new(1, only_receiver("pager")));
    let disk = case("disk", "db1", START, START);
    let id = disk.episode.id;
    world.see(0, disk);
    world.run_to(60);
    (world, id)
}

#[test]
fn a_receiver_that_is_renamed_during_an_incident_hears_only_its_end() {
    let (mut world, id) = after_a_page();
    world.configure(0, only_receiver("oncall"));
    world.run_to(120);
    world.configure(0, only_receiver("oncall"));
    world.run_to(6 * 3_600);
    assert!(world.notifier(0).lost_receivers().is_empty());
    world.act(0, ActionKind::Incident(id, Decision::Resolve));
    world.run_to(7 * 3_600);

    let to_pager = world.deliveries.iter().filter(|delivery| delivery.receiver == "pager");
    assert_eq!(Vec::from_iter(to_pager.map(|delivery| delivery.notice.status)), [Status::Firing, Status::Resolved]);
    assert!(world.notifier(0).settings().former_receivers.is_empty());
}

#[test]
fn a_removed_receiver_that_fails_is_given_up_without_an_incident() {
    for failure in [Outcome::Refused("404".to_owned()), Outcome::Failed(None, "503".to_owned())] {
        let (mut world, id) = after_a_page();
        world.plan.broken = Some(("pager", failure));
        world.configure(0, only_receiver("oncall"));
        world.run_to(120);
        world.act(0, ActionKind::Incident(id, Decision::Resolve));
        world.run_to(3_600);
        let attempts = world.attempts;
        world.run_to(2 * 3_600);

        assert_eq!((world.attempts, world.notifier(0).incidents(world.now).len()), (attempts, 1));
        let why = world.notifier(0).why(&id, world.now).join("\n");
        assert!(why.contains("can no longer tell it of the end"), "{why}");
    }
}

#[test]
fn a_receiver_that_was_renamed_before_the_start_is_named() {
    let (mut world, id) = after_a_page();
    world.plan.settings = only_receiver("oncall");
    world.kill(0);
    world.start(0);
    world.run_to(120);
    assert_eq!(Vec::from_iter(world.notifier(0).lost_receivers()), ["pager"]);
    let why = world.notifier(0).why(&id, world.now).join("\n");
    assert!(why.contains("pager was removed or renamed"), "{why}");
}
