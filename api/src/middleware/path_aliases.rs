//! Rewrites the paths that clients know from other log stores to Vigil's routes.

use axum::extract::Request;
use axum::http::Method;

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
/// What precedes and follows a name that may contain slashes.
const AROUND_NAMES: [(&str, &str); 3] =
    [("/api/search/tag/", "/values"), ("/api/v2/search/tag/", "/values"), ("/jaeger/api/services/", "/operations")];

/// Rewrites the request's path if it is an alias. Runs before authorization.
pub(crate) fn resolve(mut request: Request) -> Request {
    let path = request.uri().path();
    let escaped = with_escaped_name(path);
    let target = target(path).or(escaped.as_deref());
    let is_write = matches!(*request.method(), Method::POST | Method::PUT);
    let of_index = if is_write { with_escaped_index(target.unwrap_or(path)) } else { None };
    if let Some(uri) = of_index.as_deref().or(target).and_then(|path| with_path(request.uri(), path)) {
        *request.uri_mut() = uri;
    }
    request
}

/// Grafana leaves the slashes in a name such as `app.kubernetes.io/name` unescaped. Returns the path that it means.
fn with_escaped_name(path: &str) -> Option<String> {
    AROUND_NAMES.into_iter().find_map(|(start, end)| {
        let name = path.strip_prefix(start)?.strip_suffix(end)?;
        Some(format!("{start}{}{end}", name.replace('/', "%2F")))
    })
}

/// The router would give `/status/_bulk` to `/status/{page}`. With its first letter escaped, the name fits only `{index}`.
fn with_escaped_index(path: &str) -> Option<String> {
    let (index, action) = path.strip_prefix('/')?.split_once('/')?;
    let first = index.bytes().next()?;
    let is_for_index = first.is_ascii_alphabetic() && matches!(action, "_bulk" | "_doc");
    is_for_index.then(|| format!("/%{first:02X}{}/{action}", &index[1..]))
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
