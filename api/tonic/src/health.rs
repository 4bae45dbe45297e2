//! `grpc.health.v1.Health`, answered by the HTTP probes.

use std::time::Duration;

use axum::http::Method;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use tonic::{Code, Request, Response, Status};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::Health;
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};

use crate::routes::{Gateway, RouteRequest};
use crate::services::{INGEST, QUERY, STATUS, SUBSCRIPTION};

const WATCH_INTERVAL: Duration = Duration::from_secs(1);

#[tonic::async_trait]
impl Health for Gateway {
    type WatchStream = BoxStream<'static, Result<HealthCheckResponse, Status>>;

    async fn check(&self, request: Request<HealthCheckRequest>) -> Result<Response<HealthCheckResponse>, Status> {
        match probe(self, &request.get_ref().service).await? {
            ServingStatus::ServiceUnknown => Err(Status::not_found("there is no such service")),
            status => Ok(Response::new(HealthCheckResponse { status: status.into() })),
        }
    }

    async fn watch(&self, request: Request<HealthCheckRequest>) -> Result<Response<Self::WatchStream>, Status> {
        let watch = Watch { gateway: self.clone(), service: request.into_inner().service, reported: None };
        Ok(Response::new(stream::try_unfold(watch, Watch::next_change).boxed()))
    }
}

async fn probe(gateway: &Gateway, service: &str) -> Result<ServingStatus, Status> {
    let target = match service {
        "" => "/readyz",
        INGEST => "/readyz?for=ingest",
        QUERY | SUBSCRIPTION => "/readyz?for=query",
        STATUS => "/healthz",
        _ => return Ok(ServingStatus::ServiceUnknown),
    };
    match gateway.routes.send(RouteRequest::new(Method::GET, target)).await {
        Ok(_) => Ok(ServingStatus::Serving),
        Err(status) if status.code() == Code::Unavailable => Ok(ServingStatus::NotServing),
        Err(status) => Err(status),
    }
}

struct Watch {
    gateway: Gateway,
    service: String,
    reported: Option<ServingStatus>,
}

impl Watch {
    async fn next_change(mut self) -> Result<Option<(HealthCheckResponse, Watch)>, Status> {
        loop {
            let status = probe(&self.gateway, &self.service).await?;
            if self.reported != Some(status) {
                self.reported = Some(status);
                return Ok(Some((HealthCheckResponse { status: status.into() }, self)));
            }
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use axum::body::Body;
    use axum::http;
    use futures::future::BoxFuture;

    use super::*;
    use crate::routes::Routes;

    /// A node whose disk is full from the third probe on.
    #[derive(Default)]
    struct FillingNode(AtomicUsize);

    impl Routes for FillingNode {
        fn send(&self, request: RouteRequest) -> BoxFuture<'_, Result<http::Response<Body>, Status>> {
            let is_ready = self.0.fetch_add(1, Ordering::Relaxed) < 2 || request.target == "/readyz?for=query";
            let response = if is_ready { Ok(http::Response::default()) } else { Err(Status::unavailable("full")) };
            Box::pin(std::future::ready(response))
        }
    }

    #[tokio::test]
    async fn a_watch_reports_only_changes_of_its_own_service() {
        let gateway = Gateway { routes: Arc::new(FillingNode::default()) };
        let watch = gateway.watch(Request::new(HealthCheckRequest { service: INGEST.to_owned() })).await.unwrap();
        let seen: Vec<_> = watch.into_inner().take(2).map(|message| message.unwrap().status()).collect().await;
        assert_eq!(seen, [ServingStatus::Serving, ServingStatus::NotServing]);
        assert_eq!(probe(&gateway, QUERY).await.unwrap(), ServingStatus::Serving);
    }
}
