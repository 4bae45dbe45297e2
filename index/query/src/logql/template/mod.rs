//! Runs Go text templates on a line and its labels.

mod error;
mod functions;
mod number;
mod printf;
mod text;
mod time;
mod value;

use std::fmt::Write;

use vigil_model::limits::RECORD_BYTES_MAX;

use crate::limits::STEP_BYTES_MAX;

use error::TemplateError;
pub(crate) use functions::Function;
use value::Value;

use super::ast::Template;
use super::ast::template::{Block, Node, TemplateAction, Term};
use super::pipeline::Entry;

/// Cost of one term or loop iteration, in bytes of the budget.
const TERM_BYTES: usize = 64;

/// A value, or the reason why the template failed on this line.
type Result<T> = std::result::Result<T, TemplateError>;

/// Returns how many bytes all templates of a query may read and write for one line. This bounds the time and memory per
/// line.
pub(super) fn budget(line: &str) -> usize {
    (RECORD_BYTES_MAX + 64 * line.len()).min(STEP_BYTES_MAX)
}

impl Template {
    /// Renders the template for one entry, charging the entry's [`budget`]. `now` is in nanoseconds since 1970.
    pub(super) fn render(&self, entry: &Entry<'_>, now: i64, budget: &mut usize) -> Result<String> {
        let mut run =
            Run { entry, now, variables: vec![("", Value::Labels(entry))], budget: *budget, out: String::new() };
        let done = run.nodes(&self.nodes, &Value::Labels(entry));
        *budget = run.budget;
        done.map(|_| run.out)
    }

    /// Adds the labels that the template may read to `labels`. Returns `false` if it may read any label.
    pub(super) fn labels<'t>(&'t self, labels: &mut Vec<&'t str>) -> bool {
        nodes_read(&self.nodes, labels)
    }

    /// Whether the template may read the line.
    pub(super) fn reads_line(&self) -> bool {
        self.text.contains("__line__")
    }
}

fn nodes_read<'t>(nodes: &'t [Node], labels: &mut Vec<&'t str>) -> bool {
    let mut named = true;
    for node in nodes {
        named &= match node {
            Node::Text(_) | Node::Break | Node::Continue => true,
            Node::Action(action) => action_reads(action, labels),
            Node::Block { head, body, otherwise, .. } => {
                action_reads(head, labels) & nodes_read(body, labels) & nodes_read(otherwise, labels)
            }
        };
    }
    named
}

fn action_reads<'t>(action: &'t TemplateAction, labels: &mut Vec<&'t str>) -> bool {
    let is_root = |term: &Term| matches!(term, Term::Dot) || matches!(term, Term::Variable(name) if name.is_empty());
    let mut named = true;
    for mut term in action.commands.iter().flatten() {
        named &= loop {
            match term {
                Term::Field(of, name) if is_root(of) => {
                    labels.push(name);
                    break true;
                }
                Term::Field(of, _) => term = of,
                Term::Group(action) => break action_reads(action, labels),
                term => break !is_root(term),
            }
        };
    }
    named
}

/// How a list of nodes ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flow {
    Done,
    Break,
    Continue,
}

/// One run of a template.
struct Run<'a> {
    entry: &'a Entry<'a>,
    now: i64,
    variables: Vec<(&'a str, Value<'a>)>,
    /// The remaining [`budget`].
    budget: usize,
    out: String,
}

impl<'a> Run<'a> {
    fn spend(&mut self, bytes: usize) -> Result<()> {
        self.budget = self.budget.saturating_sub(bytes);
        if self.budget == 0 { Err(TemplateError::TooMuchWork) } else { Ok(()) }
    }

    fn nodes(&mut self, nodes: &'a [Node], dot: &Value<'a>) -> Result<Flow> {
        for node in nodes {
            self.spend(TERM_BYTES)?;
            let flow = self.node(node, dot)?;
            fits(self.out.len())?;
            if flow != Flow::Done {
                return Ok(flow);
            }
        }
        Ok(Flow::Done)
    }

    fn node(&mut self, node: &'a Node, dot: &Value<'a>) -> Result<Flow> {
        match node {
            Node::Text(text) => self.out.push_str(text),
            Node::Action(action) => {
                let value = self.action(action, dot)?;
                if action.variables.is_empty() {
                    write!(self.out, "{value}").expect("a string takes everything");
                }
            }
            Node::Block { kind, head, body, otherwise } => {
                let declared = self.variables.len();
                let flow = match kind {
                    Block::Range => self.range(head, body, otherwise, dot),
                    Block::If | Block::With => match self.action(head, dot)? {
                        value if !value.is_true() => self.nodes(otherwise, dot),
                        value => self.nodes(body, if *kind == Block::With { &value } else { dot }),
                    },
                };
                self.variables.truncate(declared);
                return flow;
            }
            Node::Break => return Ok(Flow::Break),
            Node::Continue => return Ok(Flow::Continue),
        }
        Ok(Flow::Done)
    }

    fn range(
        &mut self,
        head: &'a TemplateAction,
        body: &'a [Node],
        otherwise: &'a [Node],
        dot: &Value<'a>,
    ) -> Result<Flow> {
        let items = self.commands(&head.commands, dot)?.items()?;
        self.spend(items.len().saturating_mul(TERM_BYTES))?;
        if items.is_empty() {
            return self.nodes(otherwise, dot);
        }
        let declared = self.variables.len();
        for (key, item) in items {
            self.variables.truncate(declared);
            // One variable receives the item; two receive the key and the item.
            for (name, value) in head.variables.iter().rev().zip([item.clone(), key]) {
                self.set(name, value, head.declares);
            }
            if self.nodes(body, &item)? == Flow::Break {
                break;
            }
        }
        Ok(Flow::Done)
    }

    fn action(&mut self, action: &'a TemplateAction, dot: &Value<'a>) -> Result<Value<'a>> {
        let value = self.commands(&action.commands, dot)?;
        for name in &action.variables {
            self.set(name, value.clone(), action.declares);
        }
        Ok(value)
    }

    fn set(&mut self, name: &'a str, value: Value<'a>, declares: bool) {
        match self.variables.iter_mut().rev().find(|(known, _)| !declares && *known == name) {
            Some((_, old)) => *old = value,
            None => self.variables.push((name, value)),
        }
    }

    fn commands(&mut self, commands: &'a [Vec<Term>], dot: &Value<'a>) -> Result<Value<'a>> {
        let mut piped = None;
        for command in commands {
            piped = Some(self.command(command, piped, dot)?);
        }
        Ok(piped.unwrap_or(Value::Nil))
    }

    fn command(&mut self, terms: &'a [Term], piped: Option<Value<'a>>, dot: &Value<'a>) -> Result<Value<'a>> {
        let (first, rest) = terms.split_first().expect("the parser refuses an empty command");
        if rest.is_empty() && piped.is_none() {
            return self.term(first, dot);
        }
        let decides = if let Term::Function(function) = first { function.decided_by() } else { None };
        let mut arguments = Vec::with_capacity(terms.len());
        for term in rest {
            match self.term(term, dot)? {
                value if decides == Some(value.is_true()) => return Ok(value),
                value => arguments.push(value),
            }
        }
        arguments.extend(piped);
        match first {
            Term::Function(function) => self.call(*function, &arguments),
            Term::Field(of, name) => self.term(of, dot)?.method(name, &arguments),
            _ => Err(TemplateError::NotAFunction),
        }
    }

    fn call(&mut self, function: Function, arguments: &[Value<'a>]) -> Result<Value<'a>> {
        let value = function.call(arguments, self)?;
        self.spend(arguments.iter().map(Value::bytes).sum::<usize>() + value.bytes())?;
        Ok(value)
    }

    fn term(&mut self, term: &'a Term, dot: &Value<'a>) -> Result<Value<'a>> {
        let value = match term {
            Term::Nil => Value::Nil,
            Term::Bool(value) => Value::Bool(*value),
            Term::Int(value) => Value::Int(*value),
            Term::Float(value) => Value::Float(*value),
            Term::Text(text) => text.as_str().into(),
            Term::Regex(pattern) => Value::Regex(pattern),
            Term::Dot => dot.clone(),
            Term::Variable(name) => {
                self.spend(self.variables.len())?;
                let found = self.variables.iter().rev().find(|(known, _)| known == name);
                found.map_or(Value::Nil, |(_, value)| value.clone())
            }
            Term::Function(function) => self.call(*function, &[])?,
            Term::Group(action) => self.action(action, dot)?,
            // Charge only for the one label, not for all of them.
            Term::Field(of, name) if matches!(**of, Term::Dot) => dot.method(name, &[])?,
            Term::Field(of, name) => self.term(of, dot)?.method(name, &[])?,
        };
        self.spend(TERM_BYTES + value.bytes())?;
        Ok(value)
    }
}

/// Fails if a text would exceed the maximum event size.
fn fits(bytes: usize) -> Result<()> {
    if bytes > RECORD_BYTES_MAX { Err(TemplateError::OutputTooLarge) } else { Ok(()) }
}
