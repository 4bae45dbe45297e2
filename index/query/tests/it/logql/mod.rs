//! Verifies that LogQL is parsed, printed, translated and evaluated as Grafana expects.

mod corpus;
mod errors;
mod evaluate;
mod event;
mod guide;
mod meaning;
mod pipeline;
mod plans;
mod robust;
mod show;
mod templates;
mod windows;
