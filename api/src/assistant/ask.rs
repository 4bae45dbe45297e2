//! `POST /v1/assistant/ask`: runs a bounded number of queries for a question, and lets the model answer from them.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_assistant::limits::{QUESTION_CHARS_MAX, ROWS_MAX};
use vigil_assistant::plan::{self, Vocabulary};
use vigil_assistant::{Arguments, PersonalData, Task, Tool, ToolCall, ToolOutput, question};
use vigil_backend::{AskRequest, AssistantAnswer, AssistantQuery};
use vigil_model::Timestamp;

use super::caller::Caller;
use super::consultation::Consultation;
use super::tools::Range;
use super::{UNUSABLE_ANSWER, tools};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};

/// Sentences of a result that are shown with its query.
const FINDINGS_SHOWN: usize = 5;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/assistant/ask", Need::Read, ask, |op| {
        op.id("ask").summary("Answer a question from a bounded number of read-only queries");
        op.required_body().json::<AskRequest>();
        op.response(200).json::<AssistantAnswer>().about("The queries, and the answer if a model is enabled");
        op.errors(&[400, 429, 502, 504]);
    });
}

#[derive(Clone, Copy, PartialEq)]
enum ChosenBy {
    Vigil,
    Model,
}

/// The work on one question.
struct Inquiry {
    consultation: Consultation,
    range: Range,
    outputs: Vec<ToolOutput>,
}

async fn ask(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let caller = Caller::of(&app, &request);
    let asked: AskRequest = json_body::read(&app, request).await?;
    let question = asked.question.trim().to_owned();
    if !(1..=QUESTION_CHARS_MAX).contains(&question.chars().count()) {
        return Err(Failure::parameter("question", format!("must have 1 to {QUESTION_CHARS_MAX} characters")));
    }
    let range = range(&asked, app.backend.now())?;
    let mut inquiry = Inquiry { consultation: Consultation::new(caller, asked.preview)?, range, outputs: Vec::new() };

    if asked.from.is_none() && question::start(&question, app.backend.now(), asked.utc_offset_minutes).is_none() {
        let note = "No time was recognised in the question, so one hour was examined; choose another with --from.";
        inquiry.consultation.report.notes.push(note.to_owned());
    }

    let vocabulary = inquiry.vocabulary().await;
    let planned = inquiry.plan(&question, &vocabulary).await?;
    for call in plan::standard(&question, &vocabulary) {
        inquiry.run(call, ChosenBy::Vigil).await;
    }
    for call in planned {
        inquiry.run(call, ChosenBy::Model).await;
    }

    let Inquiry { mut consultation, outputs, .. } = inquiry;
    if consultation.wants_prompts() {
        consultation.conclude(Task::Answer { question }, outputs).await?;
    } else {
        let note = "No language model is enabled (assistant.provider), so only the standard queries were run.";
        consultation.report.notes.push(note.to_owned());
    }
    Ok(reply::json(StatusCode::OK, &consultation.report))
}

fn range(asked: &AskRequest, now: Timestamp) -> Result<Range, Failure> {
    let named = || question::start(&asked.question, now, asked.utc_offset_minutes).map(|start| start.to_string());
    let from = asked.from.clone().or_else(named).unwrap_or_default();
    Range::read(&from, asked.to.as_deref().unwrap_or_default(), now)
}

impl Inquiry {
    fn in_range(&self, tool: Tool, arguments: Arguments) -> ToolCall {
        let [from, to] = self.range.texts();
        ToolCall { tool, arguments: Arguments { from, to, ..arguments } }
    }

    async fn vocabulary(&self) -> Vocabulary {
        let (services, fields, metrics) = tokio::join!(
            self.names(Tool::ListValues, "service"),
            self.names(Tool::ListFields, ""),
            self.names(Tool::ListMetrics, ""),
        );
        Vocabulary { services, fields, metrics }
    }

    /// Returns the first column of a listing. It only helps to choose queries, so it is empty if it cannot be read.
    async fn names(&self, tool: Tool, field: &str) -> Vec<String> {
        let arguments = Arguments { field: field.to_owned(), limit: Some(ROWS_MAX), ..Arguments::default() };
        let output = tools::run(&self.consultation.caller, &self.in_range(tool, arguments)).await.unwrap_or_default();
        output.items.into_iter().filter_map(|item| item.fields.into_iter().next()).map(|(_, name)| name).collect()
    }

    /// Asks the model for further queries.
    async fn plan(&mut self, question: &str, vocabulary: &Vocabulary) -> Result<Vec<ToolCall>, Failure> {
        let consultation = &mut self.consultation;
        if !consultation.wants_prompts() {
            return Ok(Vec::new());
        }
        let mut redactor = consultation.caller.redactor(PersonalData::Placeholders);
        let prompt = plan::prompt(question, vocabulary, &mut redactor, consultation.model.settings())?;
        let note = match consultation.request(&prompt, |response| plan::read(response, &redactor)).await {
            Ok(Some(calls)) => return Ok(calls),
            Ok(None) => "A preview lacks the results of the queries that the model would choose.".to_owned(),
            Err(failure) if failure.code() == UNUSABLE_ANSWER => format!("Only the standard queries ran: {failure}."),
            Err(failure) => return Err(failure),
        };
        consultation.report.notes.push(note);
        Ok(Vec::new())
    }

    async fn run(&mut self, call: ToolCall, chosen_by: ChosenBy) {
        let call = self.in_range(call.tool, call.arguments);
        let tool = call.tool.name().to_owned();
        let Arguments { query, from, to, .. } = call.arguments.clone();
        if self.consultation.report.queries.iter().any(|earlier| earlier.tool == tool && earlier.query == query) {
            return;
        }
        let by_model = chosen_by == ChosenBy::Model;
        let mut shown = AssistantQuery { tool, query, from, to, by_model, ..AssistantQuery::default() };
        match tools::run(&self.consultation.caller, &call).await {
            Ok(output) => {
                let sentences = output.items.iter().filter(|item| item.fields.is_empty());
                shown.findings = sentences.take(FINDINGS_SHOWN).map(|item| item.text.clone()).collect();
                shown.rows = output.items.len();
                shown.more = output.more;
                shown.link.clone_from(&output.link);
                self.consultation.note_gaps(&output.gaps);
                self.outputs.push(output.labelled(&call));
            }
            Err(failure) => {
                // An invalid query, or one outside the caller's scope, hides no data that the caller could have had.
                if !failure.is_bad_request() && failure.status() != StatusCode::FORBIDDEN {
                    self.consultation.note_gaps(&[format!("A call of {} failed.", shown.tool)]);
                }
                shown.error = Some(failure.message());
            }
        }
        self.consultation.report.queries.push(shown);
    }
}
