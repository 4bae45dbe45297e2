//! What a workflow does about an incident that goes on, reopens or is over at once.

use vigil_actions::Level;
use vigil_workflows::Attention;
use vigil_workflows::runs::Ending;

use crate::world::{World, active};

const BLOCK: &str = "action: {verb: block, target: '{{ labels.ip }}', node: a}";
const TICKET: &str = "ticket: {type: gitlab, url: 'https://tracker.example', project: a/b, token: {secret: tracker}}";

fn with_steps(seed: u64, steps: &[&str]) -> World {
    World::new(seed, 1 + seed as u8 % 3, &format!("workflow:\n- {}", steps.join("\n- ")))
}

#[test]
fn evidence_after_a_block_has_lapsed_repeats_only_the_block() {
    for seed in 0..9 {
        let mut world = with_steps(seed, &[TICKET, BLOCK, "notify: chat", "wait: resolved"]);
        world.pass(120);
        for blocks in 1..4 {
            world.lapse = Some(world.now());
            world.pass(30);
            assert_eq!(world.outside.count("block"), blocks, "seed {seed}");
            world.incident.subject.to = world.now().millis();
            world.pass(90);
        }
        assert_eq!(["block", "POST", "firing"].map(|effect| world.outside.count(effect)), [4, 1, 1], "seed {seed}");
    }
}

#[test]
fn a_repetition_does_not_pass_a_wait_that_is_not_over() {
    let mut world = with_steps(0, &[BLOCK, "wait: acknowledged", BLOCK]);
    world.pass(120);
    world.lapse = Some(world.now());
    world.pass(30);
    world.incident.subject.to = world.now().millis();
    world.pass(90);
    assert_eq!(world.outside.count("block"), 2);
}

#[test]
fn a_block_whose_condition_comes_to_hold_later_is_requested_then() {
    let mut world =
        with_steps(0, &["query: '* | stats count()'", &format!("{{{BLOCK}, if: 'steps.query.value:>100'}}")]);
    for (extra_hits, blocks) in [(0, 0), (200, 1)] {
        world.pass(400);
        world.outside.extra_hits = extra_hits;
        world.incident.subject.to = world.now().millis();
        world.pass(30);
        assert_eq!(world.outside.count("block"), blocks);
    }
}

#[test]
fn the_evidence_of_a_restricted_member_blocks_nobody_without_approval() {
    for (is_restricted, level) in [(false, Level::Automatic), (true, Level::Approve)] {
        let mut world = World::alone(&[&BLOCK.replace("node: a", "node: a, level: automatic")]);
        world.outside.has_restricted_author = is_restricted;
        world.pass(30);
        assert_eq!(world.outside.level.get(), Some(level));
    }
}

#[test]
fn a_reopened_incident_gets_a_new_ticket_only_if_the_last_was_closed() {
    for seed in 0..9 {
        let mut world = with_steps(seed, &[TICKET, "wait: resolved", "update_ticket: {state: closed}"]);
        world.pass(60);
        for (resolved_for, tickets) in [(60, 2), (0, 2), (60, 3)] {
            world.set(Attention::Resolved);
            world.incident.subject.last_resolved = Some(world.now().millis());
            world.pass(resolved_for);
            world.set(Attention::Open);
            world.pass(60);
            assert_eq!(world.outside.count("POST"), tickets, "seed {seed}");
        }
    }
}

#[test]
fn an_incident_that_is_over_before_anybodys_turn_has_its_run() {
    let mut world = World::alone(&["notify: pager"]);
    world.set(Attention::Resolved);
    world.pass(10);
    assert!(world.effects().is_empty());
    world.incident.has_slipped_by = true;
    world.pass(10);
    assert_eq!(world.effects(), ["firing to pager: Guessing (already over)", "resolved to pager: Guessing"]);
}

#[test]
fn a_notification_outlasts_a_long_outage_unless_the_author_has_planned_for_its_failure() {
    assert_eq!(World::alone(&["if_unattended_after: 1s -> notify: down"]).finish(), Ending::Succeeded);
    assert_eq!(World::alone(&["{notify: down, retries: 12}"]).finish(), Ending::Partial);
    assert_eq!(
        World::alone(&["notify: down", "{notify: chat, if: 'steps.notify.result:=failed'}"]).finish(),
        Ending::Partial
    );
}

#[test]
fn a_block_that_depends_on_a_tracker_gets_a_warning() {
    let optional = format!("{{{TICKET}, on_failure: continue}}");
    for (first, second, warnings) in [(BLOCK, TICKET, 1), (&optional, BLOCK, 1), (BLOCK, &optional, 0)] {
        assert_eq!(active("w", &format!("workflow:\n- {first}\n- {second}")).workflow.weak_points().len(), warnings);
    }
}
