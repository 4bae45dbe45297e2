//! Presents the changes of incidents as events. They are computed for each read, so erased values are gone from them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::runtime::Handle;
use vigil_backend::subscriptions::{Gap, GapReason};
use vigil_index::{OwnedValue, Row};
use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::{Class, EventId, IncidentId, LogId, RecordBuilder, Records, Timestamp, Value};
use vigil_respond::limits::recent_since;
use vigil_respond::{ActionKind, Decision, Incident, Notifier, Recorded, TimelineEntry};
use vigil_subscriptions::incidents::{Change, ChangeKind, Course};
use vigil_subscriptions::{Claim, Position};

use super::selection::Selection;
use super::source::Lag;
use super::{Batch, FeedError};
use crate::alerts::notifying::IncidentService;
use crate::base::clock;

/// A copy of the incidents is used for this many times as long as it took to make, within the bounds below.
const REUSE_FACTOR: u32 = 20;
const REUSE_MIN: Duration = Duration::from_millis(250);
const REUSE_MAX: Duration = Duration::from_secs(5);
/// How often an idle consumer notes that it is up to date.
const IDLE_NOTE_MS: i64 = 3_600_000;
/// Texts are cut to this many characters, so that a change fits into an event.
const TEXT_CHARS_MAX: usize = 4_096;

/// The incidents in a node's memory.
pub(crate) struct Remembered {
    pub(crate) as_of: Timestamp,
    /// Changes before this time may be forgotten.
    pub(crate) horizon: Timestamp,
    pub(crate) incidents: Vec<RememberedIncident>,
}

pub(crate) struct RememberedIncident {
    incident: Incident,
    course: Course,
    decisions: BTreeMap<Change, Arc<Recorded>>,
    awaits_labels: bool,
}

/// Shares a recent copy of the incidents among all consumers, which spares the notifying worker.
pub(super) struct IncidentCache {
    pub(super) service: Arc<IncidentService>,
    pub(super) runtime: Handle,
    /// With the end of its use.
    pub(super) recent: Mutex<Option<(Instant, Arc<Remembered>)>>,
}

impl IncidentCache {
    pub(super) fn recent(&self) -> Result<Arc<Remembered>, FeedError> {
        let recent = self.recent.lock().clone().filter(|(until, _)| Instant::now() < *until);
        recent.map_or_else(|| self.fresh(), |(_, remembered)| Ok(remembered))
    }

    pub(super) fn fresh(&self) -> Result<Arc<Remembered>, FeedError> {
        // Locked throughout: an older copy after a newer one would look like a change.
        let mut recent = self.recent.lock();
        let begun = Instant::now();
        let remembered = Arc::new(self.runtime.block_on(self.service.inspect(Remembered::copy_from))?);
        let reuse = (begun.elapsed() * REUSE_FACTOR).clamp(REUSE_MIN, REUSE_MAX);
        *recent = Some((Instant::now() + reuse, remembered.clone()));
        Ok(remembered)
    }

    /// Keeps a position from growing with every incident that there ever was.
    pub(super) fn trim(&self, position: &mut Position) {
        let Some((_, remembered)) = self.recent.try_lock().and_then(|recent| recent.clone()) else { return };
        let has = |it: &RememberedIncident, id: &IncidentId| it.course.names.binary_search(id).is_ok();
        position.forget_incidents(remembered.horizon, |id| remembered.incidents.iter().any(|it| has(it, id)));
    }
}

impl Remembered {
    fn copy_from(notifier: &Notifier) -> Remembered {
        let now = clock::now();
        let expired = recent_since(now);
        let evicted = notifier.memory().incomplete_until();
        let with_timeline = |incident: Incident| {
            let timeline = notifier.memory().timeline(&incident);
            let awaits_labels = notifier.awaits_labels(&incident);
            RememberedIncident { awaits_labels, ..RememberedIncident::new(incident, timeline) }
        };
        Remembered {
            as_of: now,
            horizon: evicted.map_or(expired, |evicted| evicted.clamp(expired, now)),
            incidents: notifier.recent_incidents(now).into_iter().map(with_timeline).collect(),
        }
    }

    /// Returns the position of a consumer that has had the changes before `time`.
    pub(super) fn position_at(&self, time: Timestamp) -> Position {
        let mut claim = Claim::default();
        for (change, of) in self.changes_beyond(&Position::default()) {
            if change.at < time {
                claim.examine_change(of.incident.id, change);
            }
        }
        claim.examine_incidents_until(self.as_of);
        claim.whole().clone()
    }

    pub(super) fn lag(&self, position: &Position) -> Lag {
        let changes = self.changes_beyond(position);
        let mut lag = Lag::default();
        lag.add(changes.len() as u64, changes.first().map(|(change, _)| change.at));
        lag
    }

    /// `node` is the name of this node.
    pub(super) fn read(
        &self,
        taken: &Position,
        selection: &Selection,
        node: String,
        batch: &mut Batch,
    ) -> Result<(), FeedError> {
        let complete_until = taken.incidents_until().unwrap_or(self.horizon);
        if complete_until < self.horizon {
            let message = format!("incidents between {complete_until} and {} are no longer known", self.horizon);
            batch.gaps.push(Gap { reason: GapReason::Deleted, author: node.clone(), events: None, message });
            batch.claim.examine_incidents_until(self.horizon);
        }
        for (change, of) in self.changes_beyond(taken) {
            if batch.is_full() {
                return Ok(());
            }
            batch.claim.examine_change(of.incident.id, change);
            if let Some(row) = of.row(change, selection)? {
                batch.claim.deliver_change(of.incident.id, change);
                batch.push(row);
            } else if of.awaits_labels {
                let message =
                    format!("incident {} was filtered without its labels, which cannot be reached", of.incident.id);
                batch.gaps.push(Gap { reason: GapReason::Elsewhere, author: node.clone(), events: None, message });
            }
        }
        if !batch.claim.whole().is_empty() || complete_until.plus_millis(IDLE_NOTE_MS) < self.as_of {
            batch.claim.examine_incidents_until(self.as_of);
        }
        Ok(())
    }

    fn changes_beyond(&self, taken: &Position) -> Vec<(Change, &RememberedIncident)> {
        let mut changes = Vec::new();
        for incident in &self.incidents {
            changes.extend(incident.course.changes_beyond(taken).into_iter().map(|change| (change, incident)));
        }
        changes.sort_by_key(|(change, _)| *change);
        changes
    }
}

impl RememberedIncident {
    pub(crate) fn new(incident: Incident, timeline: Vec<TimelineEntry>) -> RememberedIncident {
        let decisions: BTreeMap<Change, Arc<Recorded>> = timeline.into_iter().filter_map(decision).collect();
        let course = Course {
            names: BTreeSet::from_iter(incident.names.iter().copied()).into_iter().collect(),
            began: incident.case.episode.from,
            decisions: decisions.keys().copied().collect(),
            is_over: incident.state.is_over(),
            changed: incident.changed,
        };
        RememberedIncident { incident, course, decisions, awaits_labels: false }
    }

    fn row(&self, change: Change, selection: &Selection) -> Result<Option<Row>, FeedError> {
        let mut records = Records::new();
        records.push(&mut self.fields(change), change.at, false)?;
        let no_id = EventId { log: LogId::default(), seq: 0, class: Class::Findings, offset: 0 };
        let id = OwnedValue::Str(change.id(self.incident.id));
        let Some(row) = records.get(0).and_then(|record| selection.row(no_id, &record)) else { return Ok(None) };
        let columns = row.columns().map(|(name, value)| (name.into(), if name == "_id" { &id } else { value }.clone()));
        Ok(Some(Row::new(columns)))
    }

    fn fields(&self, change: Change) -> RecordBuilder {
        let Incident { id, case, state, assigned, .. } = &self.incident;
        let mut fields = RecordBuilder::new();
        let mut push = |name: &str, text: &str| {
            if !text.is_empty() {
                fields.push(name, Value::Str(&text.chars().take(TEXT_CHARS_MAX).collect::<String>()));
            }
        };
        push("message", &format!("{}: {}", change.kind.name(), case.episode.title));
        push("event.action", &format!("incident.{}", change.kind.name()));
        push("incident.id", &id.to_string());
        push("incident.rule", &case.episode.rule);
        push("incident.title", &case.episode.title);
        push("incident.severity", &case.episode.severity.to_string());
        push("incident.state", state.name());
        push("incident.reason", self.incident.end_reason().map_or("", |reason| reason.name()));
        push("incident.hosts", &Vec::from_iter(case.host_names()).join(", "));
        push("incident.assigned", assigned.as_deref().unwrap_or_default());
        if let Some(Recorded { action, .. }) = self.decisions.get(&change).map(Arc::as_ref) {
            push("by", &action.by);
            push("note", &action.note);
        }
        if case.lacks_labels {
            fields.set("incident.labels_missing", Value::Bool(true));
        }
        for (name, value) in &case.labels {
            let name = format!("labels.{name}");
            let has_room =
                fields.len() < RECORD_FIELDS_MAX / 2 && fields.bytes_bound() + value.len() < RECORD_BYTES_MAX / 2;
            match has_room && name.len() <= FIELD_NAME_BYTES_MAX {
                true => fields.push(&name, Value::Str(value)),
                false => fields.set("incident.labels_cut", Value::Bool(true)),
            }
        }
        fields
    }
}

fn decision(entry: TimelineEntry) -> Option<(Change, Arc<Recorded>)> {
    let TimelineEntry::Done(recorded) = entry else { return None };
    let ActionKind::Incident(_, decision) = &recorded.action.kind else { return None };
    let kind = match decision {
        Decision::Acknowledge(_) => ChangeKind::Acknowledged,
        Decision::Unacknowledge => ChangeKind::Unacknowledged,
        Decision::Resolve => ChangeKind::Resolved,
        Decision::Reopen => ChangeKind::Reopened,
        Decision::Assign(_) => ChangeKind::Assigned,
        Decision::Note => ChangeKind::Noted,
        Decision::Refer(_) => return None,
    };
    Some((Change { at: recorded.action.at, kind }, recorded))
}
