//! `webhook`, and the HTTP requests of all steps. They go only to the hosts that the node's own file declares.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::tree::{Content, Node, Options};
use vigil_respond::channel::{Answer, Request};
use vigil_respond::routing::{Secrets, secret_reference};

use super::services::accepted;
use super::{Attempt, Response, StepError, Task};
use crate::Context;
use crate::document::{Scope, choice};
use crate::limits::ATTACHMENT_BYTES_MAX;
use crate::runs::Report;
use crate::template::{RenderError, Syntax, Template};

const METHODS: [&str; 5] = ["POST", "PUT", "PATCH", "GET", "DELETE"];
const JSON: &str = "application/json";
const CONTENT_TYPE: &str = "content-type";
/// GitHub asks for this pause if it names none, and may ban a client that comes back sooner.
const RATE_LIMIT_PAUSE: Duration = Duration::from_secs(60);

/// Where a URL leads. It has no `Debug`, because the URL may be a secret.
#[derive(Clone)]
pub(super) struct Origin {
    host: String,
    url: String,
    is_encrypted: bool,
}

impl Origin {
    pub(super) fn of(url: &str) -> Result<Origin, StepError> {
        let malformed = || {
            StepError::refused("expected http:// or https:// and a host, without a template or a user before the path")
        };
        let (scheme, rest) =
            url.split_once("://").filter(|(scheme, _)| ["http", "https"].contains(scheme)).ok_or_else(malformed)?;
        let authority = rest.split(['/', '?']).next().unwrap_or_default();
        let host = match authority.rsplit_once(':') {
            Some((host, port)) if port.parse::<u16>().is_ok() => host,
            _ => authority,
        };
        let host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            Some(address) if address.parse::<std::net::Ipv6Addr>().is_ok() => address,
            None if !host.is_empty() && host.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it)) => host,
            _ => return Err(malformed()),
        };
        Ok(Origin { host: host.to_ascii_lowercase(), url: url.to_owned(), is_encrypted: scheme == "https" })
    }

    pub(super) fn secret<'s>(&self, name: &str, secrets: &'s Secrets) -> Result<&'s str, StepError> {
        Ok(secrets.for_url(name, &self.url, self.is_encrypted)?.reveal())
    }
}

/// Takes `KEY: {secret: NAME}`.
pub(super) fn read_secret(options: &mut Options<'_, '_>, key: &'static str) -> Option<String> {
    let node = options.node(key)?;
    let name = secret_reference(node);
    if name.is_none() {
        options.fault(node.at, no_secrets(key));
    }
    Some(name.unwrap_or_default().to_owned())
}

fn no_secrets(key: &str) -> String {
    format!("a document holds no secrets; write `{key}: {{secret: NAME}}`, and declare NAME below `alerts.secrets`")
}

/// Sends a request. Servers echo what they are sent, so secrets are removed from the response before anything reads it.
pub(super) fn exchange(attempt: &Attempt<'_>, request: &Request) -> Result<Response, StepError> {
    let origin = Origin::of(&request.url)?;
    attempt.routing.secrets.permit_request(&origin.url)?;
    let mut response = attempt.services.http(request).map_err(|failure| {
        let why = format!("{}: {}", origin.host, attempt.routing.secrets.hide(&failure.why));
        if failure.may_have_arrived { StepError::Unconfirmed(why) } else { StepError::unavailable(why) }
    })?;
    let hide = |text: &str| {
        let encoded = request.headers.iter().filter_map(|(_, value)| value.strip_prefix("Basic "));
        encoded.fold(attempt.routing.secrets.hide(text), |text, encoded| text.replace(encoded, "***"))
    };
    let text = String::from_utf8_lossy(&response.body);
    // JSON can spell a secret in many ways, such as `\/` for `/`, so it is decoded first.
    let hidden = serde_json::from_str(&text).map_or_else(|_| hide(&text), |json| map_texts(json, &hide).to_string());
    response.body = hidden.into_bytes();
    Ok(response)
}

fn map_texts(value: Value, change: &dyn Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => change(&text).into(),
        Value::Array(items) => items.into_iter().map(|item| map_texts(item, change)).collect(),
        Value::Object(fields) => fields.into_iter().map(|(name, it)| (change(&name), map_texts(it, change))).collect(),
        other => other,
    }
}

impl Response {
    /// Returns the body of a successful response: JSON, or else a string.
    pub(super) fn content(&self, request: &Request) -> Result<Value, StepError> {
        let text = String::from_utf8_lossy(&self.body);
        // GitHub reports its rate limits with 403 too.
        let is_limited =
            matches!(self.status, 403 | 429) && (self.retry_after.is_some() || text.contains("rate limit"));
        let retry_after = self.retry_after.or(is_limited.then_some(RATE_LIMIT_PAUSE));
        let status = if is_limited { 429 } else { self.status };
        let outcome = Answer::Http { status, retry_after, body: &self.body }.outcome();
        match accepted(request.origin(), outcome) {
            Ok(_) => Ok(serde_json::from_str(&text).unwrap_or_else(|_| text.into())),
            // A server or its gateway can fail after the work is done.
            Err(error) if status >= 500 && status != 503 => Err(StepError::Unconfirmed(error.to_string())),
            Err(error) => Err(error),
        }
    }
}

/// JSON whose strings are templates.
#[derive(Clone, Debug)]
pub(super) struct JsonTemplate(Value);

impl JsonTemplate {
    pub(super) fn read(node: &Node, options: &mut Options<'_, '_>, scope: &Scope<'_>) -> JsonTemplate {
        check_leaves(node, options);
        JsonTemplate(vigil_yaml::to_json(node.clone(), scope.quoted))
    }

    pub(super) fn render(&self, context: &Context) -> Result<Value, RenderError> {
        let mut rendered = self.0.clone();
        render_leaves(&mut rendered, context)?;
        Ok(rendered)
    }

    /// Renders the fields of a ticket. The tracker reads its text as markup.
    pub(super) fn render_fields(&self, context: &Context, markup: Syntax) -> Result<Value, RenderError> {
        let mut rendered = self.render(context)?;
        for name in ["body", "description"] {
            if let Some(source) = self.0[name].as_str() {
                rendered[name] = Template::unchecked(source).render(context, markup)?.into();
            }
        }
        Ok(rendered)
    }
}

fn check_leaves(node: &Node, options: &mut Options<'_, '_>) {
    match &node.content {
        _ if secret_reference(node).is_some() => options.fault(node.at, "a secret can only be a URL, token or header"),
        Content::Map(entries) => entries.iter().for_each(|entry| check_leaves(&entry.value, options)),
        Content::List(items) => items.iter().for_each(|item| check_leaves(item, options)),
        Content::Scalar(text) => _ = Template::parse(text).inspect_err(|why| options.fault(node.at, why)),
        Content::Nothing => {}
    }
}

fn render_leaves(value: &mut Value, context: &Context) -> Result<(), RenderError> {
    match value {
        Value::Object(fields) => fields.values_mut().try_for_each(|field| render_leaves(field, context))?,
        Value::Array(items) => items.iter_mut().try_for_each(|item| render_leaves(item, context))?,
        Value::String(source) => *value = Template::unchecked(source).render_value(context)?,
        _ => {}
    }
    Ok(())
}

#[derive(Clone, Debug)]
enum Setting {
    Open(Template),
    Secret(String),
}

impl Setting {
    fn read(node: &Node, options: &mut Options<'_, '_>) -> Option<Setting> {
        let read = match (secret_reference(node), &node.content) {
            (Some(name), _) => Ok(Setting::Secret(name.to_owned())),
            (None, Content::Scalar(text)) => Template::parse(text).map(Setting::Open).map_err(StepError::from),
            (None, _) => Err(StepError::refused("expected a text or `{secret: NAME}`")),
        };
        read.inspect_err(|why| options.fault(node.at, why)).ok()
    }
}

/// A request as a document describes it.
#[derive(Clone, Debug)]
pub(crate) struct Webhook {
    method: &'static str,
    url: Setting,
    token: Option<String>,
    headers: Vec<(String, Setting)>,
    body: Option<JsonTemplate>,
}

pub(super) fn read(options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<Task> {
    Webhook::read(options, scope, "POST").map(Task::Webhook)
}

impl Webhook {
    pub(super) fn read(
        options: &mut Options<'_, '_>,
        scope: &Scope<'_>,
        usual_method: &'static str,
    ) -> Option<Webhook> {
        let url = read_url(options);
        let method = choice(options, "method", &METHODS.map(|method| (method, method))).unwrap_or(usual_method);
        let token = read_secret(options, "token");
        let headers = read_headers(options);
        let body = options.node("body").map(|node| JsonTemplate::read(node, options, scope));
        Some(Webhook { method, url: url?, token, headers, body })
    }

    pub(super) fn check(&self, secrets: &Secrets) -> Result<(), StepError> {
        let origin = self.origin(secrets)?;
        let settings = self.headers.iter().map(|(_, setting)| setting).chain([&self.url]);
        let names = settings.filter_map(|it| if let Setting::Secret(name) = it { Some(name) } else { None });
        names.chain(&self.token).try_for_each(|name| origin.secret(name, secrets).map(drop))?;
        Ok(secrets.permit_request(&origin.url)?)
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let request = self.request(attempt)?;
        let response = exchange(attempt, &request)?;
        let mut content = response.content(&request)?;
        let mut summary = format!("{} answered {}", request.origin(), response.status);
        if content.to_string().len() > ATTACHMENT_BYTES_MAX {
            summary.push_str(" (the response is too large to attach)");
            content = Value::Null;
        }
        Ok(Report::done(summary).with_output(json!({ "status": response.status, "body": content })))
    }

    /// Sends it, and returns the content of the response.
    pub(super) fn call(&self, attempt: &Attempt<'_>) -> Result<Value, StepError> {
        let request = self.request(attempt)?;
        exchange(attempt, &request)?.content(&request)
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        Ok(Report::done(describe(&self.request(attempt)?, attempt)).with_output(json!({ "status": 200 })))
    }

    fn origin(&self, secrets: &Secrets) -> Result<Origin, StepError> {
        match &self.url {
            Setting::Open(template) => Origin::of(template.source()),
            Setting::Secret(name) => Origin::of(secrets.value(name)?),
        }
    }

    fn request(&self, attempt: &Attempt<'_>) -> Result<Request, StepError> {
        let secrets = &attempt.routing.secrets;
        let origin = self.origin(secrets)?;
        let fill = |setting: &Setting, syntax| match setting {
            Setting::Open(template) => Ok(template.render(&attempt.job.context, syntax)?),
            Setting::Secret(name) => origin.secret(name, secrets).map(str::to_owned),
        };
        let usual = [(CONTENT_TYPE, JSON.to_owned()), ("idempotency-key", attempt.job.key())];
        let mut headers = std::collections::BTreeMap::from(usual.map(|(name, value)| (name.to_owned(), value)));
        if let Some(name) = &self.token {
            headers.insert("authorization".to_owned(), format!("Bearer {}", origin.secret(name, secrets)?));
        }
        for (name, setting) in &self.headers {
            headers.insert(name.clone(), fill(setting, Syntax::Name)?);
        }
        let body = self.body(attempt, &headers[CONTENT_TYPE].to_ascii_lowercase())?.into_bytes();
        Ok(Request {
            method: self.method,
            url: fill(&self.url, Syntax::Url)?,
            headers: headers.into_iter().collect(),
            body,
        })
    }

    fn body(&self, attempt: &Attempt<'_>, content_type: &str) -> Result<String, StepError> {
        let context = &attempt.job.context;
        match &self.body {
            None if ["GET", "DELETE"].contains(&self.method) => Ok(String::new()),
            None => Ok(usual_body(attempt).to_string()),
            Some(JsonTemplate(Value::String(source))) => {
                let syntaxes = [("json", Syntax::Json), ("xml", Syntax::Xml), ("urlencoded", Syntax::Url)];
                let syntax =
                    syntaxes.iter().find(|(name, _)| content_type.contains(name)).map_or(Syntax::Text, |it| it.1);
                let body = Template::unchecked(source).render(context, syntax)?;
                if content_type == JSON
                    && let Err(error) = serde_json::from_str::<Value>(&body)
                {
                    return Err(StepError::Refused(format!(
                        "`body` is not JSON ({error}); fix it, or set `{CONTENT_TYPE}`"
                    )));
                }
                Ok(body)
            }
            Some(tree) => Ok(tree.render(context)?.to_string()),
        }
    }
}

/// Describes a request for a dry run, without its headers.
pub(super) fn describe(request: &Request, attempt: &Attempt<'_>) -> String {
    let url = attempt.routing.secrets.hide(&request.url);
    format!("would send {} {url}\n{}", request.method, String::from_utf8_lossy(&request.body))
}

fn usual_body(attempt: &Attempt<'_>) -> Value {
    let context = &attempt.job.context;
    let subject = &context.subject;
    json!({
        "workflow": attempt.job.workflow_id,
        "run": context.run,
        "incident": context.incident.map(|id| id.to_string()),
        "state": context.attention.name(),
        "title": subject.title,
        "rule": subject.rule,
        "severity": subject.severity,
        "labels": subject.labels,
        "url": context.notice().url,
        "steps": context.steps,
    })
}

fn read_url(options: &mut Options<'_, '_>) -> Option<Setting> {
    let Some(node) = options.node("url") else {
        options.fault(options.at(), "`url` is missing");
        return None;
    };
    let url = Setting::read(node, options)?;
    if let Setting::Open(template) = &url
        && let Err(why) = Origin::of(template.source())
    {
        options.fault(node.at, format_args!("`url`: {why}"));
    }
    Some(url)
}

fn read_headers(options: &mut Options<'_, '_>) -> Vec<(String, Setting)> {
    let Some(node) = options.node("headers") else { return Vec::new() };
    let mut headers = Vec::new();
    for entry in Options::of(node, "headers", options.faults()).rest() {
        let name = entry.key.to_ascii_lowercase();
        let is_name =
            !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
        if !is_name || ["host", "content-length", "transfer-encoding"].contains(&name.as_str()) {
            options.fault(entry.at, format_args!("a document cannot set the header `{name}`"));
        } else if name == "authorization" && secret_reference(&entry.value).is_none() {
            options.fault(entry.at, no_secrets(&name));
        }
        headers.extend(Setting::read(&entry.value, options).map(|setting| (name, setting)));
    }
    headers
}
