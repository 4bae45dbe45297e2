//! Regular expressions that only list names, as a dashboard's "All" does with thousands of hosts.
//!
//! Compiled, each unescaped dot would take a kilobyte. A sorted list needs little more memory than its text.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Case, FieldTest, Filter, Glob, Set};

/// Stands for a dot, which matches any character. It sorts before all others.
const ANY: char = '\0';
/// What stands around the alternatives is added to each, so it is limited.
const AFFIX_BYTES_MAX: usize = 64;

/// Alternatives such as `(web-1.example|web-2\.example)`, of which one must match the whole text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct NameList {
    text: Arc<str>,
    /// Sorted, so that those with the same beginning are neighbours.
    names: Arc<[Vec<char>]>,
    /// Whether anything may follow a name.
    is_open: bool,
}

impl NameList {
    /// Returns `None` unless the expression has alternatives of plain characters and dots. A group of them may have more
    /// such characters around it, and `.*` at the end, as in `(web-1|web-2):.*`.
    pub fn parse(text: &str) -> Option<NameList> {
        let bare = text.strip_prefix('^').unwrap_or(text);
        let bare = bare.strip_suffix('$').filter(|rest| !rest.ends_with('\\')).unwrap_or(bare);
        let (mut names, is_open) = alternatives(bare).map(|names| (names, false)).or_else(|| group(bare))?;
        names.sort_unstable();
        Some(NameList { text: text.into(), names: names.into(), is_open })
    }

    /// Returns the expression as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether no name has an unescaped dot. Its [filter](NameList::filter) is then one test, however long the list.
    pub(crate) fn is_exact(&self) -> bool {
        !self.is_open && !self.names.iter().any(|name| name.contains(&ANY))
    }

    pub fn matches(&self, text: &str) -> bool {
        // Each entry has the names that match the text's first characters, their number, and the text's rest.
        let mut open = vec![(&self.names[..], 0, text.chars())];
        while let Some((names, at, mut rest)) = open.pop() {
            let next = rest.next();
            if names[0].len() == at && (self.is_open || next.is_none()) {
                return true;
            }
            let Some(letter) = next else { continue };
            for wanted in [Some(ANY), (letter != ANY).then_some(letter)].into_iter().flatten() {
                let from = names.partition_point(|name| name.get(at) < Some(&wanted));
                let to = names.partition_point(|name| name.get(at) <= Some(&wanted));
                if from < to {
                    open.push((&names[from..to], at + 1, rest.clone()));
                }
            }
        }
        false
    }

    /// Returns a filter for the events whose field is present and matches.
    pub fn filter(&self, field: &str) -> Filter {
        let (patterns, plain): (Vec<_>, Vec<_>) =
            self.names.iter().partition(|name| self.is_open || name.contains(&ANY));
        let likes = patterns.into_iter().map(|name| FieldTest::Like(glob(name, self.is_open), Case::Exact));
        let exact = FieldTest::In(Set::Values(plain.into_iter().map(String::from_iter).collect()));
        Filter::Or(likes.chain([exact]).map(|test| Filter::field(field, test)).collect())
    }
}

fn alternatives(text: &str) -> Option<Vec<Vec<char>>> {
    let mut letters = text.chars();
    let mut names = Vec::new();
    let mut name = Vec::new();
    while let Some(letter) = letters.next() {
        match letter {
            '|' => names.push(std::mem::take(&mut name)),
            '.' => name.push(ANY),
            '\\' => name.push(letters.next().filter(char::is_ascii_punctuation)?),
            ANY | '+' | '*' | '?' | '(' | ')' | '[' | ']' | '{' | '}' | '^' | '$' => return None,
            plain => name.push(plain),
        }
    }
    names.push(name);
    Some(names)
}

/// Returns the names of `before(a|b)after`, and whether `.*` follows.
fn group(text: &str) -> Option<(Vec<Vec<char>>, bool)> {
    let closed = text.strip_suffix(".*");
    let (before, rest) = closed.unwrap_or(text).split_once('(')?;
    let (inner, after) = rest.strip_prefix("?:").unwrap_or(rest).rsplit_once(')')?;
    let affix = |text: &str| alternatives(text).filter(|all| all.len() == 1 && text.len() <= AFFIX_BYTES_MAX)?.pop();
    let (before, after) = (affix(before)?, affix(after)?);
    let names = alternatives(inner)?.into_iter().map(|name| [&before[..], &name, &after].concat());
    Some((names.collect(), closed.is_some()))
}

fn glob(name: &[char], is_open: bool) -> Glob {
    let plain_parts = name.split(|letter| *letter == ANY).map(|part| Glob::plain(&String::from_iter(part)).to_string());
    Glob::new(&(plain_parts.collect::<Vec<_>>().join("?") + if is_open { "*" } else { "" }))
}

impl TryFrom<String> for NameList {
    type Error = &'static str;

    fn try_from(text: String) -> Result<NameList, &'static str> {
        NameList::parse(&text).ok_or("not a list of names")
    }
}

impl From<NameList> for String {
    fn from(list: NameList) -> String {
        list.text().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::{TextTest, Whole};
    use super::NameList;

    proptest! {
        #[test]
        fn a_list_matches_what_its_regular_expression_does(list in r"([aé.|]|\\\.){0,12}", text in "[aé.\n\0]{0,3}") {
            let regex = TextTest::Matches(Whole::with_ascii_classes(&list).unwrap());
            prop_assert_eq!(NameList::parse(&format!("({list})")).unwrap().matches(&text), regex.holds(&text));
        }
    }

    #[test]
    fn what_stands_around_a_group_applies_to_each_name() {
        for text in ["^(a|ab)$", "(a|ab):.*", "x(?:a|ab):1"] {
            let regex = regex::Regex::new(&format!("^(?:{text})$")).unwrap();
            for name in ["a", "ab", "ab:", "a:1", "xa:1", "xab:12", "b:1", ""] {
                assert_eq!(NameList::parse(text).unwrap().matches(name), regex.is_match(name), "{text} {name}");
            }
        }
        assert!(["(a)|(b)", "a|b.*", "(a|b)c|d", r"(a|b)\.*"].iter().all(|text| NameList::parse(text).is_none()));
    }
}
