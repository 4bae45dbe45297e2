//! Bounds the depth of a template before MiniJinja sees it.
//!
//! The library limits nested brackets and blocks. But it also recurses for each link of a chain such as `----1`,
//! `a|f|f|f` or `elif`, and for each level of a value that statements have wrapped again and again. Every link and level
//! takes at least one *term*: a name, an operator or an opening bracket.

use crate::limits::{TEMPLATE_BINDING_TERMS_MAX, TEMPLATE_BRANCHES_MAX, TEMPLATE_BYTES_MAX, TEMPLATE_TAG_TERMS_MAX};

/// The limit that a template exceeds.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Excess {
    #[error("a template has at most {TEMPLATE_BYTES_MAX} bytes")]
    Bytes,
    #[error("a tag of a template has at most {TEMPLATE_TAG_TERMS_MAX} names and operators")]
    Terms,
    #[error("the tags `set`, `with` and `for` have at most {TEMPLATE_BINDING_TERMS_MAX} names and operators in all")]
    Bindings,
    #[error("a template has at most {TEMPLATE_BRANCHES_MAX} branches with `elif`")]
    Branches,
    #[error("a template cannot have a recursive loop")]
    RecursiveLoop,
}

/// Checks whatever looks like a tag, also within strings and comments. So it cannot miss one that the library finds.
pub(super) fn check(source: &str) -> Result<(), Excess> {
    if source.len() > TEMPLATE_BYTES_MAX {
        return Err(Excess::Bytes);
    }
    let mut branches = 0;
    let mut binding_terms = 0;
    for (start, _) in source.match_indices('{') {
        let statement = match &source.as_bytes()[start + 1..] {
            [b'%', tag @ ..] => terms(tag, b"%}")?,
            [b'{', tag @ ..] => {
                terms(tag, b"}}")?;
                continue;
            }
            _ => continue,
        };
        let mut names = statement.iter().copied().filter(|term| is_in_name(&term[0]));
        match (names.next(), names.next_back()) {
            (Some(b"for"), Some(b"recursive")) => return Err(Excess::RecursiveLoop),
            (Some(b"set" | b"with" | b"for"), _) => binding_terms += statement.len(),
            (Some(b"elif"), _) => branches += 1,
            _ => {}
        }
    }
    if branches > TEMPLATE_BRANCHES_MAX {
        return Err(Excess::Branches);
    }
    if binding_terms > TEMPLATE_BINDING_TERMS_MAX { Err(Excess::Bindings) } else { Ok(()) }
}

/// Returns the terms up to the `end` of a tag. As in the library, that does not count within strings and brackets.
fn terms<'t>(mut rest: &'t [u8], end: &[u8]) -> Result<Vec<&'t [u8]>, Excess> {
    let mut terms = Vec::new();
    let mut open_brackets = 0;
    while let Some(first) = rest.first() {
        let mut length = 1;
        match first {
            _ if open_brackets == 0 && rest.starts_with(end) => break,
            // The library stops at these with an error.
            b'\\' => break,
            b')' | b']' | b'}' if open_brackets == 0 => break,
            b')' | b']' | b'}' => open_brackets -= 1,
            b'"' | b'\'' => length = string_length(rest),
            b',' | b':' | b'0'..=b'9' => {}
            _ if first.is_ascii_whitespace() => {}
            _ => {
                open_brackets += usize::from(b"([{".contains(first));
                length = rest.iter().take_while(|byte| is_in_name(byte)).count().max(1);
                terms.push(&rest[..length]);
            }
        }
        if terms.len() > TEMPLATE_TAG_TERMS_MAX {
            return Err(Excess::Terms);
        }
        rest = &rest[length..];
    }
    Ok(terms)
}

fn is_in_name(byte: &u8) -> bool {
    byte.is_ascii_alphabetic() || *byte == b'_'
}

/// Returns the length of the string whose quote begins `text`.
pub(super) fn string_length(text: &[u8]) -> usize {
    let mut at = 1;
    while at < text.len() && text[at] != text[0] {
        at += if text[at] == b'\\' { 2 } else { 1 };
    }
    text.len().min(at + 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::template::{environment, metered};

    /// The start, the link and the end of each kind of chain.
    const CHAINS: [[&str; 3]; 13] = [
        ["{{ ", "-", "1 }}"],
        ["{{ ", "not ", "count }}"],
        ["{{ count", "+1", " }}"],
        ["{{ 1", "|abs", " }}"],
        ["{{ labels", ".0 ", " }}"],
        ["{{ labels", "[0]", " }}"],
        ["{{ dict", "()", " }}"],
        ["{{ ", "1 if 0 else ", "1 }}"],
        [r#"{{ "\"}}" ~ {1: {1: 1}}"#, "~1", " }}"],
        ["{# {{ ' #}{{ 1", "+1", " }}'"],
        ["{% if 0 %}", "{%- elif 0 %}", "{% endif %}"],
        ["{% set a = 1 %}", "{% set a = [[[[[[[[[[[[[[[[a]]]]]]]]]]]]]]]] %}", "{{ a }}"],
        ["{% set a = 1 %}", "{% set a = a, %}", "{{ a|pprint }}"],
    ];

    #[test]
    fn every_chain_is_refused_before_it_can_overflow_the_stack() {
        for [start, link, end] in CHAINS {
            let chain = |length| [start, &link.repeat(length), end].concat();
            let refused = (1..500).find(|length| check(&chain(*length)).is_err()).expect(link);
            assert!(refused > 40, "{link}");
            // An overflow would abort the test.
            let _ = environment().render_str(&metered(&chain(refused - 1)).unwrap(), ());
        }
    }

    #[test]
    fn text_and_tables_of_constants_do_not_count() {
        assert_eq!(check(&r#"{"it's": {{ title }}, "a-b": {"c": "{{ count }}"}}"#.repeat(2_000)), Ok(()));
        assert_eq!(check(&["{% set teams = {", &"'db-1': 'storage', ".repeat(2_000), "} %}"].concat()), Ok(()));
    }

    #[test]
    fn no_loop_can_deepen_a_value() {
        assert_eq!(check("{% for a in [1] recursive -%}{{ loop([[a]]) }}{% endfor %}"), Err(Excess::RecursiveLoop));
        assert!(environment().render_str("{% set n = namespace() %}{% set n.a = n %}{{ n }}", ()).is_err());
    }
}
