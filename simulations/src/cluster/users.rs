//! Simulated users: clients submit records; administrators admit, remove and rename members.

use vigil_crdt::LogStore;
use vigil_crdt::control::{self, Adopted, ControlError, ControlRecord, Op, Profile};
use vigil_model::{Class, Records};
use vigil_node::{Input, Mode, Receipt, Refusal, Submission, SubmissionId};

use crate::checkers::{CheckResult, Violation, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::{Event, ProcessId};
use crate::cluster::site::{Stage, Trust};
use crate::mutants::Mutant;
use crate::sample_records;

/// The purpose of a submission.
#[derive(Clone, Debug)]
pub(crate) enum Purpose {
    /// Records of a client.
    Records,
    /// A control record.
    Control,
    /// The admission of this site.
    Admit(usize),
}

/// A submission that has not been answered yet.
#[derive(Clone, Debug)]
pub(crate) struct Flight {
    pub(crate) site: usize,
    pub(crate) class: Class,
    pub(crate) records: Records,
    pub(crate) errand: Purpose,
}

impl Cluster<'_> {
    /// A site's client sends some records and is scheduled again. A site that is waiting to join requests its
    /// admission.
    pub(crate) fn client_acts(&mut self, site: usize) -> CheckResult {
        let wait = self.random.within(self.plan.client_ms.clone());
        if self.sites[site].gone {
            return Ok(());
        }
        self.check_complete(site)?;
        self.pick_inviter(site);
        if let Some(who) = self.sites[site].process.as_ref().filter(|process| !process.stopping).map(|it| it.who) {
            self.restate(who)?;
        }
        if let Stage::Waiting(inviter) = self.sites[site].stage {
            self.ask_admission(site, inviter)?;
        }
        let done = self.calm && self.sites[site].clients_done && self.sites[site].stage == Stage::Member;
        if !done {
            self.after_ms(wait, Event::Client(site));
            self.send_some(site)?;
        }
        Ok(())
    }

    fn send_some(&mut self, site: usize) -> CheckResult {
        let running = self.sites[site].process.as_ref().filter(|process| !process.stopping);
        let Some(who) = running.map(|process| process.who) else { return Ok(()) };
        let count = if self.random.chance(10) { self.random.within(20..120) } else { self.random.within(1..8) };
        let numbers = self.numbers..self.numbers + count;
        self.numbers += count;
        let class = self.random.pick(&[Class::Logs, Class::Logs, Class::Logs, Class::Audit, Class::Metrics]);
        let now = self.random.chance(30);
        let records = match self.plan.has_fate() {
            true => self.dated_records(numbers, self.wall(site)),
            false => sample_records::records(numbers),
        };
        self.submit(who, class, records, now, Purpose::Records)?;
        Ok(())
    }

    /// Submits records to a process.
    pub(crate) fn submit(
        &mut self,
        who: ProcessId,
        class: Class,
        records: Records,
        seal_now: bool,
        errand: Purpose,
    ) -> Result<SubmissionId, Violation> {
        self.submissions += 1;
        let id = SubmissionId(self.submissions);
        let count = records.len() as u32;
        let bytes = records.bytes().len() as u32;
        let submission = Submission { id, class, records: count, bytes, seal_now, idempotent: None };
        self.alive(who).hold(id, class, records.clone());
        self.flights.insert(id, Flight { site: who.site, class, records, errand });
        self.feed(who, Input::Submitted(submission))?;
        Ok(id)
    }

    /// Writes a control record if the state machine currently finds it admissible.
    pub(crate) fn author(&mut self, who: ProcessId, op: Op) -> Result<Result<SubmissionId, ControlError>, Violation> {
        let node = &self.alive(who).node;
        if let Err(error) = node.admissible(&op) {
            return Ok(Err(error));
        }
        self.write_control(who, op, Purpose::Control).map(Ok)
    }

    /// Writes a control record without checking that it is admissible.
    pub(crate) fn write_control(&mut self, who: ProcessId, op: Op, errand: Purpose) -> Result<SubmissionId, Violation> {
        let at = self.wall(who.site);
        let record = ControlRecord { seen: self.alive(who).node.control_heads(), at, op };
        let mut records = Records::new();
        control::write(&record, &mut records)
            .map_err(|error| Violation { invariant: "an admissible record is written", what: error.to_string() })?;
        self.submit(who, Class::Control, records, true, errand)
    }

    /// Whether a member is writing the admission of a site.
    pub(crate) fn is_being_admitted(&self, site: usize) -> bool {
        self.flights.values().any(|flight| matches!(flight.errand, Purpose::Admit(other) if other == site))
    }

    /// A new site asks a member to admit it.
    pub(crate) fn ask_admission(&mut self, site: usize, inviter: usize) -> CheckResult {
        let Some(who) = self.sites[inviter].who() else { return Ok(()) };
        if self.is_being_admitted(site) {
            return Ok(());
        }
        if self.sites[site].process.as_ref().is_some_and(|process| !process.stopping) {
            return self.stop(site);
        }
        if self.sites[site].process.is_some() {
            return Ok(());
        }
        let node = self.sites[site].node;
        if self.alive(who).node.control().active(&node) {
            return self.enter(site, inviter);
        }
        let adopted = if self.has(Mutant::NothingAdopted) { Vec::new() } else { self.logs_of(site)? };
        let profile = if self.sites[site].edge.is_some() { Profile::Edge } else { Profile::Full };
        let op = Op::Admit {
            node,
            name: self.sites[site].name.clone(),
            profile,
            adopted,
            restricted: self.sites[site].joins_restricted,
        };
        let allowed = self.alive(who).node.admissible(&op).map_err(|error| error.to_string());
        if allowed.is_ok() {
            self.write_control(who, op, Purpose::Admit(site))?;
        }
        if let Err(why) = allowed {
            trace_line!(self, "{} does not admit {}: {why}", self.sites[inviter].name, self.sites[site].name);
        }
        Ok(())
    }

    /// Returns the logs that a site wrote before it joined.
    fn logs_of(&self, site: usize) -> Result<Vec<Adopted>, Violation> {
        let it = &self.sites[site];
        let store = vigil_crdt::memory::MemoryStore::open(it.disk.clone())
            .map_err(|error| Violation { invariant: "a store opens after every crash", what: error.to_string() })?;
        let own = store.log_heads().into_iter().filter(|head| head.log.node == it.node);
        let adopt = |head: vigil_crdt::LogHead| Adopted {
            log: head.log,
            seq: head.seq,
            hash: head.hash,
            cluster: head.cluster,
        };
        let mut adopted: Vec<Adopted> = own.map(adopt).collect();
        adopted.sort();
        Ok(adopted)
    }

    /// Writes the records that the control state wants this member to restate: removals that others might miss.
    pub(crate) fn restate(&mut self, who: ProcessId) -> CheckResult {
        let waits = |flight: &Flight| flight.site == who.site && matches!(flight.errand, Purpose::Control);
        let honest = self.sites[who.site].trust == Trust::Honest;
        if !honest || self.flights.values().any(waits) || !self.takes(who.site) {
            return Ok(());
        }
        let node = self.sites[who.site].node;
        for op in self.alive(who).node.control().restate(&node) {
            trace_line!(self, "{} says again: {}", self.sites[who.site].name, name_op(&op));
            self.write_control(who, op, Purpose::Control)?;
        }
        Ok(())
    }

    /// A member removes another, as far as it has seen its logs.
    pub(crate) fn remove(
        &mut self,
        who: ProcessId,
        target: usize,
    ) -> Result<Result<SubmissionId, ControlError>, Violation> {
        let node = self.sites[target].node;
        let heads = self.alive(who).store.log_heads();
        let mut positions: Vec<_> =
            heads.iter().filter(|head| head.log.node == node).map(|head| (head.log, head.seq + 1)).collect();
        positions.sort();
        self.author(who, Op::Remove { node, positions, reason: "the simulation says so".to_owned() })
    }

    pub(crate) fn acknowledged(&mut self, who: ProcessId, receipt: Receipt) -> CheckResult {
        self.stats.acknowledged += 1;
        let flight = self.answered(who, receipt.submission)?;
        ensure(receipt.placed.class == flight.class, "a receipt names the class", || format!("{receipt:?}"))?;
        self.sites[who.site].clients_done |= self.calm;
        let errand = flight.errand.clone();
        self.answers.insert(receipt.submission, Ok(receipt.clone()));
        self.note_acknowledged(who, receipt, flight)?;
        match errand {
            Purpose::Admit(site) if self.sites[site].stage == Stage::Waiting(who.site) => self.enter(site, who.site),
            Purpose::Admit(_) | Purpose::Control | Purpose::Records => Ok(()),
        }
    }

    pub(crate) fn refused(&mut self, who: ProcessId, submission: SubmissionId, refusal: &Refusal) -> CheckResult {
        self.stats.refused += 1;
        let flight = self.answered(who, submission)?;
        self.answers.insert(submission, Err(refusal.clone()));
        let again = matches!(flight.errand, Purpose::Control) && !matches!(refusal, Refusal::Fenced(_));
        if again {
            trace_line!(self, "{} could not write a control record: {refusal}", self.sites[who.site].name);
        }
        Ok(())
    }

    fn answered(&mut self, who: ProcessId, id: SubmissionId) -> Result<Flight, Violation> {
        let flight = self.flights.remove(&id);
        let flight = flight.ok_or_else(|| Violation {
            invariant: "every submission is answered exactly once",
            what: format!("{id:?} at {}", self.sites[who.site].name),
        })?;
        self.alive(who).let_go(id);
        Ok(flight)
    }

    /// Abandons the submissions of a site whose process died.
    pub(crate) fn orphan(&mut self, site: usize) {
        let before = self.flights.len();
        self.flights.retain(|_, flight| flight.site != site);
        self.stats.unknown += (before - self.flights.len()) as u64;
    }

    /// Whether a site currently accepts records.
    pub(crate) fn takes(&self, site: usize) -> bool {
        let process = self.sites[site].process.as_ref();
        process.is_some_and(|process| process.node.status().mode == Mode::Ok)
    }

    /// Whether this site can still be used for administration.
    pub(crate) fn administers(&self, site: usize) -> bool {
        let it = &self.sites[site];
        it.trust == Trust::Honest && it.stage == Stage::Member && !it.gone && self.takes(site)
    }
}

/// Returns a short description of a control record.
pub(crate) fn name_op(op: &Op) -> String {
    match op {
        Op::Admit { name, .. } => format!("admit {name}"),
        Op::SetRole { node, role, .. } => format!("make {node} {}", role.name()),
        Op::Remove { node, .. } => format!("remove {node}"),
        Op::Void { node, .. } => format!("void the last records of {node}"),
        Op::Stored { node, .. } => format!("state late blocks of {node}"),
        Op::Stolen { node } => format!("mark the key of {node} as stolen"),
        Op::Rename { name, .. } => format!("rename to {name}"),
        Op::Addresses { .. } => "addresses".to_owned(),
        Op::CreateToken { name, .. } => format!("create token {name}"),
        Op::RevokeToken { .. } => "revoke token".to_owned(),
        Op::Fork { lower, .. } => format!("fork at seq {}", lower.header.seq),
        Op::Erase { request, .. } => format!("erase {request:?}"),
        Op::Erased { request, destroyed, absent, held } => {
            format!("erased {request:?}: {destroyed} destroyed, {absent} absent, {held} held")
        }
        Op::Hold { id, .. } => format!("hold {id:?}"),
        Op::Release { id } => format!("release {id:?}"),
        Op::Retire { .. } => "retire".to_owned(),
        Op::Expire { .. } => "expire".to_owned(),
        Op::Place { class, rule, .. } => format!("place {class}: {rule:?}"),
        Op::Assign { class, .. } => format!("move {class}"),
        Op::AcceptLoss { .. } => "accept a loss".to_owned(),
        Op::WithdrawLoss { .. } => "withdraw a loss".to_owned(),
        Op::Recover { .. } => "recover".to_owned(),
        Op::AllowCompaction | Op::Waive { .. } => "compact".to_owned(),
        Op::Storage { .. } => "declare storage".to_owned(),
        Op::Coverage { request, step } => format!("{step:?} for {request:?}"),
        Op::ColdObjects { .. } | Op::ReplaceObjects { .. } => "cold storage".to_owned(),
        Op::Table { table, step } => format!("{step:?} for the table {table}"),
        Op::Checkpoint { .. } => "checkpoint".to_owned(),
        Op::Witness { .. } => "witness".to_owned(),
        Op::Change { changes, .. } => format!("change {} documents", changes.len()),
        Op::Activate { choices, .. } => format!("activate {} documents", choices.len()),
    }
}
