//! `vigil rebuild`: replaces a store that cannot be repaired in place, and refills it from peers.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use vigil_backend::{RebuildRequest, RebuildStage, RebuildStatus};
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_crdt::StoreError;
use vigil_model::units::{count_text, events_text};
use vigil_runtime::{RebuildError, RunError};
use vigil_settings::{Layers, load};

use crate::Context;
use crate::args::{ConfigFlag, template};
use crate::output::print_json;

const PATH: &str = "/v1/rebuild";
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Minimum time between two lines of progress.
const NOTE_EVERY: Duration = Duration::from_secs(2);
/// How long the command waits for a node that is silent, or whose peers return nothing.
const PATIENCE: Duration = Duration::from_secs(30);

/// Arguments of `vigil rebuild`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil rebuild                            a running node, which restarts\n  \
        vigil rebuild --data-dir /var/lib/vigil  a node that is stopped or does not start\n  \
        vigil rebuild --accept-loss              stop waiting for what no peer has\n",
    after_help = "Exit code 7 if unreadable events have not come back from peers.",
    help_template = template()
)]
pub(crate) struct RebuildArgs {
    /// The data directory of a stopped node
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Do not rebuild, but stop waiting for what the last rebuild has not got back; lost revocations, erasures and
    /// holds then stay undone
    #[arg(long)]
    accept_loss: bool,
    #[command(flatten)]
    config: ConfigFlag,
}

/// Runs the rebuild.
pub(crate) fn run(context: &Context, args: &RebuildArgs) -> Result<Exit, Failure> {
    let status = match &args.data_dir {
        Some(dir) => of_stopped(context, args, dir)?,
        None => of_running(context, args)?,
    };
    if status.stage == RebuildStage::Failed {
        return Err(Failure::new(Exit::No, RunError::from(RebuildError::Reported(status.error)).to_string()));
    }
    if context.style.json {
        print_json(&serde_json::to_vec(&status).expect("plain fields have a JSON form"))?;
    } else {
        context.style.note(&summary(&status, args));
    }
    let is_waiting_in_vain = args.data_dir.is_none() && status.stage != RebuildStage::Done;
    Ok(if is_waiting_in_vain { Exit::Integrity } else { Exit::Ok })
}

fn of_stopped(context: &Context, args: &RebuildArgs, dir: &Path) -> Result<RebuildStatus, Failure> {
    let loaded = load(&Layers::of_process(args.config.config.clone(), vec![("data_dir", dir.display().to_string())]));
    super::config::report(&loaded)?;
    let mut noted = Instant::now();
    let on_progress = |done, total| {
        if noted.elapsed() >= NOTE_EVERY {
            noted = Instant::now();
            context.style.note(&format!("copied {} of {} blocks", count_text(done), count_text(total)));
        }
    };
    let done = match args.accept_loss {
        true => vigil_runtime::accept_loss_of_stopped(&loaded.settings()),
        false => vigil_runtime::rebuild_store(&loaded.settings(), on_progress),
    };
    done.map_err(|error| match error {
        RunError::Store(StoreError::InUse(_)) => {
            Failure::new(Exit::No, format!("{} is in use by a running node", dir.display()))
                .hint("stop it, or run `vigil rebuild` without --data-dir")
        }
        RunError::Encryption(_) => Failure::new(Exit::Config, error.to_string()),
        error => Failure::new(Exit::No, error.to_string()),
    })
}

fn of_running(context: &Context, args: &RebuildArgs) -> Result<RebuildStatus, Failure> {
    let client = context.client()?;
    let started = client.post_json(PATH, &[], &RebuildRequest { accept_loss: args.accept_loss });
    let status = read_json(&started.map_err(|failure| match failure.exit {
        Exit::Unreachable => failure.hint("for a node that is stopped: vigil rebuild --data-dir DIR"),
        _ => failure,
    })?)?;
    if args.accept_loss { Ok(status) } else { follow(context, &client) }
}

/// Polls the node until the rebuild ends, or stops making progress.
fn follow(context: &Context, client: &Client) -> Result<RebuildStatus, Failure> {
    let mut last = String::new();
    let mut changed = Instant::now();
    let mut noted = Instant::now();
    loop {
        std::thread::sleep(POLL_INTERVAL);
        let answer: Result<RebuildStatus, Failure> = client.fetch_json(PATH, &[]);
        let now = match &answer {
            Ok(status) if matches!(status.stage, RebuildStage::Done | RebuildStage::Failed) => return answer,
            Ok(status) if status.stage == RebuildStage::Requested => "the node is restarting".to_owned(),
            Ok(status) => format!("waiting for peers to return {}", missing(status)),
            Err(failure) => failure.message.clone(),
        };
        if now != last {
            last = now;
            changed = Instant::now();
            if noted.elapsed() >= NOTE_EVERY {
                noted = Instant::now();
                context.style.note(&last);
            }
        }
        let is_copying = answer.as_ref().is_err_and(|failure| failure.code == "rebuilding");
        if !is_copying && changed.elapsed() > PATIENCE {
            return answer
                .map_err(|failure| failure.hint("the node continues by itself; see its log and `vigil doctor`"));
        }
    }
}

fn missing(status: &RebuildStatus) -> String {
    match status.missing_blocks {
        0 => events_text(status.missing),
        blocks => format!("{} and the headers of {} blocks", events_text(status.missing), count_text(blocks)),
    }
}

fn summary(status: &RebuildStatus, args: &RebuildArgs) -> String {
    if args.accept_loss {
        return loss_summary(status);
    }
    let mut text = format!("rebuilt: {} kept, {} unreadable", events_text(status.kept), count_text(status.unreadable));
    if status.set_aside > 0 {
        text += &format!(
            "\nset aside after a lost header: {}; they return when a peer has that header, or else \
            `vigil rebuild --accept-loss` saves them in files",
            events_text(status.set_aside)
        );
    }
    if status.ends_unknown {
        text += "\nthe damage hid where logs ended: recent events that no peer has may be lost without being counted";
    }
    let rest = missing(status);
    text + &match (status.stage, args.data_dir.is_some()) {
        (RebuildStage::Done, false) => "\nnothing is missing".to_owned(),
        (RebuildStage::Done, true) => "\nnothing is missing; start the node: vigil up".to_owned(),
        (RebuildStage::Recovering, _) => {
            format!("\nstart the node: it fetches {rest} from peers, and serves once it has all records of access")
        }
        (_, true) => format!("\nstart the node: it fetches {rest} from peers; `vigil doctor` shows what is not back"),
        (_, false) => format!("\nno connected peer has returned {rest}; the node keeps asking, see `vigil doctor`"),
    }
}

fn loss_summary(status: &RebuildStatus) -> String {
    let given_up = missing(status);
    let text =
        format!("gave up on {given_up}; check tokens, accounts, erasures and holds if the node refused to serve");
    if status.saved == 0 {
        return text;
    }
    let saved = events_text(status.saved);
    let dir = &status.saved_to;
    format!(
        "{text}\nsaved {saved} of those blocks in {dir}, one file for each class\nstart the node, run \
        `vigil ingest {dir}/logs.ndjson`, then delete the files: they are not encrypted, and erasures do not reach them"
    )
}
