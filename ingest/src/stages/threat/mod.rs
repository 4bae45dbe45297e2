//! The `threat` stage: matches event values against lists of malicious addresses, domains, hashes and URLs.
//!
//! A list is text (one indicator per line, `#` for comments, or the columns of a table), a STIX 2.1 bundle or MISP JSON.
//! A network matches its addresses, a domain matches its subdomains, and a URL's host is checked too. Values on an
//! `allow` list are never reported. A STIX indicator applies to events before its `valid_until`.
//!
//! Matches are reported in list fields: `threat.indicator.matched` (the values as they appear in the event),
//! `threat.indicator.type` (ECS type names) and `threat.indicator.list`.
//!
//! At most 16 values are reported. Defanged forms (`hxxp`, `bad[.]example`) are understood, and hashes are also found
//! in Sysmon's `Hashes`. Of a STIX indicator, only the latest version counts, and none once it is revoked. MISP
//! attributes that are deleted, only proposed or have `to_ids: false` are skipped.

pub(crate) mod documents;
mod indicator;
mod lines;
pub(crate) mod list;
mod settings;
mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_model::tree::Node;
use vigil_model::{List, Timestamp, Value};

use self::indicator::Observable;
use self::list::ThreatList;
use crate::limits::INDICATORS_MATCHED_MAX;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "threat", make };

/// Fields checked by default.
const FIELDS: [&str; 18] = [
    "source.ip",
    "destination.ip",
    "client.ip",
    "server.ip",
    "source.domain",
    "destination.domain",
    "dns.question.name",
    "url.original",
    "url.full",
    "url.domain",
    "file.hash.md5",
    "file.hash.sha1",
    "file.hash.sha256",
    "process.hash.md5",
    "process.hash.sha1",
    "process.hash.sha256",
    "Hashes",
    "DestinationIp",
];
/// Maximum number of list items, or of hashes in one string, that are checked.
const PARTS_MAX: usize = 256;

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let faults = making.faults.len();
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let lists = options.node("lists");
    if lists.is_none() {
        let at = options.at();
        options.fault(at, "`lists` is missing: files of indicators, such as `[{name: bad, file: bad.txt}]`");
    }
    let allow = options.node("allow");
    let fields: Vec<String> = options.texts("fields").into_iter().map(|(_, name)| name.to_owned()).collect();
    options.finish();
    let fields = if fields.is_empty() { FIELDS.map(str::to_owned).to_vec() } else { fields };
    let bad = settings::lists(lists?, "lists", making);
    let good = allow.map(|allow| settings::lists(allow, "allow", making)).unwrap_or_default();
    (making.faults.len() == faults).then(|| Box::new(Threat { fields, bad, good }) as Box<dyn Stage>)
}

struct Threat {
    fields: Vec<String>,
    bad: Vec<Arc<ThreatList>>,
    good: Vec<Arc<ThreatList>>,
}

/// The matches in one event.
struct Found {
    /// The time of the event.
    at: Timestamp,
    /// Matched values and their types.
    matched: Vec<(String, &'static str)>,
    /// The indexes of the lists.
    lists: BTreeSet<usize>,
}

impl Stage for Threat {
    fn holds_tables(&self) -> bool {
        true
    }

    fn threat_lists(&self) -> Vec<Arc<ThreatList>> {
        self.bad.iter().chain(&self.good).cloned().collect()
    }

    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        let mut found = Found { at: event.time.min(event.now), matched: Vec::new(), lists: BTreeSet::new() };
        for value in self.fields.iter().filter_map(|name| event.fields.get(name)) {
            self.scan(value, &mut found);
        }
        if !found.matched.is_empty() {
            self.annotate(&found, event);
        }
        StageOutcome::Keep
    }
}

impl Threat {
    fn scan(&self, value: Value<'_>, found: &mut Found) {
        match value {
            Value::Str(text) => self.scan_text(text, found),
            Value::List(list) => list
                .iter()
                .take(PARTS_MAX)
                .filter_map(|item| item.as_str())
                .for_each(|text| self.scan_text(text, found)),
            _ => {}
        }
    }

    fn scan_text(&self, text: &str, found: &mut Found) {
        if let Some(seen) = Observable::read(text) {
            self.compare(text, &seen, found);
        } else if text.contains('=') {
            // Sysmon puts several hashes in one string: `MD5=…,SHA256=…`.
            let hashes = text.split(',').take(PARTS_MAX).filter_map(|part| part.split_once('='));
            for (_, part) in hashes {
                if let Some(seen @ Observable::Hash(_)) = Observable::read(part) {
                    self.compare(part, &seen, found);
                }
            }
        }
    }

    fn compare(&self, text: &str, seen: &Observable, found: &mut Found) {
        let has = |list: &Arc<ThreatList>| list.has(seen, found.at);
        let lists: Vec<usize> = (0..self.bad.len()).filter(|index| has(&self.bad[*index])).collect();
        if lists.is_empty() || self.good.iter().any(has) || found.matched.len() >= INDICATORS_MATCHED_MAX {
            return;
        }
        found.lists.extend(lists);
        if !found.matched.iter().any(|(known, _)| known == text) {
            found.matched.push((text.to_owned(), seen.name()));
        }
    }

    fn annotate(&self, found: &Found, event: &mut Event<'_>) {
        let mut kinds: Vec<&str> = found.matched.iter().map(|(_, kind)| *kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        put(event, "threat.indicator.matched", found.matched.iter().map(|(text, _)| text.as_str()));
        put(event, "threat.indicator.type", kinds.into_iter());
        put(event, "threat.indicator.list", found.lists.iter().map(|index| self.bad[*index].name.as_str()));
    }
}

fn put<'v>(event: &mut Event<'_>, name: &str, texts: impl Iterator<Item = &'v str>) {
    let mut items = Vec::new();
    texts.for_each(|text| Value::Str(text).encode(&mut items));
    event.put(name, Value::List(List::from_encoded(&items)));
}
