//! One process of a member: the product's detection, registrar and notifier, fed from the logs as the runtime feeds them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_detect::window::Outage;
use vigil_model::{Class, Hash, NodeId, Timestamp};
use vigil_respond::alerts::AlertReport;
use vigil_respond::registrar::{BlindSpots, Proposal, Source};
use vigil_respond::{Action, ActionKind, Effect, Entry, Input, Notice, Notifier, Outcome, Recorded, Settings};
use vigil_turns::Roster;
use vigil_watch::{
    Activation, Body, CatchUp, DetectionRecord, Episodes, EventReader, FirstSync, LogEvaluator, Outbox, RuleBook,
};

use super::documents;
use super::history::{HOUR, Kind, Rule};
use super::logs::{Content, Logs, Pending, Place, log, node, record_id};
use super::metric::{MetricAlerts, Samples};
use crate::mutants::Mutant;

const WINDOW_BYTES: usize = 64 << 20;
/// The notifier looks at its incidents at least this often. Skipping those looks makes weeks affordable.
const IDLE_WAKE_MS: i64 = 60_000;

pub(super) struct Process {
    member: usize,
    started: Timestamp,
    pub(super) notifier: Notifier,
    evaluator: LogEvaluator,
    episodes: Episodes,
    metric_alerts: MetricAlerts,
    /// The activations and deactivations that it knows, in the order in which they were made.
    choices: BTreeMap<(Timestamp, Place), (Kind, Option<Rule>)>,
    /// How many of its arrivals it has read.
    followed: usize,
    watermarks: BTreeMap<NodeId, Timestamp>,
    first_sync: FirstSync,
    outbox: Pending,
    mutant: Option<Mutant>,
}

/// A notification that a receiver has accepted.
pub(super) struct Page {
    pub(super) receiver: String,
    pub(super) notice: Notice,
}

impl Process {
    /// `stopped` is when its predecessor ended.
    pub(super) fn start(
        member: usize,
        settings: Settings,
        logs: &Logs,
        stopped: Option<Timestamp>,
        now: Timestamp,
        mutant: Option<Mutant>,
    ) -> Process {
        let book = Arc::new(RuleBook::default());
        let mut process = Process {
            member,
            started: now,
            notifier: Notifier::new(node(member), settings),
            evaluator: LogEvaluator::new(book.clone(), log(member), logs.len(member) as u64),
            episodes: Episodes::new(node(member), book, now, WINDOW_BYTES),
            metric_alerts: MetricAlerts::new(member, now),
            choices: BTreeMap::new(),
            followed: 0,
            watermarks: BTreeMap::new(),
            first_sync: FirstSync::default(),
            outbox: Pending::default(),
            mutant,
        };
        process.follow_log(logs, now);
        stopped.into_iter().for_each(|from| process.episodes.note_outage(Outage { from, until: now }));
        process
    }

    pub(super) fn stop(mut self, logs: &mut Logs, now: Timestamp) {
        self.follow_log(logs, now);
        self.evaluator.finish(now, &mut self.outbox);
        self.flush(logs, now);
    }

    /// Does all that is due, and returns what it has sent.
    pub(super) fn round(&mut self, logs: &mut Logs, roster: Roster, now: Timestamp) -> Vec<Page> {
        self.follow_log(logs, now);
        self.evaluator.flush_if_due(now, &mut self.outbox);
        self.detect(logs, &roster, now);
        self.follow_first_sync(&roster, now);
        self.notifier.apply(Input::Roster(roster), now);

        let mut effects = Vec::new();
        self.notifier.register(&EventReader::new(self.episodes.book(), logs), now, &mut effects);
        self.notifier.handle(Input::Wake, now, &mut effects);
        let mut pages = Vec::new();
        while !effects.is_empty() {
            for effect in std::mem::take(&mut effects) {
                match effect {
                    Effect::Append(action) => self.append(&action),
                    Effect::Record(Entry::Labels(_)) if self.mutant == Some(Mutant::UnrecordedLabels) => {}
                    Effect::Record(entry) => self.outbox.push(entry.at(), |fields| entry.write(fields)),
                    Effect::Send { receiver, id, notice, .. } => {
                        self.notifier.apply_outcome(id, Outcome::Delivered(String::new()), now, &mut effects);
                        pages.push(Page { receiver, notice: *notice });
                    }
                }
            }
        }
        self.flush(logs, now);
        pages
    }

    pub(super) fn evaluate_metric_rule(&mut self, samples: &Samples, logs: &mut Logs, now: Timestamp) {
        self.metric_alerts.evaluate(samples, logs, &mut self.outbox, now);
        self.flush(logs, now);
    }

    /// Returns when it needs its next round, unless a block arrives before.
    pub(super) fn wake_at(&self) -> Option<Timestamp> {
        let idle = self.notifier.last_evaluation().plus_millis(IDLE_WAKE_MS);
        // Muted intervals start and end at full hours, which may happen to be the time of an idle look.
        let is_needed = |at: &Timestamp| *at != idle || at.millis() % (HOUR * 1_000) == 0;
        let syncing = (!self.first_sync.is_over()).then(|| self.episodes.next_evaluation());
        [self.notifier.wake_at().filter(is_needed), self.notifier.register_at(), syncing].into_iter().flatten().min()
    }

    /// Records what a person does.
    pub(super) fn act(&mut self, kind: ActionKind, logs: &mut Logs, now: Timestamp) {
        self.append(&self.notifier.act("ana", "", kind, now));
        self.flush(logs, now);
    }

    fn append(&mut self, action: &Action) {
        self.outbox.push(action.recorded_at(), |fields| action.write(fields).expect("the action is valid"));
    }

    fn flush(&mut self, logs: &mut Logs, now: Timestamp) {
        if !self.outbox.0.is_empty() {
            logs.append(self.member, Content::Findings(std::mem::take(&mut self.outbox.0)), now);
        }
    }

    fn follow_log(&mut self, logs: &Logs, now: Timestamp) {
        let arrivals = &logs.arrivals[self.member];
        let known_choices = self.choices.len();
        for place in &arrivals[self.followed..] {
            let block = logs.block(*place);
            match &block.content {
                Content::Rule(kind, rule) => _ = self.choices.insert((block.sealed, *place), (*kind, *rule)),
                Content::Events(_) => {}
                Content::Findings(_) => self.read_findings(*place, logs, now),
            }
        }
        if self.choices.len() != known_choices {
            self.change_rules(logs, now);
        }
        let member = self.member;
        let own = arrivals[self.followed..].iter().filter(|(author, _)| *author == member);
        own.for_each(|(_, seq)| self.evaluate(*seq, logs));
        self.followed = arrivals.len();
    }

    /// Evaluates the rules on a block of its own.
    fn evaluate(&mut self, seq: usize, logs: &Logs) {
        let block = logs.block((self.member, seq));
        let (class, records) = match &block.content {
            Content::Events(records) => (Class::Logs, records.clone()),
            Content::Findings(_) | Content::Rule(..) => (Class::Findings, Arc::default()),
        };
        let body = Body { log: log(self.member), seq: seq as u64, class, records: &records };
        self.evaluator.take(&body, "", block.sealed, &mut self.outbox);
    }

    fn read_findings(&mut self, place: Place, logs: &Logs, now: Timestamp) {
        let Content::Findings(records) = &logs.block(place).content else { return };
        let is_starting = self.followed == 0;
        for (offset, record) in (0..).zip(records.iter().flatten()) {
            let id = record_id(place, offset);
            if let Some(record) = DetectionRecord::read(&record, id.log.node) {
                self.episodes.add(&record, logs);
            } else if let Some(report) = AlertReport::read(&record, id.log.node) {
                self.metric_alerts.book.add(&report, now);
            } else if let Some(entry) = Entry::read(&record) {
                if !is_starting || self.mutant != Some(Mutant::ForgottenIncidents) {
                    self.notifier.apply(Input::Entry(id, entry), now);
                }
            } else {
                let action = Action::read(&record).expect("it is well-formed").expect("the other records are actions");
                let is_sent = matches!(action.kind, ActionKind::Sent(_));
                if !is_starting || !is_sent || self.mutant != Some(Mutant::ForgottenRecipients) {
                    self.notifier.apply(Input::Action(Recorded { record: id, action }), now);
                }
            }
        }
    }

    fn change_rules(&mut self, logs: &Logs, now: Timestamp) {
        let book = Arc::new(self.rule_book().following(self.episodes.book()));
        let mut episodes = Episodes::new(node(self.member), book.clone(), now, WINDOW_BYTES);
        episodes.inherit_outages(&self.episodes);
        let from = if self.mutant == Some(Mutant::ForgottenHosts) && self.followed > 0 {
            now
        } else {
            episodes.reads_from(now)
        };
        let mut catch_up =
            CatchUp::between(node(self.member), self.episodes.book(), &book, now).filter(|_| self.followed > 0);
        for place in &logs.arrivals[self.member] {
            let block = logs.block(*place);
            let (Content::Findings(records), true) = (&block.content, block.sealed >= from) else { continue };
            for record in records.iter().flatten().filter_map(|record| DetectionRecord::read(&record, node(place.0))) {
                episodes.replay(&record, logs, now);
                catch_up.iter_mut().for_each(|catch_up| catch_up.note(&record));
            }
        }
        self.episodes = episodes;
        self.evaluator.finish(now, &mut self.outbox);
        let next = self.evaluator.next();
        let sealed = |seq| Some(logs.block((self.member, seq as usize)).sealed);
        if let Some(evaluator) = catch_up.and_then(|catch_up| catch_up.evaluator(log(self.member), next, sealed)) {
            self.evaluator = evaluator;
            (self.evaluator.first_unseen()..next).for_each(|seq| self.evaluate(seq as usize, logs));
            self.evaluator.finish(now, &mut self.outbox);
        }
        self.evaluator = LogEvaluator::new(book.clone(), log(self.member), next);
        self.notifier.set_rules(book.watched.clone(), now);
        self.metric_alerts
            .set_rule(self.choices.values().rfind(|(kind, _)| *kind == Kind::Metric).and_then(|(_, rule)| *rule), now);
    }

    fn rule_book(&self) -> RuleBook {
        let mut rules = Vec::new();
        let mut activations = BTreeMap::new();
        for kind in Kind::ALL {
            let choices =
                self.choices.iter().filter(|(_, (of, _))| *of == kind).map(|((at, _), (_, rule))| (*at, *rule));
            let Some(activation) = Activation::after(choices.clone().map(|(at, rule)| (at, rule.is_some()))) else {
                continue;
            };
            let read =
                choices.filter_map(|(_, rule)| rule).next_back().iter().flat_map(documents::rules).collect::<Vec<_>>();
            activations.extend(read.iter().map(|rule| (rule.id.clone(), activation)));
            rules.extend(read);
        }
        let generation = if self.mutant == Some(Mutant::UnnoticedEdits) { 0 } else { self.choices.len() as u64 };
        RuleBook::new(rules.into(), Hash::ZERO, generation, BTreeSet::new(), |rule| activations[&rule.id])
    }

    fn detect(&mut self, logs: &Logs, roster: &Roster, now: Timestamp) {
        for (id, member) in &roster.members {
            let watermark = self.watermarks.entry(*id).or_insert(Timestamp::MIN);
            if *id == node(self.member) || (member.reachable && roster.in_step) {
                *watermark = now;
            }
        }
        let mut proposals = self.episodes.propose(logs, now, now, || self.watermarks.clone());
        proposals.extend(self.metric_alerts.propose(logs, &mut self.outbox, now));
        for proposal in proposals {
            self.notifier.apply(Input::Proposal(Box::new(self.mutated(proposal))), now);
        }
        self.notifier.set_progress(self.episodes.progress(now));
    }

    fn mutated(&self, mut proposal: Proposal) -> Proposal {
        let Source::Rule(detection) = &mut proposal.source else { return proposal };
        match self.mutant {
            Some(Mutant::FirstHostOnly) => detection.examples.clear(),
            Some(Mutant::IgnoredDelays) => detection.arrivals.clear(),
            _ => {}
        }
        proposal
    }

    fn follow_first_sync(&mut self, roster: &Roster, now: Timestamp) {
        let running_for = Duration::from_millis((now.millis() - self.started.millis()).unsigned_abs());
        self.notifier.set_catching_up(self.first_sync.update(!roster.in_step, running_for), now);
        let is_syncing = !self.first_sync.is_over() && roster.members.len() > 1;
        let blind_spots = BlindSpots { syncing_since: is_syncing.then_some(self.started), ..BlindSpots::default() };
        self.notifier.set_blind_spots(blind_spots, now);
    }
}
