//! The functions that Prometheus adds to Go's templates.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use gotmpl::{Template, TemplateError, ToValue, Value};
use regex::{Regex, RegexBuilder};
use vigil_promql::parse_seconds;

use super::humanize;
use crate::limits::{TEMPLATE_ARGUMENT_BYTES_MAX, TEMPLATE_REGEX_BYTES_MAX, TEMPLATE_STEPS_MAX};

type Outcome = Result<Value, TemplateError>;
type Function = fn(&[Value]) -> Outcome;

/// Go's own functions whose results can be longer than their arguments.
const GROWING: [&str; 6] = ["print", "printf", "println", "html", "js", "urlquery"];
/// Verbs in a format of `printf`, each of which may ask for a width of a megabyte.
const VERBS_MAX: usize = 32;
/// The functions that compile a regular expression, and the steps that this counts as.
const COMPILING: [&str; 2] = ["match", "reReplaceAll"];
const STEPS_TO_COMPILE: usize = 100;
/// A result counts as one more step for this many bytes, since a variable can keep it.
const BYTES_PER_STEP: usize = 256;

const FUNCTIONS: &[(&str, Function)] = &[
    ("humanize", |args| Ok(humanize::decimal(number(args)?).to_value())),
    ("humanize1024", |args| Ok(humanize::binary(number(args)?).to_value())),
    ("humanizeDuration", |args| Ok(humanize::duration(number(args)?).to_value())),
    ("humanizePercentage", |args| Ok(humanize::percentage(number(args)?).to_value())),
    ("humanizeTimestamp", |args| Ok(humanize::timestamp(number(args)?).to_value())),
    ("toTime", |args| Ok(humanize::timestamp(number(args)?).to_value())),
    ("parseDuration", |args| parse_seconds(text(args, 0)?).map(Value::Float).ok_or_else(|| failure("not a duration"))),
    ("title", |args| Ok(title(text(args, 0)?).to_value())),
    ("toUpper", |args| Ok(text(args, 0)?.to_uppercase().to_value())),
    ("toLower", |args| Ok(text(args, 0)?.to_lowercase().to_value())),
    ("stripPort", |args| Ok(split_port(text(args, 0)?).0.to_value())),
    ("stripDomain", |args| Ok(strip_domain(text(args, 0)?).to_value())),
    ("match", |args| Ok(Value::Bool(regex(args)?.is_match(text(args, 1)?)))),
    ("reReplaceAll", replace_all),
    ("urlQueryEscape", |args| Ok(gotmpl::url_encode(text(args, 0)?).to_value())),
    ("safeHtml", |args| Ok(text(args, 0)?.to_value())),
    ("externalURL", |_| Ok("".to_value())),
    ("pathPrefix", |_| Ok("".to_value())),
    ("graphLink", |args| link(args, 0)),
    ("tableLink", |args| link(args, 1)),
    // These work on the results of `query`, of which there are none.
    ("query", |_| Ok(Value::List([].into()))),
    ("sortByLabel", |_| Ok(Value::List([].into()))),
    ("first", |_| Ok(Value::Nil)),
    ("label", |_| Ok("".to_value())),
    ("strvalue", |_| Ok("".to_value())),
    ("value", |_| Ok(Value::Float(f64::NAN))),
];

/// Counts the steps of the functions in the current expansion. One template is expanded by one thread at a time.
#[derive(Clone, Default)]
pub(super) struct Budget(Arc<AtomicUsize>);

impl Budget {
    pub(super) fn renew(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    /// Charges for a call of the function `name`, and passes its result on.
    fn charge(&self, name: &str, result: Value) -> Outcome {
        let of_call = if COMPILING.contains(&name) { STEPS_TO_COMPILE } else { 1 };
        let steps = of_call + size(&result) / BYTES_PER_STEP;
        let spent = self.0.fetch_add(steps, Ordering::Relaxed) + steps;
        if spent > TEMPLATE_STEPS_MAX { Err(failure("its functions do too much work")) } else { Ok(result) }
    }
}

/// Adds the functions. All of them refuse long arguments, or a few nested calls could exhaust the memory.
pub(super) fn add_to(mut template: Template, budget: &Budget) -> Template {
    for (name, function) in FUNCTIONS {
        let budget = budget.clone();
        template = template.func(name, move |args| budget.charge(name, function(checked(args)?)?));
    }
    for name in GROWING {
        let budget = budget.clone();
        template = template.func(name, move |args| budget.charge(name, call_builtin(name, checked(args)?)?));
    }
    template
}

fn checked(args: &[Value]) -> Result<&[Value], TemplateError> {
    if args.iter().map(size).sum::<usize>() > TEMPLATE_ARGUMENT_BYTES_MAX { Err(too_long()) } else { Ok(args) }
}

fn size(value: &Value) -> usize {
    match value {
        Value::String(text) => 1 + text.len(),
        Value::Map(entries) => 1 + entries.iter().map(|(name, value)| name.len() + size(value)).sum::<usize>(),
        _ => 1,
    }
}

fn call_builtin(name: &str, args: &[Value]) -> Outcome {
    if name == "printf" && text(args, 0)?.matches('%').count() > VERBS_MAX {
        return Err(too_long());
    }
    let operands: Vec<String> = (0..args.len()).map(|position| format!("(index . {position})")).collect();
    let call = format!("{{{{{name} {}}}}}", operands.join(" "));
    Ok(gotmpl::execute(&call, &Value::List(args.into()))?.to_value())
}

fn failure(message: &str) -> TemplateError {
    TemplateError::Exec(message.to_owned())
}

fn too_long() -> TemplateError {
    failure("the arguments of a function are too long")
}

fn text(args: &[Value], position: usize) -> Result<&str, TemplateError> {
    match args.get(position) {
        Some(Value::String(text)) => Ok(text),
        _ => Err(failure("a function needs a string as its argument")),
    }
}

fn number(args: &[Value]) -> Result<f64, TemplateError> {
    let number = match args {
        [Value::Float(float)] => Some(*float),
        [Value::Int(integer)] => Some(*integer as f64),
        [Value::String(text)] => text.parse().ok(),
        _ => None,
    };
    number.ok_or_else(|| failure("a function needs a number as its argument"))
}

fn regex(args: &[Value]) -> Result<Regex, TemplateError> {
    let expression = text(args, 0)?;
    vigil_query::charge_regex(expression).map_err(|bad| failure(&bad.message))?;
    let compiled = RegexBuilder::new(expression).size_limit(TEMPLATE_REGEX_BYTES_MAX).build();
    compiled.map_err(|error| failure(&error.to_string()))
}

fn replace_all(args: &[Value]) -> Outcome {
    let replacement = text(args, 1)?;
    let subject = text(args, 2)?;
    // The replacement may be inserted before every byte.
    if replacement.len() * subject.len() > 64 * TEMPLATE_ARGUMENT_BYTES_MAX {
        return Err(too_long());
    }
    Ok(regex(args)?.replace_all(subject, replacement).into_owned().to_value())
}

/// Returns the path of an expression in Prometheus's own pages, to which rules prepend the address of a server.
fn link(args: &[Value], tab: u8) -> Outcome {
    Ok(format!("/graph?g0.expr={}&g0.tab={tab}", gotmpl::url_encode(text(args, 0)?)).to_value())
}

fn title(text: &str) -> String {
    let mut titled = String::new();
    let mut is_in_word = false;
    for letter in text.chars() {
        if is_in_word {
            titled.push(letter);
        } else {
            titled.extend(letter.to_uppercase());
        }
        is_in_word = letter.is_alphanumeric() || letter == '_';
    }
    titled
}

/// Returns the host of an address, and its port if it has one.
fn split_port(address: &str) -> (&str, Option<&str>) {
    let Some((host, port)) = address.rsplit_once(':') else { return (address, None) };
    match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        Some(ipv6) => (ipv6, Some(port)),
        None if host.contains(':') => (address, None),
        None => (host, Some(port)),
    }
}

fn strip_domain(address: &str) -> String {
    let (host, port) = split_port(address);
    if host.parse::<IpAddr>().is_ok() {
        return address.to_owned();
    }
    let name = host.split('.').next().unwrap_or(host);
    port.map_or_else(|| name.to_owned(), |port| format!("{name}:{port}"))
}
