//! Joining a cluster: the join endpoint of the admitting node, and the steps of the joining node.

mod discovery;
mod endpoint;
mod erasures;
mod invites;
mod joining;
mod messages;
pub(crate) mod pass;
mod shared_secret;
pub(crate) mod supervision;
pub(crate) mod unattended;
mod verification_words;

pub(crate) use endpoint::{JoinEndpoint, Pending, Undecided};
pub(crate) use invites::{Invites, shown_id};
pub(crate) use joining::{Joined, Joining, RunningNode};
pub(crate) use shared_secret::SharedSecrets;
use verification_words::words;
