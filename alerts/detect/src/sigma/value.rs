//! Translates a Sigma field and its values into a filter.

use vigil_model::tree::{Content, Node};
use vigil_query::{Bound, Case, Field, FieldTest, Filter, Glob, IpRange, Number, Pattern, Relation};

use super::budget::gathered;
use super::detection::{all_of, any_of};
use super::encode::{changed, refuse_placeholders};
use super::modifiers::{Change, Modifiers, Test};
use super::times::part_is;
use super::tree::{Result, fail, flag, text};
use super::value_error::ValueError;

/// Builds the filter that tests the named field, or any field if `name` is empty, against the values.
pub(super) fn test_of(name: &str, modifiers: &Modifiers, node: &Node) -> Result<Filter> {
    let field = if name.is_empty() { Field::Any } else { Field::Named(name.to_owned()) };
    let one = |node| one_value(&field, modifiers, node);
    let found = match &node.content {
        Content::List(items) if items.is_empty() => return fail(node.at, "the list is empty: add a value"),
        Content::List(items) => {
            let tests = gathered(items.iter().map(one), node.at)?;
            if modifiers.all { all_of(tests) } else { any_of(tests) }
        }
        _ => one(node)?,
    };
    Ok(if modifiers.negated { found.negated() } else { found })
}

fn one_value(field: &Field, modifiers: &Modifiers, node: &Node) -> Result<Filter> {
    match (&node.content, field) {
        (Content::Nothing, Field::Named(name)) if modifiers.test == Test::Is && modifiers.changes.is_empty() => {
            Ok(null(name))
        }
        (Content::Scalar(text), _) if text.is_empty() && modifiers.test == Test::Is => match field {
            Field::Named(name) => Ok(all_of(vec![Filter::field(name, FieldTest::Empty), has_type(name, "string")])),
            Field::Any => fail(node.at, "an empty string matches everything: give a value to search for"),
        },
        _ => {
            let written = text(node, "a value")?;
            if modifiers.changes.contains(&Change::Expand) {
                refuse_placeholders(written).or_else(|error| fail(node.at, error.to_string()))?;
            }
            one_text(field, modifiers, written, node)
        }
    }
}

/// Matches if the field is missing or null.
fn null(name: &str) -> Filter {
    all_of(vec![Filter::field(name, FieldTest::Empty), has_type(name, "string").negated()])
}

fn has_type(name: &str, kind: &str) -> Filter {
    Filter::field(name, FieldTest::ValueType(kind.to_owned()))
}

/// Matches if the field is present, with any value.
fn present(name: &str) -> Filter {
    let empty = ["string", "null", "list", "bytes"].map(|kind| has_type(name, kind));
    any_of([Filter::field(name, FieldTest::Exists)].into_iter().chain(empty).collect())
}

fn one_text(field: &Field, modifiers: &Modifiers, text: &str, node: &Node) -> Result<Filter> {
    let about = |test| Filter::Field { field: field.clone(), test };
    let named = || match field {
        Field::Named(name) => Ok(name.as_str()),
        Field::Any => fail(node.at, "this modifier needs a field: name one before the `|`"),
    };
    if let Some(part) = modifiers.part {
        return part_is(named()?, part, &modifiers.test, text).or_else(|error| fail(node.at, error.to_string()));
    }
    match &modifiers.test {
        Test::Exists => {
            let there = present(named()?);
            Ok(if flag(node, "`exists`")? { there } else { there.negated() })
        }
        Test::FieldRef => {
            let left = named()?.to_owned();
            let right = text.to_owned();
            Ok(Filter::Fields { left, relation: Relation::Equal, right })
        }
        Test::Cidr => {
            block(text).map(|range| about(FieldTest::IpRange(range))).or_else(|error| fail(node.at, error.to_string()))
        }
        Test::Compare(comparison) => {
            named()?;
            let bound = number(text).map_or_else(|| fail(node.at, format!("`{text}` is not a number")), Ok)?;
            Ok(about(compared(*comparison, bound)))
        }
        Test::Regex(flags) => pattern(flags, text)
            .map(|pattern| about(FieldTest::Regex(pattern)))
            .or_else(|error| fail(node.at, error.to_string())),
        Test::Is | Test::Contains | Test::StartsWith | Test::EndsWith => {
            let globs = changed(text, &modifiers.changes).or_else(|error| fail(node.at, error.to_string()))?;
            let case = if modifiers.cased { Case::Exact } else { Case::Folded };
            let like = |glob| about(FieldTest::Like(opened(glob, field, &modifiers.test), case));
            Ok(any_of(globs.into_iter().map(like).collect()))
        }
    }
}

/// Adds wildcards at the ends of the glob that are not anchored.
fn opened(glob: Glob, field: &Field, test: &Test) -> Glob {
    match (test, field) {
        (Test::StartsWith, _) => glob.with_open_end(),
        (Test::EndsWith, _) => glob.with_open_start(),
        (Test::Is, Field::Named(_)) => glob,
        _ => glob.with_open_start().with_open_end(),
    }
}

fn pattern(flags: &str, text: &str) -> std::result::Result<Pattern, ValueError> {
    let flags = if flags.is_empty() { String::new() } else { format!("(?{flags})") };
    let compiled = |text: &str| Pattern::new(&format!("{flags}{text}"));
    // A counted Unicode `\w` can exceed the size limit. Rules are written for PCRE, where it is ASCII anyway.
    let compiled = compiled(text).or_else(|reason| compiled(&with_ascii_words(text)).map_err(|_| reason));
    compiled.map_err(ValueError::Regex)
}

fn with_ascii_words(text: &str) -> String {
    let between_backslashes = |part: &str| part.replace(r"\w", "[[:word:]]").replace(r"\W", "[[:^word:]]");
    text.split(r"\\").map(between_backslashes).collect::<Vec<_>>().join(r"\\")
}

/// Parses a number, keeping integers exact.
pub(super) fn number(text: &str) -> Option<Bound> {
    let whole = text.parse().ok().map(Number::Int);
    whole.or_else(|| text.parse().ok().filter(|number: &f64| number.is_finite()).map(Number::Float)).map(Bound::from)
}

fn compared(comparison: crate::Comparison, bound: Bound) -> FieldTest {
    let comparison = match comparison {
        crate::Comparison::Less => vigil_query::Comparison::Less,
        crate::Comparison::LessOrEqual => vigil_query::Comparison::LessOrEqual,
        crate::Comparison::Greater => vigil_query::Comparison::Greater,
        crate::Comparison::GreaterOrEqual => vigil_query::Comparison::GreaterOrEqual,
        crate::Comparison::Equal | crate::Comparison::NotEqual => unreachable!("no modifier is read as one of these"),
    };
    FieldTest::Compare(comparison, bound)
}

/// Parses `10.0.0.0/8`, `fe80::/10`, or a single address.
fn block(text: &str) -> std::result::Result<IpRange, ValueError> {
    IpRange::of_network(text).ok_or_else(|| ValueError::NotACidrBlock(text.to_owned()))
}
