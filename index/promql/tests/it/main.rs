//! Tests of PromQL through the crate's public interface.

#[path = "../harness/mod.rs"]
mod harness;

mod engine;
mod generate;
mod properties;
mod scripts;
mod syntax;

use vigil_promql::{Engine, Options, Storage};

fn engine_on(storage: &dyn Storage) -> Engine<'_> {
    Engine { storage, options: Options::default(), is_cancelled: &|| false }
}
