//! Parses the `retention` section: rules per class, `keep` rules, and the free disk space limit.

use std::time::Duration;

use vigil_fate::rules::{ClassRule, DownsampleRule, FreeDisk, KeepRule, Rules};
use vigil_model::tree::{Content, Entry, Node, parse_flag};
use vigil_model::units::{is_ambiguous_duration, parse_duration, parse_size};
use vigil_model::{Class, ClassSet, Timestamp};
use vigil_query::Permission;
use vigil_query::common::SITE_WARNING;

use super::problem::{Place, with_hint};
use crate::AmbiguousAge;
use crate::ambiguous_age::NEVER;
use crate::value_error::ValueError;

/// Maximum number of `keep` rules.
const KEEP_MAX: usize = 64;
/// Maximum size of a filter.
const FILTER_BYTES_MAX: usize = 4 * 1024;
/// Minimum age. Younger events may still be in transit.
const AGE_MIN: Duration = Duration::from_secs(1);
/// Shorter ages cause a warning, since they are usually a mistake.
const AGE_USUAL: Duration = Duration::from_secs(86_400);
/// Maximum age: two hundred years.
const AGE_MAX: Duration = Duration::from_secs(200 * 365 * 86_400);
const DOWNSAMPLE_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// Maximum value of `free_disk`, in percent.
const PERCENT_MAX: u8 = 90;

const CLASS_KEYS: [&str; 2] = ["age", "size"];
const METRICS_KEYS: [&str; 3] = ["age", "size", "downsample"];
const DOWNSAMPLE_KEYS: [&str; 2] = ["after", "interval"];
const KEEP_KEYS: [&str; 3] = ["where", "age", "name"];

/// Messages with their positions in the file.
type Messages = Vec<(Place, String)>;

/// Parses the section. Returns the valid rules, and the reader with its findings.
pub(super) fn read(node: &Node) -> (Rules, Reader) {
    let mut reader = Reader::default();
    let mut rules = reader.rules(node);
    rules.ambiguous = reader.ambiguous.iter().map(|(_, age)| age.clone()).collect();
    (rules, reader)
}

#[derive(Default)]
pub(super) struct Reader {
    pub(super) faults: Messages,
    pub(super) warnings: Messages,
    pub(super) ambiguous: Vec<(Place, AmbiguousAge)>,
}

impl Reader {
    fn fault(&mut self, at: Place, message: impl Into<String>) {
        self.faults.push((at, format!("`retention`: {}", message.into())));
    }

    fn rules(&mut self, node: &Node) -> Rules {
        let mut rules = Rules::default();
        for entry in self.entries(node, "rules such as `logs: {age: 30d}`") {
            match (entry.key.as_str(), entry.key.parse::<Class>().ok()) {
                ("keep", _) => rules.keep = self.keeps(&entry.value),
                ("free_disk", _) => rules.free_disk = self.text(&entry).and_then(|text| self.read(&entry, free(&text))),
                ("grace", _) => rules.grace = self.grace(&entry),
                ("dry_run", _) => {
                    let flag =
                        |text: String| parse_flag(&text).ok_or_else(|| ValueError::mismatch(&text, "true or false"));
                    rules.dry_run =
                        self.text(&entry).and_then(|text| self.read(&entry, flag(text))).unwrap_or_default();
                }
                (_, Some(Class::Control)) => {
                    self.fault(entry.at, "control records never expire: they hold membership and access rights")
                }
                (_, Some(class)) => self.class(class, &entry, &mut rules),
                (key, _) => {
                    let known: Vec<String> = keys();
                    let known: Vec<&str> = known.iter().map(String::as_str).collect();
                    let message = format!("unknown `{key}`; there are: {}", known.join(", "));
                    self.fault(entry.at, with_hint(message, key, &known));
                }
            }
        }
        if rules.free_disk.is_some() && rules.classes.is_empty() {
            self.fault(node.at, "`free_disk` only deletes from classes with an `age` or a `size`; add such a rule");
        }
        rules
    }

    fn class(&mut self, class: Class, entry: &Entry, rules: &mut Rules) {
        let mut downsample = None;
        let mut rule = ClassRule::default();
        let mut is_ambiguous = false;
        for part in self.entries(&entry.value, "`age`, `size` or both") {
            if class == Class::Metrics && part.key == "downsample" {
                downsample = self.downsample(&part);
                continue;
            }
            let known: &[&str] = if class == Class::Metrics { &METRICS_KEYS } else { &CLASS_KEYS };
            if !known.contains(&part.key.as_str()) {
                self.unknown(&part, &part.key, known);
                continue;
            }
            let Some(text) = self.text(&part) else { continue };
            match part.key.as_str() {
                "age" if is_ambiguous_duration(&text) => {
                    is_ambiguous = true;
                    let path = format!("retention.{}.age", entry.key);
                    self.ambiguous.push((part.value.at, AmbiguousAge::new(&path, &text)));
                }
                "age" => {
                    rule.age = self.read(&part, age(&text));
                    if rule.age.is_some_and(|age| age < AGE_USUAL) {
                        let why = "events expire within a day; `m` means minutes, so write months as days: 180d";
                        self.warnings
                            .push((part.value.at, format!("`retention`: `{}: {{age: {text}}}`: {why}", entry.key)));
                    }
                }
                _ => rule.size = self.read(&part, parse_size(&text)),
            }
        }
        if rule == ClassRule::default() && downsample.is_none() && !is_ambiguous && self.faults.is_empty() {
            self.fault(entry.at, format!("`{}` needs an `age` or a `size`; leave it out to keep all", entry.key));
        }
        if downsample.zip(rule.age).is_some_and(|(downsample, age)| age <= downsample.after) {
            self.fault(
                entry.at,
                "`age` also deletes downsampled samples, so it must be longer than `downsample.after`",
            );
        }
        rules.classes.insert(class, rule);
        rules.downsample = rules.downsample.or(downsample);
    }

    fn downsample(&mut self, entry: &Entry) -> Option<DownsampleRule> {
        let mut after = None;
        let mut interval = Some(DOWNSAMPLE_INTERVAL);
        for part in self.entries(&entry.value, "`{after: 30d, interval: 5m}`") {
            let Some(text) = self.text(&part) else { continue };
            match part.key.as_str() {
                "after" if is_ambiguous_duration(&text) => {
                    self.fault(
                        part.value.at,
                        format!("`after`: `{text}` could mean minutes or months; write days: 180d"),
                    );
                }
                "after" => after = self.read(&part, age(&text)),
                "interval" => interval = self.read(&part, downsample_interval(&text)),
                key => self.unknown(&part, key, &DOWNSAMPLE_KEYS),
            }
        }
        if after.is_none() && self.faults.is_empty() {
            self.fault(entry.at, "`downsample` needs `after`, the time for which raw samples stay");
        }
        Some(DownsampleRule { after: after?, interval: interval? })
    }

    fn grace(&mut self, entry: &Entry) -> Option<Duration> {
        let text = self.text(entry)?;
        if is_ambiguous_duration(&text) {
            self.ambiguous.push((entry.value.at, AmbiguousAge::new("retention.grace", &text)));
            return Some(NEVER);
        }
        self.read(entry, parse_duration(&text))
    }

    fn keeps(&mut self, node: &Node) -> Vec<KeepRule> {
        let Content::List(items) = &node.content else {
            self.fault(node.at, "`keep` must be a list of items such as `- {where: 'source:firewall', age: 365d}`");
            return Vec::new();
        };
        if items.len() > KEEP_MAX {
            self.fault(node.at, format!("{} rules are more than {KEEP_MAX}", items.len()));
        }
        (1..).zip(items).filter_map(|(n, item)| self.keep(n, item)).collect()
    }

    fn keep(&mut self, n: usize, item: &Node) -> Option<KeepRule> {
        let mut filter = None;
        let mut age_of = None;
        let mut name = format!("keep {n}");
        for part in self.entries(item, "`where` and `age`") {
            let Some(text) = self.text(&part) else { continue };
            match part.key.as_str() {
                "where" => {
                    filter = self.read(&part, filter_of(&text));
                    if vigil_query::parse_stored(&text, Timestamp(0)).is_ok_and(|query| query.filter.tests_site()) {
                        self.warnings.push((part.value.at, format!("`retention`: {SITE_WARNING}")));
                    }
                }
                "age" if is_ambiguous_duration(&text) => {
                    age_of = Some(NEVER);
                    let setting = format!("rule {n} of `retention.keep`");
                    self.ambiguous.push((part.value.at, AmbiguousAge { setting, text }));
                }
                "age" => age_of = self.read(&part, age(&text)),
                "name" => name = text,
                key => self.unknown(&part, key, &KEEP_KEYS),
            }
        }
        if (filter.is_none() || age_of.is_none()) && self.faults.is_empty() {
            self.fault(item.at, "a `keep` rule needs `where` and `age`");
        }
        Some(KeepRule { name, filter: filter?, age: age_of? })
    }

    /// Returns the entries of a map node.
    fn entries(&mut self, node: &Node, expected: &str) -> Vec<Entry> {
        match &node.content {
            Content::Map(entries) => entries.clone(),
            Content::Nothing => Vec::new(),
            _ => {
                self.fault(node.at, format!("expected {expected}"));
                Vec::new()
            }
        }
    }

    fn text(&mut self, entry: &Entry) -> Option<String> {
        match &entry.value.content {
            Content::Scalar(text) => Some(text.trim().to_owned()),
            _ => {
                self.fault(entry.value.at, format!("`{}`: expected a text", entry.key));
                None
            }
        }
    }

    fn read<T>(&mut self, entry: &Entry, read: Result<T, impl std::fmt::Display>) -> Option<T> {
        match read {
            Ok(value) => Some(value),
            Err(why) => {
                self.fault(entry.value.at, format!("`{}`: {why}", entry.key));
                None
            }
        }
    }

    fn unknown(&mut self, entry: &Entry, key: &str, known: &[&str]) {
        let message = format!("unknown `{key}`; there are: {}", known.join(", "));
        self.fault(entry.at, with_hint(message, key, known));
    }
}

fn keys() -> Vec<String> {
    let classes = ClassSet::ALL.without(ClassSet::one(Class::Control)).iter().map(|class| class.to_string());
    classes.chain(["keep", "free_disk", "grace", "dry_run"].map(str::to_owned)).collect()
}

fn age(text: &str) -> Result<Duration, ValueError> {
    let age = parse_duration(text).map_err(ValueError::unparsable)?;
    if !(AGE_MIN..=AGE_MAX).contains(&age) {
        return Err(ValueError::mismatch(text, "between one second and 200 years"));
    }
    Ok(age)
}

fn downsample_interval(text: &str) -> Result<Duration, ValueError> {
    let interval = parse_duration(text).map_err(ValueError::unparsable)?;
    let mut divisors = (1..=60).filter(|minutes| 60 % minutes == 0);
    if !divisors.any(|minutes| interval == Duration::from_secs(minutes * 60)) {
        return Err(ValueError::mismatch(text, "a number of minutes that divides an hour, such as 1m, 5m, 15m or 1h"));
    }
    Ok(interval)
}

fn free(text: &str) -> Result<FreeDisk, ValueError> {
    let Some(percent) = text.strip_suffix('%') else {
        return parse_size(text).map(FreeDisk::Bytes).map_err(ValueError::unparsable);
    };
    let percent = percent.trim().parse().ok().filter(|percent| (1..=PERCENT_MAX).contains(percent));
    percent
        .map(FreeDisk::Percent)
        .ok_or_else(|| ValueError::mismatch(text, format!("a percentage from 1% to {PERCENT_MAX}%")))
}

/// Validates a filter, which must not depend on the current time.
fn filter_of(text: &str) -> Result<String, ValueError> {
    if text.is_empty() || text.len() > FILTER_BYTES_MAX {
        return Err(ValueError::FilterSize { max: FILTER_BYTES_MAX });
    }
    Permission::new(ClassSet::ALL, text, Timestamp(0))
        .map_err(|error| ValueError::InvalidFilter(error.render(text)))?;
    let read = |now| vigil_query::parse_stored(text, Timestamp(now)).ok();
    if read(0) != read(-1) {
        return Err(ValueError::RelativeTime);
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests;
