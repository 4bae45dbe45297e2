//! Sends events to a Vigil node, queries and follows them, and reads subscriptions.
//!
//! Start with a [`Client`]. Its calls block, so use `spawn_blocking` in asynchronous code. [`Sender::send`] and the
//! `tracing` layer never wait for the network, and can be used anywhere.

mod client;
mod connection;
mod error;
#[cfg(feature = "tracing")]
mod layer;
mod query;
mod retry;
mod sender;
mod subscription;
mod tail;
#[rustfmt::skip]
pub mod types;

pub use client::Client;
pub use connection::ClientOptions;
pub use error::Error;
#[cfg(feature = "tracing")]
pub use layer::VigilLayer;
pub use query::{Pages, QueryOptions};
pub use sender::{Loss, LossKind, Sender, SenderOptions, Totals};
pub use serde_json::{Value, json};
pub use subscription::{SubscribeOptions, Subscription};
pub use tail::{Tail, TailBatch, TailOptions};
