//! Backups in a directory or a bucket: writing, listing, verifying and restoring them.

mod bucket;
mod error;
mod extent;
mod files;
mod list;
mod manifest;
mod restore;
mod set;
mod stage;
mod stamp;
mod verify;
mod write;

pub use bucket::is_in_bucket;
pub use error::BackupError;
pub use extent::{Extent, Lack};
pub use list::{Backup, Stores};
pub use manifest::{FileRow, LogEnd, Manifest};
pub use restore::{Restored, is_unfinished, restore};
pub use set::{Contribution, judge_set};
pub use stage::stage_state;
pub use stamp::Stamp;
pub use verify::{Damage, Verifier};
pub use write::{Job, Progress, Written};
