//! The records of runs, which are audit events.
//!
//! A change with content, such as labels or the rows of a query, is written twice in one block: bare, and with that
//! content. An erasure finds only the second, so it can never make a step seem not to have happened.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use vigil_model::{EventId, Hash, IncidentId, NoticeId, Record, RecordBuilder, RecordError, Records, Timestamp, Value};
use vigil_respond::channel::text::clip;

use crate::Subject;
use crate::limits::SUMMARY_CHARACTERS_MAX;

/// What the `event.action` of these records begins with.
pub const ACTION_PREFIX: &str = "workflow.run.";

/// Derives an id that is the same on every member. It has the form that notifications need.
pub fn derive_key(parts: &[&str]) -> String {
    let hash = Hash::of("vigil workflow key v1", Json::from(parts).to_string().as_bytes());
    NoticeId(std::array::from_fn(|at| hash.0[at])).to_string()
}

/// One thing to do in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Slot {
    /// The position of the step, from 0.
    pub step: usize,
    pub phase: Phase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    Perform,
    /// Making up for a page that was skipped, once nobody attends to the incident any more.
    Resume,
    /// Undoing an action after a failure.
    Revert,
    /// Following up on a notification when the incident is over.
    Resolve,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepResult {
    /// A person has said no. Of several results, the first in this order counts.
    Declined,
    Done,
    Failed,
    Skipped,
    Waiting,
    /// Another attempt follows after `pause` milliseconds.
    Retrying {
        pause: i64,
        unconfirmed: bool,
    },
}

impl StepResult {
    pub fn is_final(self) -> bool {
        self < StepResult::Waiting
    }

    pub fn name(self) -> &'static str {
        match self {
            StepResult::Declined => "declined",
            StepResult::Done => "done",
            StepResult::Failed => "failed",
            StepResult::Skipped => "skipped",
            StepResult::Waiting => "waiting",
            StepResult::Retrying { .. } => "retrying",
        }
    }
}

/// How a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    Succeeded,
    /// Steps have failed that do not stop a run.
    Partial,
    Failed,
    Declined,
    Cancelled,
}

impl Ending {
    pub fn name(self) -> &'static str {
        match self {
            Ending::Succeeded => "succeeded",
            Ending::Partial => "partial",
            Ending::Failed => "failed",
            Ending::Declined => "declined",
            Ending::Cancelled => "cancelled",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Change {
    Start,
    /// The author is going to make this attempt, counted from 0.
    Claim {
        slot: Slot,
        attempt: u32,
    },
    Report {
        slot: Slot,
        attempt: u32,
        result: StepResult,
    },
    Cancel,
    End {
        ending: Ending,
    },
}

/// The part of a record that may hold personal data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Detail {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub summary: String,
    #[serde(skip_serializing_if = "Json::is_null")]
    pub output: Json,
    /// In a report: the id of its step. Across a partition, the same position may be another version's step.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub step: String,
    /// The person who has caused the change.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub by: String,
    /// At the start: the text of the workflow, so that later edits do not change a run.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub source: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<Box<Subject>>,
}

impl Detail {
    /// Returns the events that it has copied from: the incident's first, and the rows of a query.
    pub fn copied_events(&self) -> impl Iterator<Item = EventId> {
        let rows = self.output["rows"].as_array().into_iter().flatten().filter_map(|row| row["_id"].as_str());
        let evidence = self.subject.as_ref().and_then(|subject| subject.evidence.as_deref());
        rows.chain(evidence).filter_map(|id| id.parse().ok())
    }
}

/// What has come of a step so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub result: StepResult,
    pub summary: String,
    /// An object for later steps, or null.
    pub output: Json,
}

impl Report {
    /// In the output of an action: its id, or with several hosts their ids, separated by spaces.
    pub const ACTION: &str = "action";
    /// In the output of a notification: whether another is due when the incident is over.
    pub(crate) const FOLLOWS_UP: &str = "follows_up";
    /// In the output of a step that is done: whether a part of it had no effect.
    pub(crate) const IS_INCOMPLETE: &str = "incomplete";
    /// In the output of a skipped page: whether it is due if the incident is open again.
    pub(crate) const IS_PUT_OFF: &str = "put_off";
    /// In the output of a question that has not reached all its receivers yet: its text.
    pub(crate) const QUESTION: &str = "question";

    pub fn new(result: StepResult, summary: impl AsRef<str>) -> Report {
        Report { result, summary: summary.as_ref().trim().to_owned(), output: Json::Null }
    }

    pub fn done(summary: impl AsRef<str>) -> Report {
        Report::new(StepResult::Done, summary)
    }

    #[must_use]
    pub fn with_output(self, output: Json) -> Report {
        Report { output, ..self }
    }

    pub(crate) fn into_change(self, slot: Slot, attempt: u32) -> (Change, Detail) {
        let detail =
            Detail { summary: clip(&self.summary, SUMMARY_CHARACTERS_MAX), output: self.output, ..Detail::default() };
        (Change::Report { slot, attempt, result: self.result }, detail)
    }
}

/// One change of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunRecord {
    pub run: String,
    /// The id of the document.
    pub workflow: String,
    pub incident: Option<IncidentId>,
    /// By the author's clock.
    pub at: Timestamp,
    pub change: Change,
    pub detail: Option<Detail>,
}

impl RunRecord {
    /// Returns its one or two events, which belong in the same submission.
    pub fn to_records(&self) -> Records {
        let mut bare = Records::new();
        self.push(None, &mut bare).expect("ids and enums fit into an event");
        let mut both = bare.clone();
        let fits = self.detail.is_some()
            && self.push(self.detail.as_ref(), &mut both).is_ok()
            && both.bytes().len() <= vigil_model::limits::BODY_BYTES_MAX;
        // Without its content, the run ends and says so, as after an erasure.
        if fits { both } else { bare }
    }

    fn push(&self, detail: Option<&Detail>, records: &mut Records) -> Result<(), RecordError> {
        let change = serde_json::json!(self.change);
        let kind = if detail.is_some() { "detail" } else { change["kind"].as_str().unwrap_or_default() };
        let mut fields = RecordBuilder::new();
        let mut text = |name: &str, text: &str| fields.push(name, Value::Str(text));
        text("event.action", &format!("{ACTION_PREFIX}{kind}"));
        text("message", &format!("workflow {}: {}", self.workflow, self.change));
        text("workflow.id", &self.workflow);
        text("workflow.run", &self.run);
        text("workflow.change", &change.to_string());
        if let Some(incident) = self.incident {
            text("incident.id", &incident.to_string());
        }
        if let Some(detail) = detail {
            text("workflow.detail", &serde_json::json!(detail).to_string());
        }
        records.push(&mut fields, self.at, false).map(drop)
    }

    /// Returns `None` if the event is malformed, or of a kind that this release does not know.
    pub fn read(record: &Record<'_>) -> Option<RunRecord> {
        let text = |name: &str| record.get(name).and_then(|value| value.as_str());
        let is_key = |id: &&str| id.len() <= 64 && id.bytes().all(|byte| byte.is_ascii_alphanumeric());
        Some(RunRecord {
            run: text("workflow.run").filter(is_key)?.to_owned(),
            workflow: text("workflow.id").filter(|id| id.len() <= 256)?.to_owned(),
            incident: text("incident.id").and_then(IncidentId::parse),
            at: record.time(),
            change: serde_json::from_str(text("workflow.change")?).ok()?,
            detail: text("workflow.detail").and_then(|detail| serde_json::from_str(detail).ok()),
        })
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = match self.phase {
            Phase::Perform => "",
            Phase::Resume => "making up for ",
            Phase::Revert => "reverting ",
            Phase::Resolve => "following up on ",
        };
        write!(f, "{prefix}step {}", self.step.saturating_add(1))
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Change::Start => f.write_str("started"),
            Change::Claim { slot, attempt } => write!(f, "{slot}: attempt {}", attempt.saturating_add(1)),
            Change::Report { slot, result, .. } => write!(f, "{slot}: {}", result.name()),
            Change::Cancel => f.write_str("cancelling"),
            Change::End { ending } => write!(f, "ended: {}", ending.name()),
        }
    }
}
