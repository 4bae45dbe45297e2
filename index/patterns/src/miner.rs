//! Collects the shapes of messages, and maps each to its template.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::learn::learn;
use crate::line::{Kind, Line};
use crate::template::{self, EqualValues};
use crate::{Lookup, shape, vocabulary};

/// Names a shape that was added to a [`Miner`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ShapeId(usize);

/// Collects messages. Its memory grows with the number of distinct shapes.
#[derive(Clone, Debug, Default)]
pub struct Miner {
    shapes: Vec<String>,
    ids: Lookup<String, ShapeId>,
}

/// The templates of a set of messages.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Patterns {
    ids: Lookup<String, ShapeId>,
    templates: Vec<String>,
    /// The position in `templates` for each shape.
    by_shape: Vec<usize>,
    /// The position in `templates` for each signature. Filled only for a sample, as is `words`.
    by_signature: BTreeMap<String, usize>,
    /// The constant words of all templates.
    words: BTreeSet<String>,
}

impl Miner {
    /// Adds a message.
    pub fn add(&mut self, message: &str) -> ShapeId {
        self.add_shape(shape(message))
    }

    /// Adds the result of [`shape`].
    pub fn add_shape(&mut self, shape: String) -> ShapeId {
        *self.ids.entry(shape).or_insert_with_key(|shape| {
            self.shapes.push(shape.clone());
            ShapeId(self.shapes.len() - 1)
        })
    }

    /// Finds the templates of the messages.
    pub fn finish(self) -> Patterns {
        self.into_patterns(EqualValues::Shown)
    }

    /// Like [`Miner::finish`], for templates that must also fit messages which were not added.
    pub fn finish_sample(self) -> Patterns {
        self.into_patterns(EqualValues::Hidden)
    }

    fn into_patterns(self, equal_values: EqualValues) -> Patterns {
        let mut lines: Vec<Line<'_>> = self.shapes.iter().map(|shape| Line::parse(shape)).collect();
        let mut patterns = Patterns { ids: self.ids, by_shape: vec![0; lines.len()], ..Patterns::default() };
        for (at, group) in learn(&mut lines).into_iter().enumerate() {
            let members: Vec<&Line<'_>> = group.lines.iter().map(|line| &lines[*line]).collect();
            patterns.templates.push(template::common(&members, equal_values));
            for line in group.lines {
                patterns.by_shape[line] = at;
            }
            if equal_values == EqualValues::Hidden {
                patterns.by_signature.insert(group.terms.join(" "), at);
                patterns.words.extend(group.terms.into_iter().map(str::to_owned));
            }
        }
        patterns
    }
}

impl Patterns {
    /// Returns the template of a shape. Panics if the id is of another miner.
    pub fn template(&self, shape: ShapeId) -> &str {
        &self.templates[self.by_shape[shape.0]]
    }

    /// Returns the template of any message. One that fits no known template gets its own.
    pub fn template_of(&self, message: &str) -> Cow<'_, str> {
        let shape = shape(message);
        if let Some(id) = self.ids.get(&shape) {
            return Cow::Borrowed(self.template(*id));
        }
        let line = Line::parse(&shape);
        self.fitting(line.clone()).map_or_else(|| Cow::Owned(template::masked(&line)), Cow::Borrowed)
    }

    /// Returns the template that the line has if its unknown words are values.
    fn fitting(&self, mut line: Line<'_>) -> Option<&str> {
        let term_count = line.terms().len();
        for token in &mut line.tokens {
            if token.kind == Kind::Word && !self.words.contains(token.text) && !vocabulary::is_outcome(token.text) {
                token.kind = Kind::Value;
            }
        }
        let terms = line.terms();
        // A new sentence must not disappear in a placeholder.
        let is_mostly_known = terms.len() + 1 >= term_count;
        let at = self.by_signature.get(&terms.join(" ")).filter(|_| is_mostly_known)?;
        Some(&self.templates[*at])
    }
}

impl fmt::Debug for Patterns {
    /// Leaves out the templates, which are the content of events.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Patterns").field("templates", &self.templates.len()).finish_non_exhaustive()
    }
}
