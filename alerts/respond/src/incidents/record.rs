//! The two records of class `findings` in which incidents are stored. `message` describes each for people.
//!
//! **`event.action: incident.entry`** says all that its author knows about an incident, but no value of an event. Its
//! time is the author's clock. The entries that share a name are one incident; see [`Case::joined`].
//!
//! | field | content |
//! |---|---|
//! | `incident.id`, `incident.aliases` | its names; the aliases are a list |
//! | `incident.rule`, `incident.title`, `incident.severity`, `incident.description` | text |
//! | `incident.group`, `incident.definition` | hashes of 16 and 8 bytes |
//! | `incident.generation` | how many changes of rules its author knew |
//! | `incident.opened`, `incident.from`, `incident.to`, `incident.due` | times |
//! | `incident.count`, `incident.evidence` | its events, and a list of the first |
//! | `incident.last_from`, `incident.count_before` | when its last episode began, and the events before that |
//! | `incident.ended`?, `incident.reason`? | its end |
//! | `incident.undone_end`? | the latest end that further evidence has undone |
//! | `incident.since`?, `incident.clear_since`?, `incident.relapsed`?, `incident.reopenings`? | its lifecycle |
//! | `incident.unheard`, `incident.authors`, `incident.site` | lists of nodes; the last has one at most |
//! | `incident.alert`?, `incident.awaits_report`?, `incident.late`?, `incident.at_least`?, `incident.more_hosts`?, `incident.imported`? | true if present |
//! | `chart.measure`?, `chart.data`? | start, step, first unusual point and their end as i64; then seen and expected of each point as f64, or NaN |
//!
//! **`event.action: incident.labels`** is an [`Excerpt`], and precedes the entry that needs it. It has `incident.id`,
//! `incident.host` (16 bytes), `incident.event`? and `incident.restricted`?. Its values are in `labels.NAME`,
//! `literal.NAME`, `subjects.NAME`, `annotations.NAME`, `expr` and `generatorURL`.
//!
//! `?` marks an optional field, and numbers in bytes are little-endian. A malformed record is skipped.

use std::fmt::Display;
use std::sync::Arc;

use vigil_anomaly::{Chart, ChartPoint};
use vigil_lifecycle::{Lifecycle, Occurrence, Relapses};
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, GroupKey, IncidentId, List, NodeId, Reader, Record, RecordBuilder, Timestamp, Value};

use super::case::LastEpisode;
use super::{Case, EndReason, Ending, Excerpt, Filing, RuleVersion};
use crate::alerts::{AlertDetails, read_pairs, truncated, write_pairs};
use crate::label_matcher::Labels;
use crate::limits::{INCIDENT_ALIASES_MAX, INCIDENT_NODES_MAX, INCIDENT_TEXT_BYTES_MAX};

const STATE: &str = "incident.entry";
/// The `event.action` of the records that hold values of events.
pub const EXCERPT_ACTION: &str = "incident.labels";
const LITERAL: &str = "literal.";
const SUBJECTS: &str = "subjects.";

/// One record about an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entry {
    State(Box<Case>),
    Labels(Box<Excerpt>),
}

impl Entry {
    /// Returns the time of its record.
    pub fn at(&self) -> Timestamp {
        match self {
            Entry::State(case) => case.filing.stated,
            Entry::Labels(excerpt) => excerpt.at,
        }
    }

    /// Returns one of the names of its incident.
    pub fn incident(&self) -> IncidentId {
        match self {
            Entry::State(case) => case.episode.id,
            Entry::Labels(excerpt) => excerpt.incident,
        }
    }

    /// Adds the fields of its record.
    pub fn write(&self, fields: &mut RecordBuilder) {
        let mut fields = Writer(fields);
        fields.text("incident.id", self.incident());
        match self {
            Entry::State(case) => fields.state(case),
            Entry::Labels(excerpt) => fields.excerpt(excerpt),
        }
    }

    /// Returns `None` if the record is of another kind or malformed: the bytes are untrusted.
    pub fn read(record: &Record<'_>) -> Option<Entry> {
        let fields = Fields(record);
        match fields.text("event.action")? {
            STATE => Some(Entry::State(Box::new(fields.state()?))),
            EXCERPT_ACTION => Some(Entry::Labels(Box::new(fields.excerpt()?))),
            _ => None,
        }
    }
}

impl Excerpt {
    /// Returns the field of an event that a field of an excerpt's record copies, if any.
    pub fn field_in(name: &str) -> Option<&str> {
        ["labels.", LITERAL, SUBJECTS].into_iter().find_map(|prefix| name.strip_prefix(prefix))
    }
}

struct Writer<'f>(&'f mut RecordBuilder);

impl Writer<'_> {
    fn state(&mut self, case: &Case) {
        let Case { episode, filing, .. } = case;
        self.text("event.action", STATE);
        match case.ending.end() {
            Some(end) => {
                self.text("message", format!("Incident has ended ({}): {}", end.reason.phrase(), episode.title))
            }
            None => self.text("message", format!("Incident is open: {}", episode.title)),
        }
        self.episode(episode);
        // That of an alert consists of its annotations, which are erasable.
        self.text("incident.description", if case.alert.is_some() { "" } else { &case.description });
        self.0.push("incident.definition", Value::Bytes(&filing.version.definition));
        self.number("incident.generation", filing.version.generation);
        self.time("incident.opened", filing.opened);
        self.time("incident.last_from", filing.last_episode.from);
        self.number("incident.count_before", filing.last_episode.events_before);
        self.time("incident.undone_end", filing.undone_end);
        if let Some(end) = case.ending.end() {
            self.time("incident.ended", end.at);
            self.text("incident.reason", end.reason.name());
        }
        if let Some(occurrence) = case.lifecycle.and_then(|lifecycle| lifecycle.occurrence) {
            self.time("incident.since", occurrence.since);
            self.time("incident.clear_since", occurrence.clear_since);
            self.time("incident.relapsed", occurrence.relapses.latest);
            self.number("incident.reopenings", occurrence.relapses.reopenings.into());
        }
        self.list("incident.authors", case.authors.iter().take(INCIDENT_NODES_MAX));
        self.list("incident.site", case.sole_site);
        self.flag("incident.alert", case.alert.is_some());
        self.flag("incident.awaits_report", case.ending == Ending::WhenReported);
        self.flag("incident.late", case.late);
        self.flag("incident.at_least", case.at_least);
        self.flag("incident.more_hosts", case.has_more_hosts);
        self.flag("incident.imported", filing.is_imported);
        if let Some(chart) = &case.chart {
            self.chart(chart);
        }
    }

    fn episode(&mut self, episode: &Episode) {
        self.list("incident.aliases", &episode.aliases);
        self.text("incident.rule", &episode.rule);
        self.text("incident.title", &episode.title);
        self.text("incident.severity", episode.severity);
        self.0.push("incident.group", Value::Bytes(&episode.group.0));
        self.time("incident.from", episode.from);
        self.time("incident.to", episode.to);
        self.time("incident.due", episode.due);
        self.number("incident.count", episode.count);
        self.list("incident.evidence", &episode.evidence);
        self.list("incident.unheard", episode.unheard.iter().take(INCIDENT_NODES_MAX));
    }

    fn chart(&mut self, chart: &Chart) {
        let head = [chart.start, chart.step, chart.unusual.start as i64, chart.unusual.end as i64];
        let numbers = chart.points.iter().flat_map(|point| [point.seen, point.expected]);
        let points = numbers.flat_map(|number| number.unwrap_or(f64::NAN).to_le_bytes());
        let data: Vec<u8> = head.into_iter().flat_map(i64::to_le_bytes).chain(points).collect();
        self.text("chart.measure", &chart.measure);
        self.0.push("chart.data", Value::Bytes(&data));
    }

    fn excerpt(&mut self, excerpt: &Excerpt) {
        self.text("event.action", EXCERPT_ACTION);
        self.text("message", "Labels of an incident");
        self.0.push("incident.host", Value::Bytes(&excerpt.host.0));
        if let Some(event) = excerpt.event {
            self.text("incident.event", event);
        }
        self.flag("incident.restricted", excerpt.is_of_restricted);
        excerpt.details.write_values(self.0);
        write_pairs(self.0, LITERAL, &excerpt.literal_labels);
        write_pairs(self.0, SUBJECTS, &excerpt.subjects);
    }

    fn text(&mut self, name: &str, text: impl Display) {
        self.0.push(name, Value::Str(truncated(&text.to_string(), INCIDENT_TEXT_BYTES_MAX)));
    }

    fn time(&mut self, name: &str, time: impl Into<Option<Timestamp>>) {
        if let Some(time) = time.into() {
            self.0.push(name, Value::Time(time));
        }
    }

    fn number(&mut self, name: &str, number: u64) {
        self.0.push(name, Value::Int(i64::try_from(number).unwrap_or(i64::MAX)));
    }

    fn flag(&mut self, name: &str, is_set: bool) {
        if is_set {
            self.0.push(name, Value::Bool(true));
        }
    }

    fn list(&mut self, name: &str, items: impl IntoIterator<Item: Display>) {
        let mut encoded = Vec::new();
        items.into_iter().for_each(|item| Value::Str(&item.to_string()).encode(&mut encoded));
        if !encoded.is_empty() {
            self.0.push(name, Value::List(List::from_encoded(&encoded)));
        }
    }
}

struct Fields<'r, 'a>(&'r Record<'a>);

impl Fields<'_, '_> {
    fn state(&self) -> Option<Case> {
        let ending = match self.time("incident.ended") {
            // A reason that only a later release knows still ends it.
            Some(at) => Ending::ended(at, EndReason::named(self.text("incident.reason")?).unwrap_or_default()),
            None if self.flag("incident.awaits_report") => Ending::WhenReported,
            None => Ending::WhenQuiet,
        };
        let filing = Filing {
            opened: self.time("incident.opened")?,
            stated: self.0.time(),
            version: RuleVersion {
                generation: self.number("incident.generation")?,
                definition: self.bytes("incident.definition")?.try_into().ok()?,
            },
            last_episode: LastEpisode {
                from: self.time("incident.last_from")?,
                events_before: self.number("incident.count_before")?,
            },
            undone_end: self.time("incident.undone_end"),
            is_imported: self.flag("incident.imported"),
        };
        let description = self.bounded_text("incident.description")?;
        let mut case = Case {
            has_more_hosts: self.flag("incident.more_hosts"),
            late: self.flag("incident.late"),
            at_least: self.flag("incident.at_least"),
            ending,
            lifecycle: self.lifecycle(ending),
            alert: self.flag("incident.alert").then(Arc::default),
            chart: self.chart().map(Arc::new),
            sole_site: self.list("incident.site", 1, NodeId::parse)?.pop(),
            authors: self.list("incident.authors", INCIDENT_NODES_MAX, NodeId::parse)?.into_iter().collect(),
            filing,
            ..Case::new(self.episode()?, Labels::new(), description)
        };
        case.add_aliases(self.list("incident.aliases", INCIDENT_ALIASES_MAX, IncidentId::parse)?);
        Some(case)
    }

    fn episode(&self) -> Option<Episode> {
        Some(Episode {
            id: IncidentId::parse(self.text("incident.id")?)?,
            aliases: Vec::new(),
            rule: self.bounded_text("incident.rule")?,
            title: self.bounded_text("incident.title")?,
            severity: self.text("incident.severity")?.parse().ok()?,
            group: GroupKey(self.bytes("incident.group")?.try_into().ok()?),
            from: self.time("incident.from")?,
            to: self.time("incident.to")?,
            due: self.time("incident.due")?,
            count: self.number("incident.count")?,
            evidence: self.list("incident.evidence", EPISODE_EVIDENCE_MAX, |text| text.parse().ok())?,
            unheard: self.list("incident.unheard", INCIDENT_NODES_MAX, NodeId::parse)?,
            withdrawn: false,
        })
    }

    fn lifecycle(&self, ending: Ending) -> Option<Lifecycle> {
        let reopenings = self.number("incident.reopenings")?.try_into().ok()?;
        let occurrence = Occurrence {
            since: self.time("incident.since")?,
            clear_since: self.time("incident.clear_since"),
            ended: ending.end().filter(|end| end.reason == EndReason::Recovered).map(|end| end.at),
            relapses: Relapses { latest: self.time("incident.relapsed"), reopenings },
        };
        Some(Lifecycle { occurrence: Some(occurrence), ..Lifecycle::default() })
    }

    fn chart(&self) -> Option<Chart> {
        let mut data = Reader(self.bytes("chart.data")?);
        let (start, step) = (data.i64()?, data.i64()?);
        let unusual = usize::try_from(data.i64()?).ok()?..usize::try_from(data.i64()?).ok()?;
        let mut number = || data.array().map(f64::from_le_bytes).map(|number| number.is_finite().then_some(number));
        let points: Vec<_> = std::iter::from_fn(|| Some(ChartPoint { seen: number()?, expected: number()? })).collect();
        points.get(unusual.clone())?;
        Some(Chart { measure: self.bounded_text("chart.measure")?, start, step, points, unusual })
    }

    fn excerpt(&self) -> Option<Excerpt> {
        let event = self.text("incident.event").map(str::parse).transpose().ok()?;
        Some(Excerpt {
            incident: IncidentId::parse(self.text("incident.id")?)?,
            host: GroupKey(self.bytes("incident.host")?.try_into().ok()?),
            at: self.0.time(),
            event,
            is_of_restricted: self.flag("incident.restricted"),
            details: AlertDetails::read(self.0),
            literal_labels: read_pairs(self.0, LITERAL),
            subjects: read_pairs(self.0, SUBJECTS),
        })
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_str()
    }

    fn bounded_text(&self, name: &str) -> Option<String> {
        Some(truncated(self.text(name)?, INCIDENT_TEXT_BYTES_MAX).to_owned())
    }

    fn bytes(&self, name: &str) -> Option<&[u8]> {
        let Value::Bytes(bytes) = self.0.get(name)? else { return None };
        Some(bytes)
    }

    fn time(&self, name: &str) -> Option<Timestamp> {
        let Value::Time(time) = self.0.get(name)? else { return None };
        Some(time)
    }

    fn number(&self, name: &str) -> Option<u64> {
        let Value::Int(number) = self.0.get(name)? else { return None };
        number.try_into().ok()
    }

    fn flag(&self, name: &str) -> bool {
        self.0.get(name) == Some(Value::Bool(true))
    }

    /// An empty list is not written.
    fn list<T>(&self, name: &str, most: usize, parse: fn(&str) -> Option<T>) -> Option<Vec<T>> {
        match self.0.get(name) {
            None => Some(Vec::new()),
            Some(Value::List(list)) => list.iter().take(most).map(|item| parse(item.as_str()?)).collect(),
            Some(_) => None,
        }
    }
}
