//! Feeds the rules, the correlator and the notifier of one member, and performs their effects.

use std::collections::BTreeSet;

use vigil_detect::{Correlator, Finding, Scratch, View};
use vigil_model::{Class, ClusterId, Episode, EventId, NodeId, NoticeId, Record, RecordBuilder, Records, Timestamp};
use vigil_node::SubmissionId;
use vigil_respond::{Action, Case, Effect, Input, Labelling, Labels, Notice, Notifier, Outcome, Recorded, Status};
use vigil_turns::Roster;

use super::outside::Fate;
use super::reader::Body;
use super::setup::SETUP;
use crate::checkers::{CheckResult, Violation};
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;

pub(crate) struct Alerting {
    me: NodeId,
    correlator: Correlator,
    pub(crate) notifier: Notifier,
    /// The events whose findings are in the log or on their way there.
    evaluated: BTreeSet<EventId>,
    /// The answers of receivers, which arrive in the next round unless the process dies.
    outcomes: Vec<(NoticeId, Outcome)>,
    /// The records to be written, and those whose submission has no answer yet.
    outbox: Records,
    writing: Option<(SubmissionId, Records)>,
    /// For the checks: the hosts whose silences are on this disk.
    silenced: BTreeSet<String>,
}

impl Alerting {
    pub(super) fn new(me: NodeId, cluster: ClusterId) -> Alerting {
        Alerting {
            me,
            correlator: Correlator::new(SETUP.rules.rules()),
            notifier: Notifier::new(me, SETUP.routing.settings.clone()).in_cluster(cluster),
            evaluated: BTreeSet::new(),
            outcomes: Vec::new(),
            outbox: Records::new(),
            writing: None,
            silenced: BTreeSet::new(),
        }
    }

    /// Takes a record of class findings from any log.
    pub(super) fn take(&mut self, id: EventId, record: &Record<'_>, now: Timestamp, mutant: Option<Mutant>) {
        if let Some(finding) = Finding::read(record) {
            self.evaluated.insert(finding.event);
            return self.correlator.add(&finding);
        }
        let action = Action::read(record).ok().flatten().expect("the other records are actions");
        let is_silence = action.kind.is_on_silence();
        if is_silence {
            self.silenced.insert(action.note.clone());
        }
        match mutant {
            Some(Mutant::IgnoredSilences) if is_silence => {}
            Some(Mutant::DeafNotifier) if !is_silence && id.log.node != self.me => {}
            _ => self.notifier.apply(Input::Action(Recorded { record: id, action }), now),
        }
    }

    pub(super) fn append(&mut self, action: &Action) {
        let mut fields = RecordBuilder::new();
        action.write(&mut fields).expect("the action is valid");
        self.outbox.push(&mut fields, action.at, false).expect("a small record");
    }

    /// Writes the findings of one of this node's events, unless it has done so.
    fn evaluate(&mut self, id: EventId, record: Record<'_>) {
        if !self.evaluated.insert(id) {
            return;
        }
        for number in SETUP.rules.matches(&record, &mut Scratch::default()) {
            let rule = &SETUP.rules.rules()[number.0 as usize];
            let finding = Finding::of(rule, &View::of(rule, record), id, &SETUP.aspects).expect("the event has a time");
            let mut fields = RecordBuilder::new();
            finding.write(&mut fields);
            self.outbox.push(&mut fields, finding.time, false).expect("a small record");
        }
    }
}

impl Cluster<'_> {
    pub(super) fn alert(&mut self, who: ProcessId, alerting: &mut Alerting, roster: &Roster) -> CheckResult {
        let now = self.wall(who.site);
        for (id, alarm) in self.stored_alarms().filter(|(id, _)| id.log.node == self.sites[who.site].node) {
            alerting.evaluate(id, alarm.records.get(0).expect("an alarm is one record"));
        }
        self.update_cases(who, alerting);
        let mut effects = Vec::new();
        for (id, outcome) in alerting.outcomes.drain(..) {
            alerting.notifier.apply_outcome(id, outcome, now, &mut effects);
        }
        alerting.notifier.handle(Input::Roster(roster.clone()), now, &mut effects);
        for effect in effects {
            match effect {
                Effect::Append(action) => alerting.append(&action),
                Effect::Send { receiver, id, notice, .. } => {
                    let outcome = self.page(who, &receiver, &notice, &alerting.silenced)?;
                    alerting.outcomes.push((id, outcome));
                }
            }
        }
        self.write_outbox(who, alerting)
    }

    /// Gives the notifier the changed episodes, and the labels that could not be read before.
    fn update_cases(&mut self, who: ProcessId, alerting: &mut Alerting) {
        let now = self.wall(who.site);
        let unlabelled = alerting.notifier.memory().cases().filter(|case| case.lacks_labels());
        let mut episodes: Vec<Episode> = unlabelled.map(|case| case.episode.clone()).collect();
        episodes.extend(alerting.correlator.settle(now).into_iter().map(|revision| revision.episode));
        for episode in episodes {
            // As in the runtime, an event that has become unreachable does not take its labels along.
            let known = alerting.notifier.memory().case(&episode.id).filter(|known| !known.lacks_labels());
            let labels = self.labels(who, &episode).or_else(|| Some(known?.labels.clone()));
            let labelling = if labels.is_some() { Labelling::Done } else { Labelling::Unreachable };
            let case = Case { labelling, ..Case::new(episode, labels.unwrap_or_default(), String::new()) };
            if !alerting.notifier.memory().has(&case) {
                self.stats.labels_awaited += u64::from(case.lacks_labels());
                alerting.notifier.apply(Input::Case(case), now);
            }
        }
    }

    /// Returns the labels of the first event that can be read, or `None` if one may become readable later.
    fn labels(&mut self, who: ProcessId, episode: &Episode) -> Option<Labels> {
        let mut without_event = Some(Labels::new());
        for id in &episode.evidence {
            let records = match self.read(who, &id.log, id.seq) {
                Body::Here(records) => records,
                Body::Gone => continue,
                _ if self.has(Mutant::LocalLabels) => continue,
                Body::Fetched(records) => {
                    self.stats.labels_fetched += 1;
                    records
                }
                Body::Unreachable => {
                    without_event = None;
                    continue;
                }
            };
            let host =
                records.get(id.offset as usize).and_then(|event| event.get("host")).expect("an alarm has a host");
            return Some(Labels::from([("host".to_owned(), host.to_string())]));
        }
        without_event
    }

    fn page(
        &mut self,
        who: ProcessId,
        receiver: &str,
        notice: &Notice,
        silenced: &BTreeSet<String>,
    ) -> Result<Outcome, Violation> {
        let fate = self.fate_of_request();
        trace_line!(
            self,
            "{} tells {receiver} {} {:?}: {fate:?}",
            self.sites[who.site].name,
            notice.status,
            notice.labels
        );
        for incident in notice.members.iter().filter(|it| it.status == Status::Firing) {
            let host = self.host_of(&incident.evidence);
            self.check_page(who, receiver, incident, silenced)?;
            if fate != Fate::Refused {
                self.stats.pages += 1;
                *self.combined.outside.pages.entry(host).or_default() += 1;
            }
        }
        if fate == Fate::Answered || self.has(Mutant::AssumedPages) {
            return Ok(Outcome::Delivered(String::new()));
        }
        Ok(Outcome::Failed(None, "no answer".to_owned()))
    }

    /// Submits the waiting records in order, and again after a refusal.
    fn write_outbox(&mut self, who: ProcessId, alerting: &mut Alerting) -> CheckResult {
        if let Some((id, mut records)) = alerting.writing.take_if(|(id, _)| self.answers.contains_key(id))
            && self.answers[&id].is_err()
        {
            records.append(&alerting.outbox);
            alerting.outbox = records;
        }
        if alerting.writing.is_none() && !alerting.outbox.is_empty() {
            let records = std::mem::take(&mut alerting.outbox);
            let id = self.submit(who, Class::Findings, records.clone(), true, Purpose::Records)?;
            alerting.writing = Some((id, records));
        }
        Ok(())
    }
}
