//! `vigil oncall drill`: sends a marked incident through the real routes, and reports who was reached.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use vigil_backend::{DrillContact, DrillStatus};
use vigil_client::{Client, Exit, Failure, read_json};

use crate::Context;
use crate::args::template;
use crate::commands::alerts::{front, me};
use crate::output::table::{Cell, Table};
use crate::output::{one_line, print_json};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Arguments of `vigil oncall drill`.
#[derive(Debug, Args)]
#[command(
    before_help = "Exit codes: 0 passed, 1 a page has failed, or nothing proves that pages arrive.\n\n\
        Examples:\n  vigil oncall drill\n  vigil oncall drill severity=critical team=payments --for 30m\n",
    help_template = template()
)]
pub(super) struct DrillArgs {
    /// Labels of the incident [default: severity=high]
    #[arg(value_name = "LABEL=VALUE")]
    labels: Vec<String>,
    /// How long it escalates if nobody acknowledges it
    #[arg(long = "for", default_value = "15m", value_name = "DURATION")]
    duration: String,
}

pub(super) fn run(context: &Context, args: DrillArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let mut query: Vec<_> = args.labels.into_iter().map(|label| ("label", label)).collect();
    query.push(("for", args.duration.clone()));
    let started: DrillStatus = read_json(&client.post_json("/v1/oncall/drills", &query, &json!({}))?)?;
    let id = front(&started.incident).to_owned();
    context.style.note(&format!("drill {id} runs until somebody acknowledges it, for {} at most", args.duration));

    let drill = follow(context, &client, started)?;
    if context.style.json {
        print_json(json!(drill).to_string().as_bytes())?;
    } else if !drill.contacts.is_empty() {
        let mut table = Table::new(["AFTER", "WHO", "RESULT"]);
        for DrillContact { name, result, seconds } in &drill.contacts {
            table.push(vec![Cell::number(&format!("{seconds} s")), Cell::text(name), Cell::text(result)]);
        }
        table.print(&context.style)?;
    }
    let resolution = json!({ "decision": "resolve", "note": "the drill is over", "by": me() });
    client.post_json(&format!("/v1/incidents/{}", drill.incident), &[], &resolution)?;
    if drill.passed {
        return Ok(Exit::Ok);
    }
    context.style.note(&format!("the drill has failed; see: vigil alerts why {id}"));
    Ok(Exit::No)
}

/// Waits for the end of the drill, and meanwhile names whom it pages.
fn follow(context: &Context, client: &Client, mut drill: DrillStatus) -> Result<DrillStatus, Failure> {
    while drill.running {
        std::thread::sleep(POLL_INTERVAL);
        let next: DrillStatus = client.fetch_json(&format!("/v1/oncall/drills/{}", drill.incident), &[])?;
        let is_new = |contact: &&DrillContact| next.running && drill.contacts.iter().all(|it| it.name != contact.name);
        for contact in next.contacts.iter().filter(is_new) {
            context.style.note(&one_line(&format!("paging {}", contact.name)));
        }
        drill = next;
    }
    Ok(drill)
}
