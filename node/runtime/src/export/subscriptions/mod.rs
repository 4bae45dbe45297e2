//! Subscriptions: consumers that read events after an acknowledged position.
//!
//! A [`source::Source`] reads what a position lacks. [`Subscriptions`] shares that among the readers of a name, and a
//! [`Feed`] gives it to one consumer inside the process.

mod batch;
mod bodies;
mod error;
mod events;
mod feed;
mod incidents;
mod named;
mod reader;
mod rights;
mod samples;
mod selection;
mod service;
mod sharing;
mod source;
mod stored;

pub(crate) use self::batch::Batch;
pub(crate) use self::error::FeedError;
pub(crate) use self::feed::{Feed, FeedSpec, Feeds};
pub(crate) use self::service::Subscriptions;
