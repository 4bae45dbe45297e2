//! The gRPC services of a node: those in `proto`, health and reflection.
//!
//! Every method calls an HTTP route inside the process, through [`Routes`]. Rights, scopes, audit and limits are
//! therefore those of HTTP, and this crate only translates messages.

mod deadline;
mod health;
mod ingest;
pub mod limits;
mod lines;
#[rustfmt::skip]
#[allow(unreachable_pub, clippy::all)]
#[path = "generated/vigil.v1.rs"]
mod proto;
mod query;
mod routes;
mod rows;
mod services;
mod status;
mod subscriptions;
mod tail;

pub use deadline::interrupted;
pub use routes::{RouteError, RouteRequest, Routes};
pub use services::{Audience, answer};
pub use tonic::{Code, Status};
