//! Executes the commands of a story on a cluster without random faults or timings.

use std::collections::BTreeMap;

use vigil_model::{Class, Epoch, RecordBuilder, Records, Value};

use crate::checkers::Violation;
use crate::cluster::Cluster;
use crate::cluster::event::Condition;
use crate::cluster::net::Weather;
use crate::cluster::plan::{Plan, Rates};
use crate::cluster::site::{Site, Stage as SiteStage, Trust};
use crate::cluster::users::Purpose;
use crate::error::SimError;
use crate::random::Random;
use crate::script::parse::{Command, Payload};
use crate::trace::Trace;
use crate::world::MS;

/// Timeout of a command, in virtual milliseconds.
const TIMEOUT_MS: u64 = 120_000;
/// Polling interval while a command waits.
const POLL_MS: u64 = 10;

/// The cluster on which a story runs.
pub(crate) struct Stage<'a> {
    pub(crate) cluster: Cluster<'a>,
    /// Output of the current command.
    pub(crate) output: Vec<String>,
}

type StepResult = Result<(), SimError>;

impl<'a> Stage<'a> {
    pub(crate) fn new(trace: &'a mut Trace) -> Stage<'a> {
        let plan = Plan {
            sites: 0,
            storm_ms: 0..0,
            client_ms: 1..2,
            faults: BTreeMap::new(),
            power_loss: 0,
            crash_between: 0,
        };
        let cluster = Cluster::with(plan, Rates::steady(), Weather::steady(), Random::new(1), trace);
        Stage { cluster, output: Vec::new() }
    }

    /// Executes a command and returns its output.
    pub(crate) fn act(&mut self, command: Command) -> Result<Vec<String>, SimError> {
        self.output.clear();
        self.cluster.message_lines.clear();
        match command {
            Command::Nodes(count) => self.nodes(count)?,
            Command::Alone(name) => self.alone(name)?,
            Command::Submit { site, what, class } => self.submit(&site, what, class)?,
            Command::Cut { groups, one_way } => self.cut(&groups, one_way)?,
            Command::Heal => self.cluster.heal(),
            Command::Crash { site, power } => {
                let site = self.site(&site)?;
                self.sound(|cluster| cluster.crash(site, power))?;
            }
            Command::Start(site) => {
                let site = self.site(&site)?;
                self.sound(|cluster| cluster.start(site))?;
            }
            Command::Stop(site) => self.stop(&site)?,
            Command::Snapshot(site) => {
                let site = self.site(&site)?;
                self.cluster.snapshot(site);
            }
            Command::Restore(site) => {
                let site = self.site(&site)?;
                self.sound(|cluster| cluster.restore(site))?;
            }
            Command::Clone(site) => self.clone_site(&site)?,
            Command::Join { site, by } => self.join(site, &by)?,
            Command::Remove { site, by } => self.remove(&site, &by)?,
            Command::Equivocate { site, groups } => self.equivocate(site, &groups)?,
            Command::Flip { site, on } => {
                let site = self.site(&site)?;
                match on {
                    true => drop(self.cluster.sites[site].conditions.insert(Condition::Noisy)),
                    false => drop(self.cluster.sites[site].conditions.remove(&Condition::Noisy)),
                }
            }
            Command::Run(millis) => self.run(millis)?,
            Command::Settle => self.settle()?,
            Command::Listen(on) => self.cluster.listening = on,
            Command::Show(what) => self.show(&what)?,
        }
        let messages = std::mem::take(&mut self.cluster.message_lines);
        Ok(messages.into_iter().chain(std::mem::take(&mut self.output)).collect())
    }

    pub(crate) fn print(&mut self, line: impl Into<String>) {
        self.output.push(line.into());
    }

    pub(crate) fn site(&self, name: &str) -> Result<usize, SimError> {
        let found = self.cluster.sites.iter().position(|site| site.name == name);
        found.ok_or_else(|| SimError::invalid(format!("there is no node `{name}`")))
    }

    /// Runs `act` and the resulting effects. A violated invariant ends the story.
    fn sound<T>(&mut self, act: impl FnOnce(&mut Cluster<'a>) -> Result<T, Violation>) -> Result<T, SimError> {
        let done = act(&mut self.cluster)?;
        self.cluster.do_all()?;
        Ok(done)
    }

    fn run(&mut self, millis: u64) -> StepResult {
        let until = self.cluster.now_ns + millis * MS;
        while self.cluster.heap.next_at().is_some_and(|at| at <= until) {
            let (at, event) = self.cluster.heap.next().expect("there is one");
            self.sound(|cluster| cluster.step(at, event))?;
        }
        self.cluster.now_ns = until;
        Ok(())
    }

    /// Runs until the condition holds.
    fn run_until(&mut self, what: &str, holds: impl Fn(&Cluster<'a>) -> bool) -> StepResult {
        for _ in 0..TIMEOUT_MS / POLL_MS {
            if holds(&self.cluster) {
                return Ok(());
            }
            self.run(POLL_MS)?;
        }
        Err(SimError::unmet(format!("not after {} s: {what}", TIMEOUT_MS / 1_000)))
    }

    fn add(&mut self, name: String, stage: SiteStage) -> usize {
        let mut key = [0; 32];
        key[0] = self.cluster.sites.len() as u8 + 1;
        let mut site = Site::new(name, ed25519_dalek::SigningKey::from_bytes(&key));
        site.stage = stage;
        self.cluster.sites.push(site);
        self.cluster.sites.len() - 1
    }

    fn nodes(&mut self, count: usize) -> StepResult {
        if !self.cluster.sites.is_empty() || !(1..=9).contains(&count) {
            return Err(SimError::invalid("a story begins with 1 to 9 nodes"));
        }
        let names: Vec<String> = (0..count).map(|n| char::from(b'a' + n as u8).to_string()).collect();
        let founder = self.add(names[0].clone(), SiteStage::Member);
        self.sound(|cluster| cluster.start(founder))?;
        for name in &names[1..] {
            let site = self.add(name.clone(), SiteStage::Waiting(founder));
            self.enter(site, founder)?;
        }
        self.run_until("all are in step", |cluster| cluster.out_of_step().is_none())?;
        // Wait until all nodes are linked with each other and have exchanged everything.
        self.run(3_000)?;
        self.cluster.net.sent.clear();
        self.print(format!("{} founded the cluster, {} members", names[0], count));
        Ok(())
    }

    fn alone(&mut self, name: String) -> StepResult {
        let site = self.add(name, SiteStage::Alone);
        self.sound(|cluster| cluster.start(site))?;
        self.run(100)
    }

    /// Waits until a node has been admitted and runs as a member.
    fn enter(&mut self, site: usize, by: usize) -> StepResult {
        for _ in 0..1_000 {
            self.sound(|cluster| cluster.ask_admission(site, by))?;
            self.run(POLL_MS)?;
            if self.cluster.sites[site].stage == SiteStage::Member {
                return Ok(());
            }
        }
        Err(SimError::unmet(format!("{} is not admitted", self.cluster.sites[site].name)))
    }

    fn join(&mut self, name: String, by: &str) -> StepResult {
        let by = self.site(by)?;
        let site = match self.site(&name) {
            Ok(site) => site,
            Err(_) => self.add(name.clone(), SiteStage::Waiting(by)),
        };
        self.cluster.sites[site].stage = SiteStage::Waiting(by);
        self.enter(site, by)?;
        self.print(format!("{name} is a member, admitted by {}", self.cluster.sites[by].name));
        Ok(())
    }

    fn submit(&mut self, name: &str, what: Payload, class: Class) -> StepResult {
        let site = self.site(name)?;
        let Some(who) = self.cluster.sites[site].who() else {
            return Err(SimError::invalid(format!("{name} does not run")));
        };
        let records = records(&what, &mut self.cluster.numbers);
        let count = records.len();
        let id = self.sound(|cluster| cluster.submit(who, class, records, true, Purpose::Records))?;
        self.run_until("an answer", |cluster| !cluster.flights.contains_key(&id))?;
        let answer = self.cluster.answers.remove(&id).ok_or_else(|| SimError::unmet("the process died"))?;
        let output = match answer {
            Ok(receipt) => {
                let log = self.cluster.log_name(&receipt.log);
                let records = if count == 1 { "1 record".to_owned() } else { format!("{count} records") };
                format!("{name}: {records} durable in block {log}.{}", receipt.placed.seq)
            }
            Err(refusal) => format!("{name} refuses: {refusal}"),
        };
        self.print(output);
        Ok(())
    }

    fn cut(&mut self, groups: &[Vec<String>], one_way: bool) -> StepResult {
        let mut sites = Vec::new();
        for group in groups {
            sites.push(group.iter().map(|name| self.site(name)).collect::<Result<Vec<_>, _>>()?);
        }
        for (i, from) in sites.iter().enumerate() {
            for (_, to) in sites.iter().enumerate().filter(|(j, _)| i != *j && !(one_way && i > *j)) {
                from.iter().for_each(|a| to.iter().for_each(|b| self.cluster.cut(*a, *b)));
            }
        }
        Ok(())
    }

    fn stop(&mut self, name: &str) -> StepResult {
        let site = self.site(name)?;
        self.sound(|cluster| cluster.stop(site))?;
        self.run_until("it stopped", |cluster| cluster.sites[site].process.is_none())
    }

    fn clone_site(&mut self, name: &str) -> StepResult {
        let original = self.site(name)?;
        let cloned_node = self.add(format!("{name}'"), SiteStage::Member);
        self.cluster.copy_site(original, cloned_node, Trust::ClonedNode);
        self.sound(|cluster| cluster.start(cloned_node))
    }

    fn remove(&mut self, name: &str, by: &str) -> StepResult {
        let target = self.site(name)?;
        let by = self.site(by)?;
        let Some(who) = self.cluster.sites[by].who() else { return Err(SimError::invalid("it does not run")) };
        let written = self.sound(|cluster| cluster.remove(who, target))?;
        match written {
            Ok(id) => {
                self.cluster.sites[target].trust = Trust::Removed;
                self.cluster.forgive_lost();
                self.run_until("the removal is durable", |cluster| !cluster.flights.contains_key(&id))?;
                self.print(format!("{name} is removed"));
            }
            Err(why) => self.print(format!("{}: {why}", self.cluster.sites[by].name)),
        }
        Ok(())
    }

    fn equivocate(&mut self, name: String, groups: &[Vec<String>]) -> StepResult {
        let by = self.site(&groups[0][0])?;
        let friends: Vec<_> = self.cluster.sites.iter().map(|site| site.node).collect();
        let first = self.add(name.clone(), SiteStage::Waiting(by));
        self.enter(first, by)?;
        self.run(1_000)?;
        self.stop(&name)?;
        let second = self.add(format!("{name}'"), SiteStage::Member);
        self.cluster.copy_site(first, second, Trust::Equivocator);
        let forced = Some((Epoch([9; 16]), 9));
        for (site, group) in [first, second].into_iter().zip(groups) {
            let circle = group.iter().map(|name| self.site(name)).collect::<Result<_, _>>()?;
            let it = &mut self.cluster.sites[site];
            it.friends.extend(friends.iter().copied());
            it.trust = Trust::Equivocator;
            it.circle = Some(circle);
            it.forced = forced;
            self.sound(|cluster| cluster.start(site))?;
        }
        self.run(2_000)
    }

    fn settle(&mut self) -> StepResult {
        let began = self.cluster.now_ns;
        let bytes = self.cluster.bytes_sent();
        self.run_until("all are in step", |cluster| cluster.out_of_step().is_none())
            .map_err(|why| SimError::unmet(format!("{why}: {}", self.cluster.out_of_step().unwrap_or_default())))?;
        self.sound(Cluster::check_end)?;
        let took_ms = (self.cluster.now_ns - began) / MS;
        self.print(format!("in step after {took_ms} ms and {} bytes", self.cluster.bytes_sent() - bytes));
        Ok(())
    }
}

fn records(what: &Payload, numbers: &mut u64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    let count = match what {
        Payload::Text(_) => 1,
        Payload::Count(count) => *count,
    };
    for _ in 0..count {
        *numbers += 1;
        builder.clear();
        builder.push("n", Value::Int(*numbers as i64));
        if let Payload::Text(text) = what {
            builder.push("message", Value::Str(text));
        }
        let time = vigil_model::Timestamp::from_millis(*numbers as i64);
        records.push(&mut builder, time, false).expect("a small record");
    }
    records
}
