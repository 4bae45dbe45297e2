//! Recognises Prometheus's rule files. They are stored like other rules, but read and run by `vigil_metrics`.

use vigil_model::tree::Node;

use crate::heading::member;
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

/// Returns the map with the key `groups`: the document itself, or the `spec` of Kubernetes's `PrometheusRule`.
pub(crate) fn rules_of(document: &Node) -> Option<&Node> {
    let candidates = [Some(document), member(document, "spec")];
    candidates.into_iter().flatten().find(|node| member(node, "groups").is_some())
}

/// The prefix keeps a group from replacing a rule for events that has its name.
pub(crate) fn id_of_group(name: &str) -> String {
    let allowed = |letter: char| if letter.is_ascii_alphanumeric() || "_.".contains(letter) { letter } else { '-' };
    let id: String = name.chars().take(NAME_CHARACTERS_MAX).map(allowed).collect();
    if name.is_ascii() && name.len() <= NAME_CHARACTERS_MAX {
        return format!("metrics.{id}");
    }
    // Names in other scripts would all have the same id.
    format!("metrics.{id}-{}", &vigil_model::Hash::of("vigil rule group v1", name.as_bytes()).to_hex()[..8])
}
