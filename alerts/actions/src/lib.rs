//! Response actions, such as blocking an address: what they are, who may allow them, and when they end.
//!
//! A node sends a [`Request`] to its host's executor and gets a [`Plan`]. People sign the plan's digest, and the node
//! submits the plan with their [`Approval`]s ([`protocol`]). The executor believes none of this: it makes the plan
//! again, and checks the signatures against the keys in its own file.

mod action;
mod approval;
mod plan;
mod refusal;

pub mod executor;
pub mod limits;
pub mod protocol;
pub mod settings;

pub use action::{Action, InvalidAction, Verb};
pub use approval::{Approval, KeyError, PasskeyKey, PublicKey, SecretKey};
pub use plan::{Digest, Level, Plan, Request, Risk};
pub use refusal::{Refusal, RefusalKind};
