//! `vigil privacy hold`: places, lists and releases legal holds.

use clap::{Args, Subcommand};
use vigil_backend::{HoldRequest, HoldStatus};
use vigil_client::{Client, Exit, Failure, read_json, read_list, segment};
use vigil_model::{Class, Timestamp};

use crate::Context;
use crate::args::value_error::ValueError;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Arguments of `vigil privacy hold`.
#[derive(Debug, Args)]
pub(crate) struct HoldArgs {
    #[command(subcommand)]
    action: HoldCommand,
}

#[derive(Debug, Subcommand)]
enum HoldCommand {
    /// Keep matching events on every node until the hold is released
    Place(PlaceArgs),
    /// List all holds, including released ones
    List,
    /// Release a hold permanently, so that retention rules apply to its events again
    Release {
        /// Name or id of the hold
        hold: String,
    },
}

#[derive(Debug, Args)]
struct PlaceArgs {
    /// Name of the hold
    name: String,
    /// Events from this time on, RFC 3339 [default: all]
    #[arg(long, value_name = "TIME", value_parser = time)]
    from: Option<String>,
    /// Events before this time, RFC 3339 [default: all]
    #[arg(long, value_name = "TIME", value_parser = time)]
    to: Option<String>,
    /// Filter that selects the events [default: all]
    #[arg(long = "where", default_value = "", hide_default_value = true, value_name = "VQL")]
    filter: String,
    /// Only these classes: logs, metrics, traces, audit, findings [default: all]
    #[arg(long = "class", value_delimiter = ',', value_parser = class, value_name = "CLASS,…")]
    classes: Option<Vec<Class>>,
    /// Reason, such as a case number or who requested the hold
    #[arg(long, default_value = "", hide_default_value = true)]
    reason: String,
    /// Replicate the filter unencrypted, for members that run an earlier release; it then stays in every log forever
    #[arg(long)]
    clear_text: bool,
}

fn class(text: &str) -> Result<Class, ValueError> {
    let known = "logs, metrics, traces, audit, findings".to_owned();
    text.parse().map_err(|_| ValueError::UnknownClass { text: text.to_owned(), known })
}

fn time(text: &str) -> Result<String, ValueError> {
    let time: Result<Timestamp, _> = text.parse();
    time.map(|time| time.to_string()).map_err(|_| ValueError::InvalidTime(text.to_owned()))
}

/// Runs the subcommand.
pub(super) fn run(context: &Context, args: HoldArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    match args.action {
        HoldCommand::Place(args) => place(context, &client, args),
        HoldCommand::List => list(context, &client),
        HoldCommand::Release { hold } => release(context, &client, &hold),
    }
}

fn place(context: &Context, client: &Client, args: PlaceArgs) -> Result<Exit, Failure> {
    let request = HoldRequest {
        name: args.name,
        from: args.from,
        to: args.to,
        classes: args.classes.map(|classes| classes.iter().map(Class::to_string).collect()),
        filter: args.filter,
        reason: args.reason,
        clear_text: args.clear_text,
    };
    let bytes = client.post_json("/v1/privacy/holds", &[], &request)?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let hold: HoldStatus = read_json(&bytes)?;
    context.style.note(&format!(
        "`{}` ({}) applies here now, and on other nodes once it replicates; events that already expired stay deleted",
        hold.name, hold.id
    ));
    if !hold.filter.is_empty() && !hold.clear_text {
        context.style.note(
            "its filter is encrypted, and erased at the release; a member that is too old to read it keeps everything",
        );
    }
    warn_of_clear_text(context, [&hold]);
    crate::commands::match_count::note(context, &request.filter, request.classes.as_deref());
    Ok(Exit::Ok)
}

fn warn_of_clear_text<'h>(context: &Context, holds: impl IntoIterator<Item = &'h HoldStatus>) {
    for hold in holds.into_iter().filter(|hold| hold.clear_text && !hold.filter.is_empty()) {
        let warning = format!(
            "warning: the filter of `{}` is in the control log of every node in clear text, and stays there after a release",
            hold.name
        );
        context.style.note(&context.style.paint_error(Paint::Yellow, &warning));
    }
}

fn list(context: &Context, client: &Client) -> Result<Exit, Failure> {
    let bytes = client.fetch("/v1/privacy/holds", &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let holds: Vec<HoldStatus> = read_list(&bytes, "holds")?;
    if holds.is_empty() {
        context.style.note("no holds: retention rules delete expired events");
        return Ok(Exit::Ok);
    }
    table(&holds).print(&context.style)?;
    warn_of_clear_text(context, &holds);
    Ok(Exit::Ok)
}

fn table(holds: &[HoldStatus]) -> Table {
    let mut table = Table::new(["NAME", "STATE", "FROM", "TO", "CLASSES", "WHERE", "PLACED", "BY", "REASON", "ID"]);
    let or_all = |text: &Option<String>| text.clone().unwrap_or_else(|| "-".to_owned());
    for hold in holds {
        let (state, paint) = if hold.active { ("holds", Paint::Green) } else { ("released", Paint::Dim) };
        table.push(vec![
            Cell::text(&hold.name).paint(Paint::Bold),
            Cell::text(state).paint(paint),
            Cell::text(&or_all(&hold.from)),
            Cell::text(&or_all(&hold.to)),
            Cell::text(&hold.classes.join(",")),
            Cell::text(if hold.filter.is_empty() { "*" } else { &hold.filter }),
            Cell::text(&hold.placed),
            Cell::text(&hold.by),
            Cell::text(if hold.reason.is_empty() { "-" } else { &hold.reason }),
            Cell::text(&hold.id).paint(Paint::Dim),
        ]);
    }
    table
}

fn release(context: &Context, client: &Client, hold: &str) -> Result<Exit, Failure> {
    let bytes = client.delete(&format!("/v1/privacy/holds/{}", segment(hold)), &[])?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        context
            .style
            .note(&format!("`{hold}` is released for good; expired events are deleted at the next retention run"));
        warn_of_clear_text(context, [&read_json::<HoldStatus>(&bytes)?]);
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::OutputStyle;

    #[test]
    fn holds_are_listed() {
        let hold = HoldStatus {
            id: "aeaq".into(),
            name: "case-7".into(),
            from: Some("2026-01-01T00:00:00Z".into()),
            classes: vec!["logs".into(), "audit".into()],
            filter: "user.name:eve".into(),
            placed: "2026-03-01T12:00:00Z".into(),
            by: "site-a".into(),
            active: true,
            ..HoldStatus::default()
        };
        let released = HoldStatus { active: false, filter: String::new(), reason: "over".into(), ..hold.clone() };
        let text = table(&[hold, released]).render(&OutputStyle::default()).0;
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[1].contains("holds") && lines[1].contains("user.name:eve"), "{text}");
        assert!(lines[2].contains("released") && lines[2].contains("over"), "{text}");
        assert!(time("yesterday").is_err() && class("log").is_err());
    }
}
