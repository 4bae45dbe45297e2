//! Templates whose values stay text wherever the result goes.
//!
//! Values come from events. Rendering first marks them, so that each can be escaped for the place where it stands:
//! inside or outside of the quotes that the author has written.

use minijinja::{ErrorKind, UndefinedBehavior, value::ValueKind};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use vigil_model::IncidentId;
use vigil_respond::channel::text::{markdown, one_line, plain};
use vigil_respond::template::{TemplateError, check, contain_panic, environment, metered, variables};
use vigil_respond::{Notice, Status};

use crate::limits::{RENDERED_BYTES_MAX, VALUE_DEPTH_MAX};
use crate::{Attention, Subject};

/// Stands before and after the JSON of each value. JSON itself has no control characters.
const MARK: char = '\u{1}';
/// The variables besides those of notifications.
const OWN_VARIABLES: [&str; 5] = ["incident", "state", "run", "steps", "event"];
const RESERVED_IN_URLS: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// What the templates of a step can use.
#[derive(Clone, Debug, Default)]
pub struct Context {
    pub run: String,
    pub incident: Option<IncidentId>,
    pub subject: Subject,
    pub attention: Attention,
    /// The person who has started the run, if any.
    pub started_by: String,
    /// The results of the steps so far, by id.
    pub steps: Value,
    /// The fields of the incident's first event. The shell fills this and `base_url`.
    pub event: Value,
    pub base_url: Option<String>,
}

impl Context {
    pub(crate) fn notice(&self) -> Notice {
        let of_incident = self.base_url.as_ref().zip(self.incident).map(|(url, id)| format!("{url}/incidents/{id}"));
        Notice {
            id: self.run.clone(),
            thread: self.run.clone(),
            incidents: self.incident.into_iter().collect(),
            status: if self.attention == Attention::Resolved { Status::Resolved } else { Status::Firing },
            url: of_incident.or_else(|| self.run_url()),
            base_url: self.base_url.clone(),
            ..self.subject.notice()
        }
    }

    pub(crate) fn run_url(&self) -> Option<String> {
        self.base_url.as_ref().map(|url| format!("{url}/workflows/runs?id={}", self.run))
    }

    fn variables(&self) -> minijinja::Value {
        let incident = json!(self.incident.map(|id| id.to_string()).unwrap_or_default());
        let own = [&incident, &json!(self.attention.name()), &json!(self.run), &self.steps, &self.event];
        let mut all = variables(&self.notice());
        all.extend(OWN_VARIABLES.into_iter().map(str::to_owned).zip(own.map(from_json)));
        all.into()
    }
}

/// The language of a template's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    Text,
    /// One line of text in which no value may be missing, such as the target of an action.
    Name,
    Url,
    Json,
    Vql,
    Xml,
    Markdown,
    JiraWiki,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum RenderError {
    #[error(transparent)]
    Template(#[from] TemplateError),
    #[error("a value in `{0}` is missing or empty")]
    Missing(String),
    #[error("a value cannot stand between backticks; use double quotes or none")]
    Backticks,
    #[error("a value in a URL cannot be `.` or `..`")]
    Dots,
    #[error("a template has a control character")]
    Control,
    #[error("a template gives more than {RENDERED_BYTES_MAX} bytes")]
    TooLong,
}

/// The checked source of a template.
#[derive(Clone, Debug, Default)]
pub(crate) struct Template(String);

impl Template {
    pub(crate) fn parse(source: &str) -> Result<Template, RenderError> {
        if source.contains(MARK) {
            return Err(RenderError::Control);
        }
        check(source, &OWN_VARIABLES)?;
        let template = Template(source.to_owned());
        // Other errors may be due to the empty sample.
        match template.marked(&Context::default()) {
            Err(error) if error.kind() == ErrorKind::UnknownFilter => Err(TemplateError::from(error).into()),
            _ => Ok(template),
        }
    }

    /// Wraps a source that is Vigil's own, or has been checked before.
    pub(crate) fn unchecked(source: &str) -> Template {
        Template(source.to_owned())
    }

    pub(crate) fn source(&self) -> &str {
        &self.0
    }

    pub(crate) fn is_constant(&self) -> bool {
        !self.0.contains("{{") && !self.0.contains("{%")
    }

    pub(crate) fn render(&self, context: &Context, syntax: Syntax) -> Result<String, RenderError> {
        self.render_or(context, syntax, &Value::Null)
    }

    /// Like [`Template::render`], with a stand-in for the values that are missing or empty.
    pub(crate) fn render_or(&self, context: &Context, syntax: Syntax, stand_in: &Value) -> Result<String, RenderError> {
        let marked = self.marked(context).map_err(TemplateError::from)?;
        if marked.len() > RENDERED_BYTES_MAX {
            return Err(RenderError::TooLong);
        }
        // Without its value, a query, address or target would mean something else.
        let needs_values = matches!(syntax, Syntax::Name | Syntax::Url | Syntax::Vql);
        let mut rendered = String::new();
        let mut quote = None;
        let mut parts = marked.split(MARK);
        while let Some(written) = parts.next() {
            rendered.push_str(written);
            quote = open_quote(written, quote);
            let Some(json) = parts.next() else { break };
            let mut value = serde_json::from_str(json).unwrap_or(Value::Null);
            if needs_values && text_of(&value).is_empty() {
                if stand_in.is_null() {
                    return Err(RenderError::Missing(self.0.clone()));
                }
                value = stand_in.clone();
            }
            rendered.push_str(&escape(&value, syntax, quote)?);
        }
        Ok(rendered)
    }

    /// Renders a part of a JSON document. A template that is a single value keeps that value's type.
    pub(crate) fn render_value(&self, context: &Context) -> Result<Value, RenderError> {
        let marked = self.marked(context).map_err(TemplateError::from)?;
        match marked.split(MARK).collect::<Vec<_>>()[..] {
            ["", json, ""] => Ok(serde_json::from_str(json).unwrap_or_default()),
            _ => self.render(context, Syntax::Text).map(Value::from),
        }
    }

    fn marked(&self, context: &Context) -> Result<String, minijinja::Error> {
        let mut environment = environment();
        environment.set_undefined_behavior(UndefinedBehavior::Chainable);
        // Authors are used to writing it, and every value is escaped anyway.
        environment.add_filter("tojson", |value: minijinja::Value| value);
        environment.add_filter("urlencode", |value: minijinja::Value| value);
        environment.set_formatter(|output, _, value| {
            let mut room = RENDERED_BYTES_MAX;
            Ok(write!(output, "{MARK}{}{MARK}", to_json(value, 0, &mut room)?)?)
        });
        contain_panic(|| environment.render_str(&metered(&self.0)?, context.variables()))
    }
}

/// Returns the quote that is open after a piece of JSON or VQL.
fn open_quote(written: &str, mut quote: Option<char>) -> Option<char> {
    let mut letters = written.chars();
    while let Some(letter) = letters.next() {
        match (quote, letter) {
            (None, '"' | '\'' | '`') => quote = Some(letter),
            (Some('"' | '\''), '\\') => _ = letters.next(),
            (Some(open), _) if letter == open => quote = None,
            _ => {}
        }
    }
    quote
}

fn escape(value: &Value, syntax: Syntax, quote: Option<char>) -> Result<String, RenderError> {
    let text = text_of(value);
    Ok(match (syntax, quote) {
        (Syntax::Text, _) => text,
        (Syntax::Name, _) => one_line(&text),
        (Syntax::Url, _) if text == "." || text == ".." => return Err(RenderError::Dots),
        (Syntax::Url, _) => url_encoded(&text),
        (Syntax::Json, None) => value.to_string(),
        (Syntax::Json, Some(_)) => {
            let quoted = Value::from(text).to_string();
            quoted[1..quoted.len() - 1].to_owned()
        }
        (Syntax::Vql, Some('`')) => return Err(RenderError::Backticks),
        (Syntax::Vql, None) if value.is_number() => text,
        (Syntax::Vql, None) => format!("\"{}\"", vql_escaped(&text)),
        (Syntax::Vql, Some(_)) => vql_escaped(&text),
        (Syntax::Xml, _) => vigil_respond::channel::escaped(&text).replace('"', "&quot;").replace('\'', "&#39;"),
        (Syntax::Markdown, _) => markdown_escaped(&text),
        (Syntax::JiraWiki, _) => wiki_escaped(&text),
    })
}

/// `\u{…}` is that character in a string and in a regular expression alike.
fn vql_escaped(text: &str) -> String {
    let is_inert = |letter: char| letter.is_alphanumeric() || "._-@:".contains(letter);
    text.chars().map(|it| if is_inert(it) { it.to_string() } else { it.escape_unicode().to_string() }).collect()
}

/// GitLab runs a line such as `/close` as a command.
fn markdown_escaped(text: &str) -> String {
    let escaped = markdown(&plain(text), RENDERED_BYTES_MAX);
    let inert =
        |line: &str| if line.trim_start().starts_with('/') { line.replacen('/', r"\/", 1) } else { line.to_owned() };
    escaped.split_inclusive('\n').map(inert).collect()
}

fn wiki_escaped(text: &str) -> String {
    let escape = |letter: char| match letter {
        // Two backslashes would be a line break.
        '\\' => "&#92;".to_owned(),
        '{' | '}' | '[' | ']' | '!' | '|' | '*' | '_' | '~' | '^' | '+' | '#' => format!("\\{letter}"),
        _ => letter.to_string(),
    };
    plain(text).chars().map(escape).collect()
}

pub(crate) fn url_encoded(text: &str) -> String {
    utf8_percent_encode(text, RESERVED_IN_URLS).to_string()
}

/// Returns the part of a value that a path such as `rows.0.host.name` names. Its last key may have dots.
pub(crate) fn at_path<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    let child = |name: &str| value.get(name).or_else(|| value.get(name.parse::<usize>().ok()?));
    child(path).or_else(|| {
        let (first, rest) = path.split_once('.')?;
        at_path(child(first)?, rest)
    })
}

/// Returns a string as it is, null as nothing, and anything else as JSON.
pub(crate) fn text_of(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn from_json(value: &Value) -> minijinja::Value {
    match value {
        Value::Null => minijinja::Value::UNDEFINED,
        Value::Bool(flag) => (*flag).into(),
        Value::Number(number) => number.as_i64().map_or_else(|| number.as_f64().into(), Into::into),
        Value::String(text) => text.into(),
        Value::Array(items) => items.iter().map(from_json).collect(),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| (name.clone(), from_json(value)));
            fields.collect::<std::collections::BTreeMap<_, _>>().into()
        }
    }
}

/// Converts a value within `room` bytes.
fn to_json(value: &minijinja::Value, depth: usize, room: &mut usize) -> Result<Value, minijinja::Error> {
    let bytes = 1 + value.as_str().map_or(0, str::len);
    if bytes > *room || depth > VALUE_DEPTH_MAX {
        return Err(minijinja::Error::new(ErrorKind::InvalidOperation, "a value is too large or too deep"));
    }
    *room -= bytes;
    let items = || value.try_iter().into_iter().flatten();
    let mut convert = |item: &minijinja::Value| to_json(item, depth + 1, room);
    match value.kind() {
        ValueKind::Undefined | ValueKind::None => Ok(Value::Null),
        ValueKind::Bool => Ok(value.is_true().into()),
        ValueKind::Number => Ok(serde_json::from_str(&value.to_string()).unwrap_or_default()),
        ValueKind::Seq | ValueKind::Iterable => items().map(|item| convert(&item)).collect(),
        ValueKind::Map => {
            let entry = |key| Ok((text_of(&convert(&key)?), convert(&value.get_item(&key).unwrap_or_default())?));
            items().map(entry).collect()
        }
        _ => Ok(value.to_string().into()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vigil_model::Timestamp;
    use vigil_query::Matcher;

    use super::*;
    use crate::subject::Facts;

    fn subject(user: &str) -> Subject {
        Subject { labels: [("user".to_owned(), user.to_owned())].into(), count: 3, ..Subject::default() }
    }

    fn render(source: &str, user: &str, syntax: Syntax) -> Result<String, RenderError> {
        Template::parse(source)?.render(&Context { subject: subject(user), ..Context::default() }, syntax)
    }

    #[test]
    fn a_missing_value_never_widens_a_query_or_an_address() {
        for syntax in [Syntax::Vql, Syntax::Url, Syntax::Name] {
            assert!(matches!(render("{{ labels.host }}", "ana", syntax), Err(RenderError::Missing(_))));
        }
        assert!(matches!(render("/users/{{ labels.user }}", "..", Syntax::Url), Err(RenderError::Dots)));
        assert_eq!(render("/users/{{ labels.user }}", "a/b?c=d#", Syntax::Url).unwrap(), "/users/a%2Fb%3Fc%3Dd%23");
    }

    #[test]
    fn lists_that_share_their_items_are_not_written_out() {
        let error = render("{{ [[[[['x' * 99] * 99] * 99] * 99] * 99] * 99 }}", "", Syntax::Text).unwrap_err();
        assert!(error.to_string().contains("too large"), "{error}");
    }

    #[test]
    fn a_path_reaches_a_field_with_dots_in_its_name() {
        assert_eq!(at_path(&json!({"rows": [{"host.name": "a"}]}), "rows.0.host.name"), Some(&json!("a")));
    }

    #[test]
    fn values_are_no_markup_or_commands_in_tickets() {
        let of_gitlab = render("**{{ labels.user }}**", "[x](y)\n/close", Syntax::Markdown).unwrap();
        assert_eq!(of_gitlab, "**\\[x\\](y)\n\\/close**");
        assert_eq!(render("*{{ labels.user }}*", "[~boss]", Syntax::JiraWiki).unwrap(), r"*\[\~boss\]*");
    }

    proptest! {
        #[test]
        fn values_stay_text_with_and_without_quotes(user in "([\"'`\\\\ |*(){},\n\u{1}a1é]| OR ){1,12}") {
            let source = r#"{"a": "it's \"{{ labels.user }}", "b": {{ labels.user }}, "n": {{ count }} }"#;
            let body: Value = serde_json::from_str(&render(source, &user, Syntax::Json).unwrap()).unwrap();
            prop_assert_eq!(body, json!({"a": format!("it's \"{user}"), "b": user, "n": 3}));

            for source in ["user:={{ labels.user }}", "user:='{{ labels.user }}'", r#"user:~"^{{ labels.user }}$""#] {
                let query = vigil_query::parse(&render(source, &user, Syntax::Vql).unwrap(), Timestamp(0)).unwrap();
                let finds = |user: &str| {
                    let facts = Facts { subject: &subject(user), attention: Attention::Open, steps: &Value::Null };
                    Matcher::new(&query.filter).matches(&facts)
                };
                prop_assert!(query.pipes.is_empty() && finds(&user) && !finds("somebody"));
            }
        }
    }
}
