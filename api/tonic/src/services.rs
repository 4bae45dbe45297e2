//! Passes a call to the service that its path names.

use std::convert::Infallible;
use std::sync::{Arc, LazyLock};

use axum::body::Body;
use axum::http::{Request, Response};
use tonic::Status;
use tonic_health::pb::health_server::{self, HealthServer};
use tonic_reflection::pb::{v1, v1alpha};
use tonic_reflection::server::Builder;
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

use crate::deadline;
use crate::limits::{PUBLIC_REQUEST_BYTES_MAX, REQUEST_BYTES_MAX};
use crate::proto::ingest_service_server::{self, IngestServiceServer};
use crate::proto::query_service_server::{self, QueryServiceServer};
use crate::proto::status_service_server::{self, StatusServiceServer};
use crate::proto::subscription_service_server::{self, SubscriptionServiceServer};
use crate::routes::{Gateway, Routes};

pub(crate) const INGEST: &str = ingest_service_server::SERVICE_NAME;
pub(crate) const QUERY: &str = query_service_server::SERVICE_NAME;
pub(crate) const STATUS: &str = status_service_server::SERVICE_NAME;
pub(crate) const SUBSCRIPTION: &str = subscription_service_server::SERVICE_NAME;
const HEALTH: &str = health_server::SERVICE_NAME;
const REFLECTION: &str = v1::server_reflection_server::SERVICE_NAME;
const REFLECTION_ALPHA: &str = v1alpha::server_reflection_server::SERVICE_NAME;

type Service = BoxCloneSyncService<Request<Body>, Response<tonic::body::Body>, Infallible>;

/// Applies the methods that all generated servers have, but no trait.
macro_rules! limited {
    ($server:expr, $bytes_max:expr) => {
        Service::new(
            $server.accept_compressed(tonic::codec::CompressionEncoding::Gzip).max_decoding_message_size($bytes_max),
        )
    };
}

static REFLECTION_SERVICE: LazyLock<Service> =
    LazyLock::new(|| limited!(reflection().build_v1().expect("valid descriptors"), PUBLIC_REQUEST_BYTES_MAX));
static REFLECTION_ALPHA_SERVICE: LazyLock<Service> =
    LazyLock::new(|| limited!(reflection().build_v1alpha().expect("valid descriptors"), PUBLIC_REQUEST_BYTES_MAX));

/// Who may call a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Anyone, as with `/readyz` and `/openapi.json`.
    Public,
    /// Those whom the method's route admits. Each of these methods takes a single message.
    Authenticated,
}

impl Audience {
    /// Returns `None` if the path belongs to none of this crate's services.
    pub fn of(path: &str) -> Option<Audience> {
        match service_name(path) {
            INGEST | QUERY | STATUS | SUBSCRIPTION => Some(Audience::Authenticated),
            HEALTH | REFLECTION | REFLECTION_ALPHA => Some(Audience::Public),
            _ => None,
        }
    }
}

/// Answers a call within its deadline.
pub async fn answer(request: Request<Body>, routes: Arc<dyn Routes>) -> Result<Response<Body>, Status> {
    let service = service(service_name(request.uri().path()), Gateway { routes })?;
    let timeout = deadline::timeout(request.headers())?;
    let response = service.oneshot(request);
    deadline::within(timeout, async {
        let Ok(response) = response.await;
        response.map(Body::new)
    })
    .await
}

fn service_name(path: &str) -> &str {
    path.split('/').nth(1).unwrap_or_default()
}

fn service(name: &str, gateway: Gateway) -> Result<Service, Status> {
    Ok(match name {
        INGEST => limited!(IngestServiceServer::new(gateway), REQUEST_BYTES_MAX),
        QUERY => limited!(QueryServiceServer::new(gateway), REQUEST_BYTES_MAX),
        STATUS => limited!(StatusServiceServer::new(gateway), REQUEST_BYTES_MAX),
        SUBSCRIPTION => limited!(SubscriptionServiceServer::new(gateway), REQUEST_BYTES_MAX),
        HEALTH => limited!(HealthServer::new(gateway), PUBLIC_REQUEST_BYTES_MAX),
        REFLECTION => REFLECTION_SERVICE.clone(),
        REFLECTION_ALPHA => REFLECTION_ALPHA_SERVICE.clone(),
        _ => return Err(Status::unimplemented("there is no such service")),
    })
}

/// Each version of reflection also describes the other.
fn reflection() -> Builder<'static> {
    Builder::configure()
        .include_reflection_service(false)
        .register_encoded_file_descriptor_set(include_bytes!("generated/vigil.v1.binpb"))
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(v1::FILE_DESCRIPTOR_SET)
        .register_encoded_file_descriptor_set(v1alpha::FILE_DESCRIPTOR_SET)
}
