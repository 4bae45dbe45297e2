//! The pipeline stages that can follow a selector.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::{LabelFilter, LineFilter, Template, TextTest};
use crate::Pattern;

/// One stage of a log pipeline and its position in the query.
#[derive(Clone, Debug, PartialEq)]
pub struct Stage {
    /// Position in the query text. Does not affect the meaning.
    pub span: Span,
    pub kind: StageKind,
}

/// A byte range in the query text. All spans compare equal, so that layout does not affect the equality of queries.
#[derive(Clone, Debug, Default)]
pub struct Span(pub Range<usize>);

impl PartialEq for Span {
    fn eq(&self, _: &Span) -> bool {
        true
    }
}

/// The operation of a stage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StageKind {
    /// `|= "error"`
    Line(LineFilter),
    /// `| json`, `| json a="b.c"`. Without assignments, all fields are extracted.
    Json(Vec<Assignment>),
    /// `| logfmt`, `| logfmt --strict a="b"`
    Logfmt {
        /// Stop at the first error in a line, and report it.
        strict: bool,
        /// Keep keys without a value.
        keep_empty: bool,
        /// Keys to extract; all if empty.
        fields: Vec<Assignment>,
    },
    /// `| regexp "(?P<name>…)"`
    Regexp(Pattern),
    /// `| pattern "<ip> - <_>"`, as source text and parsed.
    Pattern(String, Vec<PatternPart>),
    /// `| unpack`
    Unpack,
    /// `| level="error"`
    Label(LabelFilter),
    /// `| line_format "{{.msg}}"`
    LineFormat(Template),
    /// `| label_format a=b, c="{{.d}}"`
    LabelFormat(Vec<LabelFormat>),
    /// `| decolorize`
    Decolorize,
    /// `| drop a, b="c"`
    Drop(Vec<Pick>),
    /// `| keep a, b="c"`
    Keep(Vec<Pick>),
}

impl StageKind {
    /// Whether the stage may modify the line.
    pub(crate) fn changes_line(&self) -> bool {
        matches!(self, StageKind::LineFormat(_) | StageKind::Decolorize | StageKind::Unpack)
    }
}

/// `label="path"`: a value for a parser to extract, and its label name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// Name of the resulting label.
    pub label: String,
    /// Path segments, outermost first: `a`, `b` and 0 for `a.b[0]`.
    pub path: Vec<PathPart>,
}

/// One step into a JSON value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PathPart {
    /// A member of an object.
    Key(String),
    /// An item of a list, counted from 0.
    Index(usize),
}

/// A part of a pattern. Two captures are never adjacent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PatternPart {
    /// Text that must occur in the line.
    Literal(String),
    /// `<name>`, or `<_>` without a name.
    Capture(Option<String>),
}

/// One new label.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LabelFormat {
    /// `to=from`: renames a label.
    Rename {
        /// New name.
        to: String,
        /// Old name.
        from: String,
    },
    /// `to="{{.from}}"`: sets a label from a template.
    Template {
        /// Name of the label.
        to: String,
        /// Template for its value.
        template: Template,
    },
}

/// A label in `drop` or `keep`, with an optional test on its value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Pick {
    pub label: String,
    /// If set, the label is selected only if its value matches.
    pub test: Option<TextTest>,
}
