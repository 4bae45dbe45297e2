//! Users, groups, roles and sessions: who may do what, according to the replicated records.
//!
//! Records identify users by random ids. Personal data is stored separately and indexed by [`personal`].
//!
//! Accounts are `document.change` control records of four kinds, which need no `document.activate`: `account` and
//! `account-mark` (specified in `edit.rs`), `personal` (`personal.rs`) and `personal-key`
//! (`crdt/encryption/src/shared_keys.rs`). Session tokens are specified in `session.rs`. Ids of people,
//! groups and sessions are 16 random bytes in lower-case base32. A hash is BLAKE3 under the named domain.

mod directory;
mod edit;
mod grant;
mod id;
pub mod personal;
mod profile;
mod register;
mod session;
#[cfg(test)]
mod tests;

pub use directory::{Directory, Group, Person, StoredPerson};
pub use edit::{Edit, FACTS_KIND, GroupSettings, MARKS_KIND, Mark, restated};
pub use grant::Grant;
pub use id::{GroupId, PersonId, SessionId};
pub use profile::{CONTACTS_TOPIC, External, FACTORS_TOPIC, PASSWORD_TOPIC, PROFILE_TOPIC, Profile};
pub use session::{ExternalGroup, Method, SESSION_IDLE, SESSION_MAX, SESSION_PREFIX, Session};
