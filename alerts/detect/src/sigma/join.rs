//! Resolves references between Sigma documents and builds the rules.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Hash;
use vigil_model::tree::{Fault, Place};

use super::budget::weight;
use super::correlation::Correlated;
use super::detection::Detected;
use super::filter::Filtering;
use super::head::Head;
use super::{Body, Document};
use crate::limits::CORRELATION_DEPTH_MAX;
use crate::{Correlation, Match, Rule, RuleKind};

type Refuse<'r> = &'r mut dyn FnMut(&str, Fault);

/// Builds the rules of all documents, in order. Errors are reported with the name of their text. `room` is the number
/// of tests that filters may add.
pub(crate) fn joined(documents: Vec<(String, Document)>, room: usize, refuse: Refuse<'_>) -> Vec<Rule> {
    let mut joining = Joining { room, ..Joining::default() };
    let mut filters = Vec::new();
    for (text, Document { head, body }) in documents {
        match body {
            Body::Filter(filter) => filters.push((text, head, filter)),
            Body::Detection(detected) => joining.add(Part { text, head, kind: Kind::Detection(detected) }, refuse),
            Body::Correlation(parsed) => joining.add(Part { text, head, kind: Kind::Correlation(parsed) }, refuse),
        }
    }
    filters.into_iter().for_each(|(text, head, filter)| joining.narrow(&text, &head, &filter, refuse));
    joining.drop_unfounded(refuse);
    joining.finish()
}

/// Why a filter does not apply to a rule. The message follows the rule's name.
#[derive(Debug, thiserror::Error)]
enum NotFilterable {
    #[error("is a correlation, which has no events of its own")]
    Correlation,
    #[error("has a different `logsource`")]
    OtherSource,
}

/// A document that becomes a rule.
struct Part {
    text: String,
    head: Head,
    kind: Kind,
}

enum Kind {
    Detection(Detected),
    Correlation(Correlated),
}

#[derive(Default)]
struct Joining {
    /// Remaining test budget.
    room: usize,
    parts: Vec<Part>,
    /// Id → index in `parts`.
    ids: BTreeMap<String, usize>,
    /// Name → ids.
    names: BTreeMap<String, Vec<String>>,
}

impl Joining {
    fn add(&mut self, part: Part, refuse: Refuse<'_>) {
        let Some(id) = part.head.id.clone() else {
            let message = "`id` is missing: give the rule a UUID, which permanently identifies its alerts";
            return refuse(&part.text, Fault { at: part.head.at, message: message.to_owned() });
        };
        if let Some(first) = self.ids.get(&id).map(|at| &self.parts[*at]) {
            let message = format!("the id `{id}` is taken by {}:{}", first.text, first.head.at);
            return refuse(&part.text, Fault { at: part.head.id_at, message });
        }
        if let Some(name) = &part.head.name {
            self.names.entry(name.clone()).or_default().push(id.clone());
        }
        self.ids.insert(id, self.parts.len());
        self.parts.push(part);
    }

    /// Resolves an id or name to a rule id.
    fn find(&self, called: &str, at: Place) -> Result<String, Fault> {
        let message = match self.names.get(called).map(Vec::as_slice) {
            _ if self.ids.contains_key(called) => return Ok(called.to_owned()),
            Some([id]) => return Ok(id.clone()),
            Some(_) => format!("several rules are called `{called}`: write an id"),
            None => format!("there is no rule `{called}`"),
        };
        Err(Fault { at, message })
    }

    /// Adds a filter to its rules. It is not applied to a rule of another source, whose events it does not describe.
    fn narrow(&mut self, text: &str, head: &Head, filter: &Filtering, refuse: Refuse<'_>) {
        let copies = match &filter.rules {
            Some(rules) => rules.len(),
            None => self.parts.iter().filter(|part| part.takes(filter)).count(),
        };
        let Some(room) = self.room.checked_sub(copies.saturating_mul(weight(&filter.filter))) else {
            let message = format!("filter `{}` is not applied: {copies} rules with it have too many tests", head.title);
            return refuse(text, Fault { at: head.at, message });
        };
        self.room = room;
        let Some(rules) = &filter.rules else {
            self.parts.iter_mut().for_each(|part| drop(part.narrow(filter)));
            return;
        };
        for (called, at) in rules {
            let applied = self.find(called, *at).and_then(|id| {
                let part = &mut self.parts[self.ids[&id]];
                part.narrow(filter).map_err(|why| Fault { at: *at, message: format!("`{called}` {why}") })
            });
            if let Err(Fault { at, message }) = applied {
                refuse(text, Fault { at, message: format!("filter `{}` is not applied: {message}", head.title) });
            }
        }
    }

    /// Rejects correlations that depend on missing rules, on themselves or on too long a chain of others.
    fn drop_unfounded(&mut self, refuse: Refuse<'_>) {
        let mut founded: BTreeSet<String> = BTreeSet::new();
        for _ in 0..=CORRELATION_DEPTH_MAX {
            let mut level = Vec::new();
            for (id, at) in self.ids.iter().filter(|(id, _)| !founded.contains(*id)) {
                let stands = match &self.parts[*at].kind {
                    Kind::Detection(_) => true,
                    Kind::Correlation(parsed) => parsed
                        .rules
                        .iter()
                        .all(|(called, at)| self.find(called, *at).is_ok_and(|rule| founded.contains(&rule))),
                };
                if stands {
                    level.push(id.clone());
                }
            }
            if level.is_empty() {
                break;
            }
            founded.extend(level);
        }
        for part in &self.parts {
            if let Kind::Correlation(parsed) = &part.kind
                && !founded.contains(part.id())
            {
                let missing = parsed.rules.iter().find_map(|(called, at)| self.find(called, *at).err());
                let message =
                    format!("its rules were rejected, depend on this one, or nest deeper than {CORRELATION_DEPTH_MAX}");
                refuse(&part.text, missing.unwrap_or(Fault { at: part.head.at, message }));
            }
        }
        self.parts.retain(|part| founded.contains(part.id()));
    }

    fn finish(self) -> Vec<Rule> {
        let quiet = self.quiet();
        let resolve = |called: &str| match self.names.get(called).map(Vec::as_slice) {
            Some([id]) if !self.ids.contains_key(called) => id.clone(),
            _ => called.to_owned(),
        };
        self.parts.into_iter().map(|part| part.finish(&quiet, &resolve)).collect()
    }

    /// Returns the rules that only feed correlations.
    fn quiet(&self) -> BTreeSet<String> {
        let mut quiet = BTreeSet::new();
        let mut loud = BTreeSet::new();
        for part in &self.parts {
            if let Kind::Correlation(parsed) = &part.kind {
                let rules = parsed.rules.iter().filter_map(|(called, at)| self.find(called, *at).ok());
                if parsed.generate { loud.extend(rules) } else { quiet.extend(rules) }
            }
        }
        quiet.difference(&loud).cloned().collect()
    }
}

impl Part {
    fn id(&self) -> &str {
        self.head.id.as_deref().expect("no part without an id was added")
    }

    /// Whether the filter's source covers this rule.
    fn takes(&self, filter: &Filtering) -> bool {
        matches!(&self.kind, Kind::Detection(detected) if filter.source.takes(&detected.source))
    }

    fn narrow(&mut self, filter: &Filtering) -> Result<(), NotFilterable> {
        match &mut self.kind {
            Kind::Correlation(_) => Err(NotFilterable::Correlation),
            Kind::Detection(detected) if !filter.source.takes(&detected.source) => Err(NotFilterable::OtherSource),
            Kind::Detection(detected) => {
                let own = std::mem::replace(&mut detected.filter, vigil_query::Filter::All);
                detected.filter = own.and(filter.filter.clone());
                Ok(())
            }
        }
    }

    fn finish(self, quiet: &BTreeSet<String>, resolve: &dyn Fn(&str) -> String) -> Rule {
        let alone = !quiet.contains(self.id());
        let (kind, canonical) = match self.kind {
            Kind::Detection(Detected { source, filter }) => {
                // The filter is hashed in its query syntax, which is stable across releases.
                let canonical = format!("{source:?} {filter}");
                (RuleKind::Match(Match { source, filter, alone }), canonical)
            }
            Kind::Correlation(parsed) => {
                let correlation = parsed.finish(resolve);
                let canonical = format!("{correlation:?}");
                (RuleKind::Correlation(correlation), canonical)
            }
        };
        let Head { id, name, title, description, runbook, severity, confidence, tags, .. } = self.head;
        let id = id.expect("no part without an id was added");
        Rule { id, name, title, description, runbook, severity, confidence, tags, version: version(&canonical), kind }
    }
}

impl Correlated {
    fn finish(self, resolve: &dyn Fn(&str) -> String) -> Correlation {
        let of_rules = |fields: BTreeMap<String, String>| {
            fields.into_iter().map(|(called, field)| (resolve(&called), field)).collect()
        };
        Correlation {
            rules: self.rules.iter().map(|(called, _)| resolve(called)).collect(),
            test: self.test,
            group_by: self.group_by,
            aliases: self.aliases.into_iter().map(|(alias, fields)| (alias, of_rules(fields))).collect(),
            span: self.span,
        }
    }
}

/// Hashes everything that affects what a rule matches.
fn version(canonical: &str) -> [u8; 8] {
    let hash = Hash::of("vigil rule version v1", canonical.as_bytes());
    std::array::from_fn(|place| hash.0[place])
}
