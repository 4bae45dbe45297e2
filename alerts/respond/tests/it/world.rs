//! A deterministic simulation of real notifiers on a virtual clock, with slow and partitioned links, crashes and
//! failing receivers.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{EventId, IncidentId, NodeId, NoticeId, Timestamp};
use vigil_respond::{
    Action, ActionKind, Case, Effect, Entry, Input, Notice, Notifier, Outcome, Recorded, Settings, Status,
};
use vigil_turns::{Member, Roster};

use crate::support::{Random, START, next_step, node, notifier, proposed, record, recorded, step};

/// The parameters of a run.
#[derive(Clone)]
pub(crate) struct Plan {
    pub(crate) nodes: usize,
    pub(crate) settings: Settings,
    /// Median record propagation time in milliseconds.
    pub(crate) gossip: f64,
    /// The receiver's response, by time of the request.
    pub(crate) answer: fn(Timestamp) -> Outcome,
    /// A channel that gives this response instead.
    pub(crate) broken: Option<(&'static str, Outcome)>,
    /// The only node that gets that response, if not all do.
    pub(crate) broken_for: Option<usize>,
    /// Whether the first node to deliver a notification crashes before recording it.
    pub(crate) dies_after_sending: bool,
    /// Maximum clock skew in milliseconds.
    pub(crate) skew: i64,
    /// Every n-th notification is accepted but its response is lost.
    pub(crate) lost_answers: Option<usize>,
    /// Whether no node is in sync, for example because each lacks some bodies.
    pub(crate) out_of_sync: bool,
    /// This many nodes, the first to send, never get through to the receiver.
    pub(crate) hanging: usize,
    /// Milliseconds after which the request of such a node fails.
    pub(crate) hangs_for: i64,
    /// Extra milliseconds that the receiver takes to answer.
    pub(crate) slowness: i64,
}

impl Plan {
    pub(crate) fn new(nodes: usize, settings: Settings) -> Plan {
        let answer = |_| Outcome::Delivered(String::new());
        let dies_after_sending = false;
        let lost_answers = None;
        let out_of_sync = false;
        Plan {
            nodes,
            settings,
            gossip: 150.0,
            answer,
            broken: None,
            broken_for: None,
            dies_after_sending,
            skew: 0,
            lost_answers,
            out_of_sync,
            hanging: 0,
            hangs_for: 15_000,
            slowness: 0,
        }
    }
}

/// A notification that the receiver accepted.
pub(crate) struct Delivery {
    pub(crate) at: Timestamp,
    pub(crate) by: usize,
    pub(crate) receiver: String,
    pub(crate) notice: Notice,
}

/// A node's decision to escalate incidents, or to notify that they are firing.
pub(crate) struct Alarm {
    pub(crate) at: Timestamp,
    pub(crate) by: usize,
    pub(crate) incidents: Vec<IncidentId>,
}

pub(crate) struct World {
    pub(crate) now: Timestamp,
    pub(crate) plan: Plan,
    pub(crate) random: Random,
    pub(crate) nodes: Vec<Node>,
    pub(crate) deliveries: Vec<Delivery>,
    pub(crate) alarms: Vec<Alarm>,
    /// Number of requests to the receiver.
    pub(crate) attempts: usize,
    /// The nodes whose requests hang.
    hanging: BTreeSet<usize>,
    queue: BTreeMap<(Timestamp, u64), Event>,
    events: u64,
}

pub(crate) struct Node {
    /// `None` while the node is down.
    pub(crate) machine: Option<Notifier>,
    /// How far its clock is ahead.
    skew: i64,
    /// Its partition. Nodes on the same side reach each other.
    side: usize,
    /// The state that survives a crash.
    records: BTreeMap<EventId, (Timestamp, Recorded)>,
    cases: BTreeMap<IncidentId, (Timestamp, Case)>,
    entries: BTreeMap<EventId, (Timestamp, Entry)>,
    written: u64,
    /// When it last heard from each other node.
    last_seen: Vec<Timestamp>,
    /// Counts its restarts, so that a response to a crashed process is dropped.
    life: u64,
    wakes: Option<Timestamp>,
}

enum Event {
    Wake(usize),
    Write(usize, u64, Action),
    Record(usize, usize, Recorded),
    Case(usize, usize, Box<Case>),
    WriteEntry(usize, u64, Entry),
    Entry(usize, usize, EventId, Entry),
    Arrive(usize, u64, String, NoticeId, Box<Notice>),
    Answer(usize, u64, NoticeId, Outcome),
    Round,
}

const ROUND: i64 = 1_000;
/// Milliseconds without contact after which a member counts as unreachable.
const GONE: i64 = 5_000;
/// Milliseconds until a record is on disk.
const WRITE: i64 = 5;

impl World {
    pub(crate) fn new(seed: u64, plan: Plan) -> World {
        let machine = |place: usize| notifier(place as u8 + 1, plan.settings.clone());
        let mut random = Random(seed);
        let mut new = |place| Node {
            skew: (random.share() * 2.0 * plan.skew as f64) as i64 - plan.skew,
            machine: Some(machine(place)),
            side: 0,
            records: BTreeMap::new(),
            cases: BTreeMap::new(),
            entries: BTreeMap::new(),
            written: 0,
            last_seen: vec![START; plan.nodes],
            life: 0,
            wakes: None,
        };
        let nodes = (0..plan.nodes).map(&mut new).collect();
        let mut world = World {
            now: START,
            random,
            nodes,
            deliveries: Vec::new(),
            alarms: Vec::new(),
            attempts: 0,
            hanging: BTreeSet::new(),
            queue: BTreeMap::new(),
            events: 0,
            plan,
        };
        world.round();
        world
    }

    /// Runs until `seconds` after the start.
    pub(crate) fn run_to(&mut self, seconds: i64) {
        let end = START.plus_millis(seconds * 1_000);
        while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= end) {
            let ((at, _), event) = entry.remove_entry();
            self.now = at;
            self.happen(event);
        }
        self.now = end;
    }

    /// Fast-forwards through a long period in which no link changes.
    pub(crate) fn rest_to(&mut self, seconds: i64) {
        self.queue.retain(|_, event| !matches!(event, Event::Round));
        self.run_to(seconds);
        for node in &mut self.nodes {
            let newest = node.last_seen.iter().max().copied().expect("there are nodes");
            let now = self.now;
            node.last_seen.iter_mut().filter(|at| **at >= newest.plus_millis(-GONE)).for_each(|at| *at = now);
        }
        self.round();
    }

    /// Gives a node evidence, which it sends to its reachable peers.
    pub(crate) fn see(&mut self, place: usize, case: Case) {
        self.spread(place, |to, from| Event::Case(to, from, Box::new(case.clone())));
        self.happen(Event::Case(place, place, Box::new(case)));
    }

    /// Performs a user's action on a node.
    pub(crate) fn act(&mut self, place: usize, kind: ActionKind) {
        self.act_as("ann", place, kind);
    }

    pub(crate) fn act_as(&mut self, actor: &str, place: usize, kind: ActionKind) {
        let machine = self.nodes[place].machine.as_ref().expect("the node lives");
        let action = machine.act(actor, "", kind, self.clock(place));
        self.happen(Event::Write(place, self.nodes[place].life, action));
    }

    /// Partitions the nodes. Those with equal numbers reach each other.
    pub(crate) fn cut(&mut self, sides: &[usize]) {
        for (node, side) in self.nodes.iter_mut().zip(sides) {
            node.side = *side;
        }
    }

    pub(crate) fn heal(&mut self) {
        self.cut(&vec![0; self.nodes.len()]);
    }

    pub(crate) fn kill(&mut self, place: usize) {
        let node = &mut self.nodes[place];
        node.machine = None;
        node.life += 1;
    }

    /// Restarts a node from its disk.
    pub(crate) fn start(&mut self, place: usize) {
        let mut machine = notifier(place as u8 + 1, self.plan.settings.clone());
        let mut effects = Vec::new();
        let node = &self.nodes[place];
        let cases = node.cases.values().map(|(_, case)| proposed(case.clone()));
        let entries = self.entries(place);
        let records = node.records.values().map(|(_, recorded)| Input::Action(recorded.clone()));
        entries
            .chain(cases)
            .chain(records)
            .for_each(|input| step(&mut machine, input, self.clock(place), &mut effects));
        assert!(effects.is_empty(), "nothing is sent before a node knows the members");
        self.nodes[place].machine = Some(machine);
        self.nodes[place].wakes = None;
        self.send_roster(place);
    }

    /// Gives a running node other settings than the plan's.
    pub(crate) fn configure(&mut self, place: usize, settings: Settings) {
        self.run(place, |machine, now, _| machine.set_settings(settings, now));
    }

    pub(crate) fn notifier(&self, place: usize) -> &Notifier {
        self.nodes[place].machine.as_ref().expect("the node lives")
    }

    /// Returns what a node's clock shows.
    pub(crate) fn clock(&self, place: usize) -> Timestamp {
        self.now.plus_millis(self.nodes[place].skew)
    }

    /// Returns the records that a node holds, each with the time of its arrival.
    pub(crate) fn records(&self, place: usize) -> impl Iterator<Item = &(Timestamp, Recorded)> {
        self.nodes[place].records.values()
    }

    /// Returns the entries that a node holds.
    pub(crate) fn entries(&self, place: usize) -> impl Iterator<Item = Input> {
        self.nodes[place].entries.iter().map(|(id, (_, entry))| Input::Entry(*id, entry.clone()))
    }

    /// Counts the firing notifications of an incident.
    pub(crate) fn pages(&self, incident: &IncidentId) -> usize {
        let goes_on = self.deliveries.iter().filter(|delivery| delivery.notice.status == Status::Firing);
        goes_on.filter(|delivery| delivery.notice.incidents.contains(incident)).count()
    }

    fn push(&mut self, delay_ms: i64, event: Event) {
        self.events += 1;
        self.queue.insert((self.now.plus_millis(delay_ms.max(0)), self.events), event);
    }

    fn are_connected(&self, a: usize, b: usize) -> bool {
        let a = &self.nodes[a];
        let b = &self.nodes[b];
        a.side == b.side && a.machine.is_some() && b.machine.is_some()
    }

    /// Sends an event to every reachable node, each with its own delay.
    fn spread(&mut self, from: usize, event: impl Fn(usize, usize) -> Event) {
        for to in (0..self.nodes.len()).filter(|to| *to != from) {
            if self.are_connected(from, to) {
                let delay = self.delay();
                self.push(delay, event(to, from));
            }
        }
    }

    /// Draws a log-normal delay: one in a hundred exceeds five times the median.
    fn delay(&mut self) -> i64 {
        let bell = (0..12).map(|_| self.random.share()).sum::<f64>() - 6.0;
        (self.plan.gossip * (bell * 0.7).exp()) as i64
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Wake(place) => {
                self.nodes[place].wakes = None;
                self.feed(place, Input::Wake);
            }
            Event::Write(place, life, action) if life == self.nodes[place].life => self.write(place, action),
            Event::Write(..) => {}
            Event::Record(to, from, recorded) if to == from || self.are_connected(to, from) => {
                self.take_records(to, from, recorded)
            }
            Event::Case(to, from, case) if to == from || self.are_connected(to, from) => self.hold(to, *case),
            Event::WriteEntry(place, life, entry) if life == self.nodes[place].life => {
                self.nodes[place].written += 1;
                let id = record(place as u8 + 1, self.nodes[place].written);
                self.spread(place, |to, from| Event::Entry(to, from, id, entry.clone()));
                self.happen(Event::Entry(place, place, id, entry));
            }
            Event::Entry(to, from, id, entry) if to == from || self.are_connected(to, from) => {
                self.take_entries(to, from, id, entry)
            }
            Event::Record(..) | Event::Case(..) | Event::WriteEntry(..) | Event::Entry(..) => {}
            Event::Arrive(place, life, receiver, id, notice) => self.arrive(place, life, receiver, id, *notice),
            Event::Answer(place, life, id, outcome) if life == self.nodes[place].life => {
                self.run(place, |machine, now, effects| machine.handle_outcome(id, outcome, now, effects));
            }
            Event::Answer(..) => {}
            Event::Round => self.round(),
        }
    }

    /// Gives a node a record after the earlier ones of its author, as replication does.
    fn take_records(&mut self, to: usize, from: usize, last: Recorded) {
        let earlier = self.nodes[from].records.range(EventId { seq: 0, ..last.record }..last.record);
        let mut records: Vec<Recorded> =
            earlier.map(|(_, (_, recorded))| recorded).filter(|it| !self.has(to, it)).cloned().collect();
        records.extend(Some(last).filter(|last| !self.has(to, last)));
        for recorded in &records {
            self.nodes[to].records.insert(recorded.record, (self.now, recorded.clone()));
        }
        self.run(to, |machine, now, _| records.into_iter().for_each(|it| machine.apply(Input::Action(it), now)));
        self.feed(to, Input::Wake);
    }

    fn has(&self, place: usize, recorded: &Recorded) -> bool {
        self.nodes[place].records.contains_key(&recorded.record)
    }

    /// Gives a node an entry after the earlier ones of its author, as replication does.
    fn take_entries(&mut self, to: usize, from: usize, last: EventId, entry: Entry) {
        let earlier = self.nodes[from].entries.range(EventId { seq: 0, ..last }..last);
        let mut entries: Vec<_> = earlier.map(|(id, (_, entry))| (*id, entry.clone())).collect();
        entries.push((last, entry));
        entries.retain(|(id, _)| !self.nodes[to].entries.contains_key(id));
        for (id, entry) in entries {
            self.nodes[to].entries.insert(id, (self.now, entry.clone()));
            self.feed(to, Input::Entry(id, entry));
        }
    }

    /// Gives evidence to one node, unless it has evidence that is as recent.
    pub(crate) fn hold(&mut self, place: usize, case: Case) {
        let id = case.episode.id;
        let known = self.nodes[place].cases.get(&id).is_some_and(|(_, known)| known.episode.to >= case.episode.to);
        if !known {
            self.nodes[place].cases.insert(id, (self.now, case.clone()));
            self.feed(place, proposed(case));
        }
    }

    pub(crate) fn write(&mut self, place: usize, action: Action) {
        assert_eq!(action.check(), Ok(()), "what a node says can be written");
        self.nodes[place].written += 1;
        let recorded = recorded(place as u8 + 1, self.nodes[place].written, action);
        self.spread(place, |to, from| Event::Record(to, from, recorded.clone()));
        self.happen(Event::Record(place, place, recorded));
    }

    fn arrive(&mut self, place: usize, life: u64, receiver: String, id: NoticeId, notice: Notice) {
        self.attempts += 1;
        if self.hanging.len() < self.plan.hanging {
            self.hanging.insert(place);
        }
        if self.hanging.contains(&place) {
            let timeout = Outcome::Failed(None, "timeout".to_owned());
            self.push(self.plan.hangs_for, Event::Answer(place, life, id, timeout));
            return;
        }
        let mut outcome = match &self.plan.broken {
            Some((channel, outcome))
                if *channel == receiver && self.plan.broken_for.is_none_or(|node| node == place) =>
            {
                outcome.clone()
            }
            _ => (self.plan.answer)(self.now),
        };
        if matches!(outcome, Outcome::Delivered(_)) {
            self.deliveries.push(Delivery { at: self.now, by: place, receiver, notice });
            if self.plan.dies_after_sending && self.deliveries.len() == 1 {
                self.kill(place);
            }
            if self.plan.lost_answers.is_some_and(|every| self.deliveries.len().is_multiple_of(every)) {
                outcome = Outcome::Failed(None, "no answer".to_owned());
            }
        }
        let delay = self.plan.slowness + 100 + self.random.below(300) as i64;
        self.push(delay, Event::Answer(place, life, id, outcome));
    }

    pub(crate) fn feed(&mut self, place: usize, input: Input) {
        self.run(place, |machine, now, effects| step(machine, input, now, effects));
    }

    /// Calls the notifier of a node, and schedules its effects.
    pub(crate) fn run(&mut self, place: usize, call: impl FnOnce(&mut Notifier, Timestamp, &mut Vec<Effect>)) {
        let node = &mut self.nodes[place];
        let now = self.now.plus_millis(node.skew);
        let Some(machine) = &mut node.machine else { return };
        let mut effects = Vec::new();
        call(machine, now, &mut effects);
        let wakes = next_step(machine);
        let life = node.life;
        if let Some(at) = wakes.filter(|at| node.wakes.is_none_or(|planned| *at < planned)) {
            node.wakes = Some(at);
            self.push((at.0 - now.0 + 999_999) / 1_000_000, Event::Wake(place));
        }
        for effect in effects {
            self.note_alarm(place, &effect);
            match effect {
                Effect::Append(action) => self.push(WRITE, Event::Write(place, life, action)),
                Effect::Record(entry) => self.push(WRITE, Event::WriteEntry(place, life, entry)),
                Effect::Send { receiver, id, notice, .. } => {
                    let delay = 50 + self.random.below(200) as i64;
                    self.push(delay, Event::Arrive(place, life, receiver, id, notice));
                }
            }
        }
    }

    fn note_alarm(&mut self, by: usize, effect: &Effect) {
        let incidents = match effect {
            Effect::Append(Action { kind: ActionKind::Escalated(step), .. }) => &step.incidents,
            Effect::Send { notice, .. } if notice.status == Status::Firing => &notice.incidents,
            _ => return,
        };
        self.alarms.push(Alarm { at: self.now, by, incidents: incidents.clone() });
    }

    /// Runs once a second: updates reachability and sends what nodes have missed.
    fn round(&mut self) {
        for a in 0..self.nodes.len() {
            for b in 0..self.nodes.len() {
                if a != b && self.are_connected(a, b) {
                    self.nodes[a].last_seen[b] = self.now;
                    self.catch_up(a, b);
                }
            }
        }
        for place in 0..self.nodes.len() {
            self.send_roster(place);
        }
        self.push(ROUND, Event::Round);
    }

    /// Sends `to` what it lacks and `from` has had for a while.
    fn catch_up(&mut self, to: usize, from: usize) {
        let old = self.now.plus_millis(-2_000 - (self.plan.gossip * 4.0) as i64);
        let ours = &self.nodes[to];
        let theirs = &self.nodes[from];
        let records = theirs.records.iter().filter(|(id, (at, _))| *at <= old && !ours.records.contains_key(id));
        let records: Vec<Recorded> = records.map(|(_, (_, recorded))| recorded.clone()).collect();
        let lacks = |id: &IncidentId, case: &Case| {
            ours.cases.get(id).is_none_or(|(_, known)| known.episode.to < case.episode.to)
        };
        let cases = theirs.cases.iter().filter(|(id, (at, case))| *at <= old && lacks(id, case));
        let cases: Vec<Case> = cases.map(|(_, (_, case))| case.clone()).collect();
        let entries = theirs.entries.iter().filter(|(id, (at, _))| *at <= old && !ours.entries.contains_key(id));
        for (id, entry) in Vec::from_iter(entries.map(|(id, (_, entry))| (*id, entry.clone()))) {
            let delay = self.delay();
            self.push(delay, Event::Entry(to, from, id, entry));
        }
        for recorded in records {
            let delay = self.delay();
            self.push(delay, Event::Record(to, from, recorded));
        }
        for case in cases {
            let delay = self.delay();
            self.push(delay, Event::Case(to, from, Box::new(case)));
        }
    }

    fn send_roster(&mut self, place: usize) {
        let gone = self.now.plus_millis(-GONE);
        let this = &self.nodes[place];
        let member = |other: usize| Member {
            name: format!("site-{other}"),
            reachable: other == place || this.last_seen[other] > gone,
            serves: None,
        };
        let members: BTreeMap<NodeId, Member> =
            (0..self.nodes.len()).map(|other| (node(other as u8 + 1), member(other))).collect();
        let last_seen = (0..self.nodes.len()).filter(|other| self.are_connected(place, *other));
        let old = self.now.plus_millis(-10_000 - (self.plan.gossip * 8.0) as i64);
        let mut theirs = last_seen.flat_map(|other| self.nodes[other].records.iter());
        let in_step = !self.plan.out_of_sync && theirs.all(|(id, (at, _))| *at > old || this.records.contains_key(id));
        let gossip_p99 = (self.plan.gossip * 5.1) as i64;
        self.feed(place, Input::Roster(Roster { members, gossip_p99, in_step }));
    }
}
