//! The templates in labels and annotations: Go's `text/template`, with Prometheus's variables and functions.

mod functions;
mod humanize;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, LazyLock};

use gotmpl::{TemplateError as GoError, ToValue, Value};
use regex::Regex;
use vigil_promql::LabelSet;
use vigil_respond::alerts::truncated;
use vigil_respond::limits::ALERT_TEXT_BYTES_MAX;

use self::functions::Budget;
use crate::limits::{TEMPLATE_BRANCHES_MAX, TEMPLATE_BYTES_MAX, TEMPLATE_ITERATIONS_MAX};

const VARIABLES: &str = "{{$labels := .Labels}}{{$value := .Value}}\
                         {{$externalLabels := .ExternalLabels}}{{$externalURL := .ExternalURL}}";

/// Finds the labels that a template names.
static NAMED_LABEL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?:\$l|[.a-z]L)abels(?:\.(\w+)|\s+"([^"]+)")"#).expect("the pattern is valid"));
static QUERY_CALL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{(?:[^}]*[\s(|])?query\b").expect("the pattern is valid"));

/// The value of a label or an annotation.
pub(super) struct Template {
    text: String,
    /// `None` for a plain text.
    parsed: Option<gotmpl::Template>,
    /// Those that are missing from a series must expand to nothing.
    named_labels: Vec<String>,
    budget: Budget,
}

/// What a template is expanded with.
pub(super) struct Variables<'a> {
    pub(super) labels: &'a LabelSet,
    pub(super) value: f64,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum TemplateError {
    #[error("the template is invalid: {}", without_position(.0))]
    Invalid(GoError),
    #[error("a template cannot define other templates")]
    Defines,
    #[error("a template has at most {TEMPLATE_BYTES_MAX} bytes")]
    TooLong,
    #[error("a template has at most {TEMPLATE_BRANCHES_MAX} branches with `else`")]
    TooManyBranches,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum TemplateWarning {
    #[error("the template function `query` finds no series in Vigil, so this text will lack their values")]
    Query,
    #[error("the template fails on a sample value: {0}")]
    Fails(GoError),
}

impl Template {
    pub(super) fn parse(text: &str) -> Result<Template, TemplateError> {
        let mut template =
            Template { text: text.to_owned(), parsed: None, named_labels: Vec::new(), budget: Budget::default() };
        if !text.contains("{{") {
            return Ok(template);
        }
        if text.len() > TEMPLATE_BYTES_MAX {
            return Err(TemplateError::TooLong);
        }
        // The library limits nesting, but its parser also recurses for each `else if` and `else with`.
        if text.matches("else").count() > TEMPLATE_BRANCHES_MAX {
            return Err(TemplateError::TooManyBranches);
        }
        let blank =
            functions::add_to(gotmpl::Template::new(""), &template.budget).max_range_iters(TEMPLATE_ITERATIONS_MAX);
        let parsed = blank.parse(&format!("{VARIABLES}{text}")).map_err(TemplateError::Invalid)?;
        // Templates that call each other could run for ever.
        if parsed.templates().iter().any(|name| !name.is_empty()) {
            return Err(TemplateError::Defines);
        }
        template.parsed = Some(parsed);
        let names = NAMED_LABEL.captures_iter(text).filter_map(|found| found.get(1).or(found.get(2)));
        template.named_labels = names.map(|name| name.as_str().to_owned()).collect();
        match template.try_sample() {
            Err(error @ (GoError::UndefinedFunction(_) | GoError::UndefinedVariable(_))) => {
                Err(TemplateError::Invalid(error))
            }
            _ => Ok(template),
        }
    }

    /// Returns why the template may not give what its author expects.
    pub(super) fn lint(&self) -> Option<TemplateWarning> {
        if QUERY_CALL.is_match(&self.text) {
            return Some(TemplateWarning::Query);
        }
        self.try_sample().err().map(TemplateWarning::Fails)
    }

    fn try_sample(&self) -> Result<String, GoError> {
        let labels = self.named_labels.iter().map(|name| (name.clone(), "1".to_owned())).collect();
        self.try_expand(&Variables { labels: &labels, value: 1.0 })
    }

    /// As in Prometheus, an error becomes the text: it must not keep an alert from firing.
    pub(super) fn expand(&self, variables: &Variables<'_>) -> String {
        self.try_expand(variables).unwrap_or_else(|error| format!("<error expanding template: {error}>"))
    }

    fn try_expand(&self, variables: &Variables<'_>) -> Result<String, GoError> {
        let Some(parsed) = &self.parsed else { return Ok(truncated(&self.text, ALERT_TEXT_BYTES_MAX).to_owned()) };
        let blanks = || self.named_labels.iter().map(|name| (name.as_str(), "".to_value()));
        let labels = variables.labels.iter().map(|(name, value)| (name.as_str(), value.to_value()));
        let data = map([
            ("Labels", map(blanks().chain(labels))),
            ("Value", Value::Float(variables.value)),
            ("ExternalLabels", map(blanks())),
            ("ExternalURL", "".to_value()),
        ]);
        let mut output = Truncating::default();
        self.budget.renew();
        parsed.execute_fmt(&mut output, &data)?;
        Ok(output.0)
    }
}

impl fmt::Debug for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text.fmt(f)
    }
}

/// Of two entries with one name, the later wins.
fn map<'a>(entries: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
    let mut all = BTreeMap::new();
    all.extend(entries.into_iter().map(|(name, value)| (Arc::from(name), value)));
    Value::Map(Arc::new(all))
}

/// The library's positions would count [`VARIABLES`].
fn without_position(error: &GoError) -> String {
    match error {
        GoError::Parse { message, .. } | GoError::Lex { message, .. } => message.clone(),
        other => other.to_string(),
    }
}

/// Keeps the start of what is written.
#[derive(Default)]
struct Truncating(String);

impl fmt::Write for Truncating {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.push_str(truncated(text, ALERT_TEXT_BYTES_MAX - self.0.len()));
        Ok(())
    }
}
