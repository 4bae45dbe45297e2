//! `vigil.v1.QueryService`

use axum::http::Method;
use futures::stream::BoxStream;
use tonic::{Request, Response, Status};

use crate::lines;
use crate::proto::query_service_server::QueryService;
use crate::proto::{QueryRequest, QueryResponse, TailRequest, TailResponse};
use crate::routes::{Gateway, Parameters, RouteRequest};
use crate::tail::TailLines;

#[tonic::async_trait]
impl QueryService for Gateway {
    type TailStream = BoxStream<'static, Result<TailResponse, Status>>;

    async fn query(&self, request: Request<QueryRequest>) -> Result<Response<QueryResponse>, Status> {
        let message = request.into_inner();
        if message.query.is_empty() {
            return Err(Status::invalid_argument("`query` is missing; `*` asks for everything"));
        }
        let parameters = Parameters::default()
            .text("q", &message.query)
            .text("lang", &message.lang)
            .text("class", &message.event_class)
            .text("from", &message.start)
            .text("to", &message.end)
            .each("limit", message.limit)
            .text("cursor", &message.cursor)
            .each("extra_filters", message.extra_filters)
            .text("timeout", &message.timeout)
            .text("archive", &message.archive.to_string());
        let request = RouteRequest::new(Method::POST, "/v1/query");
        self.unary(request.with_body("application/x-www-form-urlencoded", &parameters)).await
    }

    async fn tail(&self, request: Request<TailRequest>) -> Result<Response<Self::TailStream>, Status> {
        let message = request.into_inner();
        let parameters = Parameters::default()
            .text("q", &message.query)
            .text("lang", &message.lang)
            .text("class", &message.event_class)
            .text("since", &message.since)
            .text("cursor", &message.cursor)
            .each("extra_filters", message.extra_filters)
            .text("cursors", "true");
        let response = self.routes.send(RouteRequest::new(Method::GET, format!("/v1/tail?{parameters}"))).await?;
        Ok(Response::new(lines::messages(response.into_body(), TailLines::default())))
    }
}
