//! The route table: paths, required permissions and handlers.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::Bound;
use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::Method;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::MethodRouter;
use futures::FutureExt;
use tower::service_fn;
use vigil_backend::Backend;

use crate::app::{App, HttpOptions};
use crate::auth::need::Need;
use crate::compat::{alertmanager, jaeger, loki, prometheus, tempo, victoria};
use crate::http::failure::Failure;
use crate::http::methods::{Methods, delete, get, post, put};
use crate::http::{body, public_url};
use crate::inputs::{self, Dialect};
use crate::middleware::{guard, path_aliases, slashes};
use crate::routes::{
    accounts, actions, alerts, archive, backup, cold_storage, discover, documents, events, evidence, explain, fleet,
    forwarders, health, ingest, lake, leaked_secrets, local_accounts, logging, membership, paging, peers, placement,
    plugins, privacy, query, rebuild, report, retention, rules, schedules, sso, sync, tail, tokens, trace_search,
    traces, verify, workflows,
};
use crate::{grpc, web};

/// Lower-case HTTP methods, each with the permission that it requires.
pub(crate) type Needs = &'static [(&'static str, Need)];
/// A path, its required permissions and its handlers.
pub(crate) type Route = (&'static str, Needs, Methods);

const NOTHING: Needs = &[("get", Need::Nothing)];
/// Read access, by GET.
pub(crate) const READ: Needs = &[("get", Need::Read)];
/// Read access, by GET or POST.
pub(crate) const READ_GET_OR_POST: Needs = &[("get", Need::Read), ("post", Need::Read)];
const OPERATE: Needs = &[("get", Need::Operate)];
const ACT: Needs = &[("post", Need::Administer)];
const REMOVE: Needs = &[("delete", Need::Administer)];

/// Returns all routes. `openapi.json` describes the same set.
fn routes() -> Vec<Route> {
    let all = [
        own(),
        accounts::routes(),
        actions::routes(),
        local_accounts::routes(),
        placement::routes(),
        fleet::routes(),
        plugins::routes(),
        crate::routes::models::routes(),
        privacy::routes(),
        retention::routes(),
        alerts::routes(),
        crate::routes::assets::routes(),
        paging::routes(),
        workflows::routes(),
        crate::routes::checks::routes(),
        crate::routes::subscriptions::routes(),
        crate::routes::status_pages::routes(),
        report::routes(),
        rules::routes(),
        schedules::routes(),
        traces::routes(),
        documents::routes(),
        alertmanager::routes(),
        cold_storage::routes(),
        lake::routes(),
        forwarders::routes(),
        logging::routes(),
        sso::routes(),
        web::routes(),
        victoria::routes(),
        loki::routes(),
        prometheus::routes(),
        trace_search::routes(),
        tempo::routes(),
        jaeger::routes(),
        crate::assistant::routes(),
        inputs::routes(),
    ];
    all.into_iter().flatten().collect()
}

fn own() -> Vec<Route> {
    vec![
        ("/", NOTHING, get(health::index)),
        ("/healthz", NOTHING, get(health::healthz)),
        ("/readyz", NOTHING, get(health::readyz)),
        // The readiness path that Loki clients use.
        ("/ready", NOTHING, get(health::readyz)),
        ("/openapi.json", NOTHING, get(health::openapi)),
        ("/v1/ingest", &[("post", Need::Write)], post(ingest::ingest)),
        ("/v1/query", READ_GET_OR_POST, get(query::query).post(query::query)),
        ("/v1/fields", READ_GET_OR_POST, get(discover::fields).post(discover::fields)),
        ("/v1/values/{field}", READ_GET_OR_POST, get(discover::values).post(discover::values)),
        ("/v1/hits", READ_GET_OR_POST, get(discover::hits).post(discover::hits)),
        ("/v1/explain", READ, get(explain::explain)),
        ("/v1/tail", READ, get(tail::tail)),
        ("/v1/tails", &[("post", Need::Read)], post(tail::tails)),
        ("/v1/events/{id}", READ, get(events::event)),
        ("/v1/events/{id}/context", READ, get(events::context)),
        ("/v1/audit/proof/{id}", READ, get(evidence::proof)),
        (
            "/v1/audit/checkpoints",
            &[("get", Need::Read), ("post", Need::Operate)],
            get(evidence::list).post(evidence::write),
        ),
        ("/v1/audit/secrets", &[("get", Need::Administer)], get(leaked_secrets::list)),
        ("/v1/status", OPERATE, get(health::status)),
        ("/metrics", OPERATE, get(health::metrics)),
        ("/v1/cluster", OPERATE, get(peers::cluster)),
        ("/v1/peers", OPERATE, get(peers::peers)),
        ("/v1/peers/{peer}/lag", OPERATE, get(peers::lag)),
        ("/v1/sync", &[("post", Need::Operate)], post(sync::sync)),
        ("/v1/peers/{peer}/approve", ACT, post(peers::approve)),
        ("/v1/peers/{peer}/reject", ACT, post(peers::reject)),
        ("/v1/peers/{peer}/rename", ACT, post(peers::rename)),
        ("/v1/peers/{peer}/role", &[("put", Need::Administer)], put(peers::assign_role)),
        ("/v1/peers/{peer}", REMOVE, delete(peers::remove)),
        (
            "/v1/invites",
            &[("get", Need::Administer), ("post", Need::Administer)],
            get(membership::invites).post(membership::invite),
        ),
        ("/v1/invites/{invite}", REMOVE, delete(membership::revoke_invite)),
        ("/v1/join", ACT, post(membership::join)),
        // The request itself proves that its sender knows the shared secret.
        ("/v1/join/offer", &[("post", Need::Nothing)], post(membership::offer)),
        ("/v1/leave", ACT, post(membership::leave)),
        (
            "/v1/tokens",
            &[("get", Need::Administer), ("post", Need::Administer)],
            get(tokens::list).post(tokens::create),
        ),
        (
            "/v1/audit/verify",
            &[("get", Need::Operate), ("post", Need::Operate), ("delete", Need::Operate)],
            get(verify::status).post(verify::start).delete(verify::stop),
        ),
        ("/v1/tokens/{token}", REMOVE, delete(tokens::revoke)),
        (
            "/v1/backup",
            &[("get", Need::Administer), ("post", Need::Administer)],
            get(backup::progress).post(backup::make),
        ),
        (
            "/v1/rebuild",
            &[("get", Need::Operate), ("post", Need::Administer)],
            get(rebuild::status).post(rebuild::start),
        ),
        ("/v1/redundancy", OPERATE, get(backup::redundancy)),
        ("/v1/export", &[("get", Need::Administer)], get(archive::export)),
        ("/v1/import", ACT, post(archive::import)),
    ]
}

/// Required permissions by path.
pub(crate) struct NeedTable(BTreeMap<&'static str, Needs>);

impl NeedTable {
    fn new(routes: &[Route]) -> NeedTable {
        NeedTable(routes.iter().map(|(path, needs, _)| (*path, *needs)).collect())
    }

    /// Whether any route starts with this path segment.
    pub(crate) fn begins_with(&self, segment: &str) -> bool {
        let start = format!("/{segment}");
        let later = self.0.range::<str, _>((Bound::Included(start.as_str()), Bound::Unbounded));
        later.map_while(|(path, _)| path.strip_prefix(&start)).any(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Returns the permission required for a method and path. Unknown combinations require none, since
    /// [`only_declared`] keeps them from the handlers.
    pub(crate) fn need(&self, path: &str, method: &Method) -> Need {
        self.0.get(path).copied().and_then(|needs| declared(needs, method)).unwrap_or(Need::Nothing)
    }
}

/// Returns the permission that a route declares for a method.
fn declared(needs: Needs, method: &Method) -> Option<Need> {
    let find = |wanted: &str| needs.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted)).map(|(_, need)| *need);
    find(method.as_str()).or_else(|| match *method {
        Method::HEAD => find("get"),
        // Browsers send preflight requests without credentials.
        Method::OPTIONS => Some(Need::Nothing),
        _ => None,
    })
}

/// Refuses a method that has a handler but no declared permission, which would otherwise be open to everyone.
fn only_declared<S: Clone + Send + Sync + 'static>(needs: Needs, handlers: MethodRouter<S>) -> MethodRouter<S> {
    handlers.route_layer(from_fn_with_state(needs, refuse_undeclared))
}

async fn refuse_undeclared(State(needs): State<Needs>, request: Request, next: Next) -> Response {
    let is_declared = declared(needs, request.method()).is_some();
    if is_declared { next.run(request).await } else { wrong_method(request).await }
}

/// Builds the router for a node's HTTP API.
pub fn router(backend: Arc<dyn Backend>, options: HttpOptions) -> Router {
    routed(app(backend, options))
}

/// Creates the state shared by all requests.
pub(crate) fn app(backend: Arc<dyn Backend>, options: HttpOptions) -> Arc<App> {
    Arc::new(App::new(backend, options, NeedTable::new(&routes())))
}

/// See [`router`].
pub(crate) fn routed(app: Arc<App>) -> Router {
    let mut router = Router::new();
    for (path, needs, answers) in routes() {
        router = router.route(path, only_declared(needs, answers.into_router()));
    }
    let router = router
        .fallback(unknown_path)
        .method_not_allowed_fallback(wrong_method)
        // Bodies are capped where they are read, each kind by its own limit.
        .layer((DefaultBodyLimit::disable(), from_fn_with_state(Arc::clone(&app), guard::guard)))
        .with_state(Arc::clone(&app));
    // A layer on the inner router would only run after route matching.
    Router::new().fallback_service(service_fn(move |request: Request| {
        let request = path_aliases::resolve(public_url::unwrap_proxy(&app, slashes::collapse(request)));
        grpc::dispatch(Arc::clone(&app), router.clone(), request).map(Ok::<Response, Infallible>)
    }))
}

/// Returns the routes that a reader may GET, without the guard, for requests that the node makes in a reader's name.
pub(crate) fn for_readers() -> Router<Arc<App>> {
    let readable = routes().into_iter().filter(|(_, needs, _)| needs.contains(&("get", Need::Read)));
    readable
        .fold(Router::new(), |router, (path, _, answers)| router.route(path, answers.into_router()))
        .fallback(unknown_path)
}

pub(crate) async fn unknown_path(request: Request) -> Response {
    let dialect = Dialect::of(&request);
    let (parts, body) = request.into_parts();
    body::refuse(&parts.headers, body).await;
    dialect.refusal(Failure::UnknownPath(parts.uri.path().to_owned()))
}

async fn wrong_method(request: Request) -> Response {
    let dialect = Dialect::of(&request);
    let (parts, body) = request.into_parts();
    body::refuse(&parts.headers, body).await;
    let path = parts.uri.path().to_owned();
    let method = parts.method.to_string();
    dialect.refusal(Failure::WrongMethod { path, method })
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use serde_json::Value;
    use tower::ServiceExt;

    use super::*;

    /// Returns (path, method, required role) as listed in `openapi.json`.
    fn described() -> Vec<(String, String, String)> {
        let document: Value = serde_json::from_str(include_str!("../openapi.json")).expect("JSON");
        let mut described = Vec::new();
        for (path, item) in document["paths"].as_object().expect("paths") {
            for (method, operation) in item.as_object().expect("a path item") {
                if matches!(method.as_str(), "get" | "post" | "put" | "delete" | "patch") {
                    let role = operation["x-role"].as_str().unwrap_or("missing");
                    let open = operation["security"].as_array().is_some_and(Vec::is_empty);
                    assert_eq!(open, role == "none", "{method} {path} says whether it needs a token");
                    described.push((path.clone(), method.clone(), role.to_owned()));
                }
            }
        }
        described.sort();
        described
    }

    #[test]
    fn the_description_names_every_route_and_what_it_needs() {
        let mut routed = Vec::new();
        for (path, needs, _) in routes() {
            // OpenAPI has no wildcard segments, so they are written like ordinary ones.
            let path = path.replace("{*", "{");
            let role = |(method, need): &(&str, Need)| (path.clone(), (*method).to_owned(), need.role().to_owned());
            routed.extend(needs.iter().filter(|(method, _)| *method != "head").map(role));
        }
        routed.sort();
        assert_eq!(described(), routed);
    }

    #[tokio::test]
    async fn a_handler_without_a_declared_permission_is_never_reached() {
        let handler = || async { "reached" };
        let get = axum::routing::get;
        let router: Router = Router::new()
            .route("/read", only_declared(READ, get(handler).post(handler).options(handler)))
            .route("/act", only_declared(ACT, get(handler).post(handler)));
        for (method, path, status) in [
            ("GET", "/read", 200),
            ("HEAD", "/read", 200),
            ("OPTIONS", "/read", 200),
            ("POST", "/read", 405),
            ("GET", "/act", 405),
            ("HEAD", "/act", 405),
            ("OPTIONS", "/act", 405),
        ] {
            let request = Request::builder().method(method).uri(path).body(Body::empty()).expect("a request");
            let response = router.clone().oneshot(request).await.expect("a response");
            assert_eq!(response.status().as_u16(), status, "{method} {path}");
        }
    }

    #[test]
    fn every_handler_has_a_declared_permission() {
        for (path, needs, handlers) in routes() {
            // Only its debug output tells which methods a `MethodRouter` handles.
            let handlers = format!("{handlers:?}").to_uppercase();
            for method in [Method::GET, Method::HEAD, Method::POST, Method::PUT, Method::PATCH, Method::DELETE] {
                let is_unhandled = handlers.contains(&format!("{method}: NONE"));
                assert!(is_unhandled || declared(needs, &method).is_some(), "{method} {path}");
            }
        }
    }

    #[test]
    fn head_needs_the_same_as_get_and_unknown_routes_need_nothing() {
        let table = NeedTable::new(&routes());
        assert_eq!(table.need("/v1/query", &Method::HEAD), Need::Read);
        assert_eq!(table.need("/v1/peers/{peer}", &Method::DELETE), Need::Administer);
        assert_eq!(table.need("/v1/nothing", &Method::DELETE), Need::Nothing);
    }
}
