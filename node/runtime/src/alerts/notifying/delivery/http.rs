//! Delivers a notification over HTTP.

use ureq::http::Request;
use vigil_client::external_agent;

use super::{ANSWER_BYTES_MAX, DeliveryResponse, TIME_LIMIT};

/// Sends a request without following redirects.
pub(super) fn send(request: &vigil_respond::channel::Request) -> DeliveryResponse {
    let agent = match external_agent(request.url.starts_with("https:"), TIME_LIMIT) {
        Ok(agent) => agent,
        Err(failure) => return DeliveryResponse::Nothing(failure.to_string()),
    };
    let mut built = Request::builder().method(request.method).uri(&request.url);
    for (name, value) in &request.headers {
        built = built.header(name, value);
    }
    let response = match built.body(request.body.as_slice()) {
        Ok(built) => {
            let configured = agent.configure_request(built).timeout_global(Some(TIME_LIMIT)).build();
            agent.run(configured)
        }
        Err(error) => return DeliveryResponse::Nothing(format!("invalid address or header: {error}")),
    };
    match response {
        Ok(response) => read(response),
        // The URL may be secret; these error texts do not contain it.
        Err(error) => DeliveryResponse::Nothing(error.to_string()),
    }
}

fn read(response: ureq::http::Response<ureq::Body>) -> DeliveryResponse {
    let status = response.status().as_u16();
    let retry_after = response.headers().get("retry-after").and_then(|value| value.to_str().ok()).map(str::to_owned);
    let body = response.into_body().into_with_config().limit(ANSWER_BYTES_MAX as u64).read_to_vec();
    // The body is only informational; an oversized one is treated as empty.
    DeliveryResponse::Http { status, retry_after, body: body.unwrap_or_default() }
}
