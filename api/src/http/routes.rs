//! Collects the declarations of routes, from which the router, the guard's permissions and `openapi.json` derive.
//!
//! A module declares its routes in a function `routes`, beside their handlers. One call states the method, the path,
//! the permission, the handler and the description, so that none of them can be forgotten.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::mem::take;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::http::Method;
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, Route};
use futures::future::BoxFuture;
use tower::{Layer, Service};

use crate::app::App;
use crate::auth::need::Need;
use crate::router::unknown_path;
use crate::schemas::Operation;
#[cfg(test)]
use crate::schemas::openapi::Described;

/// A set of routes.
#[derive(Default)]
pub(crate) struct Routes {
    pub(crate) paths: BTreeMap<&'static str, Methods>,
    #[cfg(test)]
    pub(crate) described: Vec<Described>,
}

/// The routes of one path.
#[derive(Default)]
pub(crate) struct Methods {
    pub(crate) needs: Vec<(Method, Need)>,
    pub(crate) handlers: MethodRouter<Arc<App>>,
}

/// Defines the functions that declare a route. With `or POST`, the same handler also serves a POST, whose summary ends
/// with that note.
macro_rules! declarations {
    ($($name:ident: $method:ident $(or POST $note:literal)?;)*) => {
        #[cfg_attr(not(test), expect(unused_variables, reason = "the descriptions stay out of the program"))]
        impl Routes {$(
            pub(crate) fn $name<T>(
                &mut self,
                path: &'static str,
                need: Need,
                handler: impl Handler<T, Arc<App>>,
                describe: impl Fn(&mut Operation),
            ) {
                let handler = Erased::new(handler);
                self.add(Method::$method, path, need, &handler);
                #[cfg(test)]
                self.described.push(Described::new(Method::$method, path, need, &describe));
                $(
                    self.add(Method::POST, path, need, &handler);
                    #[cfg(test)]
                    self.described.push(Described::new(Method::$method, path, need, &describe).by_post($note));
                )?
            }
        )*}
    };
}

declarations! {
    get: GET;
    post: POST;
    put: PUT;
    delete: DELETE;
    get_or_post: GET or POST "parameters in the body";
    get_or_form: GET or POST "form parameters";
}

impl Routes {
    /// Returns the routes that these functions declare.
    pub(crate) fn of(modules: &[fn(&mut Routes)]) -> Routes {
        let mut routes = Routes::default();
        for declare in modules {
            declare(&mut routes);
        }
        routes
    }

    /// Declares HEAD for a path without GET, which would answer it. The document lists no HEAD.
    pub(crate) fn head<T>(&mut self, path: &'static str, need: Need, handler: impl Handler<T, Arc<App>>) {
        self.add(Method::HEAD, path, need, &Erased::new(handler));
    }

    /// Answers the other methods of a path as if it were unknown, for a pattern that also matches mistyped paths.
    pub(crate) fn hide_from_other_methods(&mut self, path: &'static str) {
        let methods = self.paths.get_mut(path).expect("the path is declared");
        methods.handlers = take(&mut methods.handlers).fallback(Erased::new(unknown_path));
    }

    /// Adds a set that has its own middleware, and therefore its own paths.
    pub(crate) fn merge(&mut self, other: Routes) {
        for (path, methods) in other.paths {
            let earlier = self.paths.insert(path, methods);
            assert!(earlier.is_none(), "{path} is declared in two sets");
        }
        #[cfg(test)]
        self.described.extend(other.described);
    }

    /// Answers OPTIONS on every path. It is open to everyone, since browsers send it without credentials.
    pub(crate) fn preflight<T>(self, handler: impl Handler<T, Arc<App>>) -> Routes {
        let handler = Erased::new(handler);
        self.map(|handlers| handlers.options(handler.clone()))
    }

    /// Wraps the handlers, and the response to other methods, in a middleware.
    pub(crate) fn layer(self, layer: impl Middleware) -> Routes {
        self.map(|handlers| handlers.layer(layer.clone()))
    }

    /// Wraps only the handlers in a middleware.
    pub(crate) fn route_layer(self, layer: impl Middleware) -> Routes {
        self.map(|handlers| handlers.route_layer(layer.clone()))
    }

    fn add(&mut self, method: Method, path: &'static str, need: Need, handler: &Erased) {
        let filter = MethodFilter::try_from(method.clone()).expect("a standard method");
        let methods = self.paths.entry(path).or_default();
        methods.needs.push((method, need));
        methods.handlers = take(&mut methods.handlers).on(filter, handler.clone());
    }

    fn map(mut self, change: impl Fn(MethodRouter<Arc<App>>) -> MethodRouter<Arc<App>>) -> Routes {
        for methods in self.paths.values_mut() {
            methods.handlers = change(take(&mut methods.handlers));
        }
        self
    }
}

/// A handler of any type.
///
/// axum instantiates a dozen services and futures for each type of handler, and there are hundreds of handlers. Here
/// they all get the same type first, which keeps the program small and its build short.
#[derive(Clone)]
pub(crate) struct Erased(Arc<Call>);

type Call = dyn Fn(Request, Arc<App>) -> BoxFuture<'static, Response> + Send + Sync;

impl Erased {
    pub(crate) fn new<T>(handler: impl Handler<T, Arc<App>>) -> Erased {
        Erased(Arc::new(move |request, app| Box::pin(handler.clone().call(request, app))))
    }
}

impl Handler<Erased, Arc<App>> for Erased {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, app: Arc<App>) -> Self::Future {
        (self.0)(request, app)
    }
}

/// What axum requires of a layer, such as the result of `from_fn`.
pub(crate) trait Middleware: Layer<Route, Service: Endpoint> + Clone + Send + Sync + 'static {}

impl<L: Layer<Route, Service: Endpoint> + Clone + Send + Sync + 'static> Middleware for L {}

/// What axum requires of a service.
pub(crate) trait Endpoint:
    Service<Request, Response = Response, Error = Infallible, Future: Send + 'static> + Clone + Send + Sync + 'static
{
}

impl<S> Endpoint for S where
    S: Service<Request, Response = Response, Error = Infallible, Future: Send + 'static>
        + Clone
        + Send
        + Sync
        + 'static
{
}
