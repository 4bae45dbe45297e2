//! Recognises Prometheus's rule files. They are stored like other rules, but read and run by `vigil_metrics`.

use std::collections::BTreeSet;

use vigil_model::tree::{Content, Node, Place};

use crate::heading::{group_names, items_at, member, text_at};
use crate::read::documents;

/// Characters of a group's name in an id.
const NAME_CHARACTERS_MAX: usize = 100;

/// A text in Prometheus's format whose YAML is valid.
#[derive(Clone, Debug)]
pub struct MetricFile {
    /// The name of the text, such as the path of a file.
    pub name: String,
    /// The maps that have the key `groups`.
    pub documents: Vec<Node>,
}

impl MetricFile {
    /// Whether a text of rules has a document in Prometheus's format.
    pub fn occurs_in(text: &str) -> bool {
        let (documents, _) = documents(text);
        documents.iter().any(|document| rules_of(document).is_some())
    }
}

/// What tells a file of metric rules from others, and shows that it is a new version of one.
pub struct MetricOutline {
    /// Whether the file says what its id is.
    pub has_id: bool,
    groups: BTreeSet<String>,
    /// The name and the expression of each.
    rules: BTreeSet<(String, String)>,
    /// Where the first key `groups` is.
    groups_at: Place,
}

impl MetricOutline {
    /// It keeps a group from replacing a rule for events that has its name.
    pub const ID_PREFIX: &str = "metrics.";

    /// Returns `None` unless the text is in Prometheus's format.
    pub fn of(text: &str) -> Option<MetricOutline> {
        // This spares parsing thousands of Sigma rules again.
        let (documents, _) = text.contains("groups").then(|| documents(text))?;
        let files: Vec<&Node> = documents.iter().filter_map(rules_of).collect();
        let Content::Map(entries) = &files.first()?.content else { return None };
        let rules = files.iter().flat_map(|file| items_at(file, "groups")).flat_map(|group| items_at(group, "rules"));
        let rule = |rule| {
            let name = text_at(rule, "alert").or(text_at(rule, "record"))?;
            Some((name.to_owned(), text_at(rule, "expr")?.to_owned()))
        };
        Some(MetricOutline {
            has_id: entries.iter().any(|entry| entry.key == "id"),
            groups: files.iter().flat_map(|file| group_names(file)).map(str::to_owned).collect(),
            rules: rules.filter_map(rule).collect(),
            groups_at: entries.iter().find(|entry| entry.key == "groups")?.at,
        })
    }

    /// Returns the rules of `earlier` of which this file has neither the name nor the expression.
    pub fn dropped_from<'e>(&self, earlier: &'e MetricOutline) -> Vec<&'e str> {
        let (names, expressions): (BTreeSet<_>, BTreeSet<_>) =
            self.rules.iter().map(|(name, expr)| (name, expr)).unzip();
        let dropped = earlier.rules.iter().filter(|(name, expr)| !names.contains(name) && !expressions.contains(expr));
        dropped.map(|(name, _)| name.as_str()).collect()
    }

    /// Returns how much of `earlier` this file has; `None` if it is no version of it. A version shares a group, and
    /// keeps most of the rules or only removes some.
    pub fn likeness(&self, earlier: &MetricOutline) -> Option<(bool, usize)> {
        self.groups.intersection(&earlier.groups).next()?;
        let kept = self.count_kept(earlier);
        let is_version = 2 * kept > earlier.rules.len() || earlier.rules.is_empty() || self.only_removes_from(earlier);
        is_version.then(|| (self.rules == earlier.rules, kept + self.rules.intersection(&earlier.rules).count()))
    }

    /// Rules of one name that select other label values, such as those of two environments, are different rules.
    fn count_kept(&self, earlier: &MetricOutline) -> usize {
        let (subjects, expressions): (BTreeSet<_>, BTreeSet<_>) =
            self.rules.iter().map(|(name, expr)| ((name, quoted_texts(expr)), expr)).unzip();
        let rules = earlier.rules.iter();
        rules
            .filter(|(name, expr)| expressions.contains(expr) || subjects.contains(&(name, quoted_texts(expr))))
            .count()
    }

    fn only_removes_from(&self, earlier: &MetricOutline) -> bool {
        !self.rules.is_empty() && self.rules.is_subset(&earlier.rules)
    }

    /// Returns the ids to try if the usual one is taken. They add the name of a rule.
    pub fn other_ids(&self, usual: &str) -> impl Iterator<Item = String> + use<> {
        let name = self.rules.first().map_or("rules", |(name, _)| name);
        let id = as_id(&format!("{usual}.{name}"));
        std::iter::once(id.clone()).chain((2..).map(move |number: u32| format!("{id}-{number}")))
    }

    /// Returns the text of this outline with the key `id`, and otherwise as it was written.
    pub fn with_id(&self, text: &str, id: &str) -> String {
        let text = text.trim_start_matches('\u{feff}');
        let Place { line, column } = self.groups_at;
        let lines_before: usize = text.split_inclusive('\n').take(line - 1).map(str::len).sum();
        let in_line: usize = text[lines_before..].chars().take(column - 1).map(char::len_utf8).sum();
        let (before, after) = text.split_at(lines_before + in_line);
        let as_block = format!("{before}id: {id}\n{}{after}", " ".repeat(column - 1));
        let (_, faults) = documents(&as_block);
        if faults.is_empty() { as_block } else { format!("{before}\"id\": \"{id}\", {after}") }
    }
}

/// Returns the map with the key `groups`: the document itself, or the `spec` of Kubernetes's `PrometheusRule`.
pub(crate) fn rules_of(document: &Node) -> Option<&Node> {
    let candidates = [Some(document), member(document, "spec")];
    candidates.into_iter().flatten().find(|node| member(node, "groups").is_some())
}

fn quoted_texts(expr: &str) -> BTreeSet<&str> {
    expr.split(['"', '\'', '`']).skip(1).step_by(2).collect()
}

fn as_id(name: &str) -> String {
    let allowed = |letter: char| if letter.is_ascii_alphanumeric() || "_.".contains(letter) { letter } else { '-' };
    name.chars().take(NAME_CHARACTERS_MAX).map(allowed).collect()
}

pub(crate) fn id_of_group(name: &str) -> String {
    let id = format!("{}{}", MetricOutline::ID_PREFIX, as_id(name));
    if name.is_ascii() && name.len() <= NAME_CHARACTERS_MAX {
        return id;
    }
    // Names in other scripts would all have the same id.
    format!("{id}-{}", &vigil_model::Hash::of("vigil rule group v1", name.as_bytes()).to_hex()[..8])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Heading;

    #[test]
    fn a_rule_for_other_label_values_is_no_new_version() {
        let file =
            |expr| MetricOutline::of(&format!("groups: [{{name: g, rules: [{{alert: A, expr: '{expr}'}}]}}]")).unwrap();
        let stored = file(r#"load{env="prod"} > 5"#);
        assert!(file(r#"load{env="prod"} > 9"#).likeness(&stored).is_some());
        assert!(file(r#"load{env="test"} > 5"#).likeness(&stored).is_none());
    }

    #[test]
    fn an_id_is_added_to_every_style_of_file() {
        let texts = [
            "# Größe\r\n---\r\ngroups:\r\n- name: g\r\n",
            "\u{feff}groups: [{name: g}]",
            "kind: PrometheusRule\nspec:\n  groups:\n  - name: g\n",
            "{kind: ü, spec: {groups: [{name: g}]}}",
            "{\n  \"groups\": [{\"name\": \"g\"}]\n}",
        ];
        for text in texts {
            let named = MetricOutline::of(text).unwrap().with_id(text, "metrics.x");
            assert_eq!(
                (Heading::of(&named).ids, documents(&named).1),
                (vec!["metrics.x".to_owned()], vec![]),
                "{named}"
            );
        }
    }
}
