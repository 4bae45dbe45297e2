//! Finds the words that are values because they vary between lines which are otherwise equal.
//!
//! Each group of lines proposes *holes*: one of its words, or a few of its rarest words together. Groups that are
//! equal apart from a hole are siblings, and a hole with enough siblings holds values. All groups decide at once, so
//! their order does not matter.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use crate::line::{Kind, Line};
use crate::{Lookup, PLACEHOLDER, vocabulary};

/// Each round can reveal siblings that differed in one more place.
const ROUNDS_MAX: usize = 4;
const HOLE_WORDS_MAX: usize = 4;
/// Siblings that show a word to be a value. Two are often two statements, such as `read lock` and `page lock`.
const FEW_SIBLINGS: usize = 3;
/// Siblings that are needed where words are rarely values: more than a program has similar statements.
const MANY_SIBLINGS: usize = 8;
/// Constant words that must remain for few siblings to suffice.
const CONTEXT_WORDS_MIN: usize = 3;

/// The lines that have the same terms.
pub(crate) struct Group<'a> {
    pub(crate) terms: Vec<&'a str>,
    pub(crate) lines: Vec<usize>,
}

struct Hole {
    group: usize,
    /// Positions among the terms of the group.
    positions: Vec<usize>,
    /// A hash of all other terms, which siblings share.
    context: u64,
    /// Whether it is evidence for its siblings. Participles only follow the evidence of other words.
    counts: bool,
    siblings_needed: usize,
}

/// Marks the words that vary as values, and returns the resulting groups.
pub(crate) fn learn<'a>(lines: &mut [Line<'a>]) -> Vec<Group<'a>> {
    let mut groups = grouped(lines);
    for _ in 0..ROUNDS_MAX {
        let holes = confirmed_holes(&groups, lines);
        if holes.is_empty() {
            break;
        }
        for holes in holes.chunk_by(|a, b| a.group == b.group) {
            for line in &groups[holes[0].group].lines {
                mark_values(&mut lines[*line], holes);
            }
        }
        groups = grouped(lines);
    }
    groups
}

fn grouped<'a>(lines: &[Line<'a>]) -> Vec<Group<'a>> {
    let mut groups: Vec<Group<'a>> = Vec::new();
    let mut by_terms = Lookup::default();
    for (at, line) in lines.iter().enumerate() {
        let group = *by_terms.entry(line.terms()).or_insert_with_key(|terms: &Vec<&str>| {
            groups.push(Group { terms: terms.clone(), lines: Vec::new() });
            groups.len() - 1
        });
        groups[group].lines.push(at);
    }
    groups
}

fn mark_values(line: &mut Line<'_>, holes: &[Hole]) {
    let tokens = line.term_positions();
    for position in holes.iter().flat_map(|hole| &hole.positions) {
        line.tokens[tokens[*position]].kind = Kind::Value;
    }
}

fn confirmed_holes(groups: &[Group<'_>], lines: &[Line<'_>]) -> Vec<Hole> {
    let mut frequencies: Lookup<&str, usize> = Lookup::default();
    for term in groups.iter().flat_map(|group| &group.terms) {
        *frequencies.entry(term).or_default() += 1;
    }
    let mut siblings: Lookup<u64, usize> = Lookup::default();
    let mut holes = Vec::new();
    for (at, group) in groups.iter().enumerate() {
        let hash = group.hash();
        // A group that has a value in the hole is a sibling with each of its shapes.
        *siblings.entry(hash).or_default() += group.lines.len();
        let proposed = group.proposed_holes(lines, &frequencies);
        holes.extend(proposed.into_iter().filter_map(|positions| group.hole(at, hash, positions)));
    }
    for hole in holes.iter().filter(|hole| hole.counts) {
        *siblings.entry(hole.context).or_default() += 1;
    }
    holes.retain(|hole| siblings.get(&hole.context).is_some_and(|found| *found >= hole.siblings_needed));
    holes
}

impl Group<'_> {
    /// A sum, so that a term can be exchanged without reading the others.
    fn hash(&self) -> u64 {
        self.terms.iter().enumerate().fold(0, |sum, (at, term)| sum.wrapping_add(term_hash(at, term)))
    }

    fn proposed_holes(&self, lines: &[Line<'_>], frequencies: &Lookup<&str, usize>) -> Vec<Vec<usize>> {
        let mut words: Vec<usize> = (0..self.terms.len()).collect();
        for line in self.lines.iter().map(|line| &lines[*line]) {
            let tokens = line.term_positions();
            words.retain(|at| line.tokens[tokens[*at]].kind == Kind::Word);
        }
        words.retain(|at| !vocabulary::is_outcome(self.terms[*at]));
        words.sort_by_cached_key(|at| frequencies.get(self.terms[*at]));
        let single = words.iter().map(|at| vec![*at]);
        let rarest = (2..=HOLE_WORDS_MAX.min(words.len())).map(|count| words[..count].to_vec());
        let is_rarer_than_rest = |hole: &Vec<usize>| {
            let frequency = |rank: usize| words.get(rank).and_then(|at| frequencies.get(self.terms[*at]));
            frequency(hole.len() - 1) != frequency(hole.len())
        };
        single.chain(rarest.filter(is_rarer_than_rest)).collect()
    }

    /// Returns `None` if too little of the line would remain.
    fn hole(&self, group: usize, hash: u64, positions: Vec<usize>) -> Option<Hole> {
        let remaining = self.terms.iter().filter(|term| **term != PLACEHOLDER).count() - positions.len();
        if remaining < positions.len() {
            return None;
        }
        let exchange = |hash: u64, at: &usize| {
            hash.wrapping_sub(term_hash(*at, self.terms[*at])).wrapping_add(term_hash(*at, PLACEHOLDER))
        };
        let context = positions.iter().fold(hash, exchange);
        let counts = !positions.iter().any(|at| vocabulary::is_participle(self.terms[*at]));
        // The first word usually names the operation.
        let is_likely = counts && remaining >= CONTEXT_WORDS_MIN && positions.len() == 1 && positions[0] > 0;
        let siblings_needed = if is_likely { FEW_SIBLINGS } else { MANY_SIBLINGS };
        Some(Hole { group, positions, context, counts, siblings_needed })
    }
}

fn term_hash(position: usize, term: &str) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one((position, term))
}
