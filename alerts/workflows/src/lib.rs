//! Workflows: what Vigil does by itself about an incident, or on a schedule.
//!
//! A [`Workflow`] is a document with conditions and [`steps`]. The state of its [`runs`] is computed from records in
//! the logs. From that state, the [`Engine`] of each member finds the steps that are due and whose turn it is.

mod document;
mod dry_run;
mod engine;
pub mod limits;
pub mod runs;
pub mod steps;
mod subject;
mod template;

pub use document::{IncidentEvent, Schedule, Step, Threshold, Trigger, Workflow};
pub use dry_run::preview;
pub use engine::{Active, Catalog, Effect, Engine, Job, Situation};
pub use subject::{Attention, Incidents, Sighting, Subject};
pub use template::Context;
