//! Rewrites the paths that clients know from other log stores to Vigil's routes.

use axum::extract::Request;

use crate::compat::tempo;
use crate::middleware::slashes::with_path;

/// Exact aliases and their targets.
const PATHS: [(&str, &str); 8] = [
    ("/api/prom/push", "/loki/api/v1/push"),
    ("/insert/loki/api/v1/push", "/loki/api/v1/push"),
    ("/insert/loki/ready", "/insert/ready"),
    ("/insert/datadog/api/v2/logs", "/api/v2/logs"),
    ("/insert/datadog/api/v1/validate", "/api/v1/validate"),
    ("/api/v1/otlp/v1/metrics", "/v1/metrics"),
    ("/ingest", "/insert/jsonline"),
    ("/api/v1/ingest", "/insert/jsonline"),
];
/// Prefixes that may precede any Elasticsearch path.
const ELASTIC_PREFIXES: [&str; 2] = ["/elastic", "/insert/elasticsearch"];

/// Rewrites the request's path if it is an alias. Runs before authorization.
pub(crate) fn resolve(mut request: Request) -> Request {
    let path = request.uri().path();
    let escaped = tempo::with_escaped_tag(path);
    let target = target(path).or(escaped.as_deref()).and_then(|path| with_path(request.uri(), path));
    if let Some(uri) = target {
        *request.uri_mut() = uri;
    }
    request
}

fn target(path: &str) -> Option<&str> {
    if let Some((_, target)) = PATHS.iter().find(|(alias, _)| *alias == path) {
        return Some(target);
    }
    let rest = ELASTIC_PREFIXES.iter().find_map(|prefix| path.strip_prefix(prefix))?;
    match rest {
        "" | "/" => Some("/"),
        _ => Some(rest).filter(|path| path.starts_with('/')),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_other_stores_are_ours() {
        for (path, found) in [
            ("/api/prom/push", Some("/loki/api/v1/push")),
            ("/elastic", Some("/")),
            ("/elastic/", Some("/")),
            ("/elastic/_bulk", Some("/_bulk")),
            ("/insert/elasticsearch/logs/_bulk", Some("/logs/_bulk")),
            ("/elasticity/_bulk", None),
            ("/insert/jsonline", None),
        ] {
            assert_eq!(target(path), found, "{path}");
        }
        let uri = "/elastic/_bulk?refresh".parse().expect("a URI");
        assert_eq!(with_path(&uri, "/_bulk").map(|uri| uri.to_string()).as_deref(), Some("/_bulk?refresh"));
    }
}
