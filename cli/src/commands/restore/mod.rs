//! `vigil restore`: creates a data directory from a backup.

mod erasures;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use ed25519_dalek::SigningKey;
use serde_json::json;
use vigil_backup::{Backup, BackupError, Extent, Manifest, Restored, is_in_bucket, restore};
use vigil_client::{Exit, Failure};
use vigil_model::units::{count_text, size_round};
use vigil_model::{Hash, NodeId};

use crate::Context;
use crate::args::template;
use crate::commands::backup::{failure, found, lacks_texts, signature_text};
use crate::output::bytes_bar::BytesBar;
use crate::output::{Paint, print_json};
use erasures::ErasureSource;

/// Arguments of `vigil restore`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil restore /mnt/backup --data-dir /var/lib/vigil                       the newest there\n  \
        vigil restore s3://backups/vigil --data-dir /var/lib/vigil\n  \
        vigil restore /mnt/backup/20260131T120000.000Z --data-dir /var/lib/vigil\n  \
        vigil restore /mnt/backup --data-dir /var/lib/vigil --key /safe/node.key  as the node that it was\n  \
        vigil restore /mnt/backup --data-dir /var/lib/vigil --erasures /var/lib/vigil.broken\n",
    help_template = template()
)]
pub(crate) struct RestoreArgs {
    /// A backup, or a directory or bucket of backups, of which the newest is used
    source: PathBuf,
    /// The new data directory; must be empty or not exist
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// The node's secret key, if the backup does not contain it
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Apply erasures made since the backup before the node serves, taken from the node's old data directory or from an
    /// archive with the control records and audit events of a member (vigil export --format native --class
    /// control,audit)
    #[arg(long, value_name = "FILE|DIR")]
    erasures: Option<PathBuf>,
}

/// Verifies the backup, then copies it.
pub(crate) fn run(context: &Context, args: &RestoreArgs) -> Result<Exit, Failure> {
    let mut backups = found(&args.source)?;
    let key = args.key.as_deref().map(|file| read_key(file).map(|key| (key, file))).transpose()?;
    let key = key.as_ref().map(|(key, file)| (key, *file));
    if let Some((key, file)) = key {
        keep_those_of_key(&mut backups, key, file)?;
    }
    let backup = backups.pop().expect("at least one was found");
    let path = &backup.path;
    let manifest = backup.manifest.as_ref().map_err(failure)?;
    if let Some(earlier) = larger_unrelated(&backups, manifest) {
        let message = format!(
            "the newest backup has none of the events of an earlier and larger one: it is of another node, or its \
             node was started on an empty directory before {}",
            manifest.made
        );
        let hint = format!("name the one to restore: {} or {}", earlier.path.display(), path.display());
        return Err(Failure::new(Exit::Usage, message).hint(hint));
    }
    if manifest.identity && args.key.is_some() {
        let failure = Failure::new(Exit::Usage, "the backup has the node's key in it");
        return Err(failure.hint(format!("leave --key out, and name this backup: {}", path.display())));
    }
    let handed = args.erasures.as_deref().map(|path| ErasureSource::open(context, path, manifest)).transpose()?;
    if handed.is_some() && !manifest.identity && args.key.is_none() {
        let failure =
            Failure::new(Exit::Usage, "without its key the node belongs to no cluster, so it cannot apply erasures");
        return Err(failure.hint("add --key FILE"));
    }
    let mut bar = BytesBar::new(&context.style);
    let mut done = 0;
    // A directory is read once to verify it, and once to copy it.
    let total = manifest.bytes() * if is_in_bucket(path) { 1 } else { 2 };
    let restored = restore(&backup, manifest, &args.data_dir, key, |bytes| {
        done += bytes;
        bar.at(done, total);
    });
    bar.end();
    let restored = restored.map_err(|error| failure(&error))?;
    handed.as_ref().map_or(Ok(()), |handed| handed.put_into(&args.data_dir))?;
    print_summary(context, args, manifest, &restored)?;
    let Some(why) = &manifest.damage else { return Ok(Exit::Ok) };
    let sound = backups
        .iter()
        .rfind(|backup| backup.manifest.as_ref().is_ok_and(|it| it.node == manifest.node && it.damage.is_none()));
    let hint = match sound {
        Some(sound) => format!("the newest backup without known damage is {}", sound.path.display()),
        None => "`vigil audit verify` names what is missing; what peers hold comes back by itself".to_owned(),
    };
    Err(Failure::new(Exit::Integrity, format!("restored, but the log was damaged before this backup was made: {why}"))
        .hint(hint))
}

/// Returns the latest backup that has more events than the `newest`, and no log in common with it.
fn larger_unrelated<'b>(earlier: &'b [Backup], newest: &Manifest) -> Option<&'b Backup> {
    let logs: BTreeSet<&String> = newest.logs.iter().map(|end| &end.log).collect();
    let is_unrelated = |other: &Manifest| other.logs.iter().all(|end| !logs.contains(&end.log));
    let is_found = |other: &Manifest| other.events > newest.events && is_unrelated(other);
    earlier.iter().rfind(|backup| backup.manifest.as_ref().is_ok_and(is_found))
}

fn read_key(file: &Path) -> Result<SigningKey, Failure> {
    let unusable = |why: String| Failure::new(Exit::Usage, format!("{}: {why}", file.display()));
    let text = std::fs::read_to_string(file).map_err(|error| unusable(error.to_string()))?;
    let seed = Hash::from_hex(text.trim()).ok_or_else(|| unusable("it is not a node's key".to_owned()))?;
    Ok(SigningKey::from_bytes(&seed.0))
}

/// Leaves the backups of the node with this key. With another node's backup, it would start from a history that it never
/// had.
fn keep_those_of_key(backups: &mut Vec<Backup>, key: &SigningKey, file: &Path) -> Result<(), Failure> {
    let node = NodeId(key.verifying_key().to_bytes()).to_string();
    // An unreadable backup may be this node's, so passing over it could silently restore older data.
    backups.retain(|backup| !backup.manifest.as_ref().is_ok_and(|manifest| manifest.node != node));
    if backups.is_empty() {
        let failure = failure(&BackupError::ForeignKey { path: file.to_owned(), node });
        return Err(failure.hint("`vigil backup list DIR --json` shows the node of each backup"));
    }
    Ok(())
}

fn print_summary(
    context: &Context,
    args: &RestoreArgs,
    manifest: &Manifest,
    restored: &Restored,
) -> Result<(), Failure> {
    let style = &context.style;
    let dir = args.data_dir.display();
    if style.json {
        let object = json!({
            "data_dir": dir.to_string(), "node": manifest.node, "made": manifest.made, "events": manifest.events,
            "identity": restored.identity, "files": restored.files, "bytes": restored.bytes,
            "signed_by": manifest.signer(), "lacking": manifest.extent.as_ref().map(Extent::lacking_events),
        });
        return print_json(object.to_string().as_bytes());
    }
    style.note(&format!(
        "{dir}: {} events as of {}, {} files, {}; the index is rebuilt at the start",
        count_text(manifest.events),
        manifest.made,
        restored.files,
        size_round(restored.bytes),
    ));
    style.note(&format!("the backup is {}", signature_text(manifest)));
    for text in manifest.extent.iter().flat_map(|extent| lacks_texts(extent.lacking_events(), extent.archived)) {
        style.note(&style.paint_error(Paint::Yellow, &text));
    }
    if manifest.has(vigil_data_dir::KEY_RING_FILE) {
        style.note("it is encrypted: start it with the key that the node had when the backup was made");
    }
    match restored.identity {
        true => style.note(&style.paint_error(
            Paint::Yellow,
            &format!("it will be node {}: never start it while the one that was backed up still runs", manifest.name),
        )),
        false => style.note(
            "without the node's key it will be a new node that has the data, but no legal holds: let it join the cluster with `vigil join`, \
             or restore again with --key",
        ),
    }
    style.note("backups lack the filters that erase late events: if this node took erasures recently, repeat them");
    style.note(match args.erasures {
        Some(_) => {
            "events erased after the backup are removed at startup, before the node serves requests; answers name the \
             later events as missing until a member or `vigil import` brings them"
        }
        None => {
            "events erased after the backup remain until the node has synced with a member; until then its \
             results say so (or restore again with --erasures)"
        }
    });
    Ok(())
}
