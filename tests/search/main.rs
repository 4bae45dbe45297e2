//! Tests that a real node answers every query of the guides, with the same result on every execution path.

mod common_fields;
mod events;
mod examples;
mod export;
mod hints;
mod malformed;
mod same;
mod shapes;
mod traces;
