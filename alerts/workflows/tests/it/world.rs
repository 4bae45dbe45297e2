//! A simulated cluster: the real engine, steps and record format, with a seeded network, clocks and crashes.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_model::{Cause, ClusterId, Hash, IncidentId, NodeId, Timestamp};
use vigil_respond::Settings;
use vigil_respond::channel::Receivers;
use vigil_respond::routing::{Routing, Secrets};
use vigil_turns::{Member, Roster};
use vigil_workflows::runs::{Ending, Phase, Report, Run, RunRecord, Runs};
use vigil_workflows::steps::Attempt;
use vigil_workflows::{
    Active, Attention, Catalog, Effect, Engine, Incidents, Job, Sighting, Situation, Subject, Workflow,
};

use crate::outside::Outside;

const START: Timestamp = Timestamp(1_800_000_000_000_000_000);
const TICK: i64 = 500;
/// Two such delays fit into one turn.
const DELAY_MAX: u64 = 1_500;
const ALERTS: &str = "
secrets:
  tracker: {value: s3cret-token, hosts: [tracker.example]}
  hook: {value: 'https://hooks.example/in/s3cret-of-the-hook', hosts: [hooks.example]}
workflow_hosts: [hooks.example]
receivers:
  chat: {slack: {token: xoxb-1, channel: general}}
  pager: {pagerduty: key}
  down: {webhook: 'http://down.example/'}
";

pub(crate) struct Node {
    id: NodeId,
    engine: Engine,
    pub(crate) runs: Runs,
    skew: i64,
    /// When it learns of the incident.
    pub(crate) detects_at: i64,
    pub(crate) side: usize,
    /// Its workflows, if they differ from those of the others.
    pub(crate) catalog: Option<Catalog>,
    down_until: i64,
    /// Records on their way, with their author and time of arrival.
    inbox: Vec<(i64, usize, RunRecord)>,
    /// Attempts that have had their effect, with the time at which their response arrives.
    responses: Vec<(i64, Job, Report)>,
}

pub(crate) struct World {
    seed: u64,
    pub(crate) nodes: Vec<Node>,
    pub(crate) outside: Outside,
    pub(crate) catalog: Catalog,
    pub(crate) routing: Routing,
    pub(crate) incident: Sighting,
    /// So many times, a member crashes between the effect of an attempt and its report.
    pub(crate) crashes: u64,
    /// When the actions end.
    pub(crate) lapse: Option<Timestamp>,
    pub(crate) log: Vec<(NodeId, RunRecord)>,
}

pub(crate) fn active(id: &str, text: &str) -> Active {
    let workflow = Workflow::parse(&format!("name: {id}\n{text}")).expect("a valid workflow");
    Active { id: id.to_owned(), workflow: Arc::new(workflow), since: START }
}

fn routing() -> Routing {
    let (section, mut faults) = vigil_yaml::read(ALERTS);
    let section = section.expect("YAML");
    let no_files = |_: &str| Err(Cause::new("no files"));
    let settings = Settings::read(&section, &mut faults);
    let channels = settings.receivers.iter().map(|(id, receiver)| (id.as_str(), &receiver.channel));
    let receivers = Receivers::read(channels, &no_files, &mut faults);
    let secrets = Secrets::read(&section, &no_files, &mut faults);
    assert_eq!(faults, []);
    Routing::of_file(settings, receivers, secrets)
}

impl World {
    pub(crate) fn new(seed: u64, members: u8, workflow: &str) -> World {
        let labels = [("ip", "203.0.113.7"), ("user", "ana"), ("host", "web-1"), ("rule", "ssh")];
        let labels = labels.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let subject = Subject { title: "Guessing".to_owned(), labels, ..Subject::default() };
        let id = IncidentId([9; 16]);
        let mut world = World {
            seed,
            nodes: Vec::new(),
            outside: Outside::default(),
            catalog: Catalog::new(vec![active("w", workflow)]),
            routing: routing(),
            incident: Sighting { id, names: vec![id], subject, changed: Some(START), ..Sighting::default() },
            crashes: 0,
            lapse: None,
            log: Vec::new(),
        };
        for number in 0..members {
            let id = NodeId([number; 32]);
            let skew = if number == 0 { 0 } else { world.random(1_200_000) as i64 - 600_000 };
            let engine = Engine::new(id, ClusterId::default(), START.plus_millis(skew));
            let runs = Runs::default();
            world.nodes.push(Node {
                id,
                engine,
                runs,
                skew,
                detects_at: 0,
                side: 0,
                catalog: None,
                down_until: 0,
                inbox: Vec::new(),
                responses: Vec::new(),
            });
        }
        world
    }

    /// Returns a single node whose workflow has these steps.
    pub(crate) fn alone(steps: &[&str]) -> World {
        World::new(1, 1, &format!("workflow:\n- {}", steps.join("\n- ")))
    }

    pub(crate) fn random(&mut self, below: u64) -> u64 {
        let hash = Hash::of("simulation", &self.seed.to_le_bytes());
        self.seed = u64::from_le_bytes(std::array::from_fn(|at| hash.0[at]));
        self.seed % below
    }

    pub(crate) fn now(&self) -> Timestamp {
        START.plus_millis(self.outside.clock.get())
    }

    pub(crate) fn pass(&mut self, seconds: i64) {
        for _ in 0..seconds * 1_000 / TICK {
            self.outside.clock.set(self.outside.clock.get() + TICK);
            for node in 0..self.nodes.len() {
                if self.reaches(node, node) {
                    self.receive(node);
                    self.decide(node);
                }
            }
        }
    }

    /// Lets time pass until every member knows that the run has ended.
    pub(crate) fn finish(&mut self) -> Ending {
        for _ in 0..200 {
            self.pass(5);
            if self.nodes.iter().all(|node| node.runs.all().any(|run| run.end().is_some())) {
                return self.run().end().expect("it has ended").0;
            }
        }
        panic!("the run does not end: {:#?}", self.log);
    }

    pub(crate) fn set(&mut self, attention: Attention) {
        self.incident.attention = attention;
    }

    /// Returns the only run.
    pub(crate) fn run(&self) -> &Run {
        let runs = self.nodes[0].runs.newest_first();
        assert_eq!(runs.len(), 1);
        runs[0]
    }

    pub(crate) fn effects(&self) -> Vec<String> {
        self.outside.effects.borrow().clone()
    }

    /// Whether the content of any record has this text.
    pub(crate) fn has_recorded(&self, text: &str) -> bool {
        format!("{:?}", self.log).contains(text)
    }

    pub(crate) fn append(&mut self, author: usize, record: &RunRecord) {
        let records = record.to_records();
        let read: Vec<_> = records.iter().flatten().map(|it| RunRecord::read(&it).expect("it was written")).collect();
        self.log.extend(read.iter().map(|record| (self.nodes[author].id, record.clone())));
        for node in 0..self.nodes.len() {
            let delay = if node == author { 0 } else { self.random(DELAY_MAX) as i64 };
            // Each log arrives in its order.
            let last = self.nodes[node].inbox.iter().filter(|it| it.1 == author).map(|it| it.0).max();
            let arrival = (self.outside.clock.get() + delay).max(last.unwrap_or_default());
            self.nodes[node].inbox.extend(read.iter().map(|record| (arrival, author, record.clone())));
        }
    }

    fn reaches(&self, from: usize, to: usize) -> bool {
        self.nodes[from].side == self.nodes[to].side && self.nodes[to].down_until <= self.outside.clock.get()
    }

    fn receive(&mut self, index: usize) {
        let clock = self.outside.clock.get();
        let now = self.now();
        let sides: Vec<usize> = self.nodes.iter().map(|node| node.side).collect();
        let node = &mut self.nodes[index];
        for (_, author, record) in
            node.inbox.extract_if(.., |(at, author, _)| *at <= clock && sides[*author] == sides[index])
        {
            node.runs.apply(record, NodeId([author as u8; 32]));
        }
        for (_, job, report) in node.responses.extract_if(.., |(at, ..)| *at <= clock) {
            node.engine.finish(&job, report, now.plus_millis(node.skew));
        }
    }

    fn decide(&mut self, index: usize) {
        let member = |other: usize| {
            (
                self.nodes[other].id,
                Member { name: other.to_string(), reachable: self.reaches(index, other), ..Member::default() },
            )
        };
        let peers = Roster { members: (0..self.nodes.len()).map(member).collect(), gossip_p99: 0, in_step: true };
        let is_detected = self.outside.clock.get() >= self.nodes[index].detects_at;
        // The target of an action is also its id and its state.
        let done = |id: &str| Report::done("done").with_output(serde_json::json!({ Report::ACTION: id, "state": id }));
        let lapse = self.lapse;
        let own_catalog = self.nodes[index].catalog.clone();
        let situation = Situation {
            now: self.now().plus_millis(self.nodes[index].skew),
            peers: &peers,
            catalog: own_catalog.as_ref().unwrap_or(&self.catalog),
            incidents: &Incidents::new(is_detected.then(|| self.incident.clone()).into_iter().collect()),
            routing: &self.routing,
            crossed: &BTreeSet::new(),
            action_result: &|id, phase| (id != "unapproved" || phase == Phase::Revert).then(|| done(id)),
            action_node: &|_| Some("0".to_owned()),
            action_lapse: &|_| lapse,
        };
        let node = &mut self.nodes[index];
        for effect in node.engine.decide(&mut node.runs, &situation) {
            match effect {
                Effect::Append(record) => self.append(index, &record),
                Effect::Perform(job) => self.perform(index, *job),
            }
        }
    }

    fn perform(&mut self, index: usize, job: Job) {
        let clock = self.outside.clock.get();
        let blocks = self.outside.count("block");
        let report = Attempt { job: &job, routing: &self.routing, services: &self.outside }.perform();
        if self.outside.count("block") > blocks {
            self.lapse = None;
        }
        if self.crashes > 0 && self.random(2) == 0 {
            self.crashes -= 1;
            let down_until = clock + self.random(90_000) as i64;
            let node = &mut self.nodes[index];
            node.down_until = down_until;
            node.engine = Engine::new(node.id, ClusterId::default(), START.plus_millis(down_until + node.skew));
            return node.responses.clear();
        }
        // A slow server takes longer than the next member's turn.
        let duration = if self.nodes.len() > 1 { self.random(14_000) as i64 } else { 0 };
        self.nodes[index].responses.push((clock + duration, job, report));
    }
}
