//! `vigil oncall import`.

use std::path::PathBuf;

use clap::Args;
use vigil_backend::schedules::{ScheduleImportRequest, ScheduleImported};
use vigil_client::{Exit, Failure};

use super::inspect::print_statuses;
use super::{print_warnings, schedule_path};
use crate::Context;
use crate::commands::documents::{print_text, read, report};

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    /// Id of the new schedule
    schedule: String,
    /// A schedule in YAML, iCalendar files, or responses of PagerDuty's or Grafana OnCall's API; - reads stdin
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Zone of the schedule and of times that have none, such as Europe/Berlin
    #[arg(long)]
    zone: Option<String>,
    /// Name or id of the schedule, if the files have several
    #[arg(long, value_name = "NAME")]
    select: Option<String>,
    /// Give a person of the files another name; can be repeated
    #[arg(long, value_name = "OLD=NEW", value_parser = renaming)]
    person: Vec<(String, String)>,
    /// Replace the schedule if it exists, and keep the overrides that were added to it
    #[arg(long)]
    replace: bool,
    /// Print the schedule as YAML instead of saving it
    #[arg(long)]
    dry_run: bool,
}

fn renaming(text: &str) -> Result<(String, String), &'static str> {
    let (old, new) = text.rsplit_once('=').ok_or("expected OLD=NEW, such as 'Ana Lima=ana'")?;
    Ok((old.to_owned(), new.to_owned()))
}

pub(super) fn read_files(files: &[PathBuf]) -> Result<Vec<String>, Failure> {
    files.iter().map(|file| read(file)).collect()
}

pub(super) fn run(context: &Context, args: ImportArgs) -> Result<Exit, Failure> {
    let ImportArgs { schedule, files, zone, select, person, replace, dry_run } = args;
    let people = person.into_iter().collect();
    let request = ScheduleImportRequest { files: read_files(&files)?, zone, select, people, replace, dry_run };
    let response = context.client()?.post_json(&format!("{}/import", schedule_path(&schedule)), &[], &request)?;
    report(context, &response, |imported: ScheduleImported| {
        if dry_run {
            print_text(&imported.text)?;
        } else {
            print_statuses(context, &[imported.schedule])?;
        }
        print_warnings(&imported.warnings);
        Ok(())
    })
}
