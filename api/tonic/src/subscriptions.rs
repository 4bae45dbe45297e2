//! `vigil.v1.SubscriptionService`

use std::time::{Duration, Instant};

use axum::http::Method;
use futures::stream::BoxStream;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::json;
use tonic::{Code, Request, Response, Status};

use crate::lines::{self, Translate};
use crate::proto::subscription_service_server::SubscriptionService;
use crate::proto::{
    AcknowledgeRequest, AcknowledgeResponse, CreateSubscriptionRequest, DeleteSubscriptionRequest, Gap,
    GetSubscriptionRequest, ListSubscriptionsRequest, ListSubscriptionsResponse, Row, SubscribeRequest,
    SubscribeResponse, Subscription,
};
use crate::routes::{Gateway, Parameters, RouteError, RouteRequest, parse};
use crate::rows::RowBuffer;

const JSON: &str = "application/json";
const ESCAPED_IN_NAMES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'_').remove(b'-');
/// Enough for proxies. The route sends more, to notice a lost HTTP/1.1 client.
const HEARTBEAT_INTERVAL_MIN: Duration = Duration::from_secs(10);

type Answer<M> = Result<Response<M>, Status>;

#[tonic::async_trait]
impl SubscriptionService for Gateway {
    type SubscribeStream = BoxStream<'static, Result<SubscribeResponse, Status>>;

    async fn create_subscription(&self, request: Request<CreateSubscriptionRequest>) -> Answer<Subscription> {
        let message = request.into_inner();
        let mut body = json!({ "from_start": message.from_start });
        for (name, value) in [("query", message.query), ("class", message.event_class)] {
            if !value.is_empty() {
                body[name] = value.into();
            }
        }
        self.unary(RouteRequest::new(Method::PUT, path(&message.name)?).with_body(JSON, &body)).await
    }

    async fn get_subscription(&self, request: Request<GetSubscriptionRequest>) -> Answer<Subscription> {
        self.unary(RouteRequest::new(Method::GET, path(&request.get_ref().name)?)).await
    }

    async fn list_subscriptions(&self, _: Request<ListSubscriptionsRequest>) -> Answer<ListSubscriptionsResponse> {
        self.unary(RouteRequest::new(Method::GET, "/v1/subscriptions")).await
    }

    async fn delete_subscription(&self, request: Request<DeleteSubscriptionRequest>) -> Answer<Subscription> {
        self.unary(RouteRequest::new(Method::DELETE, path(&request.get_ref().name)?)).await
    }

    async fn subscribe(&self, request: Request<SubscribeRequest>) -> Answer<Self::SubscribeStream> {
        let SubscribeRequest { name, batch_size, lease, limit } = request.into_inner();
        let parameters = Parameters::default().each("batch", batch_size).text("lease", &lease).each("limit", limit);
        let target = format!("{}/events?{parameters}", path(&name)?);
        let response = self.routes.send(RouteRequest::new(Method::GET, target)).await?;
        Ok(Response::new(lines::messages(response.into_body(), Deliveries::up_to(limit))))
    }

    async fn acknowledge(&self, request: Request<AcknowledgeRequest>) -> Answer<AcknowledgeResponse> {
        let AcknowledgeRequest { name, batch, count } = request.into_inner();
        let body = json!({ "batch": batch, "count": count });
        self.unary(RouteRequest::new(Method::POST, format!("{}/ack", path(&name)?)).with_body(JSON, &body)).await
    }
}

/// Escapes the name, so that it cannot select another route.
fn path(name: &str) -> Result<String, Status> {
    if name.is_empty() {
        return Err(Status::invalid_argument("`name` is missing"));
    }
    Ok(format!("/v1/subscriptions/{}", utf8_percent_encode(name, ESCAPED_IN_NAMES)))
}

/// An error within a stream has no HTTP status. Returns the code that it would have had at the start.
fn end_code(error: &RouteError) -> Code {
    match error.code.as_str() {
        "unknown_subscription" => Code::NotFound,
        "scope_limited" | "subscription_scope" => Code::PermissionDenied,
        _ => Code::FailedPrecondition,
    }
}

/// A batch, or the reason why the node ends the stream.
#[derive(Default, Deserialize)]
#[serde(default)]
struct DeliveryLine {
    batch: Option<String>,
    events: Vec<Row>,
    gaps: Vec<Gap>,
    error: Option<RouteError>,
}

struct Deliveries {
    /// The number of events up to the request's limit.
    remaining: Option<u64>,
    next_heartbeat: Instant,
}

impl Deliveries {
    fn up_to(limit: Option<u64>) -> Deliveries {
        Deliveries { remaining: limit, next_heartbeat: Instant::now() + HEARTBEAT_INTERVAL_MIN }
    }

    fn heartbeat(&mut self) -> Vec<SubscribeResponse> {
        let now = Instant::now();
        if now < self.next_heartbeat {
            return Vec::new();
        }
        self.next_heartbeat = now + HEARTBEAT_INTERVAL_MIN;
        vec![SubscribeResponse::default()]
    }
}

impl Translate for Deliveries {
    type Message = SubscribeResponse;

    fn line(&mut self, line: &[u8]) -> Result<Vec<SubscribeResponse>, Status> {
        if line.is_empty() {
            return Ok(self.heartbeat());
        }
        let DeliveryLine { batch, events, gaps, error } = parse(line)?;
        if let Some(error) = error {
            return Err(error.to_status(end_code(&error), Vec::new()));
        }
        self.remaining = self.remaining.map(|remaining| remaining.saturating_sub(events.len() as u64));

        // A batch that is too large for the client would be delivered again for ever.
        let mut rows = RowBuffer::default();
        let parts = events.into_iter().filter_map(|event| rows.push(event));
        let mut messages: Vec<_> = parts.map(|events| SubscribeResponse { events, ..Default::default() }).collect();
        messages.push(SubscribeResponse { events: rows.take(), gaps, batch });
        Ok(messages)
    }

    fn is_done(&self) -> bool {
        self.remaining == Some(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lines::translated;

    #[tokio::test]
    async fn a_large_batch_can_be_acknowledged_only_after_its_last_part() {
        let event = json!({ "message": "x".repeat(400_000) });
        let gap = json!({ "reason": "deleted", "author": "a", "events": null, "message": "gone" });
        let line = json!({ "batch": "b", "events": [event, event, event], "gaps": [gap] });
        let deliveries = Deliveries { remaining: None, next_heartbeat: Instant::now() };
        let (messages, _) = translated(&format!("\n\n{line}\n"), deliveries).await;
        let seen: Vec<_> = messages.iter().map(|it| (it.events.len(), it.gaps.len(), it.batch.as_deref())).collect();
        assert_eq!(seen, [(0, 0, None), (2, 0, None), (1, 1, Some("b"))]);
    }

    #[tokio::test]
    async fn a_stream_ends_with_ok_only_at_its_limit() {
        let line = "{\"batch\":\"b\",\"events\":[{},{}]}\n";
        for (remaining, end) in [(Some(2), Code::Ok), (Some(3), Code::Unavailable), (None, Code::Unavailable)] {
            assert_eq!(translated(line, Deliveries::up_to(remaining)).await.1, end);
        }
    }
}
