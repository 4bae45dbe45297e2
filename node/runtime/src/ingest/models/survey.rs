//! Asks all members how their models are doing, or whether they can load a version.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, join_all};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use vigil_backend::{ModelNode, ModelNodeState, scrub_secrets};
use vigil_model::NodeId;
use vigil_models::Recipe;

use super::trial::Verdict;
use super::{Models, Report};
use crate::base::calls::{Call, CallError, CallRefusal, Kind};

/// The request is the caller's revision.
const REPORT: Kind = "model-report/1";
/// The request is a recipe in JSON.
const TRIAL: Kind = "model-trial/1";
/// How long a member that has not applied the caller's revision delays its report.
const APPLY_TIME_LIMIT: Duration = Duration::from_secs(12);
const REPORT_TIME_LIMIT: Duration = Duration::from_secs(15);
const TRIAL_TIME_LIMIT: Duration = Duration::from_secs(30);

/// What one member has answered.
pub(super) struct Answer<T> {
    pub(super) name: String,
    pub(super) is_full: bool,
    pub(super) reply: Result<T, CallError>,
}

pub(super) fn serve(models: &Arc<Models>) {
    let served = models.clone();
    models.calls.register(REPORT, move |call| send_report(served.clone(), call));
    let served = models.clone();
    models.calls.register(TRIAL, move |call| send_verdict(served.clone(), call));
}

async fn send_report(models: Arc<Models>, call: Call) -> Result<(), CallRefusal> {
    let revision: &str = postcard::from_bytes(&call.request).map_err(refusal)?;
    reply(&call, models.own_report(revision).await).await
}

async fn send_verdict(models: Arc<Models>, call: Call) -> Result<(), CallRefusal> {
    let text: &str = postcard::from_bytes(&call.request).map_err(refusal)?;
    let recipe: Recipe = serde_json::from_str(text).map_err(refusal)?;
    recipe.check().map_err(refusal)?;
    reply(&call, models.try_recipe(recipe).await).await
}

async fn reply(call: &Call, answer: impl Serialize) -> Result<(), CallRefusal> {
    let bytes = postcard::to_vec(&answer).map_err(refusal)?;
    call.replies.send(bytes).await
}

fn refusal(error: impl ToString) -> CallRefusal {
    CallRefusal::Failed(error.to_string())
}

impl Models {
    pub(super) async fn reports(&self, revision: &str) -> Vec<Answer<Report>> {
        self.ask_all(REPORT, revision, REPORT_TIME_LIMIT, self.own_report(revision)).await
    }

    pub(super) async fn verdicts(self: &Arc<Self>, recipe: &Recipe) -> Vec<Answer<Verdict>> {
        let request = json!(recipe).to_string();
        self.ask_all(TRIAL, &request, TRIAL_TIME_LIMIT, self.clone().try_recipe(recipe.clone())).await
    }

    async fn own_report(&self, revision: &str) -> Report {
        let mut reports = self.report.subscribe();
        self.wake_keeper.notify_one();
        let applied = async {
            // The last report may be older than a change of the node's plugins.
            while reports.changed().await.is_ok() && !reports.borrow().has_applied(revision) {}
        };
        tokio::time::timeout(APPLY_TIME_LIMIT, applied).await.ok();
        self.report.borrow().clone()
    }

    /// Returns the answers by name. A restricted member may ask nobody.
    async fn ask_all<T: DeserializeOwned>(
        &self,
        kind: Kind,
        request: &str,
        time_limit: Duration,
        own: impl Future<Output = T>,
    ) -> Vec<Answer<T>> {
        let members = &self.log.members;
        let me = members.me();
        let control = members.snapshot();
        let mut others: Vec<NodeId> = Vec::new();
        if control.is_full(&me) {
            others.extend(control.active_members().filter(|id| **id != me));
        }
        let ask = |id: NodeId| async move { (id, self.calls.exchange(id, kind, &request, time_limit).await) };
        let (own, mut replies) = join(own, join_all(others.into_iter().map(ask))).await;
        replies.push((me, Ok(own)));
        let named = |(id, reply)| Answer { name: members.name(&id), is_full: control.is_full(&id), reply };
        let mut answers: Vec<Answer<T>> = replies.into_iter().map(named).collect();
        answers.sort_by(|a, b| a.name.cmp(&b.name));
        answers
    }
}

impl Answer<Report> {
    /// Describes what the member does with one model.
    pub(super) fn about(&self, model: &str, revision: &str) -> ModelNode {
        let mut problems = Vec::new();
        if let Ok(report) = &self.reply {
            problems.extend(report.problems.iter().filter(|(name, _)| name == model).map(|(_, it)| scrub_secrets(it)));
            problems.extend(report.runner_problem.iter().map(|it| format!("the runner: {}", scrub_secrets(it))));
        }
        let state = match &self.reply {
            Err(CallError::Unsupported) => ModelNodeState::Outdated,
            Err(_) => ModelNodeState::Unreachable,
            Ok(report) if !report.has_applied(revision) => ModelNodeState::Pending,
            Ok(_) if !problems.is_empty() => ModelNodeState::Failing,
            Ok(report) if report.has_runner => ModelNodeState::Ready,
            Ok(_) => ModelNodeState::NoRunner,
        };
        let events = self.reply.as_ref().ok().filter(|report| report.has_runner).map(|report| report.events);
        ModelNode { name: self.name.clone(), state, events, problems }
    }
}
