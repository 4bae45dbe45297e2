//! `vigil import`: verifies an archive locally, then uploads it to the node, which verifies it again.

mod backup;
mod deleted;

use std::fs::File;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ed25519_dalek::SigningKey;
use serde_json::json;
use vigil_backend::{ClusterStatus, Imported};
use vigil_client::{Exit, Failure, read_json};
use vigil_crdt::archive::{ArchiveError, Decoder, Item, Manifest, Totals, Verifier};
use vigil_crdt::limits::COLD_OBJECT_BYTES_MAX;
use vigil_crdt::transfer::BlockFrame;
use vigil_crdt_rocksdb::ZstdCodec;
use vigil_encryption::envelope::{self, EnvelopeError};
use vigil_model::ClusterId;
use vigil_model::units::{count_text, events_text};

use super::recovery_key;
use crate::Context;
use crate::args::template;
use crate::output::bytes_bar::BytesBar;
use crate::output::print_json;

/// Size of the read buffer.
const PIECE_BYTES: usize = 1 << 20;
/// Request timeout; effectively unlimited.
const TIME_LIMIT: Duration = Duration::from_secs(7 * 24 * 3_600);

/// Hint for when blocks cannot be imported as signed.
const AS_NEW: &str =
    "ingest their events as new ones: vigil export --blocks FILE --file events.ndjson, then vigil ingest";

/// The same for a backup.
const BACKUP_AS_NEW: &str = "restore it to a spare directory, start a node there, and move the events with vigil export \
    and vigil ingest";

/// Arguments of `vigil import`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil import logs.vigil           blocks of this node's own cluster, as they were signed\n  \
        vigil import logs.vigil --check   only verify the file; no node is needed\n  \
        vigil import /mnt/backup/20260131T120000.000Z --recover\n                                    the events of a backup that retention has deleted by mistake\n",
    after_help = "For other formats, use vigil ingest, which stores the events as new ones.",
    help_template = template()
)]
pub(crate) struct ImportArgs {
    /// Archive written by vigil export --format native, or the directory of a backup
    file: PathBuf,
    /// Only verify every signature, link and root in the file
    #[arg(long)]
    check: bool,
    /// Store the log events and spans that retention has deleted again, as new events, if the present rules keep them
    #[arg(long, conflicts_with = "check")]
    recover: bool,
    /// For an encrypted object of cold storage: the file that vigil archive encrypt wrote; repeatable
    #[arg(long, value_name = "FILE")]
    recovery_key: Vec<PathBuf>,
}

/// Manifest and totals of a verified archive.
pub(super) struct VerifiedArchive {
    pub(super) manifest: Manifest,
    totals: Totals,
}

/// Verifies the archive, then uploads it.
pub(crate) fn run(context: &Context, args: &ImportArgs) -> Result<Exit, Failure> {
    let recovery_keys = recovery_key::read_all(&args.recovery_key)?;
    if args.check && args.file.is_dir() {
        return Err(Failure::new(Exit::Usage, "--check takes an archive").hint("for a backup: vigil backup verify DIR"));
    }
    if args.check {
        print_check_result(context, &args.file, &verify(context, &args.file, &recovery_keys)?)?;
        return Ok(Exit::Ok);
    }
    let (reply, unreadable) = if args.file.is_dir() {
        backup::upload(context, args)?
    } else {
        let seen = verify(context, &args.file, &recovery_keys)?;
        let file = ProgressReader::open(context, &args.file, &recovery_keys)?;
        (upload(context, args, seen.manifest.cluster, file)?, 0)
    };
    let done: Imported = read_json(&reply)?;
    if unreadable > 0 {
        context.style.note(&format!("the backup is damaged: {} of its blocks cannot be read", count_text(unreadable)));
    }
    let is_sound = done.failed_repairs.is_empty() && unreadable == 0;
    let exit = if is_sound { deleted::exit(&done, args.recover) } else { Exit::Integrity };
    if context.style.json {
        print_json(&reply)?;
        return Ok(exit);
    }
    let new = count_text(done.new_blocks);
    let all = count_text(done.blocks);
    context.style.note(&format!(
        "{new} of {all} blocks were new, with {}; every one was verified",
        events_text(done.new_events)
    ));
    if done.repaired_objects > 0 {
        context
            .style
            .note(&format!("damaged objects rewritten in cold storage: {}", count_text(done.repaired_objects)));
    }
    done.failed_repairs.iter().for_each(|why| context.style.note(&format!("keep this file: {why}")));
    deleted::notes(&done, args.recover).iter().for_each(|note| context.style.note(note));
    Ok(exit)
}

/// Sends an archive of the cluster `theirs` to the node, and returns its reply.
fn upload(context: &Context, args: &ImportArgs, theirs: ClusterId, archive: impl Read) -> Result<Vec<u8>, Failure> {
    let client = context.client()?;
    let cluster: ClusterStatus = client.fetch_json("/v1/cluster", &[])?;
    if cluster.cluster != theirs.to_string() {
        let message = format!("the archive comes from cluster {theirs}, the node belongs to {}", cluster.cluster);
        let remedy = if args.file.is_dir() { BACKUP_AS_NEW } else { AS_NEW };
        return Err(
            Failure::new(Exit::No, message).hint(format!("signed blocks cannot change their cluster; {remedy}"))
        );
    }
    let query = Vec::from_iter(args.recover.then(|| ("recover", "true".to_owned())));
    let reply = client.with_timeout(TIME_LIMIT).upload("/v1/import", &query, archive);
    reply.map_err(|failure| match failure.code.as_str() {
        // The blocks in the gap may be lost for good.
        "gap" => Failure { hint: failure.hint.map(|hint| format!("{hint}; where there is none, {AS_NEW}")), ..failure },
        _ => failure,
    })
}

/// Verifies the whole file: structure, hash, signatures, chain links and Merkle roots.
pub(super) fn verify(context: &Context, path: &Path, recovery_keys: &[SigningKey]) -> Result<VerifiedArchive, Failure> {
    read(context, path, recovery_keys, &mut |_| Ok(()))
}

/// Like [`verify`], but also passes each block that is consistent with the earlier ones to `take`. The file as a whole
/// is only known to be valid at the end.
pub(super) fn read(
    context: &Context,
    path: &Path,
    recovery_keys: &[SigningKey],
    take: &mut dyn FnMut(&BlockFrame) -> Result<(), Failure>,
) -> Result<VerifiedArchive, Failure> {
    let mut file = ProgressReader::open(context, path, recovery_keys)?;
    let mut decoder = Decoder::default();
    let mut piece = vec![0; PIECE_BYTES];
    let mut following: Option<(Manifest, Verifier)> = None;
    let mut totals = Totals::default();
    loop {
        let read = file.read(&mut piece).map_err(|error| cannot(path, &error))?;
        if read == 0 {
            break;
        }
        decoder.push(&piece[..read]);
        while let Some(item) = decoder.next_item().map_err(|error| bad(path, &error))? {
            match item {
                Item::Manifest(manifest) => following = Some((*manifest.clone(), Verifier::new(&manifest, &ZstdCodec))),
                Item::Block(frame) => {
                    let (_, verifier) = following.as_mut().expect("an archive begins with its manifest");
                    verifier.check(&frame).map_err(|error| forged(path, &error))?;
                    take(&frame)?;
                }
                Item::End(declared) => totals = declared,
            }
        }
    }
    decoder.finish().map_err(|error| bad(path, &error))?;
    let (manifest, verifier) = following.expect("an archive begins with its manifest");
    verifier.finish().map_err(|error| forged(path, &error))?;
    Ok(VerifiedArchive { manifest, totals })
}

fn print_check_result(context: &Context, path: &Path, seen: &VerifiedArchive) -> Result<(), Failure> {
    let manifest = &seen.manifest;
    let totals = &seen.totals;
    if context.style.json {
        let object = json!({
            "sound": true, "cluster": manifest.cluster.to_string(), "node": manifest.node.to_string(),
            "made": manifest.made.to_string(), "logs": manifest.logs.len(), "blocks": totals.blocks,
            "events": totals.records, "left_out": totals.left_out,
        });
        return print_json(object.to_string().as_bytes());
    }
    let blocks = count_text(totals.blocks);
    let logs = manifest.logs.len();
    let text = format!("{}: sound, {} in {blocks} blocks of {logs} logs", path.display(), events_text(totals.records));
    context.style.note(&text);
    Ok(())
}

/// Reads an archive, which it decrypts if needed, and shows a progress bar.
struct ProgressReader {
    file: Box<dyn Read>,
    bar: BytesBar,
    read: u64,
    total: u64,
}

impl ProgressReader {
    fn open(context: &Context, path: &Path, recovery_keys: &[SigningKey]) -> Result<ProgressReader, Failure> {
        let file = File::open(path).map_err(|error| cannot(path, &error))?;
        let total = file.metadata().map_err(|error| cannot(path, &error))?.len();
        let mut start = Vec::new();
        (&file).take(envelope::MAGIC.len() as u64).read_to_end(&mut start).map_err(|error| cannot(path, &error))?;
        let is_encrypted = start == envelope::MAGIC;
        let mut file: Box<dyn Read> = Box::new(Cursor::new(start).chain(file));
        if is_encrypted {
            file = Box::new(Cursor::new(decrypt(file, path, recovery_keys)?));
        }
        Ok(ProgressReader { file, bar: BytesBar::new(&context.style), read: 0, total })
    }
}

impl Read for ProgressReader {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let read = self.file.read(buffer)?;
        self.read += read as u64;
        match read {
            0 => self.bar.end(),
            _ => self.bar.at(self.read.min(self.total), self.total),
        }
        Ok(read)
    }
}

fn decrypt(file: impl Read, path: &Path, recovery_keys: &[SigningKey]) -> Result<Vec<u8>, Failure> {
    let mut stored = Vec::new();
    let most = envelope::stored_bytes(COLD_OBJECT_BYTES_MAX);
    file.take(most).read_to_end(&mut stored).map_err(|error| cannot(path, &error))?;
    envelope::recover(&stored, recovery_keys).map_err(|error| match error {
        EnvelopeError::Damaged => Failure::new(Exit::Integrity, format!("{}: {error}", path.display())),
        EnvelopeError::NeedsRecoveryKey(_) => {
            Failure::new(Exit::Usage, format!("{}: {error} (--recovery-key FILE)", path.display()))
        }
    })
}

fn cannot(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(Exit::No, format!("{} cannot be read: {error}", path.display()))
}

fn bad(path: &Path, error: &ArchiveError) -> Failure {
    let exit = match error {
        ArchiveError::NotAnArchive | ArchiveError::Version(_) => Exit::Usage,
        _ => Exit::Integrity,
    };
    Failure::new(exit, format!("{}: {error}", path.display()))
}

fn forged(path: &Path, error: &vigil_crdt::BlockError) -> Failure {
    Failure::new(Exit::Integrity, format!("{}: {error}", path.display())).hint("nothing was imported from it")
}
