//! Tests the executor's decisions against a model of a host.

mod decisions;
mod machine;
mod parsing;
mod regressions;
mod rig;
mod simulation;
