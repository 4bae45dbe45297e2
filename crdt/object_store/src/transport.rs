//! Sends the object store's HTTP requests through the program's existing client.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use http_body_util::BodyExt;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpResponseBody, HttpService,
};

/// A blocking HTTP client that sends one request and reads the whole response, whatever its status.
pub trait HttpTransport: Send + Sync + 'static {
    /// Sends the request and returns the response.
    fn carry(&self, request: http::Request<Bytes>) -> Result<http::Response<Vec<u8>>, HttpTransportError>;
}

/// Why a request got no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct HttpTransportError {
    /// The request was sent and may have taken effect.
    pub sent: bool,
    /// Human-readable reason.
    pub why: String,
}

/// Passes the library's requests to a [`HttpTransport`] on blocking threads.
#[derive(Clone)]
pub(crate) struct TransportAdapter(pub(crate) Arc<dyn HttpTransport>);

impl fmt::Debug for TransportAdapter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Carried")
    }
}

impl HttpConnector for TransportAdapter {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait]
impl HttpService for TransportAdapter {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (parts, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let carrier = self.0.clone();
        let request = http::Request::from_parts(parts, body);
        let carried = tokio::task::spawn_blocking(move || carrier.carry(request)).await;
        let answer = carried.map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?;
        let answer = answer.map_err(|error| HttpError::new(kind(&error), error))?;
        Ok(answer.map(|body| HttpResponseBody::from(Bytes::from(body))))
    }
}

fn kind(error: &HttpTransportError) -> HttpErrorKind {
    if error.sent { HttpErrorKind::Interrupted } else { HttpErrorKind::Connect }
}
