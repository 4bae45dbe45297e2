//! Reads a small request body as a JSON object.

use std::sync::Arc;

use axum::extract::Request;
use axum::http::Method;
use serde::de::DeserializeOwned;
use vigil_backend::{Boxed, ClusterFailure, Credentials, run_blocking};

use crate::app::App;
use crate::http::body::BodyReader;
use crate::http::failure::Failure;
use crate::limits::{CALLBACK_BYTES_MAX, CLUSTER_REQUEST_BYTES_MAX, JSON_VALUES_MAX};
use crate::middleware::fairness::OpenRequest;

/// Parses the request body as a JSON object; an empty body is an empty object. Rejects a body that contains a token
/// secret, because its content is stored for others to read.
pub(crate) async fn read<T: DeserializeOwned>(app: &App, request: Request) -> Result<T, Failure> {
    let bytes = collect(app, request, CLUSTER_REQUEST_BYTES_MAX).await?;
    Credentials::of(&*app.backend).refuse(&String::from_utf8_lossy(&bytes))?;
    object(&bytes)
}

/// Like [`read`], limited to `most` bytes. The caller must reject secrets.
pub(crate) async fn read_within<T: DeserializeOwned>(app: &App, request: Request, most: usize) -> Result<T, Failure> {
    object(&collect(app, request, most).await?)
}

/// Parses a body that [`collect`] has read.
pub(crate) fn object<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Failure> {
    let text = if bytes.trim_ascii().is_empty() { b"{}" } else { bytes };
    if count_values(text) > JSON_VALUES_MAX {
        return Err(Failure::Request(format!("it has more than {JSON_VALUES_MAX} values; send it in parts")));
    }
    serde_json::from_slice(text).map_err(|error| Failure::Request(error.to_string()))
}

/// Counts the items of all lists and objects, without parsing them.
fn count_values(json: &[u8]) -> usize {
    let mut count = 0;
    let mut is_in_string = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => is_in_string = !is_in_string,
            b'\\' => _ = bytes.next(),
            b',' | b'[' | b'{' if !is_in_string => count += 1,
            _ => {}
        }
    }
    count
}

/// Reads a body of at most `most` bytes and hands it to `check`, one at a time for each client.
pub(crate) async fn check_in_turn<B: DeserializeOwned + Send + 'static, T: Send + 'static>(
    app: Arc<App>,
    request: Request,
    most: usize,
    check: impl FnOnce(B) -> Boxed<'static, Result<T, ClusterFailure>> + Send + 'static,
) -> Result<T, Failure> {
    let queue = app.fairness.checks.clone();
    let work = async move {
        let bytes = collect(&app, request, most).await?;
        let body = run_blocking(move || object(&bytes)).await??;
        check(body).await.map_err(Failure::Cluster)
    };
    queue.run(work).await?
}

/// Reads a body of at most `most` bytes without parsing it.
pub(crate) async fn collect(app: &App, request: Request, most: usize) -> Result<Vec<u8>, Failure> {
    assert_ne!(request.method(), Method::GET, "a body is read of those that have one");
    let (parts, body) = request.into_parts();
    let time_limit = app.options.time_limit;
    let mut reader = BodyReader::open(&parts.headers, body, most, time_limit).await?;
    // Small bodies are exempt, so that nobody can keep others from signing in.
    let open = parts.extensions.get::<OpenRequest>().filter(|_| most > CALLBACK_BYTES_MAX);
    let collected = reader.collect(|bytes| open.map_or(Ok(()), |open| open.hold(bytes))).await;
    if collected.is_err() {
        reader.drain().await;
    }
    collected
}
