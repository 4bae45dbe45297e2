//! `ticket` and `update_ticket`.
//!
//! Jira, GitHub and GitLab take no idempotency key. So every ticket and comment carries the key of its step, and an
//! attempt looks for that key if an earlier one may have got through.

mod custom;
mod tracker;

use serde_json::{Value, json};
use vigil_model::tree::{Content, Options};
use vigil_respond::channel::Request;
use vigil_respond::channel::text::{clip, one_line};
use vigil_respond::routing::Secrets;

use self::custom::CustomApi;
use self::tracker::{Draft, Product, Tracker};
use super::http::{JsonTemplate, Webhook, describe};
use super::{Attempt, StepError, Task};
use crate::document::Scope;
use crate::runs::Report;
use crate::template::{Syntax, Template, text_of};

/// Within the limits of all three trackers.
const TITLE_CHARACTERS_MAX: usize = 250;
const TEXT_CHARACTERS_MAX: usize = 30_000;
/// Milliseconds that a server may need to finish a request which we have given up on.
const SETTLE_MS: i64 = 15_000;
/// Jira's search also lags behind its writes, in its cloud by minutes.
const JIRA_SETTLE_MS: i64 = 300_000;
/// In the output of an update: whether only its comment is left to do.
const IS_EDITED: &str = "edited";
const USUAL_TEXT: &str = "{{ description }}\n\n{% for name, value in labels|items %}- {{ name }}: {{ value }}\n{% endfor %}\
    {% for id, step in (steps or {})|items if step.text %}\n{{ id }}:\n{{ step.text }}\n{% endfor %}\n{{ url }}";

/// A ticket that exists.
struct Ticket {
    id: String,
    url: String,
    /// The fields that the tracker has ignored without an error.
    ignored: Vec<&'static str>,
}

#[derive(Clone, Debug)]
pub(crate) enum Create {
    Known(NewIssue),
    Custom(CustomApi),
}

#[derive(Clone, Debug)]
pub(crate) struct NewIssue {
    tracker: Tracker,
    title: Template,
    text: Template,
    labels: Vec<String>,
    fields: Option<JsonTemplate>,
}

pub(super) fn read_create(options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<Task> {
    let create = match options.text("type") {
        Some((_, "jira")) => NewIssue::read(Product::Jira, options, scope).map(Create::Known),
        Some((_, "github")) => NewIssue::read(Product::GitHub, options, scope).map(Create::Known),
        Some((_, "gitlab")) => NewIssue::read(Product::GitLab, options, scope).map(Create::Known),
        Some((_, "http")) => CustomApi::read(options, scope).map(Create::Custom),
        other => {
            options.fault(other.map_or(options.at(), |(at, _)| at), "`type` must be jira, github, gitlab or http");
            options.rest();
            None
        }
    };
    Some(Task::Ticket(Box::new(create?)))
}

fn read_fields(options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<JsonTemplate> {
    let node = options.node("fields")?;
    if !matches!(node.content, Content::Map(_)) {
        options.fault(node.at, "`fields` must be a map of names to values");
    }
    Some(JsonTemplate::read(node, options, scope))
}

impl NewIssue {
    fn read(product: Product, options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<NewIssue> {
        let tracker = Tracker::read(product, options);
        let title = options.read("title", Template::parse).unwrap_or_else(|| Template::unchecked("{{ title }}"));
        let text = options.read("text", Template::parse).unwrap_or_else(|| Template::unchecked(USUAL_TEXT));
        let mut labels = Vec::new();
        for (at, label) in options.texts("labels") {
            if !Template::unchecked(label).is_constant() {
                options.fault(at, "a label cannot be a template");
            } else if product == Product::Jira && label.contains(' ') {
                options.fault(at, "Jira allows no spaces in a label");
            }
            labels.push(label.to_owned());
        }
        let fields = read_fields(options, scope);
        Some(NewIssue { tracker: tracker?, title, text, labels, fields })
    }

    fn request(&self, attempt: &Attempt<'_>) -> Result<Request, StepError> {
        let context = &attempt.job.context;
        let mut title = one_line(&self.title.render(context, Syntax::Text)?);
        // No tracker accepts an empty one.
        if title.trim().is_empty() {
            title.clone_from(&attempt.job.workflow.name);
        }
        // GitLab notifies those whom a title mentions.
        if self.tracker.product == Product::GitLab {
            title = title.replace('@', "@\u{2060}");
        }
        let draft = Draft {
            title: clip(title.trim(), TITLE_CHARACTERS_MAX),
            text: marked_text(&self.text, &self.tracker, attempt)?,
            labels: self.labels.clone(),
            fields: self.fields.as_ref().map_or(Ok(json!({})), |fields| fields.render(context))?,
        };
        self.tracker.creation(draft, attempt)
    }
}

fn done(summary: &str, ignored: &[&str], mut output: Value) -> Report {
    if ignored.is_empty() {
        return Report::done(summary).with_output(output);
    }
    output[Report::IS_INCOMPLETE] = json!(true);
    let ignored = ignored.join(", ");
    Report::done(format!("{summary}, but GitHub has ignored its {ignored}; the token's user needs push access"))
        .with_output(output)
}

fn mark(attempt: &Attempt<'_>) -> String {
    format!("vigil-{}", attempt.job.key())
}

fn marked_text(template: &Template, tracker: &Tracker, attempt: &Attempt<'_>) -> Result<String, StepError> {
    let text = template.render(&attempt.job.context, tracker.syntax())?;
    Ok(format!("{}\n\nReference: {}", clip(text.trim(), TEXT_CHARACTERS_MAX), mark(attempt)))
}

/// Returns what an earlier attempt has created, or `None` if it is safe to create it now.
fn earlier<T>(
    attempt: &Attempt<'_>,
    settle_ms: i64,
    find: impl FnOnce() -> Result<Option<T>, StepError>,
) -> Result<Option<T>, StepError> {
    let job = attempt.job;
    let Some(unconfirmed_for) = job.unconfirmed_for else {
        // The other side of a partition may have been faster. Not knowing that is no reason to do nothing.
        let is_worth_a_look = job.number > 0 || job.is_partitioned;
        return Ok(if is_worth_a_look { find().unwrap_or_default() } else { None });
    };
    match find().map_err(StepError::of_read)? {
        None if unconfirmed_for < settle_ms => {
            let why = "waiting to see whether an earlier request has got through".to_owned();
            // The pauses grow quickly, since each look takes one of the retries.
            Err(StepError::Unavailable {
                why,
                pause: (settle_ms - unconfirmed_for).min(SETTLE_MS + 3 * unconfirmed_for),
            })
        }
        found => Ok(found),
    }
}

impl Create {
    pub(super) fn check(&self, secrets: &Secrets) -> Result<(), StepError> {
        match self {
            Create::Known(issue) => issue.tracker.token(secrets).map(drop),
            Create::Custom(api) => api.check(secrets),
        }
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let found = match self {
            Create::Known(NewIssue { tracker, .. }) => {
                let settle_ms = if tracker.product == Product::Jira { JIRA_SETTLE_MS } else { SETTLE_MS };
                earlier(attempt, settle_ms, || tracker.find(attempt))?
            }
            Create::Custom(api) if api.is_idempotent => None,
            Create::Custom(api) => earlier(attempt, SETTLE_MS, || api.find(attempt))?,
        };
        let (verb, Ticket { id, url, ignored }) = match (found, self) {
            (Some(ticket), _) => ("an earlier attempt has created", ticket),
            (None, Create::Known(issue)) => ("created", issue.tracker.create(&issue.request(attempt)?, attempt)?),
            (None, Create::Custom(api)) => ("created", api.create(attempt)?),
        };
        Ok(done(&format!("{verb} the ticket {id}"), &ignored, json!({ "id": id, "url": url })))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let report = match self {
            Create::Known(issue) => Report::done(describe(&issue.request(attempt)?, attempt)),
            Create::Custom(api) => api.request.preview(attempt)?,
        };
        Ok(report.with_output(json!({ "id": "TICKET", "url": "(the link to the ticket)" })))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Update {
    /// The id of the step that creates the ticket.
    ticket: String,
    change: Change,
}

#[derive(Clone, Debug)]
enum Change {
    Known { tracker: Tracker, comment: Option<Template>, fields: Option<JsonTemplate>, state: Option<String> },
    Custom(Webhook),
}

pub(super) fn read_update(options: &mut Options<'_, '_>, scope: &Scope<'_>) -> Option<Task> {
    let wanted = options.text("ticket");
    let mut candidates = scope.earlier.iter().rev().filter(|step| wanted.is_none_or(|(_, id)| step.id == id));
    let creating =
        candidates.find_map(|step| if let Task::Ticket(create) = &step.task { Some((step, create)) } else { None });
    let Some((step, create)) = creating else {
        options.fault(wanted.map_or(options.at(), |(at, _)| at), "no earlier step creates this ticket");
        options.rest();
        return None;
    };
    let change = match &**create {
        Create::Custom(_) => Change::Custom(Webhook::read(options, scope, "POST")?),
        Create::Known(NewIssue { tracker, .. }) => {
            let comment = options.read("comment", Template::parse);
            let fields = read_fields(options, scope);
            let state = options.read("state", |state| {
                let is_known = tracker.product == Product::Jira || ["open", "closed"].contains(&state);
                is_known.then(|| state.to_owned()).ok_or("expected `open` or `closed`")
            });
            if comment.is_none() && fields.is_none() && state.is_none() {
                options.fault(options.at(), "set `comment`, `fields` or `state`");
            }
            Change::Known { tracker: tracker.clone(), comment, fields, state }
        }
    };
    Some(Task::UpdateTicket(Box::new(Update { ticket: step.id.clone(), change })))
}

fn comment_once(id: &str, comment: &Template, tracker: &Tracker, attempt: &Attempt<'_>) -> Result<(), StepError> {
    if earlier(attempt, SETTLE_MS, || tracker.find_comment(id, attempt))?.is_some() {
        return Ok(());
    }
    tracker.comment(id, &marked_text(comment, tracker, attempt)?, attempt)
}

impl Update {
    pub(super) fn check(&self, secrets: &Secrets) -> Result<(), StepError> {
        match &self.change {
            Change::Known { tracker, .. } => tracker.token(secrets).map(drop),
            Change::Custom(request) => request.check(secrets),
        }
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let context = &attempt.job.context;
        let id = text_of(&context.steps[&self.ticket]["id"]);
        if id.is_empty() {
            return Err(StepError::Refused(format!("the step `{}` has not given the id of a ticket", self.ticket)));
        }
        let mut ignored = Vec::new();
        match &self.change {
            Change::Custom(request) => _ = request.call(attempt)?,
            Change::Known { tracker, comment, fields, state } => {
                // Jira no longer offers a transition that has been made.
                if attempt.job.earlier_output[IS_EDITED] != true {
                    let fields = fields.as_ref().map(|it| it.render_fields(context, tracker.syntax())).transpose()?;
                    ignored = tracker.update(&id, fields, state.as_deref(), attempt)?;
                }
                if let Some(comment) = comment
                    && let Err(error) = comment_once(&id, comment, tracker, attempt)
                {
                    return Ok(attempt.job.failure(&error).with_output(json!({ IS_EDITED: ignored.is_empty() })));
                }
            }
        }
        Ok(done(&format!("updated the ticket {id}"), &ignored, json!({})))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let context = &attempt.job.context;
        match &self.change {
            Change::Custom(request) => request.preview(attempt),
            Change::Known { tracker, comment, fields, state } => {
                let comment = comment.as_ref().map(|it| it.render(context, tracker.syntax())).transpose()?;
                let fields: Option<Value> =
                    fields.as_ref().map(|it| it.render_fields(context, tracker.syntax())).transpose()?;
                let mut lines = vec!["would update the ticket".to_owned()];
                lines.extend(fields.map(|fields| format!("fields: {fields}")));
                lines.extend(state.iter().map(|state| format!("state: {state}")));
                lines.extend(comment.map(|comment| format!("comment: {comment}")));
                Ok(Report::done(lines.join("\n")))
            }
        }
    }
}
