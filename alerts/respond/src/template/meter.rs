//! Charges a template for the whole size of the values that it works on.
//!
//! MiniJinja's fuel counts only the top level of a value. But lists can share their items and repeat them lazily, so a
//! few steps make one that takes hours to compare and terabytes to print. The *weight* of a value is its size in bytes
//! with all of that written out.

use std::collections::BTreeMap;

use minijinja::value::{Rest, ValueKind, ValueOrKwargs};
use minijinja::{Environment, Error, ErrorKind, State, Value};

use crate::limits::{TEMPLATE_VALUE_BYTES_MAX, TEMPLATE_VALUE_DEPTH_MAX};

/// The filter that charges for a value, and returns it.
pub(super) const WEIGH: &str = "_weigh";
/// The filter that applies the one that its first argument names, and charges for that.
pub(super) const APPLY: &str = "_apply";

const WEIGHT_PER_FUEL: usize = 512;
/// The weight of an item apart from its text, and what `pprint` adds to it for each level.
const ITEM_WEIGHT: usize = 16;
const LEVEL_WEIGHT: usize = 4;
/// `map('map', 'map', …)` recurses for each argument.
const MAP_ARGUMENTS_MAX: usize = 16;

pub(super) fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter(WEIGH, weigh);
    environment.add_filter(APPLY, apply);
}

fn weigh(state: &State<'_, '_>, value: Value) -> Result<Value, Error> {
    charge(state, weight(&value)?)?;
    // One of the maps is `loop`, which `loop.changed(loop)` would store in itself, so that it is never freed.
    if matches!(value.kind(), ValueKind::Iterable | ValueKind::Map) { collected(&value) } else { Ok(value) }
}

/// Copies the items of a lazy value. Otherwise it could consist of ever more empty parts, which weigh nothing.
fn collected(value: &Value) -> Result<Value, Error> {
    let items = value.try_iter()?;
    if value.kind() != ValueKind::Map {
        return Ok(items.collect::<Vec<_>>().into());
    }
    let entries = items.map(|key| (key.clone(), value.get_item(&key).unwrap_or_default()));
    Ok(Value::from_object(entries.collect::<BTreeMap<_, _>>()))
}

fn apply(state: &mut State<'_, '_>, input: Value, name: &str, rest: Rest<ValueOrKwargs>) -> Result<Value, Error> {
    let mut arguments = rest.into_values();
    if name == APPLY || (name == "map" && arguments.len() > MAP_ARGUMENTS_MAX) {
        return Err(too_large());
    }
    charge(state, work(name, &input, &arguments)?)?;
    if name == "map" && arguments.first().is_some_and(|filter| filter.as_str().is_some()) {
        arguments.insert(0, APPLY.into());
    }
    arguments.insert(0, input);
    let result = state.apply_filter(name, &arguments).map_err(|error| match (error.kind(), error.detail()) {
        (ErrorKind::UnknownFilter, None) => Error::new(ErrorKind::UnknownFilter, format!("filter {name} is unknown")),
        _ => error,
    })?;
    let result = weigh(state, result)?;
    // Its result is lazy even where it poses as a list.
    if name == "chain" { collected(&result) } else { Ok(result) }
}

/// Returns the most weight that a filter may walk through.
fn work(filter: &str, input: &Value, arguments: &[Value]) -> Result<usize, Error> {
    if matches!(filter, "length" | "count" | "first" | "attr" | "default" | "d") {
        return arguments.iter().map(weight).sum();
    }
    let of_input = weight(input)?;
    let of_arguments = arguments.iter().map(weight).sum::<Result<usize, Error>>()?;
    let items = input.len().unwrap_or(1);
    let named = |name| arguments.last().and_then(|named| named.get_attr(name).ok()).filter(|it| !it.is_undefined());
    let signs = |text: &Value, sign: char| text.as_str().unwrap_or_default().matches(sign).count();
    let uses_of_input = match filter {
        // Adding texts or lists copies the sum so far for each item.
        "sum" if named("start").iter().chain(arguments.get(1)).any(|it| !it.is_number() && !it.is_kwargs()) => items,
        "sort" => named("attribute").map_or(1, |keys| 1 + signs(&keys, ',')),
        _ => 1,
    };
    let uses_of_arguments = match filter {
        "replace" | "split" | "indent" | "chain" | "zip" => 1,
        // Only `%(name)s` can repeat an argument.
        "format" => 1 + signs(input, '('),
        // It compares each character with those of its argument, which is far quicker than visiting items.
        "trim" => 1 + of_input / WEIGHT_PER_FUEL,
        _ => items.max(1),
    };
    Ok(of_input.saturating_mul(uses_of_input).saturating_add(of_arguments.saturating_mul(uses_of_arguments)))
}

fn charge(state: &State<'_, '_>, weight: usize) -> Result<(), Error> {
    if weight > TEMPLATE_VALUE_BYTES_MAX {
        return Err(too_large());
    }
    state.consume_fuel((weight / WEIGHT_PER_FUEL) as u64)
}

fn weight(value: &Value) -> Result<usize, Error> {
    let mut total = 0;
    add_weight(value, 0, &mut total)?;
    Ok(total)
}

fn add_weight(value: &Value, depth: usize, total: &mut usize) -> Result<(), Error> {
    *total += ITEM_WEIGHT + LEVEL_WEIGHT * depth + value.as_str().map_or(0, str::len);
    if *total > TEMPLATE_VALUE_BYTES_MAX || depth > TEMPLATE_VALUE_DEPTH_MAX {
        return Err(too_large());
    }
    let Some(object) = value.as_object() else { return Ok(()) };
    if value.kind() == ValueKind::Map {
        let entries = object.try_iter_pairs().into_iter().flatten();
        entries.flat_map(|(key, item)| [key, item]).try_for_each(|part| add_weight(&part, depth + 1, total))
    } else {
        object.try_iter().into_iter().flatten().try_for_each(|item| add_weight(&item, depth + 1, total))
    }
}

fn too_large() -> Error {
    Error::new(ErrorKind::InvalidOperation, "a value is too large or too deep")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::template::{check, environment, metered};

    fn render(source: &str) -> Result<String, Error> {
        check(source, &[]).expect(source);
        environment().render_str(&metered(source)?, ())
    }

    fn doubled(start: &str, step: &str) -> String {
        format!("{{% set a = {start} %}}{}{{{{ a }}}}", format!("{{% set a = {step} %}}").repeat(60))
    }

    #[test]
    fn shared_and_repeated_items_count_in_full() {
        let cube = "[[[[[0]*99]*99]*99]*99]*99";
        let long = "('a' * 99999)";
        let expressions = [
            cube.to_owned(),
            format!("({cube})|string"),
            format!("{cube} == {cube}"),
            format!("'a' is in [{cube}]"),
            "[0] * 999999 ~ ''".to_owned(),
            format!("[0]|batch(9999, {long})|join"),
            format!("range(9999)|select('startingwith', [{long}])"),
            format!("['%(a)s' * 9999]|map('format', {{'a': {long}}})"),
            "(['a' * 99] * 9999)|sum(start='')".to_owned(),
            "'a'|map(*['map'] * 9999)".to_owned(),
        ];
        let steps = ["[a, a]", "a, a", "a + a", "{1: a, 2: a}", "dict(b=a, c=a)", "a|chain(a)", "a|zip(a)"];
        let sources = expressions.iter().map(|it| format!("{{{{ {it} }}}}")).chain(steps.map(|it| doubled("[0]", it)));
        let in_loop = format!("{{% set a = [{long}] %}}{{% for n in range(999) %}}{{{{ a in 'b' }}}}{{% endfor %}}");
        for source in sources.chain([in_loop]) {
            let error = render(&source).map(drop).expect_err(&source);
            assert!(
                error.kind() == ErrorKind::OutOfFuel || error.detail() == too_large().detail(),
                "{source}: {error}"
            );
        }
    }

    #[test]
    fn empty_parts_do_not_pile_up() {
        for (empty, step) in [("[]", "a + a"), ("[]", "a|chain(a)"), ("{}", "a|chain(a)")] {
            assert_eq!(render(&doubled(empty, step)).unwrap(), empty);
        }
    }

    #[test]
    fn a_loop_cannot_keep_itself_alive() {
        let held = std::sync::Arc::new(vec![Value::from(1)]);
        let variables = Value::from(BTreeMap::from([("held".to_owned(), Value::from_dyn_object(held.clone()))]));
        let source = metered("{% for a in [0] %}{% do loop.changed(loop, loop|d, held) %}{% endfor %}").unwrap();
        environment().render_str(&source, variables).unwrap();
        assert_eq!(std::sync::Arc::strong_count(&held), 1);
    }
}
