//! Parses and validates rules in Vigil's native format.
//!
//! The format is described in `docs/guides/rules.md`.

use std::ops::RangeInclusive;
use std::time::Duration;

use vigil_anomaly::limits::{HISTORY, LEARNING};
use vigil_lifecycle::Timing;
use vigil_model::tree::{Content, Entry, Fault, Node, Place};
use vigil_model::{Hash, Severity, Timestamp, nearest, units};
use vigil_query::{Filter, TimeRange, parse_stored};

use super::baseline::RECENT_MIN;
use super::key_error::KeyError;
use super::when::{self, When};
use super::{DAY, SECOND, anomaly, lint, outlier};
use crate::limits::WINDOW_LOOK_BACK_MAX;
use crate::rule::{AnomalyTest, Baseline, LogSource, Rule, RuleKind, Window, WindowTest};
use crate::sigma::tree::flag;

/// All valid keys.
const KEYS: [&str; 20] = [
    "title",
    "id",
    "level",
    "confidence",
    "description",
    "runbook",
    "tags",
    "logsource",
    "query",
    "group-by",
    "window",
    "sliding",
    "when",
    "baseline",
    "remember",
    "learn",
    "grace",
    Timing::KEYS[0],
    Timing::KEYS[1],
    Timing::KEYS[2],
];
/// Keys that affect what a rule matches.
const DECIDING: [&str; 9] =
    ["logsource", "query", "group-by", "window", "when", "baseline", "remember", "learn", "grace"];
/// Keys that mark a Sigma document.
const SIGMA: [&str; 3] = ["detection", "correlation", "filter"];

const ID_BYTES_MAX: usize = 128;
const WINDOW_MIN: i64 = 10 * SECOND;
const WINDOW_MAX: i64 = 7 * DAY;
const GRACE: i64 = 30 * SECOND;
const GRACE_MIN: i64 = 15 * SECOND;
const GROUP_FIELDS_MAX: usize = 16;

/// A parsed rule with its warnings.
#[derive(Clone, Debug, PartialEq)]
pub struct OwnRule {
    pub rule: Rule,
    /// Possible mistakes that do not prevent the rule from working.
    pub warnings: Vec<Fault>,
}

/// Whether a document is meant as a rule in Vigil's native format: a map without Sigma's section keys.
pub fn is_own(document: &Node) -> bool {
    let Content::Map(entries) = &document.content else { return false };
    !entries.iter().any(|entry| SIGMA.contains(&entry.key.as_str()))
}

/// Parses a document, or returns all of its errors.
pub fn read(document: &Node) -> Result<OwnRule, Vec<Fault>> {
    let Content::Map(entries) = &document.content else {
        return Err(vec![fault(
            document.at,
            "a rule must be a map of keys and values, such as `title: Many refused payments`",
        )]);
    };
    let mut reader = Reader { at: document.at, entries, faults: Vec::new() };
    reader.refuse_unknown();
    let rule = reader.rule();
    match rule {
        Some(rule) if reader.faults.is_empty() => Ok(reader.finish(rule)),
        _ => {
            reader.faults.sort_by_key(|fault| fault.at);
            Err(reader.faults)
        }
    }
}

fn fault(at: Place, message: impl Into<String>) -> Fault {
    Fault { at, message: message.into() }
}

struct Reader<'n> {
    at: Place,
    entries: &'n [Entry],
    faults: Vec<Fault>,
}

impl<'n> Reader<'n> {
    fn refuse_unknown(&mut self) {
        for entry in self.entries.iter().filter(|entry| !KEYS.contains(&entry.key.as_str())) {
            let message = match nearest(&entry.key, KEYS.into_iter()) {
                Some(near) => format!("`{}` is not a known key; did you mean `{near}`?", entry.key),
                None => format!("`{}` is not a known key; there are {}", entry.key, KEYS.join(", ")),
            };
            self.faults.push(fault(entry.at, message));
        }
    }

    /// Parses as much as possible, so that one error does not hide the next.
    fn rule(&mut self) -> Option<Rule> {
        let title = self.wanted("title", "a one-line summary");
        let id = self.wanted("id", "a permanent name, such as `payments-refused`");
        let id = id.filter(|id| self.holds("id", is_id(id), "an id has at most 128 letters, digits, `-`, `_`, `.`"));
        let severity = self.read("level", str::parse::<Severity>);
        let confidence = self.read("confidence", str::parse::<crate::Confidence>);
        let runbook = self.text("runbook");
        let is_address = |url: &String| url.starts_with("https://") || url.starts_with("http://");
        self.holds(
            "runbook",
            runbook.as_ref().is_none_or(is_address),
            "a runbook is an address such as https://wiki/ssh",
        );
        let window = self.window();
        Some(Rule {
            id: id?,
            name: None,
            title: title?,
            description: self.text("description").unwrap_or_default(),
            runbook,
            severity: severity.unwrap_or(Severity::Medium),
            confidence,
            tags: self.texts("tags"),
            version: self.version(),
            kind: RuleKind::Window(window?),
        })
    }

    fn window(&mut self) -> Option<Window> {
        self.wanted("query", "which events, such as `service:payments AND refused`");
        self.wanted("window", "how long, such as `5m`");
        self.wanted("when", "what must hold, such as `count > 50`");
        let source = self.source();
        let filter = self.read("query", filter);
        let group_by = self.texts("group-by");
        self.holds("group-by", group_by.len() <= GROUP_FIELDS_MAX, "a rule can group by at most 16 fields");
        let span = self.read("window", |text| {
            let span = duration(text)?;
            let fits = (WINDOW_MIN..=WINDOW_MAX).contains(&span);
            fits.then_some(span).ok_or_else(|| KeyError::WindowOutOfRange(text.to_owned()))
        });
        let when = self.read("when", |text| when::read(text, span.unwrap_or(SECOND), &filter_of_share));
        let grace = self.read("grace", |text| {
            let grace = duration(text)?;
            let fits = (GRACE_MIN..=DAY).contains(&grace);
            fits.then_some(grace).ok_or_else(|| KeyError::GraceOutOfRange(text.to_owned()))
        });
        let timing = self.timing();
        let span = span?;
        let when = when?;
        let has_members = !group_by.is_empty() || !matches!(when, When::Outlier(_));
        self.holds("when", has_members, "an outlier is one of several; add `group-by: host` or `group-by: user`");
        let remember = self.remember(span, &when);
        let test = self.test(span, remember, when)?;
        let sliding = self.sliding(&test);
        let grace = grace.unwrap_or(GRACE);
        Some(Window { source: source?, filter: filter?, group_by, span, sliding, test, grace, remember, timing })
    }

    fn timing(&mut self) -> Option<Timing> {
        Timing::KEYS.iter().find_map(|key| self.entry(key))?;
        Some(Timing::default().overridden(|key| {
            let length: Duration = self.read(key, units::parse_duration)?;
            self.holds(key, length <= Timing::MAX, "it can be at most 1d").then_some(length)
        }))
    }

    fn sliding(&mut self, test: &WindowTest) -> bool {
        let Some(entry) = self.entry("sliding") else { return false };
        match flag(&entry.value, "`sliding`") {
            Ok(false) => false,
            Ok(true) => {
                let message = "only a threshold that more events cannot undo can slide, such as `count >= 5`; \
                               remove `sliding`";
                self.holds("sliding", test.only_grows(), message)
            }
            Err(fault) => {
                self.faults.push(fault);
                false
            }
        }
    }

    /// Parses Sigma's three `logsource` keys. A missing key matches anything.
    fn source(&mut self) -> Option<LogSource> {
        let mut source = LogSource::default();
        let Some(entry) = self.entry("logsource") else { return Some(source) };
        let Content::Map(parts) = &entry.value.content else {
            self.faults
                .push(fault(entry.value.at, "`logsource` has `product`, `category`, `service`, or some of them"));
            return None;
        };
        for part in parts {
            let place = match part.key.as_str() {
                "product" => &mut source.product,
                "category" => &mut source.category,
                "service" => &mut source.service,
                _ => {
                    let message =
                        format!("`{}` is not a `logsource` key; there are `product`, `category`, `service`", part.key);
                    self.faults.push(fault(part.at, message));
                    continue;
                }
            };
            match &part.value.content {
                // Sources are compared in lower case.
                Content::Scalar(word) => *place = Some(word.to_lowercase()),
                _ => {
                    let message = format!("`{}` must be one word, such as `windows`; make a rule for each", part.key);
                    self.faults.push(fault(part.value.at, message));
                }
            }
        }
        Some(source)
    }

    /// Returns how long groups and values are remembered. The default is a day and at least ten windows, or thirty days
    /// for values.
    fn remember(&mut self, span: i64, when: &When) -> i64 {
        let usual = match when {
            When::New(_) | When::Rarest(..) => 30 * DAY,
            When::Anomaly(..) => anomaly::default_history(span),
            _ => DAY.max(10 * span),
        };
        let given = self.read("remember", |text| look_back(duration(text)?, span, text));
        given.unwrap_or(usual.min(WINDOW_LOOK_BACK_MAX * span))
    }

    fn test(&mut self, span: i64, remember: i64, when: When) -> Option<WindowTest> {
        let baseline = self.read("baseline", |text| baseline(text, span));
        let learn = self.read("learn", |text| look_back(duration(text)?, span, text));
        let compares = matches!(when, When::Deviation(..) | When::Anomaly(..) | When::Outlier(_));
        self.holds(
            "baseline",
            compares || baseline.is_none(),
            "only `deviation`, `anomaly` and `outlier` have a baseline; remove it",
        );
        let learns = matches!(when, When::New(_) | When::Rarest(..));
        self.holds("learn", learns || learn.is_none(), "only `when: new …` and `when: rarest …` learn; remove it");
        let learn = learn.unwrap_or(DAY.min(remember));
        Some(match when {
            When::Figure(figure, condition) => WindowTest::Figure(figure, condition),
            When::Deviation(figure, condition) => {
                let baseline =
                    baseline.unwrap_or(Baseline::Recent(DAY.max(10 * span).min(WINDOW_LOOK_BACK_MAX * span)));
                WindowTest::Deviation(figure, baseline, condition)
            }
            When::New(values) => WindowTest::New(values, learn),
            When::Rarest(values, condition) => WindowTest::Rarest(values, learn, condition),
            When::Anomaly(figure, direction, score) => {
                let history = self.period(baseline, span, LEARNING..=HISTORY).unwrap_or(anomaly::default_history(span));
                WindowTest::Anomaly(figure, AnomalyTest { direction, score, history })
            }
            When::Outlier(values) => {
                let history = self.period(baseline, span, RECENT_MIN..=outlier::WINDOWS_MAX);
                WindowTest::Outlier(values, history.unwrap_or(outlier::WINDOWS * span))
            }
        })
    }

    /// Returns the length of a baseline that has to be a plain period of so many windows.
    fn period(&mut self, baseline: Option<Baseline>, span: i64, windows: RangeInclusive<usize>) -> Option<i64> {
        if let Baseline::Recent(period) = baseline?
            && windows.contains(&((period / span) as usize))
        {
            return Some(period);
        }
        let message = format!("this baseline must be a duration of {} to {} windows", windows.start(), windows.end());
        self.faults.push(fault(self.place("baseline"), message));
        None
    }

    fn finish(self, rule: Rule) -> OwnRule {
        let RuleKind::Window(window) = &rule.kind else { unreachable!("this reader makes rules about windows alone") };
        let warnings = lint::warnings(window);
        let warnings = warnings.into_iter().map(|(key, message)| fault(self.place(key), message)).collect();
        OwnRule { rule, warnings }
    }

    /// Hashes the values of the keys that affect matching.
    fn version(&self) -> [u8; 8] {
        let lines = DECIDING
            .map(|key| format!("{key}: {}\n", self.entry(key).map_or(String::new(), |entry| canonical(&entry.value))));
        let mut text = lines.concat();
        // Only if present, so that other rules have the same version as on members of an earlier release.
        if let Some(entry) = self.entry("sliding") {
            text.push_str(&format!("sliding: {}\n", canonical(&entry.value)));
        }
        let hash = Hash::of("vigil own rule v1", text.as_bytes());
        std::array::from_fn(|at| hash.0[at])
    }

    fn entry(&self, key: &str) -> Option<&'n Entry> {
        self.entries.iter().find(|entry| entry.key == key && entry.value.content != Content::Nothing)
    }

    fn place(&self, key: &str) -> Place {
        self.entry(key).map_or(self.at, |entry| entry.value.at)
    }

    /// Returns a string value. Records an error for any other type.
    fn text(&mut self, key: &str) -> Option<String> {
        let entry = self.entry(key)?;
        match &entry.value.content {
            Content::Scalar(text) => Some(text.clone()),
            _ => {
                let message = format!("`{key}` must be a string; quote it if it contains YAML special characters");
                self.faults.push(fault(entry.value.at, message));
                None
            }
        }
    }

    /// Accepts a string or a list of strings.
    fn texts(&mut self, key: &str) -> Vec<String> {
        let Some(entry) = self.entry(key) else { return Vec::new() };
        texts_of(&entry.value).unwrap_or_else(|| {
            self.faults.push(fault(entry.value.at, format!("`{key}` must be a list, such as `[host, user]`")));
            Vec::new()
        })
    }

    fn wanted(&mut self, key: &str, what: &str) -> Option<String> {
        if self.entry(key).is_none() {
            self.faults.push(fault(self.at, format!("`{key}` is missing: {what}")));
        }
        self.text(key)
    }

    /// Parses the string value of `key`. Returns `None` if the key is missing.
    fn read<T, E: ToString>(&mut self, key: &str, read: impl FnOnce(&str) -> Result<T, E>) -> Option<T> {
        let text = self.entry(key).and_then(|entry| match &entry.value.content {
            Content::Scalar(text) => Some(text.clone()),
            _ => None,
        })?;
        match read(&text) {
            Ok(value) => Some(value),
            Err(error) => {
                self.faults.push(fault(self.place(key), error.to_string()));
                None
            }
        }
    }

    fn holds(&mut self, key: &str, holds: bool, message: &str) -> bool {
        if !holds {
            self.faults.push(fault(self.place(key), message));
        }
        holds
    }
}

/// Concatenates all strings of a value, each prefixed with its length.
fn canonical(node: &Node) -> String {
    match &node.content {
        Content::Nothing => String::new(),
        Content::Scalar(text) => format!("{} {text} ", text.len()),
        Content::List(items) => items.iter().map(canonical).collect(),
        Content::Map(entries) => {
            entries.iter().map(|entry| format!("{}={}", entry.key, canonical(&entry.value))).collect()
        }
    }
}

fn texts_of(node: &Node) -> Option<Vec<String>> {
    let text = |node: &Node| match &node.content {
        Content::Scalar(text) => Some(text.clone()),
        _ => None,
    };
    match &node.content {
        Content::List(items) => items.iter().map(text).collect(),
        _ => Some(vec![text(node)?]),
    }
}

fn is_id(id: &str) -> bool {
    let is_sign = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    !id.is_empty() && id.len() <= ID_BYTES_MAX && id.bytes().all(is_sign)
}

fn duration(text: &str) -> Result<i64, KeyError> {
    let span = units::parse_duration(text)?;
    i64::try_from(span.as_nanos()).map_err(|_| KeyError::DurationTooLong(text.to_owned()))
}

fn look_back(reach: i64, span: i64, text: &str) -> Result<i64, KeyError> {
    let windows = reach / span;
    if (1..=WINDOW_LOOK_BACK_MAX).contains(&windows) {
        return Ok(reach);
    }
    Err(KeyError::LookBackOutOfRange { text: text.to_owned(), windows })
}

fn baseline(text: &str, span: i64) -> Result<Baseline, KeyError> {
    let baseline = match (text, text.strip_prefix("weighted ")) {
        ("daily", _) => Baseline::Daily,
        ("weekly", _) => Baseline::Weekly,
        (_, Some(reach)) => Baseline::Weighted(duration(reach)?),
        _ => Baseline::Recent(duration(text).map_err(|error| KeyError::UnknownBaseline(Box::new(error)))?),
    };
    look_back(baseline.reach(), span, text)?;
    let windows = baseline.reach() / span;
    if matches!(baseline, Baseline::Recent(_) | Baseline::Weighted(_)) && windows < RECENT_MIN as i64 {
        return Err(KeyError::BaselineTooShort { text: text.to_owned(), windows });
    }
    Ok(baseline)
}

fn filter_of_share(text: &str) -> Result<Filter, KeyError> {
    filter(text).map_err(|error| KeyError::ShareFilter(Box::new(error)))
}

/// Parses a filter of single events. It must not depend on the current time or on other events.
fn filter(text: &str) -> Result<Filter, KeyError> {
    let query = parse_stored(text, Timestamp(0))?;
    if !query.pipes.is_empty() {
        return Err(KeyError::FilterWithPipes);
    }
    if query.time != TimeRange::ALL {
        return Err(KeyError::FilterWithTime);
    }
    if query.filter.has_subqueries() {
        return Err(KeyError::FilterWithSubquery);
    }
    Ok(query.filter)
}
