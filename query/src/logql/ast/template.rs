//! The syntax tree of a Go text template, as `line_format` and `label_format` take it.

use crate::Pattern;
use crate::logql::template::Function;

/// `"{{.host}}: {{.msg | trunc 80}}"`
#[derive(Clone, Debug, PartialEq)]
pub struct Template {
    /// The source text.
    pub text: String,
    pub(crate) nodes: Vec<Node>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Node {
    Text(String),
    /// `{{ … }}`; prints its value unless it sets a variable.
    Action(TemplateAction),
    /// `{{ if … }} … {{ else }} … {{ end }}` and similar blocks.
    Block {
        kind: Block,
        head: TemplateAction,
        body: Vec<Node>,
        otherwise: Vec<Node>,
    },
    Break,
    Continue,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Block {
    If,
    With,
    Range,
}

/// `$a, $b := command | command`
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TemplateAction {
    pub(crate) variables: Vec<String>,
    /// `:=` rather than `=`.
    pub(crate) declares: bool,
    /// Each is a function and its arguments, or one value. A result is the last argument of the next command.
    pub(crate) commands: Vec<Vec<Term>>,
}

#[derive(Clone, Debug, PartialEq)]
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
    Group(TemplateAction),
    /// `.name` after a term; `.label` is a field of [`Term::Dot`].
    Field(Box<Term>, String),
}
