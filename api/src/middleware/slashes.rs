//! Collapses repeated slashes in request paths, as left by clients that join URL parts.

use axum::extract::Request;
use axum::http::Uri;
use axum::http::uri::PathAndQuery;

/// Replaces each run of slashes in the path with one. `%2F` and the query string are unchanged.
pub(crate) fn collapse(mut request: Request) -> Request {
    if request.uri().path().contains("//")
        && let Some(uri) = collapsed(request.uri())
    {
        *request.uri_mut() = uri;
    }
    request
}

fn collapsed(uri: &Uri) -> Option<Uri> {
    let mut text = String::with_capacity(uri.path().len());
    for c in uri.path().chars() {
        if c != '/' || !text.ends_with('/') {
            text.push(c);
        }
    }
    with_path(uri, &text)
}

/// Returns the URI with a new path and the same query string, or `None` if the path is invalid.
pub(crate) fn with_path(uri: &Uri, path: &str) -> Option<Uri> {
    let text = match uri.query() {
        Some(query) => format!("{path}?{query}"),
        None => path.to_owned(),
    };
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(PathAndQuery::try_from(text).ok()?);
    Uri::from_parts(parts).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_of_slashes_are_one() {
        let of = |text: &str| collapsed(&text.parse().expect("a URI")).map(|uri| uri.to_string());
        assert_eq!(of("//v1///query?q=a//b").as_deref(), Some("/v1/query?q=a//b"));
        assert_eq!(of("/v1/values/a%2F%2Fb//").as_deref(), Some("/v1/values/a%2F%2Fb/"));
        assert_eq!(of("http://host//healthz").as_deref(), Some("http://host/healthz"));
        assert_eq!(of("//").as_deref(), Some("/"));
    }
}
