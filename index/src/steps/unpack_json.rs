//! The `unpack_json` pipe: turns the members of a JSON object into columns, with dotted names for nested ones.
//!
//! Numbers stay numbers and arrays become lists; an object inside of an array stays JSON text.

use std::borrow::Cow;

use serde_json::{Map, Value as Json};
use vigil_model::Value;
use vigil_model::limits::NESTING_MAX;
use vigil_query::Unpack;

use super::Step;
use super::json_members::{Member, members_of};
use super::unpack::{put, source};
use crate::scratch::Scratch;
use crate::value::Cell;
use crate::view::View;

pub(crate) struct UnpackJson(pub(crate) Unpack);

impl Step for UnpackJson {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        let text = source(&self.0, view).filter(|text| text.trim_start().starts_with('{'));
        let Some(text) = text else { return true };
        let scratch = view.scratch();
        let kept = |text: Cow<'a, str>| match text {
            Cow::Borrowed(text) => text,
            Cow::Owned(text) => scratch.text(&text),
        };
        let members = members_of(kept(with_long_numbers_quoted(text))).unwrap_or_default();
        view.reserve(members.len());
        for (name, member) in members.into_iter().take_while(|_| !scratch.is_full()) {
            match member {
                Member::Text(text) => put(&self.0, view, kept(name), Cell::Model(Value::Str(kept(text)))),
                Member::Int(value) => put(&self.0, view, kept(name), Cell::Model(Value::Int(value))),
                Member::Other(value) => put_member(&self.0, view, kept(name), &value, 0),
            }
        }
        true
    }
}

/// Parses JSON. Returns `None` if it is invalid or nested too deeply.
pub(super) fn parse(text: &str) -> Option<Json> {
    serde_json::from_str(text).ok()
}

/// Integers with fewer digits always fit in 64 bits.
const LONG: usize = 19;

/// Quotes integers that have so many digits that parsing would round them.
fn with_long_numbers_quoted(text: &str) -> Cow<'_, str> {
    let bytes = text.as_bytes();
    let digits = |at: usize| bytes[at..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let before = |at: usize| bytes[..at].iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    // Wherever such a number stands, one of the sampled bytes is part of it.
    if !(LONG - 1..bytes.len()).step_by(LONG).any(|at| bytes[at].is_ascii_digit() && before(at) + digits(at) >= LONG) {
        return text.into();
    }
    let mut out = String::new();
    let mut done = 0;
    let mut at = 0;
    let mut is_text = false;
    while at < bytes.len() {
        let start = at;
        match bytes[at] {
            b'\\' => at += 1,
            b'"' => is_text = !is_text,
            b'-' | b'0'..=b'9' if !is_text => {
                let sign = usize::from(bytes[at] == b'-');
                let count = digits(at + sign);
                at += sign + count.max(1 - sign);
                // Digits next to a decimal point or an exponent belong to a float.
                let is_part = matches!(bytes.get(at), Some(b'.' | b'e' | b'E'))
                    || matches!(text[..start].bytes().next_back(), Some(b'.' | b'e' | b'E' | b'+'));
                let fits = || count == LONG && (sign == 0 || text[start..at].parse::<i64>().is_ok());
                if count >= LONG && !is_part && !fits() {
                    out.extend([&text[done..start], "\"", &text[start..at], "\""]);
                    done = at;
                }
                continue;
            }
            _ => {}
        }
        at += 1;
    }
    if done == 0 { text.into() } else { (out + &text[done..]).into() }
}

fn put_members<'a>(unpack: &'a Unpack, view: &mut View<'a>, path: &str, members: &Map<String, Json>, depth: usize) {
    // The map may or may not be sorted, depending on the features that other crates enable.
    let mut sorted: Vec<_> = members.iter().collect();
    sorted.sort_by_key(|(name, _)| *name);
    let scratch = view.scratch();
    for (name, value) in sorted {
        if scratch.is_full() {
            return;
        }
        let name = if path.is_empty() { scratch.text(name) } else { scratch.text(&format!("{path}.{name}")) };
        put_member(unpack, view, name, value, depth);
    }
}

fn put_member<'a>(unpack: &'a Unpack, view: &mut View<'a>, name: &'a str, value: &Json, depth: usize) {
    match value {
        Json::Object(inner) if !inner.is_empty() && depth < NESTING_MAX => {
            put_members(unpack, view, name, inner, depth + 1);
        }
        value => put(unpack, view, name, Cell::Model(value_of(view.scratch(), value))),
    }
}

/// Converts a JSON value to a field value.
pub(super) fn value_of<'a>(scratch: &'a Scratch, value: &Json) -> Value<'a> {
    nested(scratch, value, 0)
}

fn nested<'a>(scratch: &'a Scratch, value: &Json, depth: usize) -> Value<'a> {
    match value {
        Json::Null => Value::Null,
        Json::Bool(value) => Value::Bool(*value),
        Json::String(text) => Value::Str(scratch.text(text)),
        Json::Array(items) if depth + 1 < NESTING_MAX => {
            scratch.list(items.iter().map(|item| nested(scratch, item, depth + 1)))
        }
        Json::Number(number) => match (number.as_i64(), number.as_f64()) {
            (Some(value), _) => Value::Int(value),
            // An integer that is too large for `i64` is kept as text.
            (None, Some(value)) if number.is_f64() => Value::Float(value),
            _ => Value::Str(scratch.text(&number.to_string())),
        },
        Json::Array(_) | Json::Object(_) => Value::Str(scratch.text(&value.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_query::{Pipe, Unpack};

    use super::with_long_numbers_quoted;
    use crate::steps::testing::{check, names};

    #[test]
    fn only_integers_that_may_not_fit_64_bits_are_quoted() {
        let quoted = with_long_numbers_quoted("[-9223372036854775808,-9223372036854775809,9223372036854775809]");
        assert_eq!(quoted, r#"[-9223372036854775808,"-9223372036854775809",9223372036854775809]"#);
    }

    #[test]
    fn members_become_columns() {
        let all = Pipe::UnpackJson(Unpack::default());
        let text = r#"{"message":"{\"b\":{\"c\":1,\"d\":{\"e\":2.5}},\"a\":[1,{\"x\":null}],\"n\":18446744073709551615,\"o\":{}}","b.c":9}"#;
        check(
            &[all],
            text,
            expect![[
                r#"{"message":"{\"b\":{\"c\":1,\"d\":{\"e\":2.5}},\"a\":[1,{\"x\":null}],\"n\":18446744073709551615,\"o\":{}}","b.c":1,"a":[1,"{\"x\":null}"],"b.d.e":2.5,"n":"18446744073709551615","o":"{}"}"#
            ]],
        );
    }

    #[test]
    fn whole_numbers_are_never_rounded() {
        let unpacked = |text: &str| {
            let row = serde_json::json!({ "message": text }).to_string();
            crate::steps::testing::rows(&[Pipe::UnpackJson(Unpack::default()), Pipe::Delete(names(&["message"]))], &row)
                .join("")
        };
        for text in [
            r#"{"a":9007199254740993,"b":-9223372036854775808}"#,
            r#"{"a":[0.25,9007199254740993],"b":"12345678901234567890123 \" 123"}"#,
        ] {
            assert_eq!(unpacked(text), text);
        }
        assert_eq!(
            unpacked(
                r#"{"a":123456789012345678901,"b":[-98765432109876543210987],"c":1.00000000000000000000001,"d":"\\"}"#
            ),
            r#"{"a":"123456789012345678901","b":["-98765432109876543210987"],"c":1,"d":"\\"}"#
        );
    }

    #[test]
    fn fields_are_selected_and_prefixed() {
        let some = Unpack {
            from: Some("t".into()),
            fields: names(&["a", "b.*"]),
            prefix: "x.".into(),
            keep_original: true,
            only_if: None,
        };
        let row = r#"{"t":" {\"a\":1,\"b\":{\"c\":2},\"d\":3}","x.a":"mine"}"#;
        check(&[Pipe::UnpackJson(some), Pipe::Delete(names(&["t"]))], row, expect![[r#"{"x.a":"mine","x.b.c":2}"#]]);
    }

    #[test]
    fn text_other_than_an_object_changes_nothing() {
        for text in ["[1]", "{", "7", "", "{\\\"a\\\":}", &"[".repeat(500)] {
            let row = format!(r#"{{"message":"{text}"}}"#);
            assert_eq!(crate::steps::testing::rows(&[Pipe::UnpackJson(Unpack::default())], &row), [row]);
        }
    }
}
