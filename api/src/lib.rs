//! The HTTP API of a node, in front of a [`vigil_backend::Backend`].
//!
//! [`router`] handles requests and [`serve`] binds it to a socket. This crate makes no decisions for the node.
//!
//! A request passes `server`, `middleware` and `auth`. The router then selects its handler: in `routes`
//! (Vigil's own endpoints), `inputs` and `compat` (the protocols of other products) or `web` (the web interface).
//! `grpc` turns a call of Vigil's gRPC services into such a request.

mod app;
mod assistant;
mod audit;
mod auth;
mod compat;
mod explain;
mod grpc;
mod http;
mod inputs;
pub mod limits;
mod middleware;
mod router;
mod routes;
mod schemas;
mod server;
mod trace_search;
mod web;

pub use app::{Clock, HttpOptions, Stop, Stopper};
pub use assistant::mcp::serve_mcp_on_stdio;
pub use auth::access::Connection;
pub use auth::rates::Rates;
pub use compat::otlp_messages::span_as_otlp;
pub use router::router;
pub use routes::local_accounts::recovery::{Recovered, RecoveryOrder, RecoveryRefused};
pub use routes::local_accounts::{FirstAdminError, create_first_admin};
pub use server::tls::{Tls, TlsError, TlsOptions, expiry};
pub use server::{ListenerOptions, Server, serve};
pub use web::{Assets, EmbeddedFiles};
