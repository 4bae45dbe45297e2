//! Reports what a result may lack, for protocols whose responses have no place to say so.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::extract::Request;
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use vigil_backend::{Missing, QueryAnswer};

use crate::http::failure::Failure;
use crate::routes::query::incomplete;

/// The attribute or label that carries the warnings where a client shows nothing but data.
pub(crate) const WARNING_ATTRIBUTE: &str = "vigil.warning";

/// Collects the warnings of all queries that a request runs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gaps {
    warnings: Arc<Mutex<Vec<String>>>,
    /// Whether events may exist that were not read. Other warnings, as of an accepted loss, leave no such doubt.
    lacks_events: Arc<AtomicBool>,
    is_for_grafana: bool,
}

impl Gaps {
    /// Returns the collector that [`report`] gave to the request.
    pub(crate) fn of(request: &Request) -> Gaps {
        request.extensions().get().cloned().unwrap_or_default()
    }

    /// Records why the answer is incomplete, if it is.
    pub(crate) fn note(&self, answer: &QueryAnswer) {
        self.warn(warnings(answer));
        self.note_missing(&answer.missing);
    }

    /// Records the members whose events may be missing, if there are any.
    pub(crate) fn note_missing(&self, missing: &[Missing]) {
        self.warn(missing_nodes(missing));
        self.lacks_events.fetch_or(missing.iter().any(|it| !it.is_accepted_loss()), Ordering::Relaxed);
    }

    /// Whether events may be missing, and the client is Grafana, which ignores the headers that say so.
    pub(crate) fn must_warn_grafana(&self) -> bool {
        self.is_for_grafana && self.lacks_events.load(Ordering::Relaxed)
    }

    /// Grafana shows no warning beside an empty list, but it shows an error, and that withholds nothing.
    pub(crate) fn refuse_doubtful_empty<T>(&self, found: &[T]) -> Result<(), Failure> {
        if found.is_empty() && self.must_warn_grafana() {
            let reason = format!("nothing was found, but {}", self.warnings().join("; "));
            return Err(incomplete(&reason, "see `vigil peers`, or ask a member that has these events"));
        }
        Ok(())
    }

    /// Records each of these warnings once.
    pub(crate) fn warn(&self, warnings: impl IntoIterator<Item = String>) {
        let mut noted = self.lock();
        for warning in warnings {
            if !noted.contains(&warning) {
                noted.push(warning);
            }
        }
    }

    /// Returns the warnings so far.
    pub(crate) fn warnings(&self) -> Vec<String> {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<String>> {
        self.warnings.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Middleware that marks an incomplete response with the headers that `/v1/query` uses for rows without an envelope.
pub(crate) async fn report(mut request: Request, next: Next) -> Response {
    let agent = request.headers().get(header::USER_AGENT).and_then(|agent| agent.to_str().ok());
    // Tempo's gRPC service exists for Grafana, which need not name itself there.
    let is_for_grafana =
        agent.is_some_and(|agent| agent.contains("Grafana")) || request.uri().path().starts_with("/tempopb.");
    let gaps = Gaps { is_for_grafana, ..Gaps::default() };
    request.extensions_mut().insert(gaps.clone());
    let mut response = next.run(request).await;
    let reasons = gaps.warnings().join("; ");
    if !reasons.is_empty() {
        let visible: String = reasons.chars().map(|c| if matches!(c, ' '..='~') { c } else { '?' }).collect();
        let reasons = HeaderValue::from_str(&visible).expect("visible ASCII is a header value");
        response.headers_mut().insert("x-vigil-complete", HeaderValue::from_static("false"));
        response.headers_mut().insert("x-vigil-partial-reason", reasons);
    }
    response
}

/// Returns the warnings about incomplete results.
pub(super) fn warnings(answer: &QueryAnswer) -> Vec<String> {
    let mut warnings: Vec<String> = answer.answer.partial_reason.iter().cloned().collect();
    warnings.extend(missing_nodes(&answer.missing));
    if !answer.answer.complete && warnings.is_empty() {
        let first = answer.answer.problems.first();
        warnings.push(first.cloned().unwrap_or_else(|| "the answer is not complete".to_owned()));
    }
    warnings
}

fn missing_nodes(missing: &[Missing]) -> Vec<String> {
    let (lost, others): (Vec<&Missing>, Vec<&Missing>) = missing.iter().partition(|it| it.is_accepted_loss());
    let nodes: Vec<&str> = others.iter().map(|missing| missing.node.as_str()).collect();
    let doubt = (!nodes.is_empty()).then(|| format!("events of these nodes may be missing: {}", nodes.join(", ")));
    doubt.into_iter().chain(lost.iter().map(|lost| format!("{}: {}", lost.node, lost.reason))).collect()
}
