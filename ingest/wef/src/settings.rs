//! The settings of the input `wef`: what machines send, and how often.

use std::time::Duration;

use vigil_model::tree::{Entry, Fault, Options};

use crate::guid::guid;
use crate::limits::{CHANNELS_MAX, QUERIES_BYTES_MAX, SUBSCRIPTIONS_MAX};
use crate::{Clause, query, xpath};

/// The longest `heartbeat` and `delay`. A connection may be idle for twice as long.
const INTERVAL_MAX: Duration = Duration::from_secs(30 * 60);

/// What every machine of a source is told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub subscriptions: Vec<Subscription>,
    /// How long a machine without events stays silent.
    pub heartbeat: Duration,
    /// How long a machine collects events for a batch.
    pub delay: Duration,
    /// Whether events come with the text that the Event Viewer shows.
    pub messages: bool,
    /// Whether a new machine skips the events that it already has.
    pub from_end: bool,
    /// The channels that a machine may lack without a warning.
    pub optional_channels: Vec<String>,
}

/// A selection of events, in which each machine has its own position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscription {
    /// Fit for a file name, and for XML without escaping.
    pub name: String,
    /// A well-formed `QueryList`.
    pub query: String,
    /// Whether it may leave out events of its channels.
    pub is_filtered: bool,
    /// What the query consists of.
    pub clauses: Vec<Clause>,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            subscriptions: Vec::new(),
            heartbeat: Duration::from_secs(5 * 60),
            delay: Duration::from_secs(10),
            messages: false,
            from_end: false,
            optional_channels: Vec::new(),
        }
    }
}

impl Settings {
    /// Reads the keys that only this input has.
    pub fn read(from_end: bool, options: &mut Options<'_, '_>) -> Settings {
        let usual = Settings::default();
        Settings {
            subscriptions: subscriptions(options),
            heartbeat: interval("heartbeat", options).unwrap_or(usual.heartbeat),
            delay: interval("delay", options).unwrap_or(usual.delay),
            messages: options.flag("messages", usual.messages),
            from_end,
            optional_channels: options
                .texts("optional_channels")
                .into_iter()
                .map(|(_, name)| name.to_owned())
                .collect(),
        }
    }

    pub(crate) fn is_optional(&self, channel: &str) -> bool {
        self.optional_channels.iter().any(|optional| optional.eq_ignore_ascii_case(channel))
    }

    /// Returns a warning for each subscription with an expression that Windows is likely to refuse.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.subscriptions.iter().filter_map(|Subscription { name, clauses, .. }| {
            let doubt = clauses.iter().find_map(|clause| xpath::doubt(&clause.xpath))?;
            Some(format!("subscription `{name}`: Windows is likely to refuse its XPath and to send nothing: {doubt}"))
        })
    }

    /// Returns the subscription whose events are posted to this path.
    pub fn subscription_at(&self, path: &str) -> Option<&Subscription> {
        self.subscriptions.iter().find(|subscription| subscription.path().eq_ignore_ascii_case(path))
    }
}

fn interval(key: &'static str, options: &mut Options<'_, '_>) -> Option<Duration> {
    let interval = options.duration(key, INTERVAL_MAX)?;
    if interval.as_secs() == 0 {
        options.fault(options.at(), format_args!("`{key}` is shorter than 1 s"));
    }
    Some(interval)
}

fn subscriptions(options: &mut Options<'_, '_>) -> Vec<Subscription> {
    let node = options.node("subscriptions");
    let at = node.map_or(options.at(), |node| node.at);
    let entries = node.map(|node| Options::of(node, "subscriptions", options.faults()).rest()).unwrap_or_default();
    let read: Vec<Subscription> = entries.iter().map(|entry| Subscription::read(entry, options.faults())).collect();
    if read.is_empty() {
        options.fault(at, "`subscriptions` is missing: which events are sent, such as {main: {channels: [Security]}}");
    }
    if read.len() > SUBSCRIPTIONS_MAX {
        options.fault(at, format_args!("{} subscriptions are more than {SUBSCRIPTIONS_MAX}", read.len()));
    }
    if read.iter().map(|subscription| subscription.query.len()).sum::<usize>() > QUERIES_BYTES_MAX {
        options.fault(at, format_args!("the queries of all subscriptions have more than {QUERIES_BYTES_MAX} bytes"));
    }
    read
}

impl Subscription {
    /// Returns where machines post its events. That depends only on the name, so an edit loses no batch under way.
    pub fn path(&self) -> String {
        format!("/wsman/subscriptions/{}", guid(&["subscription", &self.name]))
    }

    fn read(entry: &Entry, faults: &mut Vec<Fault>) -> Subscription {
        let name = entry.key.clone();
        let mut options = Options::of(&entry.value, format!("subscription `{name}`"), faults);
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        if !(1..=64).contains(&name.len()) || !name.bytes().all(is_allowed) {
            options.fault(entry.at, "a name has 1 to 64 letters, digits, `-`, `_` and `.`");
        }
        let channels: Vec<&str> = options.texts("channels").into_iter().map(|(_, channel)| channel).collect();
        if channels.len() > CHANNELS_MAX {
            options.fault(entry.at, format_args!("{} channels are more than {CHANNELS_MAX}", channels.len()));
        }
        // Windows skips a channel that it does not know without a word.
        if let Some(channel) = channels.iter().find(|channel| channel.contains(',')) {
            options.fault(entry.at, format_args!("`channels`: put a list in brackets, as in [{channel}]"));
        }
        let (query, clauses) = match (channels.as_slice(), options.text("xpath"), options.text("query")) {
            ([_, ..], xpath, None) => {
                let selects = query::selects(&channels, xpath.map_or("*", |(_, xpath)| xpath));
                (query::write(&selects), selects)
            }
            ([], None, Some((at, query))) => {
                let clauses = query::read(query.trim()).unwrap_or_else(|why| {
                    options.fault(at, format_args!("`query`: {why}"));
                    Vec::new()
                });
                (query.trim().to_owned(), clauses)
            }
            _ => {
                options.fault(entry.at, "give either `channels`, with or without `xpath`, or a `query`");
                Default::default()
            }
        };
        options.finish();
        let is_filtered = query != query::write(&query::selects(&channels, "*"));
        Subscription { name, query, is_filtered, clauses }
    }
}
