//! The registry of everything that a node keeps in its data directory, and of what a restore makes of each part.
//!
//! Backups are made from this table. A new file needs a row here, or the tests of backups fail.

use std::path::Path;

/// What becomes of a part of the data directory when the node is restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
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
    ($($(#[$doc:meta])* $constant:ident = $name:expr => $fate:expr;)*) => {
        $($(#[$doc])* pub const $constant: &str = $name;)*

        pub const PARTS: &[(&str, Fate)] = {
            use Fate::*;
            &[$(($constant, $fate)),*]
        };
    };
}

parts! {
    /// The store. A backup takes a checkpoint of it.
    LOG_DIR = "log" => BackedUp;
    INCARNATIONS_FILE = "incarnations" => BackedUp;
    INDEX_DIR = "index" => Rebuilt;
    /// Marks the parts of the index that still have erased events.
    STALE_INDEX_DIR = "index.stale" => Rebuilt;
    /// The files of models, each named by its hash.
    MODELS_DIR = "models" => BackedUp;
    /// The edition of the defaults that the directory was created with. Releases up to `375b0c6` did not write it.
    DEFAULTS_FILE = "compacts" => BackedUp;

    // Identity and access.
    KEY_FILE = "node.key" => Identity;
    LEFT_KEY_PREFIX = "node.key.left-" => Dropped;
    REMOVED_KEY_PREFIX = "node.key.removed-" => Dropped;
    NAME_FILE = "node.name" => BackedUp;
    /// Names the node's cluster. It is restored only together with the key.
    HOME_FILE = "cluster.json" => BackedUp;
    LEFT_HOME_PREFIX = "cluster.json.left-" => Dropped;
    REMOVED_HOME_PREFIX = "cluster.json.removed-" => Dropped;
    /// The wrapped keys of encryption at rest.
    KEY_RING_FILE = "encryption.json" => BackedUp;
    /// The key and the certificate that `tls: true` generates.
    TLS_KEY_FILE = "tls.key" => BackedUpWithKey;
    TLS_CERTIFICATE_FILE = "tls.crt" => BackedUpWithKey;
    /// Exists once there are credentials. It holds the id of their cluster, and has no effect in another one.
    CREDENTIALS_REQUIRED_FILE = "credentials-required" => BackedUp;
    /// Marks a data directory to which `bootstrap.closed` applies: one that was created with it, or restored.
    CLOSED_FILE = "created-closed" => Rebuilt;
    /// The sign-outs on a restricted member.
    SIGN_INS_FILE = "sign-ins.json" => BackedUp;
    RECOVERY_REQUEST_FILE = "recovery.request" => Dropped;
    RECOVERY_ANSWER_FILE = "recovery.answer" => Dropped;
    RELOAD_REQUEST_PREFIX = "reload-request-" => Dropped;

    // Other members.
    /// Unused tickets. A restore must not bring back one that was used or revoked.
    INVITES_FILE = "invites.json" => Dropped;
    /// The addresses of the members, for a node that has lost its control records.
    MEMBERS_FILE = "members.json" => Rebuilt;
    /// For each member, a line with its key and the time of the last contact in Unix milliseconds.
    LAST_CONTACT_FILE = "last-contact" => Rebuilt;
    /// What a restricted member has fetched from a full one.
    BRIEFING_DIR = "briefing" => Rebuilt;

    // Inputs and outputs.
    /// How far each source has read its files, its Windows channels or its stream.
    POSITIONS_DIR = "positions" => BackedUp;
    /// Says when those positions were saved. A backup makes it, and a restored node keeps it for an hour.
    POSITION_TIMES_FILE = "positions.saved" => Rebuilt;
    /// The files and logins that the input `host` has seen.
    HOST_DIR = "host" => BackedUp;
    /// Quarantined events are left out, because erasures could not reach them in a backup.
    PLUGINS_DIR = "plugins" => BackedUpIfNamed(".cursor");
    THREAT_LISTS_DIR = "threat-lists" => Rebuilt;
    /// The positions of subscriptions and forwarders.
    SUBSCRIPTIONS_DIR = "subscriptions" => BackedUp;
    /// Those positions as release 0.2 backed them up, until the first start.
    SUBSCRIPTIONS_BUNDLE_FILE = "subscriptions.bundle" => BackedUp;

    // Alerts.
    /// The silences that outlast the findings which a node reads at its start.
    SILENCES_FILE = "silences" => Rebuilt;
    /// Lists the channels that were asked to approve actions which still wait.
    APPROVALS_FILE = "approvals" => BackedUp;
    ASSISTANT_USAGE_FILE = "assistant-usage.json" => BackedUp;
    /// The version of the program, and then a line for each document that it did not finish reading: its fingerprint,
    /// the step and the number of attempts.
    UNFINISHED_DOCUMENTS_FILE = "unfinished-documents" => Dropped;

    // Retention, cold storage and erasure.
    /// When the rules last changed. Without it they have their grace period again, which protects a restored node.
    RETENTION_RULES_FILE = "retention.rules" => Dropped;
    RETENTION_CLOCK_FILE = "retention.looked" => Rebuilt;
    /// What was deleted before a hold or a keep rule was known. It describes one state of the store, and no other.
    UNCHECKED_DELETIONS_FILE = "unchecked-deletions" => Rebuilt;
    DOWNSAMPLED_FILE = "retention.downsampled" => BackedUp;
    COLD_CLOCK_FILE = "archive.looked" => Rebuilt;
    /// One name of an object in each line.
    DAMAGED_OBJECTS_FILE = "archive.broken" => BackedUp;
    /// One id of a node in each line.
    COLUMN_READERS_FILE = "archive.readers" => Rebuilt;
    /// The filters that erase late events. They name people, and erasures could not reach them in a backup.
    LATE_FILTERS_DIR = "privacy" => Dropped;
    CHECKED_RECEIPTS_FILE = "receipts.checked" => Rebuilt;

    // Backups and restores.
    /// Holds a backup until it is copied.
    CHECKPOINT_DIR = "backup.tmp" => Dropped;
    /// The path of the newest backup.
    LAST_BACKUP_FILE = "backup.last" => Rebuilt;
    /// One line for each directory of backups, with the path of the newest one there.
    BACKUP_PLACES_FILE = "backup.places" => Rebuilt;
    BACKUP_SCHEDULE_FILE = "backup.schedule" => Rebuilt;
    /// The log, until it is fully restored. A node refuses to start meanwhile, because it would start as a new node.
    RESTORING_DIR = "log.restoring" => Dropped;
    /// The time up to which a restored node knows of erasures. It stays until the node has synced with a member.
    RESTORED_FILE = "restored" => Rebuilt;
    /// An archive of control records that a restored node imports before it serves requests.
    ERASURES_FILE = "erasures.vigil" => Dropped;

    // Verification and repair.
    SCRUB_FILE = "scrub.json" => Rebuilt;
    REBUILD_FILE = "rebuild.json" => Dropped;
    /// The new store, until it is complete.
    NEW_LOG_DIR = "log.new" => Dropped;
    /// The damaged store, between the two steps of the swap.
    OLD_LOG_DIR = "log.old" => Dropped;
    /// The damaged store, while it has blocks that the new one cannot take yet.
    DAMAGED_LOG_DIR = "log.damaged" => Dropped;
    SCRATCH_LOG_DIR = "log.reading" => Dropped;
    /// The events that a rebuild has saved as text.
    RESCUED_PREFIX = "rescued-" => Dropped;
    RESCUE_DRAFT_DIR = "rescued.new" => Dropped;
}

/// The folder of the series index within `index`.
pub const SERIES_DIR: &str = "series";

/// Whether an entry of a data directory is in the registry, or is the draft of a file that is.
pub fn is_registered(entry: &str) -> bool {
    let is_draft_of = |name: &str| Path::new(name).with_extension("new") == Path::new(entry);
    PARTS.iter().any(|(name, _)| entry == *name || is_draft_of(name) || name.ends_with('-') && entry.starts_with(name))
}
