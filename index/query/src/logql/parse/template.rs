//! Parses Go text templates.

use std::ops::Range;

use vigil_model::nearest;

use super::reader::Reader;
use super::{Result, error};
use crate::error::shown;
use crate::limits::QUERY_DEPTH_MAX;
use crate::logql::ast::Template;
use crate::logql::ast::template::{Block, Node, TemplateAction, Term};
use crate::logql::template::Function;
use crate::template::unquote_start;

const HINT: &str = "write {{.label}}, {{.label | upper}} or {{if .label}}…{{end}}";

/// Parses a quoted template.
pub(super) fn template(reader: &mut Reader<'_>) -> Result<Template> {
    let (text, span) = reader.quoted("a template")?;
    let mut parser =
        Parser { reader, span, rest: &text, variables: vec![String::new()], depth: 0, deepest: 0, loops: 0 };
    let nodes = match parser.nodes()? {
        (nodes, Stop::Text) => nodes,
        _ => return parser.fail("unmatched `else` or `end` in the template"),
    };
    Ok(Template { text, nodes })
}

/// What ended a list of nodes.
enum Stop {
    Text,
    /// The parser is positioned after the keyword.
    Else,
    End,
}

struct Parser<'r, 'q, 't> {
    reader: &'r mut Reader<'q>,
    /// Span of the whole template in the query.
    span: Range<usize>,
    rest: &'t str,
    /// Variables that are declared at this point.
    variables: Vec<String>,
    depth: usize,
    /// The greatest depth within the current term.
    deepest: usize,
    /// Number of open `range` blocks.
    loops: usize,
}

impl<'t> Parser<'_, '_, 't> {
    fn fail<T>(&self, message: impl Into<String>) -> Result<T> {
        Err(error(self.span.clone(), message, HINT))
    }

    fn nodes(&mut self) -> Result<(Vec<Node>, Stop)> {
        let mut nodes = Vec::new();
        while self.text(&mut nodes) {
            if self.eat("/*") {
                let Some((_, after)) = self.rest.split_once("*/") else {
                    return self.fail("a comment is never closed");
                };
                self.rest = after;
                self.close()?;
            } else if self.eat_word("else") {
                return Ok((nodes, Stop::Else));
            } else if self.eat_word("end") {
                return self.close().map(|()| (nodes, Stop::End));
            } else {
                nodes.push(self.node()?);
            }
        }
        Ok((nodes, Stop::Text))
    }

    /// Consumes the text up to and including the next `{{`. Returns `false` at the end of the template.
    fn text(&mut self, nodes: &mut Vec<Node>) -> bool {
        let (mut text, after) =
            self.rest.split_once("{{").map_or((self.rest, None), |(text, after)| (text, Some(after)));
        self.rest = after.unwrap_or_default();
        if let Some(after) = self.rest.strip_prefix('-').filter(|after| after.starts_with(char::is_whitespace)) {
            text = text.trim_end();
            self.rest = after;
        }
        if !text.is_empty() {
            nodes.push(Node::Text(text.to_owned()));
        }
        after.is_some()
    }

    fn node(&mut self) -> Result<Node> {
        if let Some(kind) = self.block_kind() {
            return self.block(kind);
        }
        let node = match () {
            () if self.loops > 0 && self.eat_word("break") => Node::Break,
            () if self.loops > 0 && self.eat_word("continue") => Node::Continue,
            () => Node::Action(self.action()?),
        };
        self.close().map(|()| node)
    }

    fn block_kind(&mut self) -> Option<Block> {
        let kinds = [("if", Block::If), ("with", Block::With), ("range", Block::Range)];
        kinds.into_iter().find(|(word, _)| self.eat_word(word)).map(|(_, kind)| kind)
    }

    fn block(&mut self, kind: Block) -> Result<Node> {
        self.descend()?;
        let declared = self.variables.len();
        let head = self.action()?;
        self.close()?;
        self.loops += usize::from(kind == Block::Range);
        let (body, end) = self.nodes()?;
        self.loops -= usize::from(kind == Block::Range);
        let otherwise = match end {
            Stop::Text => return self.fail("`{{end}}` is missing in this template"),
            Stop::End => Vec::new(),
            Stop::Else => self.otherwise()?,
        };
        self.variables.truncate(declared);
        self.depth -= 1;
        Ok(Node::Block { kind, head, body, otherwise })
    }

    /// Parses what follows `else`. `else if` shares its `end` with the enclosing block.
    fn otherwise(&mut self) -> Result<Vec<Node>> {
        if let Some(kind) = self.block_kind() {
            return Ok(vec![self.block(kind)?]);
        }
        self.close()?;
        match self.nodes()? {
            (nodes, Stop::End) => Ok(nodes),
            _ => self.fail("`{{end}}` is missing in this template"),
        }
    }

    fn descend(&mut self) -> Result<()> {
        self.depth += 1;
        self.deepest = self.deepest.max(self.depth);
        if self.depth > QUERY_DEPTH_MAX {
            return self.fail(format!("this template is nested more than {QUERY_DEPTH_MAX} levels deep"));
        }
        Ok(())
    }

    fn close(&mut self) -> Result<()> {
        if self.eat("-}}") {
            self.rest = self.rest.trim_start();
        } else if !self.eat("}}") {
            return self.fail("`{{` of this template is never closed");
        }
        Ok(())
    }

    fn action(&mut self) -> Result<TemplateAction> {
        let (variables, declares) = self.assigned();
        let mut commands = vec![self.command()?];
        while self.eat("|") {
            let command = self.command()?;
            if !matches!(command[0], Term::Function(_) | Term::Field(..)) {
                return self.fail("a function must follow `|` in a template");
            }
            commands.push(command);
        }
        if declares {
            self.variables.extend(variables.iter().cloned());
        }
        variables.iter().try_for_each(|name| self.check_declared(name))?;
        Ok(TemplateAction { variables, declares, commands })
    }

    /// Parses an optional `$a :=`, `$a, $b :=` or `$a =`.
    fn assigned(&mut self) -> (Vec<String>, bool) {
        let start = self.rest;
        let mut names = Vec::new();
        while names.len() < 2 && self.eat("$") {
            names.push(self.name().to_owned());
            let declares = self.eat(":=");
            if declares || self.eat("=") {
                return (names, declares);
            }
            if !self.eat(",") {
                break;
            }
        }
        self.rest = start;
        (Vec::new(), false)
    }

    fn check_declared(&self, name: &str) -> Result<()> {
        match self.variables.iter().any(|known| known == name) {
            true => Ok(()),
            false => self.fail(format!("the variable `${}` is not declared", shown(name))),
        }
    }

    fn command(&mut self) -> Result<Vec<Term>> {
        let mut terms = Vec::new();
        loop {
            self.rest = self.rest.trim_start();
            if self.rest.is_empty() || ["}}", "-}}", "|", ")"].iter().any(|end| self.rest.starts_with(end)) {
                break;
            }
            terms.push(self.chain()?);
        }
        match &mut terms[..] {
            [] => return self.fail("a value is missing in this template"),
            [Term::Function(function), first, ..] if function.takes_regex() => self.compile(first)?,
            _ => {}
        }
        Ok(terms)
    }

    fn compile(&mut self, term: &mut Term) -> Result<()> {
        if let Term::Text(text) = term {
            self.reader.regex_part(self.span.start)?;
            // An invalid regex fails on each line instead, as in Loki.
            if let Ok(pattern) = crate::logql::re2::compile(text) {
                *term = Term::Regex(pattern);
            }
        }
        Ok(())
    }

    /// Parses a term and its field accesses.
    fn chain(&mut self) -> Result<Term> {
        let depth = self.depth;
        let deepest_before = std::mem::replace(&mut self.deepest, depth);
        let mut term = self.term()?;
        // Each field wraps the whole term, so it pushes the deepest part further down.
        self.depth = self.deepest;
        while self.at_field() {
            self.descend()?;
            self.rest = &self.rest[1..];
            term = Term::Field(Box::new(term), self.name().to_owned());
        }
        self.depth = depth;
        self.deepest = self.deepest.max(deepest_before);
        Ok(term)
    }

    fn at_field(&self) -> bool {
        self.rest.strip_prefix('.').is_some_and(|after| after.starts_with(|c: char| c.is_alphabetic() || c == '_'))
    }

    fn term(&mut self) -> Result<Term> {
        if self.at_field() {
            return Ok(Term::Dot);
        }
        if self.rest.starts_with(['"', '`']) {
            let Some((text, after)) = unquote_start(self.rest) else {
                return self.fail("a string in this template is never closed, or has an unknown escape");
            };
            self.rest = after;
            return Ok(Term::Text(text.into_owned()));
        }
        if self.rest.trim_start_matches(['-', '+', '.']).starts_with(|c: char| c.is_ascii_digit()) {
            return self.number();
        }
        if self.eat(".") {
            return Ok(Term::Dot);
        }
        if self.eat("$") {
            let name = self.name();
            return self.check_declared(name).map(|()| Term::Variable(name.to_owned()));
        }
        if self.eat("(") { self.group() } else { self.named() }
    }

    fn group(&mut self) -> Result<Term> {
        self.descend()?;
        let action = self.action()?;
        self.depth -= 1;
        if self.eat(")") {
            Ok(Term::Group(action))
        } else {
            self.fail("a parenthesis of this template is never closed")
        }
    }

    fn number(&mut self) -> Result<Term> {
        let end =
            self.rest.find(|c: char| !(c.is_ascii_alphanumeric() || ".+-".contains(c))).unwrap_or(self.rest.len());
        let (text, after) = self.rest.split_at(end);
        self.rest = after;
        match (text.parse(), text.parse()) {
            (Ok(whole), _) => Ok(Term::Int(whole)),
            (_, Ok(number)) => Ok(Term::Float(number)),
            _ => self.fail(format!("`{}` is not a number", shown(text))),
        }
    }

    fn named(&mut self) -> Result<Term> {
        let name = self.name();
        match (name, Function::named(name)) {
            (_, Some(function)) => Ok(Term::Function(function)),
            ("true" | "false", _) => Ok(Term::Bool(name == "true")),
            ("nil", _) => Ok(Term::Nil),
            ("", _) => {
                let sign: String = self.rest.chars().take(1).collect();
                self.fail(format!("`{}` is not allowed here in a template", shown(&sign)))
            }
            _ => {
                let hint = nearest(name, Function::names()).map_or_else(
                    || format!("a label is written {{{{.{}}}}}", shown(name)),
                    |known| format!("did you mean `{known}`?"),
                );
                Err(error(self.span.clone(), format!("`{}` is not a template function", shown(name)), &hint))
            }
        }
    }

    fn name(&mut self) -> &'t str {
        let end = self.rest.find(|c: char| !(c.is_alphanumeric() || c == '_')).unwrap_or(self.rest.len());
        let (name, after) = self.rest.split_at(end);
        self.rest = after;
        name
    }

    fn eat(&mut self, sign: &str) -> bool {
        self.rest.trim_start().strip_prefix(sign).inspect(|after| self.rest = after).is_some()
    }

    fn eat_word(&mut self, word: &str) -> bool {
        let start = self.rest;
        self.rest = start.trim_start();
        let found = self.name() == word;
        if !found {
            self.rest = start;
        }
        found
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn fields_after_nested_parentheses_add_up_to_one_depth() {
        let parse = |action: &str| crate::logql::parse(&[r#"{a="b"} | line_format "{{"#, action, r#"}}""#].concat());
        let fields = ".a".repeat(30);
        assert!(parse(&format!("printf ({fields}){fields} ({fields}){fields}")).is_ok());
        let error = parse(&format!("(printf ({fields}){fields} 1){fields}")).unwrap_err();
        assert!(error.to_string().contains("levels deep"), "{error}");
    }
}
