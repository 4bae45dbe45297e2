//! `vigil oncall who` and `shifts`, from a node or from files.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use serde_json::json;
use vigil_backend::schedules::{ScheduleList, ScheduleShifts, ScheduleStatus};
use vigil_client::{Exit, Failure};
use vigil_documents::kinds::schedules::from_files;
use vigil_model::zone::Zone;
use vigil_oncall::Schedule;
use vigil_oncall::import::Options;

use super::import::read_files;
use super::{local_time, overrides, print_warnings, schedule_path, usage};
use crate::Context;
use crate::commands::documents::{print_text, report};
use crate::output::Paint;
use crate::output::relative_time::now;
use crate::output::table::{Cell, Table};

/// Where a schedule is.
#[derive(Debug, Default, Args)]
struct Source {
    /// Id of the schedule
    #[arg(conflicts_with_all = ["file", "zone", "select"])]
    schedule: Option<String>,
    /// Read any file that `import` takes, without a node; repeat it for an export in several files
    #[arg(long, value_name = "FILE")]
    file: Vec<PathBuf>,
    /// Zone of the file's times that have none, such as Europe/Berlin
    #[arg(long, requires = "file")]
    zone: Option<String>,
    /// Name or id of the schedule, if the files have several
    #[arg(long, value_name = "NAME", requires = "file")]
    select: Option<String>,
}

#[derive(Debug, Default, Args)]
pub(super) struct WhoArgs {
    #[command(flatten)]
    source: Source,
    /// The time to ask about [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    at: Option<String>,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("which").args(["schedule", "file"]).required(true))]
pub(super) struct ShiftsArgs {
    #[command(flatten)]
    source: Source,
    /// Start of the range [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    from: Option<String>,
    /// End of the range, or its length [default: +14d]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    to: Option<String>,
}

impl Source {
    fn read(&self) -> Result<Schedule, Failure> {
        let zone = self.zone.as_deref().map(Zone::named).transpose().map_err(usage)?;
        let options = Options { zone, select: self.select.clone(), ..Options::default() };
        let imported = from_files(&read_files(&self.file)?, &options).map_err(usage)?;
        print_warnings(&imported.warnings);
        Ok(imported.schedule)
    }
}

pub(super) fn who(context: &Context, WhoArgs { source, at }: WhoArgs) -> Result<Exit, Failure> {
    let at = at.unwrap_or_else(|| "now".to_owned());
    let (on_call, statuses) = if let Some(file) = source.file.first() {
        let schedule = source.read()?;
        let at = schedule.local().parse_near(&at, now()).map_err(usage)?;
        let status = ScheduleStatus::of(&file.display().to_string(), &schedule, at);
        (status.on_call.clone(), vec![status])
    } else if let Some(id) = &source.schedule {
        let status: ScheduleStatus = context.client()?.fetch_json(&schedule_path(id), &[("at", at)])?;
        (status.on_call.clone(), vec![status])
    } else {
        let list: ScheduleList = context.client()?.fetch_json("/v1/oncall/schedules", &[("at", at)])?;
        (list.on_call, list.schedules)
    };
    if context.style.json {
        print_text(&format!("{}\n", json!({ "on_call": on_call })))?;
    } else if statuses.is_empty() {
        context.style.note("no schedules; create one with: vigil oncall import ID FILE");
    } else {
        print_statuses(context, &statuses)?;
    }
    print_warnings(&statuses.iter().flat_map(|it| [problem(it), uncovered(it)]).flatten().collect::<Vec<_>>());
    Ok(if statuses.iter().any(|status| status.error.is_some()) { Exit::Partial } else { Exit::Ok })
}

/// Returns why the answers of a schedule may not be what its authors meant.
pub(in crate::commands) fn problem(status: &ScheduleStatus) -> Option<String> {
    let ScheduleStatus { id, error, conflicts, .. } = status;
    match error {
        Some(error) => Some(format!("`{id}` cannot be used: {error}")),
        None if conflicts.is_empty() => None,
        None => Some(format!("`{id}` has a conflict in {}; the newest edit counts", conflicts.join(", "))),
    }
}

/// Returns why a page would not arrive although somebody is on call.
pub(in crate::commands) fn uncovered(status: &ScheduleStatus) -> Option<String> {
    let ScheduleStatus { id, unreachable, .. } = status;
    (!unreachable.is_empty()).then(|| format!("`{id}` is not covered: {}", unreachable.join("; ")))
}

pub(super) fn print_statuses(context: &Context, statuses: &[ScheduleStatus]) -> Result<(), Failure> {
    let mut table = Table::new(["SCHEDULE", "ON CALL", "UNTIL", "NEXT", "GAP"]);
    for ScheduleStatus { id, zone, on_call, next, gap, .. } in statuses {
        let [until, gap] =
            [next, gap].map(|shift| shift.as_ref().map(|it| local_time(&it.from, zone)).unwrap_or_default());
        let next = next.as_ref().map_or_else(|| Cell::text(""), |shift| people(&shift.on_call));
        table.push(vec![
            Cell::text(id),
            people(on_call),
            Cell::text(&until),
            next,
            Cell::text(&gap).paint(Paint::Yellow),
        ]);
    }
    table.print(&context.style)
}

pub(super) fn shifts(context: &Context, ShiftsArgs { source, from, to }: ShiftsArgs) -> Result<Exit, Failure> {
    let response = if let Some(id) = &source.schedule {
        let given = [("from", from), ("to", to)].into_iter().filter_map(|(name, time)| Some((name, time?)));
        context.client()?.fetch(&format!("{}/shifts", schedule_path(id)), &given.collect::<Vec<_>>())?
    } else {
        let shifts = ScheduleShifts::between(&source.read()?, from.as_deref(), to.as_deref(), now()).map_err(usage)?;
        json!(shifts).to_string().into_bytes()
    };
    report(context, &response, |ScheduleShifts { zone, shifts, overrides, .. }| {
        let mut table = Table::new(["FROM", "TO", "ON CALL"]);
        for shift in &shifts {
            let [from, to] = [&shift.from, &shift.to].map(|time| Cell::text(&local_time(time, &zone)));
            table.push(vec![from, to, people(&shift.on_call)]);
        }
        table.print(&context.style)?;
        if !overrides.is_empty() {
            print_text("\n")?;
            overrides::print(context, &overrides, &zone)?;
        }
        Ok(())
    })
}

fn people(names: &[String]) -> Cell {
    if names.is_empty() { Cell::text("(nobody)").paint(Paint::Red) } else { Cell::text(&names.join(", ")) }
}
