//! Explains a new incident without being asked.

use std::sync::Arc;
use std::time::Instant;

use vigil_backend::{ExplainRequest, ExplainedIncident, ExplanationQueue};
use vigil_explain::Explanation;

use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;

/// Explains the next incident that is due. Returns whether there was one.
pub(crate) async fn explain_next(app: &Arc<App>, queue: &dyn ExplanationQueue) -> bool {
    // A node that may have missed an erasure must not send events anywhere.
    if app.backend.serving().is_err() {
        return false;
    }
    // The queue fails only while detection restarts, which fills it again.
    let Ok(Some(incident)) = queue.take_due().await else { return false };
    let begun = Instant::now();
    match explain(app, queue, &incident).await {
        Ok(()) => tracing::debug!(incident, took = ?begun.elapsed(), "explained a new incident"),
        Err(error) => tracing::warn!(incident, %error, "cannot explain a new incident; try `vigil explain`"),
    }
    true
}

async fn explain(app: &Arc<App>, queue: &dyn ExplanationQueue, id: &str) -> Result<(), Failure> {
    let request = ExplainRequest { incident: Some(id.to_owned()), ..ExplainRequest::default() };
    let explanation = super::explain(app, &access::local(), request).await?;
    let sentences = explanation.summary.iter().map(|claim| &claim.text).chain(&explanation.caveats);
    let summary = (!explanation.suspects.is_empty()).then(|| sentences.cloned().collect::<Vec<_>>().join("\n"));
    Ok(queue.publish(ExplainedIncident { id: id.to_owned(), note: note(&explanation), summary }).await?)
}

/// Describes the result without a value of any event, not even the name of a service or host.
fn note(explanation: &Explanation) -> String {
    let reservation = if explanation.complete { "" } else { " Some data could not be read." };
    let best = explanation.suspects.first().and_then(|suspect| Some((suspect.confidence, suspect.findings.first()?)));
    let Some((confidence, finding)) = best else { return format!("no cause found.{reservation}") };
    format!(
        "found a suspect (confidence {:.0}%), mainly by {}.{reservation}",
        confidence * 100.0,
        finding.signal.subject(),
    )
}
