//! A workflow runs once for an incident, and creates one ticket, under seeded faults.

use vigil_model::IncidentId;
use vigil_workflows::Catalog;
use vigil_workflows::runs::{Ending, Runs};

use crate::outside::Mishap;
use crate::world::{World, active};

const WEBHOOKS: &str = "workflow:\n- webhook: https://hooks.example/a\n- webhook: https://hooks.example/b";

fn with_ticket(product: &str) -> String {
    let tracker = "url: 'https://tracker.example', project: a/b, token: {secret: tracker}";
    format!("workflow:\n- ticket: {{type: {product}, {tracker}}}\n- update_ticket: Looked at")
}

/// StackStorm's st2#6010. A webhook has no defence of its own against being called twice.
#[test]
fn connected_members_take_each_step_once_whenever_they_detect_the_incident() {
    for seed in 0..150 {
        let mut world = World::new(seed, 2 + (seed % 4) as u8, WEBHOOKS);
        for node in 0..world.nodes.len() {
            world.nodes[node].detects_at = world.random(15_000) as i64;
        }
        assert_eq!(world.finish(), Ending::Succeeded, "seed {seed}");
        assert_eq!([world.outside.count("example/a"), world.outside.count("example/b")], [1, 1], "seed {seed}");
    }
}

/// Keep's keep#1549.
#[test]
fn timeouts_and_crashes_leave_one_ticket_with_one_comment() {
    for seed in 0..90 {
        let mut world =
            World::new(seed, 1 + (seed / 3 % 3) as u8, &with_ticket(["jira", "github", "gitlab"][seed as usize % 3]));
        world.crashes = world.random(3);
        for _ in 0..world.random(4) {
            let mishap =
                [Mishap::Timeout, Mishap::BadGateway, Mishap::Lost, Mishap::Status(503)][world.random(4) as usize];
            world.outside.mishaps.borrow_mut().push_back(mishap);
        }
        assert_eq!(world.finish(), Ending::Succeeded, "seed {seed}");
        assert_eq!([world.outside.count("Guessing"), world.outside.count("Looked at")], [1, 1], "seed {seed}");
    }
}

#[test]
fn each_side_of_a_partition_responds_under_the_same_id() {
    for seed in 0..20 {
        let mut world = World::new(seed, 4, WEBHOOKS);
        world.nodes[..=seed as usize % 3].iter_mut().for_each(|node| node.side = 1);
        world.finish();
        world.nodes.iter_mut().for_each(|node| node.side = 0);
        world.pass(30);
        assert_eq!(world.outside.count("example/b"), 2, "seed {seed}");
        let id = &world.run().id;
        assert_eq!(world.outside.count(id), 4);
        for node in &world.nodes {
            assert!(node.runs.get(id).unwrap().entries().eq(world.run().entries()), "seed {seed}");
        }
    }
}

#[test]
fn no_edit_alias_or_erasure_starts_a_second_run() {
    let mut world = World::new(1, 1, WEBHOOKS);
    world.finish();
    world.catalog = Catalog::new(vec![active("w", "workflow:\n- notify: chat")]);
    world.incident.id = IncidentId([1; 16]);
    world.incident.names.insert(0, world.incident.id);
    world.log.retain(|(_, record)| record.detail.is_none());
    assert!(!world.has_recorded("203.0.113.7"));
    world.nodes[0].runs = Runs::default();
    for (author, record) in world.log.iter().rev() {
        world.nodes[0].runs.apply(record.clone(), *author);
    }
    assert_eq!(world.finish(), Ending::Succeeded);
    assert_eq!(world.effects().len(), 2);
}

#[test]
fn a_schedule_runs_once_for_each_instant() {
    let mut world = World::new(1, 1, "schedule: 1m\nworkflow:\n- notify: chat");
    world.pass(150);
    assert_eq!(world.effects(), ["firing to chat: w"; 3]);
}

#[test]
fn a_ticket_that_cannot_be_looked_up_is_not_sent_again() {
    let ticket = "type: http, url: 'https://hooks.example/t'";
    let mut world = World::alone(&[&format!("ticket: {{{ticket}}}")]);
    world.outside.mishaps.borrow_mut().extend([Mishap::Status(503), Mishap::Timeout]);
    assert_eq!((world.finish(), world.effects().len()), (Ending::Failed, 1));
    assert!(world.has_recorded("may have had its effect"));

    let mut world =
        World::alone(&[&format!("ticket: {{{ticket}, find: {{url: 'https://hooks.example/t', id_field: 0.id}}}}")]);
    world.outside.mishaps.borrow_mut().push_back(Mishap::Timeout);
    assert_eq!((world.finish(), world.effects().len()), (Ending::Succeeded, 1));
}
