//! `vigil backup`: creates backups of a running node, lists them, and verifies them.

mod create;
mod list;
mod set;
mod verify;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use vigil_backup::{Backup, BackupError, Manifest, Stores};
use vigil_client::{Exit, Failure};
use vigil_model::units::events_text;
use vigil_settings::{Layers, load};

use crate::Context;
use crate::args::template;

/// Arguments of `vigil backup`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil backup /mnt/backup                  into a new directory there\n  \
        vigil backup /mnt/backup --keep 7         and remove all but the newest seven\n  \
        vigil backup /mnt/backup --with-identity  with the node's secret key\n  \
        vigil backup s3://backups/vigil           into a bucket\n  \
        vigil backup --cluster                    every member, each to its own backup.to\n  \
        vigil backup list /mnt/backup\n  \
        vigil backup verify /mnt/backup\n  \
        vigil backup verify --cluster             whether the members' newest backups hold everything\n  \
        vigil restore /mnt/backup --data-dir /var/lib/vigil\n",
    help_template = template(),
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true
)]
pub(crate) struct BackupArgs {
    #[command(subcommand)]
    action: Option<BackupCommand>,
    #[command(flatten)]
    make: create::MakeArgs,
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    /// List the backups in a directory
    List {
        /// The directory or bucket that holds the backups
        dir: PathBuf,
    },
    /// Read every file and compare it with the backup's manifest
    Verify {
        /// A backup, or a directory or bucket that holds backups
        #[arg(required_unless_present = "cluster")]
        dir: Option<PathBuf>,
        /// Check that the newest backups of all members hold all events together: those in DIR, or else those in each
        /// member's backup.to
        #[arg(long)]
        cluster: bool,
    },
}

/// Runs `vigil backup`.
pub(crate) fn run(context: &Context, args: &BackupArgs) -> Result<Exit, Failure> {
    match &args.action {
        Some(BackupCommand::List { dir }) => list::run(context, dir),
        Some(BackupCommand::Verify { dir: Some(dir), cluster: false }) => verify::run(context, dir),
        Some(BackupCommand::Verify { dir: Some(dir), cluster: true }) => set::verify_in(context, dir),
        Some(BackupCommand::Verify { dir: None, .. }) => set::verify_on_members(context),
        None if args.make.cluster => set::make(context),
        None => create::run(context, &args.make),
    }
}

/// Returns the backups in a local directory or a bucket; fails if there are none.
pub(super) fn found(dir: &Path) -> Result<Vec<Backup>, Failure> {
    let settings = load(&Layers::of_process(None, Vec::new())).settings();
    let found = Stores::new(&settings.backup_store, &settings.outbound)
        .list(dir.components().as_path())
        .map_err(|error| failure(&error))?;
    if found.is_empty() {
        let hint = "make one with `vigil backup`; the directory must be on this machine";
        return Err(failure(&BackupError::Nothing(dir.to_owned())).hint(hint));
    }
    Ok(found)
}

/// Converts a backup error into a failure with its exit code.
pub(super) fn failure(error: &BackupError) -> Failure {
    let exit = match error {
        BackupError::Damaged(_) | BackupError::Manifest { .. } | BackupError::Torn(_) => Exit::Integrity,
        BackupError::NotEmpty { .. } | BackupError::Nothing(_) | BackupError::ForeignKey { .. } => Exit::Usage,
        BackupError::File { .. } | BackupError::Bucket { .. } => Exit::No,
    };
    Failure::new(exit, error.to_string())
}

/// Says who vouches for a backup. Anybody can sign one with a key of their own, so the reader must know the id.
pub(super) fn signature_text(manifest: &Manifest) -> String {
    match manifest.signer() {
        Some(node) => format!("signed by node {node}"),
        None => "not signed: unless an earlier release made it, it was changed".to_owned(),
    }
}

/// Says which events a backup does not have, in one sentence for each place where they are instead.
pub(super) fn lacks_texts(lacking: u64, archived: u64) -> Vec<String> {
    let mut texts = Vec::new();
    if lacking > 0 {
        texts.push(format!(
            "it lacks {} that only other members hold; `vigil backup --cluster` backs up all members",
            events_text(lacking)
        ));
    }
    if archived > 0 {
        texts.push(format!(
            "{} more are in the archive (cold storage) only, not in this backup: keep the cold storage too",
            events_text(archived)
        ));
    }
    texts
}
