//! The syntax tree of a Go text template, as `line_format` and `label_format` take it.

use serde::{Deserialize, Serialize};

use crate::Pattern;
use crate::logql::template::Function;
use crate::wire::nested;

/// `"{{.host}}: {{.msg | trunc 80}}"`
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Template {
    /// The source text.
    pub text: String,
    pub(crate) nodes: Vec<Node>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Node {
    Text(String),
    /// `{{ … }}`; prints its value unless it sets a variable.
    Action(TemplateAction),
    /// `{{ if … }} … {{ else }} … {{ end }}` and similar blocks.
    Block {
        kind: Block,
        head: TemplateAction,
        #[serde(deserialize_with = "nested")]
        body: Vec<Node>,
        #[serde(deserialize_with = "nested")]
        otherwise: Vec<Node>,
    },
    Break,
    Continue,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Block {
    If,
    With,
    Range,
}

/// `$a, $b := command | command`
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct TemplateAction {
    pub(crate) variables: Vec<String>,
    /// `:=` rather than `=`.
    pub(crate) declares: bool,
    /// Each is a function and its arguments, or one value. A result is the last argument of the next command.
    pub(crate) commands: Vec<Vec<Term>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Term {
    Nil,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(String),
    /// A string that a function uses as a regular expression, compiled once.
    Regex(Pattern),
    /// `.`
    Dot,
    /// `$name`; `$` alone has the empty name.
    Variable(String),
    Function(Function),
    /// `( … )`
    Group(#[serde(deserialize_with = "nested")] TemplateAction),
    /// `.name` after a term; `.label` is a field of [`Term::Dot`].
    Field(#[serde(deserialize_with = "nested")] Box<Term>, String),
}
