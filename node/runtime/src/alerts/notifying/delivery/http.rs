//! Sends the HTTP requests of notifications and workflows.

use std::io::{ErrorKind, Read};
use std::time::Duration;

use ureq::http::Request;
use ureq::{Error, Timeout};
use vigil_client::Outbound;
use vigil_respond::channel;
use vigil_workflows::steps::{NoResponse, Response};

use super::{ANSWER_BYTES_MAX, DeliveryResponse, TIME_LIMIT};
use crate::base::retry_after;

/// Sends the request of a notification.
pub(super) fn send(request: &channel::Request, outbound: &Outbound) -> DeliveryResponse {
    match exchange(request, outbound, TIME_LIMIT, ANSWER_BYTES_MAX) {
        Ok(Response { status, retry_after, body }) => DeliveryResponse::Http { status, retry_after, body },
        Err(failure) => DeliveryResponse::Nothing(failure.why),
    }
}

/// Sends a request without following redirects, and reads the start of the response.
pub(crate) fn exchange(
    request: &channel::Request,
    outbound: &Outbound,
    time_limit: Duration,
    bytes_max: usize,
) -> Result<Response, NoResponse> {
    let unsent = |why: String| NoResponse { why, may_have_arrived: false };
    let agent =
        outbound.agent(request.url.starts_with("https:"), time_limit).map_err(|failure| unsent(failure.to_string()))?;
    let mut built = Request::builder().method(request.method).uri(&request.url);
    for (name, value) in &request.headers {
        built = built.header(name, value.as_bytes());
    }
    let built = built.body(()).map_err(|error| unsent(format!("invalid address or header: {error}")))?;
    let configured = agent.configure_request(built).timeout_global(Some(time_limit)).build();
    let response = if request.body.is_empty() && matches!(request.method, "GET" | "DELETE") {
        agent.run(configured)
    } else {
        agent.run(configured.map(|()| request.body.as_slice()))
    };
    response.map(|response| read(response, bytes_max)).map_err(|error| {
        // The URL may be secret; these error texts do not contain it.
        let why = match outbound.proxy_name(&request.url) {
            Some(proxy) => format!("{error} (through the proxy {proxy})"),
            None => error.to_string(),
        };
        NoResponse { why, may_have_arrived: !is_before_connection(&error) }
    })
}

fn is_before_connection(error: &Error) -> bool {
    match error {
        Error::HostNotFound | Error::ConnectionFailed | Error::ConnectProxyFailed(_) => true,
        Error::Timeout(phase) => matches!(phase, Timeout::Resolve | Timeout::Connect),
        Error::Io(error) => match error.kind() {
            ErrorKind::ConnectionRefused | ErrorKind::NetworkUnreachable | ErrorKind::HostUnreachable => true,
            // The standard library has no kind for a name that does not resolve.
            _ => error.to_string().starts_with("failed to lookup address"),
        },
        _ => false,
    }
}

fn read(response: ureq::http::Response<ureq::Body>, bytes_max: usize) -> Response {
    let status = response.status().as_u16();
    let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    let is_used_up = matches!(status, 403 | 429) && header("x-ratelimit-remaining") == Some("0");
    let reset = header("x-ratelimit-reset").filter(|_| is_used_up);
    let retry_after =
        retry_after::read(response.headers()).or_else(|| retry_after::until_reset(reset?, header("date")));
    let mut body = Vec::new();
    // The start of a body that breaks off still shows whether it is an error.
    let _ = response.into_body().into_reader().take(bytes_max as u64).read_to_end(&mut body);
    Response { status, retry_after, body }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_without_a_route_has_not_arrived() {
        assert!(is_before_connection(&Error::Io(ErrorKind::NetworkUnreachable.into())));
        assert!(!is_before_connection(&Error::Io(ErrorKind::ConnectionReset.into())));
    }
}
