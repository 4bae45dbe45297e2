//! Parses YAML into a tree with source positions. Continues after errors where possible, so that one broken part does
//! not hide the problems before it.

mod aliases;
pub mod limits;

use std::collections::{BTreeMap, BTreeSet};

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, Span, StrInput};
use serde_json::Value;
use vigil_model::tree::{Content, Entry, Fault, Node, Place};

pub use crate::aliases::memory_of;
use crate::aliases::{AliasError, Anchors};
use crate::limits::{ALIASED_BYTES_MAX, FAULTS_MAX};

/// Maximum nesting depth.
const DEPTH_MAX: usize = 32;
/// The parser's number for the anchor of a value that has none.
const NO_ANCHOR: usize = 0;

/// Parses the only document of `text` as far as possible, and returns it with all errors. A second document is an
/// error.
pub fn read(text: &str) -> (Option<Node>, Vec<Fault>) {
    Reader::new(text).only_document()
}

/// Like [`read`], and also resolves aliases and the merge key `<<`.
pub fn read_with_aliases(text: &str) -> (Option<Node>, Vec<Fault>) {
    Reader { anchors: Some(Anchors::default()), ..Reader::new(text) }.only_document()
}

/// Parses every non-empty document of `text` as far as possible, and returns them with all errors.
pub fn read_all(text: &str) -> (Vec<Node>, Vec<Fault>) {
    let stream = read_stream(text);
    (stream.documents, stream.faults)
}

/// The documents of a text, for a reader that must tell `12` from `"12"`.
pub struct Stream {
    pub documents: Vec<Node>,
    /// The places of the scalars that are quoted or in block style, and therefore strings.
    pub quoted: BTreeSet<Place>,
    pub faults: Vec<Fault>,
}

/// Like [`read_all`], and also notes which scalars are quoted.
pub fn read_stream(text: &str) -> Stream {
    let mut reader = Reader::new(text);
    let mut documents = Vec::new();
    while !reader.ended {
        documents.extend(reader.document().filter(|node| node.content != Content::Nothing));
    }
    Stream { documents, quoted: reader.quoted.into_iter().collect(), faults: reader.faults }
}

/// Converts a tree to JSON. Scalars that are not [`Stream::quoted`] may be numbers and booleans.
pub fn to_json(node: Node, quoted: &BTreeSet<Place>) -> Value {
    match node.content {
        Content::Nothing => Value::Null,
        Content::Scalar(text) if quoted.contains(&node.at) => text.into(),
        Content::Scalar(text) => match serde_json::from_str(&text) {
            Ok(typed @ (Value::Bool(_) | Value::Number(_))) => typed,
            _ => text.into(),
        },
        Content::List(items) => items.into_iter().map(|item| to_json(item, quoted)).collect(),
        Content::Map(entries) => entries.into_iter().map(|entry| (entry.key, to_json(entry.value, quoted))).collect(),
    }
}

struct Reader<'t> {
    parser: Parser<'t, StrInput<'t>>,
    faults: Vec<Fault>,
    quoted: Vec<Place>,
    /// `None` if aliases are errors.
    anchors: Option<Anchors>,
    ended: bool,
}

impl<'t> Reader<'t> {
    fn new(text: &'t str) -> Reader<'t> {
        Reader {
            parser: Parser::new_from_str(text),
            faults: Vec::new(),
            quoted: Vec::new(),
            anchors: None,
            ended: false,
        }
    }

    fn only_document(mut self) -> (Option<Node>, Vec<Fault>) {
        let root = self.document();
        self.refuse_more_documents();
        (root, self.faults)
    }

    /// Records an error. Parsing stops after `FAULTS_MAX` errors.
    fn fault(&mut self, at: Place, message: impl Into<String>) {
        self.faults.push(Fault { at, message: message.into() });
        self.ended |= self.faults.len() >= FAULTS_MAX;
    }

    fn next(&mut self) -> Option<(Event<'t>, Span)> {
        if self.ended {
            return None;
        }
        match self.parser.next_event() {
            Some(Ok(event)) => Some(event),
            Some(Err(error)) => {
                self.ended = true;
                self.fault(place(error.marker()), format!("not readable as YAML: {}", error.info()));
                None
            }
            None => {
                self.ended = true;
                None
            }
        }
    }

    fn document(&mut self) -> Option<Node> {
        loop {
            match self.next()? {
                (Event::StreamStart | Event::DocumentStart(_) | Event::Nothing, _) => {}
                (Event::StreamEnd | Event::DocumentEnd, _) => return None,
                (event, span) => return self.node(event, span, 0),
            }
        }
    }

    fn refuse_more_documents(&mut self) {
        while let Some((event, span)) = self.next() {
            if matches!(event, Event::DocumentStart(_)) {
                self.fault(place(&span.start), "only one YAML document per file is supported");
                self.ended = true;
            }
        }
    }

    fn node(&mut self, event: Event<'t>, span: Span, depth: usize) -> Option<Node> {
        let at = place(&span.start);
        if depth > DEPTH_MAX {
            self.fault(at, format!("nested deeper than {DEPTH_MAX}"));
            self.ended = true;
            return None;
        }
        let anchor = match event {
            Event::Scalar(_, _, anchor, _) | Event::MappingStart(anchor, _) | Event::SequenceStart(anchor, _) => anchor,
            _ => NO_ANCHOR,
        };
        let content = match event {
            Event::Scalar(text, style, ..) => {
                if style != ScalarStyle::Plain {
                    self.quoted.push(at);
                }
                scalar(&text, style)
            }
            Event::MappingStart(..) => Content::Map(self.map(depth)),
            Event::SequenceStart(..) => Content::List(self.list(depth)),
            Event::Alias(anchor) => self.alias(anchor, at, depth),
            _ => return None,
        };
        let node = Node { at, content };
        if anchor != NO_ANCHOR
            && let Some(anchors) = &mut self.anchors
            && let Err(error) = anchors.define(anchor, &node)
        {
            self.alias_fault(at, &error);
        }
        Some(node)
    }

    fn alias(&mut self, anchor: usize, at: Place, depth: usize) -> Content {
        let Some(anchors) = &mut self.anchors else {
            self.fault(at, "YAML aliases are not supported; write the value out");
            return Content::Nothing;
        };
        anchors.resolve(anchor, depth).unwrap_or_else(|error| {
            self.alias_fault(at, &error);
            Content::Nothing
        })
    }

    fn alias_fault(&mut self, at: Place, error: &AliasError) {
        let message = match error {
            AliasError::Circular => "an alias is inside the value that it names".to_owned(),
            AliasError::TooLarge => {
                format!("aliases stand for more than {ALIASED_BYTES_MAX} bytes, or nest deeper than {DEPTH_MAX}")
            }
        };
        self.fault(at, message);
        self.ended = true;
    }

    fn map(&mut self, depth: usize) -> Vec<Entry> {
        let mut entries = Vec::new();
        let mut lines = BTreeMap::new();
        while let Some((event, span)) = self.next() {
            if event == Event::MappingEnd {
                break;
            }
            let Some(key) = self.node(event, span, depth + 1) else {
                break;
            };
            let value = self.next().and_then(|(event, span)| self.node(event, span, depth + 1));
            let Some(value) = value else { break };
            entries.extend(self.entry(&mut lines, key, value));
        }
        if self.anchors.is_some() {
            aliases::merge(&mut entries);
        }
        entries
    }

    /// `lines` maps the preceding keys to their line numbers.
    fn entry(&mut self, lines: &mut BTreeMap<String, usize>, key: Node, value: Node) -> Option<Entry> {
        let Content::Scalar(name) = key.content else {
            self.fault(key.at, "a key must be a scalar");
            return None;
        };
        if let Some(line) = lines.get(&name) {
            self.fault(key.at, format!("`{name}` is already set on line {line}"));
            return None;
        }
        lines.insert(name.clone(), key.at.line);
        Some(Entry { key: name, at: key.at, value })
    }

    fn list(&mut self, depth: usize) -> Vec<Node> {
        let mut items = Vec::new();
        while let Some((event, span)) = self.next() {
            if event == Event::SequenceEnd {
                break;
            }
            items.extend(self.node(event, span, depth + 1));
        }
        items
    }
}

fn scalar(text: &str, style: ScalarStyle) -> Content {
    match (text, style) {
        ("" | "~" | "null", ScalarStyle::Plain) => Content::Nothing,
        _ => Content::Scalar(text.to_owned()),
    }
}

fn place(marker: &Marker) -> Place {
    Place { line: marker.line(), column: marker.col() + 1 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_before_an_error_are_kept() {
        let (root, faults) = read("name: a\nstorage:\n  sync: \"always\n");
        assert_eq!(faults.len(), 1, "{faults:?}");
        let Some(Node { content: Content::Map(entries), .. }) = root else { panic!("a map: {root:?}") };
        assert_eq!(entries[0].key, "name");
    }

    #[test]
    fn empty_and_comment_only_texts_hold_nothing() {
        for text in ["", "# nothing\n", "---\n"] {
            let (root, faults) = read(text);
            assert!(root.is_none_or(|node| node.content == Content::Nothing), "{text:?}");
            assert_eq!(faults, [], "{text:?}");
        }
    }

    #[test]
    fn every_document_is_read() {
        let (documents, faults) = read_all("---\na: 1\n---\n# nothing\n---\nb: 2\n...\n");
        assert_eq!(faults, []);
        assert_eq!(documents.iter().map(|node| node.at.line).collect::<Vec<_>>(), [2, 6]);
        assert_eq!(read("a: 1\n---\nb: 2\n").1.len(), 1);
        assert_eq!(read_all("a: 1\n---\nb: [\n").1.len(), 1);
    }

    /// The specification forbids these, but released versions have accepted and stored them.
    #[test]
    fn lenient_yaml_stays_readable() {
        for text in ["colour: '\u{1b}[31m'\n", "limits: [>5, |x]\n", "lines:\n- \"one\ntwo\"\n"] {
            assert_eq!(read(text).1, [], "{text:?}");
        }
    }

    #[test]
    fn depth_is_bounded() {
        let (_, faults) = read(&("[".repeat(40) + &"]".repeat(40)));
        assert_eq!(faults.len(), 1, "{faults:?}");
        assert!(faults[0].message.contains("nested deeper than 32"), "{faults:?}");
    }

    #[test]
    fn only_the_first_of_many_faults_are_reported() {
        let (_, faults) = read(&format!("{{{}}}", "a: 1,".repeat(5_000)));
        assert_eq!(faults.len(), FAULTS_MAX);
        assert_eq!(faults[0].message, "`a` is already set on line 1");
    }

    #[test]
    fn a_required_key_followed_only_by_a_comment_is_an_error() {
        for (text, place) in
            [("name: a\nregex:\n", (2, 1)), ("name: a\nregex: #\\d{6}\n", (2, 1)), ("name: a\n", (1, 1))]
        {
            let (root, mut faults) = read(text);
            let root = root.expect("a map");
            let mut options = vigil_model::tree::Options::of(&root, "pattern", &mut faults);
            assert!(options.required("name").is_some() && options.required("regex").is_none());
            options.finish();
            assert_eq!(faults.len(), 1, "{text}: {faults:?}");
            assert_eq!((faults[0].at.line, faults[0].at.column), place, "{text}");
        }
    }
}
