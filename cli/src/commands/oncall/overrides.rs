//! `vigil oncall override`, `swap` and `cancel`.

use clap::Args;
use vigil_backend::schedules::{OverrideRequest, OverridesChanged, ScheduleOverride, SwapRequest};
use vigil_client::{Exit, Failure, segment};

use super::{local_time, print_warnings, schedule_path};
use crate::Context;
use crate::commands::documents::report;
use crate::output::table::{Cell, Table};

#[derive(Debug, Args)]
pub(super) struct OverrideArgs {
    /// Id of the schedule
    schedule: String,
    /// Who is on call; without one, --replaces takes somebody off
    #[arg(required_unless_present = "replaces")]
    person: Option<String>,
    /// Start of the override [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    from: Option<String>,
    /// Its end, or its length such as +8h
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    to: String,
    /// Join those on call instead of replacing them
    #[arg(long, conflicts_with = "replaces")]
    add: bool,
    /// Replace only this person, and only while they are on call
    #[arg(long, value_name = "PERSON")]
    replaces: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct SwapArgs {
    /// Id of the schedule
    schedule: String,
    /// The first person
    person: String,
    /// The second person
    other: String,
    /// Swap the first person's shift at or after this time [default: now]
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    /// Likewise for the second person
    #[arg(long, value_name = "TIME")]
    other_at: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct CancelArgs {
    /// Id of the schedule
    schedule: String,
    /// Ids of the overrides, as `shifts` lists them; a swap has two
    #[arg(required = true)]
    overrides: Vec<String>,
}

pub(super) fn add(context: &Context, args: OverrideArgs) -> Result<Exit, Failure> {
    let OverrideArgs { schedule, person, from, to, add, replaces } = args;
    let path = format!("{}/overrides", schedule_path(&schedule));
    report_added(
        context,
        &context.client()?.post_json(&path, &[], &OverrideRequest { person, from, to, add, replaces })?,
    )
}

pub(super) fn swap(context: &Context, args: SwapArgs) -> Result<Exit, Failure> {
    let SwapArgs { schedule, person, other, at, other_at } = args;
    let path = format!("{}/swaps", schedule_path(&schedule));
    report_added(context, &context.client()?.post_json(&path, &[], &SwapRequest { person, at, other, other_at })?)
}

pub(super) fn cancel(context: &Context, args: CancelArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    for id in &args.overrides {
        let response = client.delete(&format!("{}/overrides/{}", schedule_path(&args.schedule), segment(id)), &[])?;
        report(context, &response, |changed: OverridesChanged| {
            context.style.note(&format!("the override `{id}` is removed"));
            print_warnings(&changed.warnings);
            Ok(())
        })?;
    }
    Ok(Exit::Ok)
}

fn report_added(context: &Context, response: &[u8]) -> Result<Exit, Failure> {
    report(context, response, |changed: OverridesChanged| {
        print(context, &changed.overrides, &changed.zone)?;
        print_warnings(&changed.warnings);
        Ok(())
    })
}

pub(super) fn print(context: &Context, overrides: &[ScheduleOverride], zone: &str) -> Result<(), Failure> {
    let mut table = Table::new(["OVERRIDE", "FROM", "TO", "CHANGE"]);
    for exception in overrides {
        let change = match (&exception.person, &exception.replaces) {
            (Some(person), Some(replaced)) => format!("{person} stands in for {replaced}"),
            (Some(person), None) if exception.add => format!("{person} joins"),
            (Some(person), None) => format!("{person} takes over"),
            (None, Some(replaced)) => format!("{replaced} is off"),
            (None, None) => "everybody is off".to_owned(),
        };
        let cells = [&*exception.id, &local_time(&exception.from, zone), &local_time(&exception.to, zone), &change];
        table.push(cells.map(Cell::text).into());
    }
    table.print(&context.style)
}
