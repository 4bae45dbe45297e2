//! The handlers of a path by method, like axum's `get(…).post(…)`.
//!
//! axum instantiates a dozen services and futures for each type of handler, and there are hundreds of handlers. Here
//! they all get the same type first, which keeps the program small and its build short.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, Route};
use futures::future::BoxFuture;
use tower::{Layer, Service};

use crate::app::App;

/// A handler of any type.
#[derive(Clone)]
struct Erased(Arc<Call>);

type Call = dyn Fn(Request, Arc<App>) -> BoxFuture<'static, Response> + Send + Sync;

impl Erased {
    fn new<T>(handler: impl Handler<T, Arc<App>>) -> Erased {
        Erased(Arc::new(move |request, app| Box::pin(handler.clone().call(request, app))))
    }
}

impl Handler<Erased, Arc<App>> for Erased {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, app: Arc<App>) -> Self::Future {
        (self.0)(request, app)
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Methods(MethodRouter<Arc<App>>);

/// Defines the method of [`Methods`] that adds a handler for each HTTP method.
macro_rules! methods {
    ($($name:ident: $filter:ident),*) => {
        impl Methods {$(
            pub(crate) fn $name<T>(self, handler: impl Handler<T, Arc<App>>) -> Methods {
                self.on(MethodFilter::$filter, Erased::new(handler))
            }
        )*}
    };
}

methods!(get: GET, post: POST, put: PUT, delete: DELETE, head: HEAD, options: OPTIONS);

pub(crate) fn get<T>(handler: impl Handler<T, Arc<App>>) -> Methods {
    Methods::default().get(handler)
}

pub(crate) fn post<T>(handler: impl Handler<T, Arc<App>>) -> Methods {
    Methods::default().post(handler)
}

pub(crate) fn put<T>(handler: impl Handler<T, Arc<App>>) -> Methods {
    Methods::default().put(handler)
}

pub(crate) fn delete<T>(handler: impl Handler<T, Arc<App>>) -> Methods {
    Methods::default().delete(handler)
}

impl Methods {
    fn on(self, method: MethodFilter, handler: Erased) -> Methods {
        Methods(self.0.on(method, handler))
    }

    /// Sets the handler of all other methods.
    pub(crate) fn fallback<T>(self, handler: impl Handler<T, Arc<App>>) -> Methods {
        Methods(self.0.fallback(Erased::new(handler)))
    }

    /// Wraps the handlers, and the response to other methods, in a middleware.
    pub(crate) fn layer(self, layer: impl Middleware) -> Methods {
        Methods(self.0.layer(layer))
    }

    /// Wraps only the handlers in a middleware.
    pub(crate) fn route_layer(self, layer: impl Middleware) -> Methods {
        Methods(self.0.route_layer(layer))
    }

    pub(crate) fn into_router(self) -> MethodRouter<Arc<App>> {
        self.0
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
