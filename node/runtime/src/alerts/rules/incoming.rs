//! Validates submitted rule texts and converts them into document edits or faults.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_backend::{RuleFault, RuleOutcome, RuleStored, RuleText, RulesStored};
use vigil_crdt::control::{Choice, is_document};
use vigil_crdt_automerge::EditError;
use vigil_detect::{Heading, MetricOutline, Refused};
use vigil_model::Hash;
use vigil_model::tree::Place;
use vigil_respond::alerts::truncated;

use super::filing::{Filed, Filing, Splitting};
use super::reading::read_rules;
use super::snapshot::{Entry, RulesSnapshot};
use crate::alerts::rules::faults;
use crate::base::limits::RULE_FAULT_NAME_BYTES_MAX;
use crate::node::documents::{History, Revision};

/// The valid texts of a request, and the faults of the others.
pub(super) struct Accepted {
    pub(super) texts: Vec<ValidText>,
    pub(super) response: RulesStored,
}

/// A text that may be stored as the document `id`.
pub(super) struct ValidText {
    pub(super) id: String,
    pub(super) text: RuleText,
}

/// What must be written to store valid texts.
#[derive(Default)]
pub(super) struct Edits {
    pub(super) revisions: Vec<Revision>,
    /// The resulting version of each text.
    pub(super) choices: Vec<Choice>,
}

/// Why a text cannot be stored although its rules are valid.
#[derive(Debug, thiserror::Error)]
enum Unstorable {
    #[error("`id` is missing: it identifies the rule permanently")]
    NoId,
    #[error("the id `{0}` is invalid: at most 128 ASCII letters, digits, `-`, `_` or `.`")]
    InvalidId(String),
    #[error("another of these texts has the id `{0}`")]
    RepeatedId(String),
    #[error("the rule `{rule}` is stored in `{holder}` already: take it out of one of the texts")]
    StoredElsewhere { rule: String, holder: String },
    #[error("`{0}` in `base` is not a version")]
    InvalidBase(String),
    #[error(transparent)]
    Edit(#[from] EditError),
}

/// Parses the texts and checks them against each other and the stored rules.
pub(super) fn accept(snapshot: &RulesSnapshot, texts: &[RuleText], splitting: Splitting) -> Accepted {
    let texts: Vec<RuleText> = texts.iter().enumerate().map(|(at, text)| named(at, text)).collect();
    let mut filing = Filing::new(snapshot, splitting);
    let mut documents: Vec<(RuleText, Heading)> = Vec::new();
    let mut warnings = Vec::new();
    for text in &texts {
        let heading = Heading::of(&text.text);
        let Filed { texts: parts, warning } = filing.file(text, &heading);
        warnings.extend(warning.map(|warning| fault(text, warning)));
        for part in parts {
            let heading = if part == text.text { heading.clone() } else { Heading::of(&part) };
            documents.push((RuleText { name: text.name.clone(), text: part, base: text.base.clone() }, heading));
        }
    }
    let coming: BTreeSet<&str> = documents.iter().filter_map(|(_, heading)| heading.id.as_deref()).collect();
    let others = snapshot.entries.iter().filter(|(id, _)| !coming.contains(id.as_str()));
    let others: Vec<(&String, &Arc<Entry>)> = others.collect();

    let mut accepted = Accepted { texts: Vec::new(), response: validate(&others, snapshot.active.load, &texts) };
    let refused: BTreeSet<String> = accepted.response.refused.iter().map(|fault| fault.name.clone()).collect();
    accepted.response.warnings.extend(warnings.into_iter().filter(|warning| !refused.contains(&warning.name)));
    let holders = holders(&others);
    let mut taken = BTreeSet::new();
    for (text, heading) in documents.into_iter().filter(|(text, _)| !refused.contains(&text.name)) {
        match document_id(&heading, &holders, &mut taken) {
            Ok(id) => accepted.texts.push(ValidText { id, text }),
            Err(why) => accepted.response.refused.push(fault(&text, why.to_string())),
        }
    }
    accepted
}

/// Returns the id of each text, with the versions that its author has seen.
pub(super) fn bases(texts: &[ValidText]) -> Vec<(&str, Option<&[String]>)> {
    texts.iter().map(|text| (text.id.as_str(), text.text.base.as_deref())).collect()
}

/// Leaves out the metric rules, for a caller who has not shown that they may know the names of metrics.
pub(super) fn about_events(texts: &[ValidText]) -> Vec<RuleText> {
    texts.iter().map(|valid| &valid.text).filter(|text| MetricOutline::of(&text.text).is_none()).cloned().collect()
}

/// Returns an error of a whole text.
pub(super) fn fault(text: &RuleText, message: String) -> RuleFault {
    RuleFault { name: text.name.clone(), line: 1, column: 1, field: String::new(), message }
}

/// Maps each rule id to the document that contains it.
fn holders<'p>(others: &[(&'p String, &'p Arc<Entry>)]) -> BTreeMap<&'p str, &'p str> {
    let held = others.iter().filter(|(_, entry)| entry.latest_texts().next().is_some());
    held.flat_map(|(id, entry)| entry.heading.ids.iter().map(|rule| (rule.as_str(), id.as_str()))).collect()
}

/// Names an unnamed text by its position.
fn named(at: usize, text: &RuleText) -> RuleText {
    let given = truncated(&text.name, RULE_FAULT_NAME_BYTES_MAX);
    let name = if given.is_empty() { format!("rule {}", at + 1) } else { given.to_owned() };
    RuleText { name, ..text.clone() }
}

/// Returns the errors and warnings for the texts. They are first parsed alone; the stored rules are added if that
/// fails, because a correlation may refer to them.
fn validate(others: &[(&String, &Arc<Entry>)], active_load: f64, texts: &[RuleText]) -> RulesStored {
    let new = || texts.iter().map(|text| (text.name.as_str(), text.text.as_str()));
    let mut read = read_rules(new());
    if active_load + read.load > 1.0 {
        // The active rules come first, so that a new one is refused instead of displacing them.
        drop(read);
        let active = others.iter().filter_map(|(_, entry)| Some(("", entry.active_text()?)));
        read = read_rules(active.chain(new()));
    } else if !read.refused.is_empty() {
        drop(read);
        let stored = others.iter().flat_map(|(_, entry)| entry.latest_texts());
        read = read_rules(new().chain(stored.map(|text| ("", text))));
    }
    if read.load > 1.0
        && let Some(last) = texts.last()
        && read.refused.is_empty()
    {
        let message = "with these, the regular expressions of all rules would be too large".to_owned();
        let at = Place { line: 1, column: 1 };
        read.refused.push(Refused { text: last.name.clone(), at, message });
    }
    RulesStored {
        stored: Vec::new(),
        refused: faults::of_texts(texts, &read.refused),
        warnings: faults::of_texts(texts, &read.warnings),
    }
}

/// Returns the id under which a text is stored, and adds it to those `taken` by this request.
fn document_id(
    heading: &Heading,
    holders: &BTreeMap<&str, &str>,
    taken: &mut BTreeSet<String>,
) -> Result<String, Unstorable> {
    let id = heading.id.clone().ok_or(Unstorable::NoId)?;
    if !is_document(&id) {
        return Err(Unstorable::InvalidId(id));
    }
    if !taken.insert(id.clone()) {
        return Err(Unstorable::RepeatedId(id));
    }
    // Of two rules with the same id, only the first one parsed would be active.
    match heading.ids.iter().find_map(|rule| holders.get_key_value(rule.as_str())) {
        Some((rule, holder)) => Err(Unstorable::StoredElsewhere { rule: (*rule).into(), holder: (*holder).into() }),
        None => Ok(id),
    }
}

/// Turns each text into an edit of its history, and adds the outcome to `response`. A text without a history is new.
///
/// Unlike the document routes, this accepts an outdated `base`: the edit is then concurrent with the newer ones.
pub(super) fn revise(texts: Vec<ValidText>, histories: Vec<History>, response: &mut RulesStored) -> Edits {
    let mut edits = Edits::default();
    let mut histories = histories.into_iter();
    for ValidText { id, text } in texts {
        let history = histories.next().unwrap_or_default();
        let revised = seen(&history, text.base.as_deref()).and_then(|seen| Ok(history.revise(&id, &seen, &text.text)?));
        let (version, revision) = match revised {
            Ok(revised) => revised,
            Err(why) => {
                response.refused.push(fault(&text, why.to_string()));
                continue;
            }
        };
        let outcome = match revision {
            None => RuleOutcome::Unchanged,
            Some(_) if history.document.versions().is_empty() => RuleOutcome::New,
            Some(_) => RuleOutcome::Edited,
        };
        response.stored.push(RuleStored { id: id.clone(), name: text.name, version: version.to_hex(), outcome });
        edits.choices.push(Choice { document: id, version: Some(version) });
        edits.revisions.extend(revision);
    }
    edits
}

/// Returns the versions that an edit is based on; all latest versions unless `base` is given.
fn seen(history: &History, base: Option<&[String]>) -> Result<Vec<Hash>, Unstorable> {
    let Some(base) = base else { return Ok(history.document.heads().to_vec()) };
    base.iter().map(|text| Hash::from_hex(text).ok_or_else(|| Unstorable::InvalidBase(text.clone()))).collect()
}

#[cfg(test)]
mod tests {
    use vigil_documents::kinds::rules::KIND;

    use super::*;
    use crate::node::documents::Latest;

    const BASE: &str = "id: tries\ndetection: {s: {a: 1}, condition: s}\n";
    const CHAIN: &str =
        "id: chain\ncorrelation: {type: event_count, rules: [tries], timespan: 5m, condition: {gte: 3}}\n";

    fn text(text: &str) -> RuleText {
        RuleText { name: String::new(), text: text.to_owned(), base: None }
    }

    /// Returns the snapshot after storing these texts.
    fn stored(texts: &[&str]) -> RulesSnapshot {
        let texts: Vec<RuleText> = texts.iter().map(|one| text(one)).collect();
        let accepted = accept(&RulesSnapshot::default(), &texts, Splitting::Never);
        assert_eq!(accepted.response.refused, []);
        let latest = |ValidText { id, text }| (id, Arc::new(Latest::of_text(&KIND, &text.text)));
        RulesSnapshot::default().next(Arc::new(accepted.texts.into_iter().map(latest).collect()))
    }

    #[test]
    fn no_text_takes_over_the_rule_of_another() {
        let refused = |snapshot: &RulesSnapshot, new: &str| {
            let response = accept(snapshot, &[text(new)], Splitting::Never).response;
            response.refused.into_iter().map(|fault| fault.message).collect::<Vec<_>>()
        };
        let both = format!("{CHAIN}---\n{BASE}");
        let snapshot = stored(&[BASE]);
        assert_eq!(refused(&snapshot, CHAIN), Vec::<String>::new());
        let message =
            |holder| format!("the rule `tries` is stored in `{holder}` already: take it out of one of the texts");
        assert_eq!(refused(&snapshot, &both), [message("tries")]);
        let snapshot = stored(&[&both]);
        assert_eq!(refused(&snapshot, BASE), [message("chain")]);
        assert_eq!(refused(&snapshot, &both), Vec::<String>::new());
    }
}
