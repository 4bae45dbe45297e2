//! Test fixtures: events, nodes that count them, and evaluation.

use std::collections::BTreeMap;

use vigil_model::{
    Class, Episode, Epoch, EventId, GroupKey, LogId, NodeId, Record, RecordBuilder, Records, Timestamp, Value,
};
use vigil_query::Matcher;

use crate::window::{Counts, Partial, Windows, is_own, read};
use crate::{Rule, RuleKind, Window};

pub(super) const SECOND: i64 = 1_000_000_000;
pub(super) const MINUTE: i64 = 60 * SECOND;
pub(super) const HOUR: i64 = 60 * MINUTE;
pub(super) const DAY: i64 = 24 * HOUR;
/// A midnight.
pub(super) const BEGIN: i64 = 20_000 * DAY;

/// An event's time after [`BEGIN`], and its fields.
pub(super) type Event = (i64, Vec<(&'static str, String)>);

pub(super) fn event(after: i64, fields: &[(&'static str, &str)]) -> Event {
    (after, fields.iter().map(|(name, value)| (*name, (*value).to_owned())).collect())
}

pub(super) fn rule(text: &str) -> Rule {
    let (document, faults) = vigil_yaml::read(text);
    let document = document.expect("a document");
    assert!(faults.is_empty() && is_own(&document), "{faults:?}");
    read(&document).unwrap_or_else(|faults| panic!("{faults:?} in\n{text}")).rule
}

/// Builds a rule with a minimal header.
pub(super) fn when(rest: &str) -> Rule {
    rule(&format!("title: T\nid: r\nquery: '*'\n{rest}"))
}

pub(super) fn window(rule: &Rule) -> &Window {
    let RuleKind::Window(window) = &rule.kind else { panic!("a rule about windows") };
    window
}

pub(super) fn log(node: u8, epoch: u8) -> LogId {
    LogId { node: NodeId([node; 32]), epoch: Epoch([epoch; 16]) }
}

pub(super) fn id(log: LogId, seq: u64, offset: u32) -> EventId {
    EventId { log, seq, class: Class::Logs, offset }
}

pub(super) fn records(events: &[Event]) -> Records {
    let mut records = Records::default();
    for (after, fields) in events {
        let mut builder = RecordBuilder::new();
        fields.iter().for_each(|(name, value)| builder.push(name, Value::Str(value)));
        records.push(&mut builder, Timestamp(BEGIN + after), false).expect("small");
    }
    records
}

/// Feeds one block, counting each event for the rules whose filter it matches.
pub(super) fn feed(counts: &mut Counts, rules: &[Rule], log: LogId, seq: u64, events: &[Event]) {
    let found = rules.iter().map(|rule| (&rule.id, Matcher::new(&window(rule).filter)));
    let found: Vec<(&String, Matcher)> = found.collect();
    for (offset, record) in records(events).iter().enumerate() {
        let record: Record<'_> = record.expect("just written");
        for (rule, _) in found.iter().filter(|(_, matcher)| matcher.matches(&record)) {
            counts.count(rule, &record, id(log, seq, offset as u32), record.time());
        }
    }
    counts.pass(seq);
}

/// Returns one node's partials for events that arrive in blocks of three.
pub(super) fn counted(rules: &[Rule], events: &[Event]) -> Vec<Partial> {
    let log = log(1, 1);
    let mut counts = Counts::new(log, 0, rules);
    let mut partials = Vec::new();
    for (seq, block) in events.chunks(3).enumerate() {
        feed(&mut counts, rules, log, seq as u64, block);
        partials.extend(counts.take(Timestamp(BEGIN + block[0].0)));
    }
    partials.extend(counts.finish());
    partials
}

/// Maps each node to the time up to which it has been received.
pub(super) fn last_seen(nodes: &[(u8, i64)]) -> BTreeMap<NodeId, Timestamp> {
    nodes.iter().map(|(node, after)| (NodeId([*node; 32]), Timestamp(BEGIN + after))).collect()
}

/// Returns the episodes that the events produce by the time `after`.
pub(super) fn episodes(rule: &Rule, events: &[Event], after: i64) -> Vec<Episode> {
    let rules = std::slice::from_ref(rule);
    let mut windows = Windows::new(rules, Timestamp(BEGIN + after));
    counted(rules, events).iter().for_each(|partial| windows.add(partial));
    windows.judge(Timestamp(BEGIN + after), &last_seen(&[(1, after)]));
    windows.episodes()
}

/// Formats each episode: its group, its start and end in minutes after [`BEGIN`], and its event count.
pub(super) fn short(episodes: &[Episode], groups: &[&str]) -> Vec<String> {
    let name = |key: &GroupKey| groups.iter().find(|group| GroupKey::of([**group]) == *key).copied().unwrap_or("-");
    let minutes = |time: Timestamp| (time.0 - BEGIN) as f64 / MINUTE as f64;
    let line = |episode: &Episode| {
        let from = minutes(episode.from);
        let to = minutes(episode.to);
        format!("{} {from:.1}..{to:.1} {}", name(&episode.group), episode.count)
    };
    episodes.iter().map(line).collect()
}
