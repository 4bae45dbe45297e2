//! `ask`: waits for a person's answer. Without one, the step fails; silence is never a yes.

use serde_json::json;
use vigil_model::tree::Options;
use vigil_respond::routing::Routing;
use vigil_respond::{Notice, Status};

use super::notify::{Recipients, send};
use super::{Attempt, StepError, Task};
use crate::document::{Scope, required};
use crate::runs::{Report, StepResult};
use crate::template::{Syntax, Template};

/// The answer that ends a run.
const NO: &str = "no";

#[derive(Clone, Debug)]
pub(crate) struct Ask {
    question: Template,
    pub(crate) choices: Vec<String>,
    notify: Recipients,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    let question = required(options, "question", Template::parse);
    let mut choices: Vec<String> = options.texts("choices").into_iter().map(|(_, text)| text.to_owned()).collect();
    if choices.is_empty() {
        choices = vec!["yes".to_owned(), NO.to_owned()];
    }
    let notify = Recipients::read(options, "notify");
    Some(Task::Ask(Ask { question: question?, choices, notify }))
}

impl Ask {
    pub(super) fn check(&self, routing: &Routing) -> Result<(), StepError> {
        self.notify.destinations(routing).map(drop)
    }

    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let context = &attempt.job.context;
        let question = self.question.render(context, Syntax::Text)?;
        let description =
            format!("Answer {}: vigil workflows answer {} ANSWER", self.choices.join(" or "), context.run);
        let notice = Notice {
            title: question.clone(),
            description,
            url: context.run_url(),
            status: Status::Firing,
            ..context.notice()
        };
        let mut sent = send(attempt, &self.notify.destinations(attempt.routing)?, &notice, &json!({}));
        // A site that is cut off from its chat can still answer.
        if matches!(sent.result, StepResult::Retrying { .. }) {
            sent.output[Report::QUESTION] = json!(question);
            return Ok(sent);
        }
        let caveat =
            if sent.result == StepResult::Done { String::new() } else { format!("(not delivered: {})", sent.summary) };
        Ok(Report::new(StepResult::Waiting, format!("{question} {caveat}")))
    }

    /// Returns `None` if the answer is none of the choices.
    pub(crate) fn answered(&self, question: &str, answer: &str) -> Option<Report> {
        let answer = self.choices.iter().find(|choice| choice.eq_ignore_ascii_case(answer.trim()))?;
        let result = if answer.eq_ignore_ascii_case(NO) { StepResult::Declined } else { StepResult::Done };
        Some(Report::new(result, format!("answered {answer}: {question}")).with_output(json!({ "answer": answer })))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let question = self.question.render(&attempt.job.context, Syntax::Text)?;
        let assumed = self.choices.iter().find(|choice| !choice.eq_ignore_ascii_case(NO)).map_or(NO, String::as_str);
        Ok(Report::done(format!("would ask: {question} (assuming {assumed})"))
            .with_output(json!({ "answer": assumed })))
    }
}
