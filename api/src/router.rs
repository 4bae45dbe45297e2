//! Builds the router and the table of required permissions from the declared routes.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::Bound;
use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::Method;
use axum::middleware::from_fn_with_state;
use axum::response::Response;
use futures::FutureExt;
use tower::service_fn;
use vigil_backend::Backend;

use crate::app::{App, HttpOptions};
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{body, public_url};
use crate::inputs::{self, Dialect};
use crate::middleware::{guard, path_aliases, slashes};
use crate::{assistant, compat, grpc, web};

/// Returns all routes.
pub(crate) fn routes() -> Routes {
    Routes::of(&[crate::routes::routes, web::routes, assistant::routes, compat::routes, inputs::routes])
}

/// Required permissions by path.
pub(crate) struct NeedTable(BTreeMap<&'static str, Vec<(Method, Need)>>);

impl NeedTable {
    fn new(routes: &Routes) -> NeedTable {
        NeedTable(routes.paths.iter().map(|(path, methods)| (*path, methods.needs.clone())).collect())
    }

    /// Whether any route starts with this path segment.
    pub(crate) fn begins_with(&self, segment: &str) -> bool {
        let start = format!("/{segment}");
        let later = self.0.range::<str, _>((Bound::Included(start.as_str()), Bound::Unbounded));
        later.map_while(|(path, _)| path.strip_prefix(&start)).any(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Returns the permission required for a method and path. Unknown combinations require none, since
    /// they have no handler, or only that of a preflight request.
    pub(crate) fn need(&self, path: &str, method: &Method) -> Need {
        self.0.get(path).and_then(|needs| declared(needs, method)).unwrap_or(Need::Nothing)
    }
}

/// Returns the permission that a path declares for a method.
fn declared(needs: &[(Method, Need)], method: &Method) -> Option<Need> {
    let find = |wanted: &Method| needs.iter().find(|(method, _)| method == wanted).map(|(_, need)| *need);
    match find(method) {
        // The handler of GET also answers HEAD.
        None if method == Method::HEAD => find(&Method::GET),
        found => found,
    }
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
    for (path, methods) in routes().paths {
        router = router.route(path, methods.handlers);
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
    let readable = routes().paths.into_iter().filter(|(_, methods)| methods.needs.contains(&(Method::GET, Need::Read)));
    readable.fold(Router::new(), |router, (path, methods)| router.route(path, methods.handlers)).fallback(unknown_path)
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
    use super::*;

    #[test]
    fn every_handler_has_a_declared_permission() {
        for (path, methods) in routes().paths {
            // Only its debug output tells which methods a `MethodRouter` handles.
            let handlers = format!("{:?}", methods.handlers).to_uppercase();
            for method in [Method::GET, Method::HEAD, Method::POST, Method::PUT, Method::PATCH, Method::DELETE] {
                let is_unhandled = handlers.contains(&format!("{method}: NONE"));
                assert!(is_unhandled || declared(&methods.needs, &method).is_some(), "{method} {path}");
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
