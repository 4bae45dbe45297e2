//! How subsystems write to the log: the messages to the engine, and the buffer in which new blocks appear.

pub(crate) mod admin;
pub(crate) mod ingest;
pub(crate) mod memory_buffer;
pub(crate) mod message;
pub(crate) mod offers;
pub(crate) mod prepared;
pub(crate) mod receipts;
pub(crate) mod selection;
