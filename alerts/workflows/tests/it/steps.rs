//! What the steps do, and in which order.

use expect_test::expect;
use vigil_workflows::runs::{Ending, RunError, StepResult};
use vigil_workflows::{Attention, Catalog, Context, preview};

use crate::outside::Mishap;
use crate::world::{World, active};

const ESCALATION: &str = "escalate_after: 1m -> notify: pagerduty:shop";
const BLOCK: &str = "action: block {{ labels.ip }}";

#[test]
fn an_unattended_incident_escalates_and_its_end_is_passed_on() {
    let mut world = World::alone(&["notify: slack:#shop", ESCALATION]);
    world.pass(59);
    assert_eq!(world.effects(), ["firing to #shop: Guessing"]);
    assert_eq!(world.finish(), Ending::Succeeded);
    world.set(Attention::Resolved);
    world.pass(10);
    assert_eq!(
        world.effects()[1..],
        ["firing to pager: Guessing", "resolved to #shop: Guessing", "resolved to pager: Guessing"]
    );
    assert_eq!(world.nodes[0].runs.unsettled().count(), 0);
}

#[test]
fn an_attended_incident_does_not_escalate() {
    for attention in [Attention::Acknowledged, Attention::Silenced, Attention::Resolved] {
        let mut world = World::alone(&[ESCALATION]);
        world.pass(30);
        world.set(attention);
        assert_eq!((world.finish(), world.effects().len()), (Ending::Succeeded, 0));
    }
}

#[test]
fn no_earlier_step_holds_up_an_escalation() {
    for first in ["notify: down", "notify: nobody", "ask: Sure?", "webhook: https://undeclared.example/"] {
        let mut world = World::alone(&[first, ESCALATION]);
        world.pass(65);
        assert_eq!(world.effects(), ["firing to pager: Guessing"], "{first}");
    }
}

#[test]
fn only_a_yes_in_time_lets_the_run_go_on() {
    for (answer, ending, blocks) in
        [(Some("Yes"), Ending::Succeeded, 1), (Some("no"), Ending::Declined, 0), (None, Ending::Failed, 0)]
    {
        let mut world = World::alone(&["{ask: 'Block it?', timeout: 1m}", BLOCK]);
        world.pass(30);
        assert!(matches!(world.run().answer(None, "maybe", "bo", world.now()), Err(RunError::NoChoice(_))));
        if let Some(answer) = answer {
            world.append(0, &world.run().answer(None, answer, "bo", world.now()).unwrap());
        }
        assert_eq!((world.finish(), world.outside.count("block")), (ending, blocks));
        assert_eq!(world.run().answer(None, "yes", "bo", world.now()), Err(RunError::NoQuestion));
    }
}

#[test]
fn a_failure_reverts_the_actions_in_reverse_order() {
    let failing = "{webhook: 'https://hooks.example/', retries: 1}";
    let mut world = World::alone(&[BLOCK, "action: disable_user {{ labels.user }}", failing, "notify: chat"]);
    world.outside.mishaps.borrow_mut().extend([Mishap::Status(503); 2]);
    assert_eq!(world.finish(), Ending::Failed);
    assert_eq!(world.effects(), ["block 203.0.113.7", "disable_user ana", "revert ana", "revert 203.0.113.7"]);
}

#[test]
fn deactivating_a_workflow_withdraws_only_the_action_that_still_waits() {
    let mut world = World::alone(&[BLOCK, "action: restart unapproved", "notify: chat"]);
    world.pass(20);
    world.catalog = Catalog::new(Vec::new());
    assert_eq!(world.finish(), Ending::Cancelled);
    assert_eq!(world.effects(), ["block 203.0.113.7", "restart unapproved", "revert unapproved"]);
}

#[test]
fn later_steps_see_the_result_of_a_query_and_a_dry_run_sends_nothing() {
    let mut world = World::alone(&[
        "query: 'user:={{ labels.user }} | stats count() as hits'",
        "{notify: chat, if: 'steps.query.value:>100'}",
        "{webhook: {url: 'https://hooks.example/', body: {n: '{{ steps.query.value }}'}}, if: 'steps.query.value:>9'}",
    ]);
    let context = Context { subject: world.incident.subject.clone(), ..Context::default() };
    let reports = preview(&world.catalog.active()[0], context, &world.routing, &world.outside, world.now());
    assert_eq!(reports[1].result, StepResult::Skipped);
    assert_eq!(reports[2].summary, "would send POST https://hooks.example/\n{\"n\":12}");
    world.finish();
    assert_eq!(world.effects(), [r#"POST https://hooks.example/ {"n":12}"#]);
}

#[test]
fn a_secret_goes_only_to_its_hosts_and_into_no_record() {
    for (url, ending) in [
        ("https://tracker.example", Ending::Succeeded),
        ("http://tracker.example", Ending::Failed),
        ("https://hooks.example", Ending::Failed),
    ] {
        let mut world = World::alone(&[&format!("webhook: {{url: '{url}', token: {{secret: tracker}}}}")]);
        assert_eq!(world.finish(), ending);
        assert_eq!(world.has_recorded("Bearer ***"), ending == Ending::Succeeded);
        assert!(!world.has_recorded("s3cret"));
    }
}

#[test]
fn an_exclusive_policy_keeps_lower_ones_from_running() {
    let mut world = World::alone(&["notify: chat"]);
    world.incident.opened_by = Some("own".to_owned());
    let policy = |id, settings| active(id, &format!("{settings}\nworkflow:\n- notify: {{to: chat, title: {id}}}"));
    world.catalog = Catalog::new(vec![
        policy("low", "priority: 1"),
        policy("exclusive", "priority: 5\nexclusive: true\nconditions: ['host:web*']"),
        policy("own", "conditions: [{type: metric_threshold, metric: errors, threshold: 1}]"),
        policy("high", "priority: 7"),
        policy("other", "priority: 9\nexclusive: true\nconditions: ['user:=bo']"),
    ]);
    world.pass(10);
    assert_eq!(world.effects(), ["firing to chat: high", "firing to chat: exclusive", "firing to chat: own"]);
}

#[test]
fn each_tracker_gets_its_own_requests() {
    let mut requests = Vec::new();
    for tracker in ["jira, project: OPS", "github, project: acme/shop", "gitlab, project: acme/shop"] {
        let ticket = format!(
            "ticket: {{type: {tracker}, url: 'https://tracker.example', token: {{secret: tracker}}, text: Hi}}"
        );
        let mut world = World::alone(&[&ticket, "wait: resolved", "update_ticket: {comment: Over, state: closed}"]);
        world.pass(20);
        assert_eq!(world.effects().len(), 1);
        world.set(Attention::Resolved);
        assert_eq!(world.finish(), Ending::Succeeded);
        requests.extend(world.effects());
    }
    expect![[r#"
        POST https://tracker.example/rest/api/2/issue {"fields":{"description":"Hi\n\nReference: vigil-taxms7kfc4j55p55wcbyiw3ize","issuetype":{"name":"Task"},"labels":["vigil-taxms7kfc4j55p55wcbyiw3ize"],"project":{"key":"OPS"},"summary":"Guessing"}}
        POST https://tracker.example/rest/api/2/issue/OPS-7/transitions {"transition":{"id":"31"}}
        POST https://tracker.example/rest/api/2/issue/OPS-7/comment {"body":"Over\n\nReference: vigil-rdzgyimpbz5wirwzrmo4zr3csm"}
        POST https://tracker.example/repos/acme/shop/issues {"body":"Hi\n\nReference: vigil-taxms7kfc4j55p55wcbyiw3ize","labels":[],"title":"Guessing"}
        PATCH https://tracker.example/repos/acme/shop/issues/7 {"state":"closed"}
        POST https://tracker.example/repos/acme/shop/issues/7/comments {"body":"Over\n\nReference: vigil-rdzgyimpbz5wirwzrmo4zr3csm"}
        POST https://tracker.example/api/v4/projects/acme%2Fshop/issues {"description":"Hi\n\nReference: vigil-taxms7kfc4j55p55wcbyiw3ize","labels":"","title":"Guessing"}
        PUT https://tracker.example/api/v4/projects/acme%2Fshop/issues/7 {"state_event":"close"}
        POST https://tracker.example/api/v4/projects/acme%2Fshop/issues/7/notes {"body":"Over\n\nReference: vigil-rdzgyimpbz5wirwzrmo4zr3csm"}"#]].assert_eq(&requests.join("\n"));
}
