//! Compiles regular expressions as Loki's users write them.
//!
//! Go's RE2 syntax treats several characters as literals that the `regex` crate rejects, such as the brace in
//! `{"level"`.

use crate::{BadPattern, Pattern};

/// Compiles a pattern. Errors refer to the text as written.
pub(super) fn compile(text: &str) -> Result<Pattern, BadPattern> {
    Pattern::new(text).or_else(|why| Pattern::new(&escape_literals(text)).map_err(|_| why))
}

/// Compiles a pattern whose Perl classes and word boundaries know only ASCII. Errors refer to the text as written.
pub(super) fn compile_with_ascii_classes(text: &str) -> Result<Pattern, BadPattern> {
    Pattern::new(&narrow_classes(&escape_literals(text))).map_err(|why| Pattern::new(text).err().unwrap_or(why))
}

fn narrow_classes(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((plain, _)) = rest.split_once('\\') {
        out.push_str(plain);
        rest = &rest[plain.len()..];
        let (escape, after) = rest.split_at(escape_len(rest));
        // Classes may be nested, so these replacements also work inside of brackets.
        out.push_str(match escape {
            r"\d" => "[0-9]",
            r"\D" => "[^0-9]",
            r"\s" => r"[\t\n\f\r ]",
            r"\S" => r"[^\t\n\f\r ]",
            r"\w" => "[0-9A-Za-z_]",
            r"\W" => "[^0-9A-Za-z_]",
            r"\b" => r"(?-u:\b)",
            r"\B" => r"(?-u:\B)",
            // In Go these are the characters themselves, not the ends of a word.
            r"\<" => "<",
            r"\>" => ">",
            other => other,
        });
        rest = after;
    }
    out + rest
}

fn escape_literals(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    let mut in_class = false;
    while let Some(c) = rest.chars().next() {
        if let Some(quoted) = rest.strip_prefix(r"\Q") {
            let literal;
            (literal, rest) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            out.push_str(&regex::escape(literal));
            continue;
        }
        let len = match c {
            '\\' => escape_len(rest),
            '[' if in_class => named_class_len(rest),
            // A bracket at the start of a class does not close it.
            '[' => ["[^]", "[]", "[^", "["].into_iter().find(|open| rest.starts_with(open)).map_or(1, str::len),
            _ => c.len_utf8(),
        };
        let follows_class = || [r"\w", r"\d", r"\s", r"\W", r"\D", r"\S"].iter().any(|class| out.ends_with(class));
        let is_literal = match in_class {
            true => c == '[' && len == 1 || c == '-' && follows_class(),
            false => c == '{' && !is_repetition(rest),
        };
        if is_literal {
            out.push('\\');
        }
        in_class = if in_class { c != ']' } else { c == '[' };
        out.push_str(&rest[..len]);
        rest = &rest[len..];
    }
    out
}

/// Returns the length of an escape such as `\d`, `\p{Greek}` or `\x{1F600}`.
fn escape_len(text: &str) -> usize {
    match [r"\p{", r"\P{", r"\x{"].iter().any(|open| text.starts_with(open)) {
        true => text.find('}').map_or(text.len(), |end| end + 1),
        false => text.chars().take(2).map(char::len_utf8).sum(),
    }
}

/// Returns the length of a class such as `[:alpha:]`, or 1 for any other bracket.
fn named_class_len(text: &str) -> usize {
    let name =
        text.strip_prefix("[:").map(|name| name.trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '^'));
    name.and_then(|rest| rest.strip_prefix(":]")).map_or(1, |rest| text.len() - rest.len())
}

/// Whether the text starts with `{3}`, `{3,}` or `{3,5}`.
fn is_repetition(text: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let rest = text[1..].trim_start_matches(is_digit);
    text[1..].starts_with(is_digit)
        && rest.strip_prefix(',').unwrap_or(rest).trim_start_matches(is_digit).starts_with('}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_can_be_limited_to_ascii() {
        for (expression, found, missed) in [
            (r"^\d\w\s$", "1a ", "1é "),
            (r"^[\w-.]+$", "a-b.c", "ä-b"),
            (r"^[^\d]\W$", "٣é", "3é"),
            (r"^\\d\<$", r"\d<", "1<"),
            (r"a\b", "aé", "ab"),
            (r"^\w{200}$", &"a".repeat(200), "a"),
        ] {
            let pattern = compile_with_ascii_classes(expression).expect(expression);
            assert!(pattern.regex().is_match(found) && !pattern.regex().is_match(missed), "{expression}");
        }
        assert_eq!(compile_with_ascii_classes(r"\d(").err(), Pattern::new(r"\d(").err());
    }

    #[test]
    fn literals_are_read_as_in_go() {
        for (expression, found, missed) in [
            (r#".+{"accept":{.*"#, r#"x{"accept":{"#, r#"x"accept":"#),
            (r"^{a{2}\p{Greek}{,3}$", "{aaλ{,3}", "{aλ{,3}"),
            (r"^[\w-.]+$", "a-b.c", "a/b"),
            (r"^[[:digit:][b]+{$", "1[b{", "1a{"),
            (r"^[]{]\Qa.b\E$", "]a.b", "]axb"),
        ] {
            let pattern = compile(expression).expect(expression);
            assert!(pattern.regex().is_match(found) && !pattern.regex().is_match(missed), "{expression}");
        }
        for wrong in ["a(", "[a", r"\", r"\p{"] {
            assert_eq!(compile(wrong).err(), Pattern::new(wrong).err());
        }
    }
}
