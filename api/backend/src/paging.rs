//! Interface and types for people's contacts, the state of routing, and reports about pages.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_accounts::PersonId;
use vigil_model::Timestamp;

use crate::{Boxed, ClusterFailure, DeliveryStatus};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// How a node reaches people. Every answer reflects all documents and contacts that the node has.
pub trait PagingBackend: Send + Sync {
    /// Returns the node's secrets and problems.
    fn routing(&self) -> Answer<RoutingStatus>;

    /// Returns how these users are reached.
    fn people(&self, users: Vec<PersonId>) -> Answer<ContactList>;

    /// Refuses invalid contacts, and those of the `changed` methods that would not work.
    fn check_contacts(&self, contacts: Contacts, changed: Vec<ContactMethod>) -> Answer<()>;

    /// Sends a test message through one or all of a user's contact methods.
    fn test_contacts(&self, user: PersonId, via: Option<String>) -> Answer<Vec<DeliveryStatus>>;

    /// Counts the pages of a period.
    fn report(&self, period: Range<Timestamp>) -> Answer<PageReport>;

    /// Says why a page would not reach this person, if so. It may block.
    fn why_unreachable(&self, name: &str) -> Option<String>;

    /// Opens a marked incident with these labels, which ends by itself.
    fn start_drill(&self, labels: BTreeMap<String, String>, duration: Option<Duration>) -> Answer<DrillStatus>;

    fn drill(&self, incident: String) -> Answer<DrillStatus>;
}

/// What has become of a fire drill so far.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DrillStatus {
    /// The id of its incident.
    pub incident: String,
    /// False once it is acknowledged, silenced or over.
    pub running: bool,
    /// Whether something was sent, and nothing has failed.
    pub passed: bool,
    pub contacts: Vec<DrillContact>,
}

/// A channel, a person or a step that a drill has involved.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DrillContact {
    pub name: String,
    /// `not reached`, `accepted`, `delivered` or `acknowledged`.
    pub result: String,
    /// Since the start of the drill.
    pub seconds: u64,
}

/// What one node makes of the on-call documents.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RoutingStatus {
    /// The secrets that the node declares, each with the hosts that it may be sent to.
    pub secrets: BTreeMap<String, Vec<String>>,
    pub problems: Vec<RoutingProblem>,
    /// False while the node cannot read some documents or contacts.
    pub complete: bool,
}

/// A reason why a notification may not arrive.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RoutingProblem {
    /// `receiver`, `route`, `policy`, `schedule` or `contacts`.
    pub kind: String,
    /// The id of the document, or the name of the user.
    pub id: String,
    pub message: String,
}

impl std::fmt::Display for RoutingProblem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} `{}`: {}", self.kind, self.id, self.message)
    }
}

/// How users are reached, without their addresses.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ContactList {
    pub people: Vec<ContactSummary>,
    /// The values of `via` that every user may choose.
    pub providers: Vec<String>,
}

/// How one user is reached.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ContactSummary {
    pub id: String,
    pub name: String,
    /// Empty if the user cannot be paged.
    pub methods: Vec<String>,
    /// Whether their quiet hours apply now.
    pub quiet: bool,
}

/// How a user wants to be reached.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Contacts {
    pub methods: Vec<ContactMethod>,
    /// For a severity, the `via` of the methods to use, in order. Other severities use all methods as listed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub order: BTreeMap<String, Vec<String>>,
    /// The time from one method to the next; defaults to `2m`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_after: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quiet_hours: Option<QuietHours>,
    /// Whether the user is told when a shift begins or ends; defaults to true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub handover_notice: Option<bool>,
}

/// A way to reach a user.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContactMethod {
    /// A kind of channel, such as `sms`, or the name of a receiver.
    pub via: String,
    /// The phone number, e-mail address, topic or chat.
    pub address: String,
}

/// When a user is paged only for severe incidents.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuietHours {
    /// A time zone such as `Europe/Berlin`.
    pub zone: String,
    /// A time of day such as `22:00`.
    pub from: String,
    pub to: String,
    /// The days on which they begin, such as `mon-fri`; defaults to all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub days: Vec<String>,
    /// This severity and higher ones ignore the quiet hours; defaults to `critical`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wake_for: Option<String>,
    /// The `via` of the methods that are used for milder incidents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub methods: Vec<String>,
}

/// The pages of a period.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct PageReport {
    /// RFC 3339.
    pub from: String,
    pub to: String,
    pub total: PageCounts,
    /// Most pages first.
    pub people: Vec<PageCounts>,
    pub receivers: Vec<PageCounts>,
    /// Why pages of the period may be missing.
    pub warnings: Vec<String>,
}

/// The pages of a user, a receiver or everybody.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct PageCounts {
    pub name: String,
    /// Delivered notifications about firing incidents.
    pub pages: usize,
    /// The incidents that they were about.
    pub incidents: usize,
    /// Those that were then acknowledged; for a user, by that user.
    pub acknowledged: usize,
    /// The median time from the first page of an incident to its acknowledgement.
    pub median_ms: Option<i64>,
    /// The longest such time.
    pub longest_ms: Option<i64>,
}

/// The draft of a postmortem.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct Postmortem {
    pub markdown: String,
}
