//! Verifies whom a policy pages and when, on simulated nodes.

use std::sync::Arc;

use serde_json::{Value, json};
use vigil_model::{IncidentId, NoticeId, Severity, TopicId};
use vigil_oncall::Schedule;
use vigil_respond::escalation::{Link, Policy};
use vigil_respond::people::{Contacts, People, Person};
use vigil_respond::{ActionKind, Decision, Failure, Outcome, Settings, Status};

use crate::support::{START, after, case, settings};
use crate::world::{Plan, World};

/// Those whom [`chain`] pages, in order.
pub(crate) const CHAIN: [&str; 4] = ["ana", "ben", "cy", "ops"];

/// Three steps of a minute each, and a last resort.
pub(crate) fn chain() -> Value {
    let steps: Vec<_> = CHAIN[..3].iter().map(|name| json!({"person": name, "escalate_after": "1m"})).collect();
    json!({"steps": steps, "last_resort": {"receiver": "ops"}})
}

/// Routes the incidents of rule `r` to a policy, and all others to nobody.
pub(crate) fn with_policy(policy: &Value) -> Settings {
    let receivers = CHAIN.map(|name| format!("{name}: {{webhook: 'http://hook.invalid/'}}")).join(", ");
    let route = "{group_wait: 0s, group_by: incident, routes: [{match: rule=r, policy: p}]}";
    let mut settings = settings(&format!("receivers: {{{receivers}}}\nroute: {route}"));
    let mut people = People::default();
    for name in CHAIN {
        people.insert(Person::with_channels(name, name, vec![name.to_owned()]));
    }
    people.insert_group("team", vec!["ben".to_owned(), "cy".to_owned()]);
    settings.people = Arc::new(people);
    settings.policies.insert("p".to_owned(), Policy::from_json(policy).expect("a policy"));
    settings
}

pub(crate) fn chain_starting_with(first: Value) -> Settings {
    let mut policy = chain();
    policy["steps"][0] = first;
    with_policy(&policy)
}

pub(crate) fn add_schedule(settings: &mut Settings, layers: &Value) {
    let schedule = Schedule::from_json(&json!({"zone": "UTC", "layers": layers})).expect("a schedule");
    settings.schedules.insert("s".to_owned(), Arc::new(schedule));
}

/// Adds the user Dora, who gets a text message and two minutes later a call.
pub(crate) fn add_dora(settings: &mut Settings, quiet_hours: &Value) {
    let methods = ["sms", "voice"].map(|via| json!({"via": via, "address": "+15550100"}));
    let (node, mut faults) = vigil_yaml::read(&json!({"methods": methods, "quiet_hours": quiet_hours}).to_string());
    let contacts = Contacts::read(&node.expect("a text"), &mut faults);
    assert_eq!(faults, []);
    let dora = Person::with_contacts("7", "Dora", contacts);
    for channel in dora.channels() {
        settings.receivers.insert(channel, settings.receivers["ops"].clone());
    }
    Arc::make_mut(&mut settings.people).insert(dora);
}

pub(crate) fn begin(plan: Plan) -> (World, IncidentId) {
    let mut world = World::new(1, plan);
    let case = case("r", "web", START, START);
    let id = case.episode.id;
    world.see(0, case);
    (world, id)
}

/// Lists the pages until `seconds`, each with the minute in which it arrived.
pub(crate) fn pages_until(world: &mut World, seconds: i64) -> String {
    world.run_to(seconds);
    let firing = world.deliveries.iter().filter(|delivery| delivery.notice.status == Status::Firing);
    let mut pages: Vec<_> = firing.map(|page| ((page.at.0 - START.0) / 60_000_000_000, &page.receiver)).collect();
    pages.sort();
    pages.iter().map(|(minute, to)| format!("{to}@{minute}")).collect::<Vec<_>>().join(" ")
}

fn decide_at(world: &mut World, seconds: i64, id: IncidentId, decision: Decision) {
    world.run_to(seconds);
    world.act(1, ActionKind::Incident(id, decision));
}

fn gap_titles(world: &World) -> Vec<String> {
    let cases = world.notifier(0).memory().cases().filter(|case| case.episode.rule == "vigil.escalation.gap");
    cases.map(|case| case.episode.title.clone()).collect()
}

#[test]
fn the_pages_are_those_of_the_preview_across_a_handover() {
    let steps = json!([{"schedule": "s", "escalate_after": "2m"}, {"group": "team", "escalate_after": "1m"}]);
    let mut settings = with_policy(&json!({"steps": steps, "repeat": 1, "last_resort": {"receiver": "ops"}}));
    let layers = [("2020-01-01T00:00", "ana"), ("2026-12-18T12:01", "ben")];
    add_schedule(&mut settings, &json!(layers.map(|(start, name)| json!({"start": start, "people": [name]}))));
    let preview = settings.preview(&settings.policies["p"], Severity::High, START);
    let (mut world, _) = begin(Plan::new(3, settings));
    assert_eq!(pages_until(&mut world, 500), "ana@0 ben@2 cy@2 ben@3 ben@5 cy@5 ops@6");
    assert_eq!(preview.iter().map(|plan| plan.pages.len()).sum::<usize>(), world.deliveries.len());
    for plan in &preview {
        let on_time = plan.at..plan.at.plus_millis(2_000);
        for page in &plan.pages {
            let mut sent = world.deliveries.iter().filter(|sent| sent.receiver == page.channel);
            assert!(sent.any(|sent| on_time.contains(&sent.at)), "{plan:?}");
        }
    }
}

#[test]
fn an_expired_acknowledgement_resumes_at_the_step_where_it_stopped() {
    let (mut world, id) = begin(Plan::new(3, with_policy(&chain())));
    decide_at(&mut world, 70, id, Decision::Acknowledge(Some(after(355))));
    assert_eq!(pages_until(&mut world, 354), "ana@0 ben@1");
    assert_eq!(pages_until(&mut world, 357), "ana@0 ben@1 ben@5");
    assert_eq!(pages_until(&mut world, 600), "ana@0 ben@1 ben@5 cy@6 ops@7");
}

#[test]
fn those_who_were_paged_hear_of_the_end_and_new_evidence_starts_anew() {
    let (mut world, id) = begin(Plan::new(2, with_policy(&chain())));
    decide_at(&mut world, 70, id, Decision::Resolve);
    world.run_to(420);
    let resolved = world.deliveries.iter().filter(|delivery| delivery.notice.status == Status::Resolved);
    assert_eq!(resolved.map(|delivery| &delivery.receiver).collect::<Vec<_>>(), ["ana", "ben"]);
    world.see(0, case("r", "web", START, after(420)));
    assert_eq!(pages_until(&mut world, 500), "ana@0 ben@1 ana@7 ben@8");
}

#[test]
fn a_policy_that_has_run_out_starts_again_after_the_repeat_interval() {
    let (mut world, _) = begin(Plan::new(1, with_policy(&chain())));
    world.rest_to(243 * 60);
    assert_eq!(pages_until(&mut world, 243 * 60 + 30), "ana@0 ben@1 cy@2 ops@3 ana@243");
}

#[test]
fn a_restart_neither_repeats_nor_postpones_nor_skips_a_step() {
    let (mut world, _) = begin(Plan::new(1, with_policy(&chain())));
    for (down, up) in [(10, 50), (62, 600)] {
        world.run_to(down);
        world.kill(0);
        world.run_to(up);
        world.start(0);
    }
    assert_eq!(pages_until(&mut world, 700), "ana@0 ben@1 cy@10 ops@11");
}

#[test]
fn nobody_on_call_pages_the_last_resort_and_the_next_step_and_opens_an_incident() {
    let mut settings = chain_starting_with(json!({"schedule": "s"}));
    add_schedule(&mut settings, &json!([{"start": "2030-01-01T00:00", "people": ["ana"]}]));
    let (mut world, _) = begin(Plan::new(3, settings));
    assert_eq!(pages_until(&mut world, 5), "ben@0 ops@0");
    assert_eq!(gap_titles(&world), ["Escalation policy p: nobody is on call"]);
}

#[test]
fn a_missing_policy_pages_all_receivers_until_it_appears() {
    let complete = with_policy(&chain());
    let (mut world, _) = begin(Plan::new(1, Settings { policies: [].into(), ..complete.clone() }));
    assert_eq!(pages_until(&mut world, 60), "ana@0 ben@0 cy@0 ops@0");
    assert_eq!(gap_titles(&world), ["Escalation policy p: the policy does not exist or is not active"]);
    world.configure(0, complete);
    assert_eq!(pages_until(&mut world, 130), "ana@0 ben@0 cy@0 ops@0 ana@1 ben@2");
}

#[test]
fn members_that_know_no_policies_only_delay_pages() {
    for capable in 0..3 {
        let mut world = World::new(1, Plan::new(3, Settings::default()));
        world.configure(capable, with_policy(&chain()));
        world.see(0, case("r", "web", START, START));
        assert_eq!(pages_until(&mut world, 200), "ana@0 ben@1 cy@2 ops@3");
    }
}

#[test]
fn contact_methods_follow_each_other_unless_one_fails_and_records_name_nobody() {
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &Value::Null);
    let plan = Plan::new(2, settings);
    let (mut world, _) = begin(plan.clone());
    assert_eq!(pages_until(&mut world, 200), "person/7/sms@0 person/7/voice@2");

    let refusal = Outcome::Refused("answered 400 Dora's number (555) 0100 is blocked".to_owned());
    let (mut world, id) = begin(Plan { broken: Some(("person/7/sms", refusal)), ..plan });
    assert_eq!(pages_until(&mut world, 200), "person/7/voice@0");
    let records = format!("{:?}", world.records(0).collect::<Vec<_>>());
    assert!(records.contains("status 400") && !records.contains("Dora") && !records.contains("(555)"), "{records}");
    let why = world.notifier(0).why(&id, world.now).join("\n");
    for part in ["step 1 of policy p, which pages Dora.", "Dora/voice was notified", "goes on to step 2 at"] {
        assert!(why.contains(part), "{why}");
    }
}

#[test]
fn quiet_hours_skip_a_step_but_not_the_last_resort() {
    let steps = json!([{"person": "dora"}, {"person": "ben", "escalate_after": "1m"}]);
    let mut settings = with_policy(&json!({"steps": steps, "last_resort": {"person": "dora"}}));
    add_dora(&mut settings, &json!({"zone": "UTC", "from": "11:00", "to": "13:00"}));
    let (mut world, _) = begin(Plan::new(1, settings));
    assert_eq!(pages_until(&mut world, 100), "ben@0 person/7/sms@1");
    assert!(gap_titles(&world).is_empty());
}

#[test]
fn a_page_that_fails_is_retried_while_the_escalation_goes_on() {
    let broken = Some(("ana", Outcome::Failed(None, "answered 503".to_owned())));
    let (mut world, _) = begin(Plan { broken, ..Plan::new(2, with_policy(&chain())) });
    assert_eq!(pages_until(&mut world, 120), "ben@1");
    world.plan.broken = None;
    assert_eq!(pages_until(&mut world, 170), "ben@1 ana@2 cy@2");
}

#[test]
fn an_old_incident_is_still_paged_after_its_route_names_another_policy() {
    let mut settings = with_policy(&chain());
    let (mut world, _) = begin(Plan::new(1, settings.clone()));
    world.rest_to(3_600);
    settings.policies.insert("renamed".to_owned(), settings.policies["p"].clone());
    settings.routes[1].policy = Some("renamed".to_owned());
    world.configure(0, settings);
    assert_eq!(pages_until(&mut world, 3_670), "ana@0 ben@1 cy@2 ops@3 ana@60 ben@61");
}

#[test]
fn a_step_that_no_reachable_node_can_send_is_a_gap() {
    let mut lacking = with_policy(&chain());
    lacking.unavailable.insert("ana".to_owned(), "no secret".to_owned());
    let broken = Some(("ana", Outcome::Refused("no secret".to_owned())));
    let (mut world, _) = begin(Plan { broken, ..Plan::new(2, lacking.clone()) });
    assert_eq!(pages_until(&mut world, 30), "ben@0 ops@0");
    assert_eq!(gap_titles(&world), ["Escalation policy p: a target cannot be reached"]);

    for out_of_sync in [false, true] {
        let (mut world, _) = begin(Plan { out_of_sync, ..Plan::new(2, lacking.clone()) });
        world.configure(1, with_policy(&chain()));
        let pages = pages_until(&mut world, 200);
        assert!(pages.starts_with("ana@"), "{pages}");
        assert!(gap_titles(&world).is_empty(), "the other node has the secret");
    }
}

#[test]
fn a_resolution_waits_for_the_end_of_quiet_hours() {
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &json!({"zone": "UTC", "from": "12:01", "to": "13:00"}));
    let (mut world, id) = begin(Plan::new(2, settings));
    decide_at(&mut world, 70, id, Decision::Resolve);
    let statuses = |world: &World| world.deliveries.iter().map(|sent| sent.notice.status).collect::<Vec<_>>();
    world.rest_to(3_590);
    assert_eq!(statuses(&world), [Status::Firing]);
    world.run_to(3_700);
    assert_eq!(statuses(&world), [Status::Firing, Status::Resolved]);
}

#[test]
fn the_record_of_a_direct_message_omits_its_conversation() {
    let chat = settings("receivers: {chat: {slack: {token: t, channel: C1}}}").receivers["chat"].clone();
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &Value::Null);
    settings.receivers.insert("person/7/sms".to_owned(), chat);
    let answer = |_| Outcome::Delivered("D0RA:12.3".to_owned());
    let (mut world, _) = begin(Plan { answer, ..Plan::new(1, settings) });
    world.run_to(10);
    let notes: String = world.records(0).map(|(_, recorded)| recorded.action.note.as_str()).collect();
    assert_eq!(notes, ":12.3");
}

#[test]
fn a_page_that_is_lost_after_the_provider_took_it_starts_the_next_method() {
    let mut settings = chain_starting_with(json!({"person": "dora"}));
    add_dora(&mut settings, &Value::Null);
    let (mut world, _) = begin(Plan::new(1, settings));
    assert_eq!(pages_until(&mut world, 10), "person/7/sms@0");
    let loss = Failure {
        notice: NoticeId::parse(&world.deliveries[0].notice.id).expect("an id"),
        topic: TopicId([0; 16]),
        via: "person/7/sms".to_owned(),
        tries: 1,
        forfeited: 0,
        goes_on_ms: 0,
        pause_ms: 0,
        down: false,
        refused: false,
    };
    world.act(0, ActionKind::Failed(loss));
    assert_eq!(pages_until(&mut world, 200), "person/7/sms@0 person/7/voice@0");
}

#[test]
fn a_link_covers_the_incidents_of_its_page_and_no_later_ones() {
    let mut settings = with_policy(&chain());
    settings.routes[1].group_by = vigil_respond::GroupBy::Labels(Vec::new());
    settings.routes[1].wait = 5_000;
    let (mut world, _) = begin(Plan::new(2, settings));
    for (seconds, host) in [(2, "db"), (20, "mail")] {
        world.run_to(seconds);
        world.see(0, case("r", host, after(seconds), after(seconds)));
    }
    assert_eq!(pages_until(&mut world, 40), "ana@0 ana@0");
    let link = Link::of(&world.deliveries[0].notice, "ana", world.now).expect("it is firing");
    let covered = world.notifier(1).memory().of_link(&link, world.now);
    assert_eq!(covered.iter().map(|incident| &incident.case.labels["host"]).collect::<Vec<_>>(), ["web", "db"]);
}

#[test]
fn the_link_of_a_bundle_covers_all_its_incidents() {
    let chat = settings("receivers: {chat: {slack: 'http://hook.invalid/'}}").receivers["chat"].clone();
    let mut settings = with_policy(&chain());
    settings.receivers.insert("ana".to_owned(), chat);
    let mut world = World::new(1, Plan::new(1, settings));
    (0..10).for_each(|host| world.see(0, case("r", &host.to_string(), START, START)));
    world.run_to(30);
    assert!(world.deliveries.iter().any(|sent| sent.notice.is_bundle));
    for sent in &world.deliveries {
        let link = Link::of(&sent.notice, "ana", world.now).expect("it is firing");
        let covered = world.notifier(0).memory().of_link(&link, world.now);
        assert_eq!(covered.len(), sent.notice.incidents.len());
    }
}

#[test]
fn an_invalid_policy_is_refused_with_the_place_of_its_error() {
    let cases = [
        ("steps", json!([]), "`steps` must be a list of 1 to 50"),
        ("steps", json!([{"person": "a"}, {"user": "b"}]), "step 2: unknown key `user`"),
        ("steps", json!([{"person": []}]), "step 1: say whom to page"),
        ("steps", json!([{"group": [7]}]), "step 1: `group` must be a name"),
        ("steps", json!([{"person": "a", "escalate_after": "0s"}]), "step 1: `escalate_after` must be"),
        ("repeat", json!(-1), "`repeat` must be"),
        ("last_resort", Value::Null, "`last_resort`: say whom to page"),
        ("repeats", json!(1), "unknown key `repeats`"),
    ];
    for (key, value, expected) in cases {
        let mut policy = chain();
        policy[key] = value;
        let error = Policy::from_json(&policy).expect_err(expected).to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}
