//! The `alerts:` section of the settings: which receivers are notified of what, and when.
//!
//! Receivers alone are a valid section: each is notified of everything, grouped by rule.

mod documents;
mod inhibition;
mod lint;
mod read;
mod route;
mod times;

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_lifecycle::Timing;
use vigil_model::Severity;
use vigil_model::tree::{Content, Fault, Node};
use vigil_oncall::Schedule;

pub use inhibition::Inhibition;
pub(crate) use read::{items, period_of};
pub use route::{Destination, GroupBy, Route};
pub use times::{Period, Times};

use crate::escalation::{Policy, person_of};
use crate::people::People;

/// The parsed `alerts:` section. Durations are in milliseconds.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// The base URL for links, without a trailing slash.
    pub url: Option<String>,
    /// Evidence that takes longer than this to arrive opens a historical incident: no one is notified.
    pub page_within: i64,
    /// How long an unresponsive receiver is retried.
    pub give_up_after: i64,
    /// An incident without new evidence for this long is over.
    pub resolve_after: i64,
    /// The lifecycle of the alerts that the Alertmanager API receives. Their sender has already waited out `for`.
    pub received: Timing,
    /// Whether checks that fail together count as one rule when incidents are grouped; `None` if that is not set.
    pub group_checks: Option<bool>,
    /// Whether the notification of a log rule quotes one of its lines; `None` if that is not set.
    pub quote_lines: Option<bool>,
    /// Whether any member was set up with a release that did not group checks.
    pub has_earlier_defaults: bool,
    /// Whether this node explains new incidents automatically.
    pub explain: bool,
    /// The receivers that get the explanation of an incident after its notification.
    pub explain_to: Vec<String>,
    /// The channel ids of each receiver that routes can name. Each channel is notified separately.
    pub names: BTreeMap<String, Vec<String>>,
    /// Keyed by channel id.
    pub receivers: BTreeMap<String, Receiver>,
    /// Channels that were removed or renamed. The notifier keeps them for as long as it owes them the end of an incident.
    pub former_receivers: BTreeMap<String, Receiver>,
    /// The channels through which this node cannot send, each with the reason. Other nodes go first.
    pub unavailable: BTreeMap<String, String>,
    pub people: Arc<People>,
    /// The route tree. The first is the root; each lists its children.
    pub routes: Vec<Route>,
    /// The active escalation policies, by id.
    pub policies: BTreeMap<String, Policy>,
    /// The on-call schedules, by id.
    pub schedules: BTreeMap<String, Arc<Schedule>>,
    /// Rules by which incidents suppress the notifications of others.
    pub inhibitions: Vec<Inhibition>,
    /// Named time intervals.
    pub times: BTreeMap<String, Times>,
    /// Extra delay, by severity, on a node that reaches less than half of the members. Never applies to critical
    /// incidents.
    pub cut_off_wait: BTreeMap<Severity, i64>,
    /// Warnings about durations that were raised to their minimum.
    pub raised: Vec<Fault>,
}

/// The settings of one channel of a receiver.
#[derive(Clone, Debug, PartialEq)]
pub struct Receiver {
    /// Whether it is also notified of resolutions.
    pub resolved: bool,
    /// The receiver to notify instead while this one fails.
    pub fallback: Option<String>,
    /// The channel's section, for [`Receivers::read`](crate::channel::Receivers::read).
    pub channel: Node,
}

impl Receiver {
    /// Returns the kind of its channel, such as `sms`; empty for a placeholder.
    pub fn kind(&self) -> &str {
        let Content::Map(entries) = &self.channel.content else { return "" };
        entries.first().map_or("", |entry| &entry.key)
    }

    /// Whether it stands in for a receiver that a route names, but that does not exist.
    fn is_placeholder(&self) -> bool {
        self.kind().is_empty()
    }

    /// Whether it is an e-mail channel.
    pub(crate) fn is_mail(&self) -> bool {
        self.is_of_kind("email")
    }

    /// Whether it escalates on its own until it learns of an acknowledgement.
    pub(crate) fn takes_acknowledgements(&self) -> bool {
        self.is_of_kind("pagerduty")
    }

    /// Whether its provider can be asked what became of a message.
    pub(crate) fn gives_receipts(&self) -> bool {
        self.is_of_kind("sms") || self.is_call()
    }

    /// Whether its provider answers before it tries to deliver, and may yet fail.
    pub fn only_accepts(&self) -> bool {
        self.gives_receipts() || self.is_of_kind("teams")
    }

    /// Whether a message to it wakes somebody.
    pub fn is_alarming(&self) -> bool {
        self.is_call() || self.keeps_alerts_open()
    }

    /// Whether it goes on paging until it gets the resolution.
    pub fn keeps_alerts_open(&self) -> bool {
        self.is_of_kind("pagerduty") || self.is_of_kind("opsgenie")
    }

    /// Whether it rings a phone, which a resolution is not worth.
    pub fn is_call(&self) -> bool {
        self.is_of_kind("voice")
    }

    fn is_of_kind(&self, kind: &str) -> bool {
        self.kind() == kind
    }
}

const MINUTE: i64 = 60_000;
const HOUR: i64 = 60 * MINUTE;

impl Default for Settings {
    /// No receivers and no routes.
    fn default() -> Settings {
        Settings {
            url: None,
            page_within: 15 * MINUTE,
            give_up_after: 4 * HOUR,
            resolve_after: 24 * HOUR,
            received: Timing::default(),
            group_checks: None,
            quote_lines: None,
            has_earlier_defaults: false,
            explain: true,
            explain_to: Vec::new(),
            names: BTreeMap::new(),
            receivers: BTreeMap::new(),
            former_receivers: BTreeMap::new(),
            unavailable: BTreeMap::new(),
            people: Arc::default(),
            routes: Vec::new(),
            policies: BTreeMap::new(),
            schedules: BTreeMap::new(),
            inhibitions: Vec::new(),
            times: BTreeMap::new(),
            cut_off_wait: BTreeMap::new(),
            raised: Vec::new(),
        }
    }
}

impl Settings {
    /// Parses the section, reporting each error with its position and continuing.
    pub fn read(section: &Node, faults: &mut Vec<Fault>) -> Settings {
        read::settings(section, faults)
    }

    /// Returns warnings about valid but likely unintended settings, such as unreachable routes and notification storms.
    pub fn hints(&self) -> Vec<Fault> {
        lint::hints(self)
    }

    /// Takes over the removed channels through which the `earlier` settings could send. A person who has left needs no
    /// ends.
    pub(crate) fn keep_receivers_of(&mut self, earlier: Settings) {
        let usable = earlier.receivers.into_iter().filter(|(id, _)| !earlier.unavailable.contains_key(id));
        let is_removed = |id: &String| self.receivers.get(id).is_none_or(Receiver::is_placeholder);
        let all = earlier.former_receivers.into_iter().chain(usable);
        let removed = all.filter(|(id, _)| is_removed(id) && person_of(id).is_none());
        self.former_receivers = removed.map(|(id, receiver)| (id, Receiver { fallback: None, ..receiver })).collect();
    }

    /// Returns a channel through which this node can end a thread, even if nothing leads to it any more.
    pub(crate) fn present_or_former(&self, channel: &str) -> Option<&Receiver> {
        self.former_receivers.get(channel).or_else(|| self.receivers.get(channel))
    }

    /// Whether a channel is known, and is told when incidents end.
    pub(crate) fn wants_resolved(&self, channel: &str) -> bool {
        self.present_or_former(channel).is_some_and(|receiver| receiver.resolved)
    }

    /// Returns for how long a notification is retried.
    pub(crate) fn retried_for(&self) -> i64 {
        self.give_up_after.max(self.page_within)
    }

    /// Whether any route leads to a receiver or a policy.
    pub fn notifies(&self) -> bool {
        self.routes.iter().any(Route::notifies)
    }

    /// Returns the longest time for which a first notification waits, for more incidents or for its group.
    pub(crate) fn longest_wait(&self) -> i64 {
        self.routes.iter().map(|route| route.wait.max(route.interval)).max().unwrap_or(0)
    }
}
