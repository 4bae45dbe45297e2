//! Interface and response types for incidents, silences and receivers. Ids and times are strings; times are RFC 3339.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::broadcast;

use crate::open_enum::open_enum;
use crate::{Asset, Boxed, ClusterFailure, DecisionOrder, IncidentFilter, SeverityName, SilenceOrder};

/// The alerting operations of a node. Label tests are strings such as `host=~"web.*"`; an invalid one is refused with
/// the code `bad_label_test`. An incident or silence is identified by any of its ids or a prefix of one,
/// see [`find_by_prefix`](crate::find_by_prefix).
pub trait AlertBackend: Send + Sync {
    /// Returns the matching incidents, most recently changed first.
    fn incidents(&self, filter: IncidentFilter) -> Boxed<'static, Result<Vec<IncidentStatus>, ClusterFailure>>;

    /// Returns one incident with its history.
    fn incident(&self, id: String) -> Boxed<'static, Result<IncidentStory, ClusterFailure>>;

    /// Applies an action to an incident. Resolves to the new status once the action is durable on this node.
    fn decide(&self, id: String, order: DecisionOrder) -> Boxed<'static, Result<IncidentStatus, ClusterFailure>>;

    /// Returns all retained silences, including ended ones, newest first. With `tests`, only those whose own tests,
    /// read as labels (`host="web1"` as host = web1), pass all of them.
    fn silences(&self, tests: Vec<String>) -> Boxed<'static, Result<Vec<SilenceStatus>, ClusterFailure>>;

    /// Creates a silence. Resolves once it is durable on this node.
    fn silence(&self, order: SilenceOrder) -> Boxed<'static, Result<SilenceStatus, ClusterFailure>>;

    /// Ends a silence immediately and permanently. Has no effect on one that has already ended.
    fn expire(&self, id: String, by: String) -> Boxed<'static, Result<SilenceStatus, ClusterFailure>>;

    /// Returns what holds notifications back besides silences.
    fn mutes(&self) -> Boxed<'static, Result<Vec<MuteStatus>, ClusterFailure>>;

    /// Returns the subjects of incidents, highest risk first.
    fn risks(&self) -> Boxed<'static, Result<Vec<RiskStatus>, ClusterFailure>>;

    /// All receivers by name, each with the kinds of its channels.
    fn receivers(&self) -> Boxed<'static, Result<BTreeMap<String, Vec<String>>, ClusterFailure>>;

    /// Returns the destinations that an incident with these labels would be routed to now. Sends nothing.
    fn route(&self, labels: BTreeMap<String, String>)
    -> Boxed<'static, Result<Vec<DestinationStatus>, ClusterFailure>>;

    /// Sends a test notification, once, to every channel that would be notified now of an incident with these labels;
    /// or to those of `receiver`, whatever the routes say.
    fn send_test(
        &self,
        labels: BTreeMap<String, String>,
        receiver: Option<String>,
    ) -> Boxed<'static, Result<Vec<DeliveryStatus>, ClusterFailure>>;

    /// Checks the signature of a notification service's request, and does what it asks for.
    fn callback(&self, request: CallbackRequest) -> Boxed<'static, Result<CallbackResponse, ClusterFailure>>;

    /// Subscribes to changes of incidents and silences. A receiver that lags loses the oldest.
    fn changes(&self) -> broadcast::Receiver<Change>;
}

/// A notification service that calls back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallbackService {
    Twilio,
    PagerDuty,
}

/// A request from a notification service, as it was signed.
pub struct CallbackRequest {
    pub service: CallbackService,
    /// The query string, without `?`.
    pub query: String,
    pub signature: String,
    pub body: Vec<u8>,
}

/// The result of a [`CallbackRequest`].
#[derive(Debug, Default)]
pub struct CallbackResponse {
    /// The number of incidents that it has changed.
    pub changed: usize,
    /// The answer to a caller or to the sender of a text message.
    pub twiml: Option<String>,
}

/// The current state of an incident.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Incident")]
pub struct IncidentStatus {
    pub id: String,
    /// Other ids under which it was notified or may be known on other nodes.
    pub aliases: Vec<String>,
    /// The id of the rule.
    pub rule: String,
    /// A summary of the problem.
    pub title: String,
    /// What the rule is about and what to do; may be empty.
    pub description: String,
    /// How urgent it is.
    pub severity: SeverityName,
    pub state: IncidentState,
    /// Why it is resolved; absent in any other state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<EndReason>,
    /// The phase of its alert; absent if it is over, or its rule has no condition that can become clear.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<AlertPhase>,
    /// The labels that silences and routes match on.
    pub labels: BTreeMap<String, String>,
    /// Its hosts, if it has events of several and therefore no label `host`; else absent.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Event time of the first evidence.
    pub from: String,
    /// Event time of the last evidence.
    pub to: String,
    /// Time of the last evidence or of the last decision that changed its state.
    pub changed: String,
    /// When it resolves automatically unless more evidence arrives; null if that does not depend on time.
    pub ends: Option<String>,
    /// Number of events in its evidence.
    pub events: u64,
    /// The assignee.
    pub assigned: Option<String>,
    /// The people who acknowledged or resolved it, in order.
    pub taken_by: Vec<String>,
    /// Until when it is acknowledged or silenced; null means for as long as it lasts.
    pub until: Option<String>,
    /// The silences that cover it.
    pub silenced_by: Vec<String>,
    /// The incidents that inhibit its notifications.
    pub inhibited_by: Vec<String>,
    /// The receivers that are notified of it.
    pub receivers: Vec<String>,
    /// The policies that escalate it; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<String>,
    /// Present if a metric rule or a client of the Alertmanager API has raised it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert: Option<IncidentAlert>,
    /// The assets that it is about, the most critical first; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub assets: Vec<Asset>,
}

/// The alert behind an incident, as Prometheus would describe it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct IncidentAlert {
    /// The PromQL expression of its rule; empty if that is unknown.
    pub expr: String,
    /// The labels of its series and of its rule, and `alertname`.
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
    /// The id under which its rule is stored; empty if it was received.
    pub file: String,
    /// Where its sender shows it. The sender chooses this text, which need not be a safe link.
    pub generator_url: String,
}

open_enum! {
    /// The state of an incident.
    pub enum IncidentState {
        Open = "open",
        Acknowledged = "acknowledged",
        Silenced = "silenced",
        Historical = "historical",
        Resolved = "resolved",
    }
}

/// `GET /v1/incidents/{id}`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct IncidentStory {
    /// The current state.
    pub incident: IncidentStatus,
    /// Ids of the first events that triggered the incident.
    pub evidence: Vec<String>,
    /// The incident's history, in order.
    pub timeline: Vec<TimelineEntryStatus>,
    /// Which receivers were or were not notified and why, one sentence each.
    pub why: Vec<String>,
    /// Present if a rule has found an anomaly or an outlier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<AnomalyChart>,
}

/// The windows that led to an anomaly, oldest first.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct AnomalyChart {
    /// What the numbers are, such as `count`.
    pub measure: String,
    /// The length of a window in milliseconds.
    pub window_ms: i64,
    pub windows: Vec<AnomalyWindow>,
}

/// One window of a rule about anomalies or outliers.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct AnomalyWindow {
    /// Its start, RFC 3339.
    pub from: String,
    /// Null if its events give no number.
    pub seen: Option<f64>,
    /// Null if it was not judged.
    pub expected: Option<f64>,
    /// Whether it belongs to the incident.
    pub anomaly: bool,
}

impl IncidentStory {
    /// Adds entries to the timeline by their time. The entries that it has keep their order.
    pub fn merge(&mut self, mut entries: Vec<TimelineEntryStatus>) {
        let time = |entry: &TimelineEntryStatus| entry.at.parse::<vigil_model::Timestamp>().ok();
        entries.sort_by_cached_key(time);
        let mut added = entries.into_iter().peekable();
        for known in std::mem::take(&mut self.timeline) {
            while let Some(earlier) = added.next_if(|entry| time(entry) < time(&known)) {
                self.timeline.push(earlier);
            }
            self.timeline.push(known);
        }
        self.timeline.extend(added);
    }
}

/// One entry in an incident's timeline.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct TimelineEntryStatus {
    /// The time of the entry.
    pub at: String,
    pub what: TimelineEvent,
    /// Detail for `what`: `until 2026-…`, `to anna`, or a receiver's name; may be empty.
    pub about: String,
    /// The person, or the node if it acted automatically; empty for evidence.
    pub by: String,
    /// The attached note.
    pub note: String,
    /// With `telling` and `told`: the notification.
    #[serde(flatten)]
    pub notification: Option<NotificationStatus>,
}

open_enum! {
    /// What happened in an entry of an incident's timeline.
    pub enum TimelineEvent {
        Began = "began",
        Evidence = "evidence",
        Acknowledged = "acknowledged",
        Unacknowledged = "unacknowledged",
        Resolved = "resolved",
        /// It has ended without anybody's decision. `about` gives the reason.
        Ended = "ended",
        Reopened = "reopened",
        Assigned = "assigned",
        Noted = "noted",
        /// A response action was requested or decided, or has changed its state.
        Action = "action",
        /// A node took a step of an escalation policy. `note` names the members that it was cut off from.
        Escalated = "escalated",
        /// A notification is being sent.
        Telling = "telling",
        /// A notification was delivered.
        Told = "told",
        /// A run of a workflow has started, taken a step or ended.
        Workflow = "workflow",
    }
}

/// A notification in a timeline.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct NotificationStatus {
    /// Notification id. This and the following fields occur only with `telling` and `told`.
    pub notice: String,
    /// The intended receiver; `about` names the channel that was used.
    pub receiver: String,
    /// The incident status that the notification reports.
    pub status: String,
    /// Number of earlier notifications in its thread.
    pub repeat: u32,
    /// Up to 20 other incidents in the notification; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grouped: Vec<String>,
    /// With `telling`: the last recorded failure of this attempt. With `told`: that it has reached no one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<NotificationFailure>,
    /// With `told`: the provider has accepted it, but has not said that it was delivered.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unconfirmed: bool,
}

/// Why a notification did not arrive.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct NotificationFailure {
    /// How often it had been tried by then.
    pub tries: u32,
    /// The receiver rejected it, so trying again does not help.
    pub refused: bool,
    /// The reason.
    pub error: String,
}

/// The risk of a host, user or other event value that incidents refer to.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct RiskStatus {
    /// The name of the label: `host`, or a field by which a rule groups.
    pub label: String,
    /// The label's value.
    pub value: String,
    /// 0 to 100. The worst incident weighs most, and many mild ones never weigh as much as a few severe ones.
    pub score: u64,
    /// Number of distinct ATT&CK tactics named by the rules of its incidents.
    pub tactics: u64,
    /// Number of incidents within 30 days, regardless of decisions about them.
    pub incidents: u64,
    /// The highest severity among them.
    pub worst: SeverityName,
    /// Time of the last evidence.
    pub last: String,
    /// Why the score is what it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reasons: Option<RiskReasons>,
}

/// A score is `points` times `weight`, and at most 100.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct RiskReasons {
    /// The points of all its incidents.
    pub points: f64,
    /// The five incidents that add the most.
    pub parts: Vec<RiskPart>,
    /// The asset that the entity is, if any.
    pub asset: Option<Asset>,
    /// 0.5, 1, 1.5 or 2, by the asset's criticality; 1 without one.
    pub weight: f64,
}

/// What one incident adds to a score.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct RiskPart {
    /// The id of the incident.
    pub incident: String,
    pub title: String,
    pub severity: SeverityName,
    /// The confidence of its rule in percent; null if the rule states none, which counts as 100.
    pub confidence: Option<u8>,
    /// Each further incident adds less.
    pub points: f64,
}

/// The current state of a silence.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Silence")]
pub struct SilenceStatus {
    pub id: String,
    pub state: SilenceState,
    /// It covers incidents that pass all of these label tests, each written as `host="web1"`, `!=`, `=~` or `!~`.
    pub tests: Vec<String>,
    /// Start time.
    pub from: String,
    /// End time; if it was ended early, the time of that.
    pub until: String,
    /// The author.
    pub by: String,
    /// The reason for the silence.
    pub comment: String,
    /// When it was created or ended.
    pub changed: String,
    /// Who ended it early.
    pub expired_by: Option<String>,
    /// Whether workflows still start for the silenced incidents, and so block attackers and open tickets.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub run_workflows: bool,
    /// Why it may not last as long as it says; only in the answer to its creation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

open_enum! {
    /// Whether a silence applies.
    pub enum SilenceState {
        /// It has not begun.
        Pending = "pending",
        Active = "active",
        Expired = "expired",
    }
}

/// A destination that an incident would be routed to.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct DestinationStatus {
    /// The receiver; null if the route notifies no one.
    pub receiver: Option<String>,
    /// The escalation policy; absent if the route has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<String>,
    /// The label tests of the matching route; empty for the root.
    pub route: Vec<String>,
    /// The time interval that currently mutes it, or else a silence, an inhibition or maintenance.
    pub muted_by: Option<String>,
    /// All that apply besides its time interval.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub mutes: Vec<MuteStatus>,
}

/// Something that holds notifications back.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct MuteStatus {
    pub kind: MuteKind,
    /// The silence's id, the interval, the inhibiting incident, the title of the maintenance, or the person.
    pub name: String,
    /// What it holds back.
    pub covers: String,
    /// Whether it applies now.
    pub active: bool,
    /// Its start, if it has a fixed one.
    pub from: Option<String>,
    pub until: Option<String>,
}

open_enum! {
    /// A way to mute.
    pub enum MuteKind {
        Silence = "silence",
        /// `mute` or `active` of a route.
        TimeInterval = "time_interval",
        Inhibition = "inhibition",
        /// A window of a status page.
        Maintenance = "maintenance",
        QuietHours = "quiet_hours",
    }
}

open_enum! {
    /// Why an incident is resolved.
    pub enum EndReason {
        /// Its condition no longer holds, or its events have stopped.
        Recovered = "recovered",
        /// A person or a workflow has resolved it.
        ByHand = "by_hand",
        /// Its rule was edited, and does not raise it any more.
        RuleChanged = "rule_changed",
        /// Nothing evaluates its condition any more, which may still hold.
        NoLongerWatched = "no_longer_watched",
    }
}

open_enum! {
    /// Where an alert is in its lifecycle.
    pub enum AlertPhase {
        Firing = "firing",
        /// This node lacks the data to tell whether it goes on.
        Unknown = "unknown",
        /// Its condition is clear, but not yet for long enough.
        Recovering = "recovering",
        /// Its condition has come back, and has not been steady since.
        Flapping = "flapping",
        /// Its condition is clear, but a person has reopened the incident.
        Resolved = "resolved",
    }
}

/// The outcome of a test notification on one channel.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default)]
pub struct DeliveryStatus {
    /// The receiver, with the channel type if it has several: `night/slack`.
    pub channel: String,
    /// Why delivery failed; null on success.
    pub error: Option<String>,
    /// The provider has accepted the message, but has not said that it was delivered.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unconfirmed: bool,
}

/// The new state of an incident or silence that changed.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    /// An incident was created or changed.
    Incident(Box<IncidentStatus>),
    /// A silence was created or ended.
    Silence(Box<SilenceStatus>),
}
