//! The node's side of response actions.
//!
//! Any member records requests and people's decisions. Only an action's *owner*, the node on whose host it runs,
//! records its plan and progress. A [`Book`] folds these records in any order. From it, the owner's [`Queue`] derives
//! the next call to the executor, and turns the reply into more records. The queue has no state that a crash could lose.

mod book;
mod entry;
pub mod limits;
mod queue;
mod record;
mod repeats;
mod replies;
mod rivals;
mod state;
#[cfg(test)]
mod tests;

pub use book::Book;
pub use entry::Entry;
pub use queue::{Mode, Queue, Step};
pub use record::{ActionRecord, Actor, Choice, Decision, EVENT_PREFIX, Event, Order, Planned, Progress, action_id};
pub use state::State;
