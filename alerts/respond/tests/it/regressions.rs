//! Regression tests for notification bugs known from other products. Each comment summarizes the original bug.

use std::collections::BTreeSet;

use vigil_model::{IncidentId, NoticeId, Timestamp};
use vigil_respond::limits::NOTICE_INCIDENTS_MAX;
use vigil_respond::registrar::DetectionProgress;
use vigil_respond::{
    Action, ActionKind, Case, Decision, Effect, Input, Notice, NoticeRecord, Notifier, Outcome, Recorded, Silence,
    State, Status, TimelineEntry,
};
use vigil_turns::{Member, Roster};

use crate::actions::notice_record;
use crate::support::{START, after, case, next_step, node, notifier, one_receiver, proposed, recorded, settings, step};
use crate::world::{Plan, World};

/// One notifier in a cluster of `members`, driven manually.
struct Machine {
    notifier: Notifier,
    written: u64,
}

impl Machine {
    fn new(me: u8, members: u8) -> Machine {
        let mut machine = Machine { notifier: notifier(me, one_receiver()), written: 0 };
        machine.feed(Input::Roster(roster(members, in_reach(members))), START);
        machine
    }

    /// Feeds an input, and the notifier's own records back to it. Returns the notifications to send.
    fn feed(&mut self, input: Input, now: Timestamp) -> Vec<Notice> {
        let mut effects = Vec::new();
        step(&mut self.notifier, input, now, &mut effects);
        self.perform(effects, now)
    }

    /// Like [`Machine::feed`], for the outcome of a notification.
    fn answer(&mut self, id: NoticeId, outcome: Outcome, now: Timestamp) -> Vec<Notice> {
        let mut effects = Vec::new();
        self.notifier.handle_outcome(id, outcome, now, &mut effects);
        self.perform(effects, now)
    }

    fn perform(&mut self, effects: Vec<Effect>, now: Timestamp) -> Vec<Notice> {
        let mut sent = Vec::new();
        for effect in effects {
            match effect {
                Effect::Append(action) => {
                    self.written += 1;
                    sent.extend(self.feed(Input::Action(recorded(1, self.written, action)), now));
                }
                Effect::Record(_) => {}
                Effect::Send { notice, .. } => sent.push(*notice),
            }
        }
        sent
    }

    /// Advances time to `until`, waking the notifier when it requests it.
    fn wait(&mut self, until: Timestamp) -> Vec<Notice> {
        let mut sent = Vec::new();
        while let Some(at) = next_step(&self.notifier).filter(|at| *at <= until) {
            sent.extend(self.feed(Input::Wake, at));
        }
        sent
    }

    /// Advances time with a receiver that accepts everything immediately.
    fn deliver(&mut self, until: Timestamp) -> Vec<Status> {
        self.delivered(until).iter().map(|notice| notice.status).collect()
    }

    fn delivered(&mut self, until: Timestamp) -> Vec<Notice> {
        let mut notified = Vec::new();
        while let Some(at) = next_step(&self.notifier).filter(|at| *at <= until) {
            for notice in self.feed(Input::Wake, at) {
                let id = vigil_model::NoticeId::parse(&notice.id).expect("an id");
                self.answer(id, Outcome::Delivered(String::new()), at);
                notified.push(notice);
            }
        }
        notified
    }
}

fn in_reach(members: u8) -> Vec<bool> {
    vec![true; usize::from(members)]
}

fn roster(members: u8, reachable: Vec<bool>) -> Roster {
    let member = |number: u8| Member { reachable: reachable[usize::from(number) - 1], ..Member::default() };
    let members = (1..=members).map(|number| (node(number), member(number))).collect();
    Roster { members, gossip_p99: 500, in_step: true }
}

fn notified_by_another(machine: &Machine, case: &Case, status: Status, as_of: Timestamp, at: Timestamp) -> Input {
    // The topic id is derived, so get it from a notifier with the same settings.
    let mut other = notifier(1, machine.notifier.settings().clone());
    let mut effects = Vec::new();
    step(&mut other, Input::Roster(roster(1, in_reach(1))), START, &mut effects);
    step(&mut other, proposed(case.clone()), START, &mut effects);
    effects.clear();
    while effects.is_empty() {
        let at = next_step(&other).expect("there is a notification to send");
        step(&mut other, Input::Wake, at, &mut effects);
    }
    let Some(Effect::Append(Action { kind: ActionKind::Attempt(attempt), .. })) = effects.first() else {
        panic!("an attempt comes first: {effects:?}")
    };
    let kind =
        ActionKind::Sent(NoticeRecord { topic: attempt.topic, status, ..notice_record(&[case.episode.id], as_of) });
    Input::Action(recorded(2, 1, Action::new(at, "", "", kind)))
}

/// Alertmanager 4108: whether a notification had been sent was checked once, before the retry loop. While a receiver
/// was down all instances were in that loop, and all delivered when it came back.
#[test]
fn alertmanager_4108_the_state_is_checked_before_every_attempt() {
    let mut machine = Machine::new(1, 1);
    let case = case("disk", "db1", START, START);
    machine.feed(proposed(case.clone()), START);
    let sent = machine.wait(after(6));
    assert_eq!(sent.len(), 1);
    let id = vigil_model::NoticeId::parse(&sent[0].id).expect("an id");
    machine.answer(id, Outcome::Failed(None, "503".to_owned()), after(6));
    let notified = notified_by_another(&machine, &case, Status::Firing, START, after(6));
    assert_eq!(machine.feed(notified, after(6)), []);
    assert_eq!(machine.wait(after(600)), [], "another node has notified in the meantime");
}

/// Alertmanager pull request 3283: in a healthy cluster, an instance with stale state reported an alert as firing after
/// another had reported it resolved, and vice versa.
#[test]
fn alertmanager_3283_stale_state_does_not_contradict_newer_state() {
    let mut machine = Machine::new(1, 1);
    let old = case("disk", "db1", START, after(10));
    let notified = notified_by_another(&machine, &old, Status::Resolved, after(50), after(60));
    machine.feed(notified, after(60));
    machine.feed(proposed(old.clone()), after(61));
    assert_eq!(machine.wait(after(800)), [], "a better informed node reported it resolved");
    machine.feed(proposed(case("disk", "db1", START, after(801))), after(801));
    assert_eq!(machine.wait(after(820)).len(), 1, "now this node knows more");
}

/// A peer's record of a notification may be read long before the evidence that it is about.
#[test]
fn a_node_whose_detection_lags_does_not_resolve_what_a_peer_reported() {
    let mut machine = Machine::new(1, 1);
    let old = case("disk", "db1", START, after(10));
    let detected_until = |until| DetectionProgress { until, of_waiting_rules: [].into(), overflowing: [].into() };
    machine.notifier.set_progress(detected_until(after(10)));
    machine.feed(notified_by_another(&machine, &old, Status::Firing, after(50), after(60)), after(60));
    machine.feed(proposed(old), after(61));
    assert_eq!(machine.deliver(after(100_000)), []);
    machine.notifier.set_progress(detected_until(after(100_000)));
    assert_eq!(machine.deliver(after(110_000)).last(), Some(&Status::Resolved), "the newer evidence never came");
}

/// A mail server may take half a minute to accept a message. Retrying meanwhile would send it twice.
#[test]
fn a_slow_mail_server_gets_a_message_once() {
    let mut machine = Machine::new(1, 1);
    let text =
        "receivers:\n  ops:\n    email: {server: mail.example.org, from: vigil@example.org, to: ops@example.org}\n";
    machine.notifier.set_settings(settings(text), START);
    machine.feed(proposed(case("disk", "db1", START, START)), START);
    assert_eq!(machine.wait(after(36)).len(), 1);
    assert_eq!(machine.wait(after(60)).len(), 1, "without an answer it is tried again");
}

/// Erasing an incident's newest event must suppress neither its reminders nor its resolution.
#[test]
fn an_incident_goes_on_when_its_newest_event_is_erased() {
    let mut machine = Machine::new(1, 1);
    let known = case("disk", "db1", START, after(10));
    machine.feed(proposed(known), after(10));
    assert_eq!(machine.deliver(after(20)), [Status::Firing]);
    machine.feed(proposed(case("disk", "db1", START, START)), after(30));
    assert_eq!(machine.deliver(after(5 * 3_600)), [Status::Firing], "a reminder");
    let mut notified = machine.deliver(after(72 * 3_600));
    notified.retain(|status| *status == Status::Resolved);
    assert_eq!(notified, [Status::Resolved], "its end, once");
}

/// Alertmanager 3457: ended silences came back from an instance that had missed their end.
#[test]
fn alertmanager_3457_an_ended_silence_does_not_come_back() {
    let mut machine = Machine::new(1, 1);
    let silence = Silence {
        tests: vec!["host=db1".parse().expect("a test")],
        from: START,
        until: after(9_000_000),
        runs_workflows: false,
    };
    let id = silence.id(START);
    let action = |at, kind| Action::new(at, "ann", "", kind);
    machine.feed(Input::Action(recorded(3, 9, action(after(5), ActionKind::ExpireSilence(id)))), after(5));
    // The creation arrives after the end, and again a month later.
    for at in [after(6), after(30 * 86_400)] {
        machine.feed(Input::Action(recorded(2, 1, action(START, ActionKind::Silence(silence.clone())))), at);
        let case = case("disk", "db1", at, at);
        let id = case.episode.id;
        machine.feed(proposed(case), at);
        let (incident, _) = machine.notifier.incident(&id, at).expect("it is known");
        assert_eq!(incident.state, State::Open);
    }
}

/// Alertmanager 1457: a joining instance had not received the notification log, and notified again.
#[test]
fn alertmanager_1457_a_joining_node_does_not_notify_again() {
    for seed in 0..100 {
        let mut world = World::new(seed, Plan { gossip: 800.0, ..Plan::new(4, one_receiver()) });
        world.kill(3);
        world.run_to(10);
        let seen = case("disk", "db1", world.now, world.now);
        world.see(0, seen.clone());
        world.run_to(60);
        assert_eq!(world.deliveries.len(), 1);
        world.start(3);
        // Evidence reaches it before anything else does.
        world.see(3, seen);
        world.run_to(400);
        assert_eq!(world.deliveries.len(), 1, "seed {seed}");
    }
}

/// Grafana 125705: only the instance that gossip ranked first was to notify, and each of three ranked itself first.
#[test]
fn grafana_125705_all_may_think_that_they_are_first() {
    let case = case("disk", "db1", START, START);
    let mut machines: Vec<Machine> = (1..=3).map(|me| Machine::new(me, 3)).collect();
    for (place, machine) in machines.iter_mut().enumerate() {
        let alone = (0..3).map(|other| other == place).collect();
        machine.feed(Input::Roster(roster(3, alone)), START);
        machine.feed(proposed(case.clone()), START);
    }
    let mut senders = 0;
    let mut written = 0;
    // Records still arrive, a tenth of a second late.
    let mut on_their_way: Vec<(Timestamp, Recorded)> = Vec::new();
    for tick in 0..600 {
        let now = START.plus_millis(tick * 50);
        let arrived: Vec<Recorded> =
            on_their_way.extract_if(.., |(at, _)| *at <= now).map(|(_, record)| record).collect();
        for (place, machine) in machines.iter_mut().enumerate() {
            let mut effects = Vec::new();
            let records = arrived.iter().cloned().map(Input::Action);
            records.chain([Input::Wake]).for_each(|input| step(&mut machine.notifier, input, now, &mut effects));
            while let Some(effect) = effects.pop() {
                match effect {
                    Effect::Append(action) => {
                        written += 1;
                        on_their_way.push((now.plus_millis(100), recorded(place as u8 + 1, written, action)));
                    }
                    Effect::Record(_) => {}
                    Effect::Send { id, .. } => {
                        senders += 1;
                        let outcome = Outcome::Delivered(String::new());
                        machine.notifier.handle_outcome(id, outcome, now, &mut effects);
                    }
                }
            }
        }
    }
    assert_eq!(senders, 1);
}

/// Grafana OnCall 1206: escalations were scheduled tasks in a queue. When the queue lost them, no one was paged.
#[test]
fn oncall_1206_a_restart_loses_no_timer() {
    for seed in 0..100 {
        let mut world = World::new(seed, Plan::new(3, one_receiver()));
        world.run_to(10);
        let seen = case("disk", "db1", world.now, world.now);
        world.see(0, seen.clone());
        world.run_to(12);
        (0..3).for_each(|place| world.kill(place));
        world.run_to(60);
        (0..3).for_each(|place| world.start(place));
        world.run_to(400);
        assert_eq!(world.pages(&seen.episode.id), 1, "seed {seed}");
    }
}

/// Keep 1549: two workers created two tickets for one alert, because each gave it a different id.
#[test]
fn keep_1549_two_sides_make_one_ticket() {
    let notices = [1, 2].map(|me| {
        let mut machine = Machine::new(me, 2);
        let alone = (1..=2).map(|other| other == me).collect();
        machine.feed(Input::Roster(roster(2, alone)), START);
        machine.feed(proposed(case("disk", "db1", START, START)), START);
        machine.wait(after(30)).remove(0)
    });
    assert_eq!(notices[0], notices[1]);
}

/// A receiver that rejects the key rejects every node. It is not retried, its fallback is notified, and an incident
/// reports the refusal.
#[test]
fn a_receiver_that_refuses_is_replaced_and_reported() {
    let text = "receivers:\n  ops:\n    webhook: https://ops.example.org\n    fallback: mail\n  mail:\n    email: ops@example.org\n\
                route:\n  receiver: ops\n";
    let mut machine = Machine::new(1, 1);
    machine.notifier.set_settings(settings(text), START);
    machine.feed(proposed(case("disk", "db1", START, START)), START);
    let mut effects = Vec::new();
    let mut notified = Vec::new();
    while let Some(at) = next_step(&machine.notifier).filter(|at| *at <= after(60)) {
        step(&mut machine.notifier, Input::Wake, at, &mut effects);
        while let Some(effect) = effects.pop() {
            match effect {
                Effect::Append(action) => {
                    machine.written += 1;
                    let record = recorded(1, machine.written, action);
                    machine.notifier.handle(Input::Action(record), at, &mut effects);
                }
                Effect::Record(_) => {}
                Effect::Send { receiver, id, notice, .. } => {
                    let refuses = receiver == "ops";
                    notified.push((receiver, notice.title));
                    let outcome =
                        if refuses { Outcome::Refused("403".to_owned()) } else { Outcome::Delivered(String::new()) };
                    machine.notifier.handle_outcome(id, outcome, at, &mut effects);
                }
            }
        }
    }
    notified.sort_unstable();
    let notified: Vec<String> = notified.into_iter().map(|(receiver, title)| format!("{receiver}: {title}")).collect();
    let each = ["Receiver ops refuses notifications", "disk holds"];
    let expected = ["mail", "ops"].map(|receiver| each.map(|title| format!("{receiver}: {title}"))).concat();
    assert_eq!(notified, expected, "each is tried, since a receiver may refuse one text and take another");
}

/// An acknowledged incident is not repeated until the acknowledgement expires.
#[test]
fn an_acknowledged_incident_is_not_repeated_until_that_expires() {
    let mut world = World::new(7, Plan::new(3, one_receiver()));
    let seen = case("disk", "db1", START, START);
    let id: IncidentId = seen.episode.id;
    world.see(0, seen);
    world.run_to(60);
    world.act(1, ActionKind::Incident(id, Decision::Acknowledge(Some(after(6 * 3_600)))));
    world.rest_to(6 * 3_600 - 1);
    assert_eq!(world.deliveries.len(), 1);
    world.run_to(6 * 3_600 + 120);
    assert_eq!(world.deliveries.len(), 2);
    let again = &world.deliveries[1].notice;
    assert_eq!((again.repeat, again.thread.as_str()), (1, world.deliveries[0].notice.thread.as_str()));
    assert_eq!(world.deliveries[1].receiver, "ops");
}

#[test]
fn a_grace_period_longer_than_page_within_still_notifies() {
    let mut machine = Machine::new(1, 1);
    let mut missing = case("backup-missing", "db1", START, START);
    missing.episode.due = after(3_600);
    machine.feed(proposed(missing), after(3_601));
    assert_eq!(machine.deliver(after(3_700)), [Status::Firing]);
}

#[test]
fn an_incident_that_fires_again_gets_new_notification_ids() {
    const DAY: i64 = 86_400;
    let mut machine = Machine::new(1, 1);
    let mut sent = Vec::new();
    for day in [0, 2, 4] {
        machine.feed(proposed(case("disk", "db1", START, after(day * DAY))), after(day * DAY));
        sent.extend(machine.delivered(after((day + 2) * DAY - 1)));
    }
    assert_eq!(sent.iter().filter(|notice| notice.status == Status::Resolved).count(), 3);
    let ids: std::collections::BTreeSet<&str> = sent.iter().map(|notice| notice.id.as_str()).collect();
    assert_eq!(ids.len(), sent.len());
}

/// Looks skip incidents that have long been over.
#[test]
fn an_incident_that_was_over_for_days_is_notified_when_it_is_reopened() {
    const WEEK: i64 = 7 * 86_400;
    let mut machine = Machine::new(1, 1);
    let disk = case("disk", "db1", START, START);
    let kind = ActionKind::Incident(disk.episode.id, Decision::Reopen);
    machine.feed(proposed(disk), START);
    assert_eq!(machine.deliver(after(WEEK)).last(), Some(&Status::Resolved));
    let reopen = machine.notifier.act("admin", "", kind, after(WEEK));
    let sent = machine.feed(Input::Action(recorded(2, 1, reopen)), after(WEEK));
    assert_eq!((sent.len(), machine.deliver(after(WEEK + 100))), (0, vec![Status::Firing]));
}

#[test]
fn an_incident_that_was_over_by_a_clock_that_ran_ahead_is_notified_when_the_clock_is_set() {
    let mut machine = Machine::new(1, 1);
    machine.feed(proposed(case("disk", "db1", START, START)), after(7 * 86_400));
    machine.feed(proposed(case("disk", "db2", START, START)), after(1));
    let sent = machine.delivered(after(100));
    assert_eq!(sent.iter().map(|notice| notice.incidents.len()).sum::<usize>(), 2);
}

/// Every record named all open incidents of its topic, so the log, memory and CPU grew with the square of their number.
#[test]
fn a_busy_topic_records_each_incident_once_per_reminder() {
    let mut machine = Machine::new(1, 1);
    let mut ids = BTreeSet::new();
    let count = 120;
    for number in 0..count {
        let now = after(number * 300);
        machine.feed(proposed(case("disk", &format!("db{number}"), now, now)), now);
        let [notice] = &machine.delivered(after(number * 300 + 299))[..] else { panic!("one per interval") };
        assert_eq!(notice.incidents.len() as i64, number + 1, "the receiver still sees all of them");
        assert!(ids.insert(notice.id.clone()));
    }
    let first = case("disk", "db0", START, START).episode.id;
    let (_, timeline) = machine.notifier.incident(&first, after(count * 300)).expect("it is open");
    let is_sent = |entry: &&TimelineEntry| match entry {
        TimelineEntry::Done(done) => matches!(done.action.kind, ActionKind::Sent(_)),
        _ => false,
    };
    assert_eq!(timeline.iter().filter(is_sent).count(), 3, "at first, after four hours and after eight");
}

#[test]
fn a_thread_keeps_counting_after_its_newest_incidents_have_ended() {
    let mut machine = Machine::new(1, 1);
    let text = "receivers:\n  ops:\n    webhook: https://ops.example.org/hook\n    resolved: false\n";
    machine.notifier.set_settings(settings(text), START);
    machine.feed(proposed(case("disk", "db0", START, START)), START);
    let mut repeats: Vec<u32> = machine.delivered(after(599)).iter().map(|notice| notice.repeat).collect();
    for number in 1..4 {
        let now = after(number * 600);
        let later = after(number * 600 + 100);
        let mut short = case("disk", &format!("db{number}"), now, now);
        machine.feed(proposed(short.clone()), now);
        repeats.extend(machine.delivered(later).iter().map(|notice| notice.repeat));
        short.episode.withdrawn = true;
        machine.feed(proposed(short), later);
        repeats.extend(machine.delivered(after(number * 600 + 599)).iter().map(|notice| notice.repeat));
    }
    assert_eq!(repeats, [0, 1, 2, 3]);
}

#[test]
fn a_notification_dated_in_the_future_does_not_block_its_topic() {
    let mut fast = Machine::new(1, 1);
    let disk = case("disk", "db1", START, START);
    fast.feed(proposed(disk.clone()), START);
    assert_eq!(fast.deliver(after(100)), [Status::Firing]);
    let (_, timeline) = fast.notifier.incident(&disk.episode.id, after(100)).expect("it is open");
    let Some(TimelineEntry::Done(sent)) = timeline.last() else { panic!("it was sent last") };
    let postdated = Action { at: after(7 * 86_400), ..sent.action.clone() };

    let mut machine = Machine::new(1, 1);
    machine.feed(Input::Action(recorded(2, 1, postdated)), after(100));
    machine.feed(proposed(disk), after(100));
    assert_eq!(machine.deliver(after(600)), [Status::Firing], "one reminder, since the time is unknown");
    machine.feed(proposed(case("disk", "db2", after(600), after(600))), after(600));
    assert_eq!(machine.deliver(after(3_600)), [Status::Firing]);
}

#[test]
fn a_new_incident_is_notified_however_many_are_open() {
    let mut machine = Machine::new(1, 1);
    for number in 0..NOTICE_INCIDENTS_MAX {
        machine.feed(proposed(case("disk", &format!("db{number}"), START, START)), START);
    }
    assert_eq!(machine.deliver(after(600)), [Status::Firing]);
    let new = case("disk", "new", after(600), after(600));
    machine.feed(proposed(new.clone()), after(600));
    let [notice] = &machine.delivered(after(3_600))[..] else { panic!("exactly one") };
    assert!(notice.incidents.contains(&new.episode.id));
}

#[test]
fn every_incident_of_a_large_burst_is_notified() {
    let mut machine = Machine::new(1, 1);
    let count = 5 * NOTICE_INCIDENTS_MAX + 1;
    for number in 0..count {
        machine.feed(proposed(case("disk", &format!("db{number}"), START, START)), START);
    }
    let notified: BTreeSet<_> = machine.delivered(after(3_600)).into_iter().flat_map(|it| it.incidents).collect();
    assert_eq!(notified.len(), count);
}

/// An evaluation visits every unsettled incident, and these inputs come several times a second.
#[test]
fn more_evidence_after_notifying_and_a_new_round_trip_time_cause_no_evaluation() {
    let mut machine = Machine::new(1, 1);
    machine.feed(proposed(case("disk", "db1", START, START)), START);
    assert_eq!(machine.deliver(after(100)), [Status::Firing]);
    let planned = machine.notifier.wake_at();
    let more = case("disk", "db1", START, after(100));
    machine.feed(proposed(more.clone()), after(100));
    machine.feed(Input::Roster(Roster { gossip_p99: 501, ..roster(1, in_reach(1)) }), after(100));
    assert_eq!(machine.notifier.wake_at(), planned);

    let mut withdrawn = more;
    withdrawn.episode.withdrawn = true;
    machine.feed(proposed(withdrawn), after(100));
    assert_ne!(machine.notifier.wake_at(), planned);
}

/// An episode that loses its first window continues in a new case.
#[test]
fn evidence_for_a_later_case_causes_no_evaluation_and_keeps_the_incident_open() {
    let mut machine = Machine::new(1, 1);
    let first = case("disk", "db1", START, after(10));
    let later = |to| {
        let mut later = case("disk", "db1", after(5), to);
        later.episode.aliases = vec![first.episode.id];
        proposed(later)
    };
    machine.feed(proposed(first.clone()), after(10));
    machine.feed(later(after(10)), after(10));
    assert_eq!(machine.deliver(after(100)), [Status::Firing]);
    let planned = machine.notifier.wake_at();
    machine.feed(later(after(100)), after(100));
    assert_eq!(machine.notifier.wake_at(), planned);

    let tomorrow = after(30 * 3_600);
    machine.feed(later(tomorrow), tomorrow);
    let (incident, _) = machine.notifier.incident(&first.episode.id, tomorrow).expect("it is known");
    assert_eq!((incident.state, incident.case.episode.from, incident.case.episode.to), (State::Open, START, tomorrow));
}

/// Without the handle, a chat posts the message outside its thread, and a tracker cannot find its ticket.
#[test]
fn the_handle_of_a_thread_is_known_although_it_began_with_another_incident() {
    let mut machine = Machine::new(1, 1);
    let [first, second] = ["db1", "db2"].map(|host| case("disk", host, START, START));
    for (repeat, case, handle) in [(0, &first, "ticket-7"), (1, &second, "")] {
        let Input::Action(sent) = notified_by_another(&machine, case, Status::Firing, START, START) else {
            panic!("it is an action")
        };
        let ActionKind::Sent(sent) = sent.action.kind else { panic!("it is a notification") };
        let kind = ActionKind::Sent(NoticeRecord { repeat, notice: NoticeId([1 + repeat as u8; 16]), ..sent });
        machine.feed(Input::Action(recorded(2, repeat.into(), Action::new(START, "", handle, kind))), START);
    }
    machine.feed(proposed(second.clone()), START);
    let resolve = Action::new(after(1), "ana", "", ActionKind::Incident(second.episode.id, Decision::Resolve));
    let mut effects = Vec::new();
    step(&mut machine.notifier, Input::Action(recorded(2, 2, resolve)), after(1), &mut effects);
    while let Some(at) = next_step(&machine.notifier).filter(|at| effects.is_empty() && *at < after(3_600)) {
        step(&mut machine.notifier, Input::Wake, at, &mut effects);
    }
    let handles = effects.iter().filter_map(|effect| match effect {
        Effect::Send { first, .. } => Some(first.as_deref()),
        Effect::Append(_) | Effect::Record(_) => None,
    });
    assert_eq!(Vec::from_iter(handles), [Some("ticket-7")]);
}
