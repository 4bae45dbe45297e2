//! Tests of pacing, of follow-ups to recipients and pagers, of replies, and of the ids of threads.

use std::collections::BTreeSet;

use vigil_model::{ClusterId, IncidentId, NoticeId, Severity};
use vigil_respond::channel::{Author, Intent, RecipientKey, Reply, ReplyCode, Subject};
use vigil_respond::{Action, ActionKind, Decision, Notifier, Outcome, Shortfall, Status};

use crate::support::{after, case, settings};
use crate::world::{Plan, World};

const SEEDS: u64 = 3;
const SLACK: &str = "slack: 'http://a/'";
const MAIL: &str = "email: {server: a, from: v@a, to: [ann@a, bob@a]}";
const SMS: &str = "sms: {account: a, token: t, from: v, to: '+15555550101'}";

fn plan(nodes: usize, channel: &str) -> Plan {
    let route = "{receiver: ops, group_wait: 1s, group_interval: 10s}";
    Plan::new(nodes, settings(&format!("{{page_within: 1m, receivers: {{ops: {{{channel}}}}}, route: {route}}}")))
}

/// Opens an incident. Each rule is a group of its own.
fn open(world: &mut World, rule: usize, host: &str) -> IncidentId {
    let case = case(&format!("rule-{rule}"), host, world.now, world.now);
    let id = case.episode.id;
    world.see(0, case);
    id
}

fn decide(world: &mut World, incident: IncidentId, decision: Decision) {
    world.act(0, ActionKind::Incident(incident, decision));
}

fn statuses(world: &World) -> Vec<Status> {
    world.deliveries.iter().map(|delivery| delivery.notice.status).collect()
}

fn delivered() -> Outcome {
    Outcome::Delivered("handle".to_owned())
}

#[test]
fn a_storm_is_bundled_and_each_incident_is_notified_once() {
    for (channel, most_per_node) in [(SLACK, 15), (SMS, 5)] {
        for seed in 0..SEEDS {
            let mut world = World::new(seed, plan(3, channel));
            let mut incidents = Vec::new();
            for rule in 0..100 {
                world.run_to(rule as i64 / 5);
                incidents.push(open(&mut world, rule, "a"));
            }
            world.run_to(120);
            assert!(incidents.iter().all(|id| world.pages(id) == 1), "seed {seed}, {channel}");
            assert!(world.deliveries.len() <= 3 * most_per_node, "seed {seed}: {}", world.deliveries.len());
        }
    }
}

#[test]
fn a_program_gets_each_notification_separately_at_its_pace() {
    let mut world = World::new(0, plan(3, "webhook: {url: 'http://a/', pace: 10s}"));
    let incidents: Vec<_> = (0..30).map(|rule| open(&mut world, rule, "a")).collect();
    world.run_to(25);
    assert_eq!(world.deliveries.len(), 9);
    world.run_to(300);
    assert_eq!(world.deliveries.len(), 30);
    assert!(incidents.iter().all(|id| world.pages(id) == 1));
}

#[test]
fn a_critical_incident_overtakes_a_backlog() {
    let mut world = World::new(0, plan(1, "webhook: {url: 'http://a/', pace: 10s}"));
    for rule in 0..50 {
        open(&mut world, rule, "a");
    }
    world.run_to(5);
    let mut critical = case("fire", "a", world.now, world.now);
    critical.episode.severity = Severity::Critical;
    world.see(0, critical.clone());
    world.run_to(15);
    assert_eq!(world.pages(&critical.episode.id), 1);
}

#[test]
fn retry_after_holds_back_all_groups_on_all_nodes_and_loses_none() {
    let answer = |now| if now < after(300) { Outcome::Failed(Some(300_000), "429".to_owned()) } else { delivered() };
    for seed in 0..SEEDS {
        let mut world = World::new(seed, Plan { answer, ..plan(3, SLACK) });
        let mut incidents = vec![open(&mut world, 0, "a")];
        world.run_to(10);
        incidents.extend((1..20).map(|rule| open(&mut world, rule, "a")));
        world.run_to(300);
        assert_eq!(world.attempts, 1, "seed {seed}");
        world.run_to(400);
        assert!(incidents.iter().all(|id| world.pages(id) == 1), "seed {seed}");
    }
}

fn bob() -> BTreeSet<RecipientKey> {
    BTreeSet::from([RecipientKey::of("bob@a")])
}

#[test]
fn a_deferred_recipient_gets_the_mail_even_if_its_sender_dies() {
    let answer = |now| match now {
        _ if now < after(4) => Outcome::Partial(Shortfall { remaining: bob(), has_refusal: false, why: "bob".into() }),
        _ if now < after(30) => Outcome::Failed(None, "451".to_owned()),
        _ => delivered(),
    };
    for victim in 0..3 {
        let mut world = World::new(0, Plan { answer, ..plan(3, MAIL) });
        let incident = open(&mut world, 0, "a");
        world.run_to(20);
        let why = why(&world, incident);
        assert!(why.contains("ops has not reached all recipients, and retries 1: bob"), "{why}");
        assert!(why.contains("ops was notified only in part"), "{why}");
        world.kill(victim);
        world.run_to(200);
        world.start(victim);
        world.run_to(300);
        let retried: Vec<_> = world.deliveries.iter().map(|delivery| delivery.notice.remaining.clone()).collect();
        assert_eq!(retried, [Some(bob())]);
    }
}

#[test]
fn a_pager_learns_once_that_its_whole_group_is_acknowledged_and_pages_again_for_news() {
    for seed in 0..SEEDS {
        let mut world = World::new(seed, plan(3, "pagerduty: key"));
        let [a, b] = ["a", "b"].map(|host| open(&mut world, 0, host));
        world.run_to(20);
        decide(&mut world, a, Decision::Acknowledge(None));
        world.run_to(40);
        assert_eq!(statuses(&world), [Status::Firing]);
        decide(&mut world, b, Decision::Acknowledge(None));
        world.run_to(80);
        open(&mut world, 0, "c");
        world.run_to(120);
        assert_eq!(statuses(&world), [Status::Firing, Status::Acknowledged, Status::Firing]);
        assert!(world.deliveries[2].notice.reopens);

        let thread = Subject::Thread(NoticeId::parse(&world.deliveries[0].notice.thread).expect("an id"));
        let resolved_by =
            |author| react(&world, thread.clone(), Intent::Resolve, author, "ops").map(|actions| actions.len());
        assert_eq!(resolved_by(Author::Service), Some(0), "the echo of closing it before reopening");
        assert_eq!(resolved_by(Author::User("Ann".to_owned())), Some(3));
    }
}

fn reply(subject: Subject, intent: Intent, author: Author) -> Reply {
    Reply { subject, intent, author, note: "event 1".to_owned(), made_at: None }
}

fn notifier(world: &World) -> &Notifier {
    world.nodes[0].machine.as_ref().expect("it runs")
}

fn react(world: &World, subject: Subject, intent: Intent, author: Author, via: &str) -> Option<Vec<Action>> {
    notifier(world).react(&reply(subject, intent, author), &BTreeSet::from([via.to_owned()]), world.now)
}

/// Records what a reply asks for, and returns the incidents that it changes.
fn call_back(world: &mut World, reply: &Reply) -> Vec<IncidentId> {
    let actions = notifier(world).react(reply, &BTreeSet::from(["ops".to_owned()]), world.now).expect("known");
    let changed = actions.iter().flat_map(Action::incidents).collect();
    for action in actions {
        world.write(0, action);
    }
    changed
}

fn why(world: &World, incident: IncidentId) -> String {
    notifier(world).why(&incident, world.now).join("\n")
}

#[test]
fn a_replayed_reply_does_not_acknowledge_later_incidents() {
    for later_rule in [0, 1] {
        let mut world = World::new(0, plan(1, SMS));
        let first = open(&mut world, 0, "a");
        world.run_to(20);
        let ack = reply(Subject::Latest, Intent::Acknowledge, Author::Phone(String::new()));
        assert_eq!(call_back(&mut world, &ack), [first]);
        let later = open(&mut world, later_rule, "b");
        world.run_to(60);
        assert_eq!(call_back(&mut world, &ack), []);
        assert_eq!(call_back(&mut world, &Reply { note: "event 2".to_owned(), ..ack }), [later]);
    }
}

#[test]
fn a_late_webhook_does_not_resolve_later_incidents() {
    let mut world = World::new(0, plan(1, "pagerduty: key"));
    let first = open(&mut world, 0, "a");
    world.run_to(200);
    open(&mut world, 0, "b");
    world.run_to(240);
    let thread = Subject::Thread(NoticeId::parse(&world.deliveries[0].notice.thread).expect("an id"));
    let resolve = Reply { made_at: Some(after(20)), ..reply(thread, Intent::Resolve, Author::User("Ann".to_owned())) };
    assert_eq!(call_back(&mut world, &resolve), [first]);
}

#[test]
fn an_unconfirmed_acknowledgement_does_not_silence_a_new_incident() {
    let answer = |now| {
        let is_down = (after(20)..after(50)).contains(&now);
        if is_down { Outcome::Failed(Some(40_000), "503".to_owned()) } else { delivered() }
    };
    for nodes in [1, 3] {
        let mut world = World::new(0, Plan { answer, ..plan(nodes, "pagerduty: key") });
        let first = open(&mut world, 0, "a");
        world.run_to(25);
        decide(&mut world, first, Decision::Acknowledge(None));
        world.run_to(35);
        open(&mut world, 0, "b");
        world.run_to(200);
        assert_eq!(statuses(&world), [Status::Firing, Status::Firing]);
        assert!(world.deliveries[1].notice.reopens);
    }
}

#[test]
fn a_renewed_acknowledgement_reaches_the_pager_too() {
    let mut world = World::new(0, plan(1, "pagerduty: key"));
    let incident = open(&mut world, 0, "a");
    for (at, decision) in
        [(20, Decision::Acknowledge(None)), (40, Decision::Unacknowledge), (60, Decision::Acknowledge(None))]
    {
        world.run_to(at);
        decide(&mut world, incident, decision);
    }
    world.run_to(200);
    assert_eq!(statuses(&world), [Status::Firing, Status::Acknowledged, Status::Acknowledged]);
}

#[test]
fn what_has_reached_no_one_does_not_count_as_notified() {
    for (intent, opened) in [(Intent::ReportFailure, 1), (Intent::ReportNoAnswer, 0)] {
        let mut world = World::new(0, Plan { answer: |_| delivered(), ..plan(1, SMS) });
        let incident = open(&mut world, 0, "a");
        world.run_to(20);
        call_back(&mut world, &reply(Subject::Handle("handle".to_owned()), intent, Author::Service));
        world.run_to(40);
        let why = why(&world, incident);
        assert!(why.contains("ops did not get what was sent") && !why.contains("was notified"), "{why}");
        assert_eq!(notifier(&world).incidents(world.now).len(), 1 + opened);
    }
}

#[test]
fn a_mail_with_a_refused_recipient_stays_partial() {
    let answer = |_| Outcome::Partial(Shortfall { remaining: BTreeSet::new(), has_refusal: true, why: "bob".into() });
    let mut world = World::new(0, Plan { answer, ..plan(1, MAIL) });
    let incident = open(&mut world, 0, "a");
    world.run_to(20);
    let why = why(&world, incident);
    assert!(why.contains("ops was notified only in part"), "{why}");
}

#[test]
fn a_reply_to_a_bundle_acknowledges_exactly_its_incidents() {
    let mut world = World::new(0, Plan { answer: |now| Outcome::Delivered(now.to_string()), ..plan(1, SMS) });
    for rule in 0..10 {
        open(&mut world, rule, "a");
    }
    world.run_to(60);
    let bundle = world.deliveries.iter().map(|it| &it.notice).find(|notice| notice.is_bundle).expect("a bundle");
    let code = Subject::Code(ReplyCode::of(&bundle.thread));
    let reply_from = |via| react(&world, code.clone(), Intent::Acknowledge, Author::Phone(String::new()), via);
    let acknowledged: BTreeSet<_> = reply_from("ops").expect("known").iter().flat_map(Action::incidents).collect();
    assert_eq!(acknowledged, bundle.incidents.iter().copied().collect());
    assert_eq!(reply_from("someone-else"), None);
}

#[test]
fn new_threads_differ_between_clusters_and_earlier_ones_keep_their_id() {
    // Without a cluster, a notifier derives the ids of the first release.
    let threads = |cluster: u8, upgrade_at: i64| {
        let answer = |now| if now < after(10) { Outcome::Failed(None, "no answer".to_owned()) } else { delivered() };
        let mut world = World::new(0, Plan { answer, ..plan(1, "pagerduty: key") });
        let incident = open(&mut world, 0, "a");
        world.run_to(upgrade_at);
        world.nodes[0].machine = world.nodes[0].machine.take().map(|it| it.in_cluster(ClusterId([cluster; 32])));
        world.run_to(60);
        decide(&mut world, incident, Decision::Resolve);
        world.run_to(90);
        assert_eq!(statuses(&world), [Status::Firing, Status::Resolved]);
        assert_eq!(world.deliveries[0].notice.thread, world.deliveries[1].notice.thread);
        world.deliveries[0].notice.thread.clone()
    };
    assert_ne!(threads(1, 0), threads(2, 0));
    assert_eq!(threads(1, 5), threads(2, 50));
}
