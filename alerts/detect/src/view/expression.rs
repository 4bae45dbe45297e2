//! Computes fields that rules use but events do not store, such as the extension of a URL.
//!
//! An expression yields any number of strings. Several form a list, which passes a test if any item does.
//!
//! | expression | texts |
//! |---|---|
//! | `name`, `"na me"` | of the stored field |
//! | `'text'` | this one |
//! | `first(a, …)`, `all(a, …)` | of the first argument that has any; of all arguments |
//! | `join(a, …)` | the first text of each argument, as one; none if an argument has none |
//! | `words(a)` | its texts as one, with spaces between them |
//! | `after(a, 'x')`, `split(a, 'x')` | what follows the first `x`; the pieces between them |
//! | `sub(a, 'regex', 'template')` | the template with `$1` filled in, for each text that matches |
//! | `replace(a, 'regex', 'text')` | each text with every match replaced |
//! | `find(path)` | at or beneath a dotted path in any letter case, also inside lists of objects; `*` is the field's name |
//! | `unnamed()` | of the data of a Windows event that have no names |

use std::borrow::Cow;

use serde_json::Value as Json;
use vigil_model::common::CommonField;
use vigil_model::{List, Record, Value};
use vigil_query::{Fields, Pattern};

type Texts<'r> = Vec<Cow<'r, str>>;

/// An expression that computes a field. See the module documentation for the syntax.
#[derive(Debug, PartialEq)]
pub(crate) enum Expression {
    Stored(String),
    Text(String),
    First(Vec<Expression>),
    All(Vec<Expression>),
    Join(Vec<Expression>),
    Words(Box<Expression>),
    After(Box<Expression>, String),
    Split(Box<Expression>, String),
    Sub(Box<Expression>, Pattern, String),
    Replace(Box<Expression>, Pattern, String),
    Find(String),
    Unnamed,
    /// A common field. The table has no syntax for it.
    Common(CommonField),
    /// The values at the field's name inside lists, as in a search. The table has no syntax for it either.
    InLists,
}

impl Expression {
    /// Parses comma-separated expressions up to a closing parenthesis or the end.
    pub(super) fn read_list(rest: &mut &str) -> Option<Vec<Expression>> {
        let mut list = Vec::new();
        loop {
            *rest = rest.trim_start_matches([' ', ',']);
            if rest.is_empty() || rest.starts_with(')') {
                return Some(list);
            }
            list.push(Expression::read(rest)?);
        }
    }

    fn read(rest: &mut &str) -> Option<Expression> {
        if let Some(quote) = rest.chars().next().filter(|first| matches!(first, '\'' | '"')) {
            let (text, after) = rest[1..].split_once(quote)?;
            *rest = after;
            return Some(if quote == '"' { Expression::Stored(text.into()) } else { Expression::Text(text.into()) });
        }
        let (word, after) = rest.split_at(rest.find([',', '(', ')']).unwrap_or(rest.len()));
        *rest = after;
        let Some(inner) = after.strip_prefix('(') else { return Some(Expression::Stored(word.to_owned())) };
        *rest = inner;
        let arguments = Expression::read_list(rest)?;
        *rest = rest.strip_prefix(')')?;
        Expression::call(word, arguments)
    }

    fn call(function: &str, arguments: Vec<Expression>) -> Option<Expression> {
        use Expression::{After, All, Find, First, Join, Replace, Split, Stored, Sub, Text, Unnamed, Words};
        match function {
            "first" => return Some(First(arguments)),
            "all" => return Some(All(arguments)),
            "join" => return Some(Join(arguments)),
            _ => {}
        }
        let mut arguments = arguments.into_iter();
        Some(match (function, arguments.next(), arguments.next(), arguments.next()) {
            ("unnamed", None, ..) => Unnamed,
            ("find", Some(Stored(path)), None, _) => Find(path),
            ("words", Some(of), None, _) => Words(of.into()),
            ("after", Some(of), Some(Text(mark)), None) => After(of.into(), mark),
            ("split", Some(of), Some(Text(mark)), None) => Split(of.into(), mark),
            ("sub", Some(of), Some(Text(regex)), Some(Text(to))) => Sub(of.into(), Pattern::built_in(&regex).ok()?, to),
            ("replace", Some(of), Some(Text(regex)), Some(Text(to))) => {
                Replace(of.into(), Pattern::built_in(&regex).ok()?, to)
            }
            _ => return None,
        })
    }

    /// Returns the encoded value for the field `name`, or `None` if the expression yields nothing.
    pub(crate) fn value(&self, name: &str, record: &Record<'_>) -> Option<Vec<u8>> {
        // Unlike the texts of other expressions, these values keep their types.
        match self {
            Expression::Common(field) => return common(*field, record).map(encoded),
            Expression::InLists => return record.in_lists(name).map(|reached| encoded(reached.searched())),
            _ => {}
        }
        let mut texts = self.texts(name, record);
        texts.dedup();
        let mut items = Vec::new();
        texts.iter().for_each(|text| Value::Str(text).encode(&mut items));
        if texts.len() < 2 {
            return (!items.is_empty()).then_some(items);
        }
        Some(encoded(Value::List(List::from_encoded(&items))))
    }

    fn texts<'r>(&'r self, name: &str, record: &Record<'r>) -> Texts<'r> {
        let of = |inner: &'r Expression| inner.texts(name, record);
        let owned = |text: &str| Cow::Owned(text.to_owned());
        match self {
            Expression::Stored(stored) => record.get(stored).map(texts_of).unwrap_or_default(),
            // Neither can be an argument.
            Expression::Common(_) | Expression::InLists => Vec::new(),
            Expression::Text(text) => vec![text.into()],
            Expression::First(parts) => parts.iter().map(of).find(|texts| !texts.is_empty()).unwrap_or_default(),
            Expression::All(parts) => parts.iter().flat_map(of).collect(),
            Expression::Join(parts) => {
                let joined: Option<String> = parts.iter().map(|part| of(part).into_iter().next()).collect();
                joined.map(Cow::Owned).into_iter().collect()
            }
            Expression::Words(inner) => {
                let words = of(inner);
                if words.is_empty() { words } else { vec![words.join(" ").into()] }
            }
            Expression::After(inner, mark) => {
                of(inner).iter().filter_map(|text| Some(owned(text.split_once(mark.as_str())?.1))).collect()
            }
            Expression::Split(inner, mark) => {
                of(inner).iter().flat_map(|text| text.split(mark.as_str()).map(owned)).collect()
            }
            Expression::Sub(inner, pattern, template) => {
                let filled = |text: &Cow<'_, str>| {
                    let mut filled = String::new();
                    pattern.regex().captures(text)?.expand(template, &mut filled);
                    Some(filled.into())
                };
                of(inner).iter().filter_map(filled).collect()
            }
            Expression::Replace(inner, pattern, to) => {
                of(inner).iter().map(|text| owned(&pattern.regex().replace_all(text, to.as_str()))).collect()
            }
            Expression::Find(path) => find(&path.replace('*', name), record),
            Expression::Unnamed => {
                let fields = record.raw_fields().filter(|field| is_unnamed(field.name()));
                fields.filter_map(|field| field.value()).flat_map(texts_of).collect()
            }
        }
    }

    /// Returns stored fields of which an event needs at least one to yield a value, or `None` if unknown.
    pub(super) fn inputs(&self) -> Option<Vec<&str>> {
        match self {
            Expression::Stored(name) => Some(vec![name]),
            Expression::Common(field) => Some(field.candidates().iter().map(|candidate| candidate.name).collect()),
            Expression::Text(_) | Expression::Find(_) | Expression::Unnamed | Expression::InLists => None,
            Expression::First(parts) | Expression::All(parts) => {
                parts.iter().map(Expression::inputs).collect::<Option<Vec<_>>>().map(|names| names.concat())
            }
            Expression::Join(parts) => parts.iter().find_map(Expression::inputs),
            Expression::Words(of)
            | Expression::After(of, _)
            | Expression::Split(of, _)
            | Expression::Sub(of, ..)
            | Expression::Replace(of, ..) => of.inputs(),
        }
    }
}

fn encoded(value: Value<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    value.encode(&mut bytes);
    bytes
}

fn common<'r>(field: CommonField, record: &Record<'r>) -> Option<Value<'r>> {
    field.find(|name| record.get(name)).map(|(_, value)| value)
}

fn texts_of(value: Value<'_>) -> Texts<'_> {
    match value {
        Value::Null => Vec::new(),
        Value::Str(text) => vec![text.into()],
        Value::List(list) => list.iter().flat_map(texts_of).collect(),
        other => vec![other.to_string().into()],
    }
}

/// `Data`, `Data_2`, … in XML; `param1`, … from Winlogbeat and OpenTelemetry; one list from Fluent Bit.
fn is_unnamed(name: &[u8]) -> bool {
    const PREFIXES: [&[u8]; 4] = [b"winlog.event_data.", b"event_data.", b"EventData.", b"Event.EventData."];
    let name = PREFIXES.iter().find_map(|prefix| name.strip_prefix(*prefix)).unwrap_or(name);
    let number = name.strip_prefix(b"Data_").or_else(|| name.strip_prefix(b"param"));
    matches!(name, b"Data" | b"StringInserts") || number.is_some_and(|number| number.iter().all(u8::is_ascii_digit))
}

/// Strips the prefix `front` from a dotted `path`, ignoring case.
fn after<'p>(path: &'p [u8], front: &[u8]) -> Option<&'p [u8]> {
    let (start, rest) = path.split_at_checked(front.len())?;
    let rest = if rest.is_empty() { rest } else { rest.strip_prefix(b".")? };
    start.eq_ignore_ascii_case(front).then_some(rest)
}

fn find<'r>(path: &str, record: &Record<'r>) -> Texts<'r> {
    let mut found = Vec::new();
    for field in record.raw_fields() {
        if after(field.name(), path.as_bytes()).is_some() {
            match field.value() {
                Some(Value::List(list)) if list.encoded().is_empty() => found.push("[]".into()),
                value => found.extend(value.into_iter().flat_map(texts_of)),
            }
        } else if let Some(rest) = after(path.as_bytes(), field.name()) {
            // An object in a list is stored as its JSON text.
            field.value().into_iter().flat_map(texts_of).for_each(|text| find_in_text(&text, rest, &mut found));
        }
    }
    found
}

fn find_in_text(text: &str, path: &[u8], found: &mut Texts<'_>) {
    if text.starts_with(['{', '['])
        && let Ok(json) = serde_json::from_str(text)
    {
        find_in_json(json, path, found);
    }
}

fn find_in_json(json: Json, path: &[u8], found: &mut Texts<'_>) {
    match json {
        Json::Null => {}
        Json::Array(items) => items.into_iter().for_each(|item| find_in_json(item, path, found)),
        Json::String(text) if path.is_empty() => found.push(text.into()),
        other if path.is_empty() => found.push(other.to_string().into()),
        Json::String(text) => find_in_text(&text, path, found),
        Json::Object(members) => {
            for (name, value) in members {
                if let Some(rest) = after(path, name.as_bytes()) {
                    find_in_json(value, rest, found);
                }
            }
        }
        Json::Bool(_) | Json::Number(_) => {}
    }
}
