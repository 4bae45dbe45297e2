//! Fleet settings: which version of which document each node runs.
//!
//! Every activation of a [`Document`] begins a [`Rollout`]. Members [report](Report) what they have tried and what they
//! run. A [`Fleet`] is one node's knowledge of both, from which its [`Agent`] derives the next [`Step`]. There is no
//! coordinator, and nothing but timers is lost in a restart.

mod agent;
mod document;
mod group;
pub mod limits;
mod reports;
mod rollout;
#[cfg(test)]
mod tests;
mod turns;

pub use agent::{Agent, Step};
pub use document::{Document, format_name};
pub use group::{Group, Member, Role};
pub use reports::{Description, Fact, Outcome, Report, Reports};
pub use rollout::{Fleet, Rollout, RolloutId, Target, Verdict, Version};
pub use turns::Links;
