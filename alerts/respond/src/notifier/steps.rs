//! The steps that escalations have taken, and what follows from them: the pages that are owed, and the next step.
//!
//! Everything here is rebuilt from the log after a restart. Steps are ordered by their [`Position`], so neither the
//! order of arrival nor any clock decides how far an escalation has come.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{IncidentId, Timestamp};

use crate::action::NoticeRecord;
use crate::escalation::{PageId, Policy, Position, Stage, StepRecord, person_of, recipient_of};
use crate::incidents::{Incident, Incidents};
use crate::limits::{INCIDENT_STEPS_MAX, INCIDENTS_MAX, recent_since};
use crate::notice::Status;
use crate::people::Page;

/// Milliseconds between two searches for histories to forget.
const FORGET_EVERY: i64 = 60_000;

#[derive(Debug, Default)]
pub(super) struct Steps {
    histories: BTreeMap<IncidentId, History>,
    /// When a failure of each personal channel last became known.
    failed: BTreeMap<String, Timestamp>,
    forgot_at: Option<Timestamp>,
}

/// The escalations of an incident under one of its ids.
#[derive(Debug, Default)]
struct History {
    steps: Vec<Taken>,
    delivered: BTreeSet<PageId>,
    /// The channels that were paged. They are also told when the incident is over.
    paged: BTreeSet<String>,
    /// The incident's last change that the sender of a page knew.
    paged_as_of: Option<Timestamp>,
    /// The incident's last change when it was last known to be over.
    ended: Option<Timestamp>,
    last_record: Option<Timestamp>,
}

#[derive(Debug)]
struct Taken {
    /// By this node's clock.
    began: Timestamp,
    step: Arc<SharedStep>,
}

impl Taken {
    fn ends(&self) -> Timestamp {
        self.began.plus_millis(self.step.record.wait)
    }
}

/// What an escalation has done in one pass through the steps of its policy.
#[derive(Debug, Default)]
pub(super) struct Round<'s> {
    /// The stages up to the current one, and when each last began.
    pub(super) passed: BTreeMap<Stage, Timestamp>,
    pub(super) recipients: BTreeSet<&'s str>,
}

/// A record, which up to a thousand incidents share, with the ids of its pages.
#[derive(Debug)]
struct SharedStep {
    record: StepRecord,
    page_ids: Vec<PageId>,
}

/// The step that an escalation takes next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NextStep {
    pub(super) position: Position,
    pub(super) stage: Stage,
    pub(super) when: When,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    /// It is the first step, which waits for more incidents of its group.
    AfterGrouping,
    /// The escalation was interrupted, or the current step reaches nobody.
    Now,
    At(Timestamp),
}

/// The pages of one escalation that are not delivered.
#[derive(Debug, Default)]
pub(super) struct Owed<'s> {
    /// By channel: the page, and since when it is due.
    pub(super) due: BTreeMap<&'s str, (PageId, Timestamp)>,
    /// When the next page becomes due.
    pub(super) next: Option<Timestamp>,
}

/// The pages of one incident that will not arrive.
#[derive(Default)]
pub(super) struct FailedPages<'s> {
    pub(super) refusing: BTreeSet<&'s str>,
    /// Those that a provider has accepted, but could not deliver.
    pub(super) lost: BTreeSet<PageId>,
}

impl Steps {
    pub(super) fn add(&mut self, record: &StepRecord, began: Timestamp) {
        let page_ids = record.pages.iter().map(|page| record.page_id(page)).collect();
        let step = Arc::new(SharedStep { record: record.clone(), page_ids });
        for incident in &record.incidents {
            self.histories.entry(*incident).or_default().add(Taken { began, step: step.clone() });
        }
    }

    pub(super) fn note_sent(&mut self, sent: &NoticeRecord, at: Timestamp) {
        for notified in &sent.notified {
            if let Some(page) = notified.page {
                let history = self.histories.entry(notified.incident).or_default();
                history.delivered.insert(page);
                history.paged_as_of = history.paged_as_of.max(Some(notified.as_of));
                history.paged.insert(sent.receiver.clone());
                history.last_record = history.last_record.max(Some(at));
            } else if sent.status == Status::Resolved
                && let Some(history) = self.histories.get_mut(&notified.incident)
            {
                history.ended = history.ended.max(Some(notified.as_of));
            }
        }
    }

    /// Notes that an incident is over, so that its escalation starts anew if it is reopened.
    pub(super) fn note_end(&mut self, incident: &Incident) {
        let changed = Some(incident.changed);
        let lacks_evidence = self.of(incident).histories.iter().any(|history| history.paged_as_of > changed);
        if lacks_evidence {
            return;
        }
        for name in &incident.names {
            if let Some(history) = self.histories.get_mut(name) {
                history.ended = history.ended.max(changed);
            }
        }
    }

    pub(super) fn note_failure(&mut self, channel: &str, at: Timestamp) {
        if person_of(channel).is_some() {
            let last = self.failed.entry(channel.to_owned()).or_insert(at);
            *last = at.max(*last);
        }
    }

    /// Keeps a clock that was set back from postponing steps by more than their delay.
    pub(super) fn clock_went_back(&mut self, now: Timestamp) {
        for taken in self.histories.values_mut().flat_map(|history| &mut history.steps) {
            taken.began = taken.began.min(now);
        }
        self.forgot_at = None;
    }

    pub(super) fn forget(&mut self, incidents: &Incidents, now: Timestamp) {
        if self.forgot_at.is_some_and(|at| now < at.plus_millis(FORGET_EVERY)) {
            return;
        }
        self.forgot_at = Some(now);
        let oldest = recent_since(now);
        self.histories.retain(|name, history| history.last_record >= Some(oldest) || incidents.is_ongoing(*name));
        self.failed.retain(|_, at| *at >= oldest);
        // A step may arrive before the entry of its incident, so these are kept while there is room.
        if self.histories.len() > 2 * INCIDENTS_MAX {
            self.histories.retain(|id, _| incidents.case(id).is_some());
        }
    }

    /// Returns what is known about an incident, under any of its ids.
    pub(super) fn of<'s>(&'s self, incident: &Incident) -> IncidentSteps<'s> {
        let histories: Vec<_> = incident.names.iter().filter_map(|name| self.histories.get(name)).collect();
        let ends = histories.iter().filter_map(|history| history.ended);
        // After a quick relapse, the escalation goes on where it was.
        let ended = ends.filter(|ended| *ended < incident.changed && incident.case.reopenings() == 0).max();
        let restarted = incident.restarted.max(ended).unwrap_or(Position::NEVER);
        let since = incident.woke.map_or(restarted, |woke| woke.max(restarted));
        IncidentSteps { histories, failed: &self.failed, restarted, since }
    }
}

impl History {
    fn add(&mut self, new: Taken) {
        self.last_record = self.last_record.max(Some(new.began));
        if let Some(known) = self.steps.iter_mut().find(|known| known.step.record.repeats(&new.step.record)) {
            known.began = known.began.min(new.began);
            return;
        }
        self.steps.push(new);
        if self.steps.len() > INCIDENT_STEPS_MAX {
            self.drop_oldest_superseded();
        }
    }

    /// The last step of a slow policy must outlive many steps of a fast one.
    fn drop_oldest_superseded(&mut self) {
        let is_superseded = |taken: &Taken| {
            let record = &taken.step.record;
            let mut others = self.steps.iter().map(|other| &other.step.record);
            others.any(|other| other.policy == record.policy && other.position > record.position)
        };
        let oldest = self.steps.iter().position(is_superseded).unwrap_or(0);
        self.steps.remove(oldest);
    }
}

/// The escalations of one incident.
pub(super) struct IncidentSteps<'s> {
    histories: Vec<&'s History>,
    failed: &'s BTreeMap<String, Timestamp>,
    /// Steps from before this time belong to an escalation that has ended.
    restarted: Timestamp,
    /// Steps from before this time were interrupted.
    since: Timestamp,
}

impl<'s> IncidentSteps<'s> {
    fn taken(&self, policy: &str) -> impl Iterator<Item = &'s Taken> {
        let all = self.histories.iter().copied().flat_map(|history| &history.steps);
        all.filter(move |taken| taken.step.record.policy == policy)
    }

    /// If both sides of a partition took the last step, the earlier timer counts.
    fn last(&self, policy: &str) -> Option<&'s Taken> {
        self.taken(policy).max_by_key(|taken| (taken.step.record.position, Reverse(taken.ends())))
    }

    /// Returns the round of the last step. It is empty at the last resort.
    pub(super) fn current_round(&self, policy: &str) -> Round<'s> {
        let current = self.taken(policy).filter(|taken| taken.step.record.position.since >= self.restarted);
        let mut newest_first: Vec<_> = current.collect();
        newest_first.sort_by_key(|taken| Reverse(taken.step.record.position));
        let mut round = Round::default();
        let Some(last) = newest_first.first().map(|taken| taken.step.record.stage) else { return round };
        for taken in newest_first {
            let StepRecord { stage, pages, .. } = &taken.step.record;
            if stage.round().is_none() || stage.round() != last.round() {
                break;
            }
            if *stage <= last {
                round.passed.entry(*stage).or_insert(taken.began);
            }
            round.recipients.extend(pages.iter().map(|page| recipient_of(&page.channel)));
        }
        round
    }

    /// Whether all pages of the current step have failed. The last resort does not count, since nobody follows it.
    pub(super) fn has_failed(&self, policy: &str, failed: &FailedPages<'_>) -> bool {
        let Some(last) = self.last(policy) else { return false };
        let SharedStep { record, page_ids } = &*last.step;
        let has_failed = |(page, id): (&Page, &PageId)| {
            if self.is_delivered(*id) {
                failed.lost.contains(id)
            } else {
                failed.refusing.contains(page.channel.as_str())
            }
        };
        matches!(record.stage, Stage::Step { .. })
            && !record.pages.is_empty()
            && record.pages.iter().zip(page_ids).all(has_failed)
    }

    /// Whether any policy took a step after the incident last opened, and no later than `time`.
    pub(super) fn began_by(&self, time: Timestamp) -> bool {
        let mut all = self.histories.iter().flat_map(|history| &history.steps);
        all.any(|taken| taken.step.record.position.since >= self.restarted && taken.began <= time)
    }

    /// Returns the channels that were ever paged.
    pub(super) fn paged(&self) -> impl Iterator<Item = &'s str> {
        self.histories.iter().copied().flat_map(|history| &history.paged).map(String::as_str)
    }

    pub(super) fn next(&self, id: &str, policy: Option<&Policy>) -> NextStep {
        let anew = Position { since: self.since, count: 0 };
        let Some(last) = self.last(id).filter(|last| last.step.record.position.since >= self.restarted) else {
            return NextStep { position: anew, stage: Stage::FIRST, when: When::AfterGrouping };
        };
        let StepRecord { position, stage, .. } = last.step.record;
        if position.since < self.since {
            // After the last resort there is nobody left to escalate to.
            let stage = if stage == Stage::LastResort { Stage::FIRST } else { stage };
            return NextStep { position: anew, stage, when: When::Now };
        }
        let has_appeared = stage == Stage::NoPolicy && policy.is_some();
        NextStep {
            position: Position { count: position.count.saturating_add(1), ..position },
            stage: policy.map_or(Stage::NoPolicy, |policy| policy.after(stage)),
            when: if has_appeared { When::Now } else { When::At(last.ends()) },
        }
    }

    /// Returns the pages to send. One stays owed after its step has passed, until a later one to its channel replaces it.
    pub(super) fn owed(&self, policy: &str, now: Timestamp) -> Owed<'s> {
        let mut owed = Owed::default();
        let mut latest = BTreeMap::new();
        for taken in self.taken(policy).filter(|taken| taken.step.record.position.since >= self.since) {
            let SharedStep { record, page_ids } = &*taken.step;
            for (index, page) in record.pages.iter().enumerate() {
                let due = self.due_at(taken, index);
                if now < due {
                    owed.next = super::earliest(owed.next, Some(due));
                    continue;
                }
                let candidate = (record.position, page.after_ms, page_ids[index], due);
                let known = latest.entry(page.channel.as_str()).or_insert(candidate);
                *known = candidate.max(*known);
            }
        }
        let pages = latest.into_iter().map(|(channel, (_, _, id, due))| (channel, (id, due)));
        owed.due = pages.filter(|(_, (id, _))| !self.is_delivered(*id)).collect();
        owed
    }

    /// A person's next contact method does not wait for one that fails, even after its provider accepted the page.
    fn due_at(&self, taken: &Taken, index: usize) -> Timestamp {
        let record = &taken.step.record;
        let Page { channel, after_ms } = &record.pages[index];
        let planned = taken.began.plus_millis(*after_ms);
        let Some(previous) = index.checked_sub(1) else { return planned };
        let previous_channel = &record.pages[previous].channel;
        let Some(failed) = self.failed.get(previous_channel) else { return planned };
        let is_failing = *failed >= taken.began;
        if is_failing && person_of(previous_channel) == person_of(channel) { planned.min(*failed) } else { planned }
    }

    fn is_delivered(&self, page: PageId) -> bool {
        self.histories.iter().any(|history| history.delivered.contains(&page))
    }
}
