//! `POST /v1/assistant/summary`: lets the model phrase an explanation.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_assistant::{Arguments, ModelError, Task, Tool, ToolCall};
use vigil_backend::AssistantAnswer;

use super::caller::Caller;
use super::consultation::Consultation;
use super::tools::text;
use super::{blocking, tools};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;

const PARAMETERS: &[&str] = &["incident", "q", "from", "to", "baseline_from", "baseline_to", "preview", "if_sampled"];

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/assistant/summary", Need::Read, summary, |op| {
        op.id("summarise").summary("Let the language model phrase an explanation");
        op.query("incident").about("As in `/v1/explain`");
        op.query("q").about("As in `/v1/explain`");
        op.query("from").about("As in `/v1/explain`");
        op.query("to").about("As in `/v1/explain`");
        op.query("baseline_from").about("As in `/v1/explain`");
        op.query("baseline_to").about("As in `/v1/explain`");
        op.query("preview").boolean().about("Send nothing, and return `previews`. This needs no model");
        op.query("if_sampled").boolean().about("Do nothing unless `assistant.sample_percent` selects the incident");
        op.response(200).json::<AssistantAnswer>().about("The statements that cite events");
        op.errors(&[400, 404, 409, 429, 502, 504]);
    });
}

async fn summary(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let arguments = arguments(&mut params)?;
    let is_preview = params.read("preview")?.unwrap_or(false);
    let only_if_sampled = params.read("if_sampled")?.unwrap_or(false);
    params.finish(PARAMETERS)?;

    let mut consultation = Consultation::new(Caller::of(&app, &request), is_preview)?;
    if !consultation.wants_prompts() {
        return Err(ModelError::Disabled.into());
    }
    if !only_if_sampled || consultation.model.settings().samples(&arguments.id) {
        let background = background(&consultation, &arguments.id).await?;
        let output = tools::run(&consultation.caller, &ToolCall { tool: Tool::Explain, arguments }).await?;
        consultation.note_gaps(&output.gaps);
        consultation.conclude(Task::Summarise { background }, vec![output]).await?;
    }
    Ok(reply::json(StatusCode::OK, &consultation.report))
}

fn arguments(params: &mut Params) -> Result<Arguments, Failure> {
    let mut take = |name| params.take(name).map(Option::unwrap_or_default);
    Ok(Arguments {
        id: take("incident")?,
        query: take("q")?,
        from: take("from")?,
        to: take("to")?,
        baseline_from: take("baseline_from")?,
        baseline_to: take("baseline_to")?,
        ..Arguments::default()
    })
}

/// Returns what the incident's rule says about it, and the rule's runbook.
async fn background(consultation: &Consultation, incident: &str) -> Result<Vec<String>, Failure> {
    if incident.is_empty() {
        return Ok(Vec::new());
    }
    let story = consultation.caller.get_one("/v1/incidents", incident, &[]).await?;
    let incident = &story["incident"];
    let mut background = vec![format!("Incident: {}. {}", text(&incident["title"]), text(&incident["description"]))];

    let model = Arc::clone(&consultation.model);
    let rule = text(&incident["rule"]).to_owned();
    let runbook = blocking(move || model.runbook(&rule)).await??;
    background.extend(runbook.map(|runbook| format!("Runbook: {runbook}")));
    Ok(background)
}
