//! Feeds the detection, the registrar and the notifier of one member, and performs their effects.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use vigil_detect::{Finding, Scratch, View};
use vigil_model::{Class, ClusterId, EventId, NodeId, NoticeId, Record, Records, Timestamp};
use vigil_node::SubmissionId;
use vigil_respond::{Action, Effect, Entry, Input, Notice, Notifier, Outcome, Recorded, Status};
use vigil_turns::Roster;
use vigil_watch::{Answer, DetectionRecord, Episodes, EventReader, Outbox, Replica};

use super::outside::Fate;
use super::reader::Body;
use super::setup::SETUP;
use crate::checkers::{CheckResult, Violation};
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;
use crate::paging::Pending;

const WINDOW_BYTES: usize = 1 << 20;

pub(crate) struct Alerting {
    me: NodeId,
    episodes: Episodes,
    /// The findings that detection has yet to take.
    found: Vec<DetectionRecord>,
    pub(crate) notifier: Notifier,
    /// The events whose findings are in the log or on their way there.
    evaluated: BTreeSet<EventId>,
    /// The answers of receivers, which arrive in the next round unless the process dies.
    outcomes: Vec<(NoticeId, Outcome)>,
    /// The records to be written, and those whose submission has no answer yet.
    outbox: Pending,
    writing: Option<(SubmissionId, Records)>,
    /// For the checks: the hosts whose silences are on this disk.
    silenced: BTreeSet<String>,
}

impl Alerting {
    pub(super) fn new(me: NodeId, cluster: ClusterId, now: Timestamp) -> Alerting {
        let mut notifier = Notifier::new(me, SETUP.routing.settings.clone()).in_cluster(cluster);
        notifier.set_rules(SETUP.book.watched.clone(), now);
        Alerting {
            me,
            episodes: Episodes::new(me, SETUP.book.clone(), now, WINDOW_BYTES),
            found: Vec::new(),
            notifier,
            evaluated: BTreeSet::new(),
            outcomes: Vec::new(),
            outbox: Pending::default(),
            writing: None,
            silenced: BTreeSet::new(),
        }
    }

    /// Takes a record of class findings from any log.
    pub(super) fn take(&mut self, id: EventId, record: &Record<'_>, now: Timestamp, mutant: Option<Mutant>) {
        if let Some(finding) = Finding::read(record) {
            self.evaluated.insert(finding.event);
            return self.found.push(DetectionRecord::Finding(finding));
        }
        if let Some(entry) = Entry::read(record) {
            return self.notifier.apply(Input::Entry(id, entry), now);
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
        self.outbox.push(action.recorded_at(), |fields| action.write(fields).expect("the action is valid"));
    }

    /// Writes the findings of one of this node's events, unless it has done so.
    fn evaluate(&mut self, id: EventId, record: Record<'_>) {
        if !self.evaluated.insert(id) {
            return;
        }
        for number in SETUP.rules.matches(&record, &mut Scratch::default()) {
            let rule = &SETUP.rules.rules()[number.0 as usize];
            let finding = Finding::of(rule, &View::of(rule, record), id, &SETUP.aspects).expect("the event has a time");
            self.outbox.push(finding.time, |fields| finding.write(fields));
        }
    }
}

impl Cluster<'_> {
    pub(super) fn alert(&mut self, who: ProcessId, alerting: &mut Alerting, roster: &Roster) -> CheckResult {
        let now = self.wall(who.site);
        for (id, alarm) in self.stored_alarms().filter(|(id, _)| id.log.node == self.sites[who.site].node) {
            alerting.evaluate(id, alarm.records.get(0).expect("an alarm is one record"));
        }
        alerting.notifier.apply(Input::Roster(roster.clone()), now);
        let mut effects = self.register(who, alerting);
        for (id, outcome) in alerting.outcomes.drain(..) {
            alerting.notifier.apply_outcome(id, outcome, now, &mut effects);
        }
        alerting.notifier.handle(Input::Wake, now, &mut effects);
        for effect in effects {
            match effect {
                Effect::Append(action) => alerting.append(&action),
                Effect::Record(Entry::Labels(_)) if self.has(Mutant::LocalLabels) => {}
                Effect::Record(entry) => alerting.outbox.push(entry.at(), |fields| entry.write(fields)),
                Effect::Send { receiver, id, notice, .. } => {
                    let outcome = self.page(who, &receiver, &notice, &alerting.silenced)?;
                    alerting.outcomes.push((id, outcome));
                }
            }
        }
        self.write_outbox(who, alerting)
    }

    /// Proposes the changed episodes, and returns the records that the registrar makes of them.
    fn register(&mut self, who: ProcessId, alerting: &mut Alerting) -> Vec<Effect> {
        let now = self.wall(who.site);
        let replica = SiteReplica { cluster: self, who, fetched: Cell::new(0), awaited: Cell::new(0) };
        let Alerting { episodes, found, notifier, .. } = alerting;
        found.drain(..).for_each(|finding| episodes.add(&finding, &replica));
        for proposal in episodes.propose(&replica, now, now, BTreeMap::new) {
            notifier.apply(Input::Proposal(Box::new(proposal)), now);
        }
        notifier.set_progress(episodes.progress(now));
        // A call takes no time here, so any event may have become readable.
        notifier.note_fetched_events(now);
        let mut effects = Vec::new();
        notifier.register(&EventReader::new(&SETUP.book, &replica), now, &mut effects);

        let (fetched, awaited) = (replica.fetched.get(), replica.awaited.get());
        self.stats.labels_fetched += fetched;
        self.stats.labels_awaited += awaited;
        effects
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
            records.append(&alerting.outbox.0);
            alerting.outbox.0 = records;
        }
        if alerting.writing.is_none() && !alerting.outbox.0.is_empty() {
            let records = std::mem::take(&mut alerting.outbox.0);
            let id = self.submit(who, Class::Findings, records.clone(), true, Purpose::Records)?;
            alerting.writing = Some((id, records));
        }
        Ok(())
    }
}

/// What one process can read, and how often it has needed another member for that.
struct SiteReplica<'r, 'c> {
    cluster: &'r Cluster<'c>,
    who: ProcessId,
    fetched: Cell<u64>,
    awaited: Cell<u64>,
}

impl Replica for SiteReplica<'_, '_> {
    fn name(&self, node: &NodeId) -> String {
        node.to_string()
    }

    fn is_restricted(&self, _: &NodeId) -> bool {
        false
    }

    fn is_trusted(&self, _: &EventId) -> bool {
        true
    }

    fn is_erased(&self, _: &EventId) -> bool {
        false
    }

    fn is_disowned(&self, _: &EventId) -> bool {
        false
    }

    fn arrived(&self, _: &EventId) -> Option<Timestamp> {
        None
    }

    fn event(&self, id: &EventId) -> Answer {
        let records = match self.cluster.read(self.who, &id.log, id.seq) {
            Body::Here(records) => records,
            Body::Gone => return Answer::Gone,
            _ if self.cluster.has(Mutant::LocalLabels) => return Answer::Gone,
            Body::Fetched(records) => {
                self.fetched.update(|count| count + 1);
                records
            }
            Body::Unreachable => {
                self.awaited.update(|count| count + 1);
                return Answer::Elsewhere;
            }
        };
        Answer::Found(vigil_detect::with_site(&records.get(id.offset as usize).expect("the block has the event"), ""))
    }
}
