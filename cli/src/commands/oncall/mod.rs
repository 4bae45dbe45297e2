//! `vigil oncall`: who is on call, and changes to schedules.

mod check;
mod contacts;
mod drill;
mod feed;
mod import;
mod inspect;
mod overrides;
mod preview;
mod report;

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure, segment};
use vigil_model::zone::Zone;

pub(super) use self::inspect::{problem as schedule_problem, uncovered};
use super::documents::{Collection, DocumentCommand};
use crate::Context;
use crate::args::template;
use crate::output::{one_line, print_stderr};

/// Arguments of `vigil oncall`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil oncall                                     who is on call now\n  \
        vigil oncall who --file rota.ics --at 2027-03-01T09:00\n  \
        vigil oncall import primary rota.ics\n  \
        vigil oncall shifts primary --to +30d\n  \
        vigil oncall override primary cy --to +8h        cy takes over for eight hours\n  \
        vigil oncall swap primary ana bo\n  \
        vigil oncall schedules edit primary\n",
    after_help = "A TIME is now, a distance such as +8h, or a date and time. Without an offset, it is in the zone of the \
        schedule.",
    help_template = template()
)]
pub(crate) struct OncallArgs {
    #[command(subcommand)]
    command: Option<OncallCommand>,
}

#[derive(Debug, Subcommand)]
enum OncallCommand {
    /// Show who is on call
    Who(inspect::WhoArgs),
    /// List the shifts, gaps and overrides of a schedule
    Shifts(inspect::ShiftsArgs),
    /// Put somebody on call for a while
    Override(overrides::OverrideArgs),
    /// Let two people each take one shift of the other
    Swap(overrides::SwapArgs),
    /// Remove overrides
    Cancel(overrides::CancelArgs),
    /// Create a schedule from YAML, iCalendar, PagerDuty or Grafana OnCall
    Import(import::ImportArgs),
    /// Print the URL at which a calendar app finds a person's shifts
    Feed(feed::FeedArgs),
    /// Show, change and test how users are reached
    Contacts(contacts::ContactsArgs),
    /// List what would keep this node from delivering a page
    Check,
    /// Count pages per person, with the time to acknowledge
    Report(report::ReportArgs),
    /// Show who an escalation policy pages, and when
    Preview(preview::PreviewArgs),
    /// Page people with a marked test incident, and report who was reached
    Drill(drill::DrillArgs),
    /// Edit and activate escalation policies
    #[command(subcommand)]
    Policies(DocumentCommand),
    /// Edit, export and delete schedules, and see their history
    #[command(subcommand)]
    Schedules(DocumentCommand),
}

/// Runs `vigil oncall`.
pub(crate) fn run(context: &Context, args: OncallArgs) -> Result<Exit, Failure> {
    match args.command.unwrap_or_else(|| OncallCommand::Who(inspect::WhoArgs::default())) {
        OncallCommand::Who(args) => inspect::who(context, args),
        OncallCommand::Shifts(args) => inspect::shifts(context, args),
        OncallCommand::Override(args) => overrides::add(context, args),
        OncallCommand::Swap(args) => overrides::swap(context, args),
        OncallCommand::Cancel(args) => overrides::cancel(context, args),
        OncallCommand::Import(args) => import::run(context, args),
        OncallCommand::Feed(args) => feed::run(context, args),
        OncallCommand::Contacts(args) => contacts::run(context, args),
        OncallCommand::Check => check::run(context),
        OncallCommand::Report(args) => report::run(context, args),
        OncallCommand::Drill(args) => drill::run(context, args),
        OncallCommand::Preview(args) => preview::run(context, args),
        OncallCommand::Policies(command) => Collection::new(context, "policies").run(command),
        OncallCommand::Schedules(command) => Collection::new(context, "schedules").run(command),
    }
}

fn schedule_path(id: &str) -> String {
    format!("/v1/oncall/schedules/{}", segment(id))
}

/// Shows a time of a response in the zone of its schedule, if this program knows the zone.
pub(super) fn local_time(time: &str, zone: &str) -> String {
    Zone::named(zone).and_then(|zone| Ok(zone.show(zone.parse(time)?))).unwrap_or_else(|_| time.to_owned())
}

fn print_warnings(warnings: &[String]) {
    warnings.iter().for_each(|warning| print_stderr(&format!("warning: {}", one_line(warning))));
}

fn usage(error: impl ToString) -> Failure {
    Failure::new(Exit::Usage, one_line(&error.to_string()))
}
