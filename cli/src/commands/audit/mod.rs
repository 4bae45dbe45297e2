//! `vigil audit`: the log as evidence. Each subcommand has its own file.

mod check;
mod checkpoint;
mod checkpoint_file;
mod checkpoints;
pub(super) mod offline;
mod parallel;
mod progress;
mod prove;
mod resume;
mod secrets;
mod verify;

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure};

use crate::Context;
use crate::args::template;

/// Arguments of `vigil audit`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil audit verify                             check all data against its signatures\n  \
        vigil audit prove EVENT-ID -o event.proof      write the proof of one event for a third party\n  \
        vigil audit check event.proof                  check a proof; needs no node\n  \
        vigil audit checkpoint                         write a checkpoint of the node's logs now\n  \
        vigil audit secrets                            find token secrets in events\n  \
        vigil audit checkpoints --export today.json    store it elsewhere to detect truncation or rewriting\n",
    help_template = template()
)]
pub(crate) struct AuditArgs {
    #[command(subcommand)]
    action: AuditCommand,
}

#[derive(Debug, Subcommand)]
enum AuditCommand {
    /// Verify all retained data against its signatures
    Verify(verify::VerifyArgs),
    /// Write the proof of one event
    Prove(prove::ProveArgs),
    /// Check a proof offline; exits with 7 if it is invalid
    Check(check::CheckArgs),
    /// Write a checkpoint of the node's logs now, for its peers to witness
    Checkpoint,
    /// List the checkpoints of all nodes and their witnesses
    Checkpoints(checkpoints::CheckpointsArgs),
    /// Find events that contain token secrets, and erase them
    Secrets(secrets::SecretsArgs),
}

/// Runs `vigil audit`.
pub(crate) fn run(context: &Context, args: AuditArgs) -> Result<Exit, Failure> {
    match args.action {
        AuditCommand::Verify(args) => verify::run(context, &args),
        AuditCommand::Prove(args) => prove::run(context, &args),
        AuditCommand::Check(args) => check::run(context, &args),
        AuditCommand::Checkpoint => checkpoint::run(context),
        AuditCommand::Checkpoints(args) => checkpoints::run(context, &args),
        AuditCommand::Secrets(args) => secrets::run(context, &args),
    }
}
