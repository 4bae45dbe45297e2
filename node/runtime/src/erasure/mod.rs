//! Handles erasure requests, from hiding the events to writing the receipt.

pub(crate) mod requests;
pub(crate) mod restored_erasures;
pub(crate) mod service;
pub(crate) mod startup_barrier;
pub(crate) mod worker;
