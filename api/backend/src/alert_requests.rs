//! Request types for incidents and silences, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::{Severity, Timestamp};

use crate::open_enum::open_enum;
use crate::{ClusterFailure, FailureKind, IncidentState, mask_secrets, read_time};

/// A filter for incidents. Empty fields match everything.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct IncidentFilter {
    /// Allowed states.
    pub states: Vec<IncidentState>,
    /// Allowed rule ids.
    pub rules: Vec<String>,
    /// Minimum severity.
    pub severity: Severity,
    /// Label tests that must all pass.
    pub tests: Vec<String>,
    /// Only incidents that changed since this time.
    pub since: Option<Timestamp>,
    /// Maximum number of results.
    pub limit: usize,
}

/// A validated action on an incident.
#[derive(Clone, Debug, PartialEq)]
pub struct DecisionOrder {
    pub decision: Decision,
    /// The actor.
    pub by: String,
    /// An optional note; may be empty.
    pub note: String,
}

/// The kinds of action on an incident.
#[derive(Clone, Debug, PartialEq)]
pub enum Decision {
    /// Acknowledge until the given time, or until the incident ends.
    Acknowledge(Option<Timestamp>),
    /// Withdraw the acknowledgement.
    Unacknowledge,
    /// Mark as resolved.
    Resolve,
    /// Reopen a resolved incident.
    Reopen,
    /// Assign to this person.
    Assign(String),
    /// Add a note.
    Note,
}

/// `POST /v1/incidents/{id}`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "Decision")]
#[schemars(extend("required" = ["decision"]))]
pub struct DecisionRequest {
    /// What to do.
    pub decision: DecisionKind,
    /// For `acknowledge`: the expiry, as `now+2h` or a timestamp.
    pub until: Option<String>,
    /// For `assign`: the assignee.
    pub to: Option<String>,
    /// An optional note.
    pub note: String,
    /// Name of the person acting, if the token is not their own.
    pub by: Option<String>,
}

open_enum! {
    /// What a person can do with an incident.
    pub enum DecisionKind {
        Acknowledge = "acknowledge",
        Unacknowledge = "unacknowledge",
        Resolve = "resolve",
        Reopen = "reopen",
        Assign = "assign",
        Note = "note",
    }
}

/// A validated request to create a silence.
#[derive(Clone, Debug, PartialEq)]
pub struct SilenceOrder {
    /// The silence covers incidents whose labels pass all of these tests.
    pub tests: Vec<String>,
    /// Start time.
    pub from: Timestamp,
    /// End time.
    pub until: Timestamp,
    /// The author.
    pub by: String,
    /// The reason for the silence.
    pub comment: String,
    pub run_workflows: bool,
}

/// `POST /v1/silences`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["tests", "until", "comment"]))]
pub struct SilenceRequest {
    /// Label matchers, such as `host="web1"`, with `=`, `!=`, `=~` or `!~`; an incident must match all of them.
    pub tests: Vec<String>,
    /// Start time, RFC 3339 or `now+2h`. Defaults to now.
    pub from: Option<String>,
    /// End time, as `now+2h` or a timestamp.
    pub until: String,
    /// The reason for the silence.
    pub comment: String,
    /// Whether workflows still start for the silenced incidents, and so block attackers and open tickets.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub run_workflows: bool,
    /// The author, if the token is not that person's own.
    pub by: Option<String>,
}

impl DecisionRequest {
    /// Validates the request. `by` is the actor.
    pub fn read(self, by: String, now: Timestamp) -> Result<DecisionOrder, ClusterFailure> {
        let stray =
            |name: &str| bad_alert_request("bad_decision", format!("`{name}` does not go with `{}`", self.decision));
        if self.until.is_some() && self.decision != DecisionKind::Acknowledge {
            return Err(stray("until"));
        }
        if self.to.is_some() && self.decision != DecisionKind::Assign {
            return Err(stray("to"));
        }
        let decision = match &self.decision {
            DecisionKind::Acknowledge => {
                Decision::Acknowledge(self.until.map(|text| later("until", &text, now)).transpose()?)
            }
            DecisionKind::Unacknowledge => Decision::Unacknowledge,
            DecisionKind::Resolve => Decision::Resolve,
            DecisionKind::Reopen => Decision::Reopen,
            DecisionKind::Assign => {
                Decision::Assign(self.to.filter(|to| !to.trim().is_empty()).ok_or_else(missing_assignee)?)
            }
            DecisionKind::Note if self.note.trim().is_empty() => {
                return Err(bad_alert_request("bad_note", "the note is empty"));
            }
            DecisionKind::Note => Decision::Note,
            DecisionKind::Other(other) => {
                return Err(bad_alert_request("bad_decision", format!("`{other}` is not a valid decision")));
            }
        };
        Ok(DecisionOrder { decision, by, note: mask_secrets(&self.note).into_owned() })
    }
}

impl SilenceRequest {
    /// Validates the request. `by` is the author.
    pub fn read(self, by: String, now: Timestamp) -> Result<SilenceOrder, ClusterFailure> {
        if self.comment.trim().is_empty() {
            return Err(bad_alert_request("bad_comment", "a silence needs a `comment` that gives the reason"));
        }
        let from = self.from.map_or(Ok(now), |text| time("from", &text, now))?;
        let order = SilenceOrder {
            tests: self.tests,
            run_workflows: self.run_workflows,
            from,
            until: later("until", &self.until, now)?,
            by,
            comment: mask_secrets(&self.comment).into_owned(),
        };
        order.check()
    }
}

impl SilenceOrder {
    /// Runs the checks that do not require parsing the label tests.
    pub fn check(self) -> Result<SilenceOrder, ClusterFailure> {
        if self.tests.is_empty() {
            return Err(bad_alert_request(
                "bad_label_test",
                "a silence needs a test of a label, such as host=\"web1\"",
            ));
        }
        if self.from >= self.until {
            return Err(bad_alert_request("bad_time", "the silence ends before it begins"));
        }
        Ok(self)
    }
}

fn missing_assignee() -> ClusterFailure {
    bad_alert_request("bad_decision", "`assign` needs `to`: the person to assign the incident to")
}

fn time(name: &str, text: &str, now: Timestamp) -> Result<Timestamp, ClusterFailure> {
    read_time(text, now).map_err(|why| bad_alert_request("bad_time", format!("`{name}`: {why}")))
}

fn later(name: &str, text: &str, now: Timestamp) -> Result<Timestamp, ClusterFailure> {
    let read = time(name, text, now)?;
    let over = || {
        bad_alert_request("bad_time", format!("`{name}`: `{text}` is in the past; write now+2h or another future time"))
    };
    Some(read).filter(|time| *time > now).ok_or_else(over)
}

/// Returns the error for an invalid request about incidents or silences.
pub fn bad_alert_request(code: &str, message: impl Into<String>) -> ClusterFailure {
    let hint = match code {
        "bad_decision" => "the decisions are acknowledge, unacknowledge, resolve, reopen, assign, note",
        _ => "",
    };
    ClusterFailure { code: code.to_owned(), kind: FailureKind::Invalid, message: message.into(), hint: hint.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_769_860_800_000_000_000);

    fn decided(request: DecisionRequest) -> Result<Decision, String> {
        request.read("anna".to_owned(), NOW).map(|order| order.decision).map_err(|failure| failure.code)
    }

    fn request(decision: &str) -> DecisionRequest {
        DecisionRequest { decision: decision.into(), ..DecisionRequest::default() }
    }

    #[test]
    fn decisions_are_read() {
        assert_eq!(decided(request("acknowledge")), Ok(Decision::Acknowledge(None)));
        let until = Some("now+2h".to_owned());
        let acknowledged = decided(DecisionRequest { until: until.clone(), ..request("acknowledge") });
        assert_eq!(acknowledged, Ok(Decision::Acknowledge(Some(Timestamp(NOW.0 + 7_200_000_000_000)))));
        let to = Some("bob".to_owned());
        assert_eq!(decided(DecisionRequest { to, ..request("assign") }), Ok(Decision::Assign("bob".to_owned())));
        for wrong in
            [request("assign"), request("delete"), request(""), DecisionRequest { until, ..request("resolve") }]
        {
            assert_eq!(decided(wrong), Err("bad_decision".to_owned()));
        }
        assert_eq!(decided(request("note")), Err("bad_note".to_owned()));
        let past = DecisionRequest { until: Some("2h".to_owned()), ..request("acknowledge") };
        assert_eq!(decided(past), Err("bad_time".to_owned()));
    }

    #[test]
    fn a_silence_says_what_until_when_and_why() {
        let sound = SilenceRequest {
            tests: vec!["host=web1".to_owned()],
            until: "now+1h".to_owned(),
            comment: "new disk".to_owned(),
            ..SilenceRequest::default()
        };
        let read = |request: SilenceRequest| request.read("anna".to_owned(), NOW).map_err(|failure| failure.code);
        assert_eq!(read(sound.clone()).map(|order| order.from), Ok(NOW));
        let code = |request: SilenceRequest| read(request).expect_err("wrong");
        assert_eq!(code(SilenceRequest { tests: Vec::new(), ..sound.clone() }), "bad_label_test");
        assert_eq!(code(SilenceRequest { comment: " ".to_owned(), ..sound.clone() }), "bad_comment");
        assert_eq!(code(SilenceRequest { until: String::new(), ..sound.clone() }), "bad_time");
        assert_eq!(code(SilenceRequest { from: Some("now+2h".to_owned()), ..sound }), "bad_time");
    }
}
