//! Tests that secrets are masked and everything else is unchanged.

mod bounded;
mod event;
mod evidence;
mod harmless;
mod identifiers;
mod laws;
mod order;
mod personal;
mod secrets;
mod settings;
mod shapes;
mod structure;

use std::sync::LazyLock;

use vigil_ingest::scrub::{REDACTED, Scrubber};
use vigil_model::tree::{Content, Entry, Fault, Node, Place};

fn usual() -> &'static Scrubber {
    static USUAL: LazyLock<Scrubber> = LazyLock::new(Scrubber::usual);
    &USUAL
}

/// The input and the expected output of a line whose secrets are marked `«so»`. `⏎` is a line break.
fn marked(line: &str) -> (String, String) {
    let line = line.trim().replace('⏎', "\n");
    let parts = line.split(['«', '»']);
    (parts.clone().collect(), parts.step_by(2).collect::<Vec<_>>().join(REDACTED))
}

/// Asserts that exactly the marked parts of each line are masked, and that a second pass finds nothing.
fn assert_masks(scrubber: &Scrubber, lines: &str) {
    let texts =
        lines.lines().map(marked).flat_map(|(input, masked)| [(input, masked.clone()), (masked.clone(), masked)]);
    let results = texts.map(|(input, expected)| (scrubber.text(&input).into_owned(), expected));
    let wrong: Vec<_> = results.filter(|(found, expected)| found != expected).collect();
    assert!(wrong.is_empty(), "found and expected: {wrong:#?}");
}

/// Builds a scalar settings node.
pub(crate) fn scalar(text: &str) -> Node {
    Node { at: Place::default(), content: Content::Scalar(text.to_owned()) }
}

/// Builds a list settings node.
pub(crate) fn list(items: Vec<Node>) -> Node {
    Node { at: Place::default(), content: Content::List(items) }
}

/// Builds a map settings node.
pub(crate) fn map<const N: usize>(entries: [(&str, Node); N]) -> Node {
    let entry = |(key, value): (&str, Node)| Entry { key: key.to_owned(), at: Place::default(), value };
    Node { at: Place::default(), content: Content::Map(entries.into_iter().map(entry).collect()) }
}

fn read(node: &Node) -> (Option<Scrubber>, Vec<Fault>) {
    let mut faults = Vec::new();
    let scrubber = Scrubber::read(node, &mut faults);
    (scrubber, faults)
}

/// Builds a scrubber from valid settings.
fn by(node: &Node) -> Scrubber {
    let (scrubber, faults) = read(node);
    assert_eq!(faults, []);
    scrubber.expect("it is on")
}
