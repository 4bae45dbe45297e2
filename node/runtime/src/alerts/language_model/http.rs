//! Sends a request to a model's server, and repeats it while the server is busy.

use std::time::{Duration, Instant};

use serde_json::Value;
use ureq::Agent;
use ureq::http::Response;
use vigil_assistant::limits::{ATTEMPTS_MAX, LINE_CHARS, RESPONSE_BYTES_MAX};
use vigil_assistant::provider::{HttpApi, error_message};
use vigil_assistant::{Completion, ModelError, ModelSettings, Outgoing};
use vigil_backend::scrub_secrets;
use vigil_client::Outbound;

use crate::base::os::files::read_secrets;
use crate::base::{retry_after, wait};

struct Server<'a> {
    api: &'a dyn HttpApi,
    settings: &'a ModelSettings,
    agent: Agent,
    api_key: Option<String>,
}

/// Sends a request without following redirects.
pub(super) fn send(
    api: &dyn HttpApi,
    request: &Outgoing,
    settings: &ModelSettings,
    outbound: &Outbound,
    deadline: Instant,
) -> Result<Completion, ModelError> {
    let agent = outbound.agent(settings.url.starts_with("https:"), settings.timeout);
    let agent = agent.map_err(|failure| ModelError::Unreachable(failure.message))?;
    let server = Server { api, settings, agent, api_key: api_key(settings)? };
    let mut attempt = 1;
    loop {
        let response = server.post(request, deadline)?;
        let pause = retry_after::read(response.headers()).unwrap_or(Duration::from_secs(attempt.into()));
        let may_retry = attempt < ATTEMPTS_MAX && pause < deadline.saturating_duration_since(Instant::now());
        match server.read(response) {
            Err(error) if error.is_transient() && may_retry => wait::before_retry_blocking(pause),
            outcome => return outcome,
        }
        attempt += 1;
    }
}

/// Reads the key anew for each request, so that it can be rotated.
fn api_key(settings: &ModelSettings) -> Result<Option<String>, ModelError> {
    let Some(file) = &settings.api_key_file else { return Ok(None) };
    let text = read_secrets(file).map_err(|source| ModelError::Io { action: "read assistant.api_key_file", source })?;
    Ok(text.split_whitespace().next().map(str::to_owned))
}

impl Server<'_> {
    fn post(&self, request: &Outgoing, deadline: Instant) -> Result<Response<ureq::Body>, ModelError> {
        let url = &self.settings.url;
        let (base, query) = url.split_at(url.find('?').unwrap_or(url.len()));
        let endpoint = self.api.endpoint(base.trim_end_matches('/')) + query;
        let mut post = self.agent.post(endpoint).content_type("application/json");
        for (name, value) in self.api.headers(self.api_key.as_deref()) {
            post = post.header(name, value.as_bytes());
        }
        let left = deadline.saturating_duration_since(Instant::now());
        post.config().timeout_global(Some(left)).build().send(request.body()).map_err(|error| self.failure(&error))
    }

    fn read(&self, response: Response<ureq::Body>) -> Result<Completion, ModelError> {
        let status = response.status();
        let bytes = response.into_body().into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec();
        let body: Value = serde_json::from_slice(&bytes.map_err(|error| self.failure(&error))?).unwrap_or_default();
        if status.is_success() {
            return self.api.response(&body, self.settings);
        }
        // Every reader may see this message, and some servers quote the key in it.
        let mut message = error_message(&body).to_owned();
        if let Some(key) = &self.api_key {
            message = message.replace(key, "***");
        }
        let message = scrub_secrets(&message).chars().take(LINE_CHARS).collect();
        Err(ModelError::Status { status: status.as_u16(), message })
    }

    fn failure(&self, error: &ureq::Error) -> ModelError {
        match error {
            ureq::Error::Timeout(ureq::Timeout::Global) => ModelError::Timeout(self.settings.timeout),
            ureq::Error::BodyExceedsLimit(_) => ModelError::Malformed,
            other => ModelError::Unreachable(other.to_string()),
        }
    }
}
