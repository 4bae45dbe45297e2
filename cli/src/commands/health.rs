//! `vigil health`: asks a node whether it is ready, for container health checks and rolling upgrades.

use std::io::Write;
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use vigil_client::{Client, Credentials, Exit, Failure};
use vigil_model::units::parse_duration;
use vigil_settings::{Layers, http_address};

use crate::Context;
use crate::args::{ConfigFlag, template};
use crate::output::stdout;

/// Pause between attempts with `--wait`.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// Time for the last attempt with `--wait`, however little of the wait is left.
const ATTEMPT_TIME_MIN: Duration = Duration::from_secs(1);

/// Arguments of `vigil health`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil health\n  vigil health --wait 2m\n  vigil health --for query --url https://node:8080\n",
    after_help = "Needs no token. Without --url, it asks the node that the settings of this machine describe.\n\
        Exits with 0 if the node is ready, 1 if it is not, and 4 if it does not answer.",
    help_template = template()
)]
pub(crate) struct HealthArgs {
    /// Keep asking for this long, until the node is ready
    #[arg(long, value_parser = parse_duration, value_name = "DURATION")]
    wait: Option<Duration>,
    /// Require only that the node accepts events, or only that it answers queries
    #[arg(long = "for", value_parser = ["ingest", "query"], value_name = "PURPOSE")]
    purpose: Option<String>,
    #[command(flatten)]
    config: ConfigFlag,
}

/// Prints `ready`, or fails with the reason why the node is not.
pub(crate) fn run(context: &Context, args: HealthArgs) -> Result<Exit, Failure> {
    let global = &context.global;
    let configured = || http_address(&Layers::of_process(args.config.config.clone(), Vec::new())).to_string();
    let url = global.named_url().unwrap_or_else(configured);
    let client = Client::new(&url, global.timeout, &Credentials { token: None, trust: global.trust() })?;
    let query: Vec<(&str, String)> = args.purpose.into_iter().map(|purpose| ("for", purpose)).collect();
    let outcome = match args.wait {
        Some(wait) => wait_until_ready(&client, &query, wait, global.timeout),
        None => ask(&client, &query),
    };
    let mut out = stdout();
    if context.style.json {
        let reason = outcome.as_ref().err().map(|failure| &failure.message);
        writeln!(out, "{}", json!({"ready": outcome.is_ok(), "url": client.base(), "reason": reason}))?;
    } else if outcome.is_ok() && !context.style.quiet {
        writeln!(out, "ready")?;
    }
    // A closed stdout must not turn the verdict into a success.
    let flushed = out.flush();
    outcome?;
    flushed?;
    Ok(Exit::Ok)
}

fn wait_until_ready(
    client: &Client,
    query: &[(&str, String)],
    wait: Duration,
    timeout: Duration,
) -> Result<(), Failure> {
    let begun = Instant::now();
    loop {
        let time_left = wait.saturating_sub(begun.elapsed()).max(ATTEMPT_TIME_MIN);
        let outcome = ask(&client.clone().with_timeout(timeout.min(time_left)), query);
        if outcome.is_ok() || begun.elapsed() >= wait {
            return outcome;
        }
        std::thread::sleep(RETRY_PAUSE);
    }
}

fn ask(client: &Client, query: &[(&str, String)]) -> Result<(), Failure> {
    let reply =
        client.get("/readyz", query).map_err(|why| Failure { exit: Exit::Unreachable, ..client.failure(&why) })?;
    match reply.status {
        200 if reply.body.trim_ascii() == b"ready" => Ok(()),
        200 => Err(Failure::new(Exit::Unreachable, format!("what answers at {} is not a node", client.base()))),
        _ => Err(Failure { exit: Exit::No, ..reply.refused() }),
    }
}
