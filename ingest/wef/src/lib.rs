//! The messages of Windows Event Forwarding, which machines start themselves (MS-WSMV, on top of DMTF's DSP0226).
//!
//! A machine posts SOAP messages, each a [`Request`]:
//!
//! 1. At the interval of its group policy, it enumerates the subscriptions. The response has an [`Offer`] for each,
//!    with a query, an address, and the [`Bookmark`] after which to continue.
//! 2. It posts batches of events to that address, each with a new bookmark, or a heartbeat if it has none. It repeats a
//!    batch until that is acknowledged.
//! 3. It announces the end of a subscription, as when it shuts down.

mod batch;
mod bookmark;
mod encoding;
mod guid;
pub mod limits;
mod query;
mod request;
mod response;
mod roster;
mod settings;
mod sldc;
#[cfg(test)]
mod tests;
mod xpath;

pub use batch::Item;
pub use bookmark::{Bookmark, BookmarkError, Positions, Skip};
pub use encoding::{CONTENT_TYPE, decode};
pub use query::{Clause, Effect};
pub use request::{Ending, Malformed, Message, Request};
pub use response::{Offer, Origin, Start};
pub use roster::{Coverage, MachineKey, Roster};
pub use settings::{Settings, Subscription};
pub use sldc::SldcError;
