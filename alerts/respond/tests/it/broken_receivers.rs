//! Verifies that a page arrives another way, or later, if its receiver fails.

use serde_json::json;
use vigil_model::IncidentId;
use vigil_respond::channel::{Author, Intent, Receipt, Reply, Subject};
use vigil_respond::{
    ActionKind, Case, Decision, Dispatch, EndReason, Ending, Envelope, MessageKind, Notice, Outcome, REFUSED_RULE,
    Settings, Silence, Status,
};

use crate::escalation::{add_dora, begin, chain, chain_starting_with, pages_until, with_policy};
use crate::support::{START, after, case, one_receiver, settings};
use crate::world::{Plan, World};

const HOOK: &str = "webhook: 'http://a/'";
const SMS: &str = "sms: {account: a, token: t, from: v, to: '+15555550101'}";

fn with_spare(ops: &str) -> Settings {
    settings(&format!("{{receivers: {{ops: {{{ops}}}, spare: {{{HOOK}}}}}, route: {{receiver: ops}}}}"))
}

fn unavailable() -> Outcome {
    Outcome::Failed(None, "answered 503".to_owned())
}

/// Lists what has arrived about the incidents of a rule.
fn messages(world: &World, rule: &str) -> Vec<String> {
    let about = world.deliveries.iter().filter(|sent| sent.notice.rule == rule);
    about.map(|sent| format!("{} to {}", sent.notice.status, sent.receiver)).collect()
}

fn end(world: &mut World) {
    world.see(0, Case { ending: Ending::ended(world.now, EndReason::Recovered), ..case("r", "web", START, world.now) });
}

#[test]
fn the_fallback_takes_over_within_minutes_and_also_learns_of_the_end() {
    for (nodes, outcome) in [(1, unavailable()), (3, unavailable()), (3, Outcome::Failed(Some(600_000), String::new()))]
    {
        let settings = with_spare(&format!("{HOOK}, fallback: spare"));
        let (mut world, _) = begin(Plan { broken: Some(("ops", outcome)), ..Plan::new(nodes, settings) });
        world.run_to(240);
        assert_eq!(messages(&world, "r"), ["firing to spare"], "{nodes} nodes");
        assert_eq!(messages(&world, "vigil.receiver.down"), ["firing to spare"], "{nodes} nodes");
        world.plan.broken = None;
        world.rest_to(3_000);
        end(&mut world);
        world.run_to(3_060);
        assert_eq!(messages(&world, "r"), ["firing to spare", "resolved to spare"], "{nodes} nodes");
    }
}

#[test]
fn without_a_fallback_another_receiver_learns_only_that_paging_is_broken() {
    let (mut world, _) = begin(Plan { broken: Some(("ops", unavailable())), ..Plan::new(2, with_spare(HOOK)) });
    world.run_to(600);
    world.plan.broken = None;
    world.run_to(700);
    assert_eq!(messages(&world, "r"), ["firing to ops"]);
    assert_eq!(messages(&world, "vigil.receiver.down"), ["firing to spare", "resolved to spare"]);
}

#[test]
fn an_outage_that_has_ended_meanwhile_is_told_once() {
    for (settings, channel) in [(one_receiver(), "ops"), (with_policy(&chain()), "ana")] {
        let (mut world, _) = begin(Plan { broken: Some((channel, unavailable())), ..Plan::new(2, settings) });
        world.run_to(30);
        end(&mut world);
        world.run_to(17 * 60);
        world.plan.broken = None;
        world.run_to(18 * 60);
        let told = [format!("firing to {channel}"), format!("resolved to {channel}")];
        assert_eq!(messages(&world, "r"), told);
        assert!(world.deliveries.iter().any(|sent| sent.notice.title == "r holds (already over)"));
        world.kill(0);
        world.start(0);
        world.rest_to(20_000);
        assert_eq!(messages(&world, "r"), told);
    }
}

#[test]
fn it_is_not_told_if_somebody_has_dealt_with_it() {
    let silence =
        Silence { tests: vec!["host=web".parse().unwrap()], from: START, until: after(60), runs_workflows: false };
    let id = case("r", "web", START, START).episode.id;
    for kind in [ActionKind::Incident(id, Decision::Acknowledge(None)), ActionKind::Silence(silence)] {
        let (mut world, _) = begin(Plan { broken: Some(("ops", unavailable())), ..Plan::new(1, one_receiver()) });
        world.run_to(30);
        world.act(0, kind);
        end(&mut world);
        world.run_to(90);
        world.plan.broken = None;
        world.kill(0);
        world.start(0);
        world.run_to(300);
        assert!(world.deliveries.is_empty());
    }
}

#[test]
fn only_a_failed_job_is_told_if_it_recovers_before_anybodys_turn() {
    let mut by_policy = with_policy(&chain());
    by_policy.routes[1].tests.clear();
    for settings in [one_receiver(), by_policy] {
        for (kind, count) in [("heartbeat", 2), ("http", 0)] {
            let mut world = World::new(1, Plan::new(3, settings.clone()));
            let mut case = case("check:job/down", "web", START, START);
            case.labels.insert("type".to_owned(), kind.to_owned());
            let details = vigil_respond::alerts::AlertDetails { labels: case.labels.clone(), ..Default::default() };
            case.alert = Some(details.into());
            case.ending = Ending::ended(START, EndReason::Recovered);
            world.see(0, case);
            world.run_to(400);
            assert_eq!(world.deliveries.len(), count, "{kind}");
        }
    }
}

#[test]
fn one_member_with_a_stale_secret_skips_no_step() {
    for stale in 0..3 {
        let broken = Some(("ana", Outcome::Refused("answered 401".to_owned())));
        let (mut world, _) = begin(Plan { broken, broken_for: Some(stale), ..Plan::new(3, with_policy(&chain())) });
        assert_eq!(pages_until(&mut world, 100), "ana@0 ben@1", "node {stale}");
    }
}

fn report(handle: &str) -> Reply {
    let subject = Subject::Handle(handle.to_owned());
    Reply { subject, intent: Intent::ReportFailure, author: Author::Service, note: handle.to_owned(), made_at: None }
}

/// Answers the questions that are due, and returns their number.
fn answer(world: &mut World, receipt: fn(Reply) -> Receipt) -> usize {
    let mut count = 0;
    world.run(0, |notifier, now, effects| {
        for inquiry in notifier.take_due_inquiries(now) {
            notifier.apply_receipt(&inquiry, &receipt(report(&inquiry.handle)), now, effects);
            count += 1;
        }
    });
    count
}

fn with_handles(settings: Settings) -> (World, IncidentId) {
    begin(Plan { answer: |now| Outcome::Delivered(now.to_string()), ..Plan::new(1, settings) })
}

#[test]
fn a_text_message_is_only_accepted_until_the_provider_knows_more() {
    let delivered: fn(Reply) -> Receipt = |_| Receipt::Delivered;
    for (receipt, word, count) in [(delivered, "ops was notified", 1), (Receipt::Lost, "spare was notified", 2)] {
        let (mut world, id) = with_handles(with_spare(&format!("{SMS}, fallback: spare")));
        let why = |world: &World| world.notifier(0).why(&id, world.now).join("\n");
        world.run_to(10);
        assert!(why(&world).contains("ops has accepted"), "{}", why(&world));
        world.kill(0);
        world.start(0);
        world.run_to(20);
        assert_eq!(answer(&mut world, receipt), 1);
        world.run_to(400);
        assert!(why(&world).contains(word), "{}", why(&world));
        assert_eq!(messages(&world, "r").len(), count);
    }
}

#[test]
fn a_step_whose_only_page_is_lost_is_left_at_once() {
    let mut settings = with_policy(&chain());
    settings.receivers.insert("ana".to_owned(), with_spare(SMS).receivers["ops"].clone());
    let (mut world, _) = with_handles(settings);
    world.run_to(10);
    answer(&mut world, Receipt::Lost);
    assert_eq!(pages_until(&mut world, 50), "ana@0 ben@0");
}

#[test]
fn a_lost_page_of_a_policy_goes_to_the_fallback() {
    let mut settings = with_policy(&chain());
    let other = with_spare(&format!("{SMS}, fallback: spare"));
    settings.receivers.insert("ana".to_owned(), other.receivers["ops"].clone());
    settings.receivers.insert("spare".to_owned(), other.receivers["spare"].clone());
    settings.names.insert("spare".to_owned(), other.names["spare"].clone());
    let (mut world, _) = with_handles(settings);
    world.run_to(10);
    answer(&mut world, Receipt::Lost);
    let pages = pages_until(&mut world, 200);
    assert_eq!(pages.matches("spare@").count(), 1, "{pages}");
}

#[test]
fn a_message_of_no_route_has_the_same_fallback_pace_and_incident() {
    let mut world = World::new(1, Plan::new(1, with_spare(&format!("{SMS}, fallback: spare"))));
    let envelope = Envelope::new("report", "ops", MessageKind::Page);
    for (second, settled) in [(0, Some(unavailable())), (100, Some(unavailable())), (200, None)] {
        world.run_to(second);
        world.run(0, |notifier, now, effects| {
            assert_eq!(notifier.dispatch(&envelope, now), Dispatch::Via("ops".to_owned()));
            assert_eq!(notifier.settle(&envelope, Notice::default(), "ops", unavailable(), now, effects), settled);
        });
    }
    world.run(0, |notifier, now, _| {
        assert_eq!(notifier.dispatch(&envelope, now), Dispatch::Via("spare".to_owned()));
        let mut burst =
            (0..10).map(|number| notifier.dispatch(&Envelope::new(&number.to_string(), "ops", MessageKind::Page), now));
        assert!(burst.any(|dispatch| matches!(dispatch, Dispatch::Wait(_))));
    });
    world.run_to(260);
    assert!(
        world
            .deliveries
            .iter()
            .any(|sent| sent.notice.title == "Receiver ops is down" && sent.notice.status == Status::Firing)
    );
}

#[test]
fn a_text_message_that_stays_queued_goes_to_the_fallback() {
    let (mut world, _) = with_handles(with_spare(&format!("{SMS}, fallback: spare")));
    for (second, count) in [(60, 1), (200, 2)] {
        world.run_to(second);
        assert_eq!(answer(&mut world, Receipt::Queued), 1);
        world.run_to(second + 60);
        assert_eq!(messages(&world, "r").len(), count);
    }
}

#[test]
fn a_lost_message_is_offered_to_each_fallback_once() {
    let receivers = format!("{{ops: {{{SMS}, fallback: spare}}, spare: {{{SMS}, fallback: ops}}}}");
    let mut world = World::new(1, Plan::new(1, settings(&format!("{{receivers: {receivers}}}"))));
    let mut next = Some(Envelope::new("report", "ops", MessageKind::Page));
    for via in ["ops", "spare"] {
        let envelope = next.take().expect("it is sent again");
        world.run(0, |notifier, now, effects| {
            assert_eq!(notifier.dispatch(&envelope, now), Dispatch::Via(via.to_owned()));
            notifier.settle(&envelope, Notice::default(), via, Outcome::Delivered("SM1".to_owned()), now, effects);
            let inquiry = notifier.take_due_inquiries(now.plus_millis(10_000)).pop().expect("the provider is asked");
            next = notifier.apply_receipt(&inquiry, &Receipt::Lost(report("SM1")), now, effects).map(|it| it.envelope);
        });
    }
    assert!(next.is_none());
}

/// Returns the channel of the attempt at a message that follows one with this outcome, in a cluster of three.
fn channel_after(outcome: Outcome, settings: Settings, channel: &str, kind: MessageKind) -> Dispatch {
    let mut world = World::new(1, Plan::new(3, settings));
    let envelope = Envelope::new("report", channel, kind);
    let mut next = None;
    world.run(0, |notifier, now, effects| {
        for at in [now, now.plus_millis(200_000)] {
            notifier.settle(&envelope, Notice::default(), channel, outcome.clone(), at, effects);
        }
        next = Some(notifier.dispatch(&envelope, now.plus_millis(210_000)));
    });
    next.expect("the node runs")
}

#[test]
fn a_paging_service_stands_in_only_for_pages_and_gets_its_resolutions_itself() {
    let text = format!("receivers: {{chat: {{{HOOK}, fallback: pager}}, pager: {{pagerduty: key, fallback: chat}}}}");
    for (channel, kind, expected) in [
        ("chat", MessageKind::Page, "pager"),
        ("chat", MessageKind::Information, "chat"),
        ("pager", MessageKind::Page, "chat"),
        ("pager", MessageKind::Resolution, "pager"),
    ] {
        let next = channel_after(unavailable(), settings(&text), channel, kind);
        assert_eq!(next, Dispatch::Via(expected.to_owned()), "{kind:?} to {channel}");
    }
}

#[test]
fn a_question_takes_the_next_contact_method_or_the_first_step_of_a_policy() {
    let mut settings = with_policy(&chain());
    settings.routes[1].tests.clear();
    add_dora(&mut settings, &json!(null));
    assert!(settings.channels_to_ask(&["nobody".to_owned()], "approval", START).contains("ana"));
    let methods = settings.people.find("dora").expect("she exists").channels();
    let next = channel_after(unavailable(), settings, &methods[0], MessageKind::Question);
    assert_eq!(next, Dispatch::Via(methods[1].clone()));
}

#[test]
fn quiet_hours_are_named_as_a_mute_and_pass_the_page_on() {
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &json!({"from": "00:00", "to": "24:00"}));
    let (mut world, id) = begin(Plan::new(1, settings));
    assert_eq!(pages_until(&mut world, 30), "ben@0");
    assert!(world.notifier(0).why(&id, world.now).join("\n").contains("Muted now by quiet hours (Dora)"));
    assert!(world.notifier(0).standing_mutes(world.now).iter().any(|mute| mute.name == "Dora" && mute.is_active));
}

#[test]
fn a_refusal_is_reported_once_and_ends_when_the_receiver_accepts_again() {
    let refusal = Outcome::Refused("answered 400".to_owned());
    let settings = with_spare(&format!("{HOOK}, fallback: spare"));
    let (mut world, _) = begin(Plan { broken: Some(("ops", refusal)), ..Plan::new(3, settings) });
    world.run_to(900);
    assert_eq!(messages(&world, REFUSED_RULE), ["firing to spare"]);
    world.plan.broken = None;
    world.rest_to(5 * 3_600);
    world.see(0, case("disk", "db", world.now, world.now));
    world.run_to(5 * 3_600 + 900);
    assert_eq!(messages(&world, REFUSED_RULE).last().map(String::as_str), Some("resolved to spare"));
}

#[test]
fn after_giving_up_a_receiver_is_tried_again_when_a_reminder_would_be_due() {
    let route = "{receiver: ops, repeat_interval: 1h}";
    let settings = settings(&format!("{{receivers: {{ops: {{{HOOK}}}}}, route: {route}, give_up_after: 20m}}"));
    let (mut world, _) = begin(Plan { broken: Some(("ops", unavailable())), ..Plan::new(1, settings) });
    world.run_to(30 * 60);
    world.plan.broken = None;
    world.run_to(70 * 60);
    assert!(messages(&world, "r").is_empty(), "it is not tried all the time");
    world.run_to(85 * 60);
    assert_eq!(messages(&world, "r"), ["firing to ops"]);
}

#[test]
fn a_page_of_a_policy_is_tried_again_after_giving_up() {
    let (mut world, _) = begin(Plan { broken: Some(("ana", unavailable())), ..Plan::new(1, with_policy(&chain())) });
    world.rest_to(6 * 3_600);
    world.plan.broken = None;
    world.rest_to(10 * 3_600);
    assert!(messages(&world, "r").contains(&"firing to ana".to_owned()));
}
