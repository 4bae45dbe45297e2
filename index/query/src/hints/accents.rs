//! Hints about `é` as one character or as two, where characters are compared as they are stored.

use std::collections::BTreeMap;

use super::each_test;
use crate::error::shown;
use crate::letters::{composed, decomposed};
use crate::{FieldTest, Filter, Glob, GlobPart, Pattern, Pipe, Query};

impl Query {
    /// Returns a filter for the events that its patterns miss only because of how accents are encoded, with the hint to
    /// give if there are any.
    pub fn accent_probe(&self) -> Option<(Filter, String)> {
        let mut missed = Vec::new();
        each_test(&self.filter, &mut |field, test| {
            let on_field = |test| Filter::Field { field: field.clone(), test };
            let others = other_spellings(test).into_iter();
            missed.extend(others.map(|other| on_field(other).and(on_field(test.clone()).negated())));
        });
        let hint = "the pattern misses events whose accents are encoded differently: `é` can be one character, or `e` \
                    and a mark; a regular expression with (é|e\\pM) matches both, as do words and phrases";
        (!missed.is_empty()).then(|| (Filter::Or(missed), hint.to_owned()))
    }

    /// Returns a hint if the query groups, and two of the `texts` in its result differ only in that encoding.
    pub fn accent_hint<'t>(&self, texts: impl Iterator<Item = &'t str>) -> Option<String> {
        let groups = |pipe: &&Pipe| {
            matches!(pipe, Pipe::Stats(_) | Pipe::Top(_) | Pipe::Uniq(_) | Pipe::FieldValues(_) | Pipe::Facets(_))
        };
        self.pipes.iter().find(groups)?;
        let mut spellings = BTreeMap::new();
        let mut accented = texts.filter(|text| !text.is_ascii());
        let twin = accented.find(|text| *spellings.entry(composed(text)).or_insert(*text) != *text)?;
        Some(format!("`{}` is counted as two values, because its accents are encoded in two ways", shown(twin)))
    }
}

fn other_spellings(test: &FieldTest) -> Vec<FieldTest> {
    let patterns = match test {
        FieldTest::Regex(pattern) if !pattern.text().is_ascii() => {
            let spellings = [composed(pattern.text()), with_separate_marks(pattern.text())];
            spellings.into_iter().filter(|other| other != pattern.text()).collect()
        }
        FieldTest::Like(glob, case) if glob.parts().contains(&GlobPart::One) => {
            let flags = if *case == crate::Case::Folded { "(?is)" } else { "(?s)" };
            vec![format!("{flags}^{}$", with_marks_after_wildcards(glob))]
        }
        _ => Vec::new(),
    };
    patterns.iter().filter_map(|text| Pattern::new(text).ok()).map(FieldTest::Regex).collect()
}

/// Decomposes the letters of a regular expression, except in classes, where a letter and its mark would be alternatives.
fn with_separate_marks(pattern: &str) -> String {
    let parts = pattern.split_inclusive(['[', ']']);
    parts.map(|part| if part.ends_with(']') { part.to_owned() } else { decomposed(part) }).collect()
}

fn with_marks_after_wildcards(glob: &Glob) -> String {
    let pattern_of = |part: &GlobPart| match part {
        GlobPart::Text(text) => regex::escape(text),
        GlobPart::One => r".\pM*".to_owned(),
        GlobPart::Many => ".*".to_owned(),
    };
    glob.parts().iter().map(pattern_of).collect()
}
