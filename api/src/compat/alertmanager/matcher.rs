//! Label matchers in Alertmanager's JSON format.

use serde::{Deserialize, Serialize};

/// A matcher for one label.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub(super) struct Matcher {
    pub(super) name: String,
    pub(super) value: String,
    #[serde(default)]
    pub(super) is_regex: bool,
    #[serde(default = "yes")]
    pub(super) is_equal: bool,
}

fn yes() -> bool {
    true
}

/// Operators with their (`is_regex`, `is_equal`) flags. Longer ones come first, since a shorter one is their prefix.
const RELATIONS: [(&str, bool, bool); 4] =
    [("=~", true, true), ("!~", true, false), ("!=", false, false), ("=", false, true)];

impl Matcher {
    /// Formats the matcher as text: `host=~"web.*"`.
    pub(super) fn text(&self) -> String {
        let relation = RELATIONS.iter().find(|(_, regex, equal)| (*regex, *equal) == (self.is_regex, self.is_equal));
        let (relation, ..) = relation.expect("all four are there");
        let value = self.value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        format!("{}{relation}\"{value}\"", self.name)
    }

    /// Parses the text form that [`Matcher::text`] and the node write.
    pub(super) fn of_text(text: &str) -> Option<Matcher> {
        let (name, rest) = text.split_at(text.find(['=', '!'])?);
        let relation = RELATIONS.iter().find_map(|(relation, regex, equal)| {
            let value = rest.strip_prefix(relation)?.strip_prefix('"')?.strip_suffix('"')?;
            Some((value, *regex, *equal))
        });
        let (value, is_regex, is_equal) = relation?;
        Some(Matcher { name: name.to_owned(), value: unescaped(value), is_regex, is_equal })
    }
}

fn unescaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        let escaped = if letter == '\\' { letters.next() } else { None };
        out.push(match escaped {
            Some('n') => '\n',
            Some(other) => other,
            None => letter,
        });
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_read_as_written() {
        for (is_regex, is_equal) in [(true, true), (true, false), (false, true), (false, false)] {
            for value in ["web1", "", "a\"b\\d\n=~\"", "\\"] {
                let matcher = Matcher { name: "host".to_owned(), value: value.to_owned(), is_regex, is_equal };
                assert_eq!(Matcher::of_text(&matcher.text()), Some(matcher));
            }
        }
        for wrong in ["", "host", "host=web1", "host=~x\""] {
            assert_eq!(Matcher::of_text(wrong), None, "{wrong}");
        }
    }
}
