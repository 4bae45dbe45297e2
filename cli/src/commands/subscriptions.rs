//! `vigil subscriptions`: lists, moves and deletes subscriptions.

use std::time::Duration;

use clap::{Args, Subcommand};
use vigil_backend::subscriptions::{SeekRequest, Subscription, SubscriptionList};
use vigil_client::{Exit, Failure, segment};
use vigil_model::units::{count_text, events_text};

use super::documents::{print_text, report};
use crate::Context;
use crate::args::template;
use crate::output::relative_time::span;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_stderr};

/// Arguments of `vigil subscriptions`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil subscriptions\n  vigil subscriptions seek errors 2h\n  vigil subscriptions delete errors\n",
    after_help = "`vigil subscribe` creates and reads a subscription.",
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
    /// Move a subscription back to deliver events again, or forward to skip them
    Seek {
        /// Name of the subscription
        name: String,
        /// start, now, a time such as 2h or 2026-01-31T12:00:00Z, or set-aside for the events that were set aside
        to: String,
    },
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
        SubscriptionsCommand::Seek { name, to } => {
            let path = format!("/v1/subscriptions/{}/seek", segment(&name));
            let answer = client.post_json(&path, &[], &SeekRequest { to })?;
            report(context, &answer, |it: Subscription| {
                print_text(&format!("moved the subscription {}; its lag is {}\n", it.name, lag_text(&it)))
            })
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
        table.push(vec![
            Cell::text(&it.name).paint(Paint::Cyan),
            Cell::text(&it.class),
            Cell::number(&count_text(it.readers)),
            Cell::number(&count_text(it.acknowledged)),
            Cell::number(&lag_text(it)),
            Cell::number(&count_text(it.gaps)),
            Cell::text(&it.query),
        ]);
    }
    table.print(&context.style)?;
    for subscription in &list.subscriptions {
        for problem in subscription.problem.iter().chain(&set_aside_text(subscription)) {
            print_stderr(&one_line(&format!("{}: {problem}", subscription.name)));
        }
    }
    Ok(())
}

fn lag_text(subscription: &Subscription) -> String {
    if subscription.lag_blocks == 0 { "none".to_owned() } else { span(Duration::from_secs(subscription.lag_seconds)) }
}

/// Describes the events that were set aside; `None` if there are none.
pub(super) fn set_aside_text(subscription: &Subscription) -> Option<String> {
    let first = subscription.set_aside.first()?;
    let events = events_text(subscription.set_aside.len() as u64);
    Some(format!("set aside {events} that its readers kept failing on, such as {first}"))
}
