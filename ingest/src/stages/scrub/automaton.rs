//! Finds hundreds of short patterns in one pass: an Aho-Corasick automaton over the byte classes of [`super::trie`].
//!
//! In a pattern, `0` matches any digit and a space matches punctuation, whitespace or either end of the text. The cost
//! per byte does not depend on the number of patterns.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;

use super::trie::{CLASSES, Trie, class};

/// Maximum pattern length. Longer patterns are truncated.
pub(crate) const PATTERN_MAX: usize = 14;
/// Each step depends on the previous step's memory load, so several parts of the text are scanned in parallel.
const LANES: usize = 4;
/// Number of bytes that a lane needs to reach the correct state.
const OVERLAP: usize = PATTERN_MAX - 1;
const STEPS_MAX: usize = u64::BITS as usize;
/// Number of bytes scanned before matches are reported.
const BLOCK: usize = LANES * (STEPS_MAX - OVERLAP) + OVERLAP;
/// Below this length the overlap costs more than the lanes save.
const BLOCK_MIN: usize = 40;

pub(crate) struct Automaton<T> {
    /// One column of next states per byte class. States are numbered by depth, so the frequent ones share cache lines.
    next: Vec<u16>,
    /// Start of each byte's column in `next`.
    columns: [u32; 256],
    /// The first state in which a pattern ends; all later states are matches too. A power of two.
    first_match: usize,
    /// Values and lengths of the patterns that end in each match state.
    matches: Vec<Vec<(T, usize)>>,
}

impl<T: Copy + PartialEq> Automaton<T> {
    pub(crate) fn new(patterns: impl IntoIterator<Item = (Vec<u8>, T)>) -> Automaton<T> {
        let mut trie = Trie::new();
        for (mut pattern, value) in patterns {
            pattern.truncate(PATTERN_MAX);
            let len = pattern.len() - usize::from(pattern.starts_with(b" "));
            trie.insert(pattern, (value, len));
        }
        let (quiet, matching): (Vec<usize>, Vec<usize>) =
            complete(&mut trie).iter().partition(|node| trie.values[**node].is_empty());
        let first_match = quiet.len().next_power_of_two();
        let mut state_of = vec![0; trie.edges.len()];
        for (node, state) in quiet.iter().zip(0..).chain(matching.iter().zip(first_match..)) {
            state_of[*node] = state;
        }
        // An odd number of cache lines keeps the columns in different cache sets.
        let height = (first_match + matching.len()).next_multiple_of(64) + 32;
        let mut next = vec![0; CLASSES * height];
        for (edges, state) in trie.edges.iter().zip(&state_of) {
            for (class, target) in edges.iter().enumerate() {
                next[class * height + state] = state_of[usize::from(*target)] as u16;
            }
        }
        let columns = std::array::from_fn(|byte| (class(byte as u8) * height) as u32);
        let matches = matching.iter().map(|node| std::mem::take(&mut trie.values[*node])).collect();
        Automaton { next, columns, first_match, matches }
    }

    #[inline(always)]
    fn step(&self, state: usize, byte: u8) -> usize {
        self.next[(self.columns[usize::from(byte)] as usize).wrapping_add(state)].into()
    }

    /// Returns whether the text is short and has no match. True for most fields, and cheaper than [`Automaton::find`].
    #[inline]
    pub(crate) fn rules_out(&self, text: &[u8]) -> bool {
        if text.len() >= BLOCK_MIN {
            return false;
        }
        let mut state = self.step(0, b' ');
        let mut seen = 0;
        if text.len() > BLOCK_MIN / 2 {
            // Scan two overlapping halves in parallel.
            let half = (text.len() + PATTERN_MAX) / 2;
            let mut first = state;
            state = 0;
            for (a, b) in text[..half].iter().zip(&text[text.len() - half..]) {
                first = self.step(first, *a);
                state = self.step(state, *b);
                seen |= first | state;
            }
        } else {
            for byte in text {
                state = self.step(state, *byte);
                seen |= state;
            }
        }
        seen | self.step(state, b' ') < self.first_match
    }

    /// Reports matches in the order of their ends; a pattern's leading space is not part of its match. `report` returns
    /// an offset up to which it needs no further matches.
    #[inline]
    pub(crate) fn find(&self, text: &[u8], mut report: impl FnMut(T, Range<usize>) -> usize) {
        let mut report = |state: usize, end: usize| {
            let matches = self.matches[state - self.first_match].iter();
            matches.fold(0, |_, (value, len)| report(*value, end.saturating_sub(*len)..end.min(text.len())))
        };
        let mut state = self.step(0, b' ');
        let mut at = 0;
        let mut wanted = 0;
        while text.len() - at >= BLOCK_MIN {
            let stride = ((text.len() - at).min(BLOCK) - OVERLAP) / LANES;
            let mut states = [[0; STEPS_MAX]; LANES];
            let matched = self.read_lanes(&text[at..], stride, &mut state, &mut states);
            for (lane, states) in states.iter().enumerate().take(if matched == 0 { 0 } else { LANES }) {
                let mut steps = if lane == 0 { matched } else { matched >> OVERLAP << OVERLAP };
                while steps != 0 {
                    let step = steps.trailing_zeros() as usize;
                    steps &= steps - 1;
                    if usize::from(states[step]) >= self.first_match {
                        wanted = report(states[step].into(), at + lane * stride + step + 1);
                    }
                }
            }
            at += LANES * stride + OVERLAP;
            if wanted > at + PATTERN_MAX {
                state = 0;
                at = wanted - PATTERN_MAX;
            }
        }
        for at in at..text.len() + 1 {
            state = self.step(state, text.get(at).copied().unwrap_or(b' '));
            if state >= self.first_match {
                report(state, at + 1);
            }
        }
    }

    /// Reads lanes that start `stride` bytes apart. Returns a bit for each step at which a lane has a match, and stores
    /// the states of those steps.
    #[inline(never)]
    fn read_lanes(&self, text: &[u8], stride: usize, state: &mut usize, states: &mut [[u16; STEPS_MAX]; LANES]) -> u64 {
        let steps = (stride + OVERLAP).min(STEPS_MAX);
        let lane = |n: usize| &text[n * stride..][..steps];
        let lanes = [lane(0), lane(1), lane(2), lane(3)];
        let mut current = [*state, 0, 0, 0];
        let mut matched = 0;
        for step in 0..steps {
            let mut any = 0;
            for n in 0..LANES {
                current[n] = self.step(current[n], lanes[n][step]);
                any |= current[n];
            }
            if any >= self.first_match {
                matched |= 1 << step;
                (0..LANES).for_each(|n| states[n][step] = current[n] as u16);
            }
        }
        *state = current[LANES - 1];
        matched
    }
}

/// Gives each node the missing edges and the values of its longest proper suffix. Returns the nodes by depth.
fn complete<T: Clone>(trie: &mut Trie<T>) -> Vec<usize> {
    let children = trie.edges[0].into_iter().filter(|child| *child != 0);
    let mut queue: VecDeque<(usize, usize)> = children.map(|child| (child.into(), 0)).collect();
    let mut order = vec![0];
    while let Some((node, suffix)) = queue.pop_front() {
        order.push(node);
        let inherited = trie.values[suffix].clone();
        trie.values[node].extend(inherited);
        for class in 0..CLASSES {
            match (trie.edges[node][class], trie.edges[suffix][class]) {
                (0, fallback) => trie.edges[node][class] = fallback,
                (child, fallback) => queue.push_back((child.into(), fallback.into())),
            }
        }
    }
    order
}

/// Expands a pattern that ends in a digit into one pattern for each non-digit byte that can follow.
pub(crate) fn ending_number(pattern: &str) -> Vec<Vec<u8>> {
    let followers = (0..=u8::MAX).filter(|byte| !byte.is_ascii_digit());
    followers.map(|byte| pattern.bytes().chain([byte]).collect()).collect()
}

impl<T> fmt::Debug for Automaton<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Automaton({} states)", self.next.len() / CLASSES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_are_found_once_at_every_offset() {
        let automaton = Automaton::new([(b" abcdefghijk0 ".to_vec(), 'a'), (b"k0 ".to_vec(), 'b')]);
        for (before, after) in (0..2 * BLOCK).flat_map(|before| (0..BLOCK).map(move |after| (before, after))) {
            let text = format!("{}ABCdefghijk7{}", "-".repeat(before), ".".repeat(after));
            assert!(!automaton.rules_out(text.as_bytes()), "{text}");
            let mut found = Vec::new();
            automaton.find(text.as_bytes(), |value, span| {
                found.push((value, span.start));
                0
            });
            assert_eq!(found, [('a', before), ('b', before + 10)], "{text}");
        }
    }
}
