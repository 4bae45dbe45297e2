//! `vigil subscriptions`: lists and deletes the subscriptions of a node.

use std::time::Duration;

use clap::{Args, Subcommand};
use vigil_backend::subscriptions::{Subscription, SubscriptionList};
use vigil_client::{Exit, Failure, segment};
use vigil_model::units::count_text;

use super::documents::{print_text, report};
use crate::Context;
use crate::args::template;
use crate::output::relative_time::span;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_stderr};

/// Arguments of `vigil subscriptions`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil subscriptions\n  vigil subscriptions delete errors\n",
    after_help = "Each node has its own subscriptions. `vigil subscribe` creates and reads one.",
    help_template = template()
)]
pub(crate) struct SubscriptionsArgs {
    #[command(subcommand)]
    command: Option<SubscriptionsCommand>,
}

#[derive(Debug, Subcommand)]
enum SubscriptionsCommand {
    /// List the subscriptions with their readers and lag (the default)
    List,
    /// Delete a subscription and its position, which ends its readers
    Delete {
        /// Name of the subscription
        name: String,
    },
}

/// Runs `vigil subscriptions`.
pub(crate) fn run(context: &Context, args: SubscriptionsArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    match args.command.unwrap_or(SubscriptionsCommand::List) {
        SubscriptionsCommand::List => {
            report(context, &client.fetch("/v1/subscriptions", &[])?, |list| overview(context, &list))
        }
        SubscriptionsCommand::Delete { name } => {
            let answer = client.delete(&format!("/v1/subscriptions/{}", segment(&name)), &[])?;
            report(context, &answer, |it: Subscription| print_text(&format!("deleted the subscription {}\n", it.name)))
        }
    }
}

fn overview(context: &Context, list: &SubscriptionList) -> Result<(), Failure> {
    if list.subscriptions.is_empty() {
        context.style.note(&format!("{} has no subscriptions; create one: vigil subscribe NAME", one_line(&list.node)));
        return Ok(());
    }
    let mut table = Table::new(["NAME", "CLASS", "READERS", "ACKNOWLEDGED", "LAG", "GAPS", "QUERY"]);
    for it in &list.subscriptions {
        let lag = if it.lag_blocks == 0 { "none".to_owned() } else { span(Duration::from_secs(it.lag_seconds)) };
        table.push(vec![
            Cell::text(&it.name).paint(Paint::Cyan),
            Cell::text(&it.class),
            Cell::number(&count_text(it.readers)),
            Cell::number(&count_text(it.acknowledged)),
            Cell::number(&lag),
            Cell::number(&count_text(it.gaps)),
            Cell::text(&it.query),
        ]);
    }
    table.print(&context.style)?;
    for Subscription { name, problem, .. } in &list.subscriptions {
        if let Some(problem) = problem {
            print_stderr(&one_line(&format!("{name}: {problem}")));
        }
    }
    Ok(())
}
