//! Backups on disk: writing, listing, verifying and restoring them.

mod error;
mod extent;
mod files;
mod list;
mod manifest;
mod restore;
mod set;
mod stamp;
mod verify;
mod write;

pub use error::BackupError;
pub use extent::{Extent, Lack};
pub(crate) use files::remove_dir;
pub use list::{Backup, list};
pub use manifest::{FileRow, LogEnd, Manifest};
pub use restore::{Restored, is_unfinished, restore};
pub use set::{Contribution, judge_set};
pub(crate) use stamp::Stamp;
pub use verify::{Damage, Verifier, note_verified};
pub(crate) use verify::{known_damage, note_of};
pub(crate) use write::{Extra, Job, Progress, Written};

/// The node's key file, in a data directory and in a backup that includes it.
pub(crate) const KEY_FILE: &str = "node.key";
/// An archive of control records that a restored node imports before it serves requests.
pub const ERASURES_FILE: &str = "erasures.vigil";
/// File in the data directory with the path of its newest backup.
pub(crate) const LAST_FILE: &str = "backup.last";
/// File that names the node's cluster; only useful together with its key.
pub(crate) const HOME_FILE: &str = "cluster.json";
