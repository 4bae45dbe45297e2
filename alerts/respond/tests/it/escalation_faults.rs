//! Verifies that missing labels, edits and refusals leave nobody unpaged.

use serde_json::{Value, json};
use vigil_respond::{Outcome, Settings};

use crate::escalation::{add_dora, begin, chain, chain_starting_with, pages_until, with_policy};
use crate::support::{START, after, case, proposed, settings};
use crate::world::{Plan, World};

#[test]
fn a_node_without_the_events_continues_when_the_one_that_has_them_dies() {
    let route = "{group_wait: 0s, group_by: [host], routes: [{match: host=web, policy: p}]}";
    let routes = settings(&format!("receivers: {{ops: {{webhook: 'http://hook.invalid/'}}}}\nroute: {route}")).routes;
    for nodes in [2, 3] {
        let mut world = World::new(1, Plan::new(nodes, Settings { routes: routes.clone(), ..with_policy(&chain()) }));
        world.run_to(1);
        world.feed(0, proposed(case("r", "web", START, START)));
        assert_eq!(pages_until(&mut world, 20), "ana@0");
        world.kill(0);
        world.run_to(300);
        let paged: Vec<_> = world.deliveries.iter().map(|sent| &sent.receiver).collect();
        assert_eq!(paged, ["ana", "ben", "cy", "ops"], "{nodes} nodes");
    }
}

#[test]
fn an_edit_of_the_policy_skips_nobody() {
    let edits = [
        ("ana cy", "cy@2 ops@3"),
        ("ben cy", "cy@2 ops@3"),
        ("cy", "cy@2 ops@3"),
        ("ana cy ben", "cy@2 ben@3 ops@4"),
        ("ben ana cy", "cy@2 ops@3"),
        ("ana ben", "ops@2"),
    ];
    for (people, rest) in edits {
        let (mut world, _) = begin(Plan::new(2, with_policy(&chain())));
        world.run_to(70);
        let mut policy = chain();
        policy["steps"] = people.split(' ').map(|name| json!({"person": name, "escalate_after": "1m"})).collect();
        (0..2).for_each(|place| world.configure(place, with_policy(&policy)));
        assert_eq!(pages_until(&mut world, 400), format!("ana@0 ben@1 {rest}"), "{people}");
    }
}

fn refusing(channel: &'static str, settings: Settings) -> World {
    let broken = Some((channel, Outcome::Refused("answered 404".to_owned())));
    begin(Plan { broken, ..Plan::new(2, settings) }).0
}

#[test]
fn a_step_is_left_at_once_only_if_all_its_pages_are_refused() {
    for (channel, pages) in [("ana", "ben@0 cy@1 ops@2"), ("cy", "ana@0 ben@1 ops@2"), ("ops", "ana@0 ben@1 cy@2")] {
        assert_eq!(pages_until(&mut refusing(channel, with_policy(&chain())), 300), pages);
    }
    let both = chain_starting_with(json!({"person": ["ana", "cy"]}));
    assert_eq!(pages_until(&mut refusing("ana", both), 50), "cy@0");
    let mut with_fallback = with_policy(&chain());
    with_fallback.receivers.get_mut("ana").expect("a receiver").fallback = Some("ops".to_owned());
    assert_eq!(pages_until(&mut refusing("ana", with_fallback), 50), "ops@0");
}

#[test]
fn the_incident_about_a_refusal_names_the_person_but_no_record_does() {
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &Value::Null);
    settings.routes[0].receiver = Some("ops".to_owned());
    let mut world = refusing("person/7/sms", settings);
    world.run_to(30);
    let title = "Receiver Dora/sms refuses notifications";
    assert!(world.notifier(1).incidents(world.now).iter().any(|incident| incident.case.episode.title == title));
    assert!(world.deliveries.iter().any(|sent| sent.notice.title == title));
    assert!(!format!("{:?}", world.records(0).collect::<Vec<_>>()).contains("Dora"));
}

#[test]
fn an_incident_that_ended_unannounced_starts_anew() {
    let mut settings = Settings { resolve_after: 90_000, ..with_policy(&chain()) };
    settings.receivers.values_mut().for_each(|receiver| receiver.resolved = false);
    let (mut world, _) = begin(Plan::new(2, settings));
    world.run_to(200);
    world.kill(0);
    world.start(0);
    world.run_to(300);
    world.see(0, case("r", "web", START, after(300)));
    assert_eq!(pages_until(&mut world, 380), "ana@0 ben@1 ana@5 ben@6");
}
