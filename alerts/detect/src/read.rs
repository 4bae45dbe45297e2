//! Parses texts into rules. An invalid rule is reported with its position and does not stop the others.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::limits::DOCUMENT_BYTES_MAX;
use vigil_model::tree::{Fault, Node, Place};
use vigil_yaml::limits::FAULTS_MAX;

use crate::confidence::{Confidence, ConfidenceError};
use crate::limits::{METRIC_FILES_BYTES_MAX, RULES_TESTS_MAX};
use crate::sigma::{Document, joined, tests};
use crate::{MetricFile, Rule, RuleKind, metric_file, window};

/// Maximum size of a rule text. A text too long for one control record is stored in several.
pub const RULE_TEXT_BYTES_MAX: usize = 8 * DOCUMENT_BYTES_MAX;

/// Parses texts of one or more documents each, then resolves references: a correlation may name a rule in another text.
#[derive(Default)]
pub struct RuleReader {
    /// Total number of tests in the rules so far.
    tests: usize,
    documents: Vec<(String, Document)>,
    /// Rules in Vigil's native format, which need no resolution.
    own: Vec<(String, Place, Rule)>,
    metric_files: Vec<MetricFile>,
    metric_files_bytes: usize,
    refused: Vec<Refused>,
    /// Number of errors in each text.
    faults: BTreeMap<String, usize>,
    warnings: Vec<Refused>,
}

/// A rejected rule, or a filter that was not applied.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}:{at}: {message}")]
pub struct Refused {
    /// The name of the text, such as the path of a file.
    pub text: String,
    /// The position in the text.
    pub at: Place,
    /// What is wrong, and what to do.
    pub message: String,
}

impl RuleReader {
    /// Parses one text. `name` identifies it in errors.
    pub fn read(&mut self, name: &str, text: &str) {
        let (documents, faults) = documents(text);
        if documents.iter().any(|document| metric_file::rules_of(document).is_some()) {
            return self.read_metric_file(name, &documents, faults);
        }
        for (n, document) in documents.iter().enumerate() {
            let end = documents.get(n + 1).map(|next| next.at);
            // A malformed document may be missing a part, such as a rule's exceptions.
            if faults.iter().any(|fault| document.at <= fault.at && end.is_none_or(|end| fault.at < end)) {
                continue;
            }
            match window::is_own(document) {
                true => self.read_own(name, document),
                false => match Document::of(document) {
                    Ok(read) if self.has_room(name, document.at, read.tests()) => {
                        self.documents.push((name.to_owned(), read));
                        self.warnings.extend(ignored_confidence(document).map(|fault| refused(name, fault)));
                    }
                    Ok(_) => {}
                    Err(fault) => self.refuse(name, fault),
                },
            }
        }
        faults.into_iter().for_each(|fault| self.refuse(name, fault));
    }

    fn read_metric_file(&mut self, name: &str, documents: &[Node], mut faults: Vec<Fault>) {
        let mut file = MetricFile { name: name.to_owned(), documents: Vec::new() };
        for document in documents {
            if let Some(rules) = metric_file::rules_of(document) {
                file.documents.push(rules.clone());
            } else {
                let message = "a file with metric rules can hold nothing else: move this to another file".to_owned();
                faults.push(Fault { at: document.at, message });
            }
        }
        let bytes = self.metric_files_bytes + file.documents.iter().map(vigil_yaml::memory_of).sum::<usize>();
        if bytes > METRIC_FILES_BYTES_MAX {
            let message = "all files of metric rules together would be too large: remove one first".to_owned();
            faults.push(Fault { at: Place { line: 1, column: 1 }, message });
        }
        if faults.is_empty() {
            self.metric_files_bytes = bytes;
            self.metric_files.push(file);
        }
        faults.into_iter().for_each(|fault| self.refuse(name, fault));
    }

    /// Takes the texts in Prometheus's format, which [`RuleReader::finish`] would otherwise reject.
    pub fn take_metric_files(&mut self) -> Vec<MetricFile> {
        std::mem::take(&mut self.metric_files)
    }

    fn read_own(&mut self, name: &str, document: &Node) {
        match window::read(document) {
            Ok(own) => {
                let RuleKind::Window(window) = &own.rule.kind else { return };
                if self.has_room(name, document.at, tests(&window.filter)) {
                    self.own.push((name.to_owned(), document.at, own.rule));
                    self.warnings.extend(own.warnings.into_iter().map(|fault| refused(name, fault)));
                }
            }
            Err(faults) => faults.into_iter().for_each(|fault| self.refuse(name, fault)),
        }
    }

    /// Reserves capacity for a rule with this many tests. Rejects the rule and returns `false` if it does not fit.
    fn has_room(&mut self, name: &str, at: Place, tests: usize) -> bool {
        let fits = self.tests + tests <= RULES_TESTS_MAX;
        if fits {
            self.tests += tests;
        } else {
            let message =
                format!("all rules together would have more than {RULES_TESTS_MAX} tests: remove a rule first");
            self.refuse(name, Fault { at, message });
        }
        fits
    }

    /// Returns the name of the text that each rule so far is in, by its id.
    pub fn texts_by_rule(&self) -> BTreeMap<String, String> {
        let of_sigma = self.documents.iter().filter_map(|(text, document)| Some((document.id()?, text)));
        let own = self.own.iter().map(|(text, _, rule)| (rule.id.as_str(), text));
        // Of several rules with one id, the first is used.
        of_sigma.chain(own).rev().map(|(id, text)| (id.to_owned(), text.clone())).collect()
    }

    /// Returns the warnings so far: constructs that are valid but may be unintended.
    pub fn warnings(&self) -> &[Refused] {
        &self.warnings
    }

    /// Returns the rules (Sigma rules first, each kind in input order) and the rejections.
    pub fn finish(mut self) -> (Vec<Rule>, Vec<Refused>) {
        for file in self.take_metric_files() {
            let message = "these are metric rules, which do not read events: try an expression with `vigil promql`";
            self.refuse(&file.name, Fault { at: Place { line: 1, column: 1 }, message: message.to_owned() });
        }
        let documents = std::mem::take(&mut self.documents);
        let mut rules = joined(documents, RULES_TESTS_MAX - self.tests, &mut |name, fault| self.refuse(name, fault));
        let mut ids: BTreeSet<String> = rules.iter().map(|rule| rule.id.clone()).collect();
        for (name, at, rule) in std::mem::take(&mut self.own) {
            if ids.insert(rule.id.clone()) {
                rules.push(rule);
            } else {
                self.refuse(&name, Fault { at, message: format!("another rule has the id `{}`", rule.id) });
            }
        }
        (rules, self.refused)
    }

    fn refuse(&mut self, name: &str, fault: Fault) {
        let count = self.faults.entry(name.to_owned()).or_default();
        *count += 1;
        // Each text keeps its first error, so that it never passes for valid.
        if *count == 1 || (*count <= FAULTS_MAX && self.refused.len() < FAULTS_MAX * FAULTS_MAX) {
            self.refused.push(refused(name, fault));
        }
    }
}

/// Parses a text into documents and errors. A text over the size limit is not parsed.
pub(crate) fn documents(text: &str) -> (Vec<Node>, Vec<Fault>) {
    if text.len() > RULE_TEXT_BYTES_MAX {
        let message = format!("longer than {} KiB: split it into several files", RULE_TEXT_BYTES_MAX / 1024);
        return (Vec::new(), vec![Fault { at: Place { line: 1, column: 1 }, message }]);
    }
    let (documents, faults) = vigil_yaml::read_all(text);
    // Prometheus's files often share labels through anchors, which no other rule may have.
    if !faults.is_empty()
        && let (Some(document), faults) = vigil_yaml::read_with_aliases(text)
        && metric_file::rules_of(&document).is_some()
    {
        return (vec![document], faults);
    }
    (documents, faults)
}

/// Sigma allows custom keys of any form, so a `confidence` that Vigil cannot read is no error.
fn ignored_confidence(document: &Node) -> Option<Fault> {
    let node = crate::heading::member(document, "confidence")?;
    let is_valid = crate::heading::scalar(node).is_some_and(|text| text.parse::<Confidence>().is_ok());
    (!is_valid).then(|| Fault { at: node.at, message: format!("`confidence` is ignored: {ConfidenceError}") })
}

fn refused(name: &str, fault: Fault) -> Refused {
    Refused { text: name.to_owned(), at: fault.at, message: fault.message }
}

/// Parses one self-contained text. Returns its rules and the rejections.
pub fn read(name: &str, text: &str) -> (Vec<Rule>, Vec<Refused>) {
    let mut reader = RuleReader::default();
    reader.read(name, text);
    reader.finish()
}
