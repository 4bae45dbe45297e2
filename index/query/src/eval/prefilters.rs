//! A prefilter for many tests: one pass over the bytes finds their required literals, and only the tests with a hit are
//! evaluated.

use aho_corasick::AhoCorasick;

/// Minimum number of literals for a prefilter. Fewer are searched individually.
const TEXTS_MIN: usize = 8;

/// A multi-pattern search that maps literals to the tests that require them.
#[derive(Clone, Debug)]
pub(super) struct Prefilters {
    search: AhoCorasick,
    /// Index of the test for each literal.
    tests: Vec<usize>,
    /// Tests with no known literal.
    others: Vec<usize>,
}

impl Prefilters {
    /// Builds a prefilter. For each test, `tests` gives literals of which at least one occurs, ignoring ASCII case,
    /// whenever the test matches, or `None` if none are known. Returns `None` if a prefilter would not pay off.
    pub(super) fn new<'t>(tests: impl Iterator<Item = Option<Vec<&'t str>>>) -> Option<Prefilters> {
        let mut texts = Vec::new();
        let mut of = Vec::new();
        let mut others = Vec::new();
        for (test, needed) in tests.enumerate() {
            match needed {
                Some(needed) => {
                    of.extend(needed.iter().map(|_| test));
                    texts.extend(needed);
                }
                None => others.push(test),
            }
        }
        if texts.len() < TEXTS_MIN {
            return None;
        }
        // If there are too many literals for the automaton, they are searched individually as well.
        let search = AhoCorasick::builder().ascii_case_insensitive(true).build(&texts).ok()?;
        Some(Prefilters { search, tests: of, others })
    }

    /// Whether any candidate test satisfies `holds`.
    pub(super) fn any(&self, bytes: &[u8], holds: impl Fn(usize) -> bool) -> bool {
        let mut evaluated = Vec::new();
        self.others.iter().any(|test| holds(*test))
            || self.search.find_overlapping_iter(bytes).any(|found| {
                let test = self.tests[found.pattern().as_usize()];
                if evaluated.contains(&test) {
                    return false;
                }
                evaluated.push(test);
                holds(test)
            })
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn only_tests_whose_literals_occur_are_evaluated_and_each_once() {
        let texts = ["alpha", "beta", "gamma", "delta", "eps", "zeta", "eta", "theta", "lambda"];
        let tests = texts.iter().map(|text| Some(vec![*text])).chain([None]);
        let prefilters = Prefilters::new(tests).expect("there are many");
        let evaluated = RefCell::new(Vec::new());
        let none = |test| {
            evaluated.borrow_mut().push(test);
            false
        };
        assert!(!prefilters.any(b"ZETA, zeta and Gamma", none));
        assert_eq!(*evaluated.borrow(), [9, 5, 6, 2], "what lies within another text counts, too");
        assert!(prefilters.any(b"beta", |test| test == 1));
        assert!(Prefilters::new([Some(vec!["one"]), None].into_iter()).is_none());
    }
}
