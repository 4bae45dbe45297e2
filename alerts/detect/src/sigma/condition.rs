//! Parses a Sigma condition such as `selection and not 1 of filter_*`.

use vigil_model::tree::Place;
use vigil_query::Filter;
use vigil_query::limits::QUERY_DEPTH_MAX;

use super::budget::TestBudget;
use super::detection::{Selections, all_of, any_of};
use super::tree::{Result, fail};

/// Parser state for a condition.
pub(super) struct Condition<'c> {
    /// The remaining tokens, in reverse order.
    words: Vec<&'c str>,
    at: Place,
    selections: &'c Selections,
    /// Budget for the referenced tests. Each reference counts.
    room: &'c mut TestBudget,
}

impl Condition<'_> {
    pub(super) fn read(text: &str, at: Place, selections: &Selections, room: &mut TestBudget) -> Result<Filter> {
        let mut words = cut(text);
        words.reverse();
        let mut condition = Condition { words, at, selections, room };
        let found = condition.or(0)?;
        match condition.words.pop() {
            None => Ok(found),
            Some("|") => condition.fail("aggregations after `|` are obsolete Sigma syntax; write a correlation"),
            Some(word) => condition.fail(format!("`{word}` found where `and` or `or` was expected")),
        }
    }

    fn fail<T>(&self, message: impl Into<String>) -> Result<T> {
        fail(self.at, format!("condition: {}", message.into()))
    }

    /// Consumes the next token if it equals `word`, ignoring case.
    fn eat(&mut self, word: &str) -> bool {
        let found = self.words.last().is_some_and(|next| next.eq_ignore_ascii_case(word));
        if found {
            self.words.pop();
        }
        found
    }

    fn or(&mut self, depth: usize) -> Result<Filter> {
        self.chain("or", any_of, |condition| condition.and(depth))
    }

    fn and(&mut self, depth: usize) -> Result<Filter> {
        self.chain("and", all_of, |condition| condition.not(depth))
    }

    fn chain(
        &mut self,
        word: &str,
        join: fn(Vec<Filter>) -> Filter,
        mut part: impl FnMut(&mut Self) -> Result<Filter>,
    ) -> Result<Filter> {
        let mut parts = vec![part(self)?];
        while self.eat(word) {
            parts.push(part(self)?);
        }
        Ok(join(parts))
    }

    fn not(&mut self, depth: usize) -> Result<Filter> {
        if depth > QUERY_DEPTH_MAX {
            return self.fail(format!("nested more than {QUERY_DEPTH_MAX} levels deep"));
        }
        if self.eat("not") {
            return self.not(depth + 1).map(Filter::negated);
        }
        if self.eat("(") {
            let inside = self.or(depth + 1)?;
            return if self.eat(")") { Ok(inside) } else { self.fail("a `)` is missing") };
        }
        match self.words.pop() {
            None | Some(")" | "|") => self.fail("the name of a selection is missing"),
            Some(word) if self.eat("of") => self.some_of(word),
            Some(name) => match self.selections.like(name).next() {
                Some((filter, size)) if !name.contains('*') => {
                    self.room.take(size, self.at)?;
                    Ok(filter.clone())
                }
                _ => self.fail(format!("there is no selection `{name}`; there are {}", self.selections.names())),
            },
        }
    }

    /// Parses `1 of selection_*` or `all of them`.
    fn some_of(&mut self, quantity: &str) -> Result<Filter> {
        let Some(pattern) = self.words.pop() else { return self.fail("expected a selection pattern after `of`") };
        let found: Vec<(&Filter, usize)> = self.selections.like(pattern).collect();
        if found.is_empty() {
            return self.fail(format!("`{pattern}` matches no selection; there are {}", self.selections.names()));
        }
        self.room.take(found.iter().map(|(_, size)| size).sum(), self.at)?;
        let filters = found.into_iter().map(|(filter, _)| filter.clone()).collect();
        match quantity.to_ascii_lowercase().as_str() {
            "1" | "any" => Ok(any_of(filters)),
            "all" => Ok(all_of(filters)),
            _ => self.fail(format!("`{quantity} of` is not known: write `1 of` or `all of`")),
        }
    }
}

fn cut(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for word in text.split_ascii_whitespace() {
        let mut rest = word;
        while let Some(at) = rest.find(['(', ')', '|']) {
            words.extend([&rest[..at], &rest[at..=at]]);
            rest = &rest[at + 1..];
        }
        words.push(rest);
    }
    words.retain(|word| !word.is_empty());
    words
}
