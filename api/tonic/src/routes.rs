//! How a method calls its HTTP route and reads the response.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::http::{self, HeaderMap, HeaderValue, Method, header};
use futures::future::BoxFuture;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tonic::{Code, Response, Status};

/// Characters of an error message. Clients drop a status whose headers exceed 8 KiB, and a character takes up to 12 bytes.
const ERROR_CHARS_MAX: usize = 512;

/// The node's HTTP routes, as the sender of one call may use them.
pub trait Routes: Send + Sync {
    /// Sends a request with the caller's credentials and address. Dropping the future or the body cancels it.
    fn send(&self, request: RouteRequest) -> BoxFuture<'_, Result<http::Response<Body>, Status>>;
}

/// A request for an HTTP route.
#[derive(Debug, Default)]
pub struct RouteRequest {
    pub method: Method,
    /// The path and the query string.
    pub target: String,
    /// In addition to the metadata of the call.
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl RouteRequest {
    pub(crate) fn new(method: Method, target: impl Into<String>) -> RouteRequest {
        RouteRequest { method, target: target.into(), ..RouteRequest::default() }
    }

    pub(crate) fn with_body(mut self, content_type: &'static str, body: &impl ToString) -> RouteRequest {
        self.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
        self.body = body.to_string().into_bytes();
        self
    }
}

/// The `error` of a route's response.
#[derive(Debug, Default, Deserialize)]
pub struct RouteError {
    /// The stable code, such as `rate_limited`.
    pub code: String,
    message: String,
    hint: Option<String>,
}

impl RouteError {
    /// Returns the message with its hint.
    pub fn text(&self) -> String {
        let text = match &self.hint {
            Some(hint) if !hint.is_empty() => format!("{}; {hint}", self.message),
            _ => self.message.clone(),
        };
        text.chars().take(ERROR_CHARS_MAX).collect()
    }

    /// Returns a status whose trailer `vigil-error` is the stable code. `details` is empty or a `google.rpc.Status`.
    pub fn to_status(&self, code: Code, details: Vec<u8>) -> Status {
        let mut status = Status::with_details(code, self.text(), details.into());
        if let Ok(value) = self.code.parse() {
            status.metadata_mut().insert("vigil-error", value);
        }
        status
    }
}

/// URL-encoded parameters. Empty values are left out, since protobuf cannot tell them from absent ones.
#[derive(Default)]
pub(crate) struct Parameters(String);

impl Parameters {
    pub(crate) fn text(mut self, name: &str, value: &str) -> Parameters {
        if !value.is_empty() {
            form_urlencoded::Serializer::for_suffix(&mut self.0, 0).append_pair(name, value);
        }
        self
    }

    /// Adds an optional or repeated field.
    pub(crate) fn each(self, name: &str, values: impl IntoIterator<Item: ToString>) -> Parameters {
        values.into_iter().fold(self, |parameters, value| parameters.text(name, &value.to_string()))
    }
}

impl std::fmt::Display for Parameters {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Implements all services for one call.
#[derive(Clone)]
pub(crate) struct Gateway {
    pub(crate) routes: Arc<dyn Routes>,
}

impl Gateway {
    /// Calls a route whose JSON response has the fields of the message `M`.
    pub(crate) async fn unary<M>(&self, request: RouteRequest) -> Result<Response<M>, Status>
    where
        M: DeserializeOwned + Send + 'static,
    {
        let (parts, body) = self.routes.send(request).await?.into_parts();
        let json = whole(body).await?;
        // A page of rows may have many megabytes.
        let message = tokio::task::spawn_blocking(move || parse(&json)).await.map_err(unreadable)??;
        let mut response = Response::new(message);
        // They tell the server how much memory the response holds.
        *response.extensions_mut() = parts.extensions;
        Ok(response)
    }
}

/// Reads a response, whose size its route has limited.
pub(crate) async fn whole(body: Body) -> Result<Bytes, Status> {
    axum::body::to_bytes(body, usize::MAX).await.map_err(unreadable)
}

pub(crate) fn parse<M: DeserializeOwned>(json: &[u8]) -> Result<M, Status> {
    serde_json::from_slice(json).map_err(unreadable)
}

pub(crate) fn unreadable(error: impl std::fmt::Display) -> Status {
    Status::internal(format!("the response cannot be converted to protobuf: {error}"))
}
