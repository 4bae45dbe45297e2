//! Delivers a notification over HTTP.

use std::io::Read;
use std::time::{Duration, SystemTime};

use ureq::http::Request;
use vigil_client::Outbound;

use super::{ANSWER_BYTES_MAX, DeliveryResponse, TIME_LIMIT};

/// Sends a request without following redirects.
pub(super) fn send(request: &vigil_respond::channel::Request, outbound: &Outbound) -> DeliveryResponse {
    let agent = match outbound.agent(request.url.starts_with("https:"), TIME_LIMIT) {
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
        Err(error) => DeliveryResponse::Nothing(match outbound.proxy_name(&request.url) {
            Some(proxy) => format!("{error} (through the proxy {proxy})"),
            None => error.to_string(),
        }),
    }
}

fn read(response: ureq::http::Response<ureq::Body>) -> DeliveryResponse {
    let status = response.status().as_u16();
    let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    let retry_after = header("retry-after").and_then(|value| delay(value.trim(), header("date")));
    let mut body = Vec::new();
    // The start of a body that breaks off still shows whether it is an error.
    let _ = response.into_body().into_reader().take(ANSWER_BYTES_MAX as u64).read_to_end(&mut body);
    DeliveryResponse::Http { status, retry_after, body }
}

/// Parses `Retry-After`: seconds or a date. A date is compared with the server's own, since clocks differ.
fn delay(retry_after: &str, date: Option<&str>) -> Option<Duration> {
    if let Ok(seconds) = retry_after.parse() {
        return Duration::try_from_secs_f64(seconds).ok();
    }
    let now = date.and_then(|date| httpdate::parse_http_date(date).ok()).unwrap_or_else(SystemTime::now);
    httpdate::parse_http_date(retry_after).ok()?.duration_since(now).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let date = Some("Fri, 31 Dec 1999 23:58:29 GMT");
        for text in ["90", "Fri, 31 Dec 1999 23:59:59 GMT", "Friday, 31-Dec-99 23:59:59 GMT"] {
            assert_eq!(delay(text, date), Some(Duration::from_secs(90)), "{text}");
        }
        for text in ["soon", "-1", "NaN", "Fri, 31 Dec 1999 23:00:00 GMT"] {
            assert_eq!(delay(text, date), None, "{text}");
        }
    }
}
