//! Core data types: events, node identities and time.
//!
//! All higher layers use these types. They do no IO and use no clock or randomness. The byte layouts are documented in
//! `docs/internals/formats/`.

mod backoff;
mod block;
mod body;
mod cause;
mod class_set;
mod codec;
mod episode;
mod hash;
mod header;
mod id;
mod level;
mod nearest;
mod record;
mod records;
mod time;
mod value;

pub mod bytes;
pub mod cipher;
pub mod colours;
pub mod common;
pub mod csv;
pub mod limits;
pub mod quoted;
pub mod ranges;
pub mod roles;
pub mod syslog;
pub mod ticket;
pub mod tree;
pub mod units;
pub mod zone;

pub use backoff::{Backoff, Jitter};
pub use block::{BlockRef, BodyRef, LogNumber};
pub use body::{BodyDigest, SaltSeed};
pub use cause::Cause;
pub use class_set::ClassSet;
pub use codec::{Reader, put_varint, unzigzag, zigzag};
pub use episode::{Episode, GroupKey, Severity, SeverityError};
pub use hash::Hash;
pub use header::{Header, HeaderError, PreviousEpoch, SignedHeader};
pub use id::{
    Class, ClusterId, Epoch, EventId, HoldId, IdError, IncidentId, LogId, NodeId, NoticeId, RequestId, SilenceId,
    TopicId,
};
pub use level::Level;
pub use nearest::nearest;
pub use record::{Fields, RawField, RawFields, Record, RecordBuilder, RecordError};
pub use records::{Hole, Records, RecordsError};
pub use ticket::Ticket;
pub use time::{Hlc, TimeError, Timestamp};
pub use value::{List, Value, tag};
