//! Parses the `alerts:` section, reporting every error with its position.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::tz::TimeZone;
use vigil_lifecycle::Timing;
use vigil_model::Severity;
use vigil_model::tree::{Content, Entry, Fault, Node, Options, Place, parse_flag};

use super::times::{parse_days, parse_minute};
use super::{GroupBy, HOUR, Inhibition, MINUTE, Period, Receiver, Route, Settings, Times};
use crate::channel::{is_name, lacks_recipient, split};
use crate::label_matcher::LabelMatcher;
use crate::limits::{ACTION_NAME_BYTES_MAX, LABEL_TESTS_MAX, ROUTES_MAX};

/// Maximum of any duration in the settings.
const SPAN_MAX: Duration = Duration::from_secs(30 * 86_400);

/// Minimum of the durations that cannot be zero, in milliseconds.
const LASTING_MIN: i64 = 1_000;

/// The reserved receiver name for a route that notifies no one.
const NO_RECEIVER: &str = "nobody";

pub(super) fn settings(section: &Node, faults: &mut Vec<Fault>) -> Settings {
    let usual = Settings::default();
    let mut options = Options::of(section, "alerts", faults);
    let url = options.read("url", |text| {
        let fits = text.starts_with("http://") || text.starts_with("https://");
        let url = text.trim_end_matches('/').to_owned();
        if fits { Ok(url) } else { Err(format!("`{text}` is not a URL such as https://vigil.example.org")) }
    });
    let mut raised = Vec::new();
    let mut settings = Settings {
        url,
        page_within: lasting_span(&mut options, "page_within", usual.page_within, &mut raised),
        give_up_after: span(&mut options, "give_up_after", usual.give_up_after),
        resolve_after: lasting_span(&mut options, "resolve_after", usual.resolve_after, &mut raised),
        received: options.node("received").map(|node| received(node, options.faults())).unwrap_or_default(),
        group_checks: options.read("group_checks", |text| parse_flag(text).ok_or("expected true or false")),
        quote_lines: options.read("quote_lines", |text| parse_flag(text).ok_or("expected true or false")),
        explain: options.flag("explain", usual.explain),
        explain_to: options.texts("explain_to").into_iter().map(|(_, name)| name.to_owned()).collect(),
        raised,
        ..usual
    };
    let parts = ["receivers", "times", "inhibit", "cut_off_wait", "route"].map(|key| options.node(key));
    // `Secrets::read` parses them, because that takes files.
    options.node("secrets");
    options.node("workflow_hosts");
    options.finish();
    let [receivers, times, inhibit, cut_off_wait, route] = parts;
    for (name, receiver) in named(receivers, "receivers", faults, receiver) {
        settings.add(name, receiver);
    }
    settings.times = named(times, "times", faults, read_times);
    settings.inhibitions = items(inhibit).map(|node| inhibition(node, faults)).collect();
    settings.cut_off_wait = cut_off_wait.map(|node| waits(node, faults)).unwrap_or_default();
    match route {
        Some(node) => Routes { settings: &mut settings, faults, is_document: false }.read(node),
        None => route_to_all_receivers(&mut settings, section.at),
    }
    check_fallbacks(&settings, faults);
    settings
}

fn received(node: &Node, faults: &mut Vec<Fault>) -> Timing {
    let mut options = Options::of(node, "alerts.received", faults);
    let timing = Timing::default().overridden(|key| options.duration(key, Timing::MAX));
    if !timing.pending.is_zero() {
        options.fault(node.at, "an alert already fires when it is received; set `for` in the sender's rule");
    }
    options.finish();
    timing
}

fn span(options: &mut Options<'_, '_>, key: &'static str, usual: i64) -> i64 {
    options.duration(key, SPAN_MAX).map_or(usual, |span| span.as_millis() as i64)
}

/// Like [`span`], for one that cannot be zero: no one would be notified, or reminders would never pause. A shorter one
/// is raised and not refused, because earlier releases accepted it.
fn lasting_span(options: &mut Options<'_, '_>, key: &'static str, usual: i64, raised: &mut Vec<Fault>) -> i64 {
    let millis = span(options, key, usual);
    if millis < LASTING_MIN {
        raised.push(Fault { at: options.at(), message: format!("`{key}` is shorter than 1s; 1s is used") });
    }
    millis.max(LASTING_MIN)
}

/// Parses the named sections under a key.
pub(super) fn named<T>(
    node: Option<&Node>,
    section: &str,
    faults: &mut Vec<Fault>,
    read: fn(&Entry, &mut Vec<Fault>) -> T,
) -> BTreeMap<String, T> {
    let Some(node) = node else { return BTreeMap::new() };
    let entries = Options::of(node, format!("alerts.{section}"), faults).rest();
    entries.into_iter().take(ROUTES_MAX).map(|entry| (entry.key.clone(), read(entry, faults))).collect()
}

/// Returns the items of a list. A single value counts as a list of one.
pub(crate) fn items(node: Option<&Node>) -> impl Iterator<Item = &Node> {
    let (list, alone) = match node.map(|node| &node.content) {
        Some(Content::List(items)) => (items.as_slice(), None),
        _ => (&[][..], node),
    };
    list.iter().chain(alone).take(ROUTES_MAX)
}

pub(super) fn receiver(entry: &Entry, faults: &mut Vec<Fault>) -> Receiver {
    let subject = format!("receiver `{}`", entry.key);
    let mut options = Options::of(&entry.value, &subject, faults);
    if entry.key == NO_RECEIVER {
        options.fault(entry.at, format_args!("`{NO_RECEIVER}` is reserved and means no receiver; choose another name"));
    }
    let resolved = options.flag("resolved", true);
    let fallback = options.text("fallback").map(|(_, name)| name.to_owned());
    let rest: Vec<Entry> = options.rest().into_iter().cloned().collect();
    if rest.is_empty() {
        options.fault(entry.at, "say how it is reached, such as `webhook: https://…`");
    }
    Receiver { resolved, fallback, channel: Node { at: entry.at, content: Content::Map(rest) } }
}

fn check_fallbacks(settings: &Settings, faults: &mut Vec<Fault>) {
    for (name, receiver) in &settings.receivers {
        let Some(fallback) = receiver.fallback.as_ref() else { continue };
        if name.split('/').next() == Some(fallback) || !settings.names.contains_key(fallback) {
            let message = format!("receiver `{name}`: `fallback` names no other receiver: `{fallback}`");
            faults.push(Fault { at: receiver.channel.at, message });
        }
    }
}

pub(super) fn read_times(entry: &Entry, faults: &mut Vec<Fault>) -> Times {
    Times(items(Some(&entry.value)).map(|node| period(&entry.key, node, faults)).collect())
}

fn period(name: &str, node: &Node, faults: &mut Vec<Fault>) -> Period {
    let mut options = Options::of(node, format!("times `{name}`"), faults);
    let period = period_of(&mut options);
    options.finish();
    period
}

/// Takes the keys of a period from a section.
pub(crate) fn period_of(options: &mut Options<'_, '_>) -> Period {
    let zone = options.read("zone", |name| {
        TimeZone::get(name).map_err(|_| format!("`{name}` is not a time zone such as Europe/Berlin"))
    });
    let from = options.read("from", parse_minute).unwrap_or(0);
    let to = options.read("to", parse_minute).unwrap_or(24 * 60);
    let mut days = [false; 7];
    let named = options.texts("days");
    for (at, text) in &named {
        if let Err(why) = parse_days(text, &mut days) {
            options.fault(*at, format_args!("`days`: {why}"));
        }
    }
    let days = if named.is_empty() { [true; 7] } else { days };
    Period { zone: zone.unwrap_or(TimeZone::UTC), days, from, to }
}

fn inhibition(node: &Node, faults: &mut Vec<Fault>) -> Inhibition {
    let mut options = Options::of(node, "inhibit", faults);
    let source = tests(&mut options, "source");
    let target = tests(&mut options, "target");
    let equal = options.texts("equal").into_iter().map(|(_, label)| label.to_owned()).collect();
    if source.is_empty() || target.is_empty() {
        let at = options.at();
        options.fault(at, "`source` and `target` each need a test, such as rule=\"site-down\"");
    }
    options.finish();
    Inhibition { source, target, equal }
}

fn waits(node: &Node, faults: &mut Vec<Fault>) -> BTreeMap<Severity, i64> {
    let mut options = Options::of(node, "alerts.cut_off_wait", faults);
    let mut waits = BTreeMap::new();
    for severity in Severity::ALL.into_iter().filter(|severity| *severity < Severity::Critical) {
        if let Some(span) = options.duration(severity.name(), Duration::from_secs(600)) {
            waits.insert(severity, span.as_millis() as i64);
        }
    }
    options.finish();
    waits
}

fn tests(options: &mut Options<'_, '_>, key: &'static str) -> Vec<LabelMatcher> {
    let texts = options.texts(key);
    if let Some((at, _)) = texts.get(LABEL_TESTS_MAX) {
        options.fault(*at, format_args!("`{key}` has at most {LABEL_TESTS_MAX} tests"));
    }
    let mut tests = Vec::with_capacity(texts.len());
    for (at, text) in texts {
        match text.parse() {
            Ok(test) => tests.push(test),
            Err(why) => options.fault(at, format_args!("`{key}`: {why}")),
        }
    }
    tests
}

/// Builds the default routes, which notify every receiver of everything.
fn route_to_all_receivers(settings: &mut Settings, at: Place) {
    let names: Vec<String> = settings.names.keys().filter(|name| !settings.is_for_people(name)).cloned().collect();
    if names.is_empty() {
        return;
    }
    let mut root = usual_route(at);
    root.children = (1..=names.len()).collect();
    settings.routes.push(root);
    for name in names {
        settings.routes.push(Route { receiver: Some(name), goes_on: true, ..usual_route(at) });
    }
}

pub(super) fn usual_route(at: Place) -> Route {
    Route {
        at,
        tests: Vec::new(),
        receiver: None,
        policy: None,
        group_by: GroupBy::Labels(vec!["rule".to_owned()]),
        wait: 5_000,
        interval: 5 * MINUTE,
        repeat: 4 * HOUR,
        mute: Vec::new(),
        active: Vec::new(),
        goes_on: false,
        children: Vec::new(),
    }
}

/// Parses the route tree into a flat list.
pub(super) struct Routes<'s, 'f> {
    pub(super) settings: &'s mut Settings,
    pub(super) faults: &'f mut Vec<Fault>,
    /// A document may name a receiver that is not there yet.
    pub(super) is_document: bool,
}

impl Routes<'_, '_> {
    fn read(&mut self, node: &Node) {
        let root = self.route(node, &usual_route(node.at), "route");
        if root.is_some() && !self.settings.routes[0].tests.is_empty() {
            let message = "the topmost route takes everything; put `match` into one below `routes`".to_owned();
            self.faults.push(Fault { at: node.at, message });
        }
    }

    /// Parses a route and its descendants. Unset options are inherited from the parent.
    pub(super) fn route(&mut self, node: &Node, parent: &Route, subject: &str) -> Option<usize> {
        if self.settings.routes.len() >= ROUTES_MAX {
            self.faults.push(Fault { at: node.at, message: format!("there are at most {ROUTES_MAX} routes") });
            return None;
        }
        let mut options = Options::of(node, subject, self.faults);
        let receiver = options.text("receiver");
        let policy = options.read("policy", policy_id);
        // A route that names either target inherits neither.
        let inherits = receiver.is_none() && policy.is_none();
        let route = Route {
            at: node.at,
            tests: tests(&mut options, "match"),
            receiver: match receiver {
                Some((_, NO_RECEIVER)) => None,
                Some((_, name)) => Some(name.to_owned()),
                None if inherits => parent.receiver.clone(),
                None => None,
            },
            policy: if inherits { parent.policy.clone() } else { policy },
            group_by: group_by(&mut options).unwrap_or_else(|| parent.group_by.clone()),
            wait: span(&mut options, "group_wait", parent.wait),
            interval: span(&mut options, "group_interval", parent.interval),
            repeat: lasting_span(&mut options, "repeat_interval", parent.repeat, &mut self.settings.raised),
            mute: self.settings.named_times(&mut options, "mute"),
            active: self.settings.named_times(&mut options, "active"),
            goes_on: options.flag("continue", false),
            children: Vec::new(),
        };
        if let Some((at, name)) = receiver.filter(|(_, name)| *name != NO_RECEIVER) {
            if !self.is_document {
                self.settings.check_receiver(&mut options, at, name);
            } else if !is_name(name) {
                options.fault(at, "the name of a receiver has 1 to 64 letters, digits, `-`, `_` and `.`");
            }
        }
        let below = options.node("routes");
        options.finish();
        let place = self.settings.routes.len();
        self.settings.routes.push(route.clone());
        let children = items(below).filter_map(|child| self.route(child, &route, "routes")).collect();
        self.settings.routes[place].children = children;
        Some(place)
    }
}

/// Whether the policy exists is not checked: it is a document, and may arrive later.
fn policy_id(text: &str) -> Result<String, &'static str> {
    let fits = (1..=ACTION_NAME_BYTES_MAX).contains(&text.len()) && !text.contains(char::is_whitespace);
    if fits { Ok(text.to_owned()) } else { Err("expected the id of an escalation policy, such as `payments`") }
}

fn group_by(options: &mut Options<'_, '_>) -> Option<GroupBy> {
    let texts: Vec<String> = options.texts("group_by").into_iter().map(|(_, text)| text.to_owned()).collect();
    match texts.as_slice() {
        [] => None,
        [word] if word == "incident" => Some(GroupBy::Incident),
        [word] if word == "all" => Some(GroupBy::Labels(Vec::new())),
        _ => Some(GroupBy::Labels(texts)),
    }
}

impl Settings {
    /// Splits a receiver into its channels. One without any is kept, so that parsing the channels reports the error.
    pub(super) fn add(&mut self, name: String, receiver: Receiver) {
        let mut channels = split(&name, &receiver.channel);
        if channels.is_empty() {
            channels.push((name.clone(), receiver.channel.clone()));
        }
        self.names.insert(name, channels.iter().map(|(id, _)| id.clone()).collect());
        for (id, channel) in channels {
            let mut one = Receiver { channel, ..receiver.clone() };
            one.resolved &= !one.is_call();
            self.receivers.insert(id, one);
        }
    }

    /// Whether no channel of a receiver has a recipient of its own.
    pub(super) fn is_for_people(&self, name: &str) -> bool {
        let lacks_one = |id: &String| self.receivers.get(id).is_some_and(|it| lacks_recipient(&it.channel));
        self.names.get(name).is_some_and(|ids| ids.iter().all(lacks_one))
    }

    fn named_times(&self, options: &mut Options<'_, '_>, key: &'static str) -> Vec<String> {
        let mut names = Vec::new();
        for (at, name) in options.texts(key) {
            if self.times.contains_key(name) {
                names.push(name.to_owned());
            } else {
                options.fault(at, format_args!("`{key}`: there are no times `{name}` below `alerts.times`"));
            }
        }
        names
    }

    fn check_receiver(&self, options: &mut Options<'_, '_>, at: Place, name: &str) {
        if self.is_for_people(name) {
            options.fault(at, format_args!("receiver `{name}` names no recipient, so it only serves contact methods"));
        }
        if !self.names.contains_key(name) {
            let names: Vec<&str> = self.names.keys().map(String::as_str).collect();
            let there_are = if names.is_empty() { "none is defined".to_owned() } else { names.join(", ") };
            options.fault(at, format_args!("there is no receiver `{name}` below `alerts.receivers`: {there_are}"));
        }
    }
}
