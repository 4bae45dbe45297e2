//! Tests of the Tantivy index against a full scan and against crashes.

mod encrypted;
mod equal;
mod hashed;
mod purge;
mod rebuild;
mod restart;
mod retiring;
mod salvage;
mod support;
#[allow(dead_code, reason = "shared with the tests of vigil-index, which need more of it")]
#[path = "../../../tests/it/world.rs"]
mod world;
