//! What a run is about: an incident, or an instant of a schedule.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vigil_model::{IncidentId, NodeId, Timestamp, Value};
use vigil_query::Fields;
use vigil_respond::{Drill, EndReason, Ending, Incident, Labels, Notice, Notifier, State};

/// What the tag begins with that maps an asset to a member.
const SITE_TAG: &str = "site:";

/// The facts that a run starts with. They are recorded, so that every member renders the same texts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Subject {
    pub title: String,
    pub rule: String,
    pub severity: String,
    pub description: String,
    pub labels: Labels,
    /// Milliseconds since 1970, of the first evidence.
    pub from: i64,
    /// The same of the last evidence.
    pub to: i64,
    pub count: u64,
    /// The id of the first event.
    pub evidence: Option<String>,
    /// The member that has received that event. An alert has none, since any member may report it.
    pub origin: Option<NodeId>,
    /// The members that have received any of the incident's events.
    pub authors: BTreeSet<NodeId>,
    /// The members that its assets name in a tag.
    pub asset_sites: BTreeSet<String>,
    /// When the incident was last resolved or reopened, in milliseconds since 1970.
    pub last_resolved: Option<i64>,
    /// Why the incident has ended, if it has.
    pub reason: Option<String>,
    /// Whether the run only repeats the blocks of an earlier one.
    pub is_repetition: bool,
}

impl Subject {
    /// Returns the subject of a run without an incident.
    pub fn of_instant(title: &str, instant: Timestamp) -> Subject {
        let severity = "informational".to_owned();
        Subject {
            title: title.to_owned(),
            severity,
            from: instant.millis(),
            to: instant.millis(),
            ..Subject::default()
        }
    }

    /// Returns the members that have seen its events. A run of an earlier release knows only the first.
    pub fn witnesses(&self) -> BTreeSet<NodeId> {
        self.authors.iter().copied().chain(self.origin).collect()
    }

    /// Adds labels for a dry run. Some of them stand for the incident's own fields.
    pub fn relabel(&mut self, labels: Labels) {
        for (name, field) in [("rule", &mut self.rule), ("severity", &mut self.severity), ("title", &mut self.title)] {
            if let Some(value) = labels.get(name) {
                field.clone_from(value);
            }
        }
        self.labels.extend(labels);
    }

    /// Returns a notification about it, without ids and links.
    pub(crate) fn notice(&self) -> Notice {
        Notice {
            severity: self.severity.parse().unwrap_or_default(),
            title: self.title.clone(),
            rule: self.rule.clone(),
            description: self.description.clone(),
            labels: self.labels.clone(),
            from: Timestamp::from_millis(self.from),
            to: Timestamp::from_millis(self.to),
            count: self.count,
            reason: self.reason.as_deref().and_then(EndReason::named),
            evidence: self.evidence.iter().filter_map(|id| id.parse().ok()).collect(),
            ..Notice::default()
        }
    }
}

/// Whether an incident still needs somebody.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Attention {
    #[default]
    Open,
    Acknowledged,
    Silenced,
    Resolved,
}

impl Attention {
    pub fn name(self) -> &'static str {
        match self {
            Attention::Open => "open",
            Attention::Acknowledged => "acknowledged",
            Attention::Silenced => "silenced",
            Attention::Resolved => "resolved",
        }
    }
}

/// An incident as this node sees it now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sighting {
    pub id: IncidentId,
    /// All its ids. Late evidence can add one.
    pub names: Vec<IncidentId>,
    pub subject: Subject,
    pub attention: Attention,
    /// When it last had evidence or changed its state. `None` if that is too long ago to start a run.
    pub changed: Option<Timestamp>,
    /// The workflow whose threshold has opened it.
    pub opened_by: Option<String>,
    /// How often it has come back soon after it was resolved.
    pub reopenings: u32,
    /// Whether it has ended by itself before it can have been every member's turn.
    pub has_slipped_by: bool,
    /// Present if it is a fire drill, which starts no run.
    pub drill: Option<Drill>,
}

impl Sighting {
    /// An incident starts runs for as long as it would be notified, so old events that arrive late start none.
    pub fn of(incident: &Incident, notifier: &Notifier, now: Timestamp) -> Sighting {
        let settings = notifier.settings();
        let case = &incident.case;
        let episode = &case.episode;
        let fresh = if case.ending == Ending::WhenReported { now } else { incident.fresh };
        let runs_workflows = |id| {
            let made = notifier.memory().silences().get(id).and_then(|known| known.made.as_ref());
            made.is_some_and(|(_, silence)| silence.runs_workflows)
        };
        let (attention, changed) = match &incident.state {
            State::Open => (Attention::Open, Some(fresh)),
            State::Historical => (Attention::Open, None),
            State::Acknowledged(_) => (Attention::Acknowledged, Some(incident.changed)),
            State::Silenced { by, .. } => (Attention::Silenced, by.iter().all(runs_workflows).then_some(fresh)),
            State::Resolved(_) => (Attention::Resolved, Some(incident.changed)),
        };
        // Without its labels, an alert would pass the wrong conditions.
        let can_start = !case.late && !case.lacks_labels && !case.is_drill();
        let events = if case.alert.is_some() || case.is_reported() { &[][..] } else { &episode.evidence };
        let tags = case.assets.iter().filter(|it| !it.is_related).flat_map(|it| &it.asset.tags);
        let subject = Subject {
            title: episode.title.clone(),
            rule: episode.rule.clone(),
            severity: episode.severity.name().to_owned(),
            description: case.description.clone(),
            labels: case.labels.clone(),
            from: episode.from.millis(),
            to: episode.to.millis(),
            count: episode.count,
            evidence: episode.evidence.first().map(ToString::to_string),
            origin: events.first().map(|event| event.log.node),
            authors: events.iter().map(|event| event.log.node).chain(case.authors.iter().copied()).collect(),
            asset_sites: tags.filter_map(|tag| tag.strip_prefix(SITE_TAG)).map(str::to_owned).collect(),
            last_resolved: incident.restarted.map(Timestamp::millis),
            reason: incident.end_reason().map(|reason| reason.name().to_owned()),
            is_repetition: false,
        };
        Sighting {
            id: incident.id,
            names: incident.names.clone(),
            subject,
            attention,
            changed: changed.filter(|changed| can_start && now <= changed.plus_millis(settings.page_within)),
            opened_by: case.workflow().map(str::to_owned),
            reopenings: case.reopenings(),
            has_slipped_by: notifier.has_slipped_by(incident, now),
            drill: notifier.drill(incident),
        }
    }
}

/// The incidents that a node knows.
#[derive(Debug, Default)]
pub struct Incidents {
    all: Vec<Sighting>,
    index_by_name: BTreeMap<IncidentId, usize>,
}

impl Incidents {
    pub fn new(all: Vec<Sighting>) -> Incidents {
        let mut index_by_name = BTreeMap::new();
        for (index, sighting) in all.iter().enumerate() {
            index_by_name.extend(sighting.names.iter().map(|name| (*name, index)));
        }
        Incidents { all, index_by_name }
    }

    pub fn get(&self, name: &IncidentId) -> Option<&Sighting> {
        self.index_by_name.get(name).map(|index| &self.all[*index])
    }

    /// Returns those that can start a run.
    pub(crate) fn recent(&self) -> impl Iterator<Item = &Sighting> {
        self.all.iter().filter(|sighting| sighting.changed.is_some())
    }
}

/// What a condition sees: the subject as if it were an event, and the results of steps as `steps.ID.NAME`.
pub(crate) struct Facts<'a> {
    pub(crate) subject: &'a Subject,
    pub(crate) attention: Attention,
    pub(crate) steps: &'a serde_json::Value,
}

impl Facts<'_> {
    fn of_step(&self, path: &str) -> Option<Value<'_>> {
        match crate::template::at_path(self.steps, path)? {
            serde_json::Value::String(text) => Some(Value::Str(text)),
            serde_json::Value::Bool(flag) => Some(Value::Bool(*flag)),
            number => number.as_i64().map(Value::Int).or(number.as_f64().map(Value::Float)),
        }
    }
}

impl Fields for Facts<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(Timestamp::from_millis(self.subject.to))
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        if let Some(path) = name.strip_prefix("steps.") {
            return self.of_step(path);
        }
        let subject = self.subject;
        Some(match name {
            "title" | "message" => Value::Str(&subject.title),
            "rule" => Value::Str(&subject.rule),
            "severity" => Value::Str(&subject.severity),
            "state" => Value::Str(self.attention.name()),
            "reason" if subject.reason.is_some() => Value::Str(subject.reason.as_ref()?),
            "count" => Value::Int(i64::try_from(subject.count).unwrap_or(i64::MAX)),
            _ => Value::Str(subject.labels.get(name.strip_prefix("labels.").unwrap_or(name))?),
        })
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.subject.labels.values().chain([&self.subject.title]).any(|text| holds(&Value::Str(text)))
    }
}
