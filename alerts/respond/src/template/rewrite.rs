//! Rewrites a template so that its values pass the [meter](super::meter) before anything walks through them.
//!
//! MiniJinja has no hook for its operators. So `[a] * 9 == b|f(1)` becomes
//! `([a|_weigh]|_weigh * 9)|_weigh == b|_apply('f', 1)`. Lines keep their numbers. The functions follow the library's
//! grammar and return `None` where a tag does not, so that nothing runs unmetered.

use minijinja::{Environment, Error, ErrorKind};

use super::meter::{APPLY, WEIGH};
use super::tokens::{self, TagKind, Token};

/// Tests that do not look into a value.
const SHALLOW_TESTS: [&str; 3] = ["defined", "undefined", "none"];

/// Returns the source to give to an [`environment`](super::environment), for one that has passed [`check`](super::check).
pub fn metered(source: &str) -> Result<String, Error> {
    rewrite(source).ok_or_else(|| {
        // The library words the error. It computes constant expressions while it compiles, so it gets no repetitions.
        let harmless = source.replace("**", "*").replace('*', "-");
        let error = Environment::empty().template_from_str(&harmless).err();
        error.unwrap_or_else(|| Error::new(ErrorKind::SyntaxError, "a tag is not understood"))
    })
}

fn rewrite(mut rest: &str) -> Option<String> {
    let mut source = String::new();
    while let Some((kind, content)) = tokens::next_tag(rest) {
        source.push_str(&rest[..rest.len() - content.len()]);
        let (tokens, after) = tokens::of_tag(kind, content)?;
        let written = tokens.iter().map(|token| token.text.to_owned()).collect();
        let mut tag = Tag { tokens, written, at: 0 };
        match kind {
            TagKind::Value => tag.expression(Purpose::Value)?,
            TagKind::Statement => tag.statement()?,
        }
        if tag.at != tag.tokens.len() {
            return None;
        }
        for (token, written) in tag.tokens.iter().zip(&tag.written) {
            source.extend([token.space_before, written.as_str()]);
        }
        rest = after;
    }
    Some(source + rest)
}

/// What is done with the result of an expression.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Value,
    /// It is only tested or searched. A variable was weighed when it was set, so a loop need not pay for it again.
    Probe,
}

/// How an operand begins.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Primary {
    /// A string or a number.
    Constant,
    Name,
    Brackets,
}

struct Tag<'s> {
    tokens: Vec<Token<'s>>,
    /// What replaces each token.
    written: Vec<String>,
    at: usize,
}

impl<'s> Tag<'s> {
    fn statement(&mut self) -> Option<()> {
        match self.name()? {
            "if" | "elif" => self.expression(Purpose::Probe),
            "autoescape" => self.expression(Purpose::Value),
            "for" => {
                self.skip_to(&["in"]);
                self.require("in")?;
                self.expression(Purpose::Value)
            }
            "set" => self.assignment(),
            "with" => {
                while !self.peek(0).is_empty() {
                    self.skip_to(&["="]);
                    self.require("=")?;
                    self.expression(Purpose::Value)?;
                }
                Some(())
            }
            "filter" => {
                self.filter()?;
                self.filters_and_tests()
            }
            "do" => self.path().map(drop),
            _ => Some(()),
        }
    }

    fn assignment(&mut self) -> Option<()> {
        self.skip_to(&["=", "|"]);
        if !self.eat(&["="]) {
            return self.filters_and_tests();
        }
        let start = self.at;
        self.expression(Purpose::Value)?;
        // A tuple needs no parentheses here.
        if self.peek(0) == "," {
            while self.eat(&[","]) && !self.peek(0).is_empty() {
                self.expression(Purpose::Value)?;
            }
            self.enclose(start);
            self.weigh();
        }
        Some(())
    }

    fn expression(&mut self, of_whole: Purpose) -> Option<()> {
        let mut purpose = of_whole;
        loop {
            while self.eat(&["not"]) {}
            self.comparison(purpose)?;
            if self.eat(&["if"]) {
                purpose = Purpose::Probe;
            } else if self.eat(&["else"]) {
                purpose = of_whole;
            } else if !self.eat(&["and", "or"]) {
                return Some(());
            }
        }
    }

    fn comparison(&mut self, purpose: Purpose) -> Option<()> {
        self.sum(purpose)?;
        loop {
            if self.eat(&["==", "!=", "<", "<=", ">", ">="]) {
                self.sum(Purpose::Value)?;
            } else if self.eat(&["not"]) || self.peek(0) == "in" {
                self.require("in")?;
                self.sum(Purpose::Probe)?;
            } else {
                return Some(());
            }
        }
    }

    fn sum(&mut self, purpose: Purpose) -> Option<()> {
        self.series(purpose, "+", &["-", "~"], Tag::product)
    }

    fn product(&mut self, purpose: Purpose) -> Option<()> {
        self.series(purpose, "*", &["/", "//", "%", "**"], Tag::operand)
    }

    /// Reads parts that are joined by operators, of which `lazy` makes a longer list at no cost.
    fn series(
        &mut self,
        purpose: Purpose,
        lazy: &str,
        others: &[&str],
        part: fn(&mut Self, Purpose) -> Option<()>,
    ) -> Option<()> {
        let start = self.at;
        let mut may_grow = false;
        part(self, purpose)?;
        while self.peek(0) == lazy || others.contains(&self.peek(0)) {
            may_grow |= self.advance() == lazy;
            part(self, Purpose::Value)?;
        }
        if may_grow {
            self.enclose(start);
            self.weigh();
        }
        Some(())
    }

    fn operand(&mut self, purpose: Purpose) -> Option<()> {
        let primary = self.path()?;
        let needs_weighing = match self.peek(0) {
            _ if primary == Primary::Constant => false,
            // A filter weighs its input.
            "|" => false,
            "is" => !SHALLOW_TESTS.contains(&self.peek(if self.peek(1) == "not" { 2 } else { 1 })),
            "" | ")" | "and" | "or" | "if" | "else" => purpose == Purpose::Value || primary == Primary::Brackets,
            _ => true,
        };
        if needs_weighing {
            self.weigh();
        }
        self.filters_and_tests()
    }

    /// Reads a value with its signs, fields, subscripts and calls.
    fn path(&mut self) -> Option<Primary> {
        while self.eat(&["-"]) {}
        let primary = primary_of(self.peek(0))?;
        if primary == Primary::Brackets {
            self.brackets()?;
        } else if is_string(self.advance()) {
            // Adjacent strings are one.
            while is_string(self.peek(0)) {
                self.advance();
            }
        }
        loop {
            if self.eat(&["."]) {
                let is_field_or_index =
                    self.advance().starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_');
                is_field_or_index.then_some(())?;
            } else if ["(", "["].contains(&self.peek(0)) {
                self.brackets()?;
            } else {
                return Some(primary);
            }
        }
    }

    /// Reads a group, tuple, list, map, subscript or list of arguments. The library checks the separators.
    fn brackets(&mut self) -> Option<()> {
        self.advance();
        loop {
            while self.eat(&[",", ":"]) {}
            if self.eat(&[")", "]", "}"]) {
                return Some(());
            }
            if is_name(self.peek(0)) && self.peek(1) == "=" {
                self.at += 2;
            }
            self.eat(&["*", "**"]);
            self.expression(Purpose::Value)?;
            if ![",", ":", ")", "]", "}"].contains(&self.peek(0)) {
                return None;
            }
        }
    }

    fn filters_and_tests(&mut self) -> Option<()> {
        loop {
            if self.eat(&["|"]) {
                self.filter()?;
            } else if self.eat(&["is"]) {
                self.test()?;
            } else {
                return Some(());
            }
        }
    }

    fn filter(&mut self) -> Option<()> {
        let start = self.at;
        let name = self.dotted_name()?;
        self.written[start..self.at].fill(String::new());
        if self.peek(0) != "(" {
            self.written[self.at - 1] = format!("{APPLY}('{name}')");
            return Some(());
        }
        self.written[self.at - 1] = APPLY.to_owned();
        self.written[self.at] = format!("('{name}', ");
        self.brackets()
    }

    fn test(&mut self) -> Option<()> {
        self.eat(&["not"]);
        self.dotted_name()?;
        match self.peek(0) {
            "(" => self.brackets()?,
            "and" | "or" | "else" | "is" => {}
            // One argument needs no parentheses.
            next if next == "-" || primary_of(next).is_some() => {
                let start = self.at;
                self.path()?;
                self.weigh();
                self.enclose(start);
            }
            _ => {}
        }
        Some(())
    }

    fn weigh(&mut self) {
        self.written[self.at - 1].extend(["|", WEIGH, " "]);
    }

    /// Puts parentheses around what has been read since the token `start`.
    fn enclose(&mut self, start: usize) {
        self.written[start].insert(0, '(');
        self.written[self.at - 1].push(')');
    }

    /// Returns a token that is not read yet. Beyond the last, it is empty.
    fn peek(&self, ahead: usize) -> &'s str {
        self.tokens.get(self.at + ahead).map_or("", |token| token.text)
    }

    fn advance(&mut self) -> &'s str {
        let token = self.peek(0);
        self.at += 1;
        token
    }

    fn eat(&mut self, any_of: &[&str]) -> bool {
        let is_next = any_of.contains(&self.peek(0));
        self.at += usize::from(is_next);
        is_next
    }

    fn require(&mut self, token: &str) -> Option<()> {
        self.eat(&[token]).then_some(())
    }

    fn name(&mut self) -> Option<&'s str> {
        Some(self.advance()).filter(|token| is_name(token))
    }

    /// Reads the name of a filter or a test.
    fn dotted_name(&mut self) -> Option<String> {
        let mut parts = vec![self.name()?];
        while self.eat(&["."]) {
            parts.push(self.name()?);
        }
        Some(parts.join("."))
    }

    /// Skips the names that a statement assigns to.
    fn skip_to(&mut self, ends: &[&str]) {
        while !ends.contains(&self.peek(0)) && (is_name(self.peek(0)) || [",", ".", "(", ")"].contains(&self.peek(0))) {
            self.advance();
        }
    }
}

fn primary_of(token: &str) -> Option<Primary> {
    match token.bytes().next()? {
        b'"' | b'\'' | b'0'..=b'9' => Some(Primary::Constant),
        b'a'..=b'z' | b'A'..=b'Z' | b'_' => Some(Primary::Name),
        b'(' | b'[' | b'{' => Some(Primary::Brackets),
        _ => None,
    }
}

fn is_name(token: &str) -> bool {
    primary_of(token) == Some(Primary::Name)
}

fn is_string(token: &str) -> bool {
    token.starts_with(['"', '\''])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::template::environment;

    const VARIABLES: &str = "{% set n = 3 %}{% set s = 'a b' %}{% set l = [3, 1, 2] %}{% set m = {'a': l, 'b': none} %}\
                             {% set rows = [{'k': 'x', 'v': 1}, {'k': 'y', 'v': 2}, {'k': 'x', 'v': 4}] %}";

    #[test]
    fn honest_templates_give_the_same_text_as_in_the_library() {
        let mut library = Environment::new();
        library.set_fuel(Some(20_000));
        for body in [
            "é{é { {{- -n * 2 + 1 -}} {{+ 2 ** n // 3 % 5 }} {{ '=' * n ~ s ~ n * 2 }} {{ 1 - n + 2 }} {{ -n|abs }}",
            "{{ 1.5e-1 * n }} {{ 0x1f + 1_000 }} {{ 1. if n }} {{ m.a.0 }} {{ l[1:] }} {{ s[::-1] }} {{ 'a' \"}}\" }}",
            "{{ l + [n] }} {{ l * 2 }} {{ (n, s) }} {{ () }} {{ {s: {n: l}} }} {{ dict(a=n, **{'b': 1}) }} {{ m }}",
            "{{ not n in l }} {{ n not in l or s }} {{ 1 < n <= 3 }} {{ s if not m.b else l }} {{ [n]if n }} {{ n if 0 }}",
            "{{ n is odd and m.c is not defined }} {{ n is divisibleby 3 }} {{ n is in l }} {{ n is eq(1 + 2) }}",
            "{{ m.c|default('none')|upper() }} {{ l|sort(reverse=true)|join(', ') }} {{ '%s: %d'|format(*[s, n]) }}",
            "{{ rows|map(attribute='k')|unique|map('replace', 'x', s)|list }} {{ rows|sum(attribute='v') }} {{ m.c }}",
            "{{ rows|selectattr('v', '>', 1)|length }} {{ l|chain(l)|last }} {{ (m|chain({'c': 1})).c }} {{ l|zip(l) }}",
            "{% for g in rows|groupby('k') %}{{ g.grouper }}{{ g.list|length }}{{ loop.cycle(1, n) }}{% endfor %}",
            "{% for k, v in m|items if v -%} {{ loop.index }}{{ k }}{% do loop.changed(k) %}{% else %}-{% endfor %}",
            "{% with a = n, (b, c) = [1, n * 2] %}{{ a + b + c }}{% endwith %}{% set a, b = n, s %}{{ b }}",
            "{% set a | trim | upper %} x {% endset %}{% filter replace('X', s)|title %}{{ a }}{% endfilter %}",
            "{# {{ ' #}{%- raw %}{{ a * b }}{% if {%+ endraw -%} {% if m.b %}{% elif l %}{{ n }}{% endif %}",
            "{% autoescape 'html' %}{% set a = '<'|safe %}{{ a }}{{ '<' ~ n }}{% endautoescape %}",
            "{% set big = 'x' * 600000 %}{{ big }}",
            "{% set big = range(900)|list %}{% for a in big %}{% if big %}{{ big[a] }}/{{ big|length }}{% endif %}{% endfor %}",
        ] {
            let source = [VARIABLES, body].concat();
            let rendered = environment().render_str(&metered(&source).expect(body), ()).expect(body);
            assert_eq!(rendered, library.render_str(&source, ()).expect(body), "{body}");
        }
    }
}
