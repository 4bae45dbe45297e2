//! Runs requests to the language model within the node's budget, and keeps recent responses.

mod http;
mod program;
mod usage;

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::{Semaphore, oneshot};
use vigil_assistant::limits::{CACHED_RESPONSES_MAX, CONCURRENT_REQUESTS_MAX, RUNBOOK_BYTES_MAX};
use vigil_assistant::{ModelError, ModelSettings, Outgoing, Provider};
use vigil_backend::{Boxed, Metrics, ModelBackend, ModelResponse, Status};
use vigil_client::Outbound;

use self::usage::Usage;
use crate::base::clock;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem};

/// How long a response is reused.
const RESPONSE_LIFETIME: Duration = Duration::from_secs(3_600);

/// The subsystem. Clones share its state.
#[derive(Clone)]
pub(crate) struct LanguageModel(Arc<State>);

struct State {
    settings: ModelSettings,
    outbound: Outbound,
    shared: Arc<Shared>,
    usage: Usage,
    slots: Arc<Semaphore>,
    /// Oldest first. A response is found only by its whole request, so only by a caller who can still read that data.
    responses: Mutex<VecDeque<KeptResponse>>,
    requests: AtomicU64,
    failures: AtomicU64,
    /// Why the latest request failed, if it did.
    last_failure: Mutex<Option<String>>,
}

struct KeptResponse {
    request_hash: String,
    text: String,
    received: Instant,
}

impl LanguageModel {
    pub(crate) fn new(foundation: &Foundation) -> LanguageModel {
        let settings = foundation.settings.assistant.clone();
        let slots = if settings.provider == Some(Provider::Local) { 1 } else { CONCURRENT_REQUESTS_MAX };
        LanguageModel(Arc::new(State {
            usage: Usage::load(&foundation.settings.data_dir, settings.tokens_per_day),
            settings,
            outbound: foundation.settings.outbound.clone(),
            shared: foundation.shared.clone(),
            slots: Arc::new(Semaphore::new(slots)),
            responses: Mutex::default(),
            requests: AtomicU64::new(0),
            failures: AtomicU64::new(0),
            last_failure: Mutex::default(),
        }))
    }
}

impl State {
    fn exchange(&self, request: &Outgoing, deadline: Instant) -> Result<ModelResponse, ModelError> {
        let provider = self.settings.provider.ok_or(ModelError::Disabled)?;
        let day = clock::now().day();
        let reserved = request.tokens() + self.settings.output_tokens;
        self.usage.reserve(day, reserved)?;
        let completion = match provider.http() {
            Some(api) => http::send(api, request, &self.settings, &self.outbound, deadline),
            None => program::run(request, &self.settings, &self.shared, deadline),
        };
        let tokens = match &completion {
            Ok(completion) => completion.cost(request),
            Err(error) if error.may_have_cost() => reserved,
            Err(_) => 0,
        };
        self.usage.settle(day, reserved, tokens);
        Ok(ModelResponse { text: completion?.text, tokens })
    }

    fn record(&self, outcome: &Result<ModelResponse, ModelError>) {
        self.requests.fetch_add(1, Ordering::Relaxed);
        *self.last_failure.lock() = outcome.as_ref().err().map(ModelError::brief);
        match outcome {
            Ok(response) => tracing::debug!(tokens = response.tokens, "the language model answered"),
            Err(error) => {
                self.failures.fetch_add(1, Ordering::Relaxed);
                tracing::warn!(error = error.brief(), "a request to the language model failed");
            }
        }
    }
}

impl ModelBackend for LanguageModel {
    fn settings(&self) -> &ModelSettings {
        &self.0.settings
    }

    fn tokens_today(&self) -> u64 {
        self.0.usage.on(clock::now().day())
    }

    fn runbook(&self, rule: &str) -> Result<Option<String>, ModelError> {
        let Some(directory) = &self.0.settings.runbooks else { return Ok(None) };
        // The sender of an alert chooses its name, which must not lead out of the directory.
        let file = directory.join(format!("{}.md", rule.replace(['/', '\\', '\0'], "_")));
        match read_runbook(&file) {
            Ok(text) => Ok(Some(text)),
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidFilename) => Ok(None),
            Err(source) => Err(ModelError::Io { action: "read the runbook in assistant.runbooks", source }),
        }
    }

    fn recall(&self, request: &Outgoing) -> Option<String> {
        let hash = request.sha256();
        let mut responses = self.0.responses.lock();
        responses.retain(|kept| kept.received.elapsed() < RESPONSE_LIFETIME);
        responses.iter().find(|kept| kept.request_hash == hash).map(|kept| kept.text.clone())
    }

    fn remember(&self, request: &Outgoing, text: String) {
        let mut responses = self.0.responses.lock();
        if responses.len() == CACHED_RESPONSES_MAX {
            responses.pop_front();
        }
        responses.push_back(KeptResponse { request_hash: request.sha256(), text, received: Instant::now() });
    }

    fn complete(&self, request: Outgoing) -> Boxed<'_, Result<ModelResponse, ModelError>> {
        let state = Arc::clone(&self.0);
        Box::pin(async move {
            let timeout = state.settings.timeout;
            let deadline = Instant::now() + timeout;
            let slot = tokio::time::timeout(timeout, Arc::clone(&state.slots).acquire_owned()).await;
            let slot = slot.map_err(|_| ModelError::Timeout(timeout))?;
            let (sender, receiver) = oneshot::channel();
            let work = move || {
                let outcome = state.exchange(&request, deadline);
                state.record(&outcome);
                drop(slot);
                // The caller may have gone.
                let _ = sender.send(outcome);
            };
            // Not a blocking task: the shutdown would wait for that, and a model can take minutes.
            let thread = std::thread::Builder::new().name("model".to_owned()).spawn(work);
            thread.map_err(|source| ModelError::Io { action: "start a thread", source })?;
            receiver.await.map_err(|_| ModelError::Stopping)?
        })
    }
}

fn read_runbook(file: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(file)?.take(RUNBOOK_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

impl Subsystem for LanguageModel {
    fn status(&self, status: &mut Status) {
        if let Some(why) = &*self.0.last_failure.lock() {
            status.warnings.push(format!("the latest request to the language model failed: {why}"));
        }
    }

    fn metrics(&self, metrics: &mut Metrics) {
        if self.0.settings.provider.is_none() {
            return;
        }
        let requests = self.0.requests.load(Ordering::Relaxed);
        let failures = self.0.failures.load(Ordering::Relaxed);
        metrics.counter("vigil_assistant_requests_total", "Requests to the language model.", requests);
        metrics.counter("vigil_assistant_failures_total", "Requests that failed or exceeded the budget.", failures);
        metrics.gauge("vigil_assistant_tokens_today", "Tokens used since midnight UTC.", self.tokens_today());
    }
}
