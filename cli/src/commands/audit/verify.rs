//! `vigil audit verify`: checks everything that a node retains, and reports what does not match its signature.

use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use vigil_backend::{DamageStatus, VerifyRequest, VerifyStatus, WalkState, WalkStatus};
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_model::Backoff;
use vigil_model::units::{count_text, events_text, size_round};

use super::offline;
use super::progress::Progress;
use crate::args::template;
use crate::output::{Paint, print_json, print_stderr, stdout};
use crate::{Context, interrupt};

const PATH: &str = "/v1/audit/verify";
const NOT_CHECKED: &str = "not checked: whether the end of a log was cut off, or events were erased without a request; \
    for that, verify a copy with --data-dir and --checkpoint";
/// The pauses between polls of a verifying node.
const POLLS: Backoff = Backoff::doubling(Duration::from_millis(20), Duration::from_millis(250));

/// Arguments of `vigil audit verify`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil audit verify                                a running node; it keeps working\n  \
        vigil audit verify --data-dir ~/.local/share/vigil  a node that is stopped, or a copy\n  \
        vigil audit verify --resume                       resume where the last run stopped\n",
    after_help = "Exit code 7 if any data does not match its signature; the earliest location is listed first.",
    help_template = template()
)]
pub(crate) struct VerifyArgs {
    /// Verify this data directory of a stopped node or a copy; it is only read
    #[arg(long, value_name = "DIR")]
    pub(super) data_dir: Option<PathBuf>,
    /// Verify only this log, given as node.epoch
    #[arg(long, value_name = "LOG")]
    pub(super) log: Option<String>,
    /// An exported checkpoint; also detects logs that were truncated or rewritten since
    #[arg(long, value_name = "FILE", requires = "data_dir")]
    pub(super) checkpoint: Option<PathBuf>,
    /// Attach to the running verification, or resume the last stopped one
    #[arg(long)]
    pub(super) resume: bool,
}

/// Runs the verification to completion.
pub(super) fn run(context: &Context, args: &VerifyArgs) -> Result<Exit, Failure> {
    match &args.data_dir {
        Some(dir) => offline::run(context, args, dir),
        None => ask(context, args),
    }
}

/// Starts the verification on the node and polls its progress.
fn ask(context: &Context, args: &VerifyArgs) -> Result<Exit, Failure> {
    let client = Arc::new(context.client()?);
    let wanted = VerifyRequest { log: args.log.clone().unwrap_or_default(), resume: args.resume };
    let mut bytes = client.post_json(PATH, &[], &json!(wanted))?;
    let progress = Progress::new(context.style);
    stop_on_interrupt(&client, &progress);
    let mut backoff = POLLS;
    loop {
        let status: VerifyStatus = read_json(&bytes)?;
        if status.verify.state != WalkState::Running {
            progress.clear();
            if context.style.json {
                print_json(&bytes)?;
            }
            let exit = report(context, &status.verify, Some(&status.open))?;
            if matches!(exit, Exit::Ok) && !context.style.json {
                context.style.note(NOT_CHECKED);
            }
            return Ok(exit);
        }
        progress.at(&status.verify);
        std::thread::sleep(backoff.fail());
        bytes = client.fetch(PATH, &[])?;
    }
}

/// Stops the verification on the node when the command is interrupted.
fn stop_on_interrupt(client: &Arc<Client>, progress: &Progress) {
    let client = Arc::clone(client);
    let on_interrupt = progress.interrupt_handler();
    interrupt::watch(move || {
        let _ = client.delete(PATH, &[]);
        on_interrupt();
    });
}

/// Prints the result. `open` is the damage that has not been repaired in the meantime.
pub(super) fn report(context: &Context, walk: &WalkStatus, open: Option<&[DamageStatus]>) -> Result<Exit, Failure> {
    match walk.state {
        WalkState::Done => {}
        WalkState::Stopped => {
            context.style.note("verification was stopped; continue with --resume");
            return Ok(Exit::Interrupted);
        }
        _ => return Err(Failure::new(Exit::No, format!("verification did not finish: {}", walk.error))),
    }
    if !context.style.json {
        print(walk)?;
    }
    for damage in &walk.damages {
        let healed = open.is_some_and(|open| !open.iter().any(|other| same(other, damage)));
        let what = format!("damaged: {}{}", place(damage), if healed { "; healed meanwhile" } else { "" });
        print_stderr(&context.style.paint_error(Paint::Red, &what));
    }
    if walk.damaged == 0 {
        for other in open.unwrap_or_default() {
            let what = format!("warning: not repaired yet, {}: {}; see `vigil doctor`", other.part, other.why);
            print_stderr(&context.style.paint_error(Paint::Yellow, &what));
        }
    }
    let shown = walk.damages.len() as u64;
    if walk.damaged > shown {
        print_stderr(&format!("… and {} more", count_text(walk.damaged - shown)));
    }
    Ok(if walk.damaged == 0 { Exit::Ok } else { Exit::Integrity })
}

fn same(a: &DamageStatus, b: &DamageStatus) -> bool {
    (&a.log, a.seq, &a.part) == (&b.log, b.seq, &b.part)
}

fn place(damage: &DamageStatus) -> String {
    let log = if damage.log.is_empty() { "an unknown log".to_owned() } else { format!("log {}", damage.log) };
    format!("{} of {log} at seq {}: {}", damage.part, damage.seq, damage.why)
}

fn print(walk: &WalkStatus) -> Result<(), Failure> {
    let mut out = stdout();
    let blocks = count_text(walk.blocks);
    let bytes = size_round(walk.bytes);
    let events = events_text(walk.events);
    let absent = match walk.absent {
        0 => String::new(),
        absent => format!("; {} bodies are not held here", count_text(absent)),
    };
    writeln!(out, "{events} in {blocks} blocks ({bytes}) are what was signed{absent}")?;
    match walk.damaged {
        0 => {}
        1 => writeln!(out, "1 place is damaged")?,
        damaged => writeln!(out, "{} places are damaged", count_text(damaged))?,
    }
    Ok(out.flush()?)
}
