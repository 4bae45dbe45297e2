//! ONNX models that score events: their documents, and what a node tells the program that runs them.
//!
//! That program is in `tract/`, a workspace of its own.

mod document;
pub mod limits;
mod runner;

pub use document::{Model, ModelError, Recipe, Version, check_name};
pub use runner::{Assignment, Content, Fields, Job, PLUGIN, Role};
