//! Levels, approvals, the rate limit and rollback.

use vigil_actions::limits::HISTORY_MAX;
use vigil_actions::protocol::{Call, EndCause, Reply};
use vigil_actions::{Level, Plan, Request};

use crate::rig::{Rig, request, settings, signed};

const BLOCK: &str = "block 192.0.2.7";

#[test]
fn the_lower_of_the_two_levels_applies() {
    let outcomes = ["NotAllowed", "Observed", "Simulated", "Level", "active"];
    for host in Level::ALL {
        for level in Level::ALL {
            let mut rig = Rig::new(settings(host.name(), ""));
            let plan = rig.plan(Request { level, ..request("a", BLOCK, 60) }).unwrap();
            assert_eq!(rig.submit(&plan, ""), outcomes[host.min(level) as usize]);
            rig.submit(&plan, "ab");
            assert_eq!(rig.machine().changes.is_empty(), host.min(level) < Level::Approve);
        }
    }
}

#[test]
fn a_plan_that_the_executor_did_not_make_is_refused_even_with_signatures() {
    let mut rig = Rig::new(settings("approve", ""));
    let plan = rig.plan(request("a", BLOCK, 60)).unwrap();
    let edits: [fn(&mut Plan); 6] = [
        |plan| plan.level = Level::Automatic,
        |plan| plan.approvals_required = 0,
        |plan| plan.approvers.push("rita".to_owned()),
        |plan| plan.effects.clear(),
        |plan| plan.request.seconds = Some(61),
        |plan| plan.host.push('0'),
    ];
    for edit in edits {
        let mut edited = plan.clone();
        edit(&mut edited);
        assert_eq!(rig.submit(&edited, "abc"), "Changed");
    }
    assert_eq!(rig.submit(&Plan { expires_tick: u64::MAX, ..plan.clone() }, "ab"), "Expired");
    assert_eq!(rig.submit(&plan, "ab"), "active");
}

#[test]
fn approvals_survive_a_restart_but_not_their_expiry_or_the_loss_of_the_journal() {
    let mut rig = Rig::new(settings("approve", ""));
    let [early, late] = ["a", "b"].map(|id| rig.plan(request(id, BLOCK, 60)).unwrap());
    rig.wait(899);
    rig.restart();
    assert_eq!(rig.submit(&early, "ab"), "active");
    rig.wait(2);
    rig.machine().clock.wall_ms -= 600_000;
    assert_eq!(rig.submit(&late, "ab"), "Expired");
    rig.machine().disk.clear();
    rig.restart();
    assert_eq!(rig.submit(&early, "ab"), "Changed");
}

#[test]
fn used_approvals_stay_used_when_the_journal_forgets() {
    let mut rig = Rig::new(settings("automatic", "rate_limit: {actions: 100000}"));
    let plan = rig.plan(request("first", BLOCK, 60)).unwrap();
    rig.submit(&plan, "ab");
    assert!(matches!(rig.revert(&["first"], EndCause::Failure), Reply::Refused(_)));
    rig.revert(&["first"], EndCause::Rollback);
    for batch in 0..HISTORY_MAX / 1_000 {
        let copy = |n| Plan { request: request(&format!("{batch}-{n}"), BLOCK, 60), ..plan.clone() };
        rig.submit_all((0..1_000).map(|n| signed(&copy(n), "")).collect());
    }
    rig.wait(60);
    assert_eq!(rig.submit(&plan, "ab"), "reverted");
    rig.wait(3_601);
    assert_eq!(rig.executor.receipt("first"), None);
    rig.machine().clock.wall_ms = 0;
    assert_eq!(rig.submit(&plan, "ab"), "Expired");
}

#[test]
fn the_rate_limit_falls_back_to_approval_and_outlasts_restarts_and_clock_steps() {
    let mut rig = Rig::new(settings("automatic", "rate_limit: {actions: 2, per: 10m}"));
    let batch = ["a", "b", "c"].map(|id| signed(&rig.plan(request(id, BLOCK, 60)).unwrap(), "a"));
    assert_eq!(rig.submit_all(batch.to_vec()), ["active", "active", "RateLimit"]);
    rig.machine().clock.wall_ms += 86_400_000;
    rig.restart();
    assert_eq!(rig.act("c", BLOCK, ""), "RateLimit");
    assert_eq!(rig.act("c", BLOCK, "ab"), "active");
    rig.wait(600);
    assert_eq!(rig.act("d", BLOCK, ""), "active");
}

#[test]
fn a_stop_outlasts_a_restart_and_lets_actions_expire() {
    let mut rig = Rig::new(settings("automatic", ""));
    rig.act("a", "disable_user eve", "");
    rig.call(Call::Stop);
    rig.restart();
    assert_eq!(rig.act("b", BLOCK, "abc"), "Stopped");
    rig.wait(60);
    assert_eq!(rig.in_force(), "");
    rig.call(Call::Resume);
    assert_eq!(rig.act("b", BLOCK, ""), "active");
}

#[test]
fn a_failed_action_is_undone_and_a_rollback_goes_in_reverse_order() {
    let mut rig = Rig::new(settings("automatic", ""));
    rig.machine().failing.insert(request("", BLOCK, 1).action);
    for user in ["b", "c", "a"] {
        rig.act(user, &format!("disable_user {user}"), "");
    }
    assert_eq!(rig.act("last", BLOCK, ""), "failed");
    rig.revert(&["a", "b", "c"], EndCause::Rollback);
    assert_eq!(
        rig.machine().changes[4..],
        ["-block 192.0.2.7", "-disable_user a", "-disable_user c", "-disable_user b"]
    );
    rig.machine().failing.clear();
    assert_eq!(rig.act("last", BLOCK, ""), "active");
}

#[test]
fn wide_long_and_listed_targets_are_refused() {
    let mut rig = Rig::new(settings("automatic", ""));
    assert!(rig.act("a", "block 10.0.0.0/8", "ab").contains("wider than /16"));
    assert!(rig.plan(request("a", BLOCK, u64::MAX)).unwrap_err().message.contains("at most 168h"));
    for domain in ["shop.example", "corp.shop.example", "www.corp.shop.example"] {
        assert!(rig.act("a", &format!("block_domain {domain}"), "ab").contains("allowlist"));
    }
    assert_eq!(rig.act("a", "block_domain xcorp.shop.example", ""), "active");
    assert_eq!(rig.act("a", BLOCK, ""), "Invalid");
}

#[test]
fn neither_the_bearer_nor_the_owner_of_the_requesting_token_can_approve() {
    let mut rig = Rig::new(settings("approve", ""));
    let plan = rig.plan(Request { requester: "Ana (rita)".to_owned(), ..request("a", BLOCK, 60) }).unwrap();
    assert_eq!(rig.submit(&plan, "arb"), "Level");
    assert_eq!(rig.submit(&plan, "bc"), "active");
}

#[test]
fn the_name_of_a_peer_cannot_be_blocked() {
    let mut rig = Rig::new(settings("automatic", ""));
    rig.context.peer_names.push("logs.branch.example".to_owned());
    assert!(rig.act("a", "block_domain branch.example", "ab").contains("a peer of this node"));
    assert_eq!(rig.act("a", "block_domain ads.branch.example", ""), "active");
}
