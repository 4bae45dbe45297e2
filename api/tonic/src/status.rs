//! `vigil.v1.StatusService`

use axum::http::Method;
use tonic::{Request, Response, Status};

use crate::proto::status_service_server::StatusService;
use crate::proto::{GetStatusRequest, GetStatusResponse};
use crate::routes::{Gateway, RouteRequest, parse, whole};

#[tonic::async_trait]
impl StatusService for Gateway {
    async fn get_status(&self, _: Request<GetStatusRequest>) -> Result<Response<GetStatusResponse>, Status> {
        let response = self.routes.send(RouteRequest::new(Method::GET, "/v1/status")).await?;
        let json = whole(response.into_body()).await?;
        Ok(Response::new(GetStatusResponse { json: String::from_utf8_lossy(&json).into_owned(), ..parse(&json)? }))
    }
}
