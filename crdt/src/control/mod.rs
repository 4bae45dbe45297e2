//! Cluster membership and access rights: a fold over control records that converges on every node, regardless of
//! arrival order.
//!
//! The rules, in the order in which they are applied ([`resolve`]); `write.rs` specifies the format:
//!
//! 1. **Denials accumulate.** A removal, revocation or fork proof by any node that was ever admitted is permanent: no
//!    later or forged record undoes it.
//! 2. **Grants are bounded by denials.** An admission, token, name or address counts if its author was admitted through
//!    a chain of valid admissions from the founder, and it lies before every position at which a removal ends its log
//!    and before every fork of its log.
//! 3. **A removed key is never readmitted**, regardless of later admissions.
//!
//! Before all of these, the records of a restricted member are set aside, except a few about itself ([`roles`]).
//!
//! Erasures, holds, retention marks, checkpoints and documents ([`evidence`]) are also grants: each is the join of all
//! records that count.
//!
//! No right of an author depends on its clock or on what it claims to have seen, so lying about them gains nothing. They
//! only decide which of a member's names or addresses is shown, and the seniority of those that it admits ([`terms`]).

mod admissible;
mod causality;
mod checkpoint;
mod cold_storage;
mod coverage;
mod describe;
mod document;
mod erasure;
mod evidence;
mod fold;
mod hold;
mod late_blocks;
mod load;
mod losses;
mod obsolete;
mod past;
mod placement;
mod read;
mod recoveries;
mod remains;
mod resolve;
mod restate;
mod retention;
mod roles;
mod storage_policy;
mod tables;
mod terms;
mod types;
mod unfinished;
mod validate;
mod voided;
mod waivers;
mod write;

pub use checkpoint::{Checkpoint, LogPrefix, Witnessed};
pub use cold_storage::{ColdObject, ColdObjects};
pub use coverage::{CoverageStep, Extent, RemovedProgress, Search, SearchOrigin, closing_request};
pub use document::{Authorship, Change, Choice, DocumentHistory, Documents, DocumentsOfKind, PARTS_KIND, is_document};
pub use erasure::{Erasures, Receipt, Request, Target};
pub use fold::Control;
pub use hold::{Hold, Holds};
pub use load::{LoadedBlock, load, load_log, load_sound};
pub use losses::AcceptedLoss;
pub use obsolete::HasEvents;
pub use placement::PlacementRule;
pub use read::{ReadControl, inspect, read};
pub use remains::{ErasureRemains, RemainsReport};
pub use retention::{ExpiredRange, Mark};
pub use roles::{Demotion, FLEET_REPORT_KIND, Grants, MemberRole};
pub use storage_policy::StoragePolicy;
pub use tables::{Table, TableProgress, TableStep};
pub use types::{
    Adopted, CLUSTER_DOMAIN, ControlError, ControlRecord, Entry, Member, MemberState, Op, Profile, RecordPosition,
    Role, Scope, Token, TokenId,
};
pub use unfinished::UnfinishedErasures;
pub use write::write;

#[cfg(test)]
mod tests;
