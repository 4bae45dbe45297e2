//! `vigil backup DEST`: asks the node to write a backup on its own machine and shows the progress.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use crossbeam_channel::{RecvTimeoutError, bounded};
use vigil_backend::{BackupDone, BackupProgress, BackupRequest};
use vigil_backup::is_in_bucket;
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_model::units::{count_text, size_round, span_round};

use super::lacks_texts;
use crate::Context;
use crate::output::bytes_bar::BytesBar;
use crate::output::{Paint, print_json};

/// Request timeout; effectively unlimited.
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(7 * 24 * 3_600);
/// Interval between progress polls.
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// Destination and options of a backup.
#[derive(Debug, Args)]
pub(super) struct MakeArgs {
    /// Directory on the node's machine, or a bucket (s3://, az://, gs://); the backup is created below it
    #[arg(value_name = "DEST", required_unless_present = "cluster")]
    dest: Option<PathBuf>,
    /// Back up every member, each to the directory in its own setting backup.to, and check that the set is whole
    #[arg(long, conflicts_with_all = ["dest", "with_identity", "keep"])]
    pub(super) cluster: bool,
    /// Include the node's secret key: anyone with the backup can then impersonate this node
    #[arg(long)]
    with_identity: bool,
    /// Keep only the newest N backups of this node in DEST
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
}

/// Requests a backup and waits for it to finish.
pub(super) fn run(context: &Context, args: &MakeArgs) -> Result<Exit, Failure> {
    let dest = args.dest.as_ref().expect("clap requires it");
    if !is_in_bucket(dest) && dest.to_string_lossy().contains("://") {
        let failure = Failure::new(Exit::Usage, format!("`{}` is neither a directory nor a bucket", dest.display()));
        return Err(failure.hint("write a path such as /mnt/backup, or a URL that begins with s3://, az:// or gs://"));
    }
    let path = if is_in_bucket(dest) { Ok(dest.clone()) } else { std::path::absolute(dest) };
    let path = path.map_err(|error| Failure::new(Exit::Usage, error.to_string()))?;
    let path = path.to_str().ok_or_else(|| Failure::new(Exit::Usage, "the path is not valid UTF-8"))?.to_owned();
    let request = BackupRequest { path, with_identity: args.with_identity, keep: args.keep.map(|keep| keep as usize) };
    let client = context.client()?;
    let bytes =
        watched(context, &client, || client.clone().with_timeout(TIME_LIMIT).post_json("/v1/backup", &[], &request))?;
    let done: BackupDone = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        print_summary(context, &done);
    }
    Ok(if done.warning.is_some() { Exit::Integrity } else { Exit::Ok })
}

/// Runs `work` while a second thread shows the backup's progress.
fn watched<T: Send>(context: &Context, client: &Client, work: impl FnOnce() -> T + Send) -> T {
    let (done, over) = bounded::<()>(0);
    let style = context.style;
    let watcher = client.clone().with_timeout(Duration::from_secs(5));
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let mut bar = BytesBar::new(&style);
            while over.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                // A failed poll is retried on the next tick.
                if let Ok(seen) = watcher.fetch_json::<BackupProgress>("/v1/backup", &[]) {
                    bar.at(seen.bytes_done, seen.bytes);
                }
            }
            bar.end();
        });
        let worked = work();
        drop(done);
        worked
    })
}

fn print_summary(context: &Context, done: &BackupDone) {
    let style = &context.style;
    let took = span_round(Duration::from_millis(done.took_ms));
    style.note(&format!(
        "{}: {} events in {} files, {}, of which {} are new; verified, in {took}",
        done.path,
        count_text(done.events),
        count_text(done.files),
        size_round(done.bytes),
        size_round(done.new_bytes),
    ));
    if let Some(warning) = &done.warning {
        style.note(&format!("{} {warning}", style.paint_error(Paint::Red, "warning:")));
    }
    lacks_texts(done.lacking, done.archived).iter().for_each(|text| style.note(text));
    if let Some(remark) = &done.remark {
        style.note(&format!("{} {remark}", style.paint_error(Paint::Yellow, "warning:")));
    }
    done.removed.iter().for_each(|path| style.note(&format!("removed {path}")));
    if let Some(path) = &done.kept_for_identity {
        let text = format!(
            "kept {path}: no newer backup has the node's key; it still holds events that were erased since, so use \
            --with-identity to replace it"
        );
        style.note(&style.paint_error(Paint::Yellow, &text));
    }
    if done.identity {
        let text = "it holds the node's secret key: anyone who can read it can impersonate this node; protect it like the node itself";
        style.note(&style.paint_error(Paint::Yellow, text));
    } else {
        style.note("the node's secret key is not in it: keep node.key elsewhere, or a restored copy is a new node");
    }
}
