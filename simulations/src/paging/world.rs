//! Plays a history on real members, and tells the model all that happens.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_respond::{ActionKind, Incident, Silence};
use vigil_turns::{Member, Roster};

use super::history::{Decision, HOSTS, History, Kind, Muted, Routing, Seconds, Step};
use super::judge::{Judge, kind_of};
use super::logs::{Content, Logs, node};
use super::member::Process;
use super::metric::Samples;
use super::model::{Batch, Model};
use super::{PagingStats, documents, seconds, time};
use crate::checkers::{CheckResult, Violation, ensure};
use crate::mutants::Mutant;
use crate::trace::Trace;

/// The seconds of a beat at which hosts log, the metric rule is evaluated, and the model judges.
const LOGGED_AT: Seconds = 10;
const METRICS_AT: Seconds = 31;
const JUDGED_AT: Seconds = 55;
/// Further seconds at which detection runs: when counts are due, and when a grace period is over.
const DETECTED_AT: [Seconds; 4] = [21, 31, 71, 91];
/// Milliseconds that a block takes to the other members.
const LATENCY_MS: i64 = 1_000;
/// For so many beats after a step, each is judged. Later it is every sixth.
const WATCHED_BEATS: i64 = 24;
/// The beats after the last step, in which all must come to rest.
const LAST_BEATS: i64 = 30;

#[derive(Clone, Copy)]
struct Host {
    errors: u64,
    burst: u64,
    sends_heartbeats: bool,
    delay: Seconds,
}

pub(super) struct World<'t> {
    now: Timestamp,
    beat: Seconds,
    logs: Logs,
    processes: Vec<Option<Process>>,
    stopped: Vec<Option<Timestamp>>,
    cut_off: BTreeSet<usize>,
    hosts: BTreeMap<&'static str, Host>,
    /// What the hosts have logged, with the time from which their member can have it.
    on_the_way: Vec<(Seconds, Batch)>,
    logs_kept_for: Option<Seconds>,
    model: Model,
    judge: Judge,
    mutant: Option<Mutant>,
    trace: &'t mut Trace,
}

impl<'t> World<'t> {
    pub(super) fn play(
        history: &History,
        mutant: Option<Mutant>,
        trace: &'t mut Trace,
    ) -> Result<PagingStats, Violation> {
        let host = Host { errors: 0, burst: 0, sends_heartbeats: true, delay: 0 };
        let mut world = World {
            now: time(0),
            beat: history.beat,
            logs: Logs::new(history.members),
            processes: (0..history.members).map(|_| None).collect(),
            stopped: vec![None; history.members],
            cut_off: BTreeSet::new(),
            hosts: HOSTS.map(|name| (name, host)).into(),
            on_the_way: Vec::new(),
            logs_kept_for: None,
            model: Model::new(history.beat),
            judge: Judge::default(),
            mutant,
            trace,
        };
        world.repair();
        for step in history.steps.iter().chain(&[Step::Repair, Step::Wait { beats: LAST_BEATS }]) {
            world.note(format_args!("{step:?}"));
            world.take(*step).inspect_err(|_| world.note_reasons())?;
        }
        Ok(PagingStats { hours: seconds(world.now).unsigned_abs() / 3_600, ..world.judge.stats })
    }

    fn note(&mut self, text: std::fmt::Arguments<'_>) {
        let at = seconds(self.now);
        self.trace.untimed_line(format_args!(
            "{}d {:02}:{:02}:{:02}  {text}",
            at / 86_400,
            at / 3_600 % 24,
            at / 60 % 60,
            at % 60
        ));
    }

    /// Notes what `vigil alerts why` would say about the open incidents.
    fn note_reasons(&mut self) {
        let member = self.running(0);
        for incident in self.incidents(member).iter().filter(|incident| !incident.state.is_over()) {
            let why = self.processes[member].as_ref().map(|process| process.notifier.why(&incident.id, self.now));
            self.note(format_args!("{:.6}: {why:?}", incident.id.to_string()));
        }
    }

    fn take(&mut self, step: Step) -> CheckResult {
        let now = seconds(self.now);
        match step {
            Step::Wait { beats } => {
                return (0..beats)
                    .try_for_each(|beat| self.pass_beat(beat < WATCHED_BEATS || beat % 6 == 0 || beat == beats - 1));
            }
            Step::Activate { member, rule } => self.choose(member, rule.kind, Some(rule)),
            Step::Deactivate { member, kind } => self.choose(member, kind, None),
            Step::Errors { host, count } => self.host(host).errors = count,
            Step::Burst { host, count } => self.host(host).burst = count,
            Step::Heartbeats { host, are_sent } => self.host(host).sends_heartbeats = are_sent,
            Step::Delay { host, beats } => self.host(host).delay = beats * self.beat,
            Step::Configure(routing) => self.configure(routing),
            Step::Silence { member, of, beats } => self.silence(member, of, now + beats * self.beat),
            Step::ExpireSilences { member } => self.expire_silences(member),
            Step::Decide { member, kind, decision } => self.decide(member, kind, decision),
            Step::Restart { member } => {
                let member = self.running(member);
                self.stop(member);
                self.start(member);
            }
            Step::Stop { member } if self.processes.iter().flatten().count() > 1 => self.stop(self.running(member)),
            Step::Stop { .. } => {}
            Step::CutOff { member } => {
                self.cut_off.extend((self.processes.len() > 1).then(|| member % self.processes.len()))
            }
            Step::Repair => self.repair(),
            Step::KeepLogs { beats } => self.logs_kept_for = Some(beats * self.beat),
        }
        // People need a moment for each step, and what they have done spreads meanwhile.
        self.model.note_cluster(self.is_whole(), now);
        self.run_until(self.now.plus_millis(100))
    }

    fn host(&mut self, name: &'static str) -> &mut Host {
        self.hosts.get_mut(name).expect("all hosts are known")
    }

    /// Returns the first member from this one on that runs.
    fn running(&self, member: usize) -> usize {
        let members = self.processes.len();
        (member..).map(|member| member % members).find(|member| self.processes[*member].is_some()).expect("one runs")
    }

    fn is_whole(&self) -> bool {
        self.cut_off.is_empty() && self.processes.iter().all(Option::is_some)
    }

    fn start(&mut self, member: usize) {
        let settings = documents::settings(&self.model.routing, self.beat);
        self.processes[member] =
            Some(Process::start(member, settings, &self.logs, self.stopped[member], self.now, self.mutant));
        self.model.restarted = seconds(self.now);
    }

    fn stop(&mut self, member: usize) {
        self.processes[member].take().into_iter().for_each(|process| process.stop(&mut self.logs, self.now));
        self.stopped[member] = Some(self.now);
    }

    fn repair(&mut self) {
        self.cut_off.clear();
        for member in 0..self.processes.len() {
            if self.processes[member].is_none() {
                self.start(member);
            }
        }
    }

    fn choose(&mut self, member: usize, kind: Kind, rule: Option<super::history::Rule>) {
        self.logs.append(self.running(member), Content::Rule(kind, rule), self.now);
        self.model.choose(kind, rule, seconds(self.now));
    }

    fn configure(&mut self, routing: Routing) {
        self.model.configure(routing, seconds(self.now));
        let settings = documents::settings(&routing, self.beat);
        self.processes
            .iter_mut()
            .flatten()
            .for_each(|process| process.notifier.set_settings(settings.clone(), self.now));
    }

    fn act(&mut self, member: usize, kind: ActionKind) {
        let member = self.running(member);
        self.processes[member].iter_mut().for_each(|process| process.act(kind.clone(), &mut self.logs, self.now));
    }

    fn silence(&mut self, member: usize, of: Muted, until: Seconds) {
        let test = match of {
            Muted::Host(host) => format!("host={host}"),
            Muted::Rule(kind) => format!("rule=~\"{}(/.*)?\"", kind.id()),
        };
        let tests = vec![test.parse().expect("the test is valid")];
        self.act(
            member,
            ActionKind::Silence(Silence { tests, from: self.now, until: time(until), runs_workflows: false }),
        );
        self.model.silences.push((of, seconds(self.now)..until));
    }

    /// Only where every member knows all silences, so that the model need not know which.
    fn expire_silences(&mut self, member: usize) {
        let now = seconds(self.now);
        if !self.model.is_settled(now)
            || self.model.silences.last().is_some_and(|(_, span)| span.start + LOGGED_AT > now)
        {
            return;
        }
        let known =
            self.processes.iter().flatten().take(1).flat_map(|process| process.notifier.memory().silences().iter());
        for id in Vec::from_iter(known.filter(|(_, state)| state.is_active(self.now)).map(|(id, _)| id)) {
            self.act(member, ActionKind::ExpireSilence(id));
        }
        self.model.silences.iter_mut().for_each(|(_, span)| span.end = span.end.min(now));
    }

    fn decide(&mut self, member: usize, kind: Kind, decision: Decision) {
        let now = seconds(self.now);
        let is_meant = |incident: &&Incident| kind_of(incident) == kind && !incident.state.is_over();
        for incident in self.incidents(self.running(member)).iter().filter(is_meant) {
            let decided = match decision {
                Decision::Acknowledge { beats } => {
                    vigil_respond::Decision::Acknowledge(beats.map(|beats| time(now + beats * self.beat)))
                }
                Decision::Unacknowledge => vigil_respond::Decision::Unacknowledge,
                Decision::Resolve => vigil_respond::Decision::Resolve,
            };
            self.act(member, ActionKind::Incident(incident.id, decided));
            self.model.decisions.push((incident.id, decision, now));
        }
    }

    fn incidents(&self, member: usize) -> Vec<Incident> {
        self.processes[member].iter().flat_map(|process| process.notifier.incidents(self.now)).collect()
    }

    fn pass_beat(&mut self, is_judged: bool) -> CheckResult {
        let start = seconds(self.now) / self.beat * self.beat;
        if let Some(kept_for) = self.logs_kept_for {
            self.logs.expired_until = self.logs.expired_until.max(time(start - kept_for));
            self.model.logs_expired_until = seconds(self.logs.expired_until);
        }
        let mut moments =
            Vec::from_iter(DETECTED_AT.into_iter().chain([LOGGED_AT, JUDGED_AT]).filter(|at| *at < self.beat));
        moments.sort_unstable();
        for moment in moments {
            self.run_until(time(start + moment))?;
            if moment == LOGGED_AT {
                self.log_events(start + moment);
            }
            if moment == METRICS_AT {
                self.evaluate_metric_rule(start + LOGGED_AT);
            }
            if moment == JUDGED_AT && is_judged {
                let views: Vec<Vec<Incident>> = (0..self.processes.len())
                    .filter(|it| self.processes[*it].is_some())
                    .map(|it| self.incidents(it))
                    .collect();
                for change in self.judge.changes(&views[0]) {
                    self.note(format_args!("{change}"));
                }
                self.judge.check(&views, &self.model, start + moment)?;
            }
        }
        self.run_until(time(start + self.beat))
    }

    /// Lets each host log, and delivers what has come through. A host keeps its events while its member is down.
    fn log_events(&mut self, now: Seconds) {
        for (name, host) in &mut self.hosts {
            let errors = host.errors + std::mem::take(&mut host.burst);
            let batch = Batch { host: name, at: now, errors, has_heartbeat: host.sends_heartbeats, arrived: now };
            self.on_the_way.push((now + host.delay, batch));
        }
        for (from, batch) in std::mem::take(&mut self.on_the_way) {
            let member = self.member_of(batch.host);
            if from > now || self.processes[member].is_none() {
                self.on_the_way.push((from, batch));
                continue;
            }
            self.logs.append(member, Content::Events(Arc::new(events(&batch))), self.now);
            self.model.receive(Batch { arrived: now, ..batch });
        }
    }

    fn member_of(&self, host: &str) -> usize {
        HOSTS.iter().position(|known| *known == host).unwrap_or(0) % self.processes.len()
    }

    fn are_linked(&self, member: usize, other: usize) -> bool {
        [member, other]
            .iter()
            .all(|it| self.processes[*it].is_some() && (member == other || !self.cut_off.contains(it)))
    }

    /// All members evaluate at once, so that they often report the same.
    fn evaluate_metric_rule(&mut self, logged_at: Seconds) {
        for member in 0..self.processes.len() {
            let (seen, out_of_reach) =
                HOSTS.into_iter().partition::<BTreeSet<_>, _>(|host| self.are_linked(member, self.member_of(host)));
            let samples = Samples {
                errors: seen.into_iter().map(|host| (host, self.model.errors_at(host, logged_at))).collect(),
                out_of_reach,
            };
            self.processes[member]
                .iter_mut()
                .for_each(|process| process.evaluate_metric_rule(&samples, &mut self.logs, self.now));
        }
    }

    /// Lets all members work now, and whenever one of them needs it before `end`.
    fn run_until(&mut self, end: Timestamp) -> CheckResult {
        for round in 0.. {
            ensure(round < 10_000, "the members come to rest", || format!("at second {}", seconds(self.now)))?;
            let mut next = end;
            let written = |logs: &Logs| (0..logs.arrivals.len()).map(|member| logs.len(member)).sum::<usize>();
            let before = written(&self.logs);
            let rosters: Vec<Roster> = (0..self.processes.len()).map(|member| self.replicate(member)).collect();
            let is_fetching = rosters.iter().any(|roster| !roster.in_step);
            for (member, roster) in rosters.into_iter().enumerate() {
                next = self.work(member, roster)?.map_or(next, |at| at.min(next));
            }
            if is_fetching || written(&self.logs) != before {
                next = next.min(self.now.plus_millis(LATENCY_MS));
            }
            self.now = next.max(self.now.plus_millis(50)).min(end);
            if self.now == end {
                break;
            }
        }
        Ok(())
    }

    /// Gives a member what its peers have, and returns its view of them.
    fn replicate(&mut self, member: usize) -> Roster {
        let members = 0..self.processes.len();
        let peers: Vec<usize> = members.clone().filter(|other| self.are_linked(member, *other)).collect();
        let in_step = self.logs.fetch(member, &peers);
        let row =
            |other| (node(other), Member { reachable: other == member || peers.contains(&other), ..Member::default() });
        Roster { members: members.map(row).collect(), in_step, gossip_p99: LATENCY_MS }
    }

    /// Does one round of a member, and returns when it needs the next.
    fn work(&mut self, member: usize, roster: Roster) -> Result<Option<Timestamp>, Violation> {
        let Some(process) = &mut self.processes[member] else { return Ok(None) };
        let pages = process.round(&mut self.logs, roster, self.now);
        let wake_at = process.wake_at();
        for page in pages {
            let about = Vec::from_iter(
                page.notice.members.iter().map(|it| format!("{:.6} {}", it.incidents[0].to_string(), it.status)),
            );
            self.note(format_args!(
                "member {member} tells {} {}: {}",
                page.receiver,
                page.notice.status,
                about.join(", ")
            ));
            self.judge.hear(&page, &self.incidents(member), &self.model, seconds(self.now))?;
        }
        Ok(wake_at)
    }
}

fn events(batch: &Batch) -> Records {
    let mut records = Records::new();
    for kind in std::iter::repeat_n("error", batch.errors as usize).chain(batch.has_heartbeat.then_some("heartbeat")) {
        let mut fields = RecordBuilder::new();
        fields.push("logsource.product", Value::Str("simulation"));
        fields.push("host", Value::Str(batch.host));
        fields.push("kind", Value::Str(kind));
        records.push(&mut fields, time(batch.at), false).expect("a small record");
    }
    records
}
