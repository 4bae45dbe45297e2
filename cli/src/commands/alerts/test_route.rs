//! `vigil alerts test-route`: shows who would be notified, and optionally sends a test notification.

use std::collections::BTreeSet;

use clap::Args;
use vigil_backend::{DeliveryStatus, DestinationStatus};
use vigil_client::{Exit, Failure, read_list};

use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json};

/// Arguments of `vigil alerts test-route`.
#[derive(Debug, Args)]
#[command(
    before_help = "Exit codes: 0 a receiver would be notified now, 1 none would, or --send failed for a channel.\n\n\
        Examples:\n  vigil alerts test-route severity=critical host=web1\n  vigil alerts test-route rule=ssh-brute-force --send\n",
    help_template = template()
)]
pub(super) struct RouteArgs {
    /// Labels of the hypothetical incident
    #[arg(required_unless_present = "receiver", value_name = "LABEL=VALUE")]
    labels: Vec<String>,
    /// Send a test notification and show each channel's result
    #[arg(long)]
    send: bool,
    /// Send the test to this receiver, whatever the routes say
    #[arg(long, value_name = "NAME", requires = "send")]
    receiver: Option<String>,
}

/// Fetches and prints the destinations, or sends the test.
pub(super) fn run(context: &Context, args: &RouteArgs) -> Result<Exit, Failure> {
    let mut query: Vec<_> = args.labels.iter().map(|label| ("label", label.clone())).collect();
    if args.send {
        query.extend(args.receiver.clone().map(|name| ("receiver", name)));
        return send(context, &query);
    }
    let bytes = context.client()?.fetch("/v1/receivers/test", &query)?;
    let destinations: Vec<DestinationStatus> = read_list(&bytes, "destinations")?;
    let would_notify =
        destinations.iter().any(|destination| target(destination).is_some() && destination.muted_by.is_none());
    if context.style.json {
        print_json(&bytes)?;
    } else {
        table(&destinations).print(&context.style)?;
        let mutes = destinations.iter().flat_map(|destination| &destination.mutes);
        let lines =
            mutes.map(|it| format!("muted by {} ({}): {}", it.kind.as_str().replace('_', " "), it.name, it.covers));
        BTreeSet::from_iter(lines).iter().for_each(|line| context.style.note(&one_line(line)));
    }
    Ok(if would_notify { Exit::Ok } else { Exit::No })
}

fn send(context: &Context, query: &[(&str, String)]) -> Result<Exit, Failure> {
    let bytes = context.client()?.post_json("/v1/receivers/test", query, &serde_json::json!({}))?;
    report_deliveries(context, &bytes)
}

/// Prints the outcome of a test notification on each channel.
pub(crate) fn report_deliveries(context: &Context, bytes: &[u8]) -> Result<Exit, Failure> {
    let deliveries: Vec<DeliveryStatus> = read_list(bytes, "deliveries")?;
    if context.style.json {
        print_json(bytes)?;
    } else if deliveries.is_empty() {
        context.style.note("nothing was sent: no receiver would be notified now; run it without --send to see why");
    } else {
        let mut table = Table::new(["CHANNEL", "RESULT"]);
        for delivery in &deliveries {
            let result = match &delivery.error {
                None if delivery.unconfirmed => Cell::text("accepted; see whether it has arrived").paint(Paint::Yellow),
                None => Cell::text("delivered").paint(Paint::Green),
                Some(why) => Cell::text(&format!("failed: {why}")).paint(Paint::Red),
            };
            table.push(vec![Cell::text(&delivery.channel).paint(Paint::Bold), result]);
        }
        table.print(&context.style.uncut())?;
    }
    let delivered = !deliveries.is_empty() && deliveries.iter().all(|delivery| delivery.error.is_none());
    Ok(if delivered { Exit::Ok } else { Exit::No })
}

/// Builds a table with one row per matching route.
pub(super) fn table(destinations: &[DestinationStatus]) -> Table {
    let mut table = Table::new(["RECEIVER", "NOW", "ROUTE"]);
    for destination in destinations {
        let (now, paint) = match (target(destination), &destination.muted_by) {
            (None, _) => ("no receiver".to_owned(), Paint::Yellow),
            (_, Some(times)) => (format!("quiet: {times}"), Paint::Yellow),
            _ => ("notified".to_owned(), Paint::Green),
        };
        let route =
            if destination.route.is_empty() { "every incident".to_owned() } else { destination.route.join(" ") };
        table.push(vec![
            Cell::text(target(destination).as_deref().unwrap_or("-")).paint(Paint::Bold),
            Cell::text(&now).paint(paint),
            Cell::text(&route),
        ]);
    }
    table
}

/// Names the receiver and the policy of a route.
fn target(destination: &DestinationStatus) -> Option<String> {
    match (&destination.receiver, &destination.policy) {
        (Some(receiver), Some(policy)) => Some(format!("{receiver}, policy {policy}")),
        (None, Some(policy)) => Some(format!("policy {policy}")),
        (receiver, None) => receiver.clone(),
    }
}
