//! `vigil.v1.IngestService`

use axum::http::Method;
use tonic::{Request, Response, Status};

use crate::proto::ingest_service_server::IngestService;
use crate::proto::{IngestRequest, IngestResponse};
use crate::routes::{Gateway, Parameters, RouteRequest};

#[tonic::async_trait]
impl IngestService for Gateway {
    async fn ingest(&self, request: Request<IngestRequest>) -> Result<Response<IngestResponse>, Status> {
        let message = request.into_inner();
        let parameters = Parameters::default()
            .text("source", &message.source)
            .text("format", &message.format)
            .text("time_field", &message.time_field)
            .text("message_field", &message.message_field)
            .each("replicas", message.replicas)
            .text("timeout", &message.timeout)
            .each("flush", message.flush);
        let mut request = RouteRequest::new(Method::POST, format!("/v1/ingest?{parameters}"));
        request.body = body(message.lines, message.data)?;
        if !message.idempotency_key.is_empty() {
            let invalid = |_| Status::invalid_argument("`idempotency_key` may hold only visible ASCII characters");
            request.headers.insert("idempotency-key", message.idempotency_key.parse().map_err(invalid)?);
        }
        self.unary(request).await
    }
}

fn body(lines: Vec<String>, data: Vec<u8>) -> Result<Vec<u8>, Status> {
    if lines.is_empty() {
        return Ok(data);
    }
    if !data.is_empty() {
        return Err(Status::invalid_argument("set either `lines` or `data`, not both"));
    }
    // Otherwise the text of one event could forge another.
    if let Some(index) = lines.iter().position(|line| line.contains('\n')) {
        let why = format!("line {} contains a line break; send it as JSON on one line, or use `data`", index + 1);
        return Err(Status::invalid_argument(why));
    }
    Ok((lines.join("\n") + "\n").into_bytes())
}
