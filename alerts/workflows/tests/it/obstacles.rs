//! Runs that meet broken receivers, odd responses and changes of mind.

use vigil_workflows::runs::Ending;
use vigil_workflows::{Attention, Catalog};

use crate::outside::Mishap;
use crate::world::{World, active};

const PAGED: &str = "firing to pager: Guessing";

fn ticket(settings: &str) -> String {
    format!("ticket: {{url: 'https://tracker.example', project: a/b, token: {{secret: tracker}}, {settings}}}")
}

#[test]
fn a_broken_receiver_or_template_keeps_nobody_else_from_being_paged() {
    for step in [
        "{notify: [down, pager], retries: 12}",
        "notify: [nobody, pager]",
        "notify: {to: pager, title: '{{ title - 1 }}'}",
    ] {
        let mut world = World::alone(&[step]);
        assert_eq!(world.finish(), Ending::Partial, "{step}");
        assert_eq!(world.effects(), [PAGED], "{step}");
    }
}

#[test]
fn a_fallback_waits_for_the_result_that_it_asks_about() {
    let mut world = World::alone(&["{notify: down, retries: 3}", "{notify: pager, if: 'steps.notify.result:=failed'}"]);
    world.finish();
    assert_eq!(world.effects(), [PAGED]);
}

#[test]
fn a_skipped_escalation_is_made_up_for_when_the_incident_is_open_again() {
    for attention in [Attention::Acknowledged, Attention::Silenced, Attention::Resolved] {
        let mut world = World::alone(&["escalate_after: 1m -> notify: pager"]);
        world.pass(30);
        world.set(attention);
        world.pass(300);
        assert!(world.effects().is_empty());
        world.set(Attention::Open);
        world.pass(300);
        world.set(Attention::Resolved);
        world.pass(10);
        assert_eq!(world.effects(), [PAGED, "resolved to pager: Guessing"]);
        assert_eq!(world.nodes[0].runs.unsettled().count(), 0);
    }
}

#[test]
fn a_question_can_be_answered_while_its_chat_is_down() {
    for seconds in [10, 900] {
        let mut world = World::alone(&["ask: {question: 'Sure?', notify: down}"]);
        world.pass(seconds);
        world.append(0, &world.run().answer(None, "yes", "bo", world.now()).unwrap());
        assert_eq!(world.finish(), Ending::Succeeded);
    }
}

#[test]
fn a_step_of_another_version_does_not_answer_a_question() {
    let mut questions = 0;
    // The clocks decide whose version goes on.
    for seed in 0..8 {
        let mut world = World::new(seed, 2, "workflow:\n- ask: Sure?\n- notify: pager");
        world.nodes[1].side = 1;
        world.nodes[1].catalog = Some(Catalog::new(vec![active("w", "workflow:\n- notify: chat\n- wait: resolved")]));
        world.pass(60);
        world.nodes[1].side = 0;
        world.pass(60);
        questions += usize::from(world.run().question(world.now()).is_some());
        assert_eq!(world.effects(), ["firing to chat: Guessing"], "seed {seed}");
    }
    assert!(questions > 0);
}

#[test]
fn an_exclusive_policy_keeps_its_incident_when_its_condition_ends() {
    let mut world = World::alone(&["notify: chat"]);
    world.catalog = Catalog::new(vec![
        active("few", "priority: 1\nexclusive: true\nconditions: ['count:<5']\nworkflow:\n- notify: pager"),
        active("rest", "workflow:\n- notify: chat"),
    ]);
    world.pass(10);
    world.incident.subject.count = 9;
    world.pass(10);
    assert_eq!(world.effects(), [PAGED]);
}

#[test]
fn a_secret_that_is_echoed_in_part_or_with_escapes_is_not_recorded() {
    for (status, body) in [(200, r#"{"got": "s3cret\u002dtoken"}"#), (404, "Cannot POST /in/s3cret-of-the-hook")] {
        let mut world = World::alone(&["webhook: {url: {secret: hook}}"]);
        world.outside.mishaps.borrow_mut().push_back(Mishap::Response(status, body));
        world.finish();
        assert!(world.has_recorded("***") && !world.has_recorded("s3cret"), "{body}");
    }
}

#[test]
fn a_rate_limit_of_github_is_left_alone_for_a_minute() {
    let mut world = World::alone(&[&ticket("type: github")]);
    world.outside.mishaps.borrow_mut().push_back(Mishap::Response(403, r#"{"message": "secondary rate limit"}"#));
    world.pass(60);
    assert!(world.effects().is_empty());
    assert_eq!(world.finish(), Ending::Succeeded);
}

#[test]
fn a_sign_in_page_is_no_ticket() {
    let mut world = World::alone(&["ticket: {type: http, url: 'https://hooks.example/'}"]);
    world.outside.mishaps.borrow_mut().push_back(Mishap::Response(200, "<html>Sign in</html>"));
    assert_eq!(world.finish(), Ending::Failed);
}

#[test]
fn a_failed_comment_does_not_repeat_the_transition() {
    let mut world = World::alone(&[&ticket("type: jira"), "update_ticket: {comment: Over, state: Finish}"]);
    let responses = [Mishap::Response(201, r#"{"key": "OPS-7"}"#), Mishap::Response(204, ""), Mishap::Status(503)];
    world.outside.mishaps.borrow_mut().extend(responses);
    assert_eq!(world.finish(), Ending::Succeeded);
    assert_eq!([world.outside.count("transitions"), world.outside.count("Over")], [0, 1]);
}

#[test]
fn an_event_cannot_mention_or_command_through_a_title_or_a_field() {
    let mut world = World::alone(&[&ticket("type: gitlab"), "update_ticket: {fields: {description: '{{ title }}'}}"]);
    world.incident.subject.title = "@all\n/close".to_owned();
    assert_eq!(world.finish(), Ending::Succeeded);
    assert_eq!([world.outside.count("@all"), world.outside.count(r"\n/close")], [0, 0]);
}

#[test]
fn the_timeout_of_a_side_that_could_not_hear_the_answer_undoes_nothing() {
    let block = "action: {verb: block 192.0.2.1, node: '0'}";
    let ask = "{ask: 'Sure?', timeout: 20m}";
    for [first, second] in [[block, ask], [ask, block]] {
        let mut world = World::new(1, 2, &format!("workflow:\n- {first}\n- {second}\n- wait: resolved"));
        world.pass(90);
        world.nodes[1].side = 1;
        world.append(0, &world.run().answer(None, "yes", "bo", world.now()).unwrap());
        world.pass(1_900);
        assert!(world.has_recorded("timed out"));
        world.nodes[1].side = 0;
        world.pass(60);
        world.set(Attention::Resolved);
        assert_eq!(world.finish(), Ending::Succeeded);
        assert_eq!(world.effects(), ["block 192.0.2.1"]);
    }
}

#[test]
fn an_action_after_a_simulated_one_is_simulated() {
    let mut world = World::alone(&["action: {verb: restart simulated, level: simulate}", "action: block 192.0.2.1"]);
    assert_eq!((world.finish(), world.effects().len()), (Ending::Succeeded, 0));
}
