//! Prometheus's relabelling rules, which rewrite or drop the labels of a target or a series.

mod read;
#[cfg(test)]
mod tests;

use std::borrow::Cow;

use md5::{Digest, Md5};
use vigil_query::logql::Whole;

pub(crate) use self::read::read_rules;
use crate::exposition::TextLabel;

/// Labels with distinct names, in no particular order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Labels<'t>(pub(crate) Vec<TextLabel<'t>>);

impl<'t> Labels<'t> {
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.0.iter().any(|(own, _)| own == name)
    }

    /// A missing label counts as empty.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(own, _)| own == name).map_or("", |(_, value)| value)
    }

    /// An empty value removes the label.
    pub(crate) fn set(&mut self, name: impl Into<Cow<'t, str>>, value: impl Into<Cow<'t, str>>) {
        let name = name.into();
        let value = value.into();
        self.0.retain(|(own, _)| *own != name);
        if !value.is_empty() {
            self.0.push((name, value));
        }
    }

    /// Sets the label unless it has a value.
    pub(crate) fn set_default(&mut self, name: impl Into<Cow<'t, str>>, value: impl Into<Cow<'t, str>>) {
        let name = name.into();
        if self.get(&name).is_empty() {
            self.set(name, value);
        }
    }
}

/// One entry of `relabel_configs` or `metric_relabel_configs`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct RelabelRule {
    action: RelabelAction,
    source_labels: Vec<String>,
    separator: String,
    regex: Whole,
    target_label: String,
    replacement: String,
    /// Positive for [`RelabelAction::HashMod`].
    modulus: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RelabelAction {
    Replace,
    Keep,
    Drop,
    KeepEqual,
    DropEqual,
    HashMod,
    LabelMap,
    LabelDrop,
    LabelKeep,
    Lowercase,
    Uppercase,
}

/// Whether the target or series remains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Keep,
    Drop,
}

/// Applies the rules in order, until one drops the labels.
pub(crate) fn relabel<'t>(rules: &'t [RelabelRule], labels: &mut Labels<'t>) -> Verdict {
    for rule in rules {
        if !rule.keeps(labels) {
            return Verdict::Drop;
        }
        rule.rewrite(labels);
    }
    Verdict::Keep
}

impl RelabelRule {
    /// Returns a text that is equal for equal rules.
    pub(crate) fn describe(&self) -> String {
        let RelabelRule { action, source_labels, separator, regex, target_label, replacement, modulus } = self;
        format!(
            "{action:?} {source_labels:?} {separator:?} {:?} {target_label:?} {replacement:?} {modulus}",
            regex.text()
        )
    }

    fn keeps(&self, labels: &Labels<'_>) -> bool {
        match self.action {
            RelabelAction::Keep => self.matches(&self.source(labels)),
            RelabelAction::Drop => !self.matches(&self.source(labels)),
            RelabelAction::KeepEqual => self.source(labels) == labels.get(&self.target_label),
            RelabelAction::DropEqual => self.source(labels) != labels.get(&self.target_label),
            _ => true,
        }
    }

    fn rewrite<'t>(&'t self, labels: &mut Labels<'t>) {
        let target = self.target_label.as_str();
        match self.action {
            RelabelAction::Keep | RelabelAction::Drop | RelabelAction::KeepEqual | RelabelAction::DropEqual => {}
            RelabelAction::Replace => self.replace(labels),
            RelabelAction::Lowercase => labels.set(target, self.source(labels).to_lowercase()),
            RelabelAction::Uppercase => labels.set(target, self.source(labels).to_uppercase()),
            RelabelAction::HashMod => labels.set(target, (hash(&self.source(labels)) % self.modulus).to_string()),
            RelabelAction::LabelMap => self.map_names(labels),
            RelabelAction::LabelDrop => labels.0.retain(|(name, _)| !self.matches(name)),
            RelabelAction::LabelKeep => labels.0.retain(|(name, _)| self.matches(name)),
        }
    }

    fn source<'l>(&self, labels: &'l Labels<'_>) -> Cow<'l, str> {
        match self.source_labels.as_slice() {
            [name] => Cow::Borrowed(labels.get(name)),
            names => Cow::Owned(names.iter().map(|name| labels.get(name)).collect::<Vec<_>>().join(&self.separator)),
        }
    }

    fn matches(&self, text: &str) -> bool {
        self.regex.pattern().regex().is_match(text)
    }

    fn replace(&self, labels: &mut Labels<'_>) {
        let source = self.source(labels);
        let Some(captures) = self.regex.pattern().regex().captures(&source) else { return };
        let mut name = String::new();
        captures.expand(&self.target_label, &mut name);
        let mut value = String::new();
        captures.expand(&self.replacement, &mut value);
        if !name.is_empty() {
            labels.set(name, value);
        }
    }

    fn map_names(&self, labels: &mut Labels<'_>) {
        // If two names map to the same one, the order of the input must not decide which value it gets.
        labels.0.sort_unstable();
        let mut copies = Vec::new();
        for (name, value) in &labels.0 {
            let Some(captures) = self.regex.pattern().regex().captures(name) else { continue };
            let mut new_name = String::new();
            captures.expand(&self.replacement, &mut new_name);
            if !new_name.is_empty() {
                copies.push((new_name, value.clone()));
            }
        }
        copies.into_iter().for_each(|(name, value)| labels.set(name, value));
    }
}

/// Returns the last eight bytes of the text's MD5, so that targets fall into the same shards as in Prometheus.
fn hash(text: &str) -> u64 {
    Md5::digest(text.as_bytes())[8..].iter().fold(0, |number, byte| (number << 8) | u64::from(*byte))
}
