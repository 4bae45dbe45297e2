//! The registry of everything that a node keeps in its data directory, and of what a restore makes of each part.
//!
//! Backups are made from this table. A new file needs a row here, or the tests of backups fail.

use std::fs::File;
use std::path::Path;

use rustix::fs::{FlockOperation, fcntl_lock};

use crate::base::error::RunError;
use crate::base::os::file_modes;

/// What becomes of a part of the data directory when the node is restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    BackedUp,
    /// Of this directory, only the files whose names end so are backed up.
    BackedUpIfNamed(&'static str),
    /// It is backed up only on request, because it lets anybody sign as the node.
    Identity,
    /// It is backed up, but encrypted with the node's key unless that is in the backup too.
    BackedUpWithKey,
    /// The node derives it again from its log or its settings.
    Rebuilt,
    /// It is temporary, or must not outlive its disk.
    Dropped,
}

/// Declares a constant for each part, and lists them all. A name that ends with `-` begins the names of several entries.
macro_rules! parts {
    ($($(#[$doc:meta])* $visibility:vis $constant:ident = $name:expr => $fate:expr;)*) => {
        $($(#[$doc])* $visibility const $constant: &str = $name;)*

        pub(crate) const PARTS: &[(&str, Fate)] = {
            use Fate::*;
            &[$(($constant, $fate)),*]
        };
    };
}

parts! {
    /// The store. A backup takes a checkpoint of it.
    pub(crate) LOG_DIR = "log" => BackedUp;
    pub(crate) INCARNATIONS_FILE = "incarnations" => BackedUp;
    pub(crate) INDEX_DIR = "index" => Rebuilt;
    /// Marks the parts of the index that still have erased events.
    pub(crate) STALE_INDEX_DIR = "index.stale" => Rebuilt;
    /// The files of models, each named by its hash.
    pub(crate) MODELS_DIR = "models" => BackedUp;
    /// The edition of the defaults that the directory was created with.
    DEFAULTS_FILE = vigil_settings::DEFAULTS_FILE => BackedUp;

    // Identity and access.
    pub(crate) KEY_FILE = "node.key" => Identity;
    LEFT_KEY_PREFIX = "node.key.left-" => Dropped;
    REMOVED_KEY_PREFIX = "node.key.removed-" => Dropped;
    pub(crate) NAME_FILE = "node.name" => BackedUp;
    /// Names the node's cluster. It is restored only together with the key.
    pub(crate) HOME_FILE = "cluster.json" => BackedUp;
    LEFT_HOME_PREFIX = "cluster.json.left-" => Dropped;
    REMOVED_HOME_PREFIX = "cluster.json.removed-" => Dropped;
    /// The wrapped keys of encryption at rest.
    pub KEY_RING_FILE = "encryption.json" => BackedUp;
    TLS_KEY_FILE = vigil_api::GENERATED_KEY => BackedUpWithKey;
    TLS_CERTIFICATE_FILE = vigil_api::GENERATED_CERTIFICATE => BackedUpWithKey;
    /// Exists once there are credentials. It holds the id of their cluster, and has no effect in another one.
    pub(crate) CREDENTIALS_REQUIRED_FILE = "credentials-required" => BackedUp;
    /// Marks a data directory to which `bootstrap.closed` applies: one that was created with it, or restored.
    pub(crate) CLOSED_FILE = "created-closed" => Rebuilt;
    /// The sign-outs on a restricted member.
    pub(crate) SIGN_INS_FILE = "sign-ins.json" => BackedUp;
    pub(crate) RECOVERY_REQUEST_FILE = "recovery.request" => Dropped;
    pub(crate) RECOVERY_ANSWER_FILE = "recovery.answer" => Dropped;
    pub(crate) RELOAD_REQUEST_PREFIX = "reload-request-" => Dropped;

    // Other members.
    /// Unused tickets. A restore must not bring back one that was used or revoked.
    pub(crate) INVITES_FILE = "invites.json" => Dropped;
    /// The addresses of the members, for a node that has lost its control records.
    pub(crate) MEMBERS_FILE = "members.json" => Rebuilt;
    /// For each member, a line with its key and the time of the last contact in Unix milliseconds.
    pub(crate) LAST_CONTACT_FILE = "last-contact" => Rebuilt;
    /// What a restricted member has fetched from a full one.
    pub(crate) BRIEFING_DIR = "briefing" => Rebuilt;

    // Inputs and outputs.
    /// How far each source has read its files, its Windows channels or its stream.
    pub(crate) POSITIONS_DIR = "positions" => BackedUp;
    /// Says when those positions were saved. A backup makes it, and a restored node keeps it for an hour.
    pub(crate) POSITION_TIMES_FILE = "positions.saved" => Rebuilt;
    /// The files and logins that the input `host` has seen.
    pub(crate) HOST_DIR = "host" => BackedUp;
    /// Quarantined events are left out, because erasures could not reach them in a backup.
    pub(crate) PLUGINS_DIR = "plugins" => BackedUpIfNamed(".cursor");
    pub(crate) THREAT_LISTS_DIR = "threat-lists" => Rebuilt;
    /// The positions of subscriptions and forwarders.
    pub(crate) SUBSCRIPTIONS_DIR = "subscriptions" => BackedUp;
    /// Those positions as release 0.2 backed them up, until the first start.
    pub(crate) SUBSCRIPTIONS_BUNDLE_FILE = "subscriptions.bundle" => BackedUp;

    // Alerts.
    /// The silences that outlast the findings which a node reads at its start.
    pub(crate) SILENCES_FILE = "silences" => Rebuilt;
    /// Lists the channels that were asked to approve actions which still wait.
    pub(crate) APPROVALS_FILE = "approvals" => BackedUp;
    pub(crate) ASSISTANT_USAGE_FILE = "assistant-usage.json" => BackedUp;
    /// The version of the program, and then a line for each document that it did not finish reading: its fingerprint,
    /// the step and the number of attempts.
    pub(crate) UNFINISHED_DOCUMENTS_FILE = "unfinished-documents" => Dropped;

    // Retention, cold storage and erasure.
    /// When the rules last changed. Without it they have their grace period again, which protects a restored node.
    pub(crate) RETENTION_RULES_FILE = "retention.rules" => Dropped;
    pub(crate) RETENTION_CLOCK_FILE = "retention.looked" => Rebuilt;
    /// What was deleted before a hold or a keep rule was known. It describes one state of the store, and no other.
    pub(crate) UNCHECKED_DELETIONS_FILE = "unchecked-deletions" => Rebuilt;
    pub(crate) DOWNSAMPLED_FILE = "retention.downsampled" => BackedUp;
    pub(crate) COLD_CLOCK_FILE = "archive.looked" => Rebuilt;
    /// One name of an object in each line.
    pub(crate) DAMAGED_OBJECTS_FILE = "archive.broken" => BackedUp;
    /// One id of a node in each line.
    pub(crate) COLUMN_READERS_FILE = "archive.readers" => Rebuilt;
    /// The filters that erase late events. They name people, and erasures could not reach them in a backup.
    pub(crate) LATE_FILTERS_DIR = "privacy" => Dropped;
    pub(crate) CHECKED_RECEIPTS_FILE = "receipts.checked" => Rebuilt;

    // Backups and restores.
    /// Holds a backup until it is copied.
    pub(crate) CHECKPOINT_DIR = "backup.tmp" => Dropped;
    /// The path of the newest backup.
    pub(crate) LAST_BACKUP_FILE = "backup.last" => Rebuilt;
    /// One line for each directory of backups, with the path of the newest one there.
    pub(crate) BACKUP_PLACES_FILE = "backup.places" => Rebuilt;
    pub(crate) BACKUP_SCHEDULE_FILE = "backup.schedule" => Rebuilt;
    /// The log, until it is fully restored. A node refuses to start meanwhile, because it would start as a new node.
    pub(crate) RESTORING_DIR = "log.restoring" => Dropped;
    /// The time up to which a restored node knows of erasures. It stays until the node has synced with a member.
    pub(crate) RESTORED_FILE = "restored" => Rebuilt;
    /// An archive of control records that a restored node imports before it serves requests.
    pub ERASURES_FILE = "erasures.vigil" => Dropped;

    // Verification and repair.
    pub(crate) SCRUB_FILE = "scrub.json" => Rebuilt;
    pub(crate) REBUILD_FILE = "rebuild.json" => Dropped;
    /// The new store, until it is complete.
    pub(crate) NEW_LOG_DIR = "log.new" => Dropped;
    /// The damaged store, between the two steps of the swap.
    pub(crate) OLD_LOG_DIR = "log.old" => Dropped;
    /// The damaged store, while it has blocks that the new one cannot take yet.
    pub(crate) DAMAGED_LOG_DIR = "log.damaged" => Dropped;
    pub(crate) SCRATCH_LOG_DIR = "log.reading" => Dropped;
    /// The events that a rebuild has saved as text.
    pub(crate) RESCUED_PREFIX = "rescued-" => Dropped;
    pub(crate) RESCUE_DRAFT_DIR = "rescued.new" => Dropped;
}

/// The folder of the series index within `index`.
pub(crate) const SERIES_DIR: &str = "series";

/// Whether an entry of a data directory is in the registry, or is the draft of a file that is.
pub(crate) fn is_registered(entry: &str) -> bool {
    let is_draft_of = |name: &str| Path::new(name).with_extension("new") == Path::new(entry);
    PARTS.iter().any(|(name, _)| entry == *name || is_draft_of(name) || name.ends_with('-') && entry.starts_with(name))
}

/// Whether another process holds the lock of the store in `log`.
pub(crate) fn is_in_use(log: &Path) -> bool {
    let Ok(file) = File::options().read(true).write(true).open(log.join("LOCK")) else { return false };
    fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).is_err()
}

pub(crate) fn make_private_dir(dir: &Path) -> Result<(), RunError> {
    let mut builder = std::fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir).map_err(|error| RunError::file("create", dir, error))?;
    #[cfg(unix)]
    file_modes::tighten_data(dir);
    Ok(())
}
