//! `vigil scrub`: tries the scrubbing rules on texts, or on the events that a node has stored.

mod rules;
mod scan;
mod test;

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure};

use crate::Context;
use crate::args::template;

/// Arguments of `vigil scrub`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil scrub test 'login with password=hunter2 from 10.0.0.1'\n  \
        vigil scrub test --strict < mail.log\n  \
        vigil scrub test --events --source shop < events.ndjson\n  \
        vigil scrub scan --since 7d\n",
    help_template = template()
)]
pub(crate) struct ScrubArgs {
    #[command(subcommand)]
    action: ScrubCommand,
}

#[derive(Debug, Subcommand)]
enum ScrubCommand {
    /// Show which rule masks what in a text; nothing is sent
    Test(test::TestArgs),
    /// Find secrets in stored events using the current rules, and offer to erase those events
    Scan(scan::ScanArgs),
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: ScrubArgs) -> Result<Exit, Failure> {
    match args.action {
        ScrubCommand::Test(args) => test::run(context, &args),
        ScrubCommand::Scan(args) => scan::run(context, args),
    }
}
