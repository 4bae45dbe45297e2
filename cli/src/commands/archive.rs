//! `vigil archive`: shows, verifies and encrypts the contents of cold storage.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use vigil_backend::{EncryptArchive, ObjectStatus, TierReport, VerifyObject};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::Hash;
use vigil_model::units::{count_text, size_round};

use super::recovery_key;
use crate::args::template;
use crate::output::bytes_bar::BytesBar;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, print_stderr, stdout};
use crate::{Context, interrupt};

/// Timeout for verifying one object.
const TIME_LIMIT: Duration = Duration::from_secs(600);

/// Arguments of `vigil archive`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil archive status\n  \
        vigil archive list\n  \
        vigil archive verify                      fetch every object and check all of it\n  \
        vigil archive encrypt --recovery-key recovery.key\n  \
        vigil query 'level:error' --from 2025-01-01 --to 2025-02-01 --archive\n",
    help_template = template()
)]
pub(crate) struct ArchiveArgs {
    #[command(subcommand)]
    action: ArchiveCommand,
}

#[derive(Debug, Subcommand)]
enum ArchiveCommand {
    /// Show the location, size and health of cold storage
    Status,
    /// List all objects with their node, time range and number of events
    List,
    /// Fetch objects and verify every signature, link and root, and add missing indexes; exits with 7 if one is
    /// damaged, and with 6 if one must be restored first
    Verify {
        /// Names of the objects to verify; all if none are given
        #[arg(value_name = "OBJECT")]
        objects: Vec<String>,
    },
    /// Encrypt the new objects of all members from now on; this cannot be undone
    Encrypt {
        /// The file with the key that reads the objects without a node; created if it does not exist
        #[arg(long, value_name = "FILE")]
        recovery_key: PathBuf,
        /// Use this recovery key instead of the present one, which existing objects still need
        #[arg(long)]
        replace: bool,
    },
}

/// Runs `vigil archive`.
pub(super) fn run(context: &Context, args: &ArchiveArgs) -> Result<Exit, Failure> {
    match &args.action {
        ArchiveCommand::Status => status(context),
        ArchiveCommand::List => list(context),
        ArchiveCommand::Verify { objects } => verify(context, objects),
        ArchiveCommand::Encrypt { recovery_key, replace } => encrypt(context, recovery_key, *replace),
    }
}

fn encrypt(context: &Context, key_file: &Path, replace: bool) -> Result<Exit, Failure> {
    let client = context.client()?;
    let is_new = recovery_key::create_if_missing(key_file)?;
    let public = Hash(recovery_key::read(key_file)?.verifying_key().to_bytes()).to_hex();
    let order = EncryptArchive { recovery_key: public, replace };
    let answer = client.post_json("/v1/archive/encrypt", &[], &order);
    // After any other failure the file stays, because the node may have acted on it.
    let is_refused = answer
        .as_ref()
        .is_err_and(|failure| ["already_encrypted", "outdated_members"].contains(&failure.code.as_str()));
    if is_new && is_refused {
        // It could be mistaken for the key in use.
        std::fs::remove_file(key_file)?;
    } else if is_new {
        context.style.note(&format!("wrote a new recovery key to {}; keep it offline", key_file.display()));
    }
    let bytes = answer?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    context.style.note(&format!("new objects are encrypted, with the recovery key {}", order.recovery_key));
    context.style.note("existing objects stay as they are, and the lake is not encrypted");
    Ok(Exit::Ok)
}

fn status(context: &Context) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/v1/archive", &[])?;
    let TierReport { status, .. } = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        let mut out = stdout();
        let to = if status.to.is_empty() { "nowhere (archive.to is not set here)" } else { &status.to };
        writeln!(out, "archive    {to}")?;
        let objects = count_text(status.objects);
        let events = count_text(status.events);
        writeln!(out, "holds      {events} events in {objects} objects, {}", size_round(status.bytes))?;
        let up = size_round(status.uploaded);
        let down = size_round(status.fetched);
        writeln!(out, "moved      {up} uploaded, {down} downloaded since this node started")?;
        if let Some(encryption) = &status.encryption {
            let plain = encryption.plain_objects.map_or("not counted".to_owned(), count_text);
            writeln!(out, "encrypted  new objects; unencrypted ones in this store: {plain}")?;
            writeln!(out, "recovery   {}", encryption.recovery_key)?;
        }
        let problem = if status.problem.is_empty() { "ok" } else { &status.problem };
        writeln!(out, "state      {problem}")?;
        for note in &status.notes {
            writeln!(out, "note       {note}")?;
        }
        for object in &status.to_restore {
            writeln!(out, "restore    {object}")?;
        }
        out.flush()?;
    }
    Ok(if status.problem.is_empty() { Exit::Ok } else { Exit::No })
}

fn list(context: &Context) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/v1/archive", &[("objects", "true".to_owned())])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let TierReport { list, .. } = read_json(&bytes)?;
    let mut table = Table::new(["NODE", "CLASS", "FROM", "TO", "EVENTS", "ERASED", "BYTES", "OBJECT"]);
    for object in &list {
        table.push(vec![
            Cell::text(&object.node).paint(Paint::Bold),
            Cell::text(&object.class),
            Cell::text(&object.from),
            Cell::text(&object.to),
            Cell::number(&count_text(object.events)),
            Cell::number(&count_text(object.erased)),
            Cell::number(&size_round(object.bytes)),
            Cell::text(&object.name),
        ]);
    }
    let mut out = stdout();
    out.write_all(table.render(&context.style.uncut()).0.as_bytes())?;
    out.flush()?;
    Ok(Exit::Ok)
}

fn verify(context: &Context, wanted: &[String]) -> Result<Exit, Failure> {
    let client = context.client()?.with_timeout(TIME_LIMIT);
    interrupt::watch(|| {});
    let report: TierReport = client.fetch_json("/v1/archive", &[("objects", "true".to_owned())])?;
    let known: Vec<&ObjectStatus> =
        report.list.iter().filter(|object| wanted.is_empty() || wanted.contains(&object.name)).collect();
    if known.len() < wanted.len() {
        return Err(Failure::new(Exit::No, "no such object is listed").hint("see: vigil archive list"));
    }
    let total = known.iter().map(|object| object.bytes).sum();
    let mut done = 0;
    let mut bar = BytesBar::new(&context.style);
    let mut bad = 0;
    let mut frozen = 0;
    for object in &known {
        let request = VerifyObject { object: object.name.clone() };
        if let Err(failure) = client.post_json("/v1/archive/verify", &[], &request) {
            let (count, paint) = match &*failure.code {
                "not_verified" => (&mut bad, Paint::Red),
                "must_be_restored" => (&mut frozen, Paint::Yellow),
                _ => return Err(failure),
            };
            print_stderr(&context.style.paint_error(paint, &failure.message));
            *count += 1;
        }
        done += object.bytes;
        bar.at(done, total);
    }
    bar.end();
    let to_restore = if frozen > 0 { format!("; to be restored first: {frozen}") } else { String::new() };
    context.style.note(&format!("objects verified: {}; not what was listed: {bad}{to_restore}", known.len() - frozen));
    Ok(match (bad, frozen) {
        (0, 0) => Exit::Ok,
        (0, _) => Exit::Partial,
        _ => Exit::Integrity,
    })
}
