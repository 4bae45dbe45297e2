//! Reads a rule file. As in Prometheus, one error rejects the whole file.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use vigil_lifecycle::Timing;
use vigil_model::GroupKey;
use vigil_model::tree::{Content, Fault, Node, Options, Place};
use vigil_promql::{LabelSet, METRIC_NAME, Query, SyntaxError, ValueType, parse_seconds};

use super::template::Template;
use super::{Alerting, Group, RECEIPT, Rule};
use crate::limits::{RULE_DURATIONS_MS, RULE_INTERVALS_MS, RULE_PAIRS_MAX, RULES_BYTES_MAX};
use crate::scrape::turns::LEASE_METRIC;

pub(super) const DEFAULT_INTERVAL_MS: i64 = 60_000;
/// The memory of a parsed template without its text, and of a node in the tree of a template or an expression.
const TEMPLATE_BYTES: usize = 4_096;
const NODE_BYTES: usize = 128;

/// What a file contains.
#[derive(Debug, Default)]
pub struct ReadFile {
    /// Empty if there are faults.
    pub groups: Vec<Group>,
    pub faults: Vec<Fault>,
    /// What is valid, but will not work as in Prometheus.
    pub warnings: Vec<Fault>,
    /// The estimated memory of these rules and of the earlier ones.
    pub bytes: usize,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ValueError {
    #[error("`{text}` is not a duration from {} to {}, such as 30s or 1h30m", .bounds.0, .bounds.1)]
    Duration { text: String, bounds: (&'static str, &'static str) },
    #[error(transparent)]
    Syntax(#[from] SyntaxError),
    #[error("the result must be an instant vector or a scalar, and this is {0}")]
    Type(ValueType),
}

/// A label or an annotation.
#[derive(Clone, Copy)]
pub(super) struct Pair<'t> {
    at: Place,
    text: &'t str,
}

type Pairs<'t> = BTreeMap<&'t str, Pair<'t>>;

/// Reads the maps with the key `groups` of one file, after rules that take `earlier_bytes`.
pub fn read_file(file: &str, documents: &[Node], earlier_bytes: usize) -> ReadFile {
    let mut read = ReadFile { bytes: earlier_bytes, ..ReadFile::default() };
    let mut names = BTreeSet::new();
    for document in documents {
        let mut options = Options::of(document, "a rule file", &mut read.faults);
        // It names the stored text.
        options.text("id");
        let groups = list(&mut options, "groups");
        if groups.is_empty() {
            options.fault(document.at, "`groups` is empty");
        }
        options.finish();
        for node in groups {
            let Some(group) = read_group(file, node, &mut read) else { continue };
            if !names.insert(group.name.clone()) {
                read.faults.push(Fault { at: node.at, message: format!("another group is named `{}`", group.name) });
            }
            read.groups.push(group);
        }
    }
    if !read.faults.is_empty() {
        read.groups.clear();
        read.bytes = earlier_bytes;
    }
    read
}

fn read_group(file: &str, node: &Node, read: &mut ReadFile) -> Option<Group> {
    let mut options = Options::of(node, "a group", &mut read.faults);
    let name = options.required("name");
    let interval_ms = options.read("interval", interval);
    let offset_ms = options.read("query_offset", duration);
    let limit = options.number("limit", 0, u64::from(u32::MAX));
    let labels = pairs(&mut options, "labels");
    let nodes = list(&mut options, "rules");
    options.finish();
    let (_, name) = name?;
    let mut group = Group {
        file: file.to_owned(),
        name: name.to_owned(),
        interval_ms: interval_ms.unwrap_or(DEFAULT_INTERVAL_MS),
        offset_ms: offset_ms.unwrap_or(0),
        limit: limit.and_then(|limit| usize::try_from(limit).ok()).filter(|limit| *limit > 0),
        rules: Vec::new(),
    };
    // Each rule gets its own copy of them.
    let label_bytes: usize = labels.iter().map(|(name, pair)| name.len() + parsed_bytes(pair.text)).sum();
    for node in nodes {
        read.bytes += label_bytes + rule_bytes(node);
        if read.bytes > RULES_BYTES_MAX {
            let message = "all metric rules together would be too large: remove some first".to_owned();
            read.faults.push(Fault { at: node.at, message });
            return None;
        }
        let rule = read_rule(node, &group, &labels, read);
        group.rules.extend(rule);
    }
    Some(group)
}

/// Estimates the memory of a rule before it is parsed.
fn rule_bytes(node: &Node) -> usize {
    match &node.content {
        Content::Scalar(text) => parsed_bytes(text),
        Content::Map(entries) => entries.iter().map(|entry| entry.key.len() + rule_bytes(&entry.value)).sum(),
        Content::List(_) | Content::Nothing => 0,
    }
}

fn parsed_bytes(text: &str) -> usize {
    let nodes = 1 + text.bytes().filter(u8::is_ascii_punctuation).count();
    let of_template = if text.contains("{{") { TEMPLATE_BYTES } else { 0 };
    of_template + nodes * NODE_BYTES + 3 * text.len()
}

fn read_rule(node: &Node, group: &Group, group_labels: &Pairs<'_>, read: &mut ReadFile) -> Option<Rule> {
    let mut options = Options::of(node, "a rule", &mut read.faults);
    let record = options.text("record");
    let alert = options.text("alert");
    let expr = read_expr(&mut options);
    let duration_at = |key| Some(Duration::from_millis(options.read(key, duration)?.unsigned_abs()));
    let timing = Timing::default().overridden(duration_at);
    let mut labels = group_labels.clone();
    labels.extend(pairs(&mut options, "labels"));
    let annotations = pairs(&mut options, "annotations");
    if labels.len().max(annotations.len()) > RULE_PAIRS_MAX {
        options.fault(node.at, format_args!("a rule can have {RULE_PAIRS_MAX} labels and as many annotations"));
    }
    if let Some(label) = labels.get(METRIC_NAME) {
        options.fault(label.at, "a rule cannot set the label `__name__`");
    }
    if record.is_some() && (timing != Timing::default() || !annotations.is_empty()) {
        options.fault(node.at, "a recording rule has no `for`, `keep_firing_for` or `annotations`");
    }
    let name = match (record, alert) {
        (Some((at, name)), None) if name.is_empty() || name.contains(['{', '}']) => {
            options.fault(at, format_args!("`{name}` is not a metric name; labels go under `labels`"));
            None
        }
        (Some((at, name)), None) if [LEASE_METRIC, RECEIPT].contains(&name) => {
            options.fault(at, format_args!("`{name}` is reserved, because the nodes take turns by it"));
            None
        }
        (Some((_, name)), None) | (None, Some((_, name))) if !name.is_empty() => Some(name),
        _ => {
            options.fault(node.at, "a rule needs either `alert` or `record`, with a name");
            None
        }
    };
    options.finish();
    let alerting = alert.map(|_| Alerting {
        timing,
        annotations: texts(&annotations),
        label_templates: templates(&labels, read),
        annotation_templates: templates(&annotations, read),
    });
    let mut rule =
        Rule { identity: GroupKey::default(), name: name?.to_owned(), expr: expr?, labels: texts(&labels), alerting };
    let twins = group.rules.iter().filter(|other| other.name == rule.name && other.labels == rule.labels);
    rule.identity = rule.identity_as(group, &rule.name, twins.count());
    Some(rule)
}

fn read_expr(options: &mut Options<'_, '_>) -> Option<Query> {
    let (at, text) = options.required("expr")?;
    parse_expr(text).map_err(|error| options.fault(at, format_args!("in the expression, {error}"))).ok()
}

fn parse_expr(text: &str) -> Result<Query, ValueError> {
    let query = Query::parse(text.trim_end())?;
    match query.value_type() {
        ValueType::Scalar | ValueType::InstantVector => Ok(query),
        other => Err(ValueError::Type(other)),
    }
}

fn interval(text: &str) -> Result<i64, ValueError> {
    if matches!(duration(text), Ok(0)) {
        return Ok(DEFAULT_INTERVAL_MS);
    }
    milliseconds(text, RULE_INTERVALS_MS, ("1s", "1d"))
}

pub(super) fn duration(text: &str) -> Result<i64, ValueError> {
    milliseconds(text, RULE_DURATIONS_MS, ("0s", "366d"))
}

fn milliseconds(
    text: &str,
    allowed: RangeInclusive<i64>,
    bounds: (&'static str, &'static str),
) -> Result<i64, ValueError> {
    // PromQL takes a bare number as seconds, but a rule file does not.
    let has_unit = text == "0" || text.ends_with(['s', 'm', 'h', 'd', 'w', 'y']);
    match parse_seconds(text).map(|seconds| (seconds * 1000.0).round() as i64) {
        Some(millis) if has_unit && allowed.contains(&millis) => Ok(millis),
        _ => Err(ValueError::Duration { text: text.to_owned(), bounds }),
    }
}

pub(super) fn list<'t>(options: &mut Options<'t, '_>, key: &'static str) -> &'t [Node] {
    let Some(node) = options.node(key) else { return &[] };
    let Content::List(items) = &node.content else {
        options.fault(node.at, format_args!("`{key}` must be a list"));
        return &[];
    };
    items
}

/// Unlike [`Options::pairs`], it keeps the positions, and takes an empty value as an empty text.
pub(super) fn pairs<'t>(options: &mut Options<'t, '_>, key: &'static str) -> Pairs<'t> {
    let mut pairs = Pairs::new();
    let Some(node) = options.node(key) else { return pairs };
    let Content::Map(entries) = &node.content else {
        options.fault(node.at, format_args!("`{key}` must be a map of names to values"));
        return pairs;
    };
    for entry in entries {
        let text = match &entry.value.content {
            Content::Scalar(text) if !entry.key.is_empty() => text,
            Content::Nothing if !entry.key.is_empty() => "",
            _ => {
                options.fault(entry.at, "this needs a name and a single value; one that begins with `{{` needs quotes");
                continue;
            }
        };
        pairs.insert(&entry.key, Pair { at: entry.at, text });
    }
    pairs
}

pub(super) fn texts(pairs: &Pairs<'_>) -> LabelSet {
    pairs.iter().map(|(name, pair)| ((*name).to_owned(), pair.text.to_owned())).collect()
}

fn templates(pairs: &Pairs<'_>, read: &mut ReadFile) -> BTreeMap<String, Template> {
    let mut templates = BTreeMap::new();
    for (name, Pair { at, text }) in pairs {
        match Template::parse(text) {
            Ok(template) => {
                read.warnings.extend(template.lint().map(|warning| Fault { at: *at, message: warning.to_string() }));
                templates.insert((*name).to_owned(), template);
            }
            Err(error) => read.faults.push(Fault { at: *at, message: error.to_string() }),
        }
    }
    templates
}
