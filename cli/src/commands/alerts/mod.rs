//! `vigil alerts`: lists and manages incidents.

mod actions;
mod list;
mod risks;
mod show;
mod test_route;
#[cfg(test)]
mod tests;
mod watch;

use clap::{Args, Subcommand};
use vigil_backend::{AlertPhase, DecisionKind, EndReason, IncidentState, IncidentStatus, SeverityName};
use vigil_client::{Exit, Failure};
use vigil_respond::OWN_LABELS;

use crate::Context;
use crate::args::template;
use crate::output::Paint;

pub(super) use list::covered;
pub(super) use test_route::report_deliveries;

/// Arguments of `vigil alerts`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil alerts                              list open incidents\n  \
        vigil alerts --severity high --since 1d   severe ones of the last day, including ended ones\n  \
        vigil alerts show mfzw                    one incident with its timeline; an id prefix is enough\n  \
        vigil alerts ack mfzw --for 2h -m 'looking into it'\n  \
        vigil alerts resolve mfzw -m 'blocked the address'\n  \
        vigil alerts why mfzw                     who was notified, who was not, and why\n  \
        vigil alerts test-route severity=critical host=web1\n",
    help_template = template()
)]
pub(crate) struct AlertsArgs {
    #[command(flatten)]
    list: list::ListArgs,
    #[command(subcommand)]
    action: Option<AlertsCommand>,
}

#[derive(Debug, Subcommand)]
enum AlertsCommand {
    /// List incidents, by default the open ones
    List(list::ListArgs),
    /// Show an incident with its evidence and timeline
    Show(show::ShowArgs),
    /// Acknowledge incidents, which pauses their notifications
    Ack(actions::AckArgs),
    /// Withdraw the acknowledgement of incidents
    Unack(actions::DecideArgs),
    /// Resolve incidents; later evidence reopens them
    Resolve(actions::DecideArgs),
    /// Reopen incidents
    Reopen(actions::DecideArgs),
    /// Assign an incident to a person
    Assign(actions::AssignArgs),
    /// Add a note to an incident
    Note(actions::NoteArgs),
    /// Explain who was notified, who was not, and why
    Why(show::ShowArgs),
    /// Draft a postmortem in Markdown from an incident's timeline
    Postmortem(show::ShowArgs),
    /// Rank hosts, users and other entities by the risk of their incidents
    Risks(risks::RisksArgs),
    /// Follow incidents and silences as they change
    Watch,
    /// Show who would be notified of an incident with these labels
    TestRoute(test_route::RouteArgs),
}

/// Runs `vigil alerts`.
pub(crate) fn run(context: &Context, args: AlertsArgs) -> Result<Exit, Failure> {
    let Some(action) = args.action else { return list::run(context, &args.list) };
    if !args.list.is_empty() {
        return Err(Failure::new(Exit::Usage, "list flags cannot be followed by a subcommand")
            .hint("write them after `vigil alerts` or `vigil alerts list`"));
    }
    match action {
        AlertsCommand::List(args) => list::run(context, &args),
        AlertsCommand::Show(args) => show::run(context, &args),
        AlertsCommand::Ack(args) => actions::acknowledge(context, args),
        AlertsCommand::Unack(args) => actions::decide(context, DecisionKind::Unacknowledge, args),
        AlertsCommand::Resolve(args) => actions::decide(context, DecisionKind::Resolve, args),
        AlertsCommand::Reopen(args) => actions::decide(context, DecisionKind::Reopen, args),
        AlertsCommand::Assign(args) => actions::assign(context, args),
        AlertsCommand::Note(args) => actions::note(context, args),
        AlertsCommand::Why(args) => show::why(context, &args),
        AlertsCommand::Postmortem(args) => show::postmortem(context, &args),
        AlertsCommand::Risks(args) => risks::run(context, &args),
        AlertsCommand::Watch => watch::run(context),
        AlertsCommand::TestRoute(args) => test_route::run(context, &args),
    }
}

/// The colour of a severity.
fn severity_paint(severity: &SeverityName) -> Paint {
    match severity {
        SeverityName::Critical | SeverityName::High => Paint::Red,
        SeverityName::Medium => Paint::Yellow,
        SeverityName::Low => Paint::Cyan,
        SeverityName::Informational | SeverityName::Other(_) => Paint::Dim,
    }
}

/// The colour of a state.
fn state_paint(state: &IncidentState) -> Paint {
    match state {
        IncidentState::Open => Paint::Bold,
        IncidentState::Acknowledged => Paint::Yellow,
        IncidentState::Resolved => Paint::Green,
        _ => Paint::Dim,
    }
}

/// Formats the labels that distinguish an incident from others of its rule: `host=web1`.
fn about(incident: &IncidentStatus) -> String {
    let labels = incident.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    let hosts = (!incident.hosts.is_empty()).then(|| format!("hosts={}", incident.hosts.join(",")));
    labels.map(|(name, value)| format!("{name}={value}")).chain(hosts).collect::<Vec<_>>().join(" ")
}

/// Returns the id prefix shown in lists. Silences created at the same moment may share it.
pub(super) fn front(id: &str) -> &str {
    id.get(..8).unwrap_or(id)
}

/// Whether a rule's id is a UUID, as in Sigma, and so tells a person nothing.
pub(super) fn is_uuid(id: &str) -> bool {
    id.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && id.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
}

/// Returns the local user's name, for the incident's timeline.
pub(super) fn me() -> Option<String> {
    let named = |variable| std::env::var(variable).ok().filter(|name| !name.trim().is_empty());
    ["USER", "LOGNAME", "USERNAME"].into_iter().find_map(named)
}

/// Returns what follows the state of an incident whose alert does not simply fire, or that has ended without recovering.
fn phase_note(incident: &IncidentStatus) -> String {
    if let Some(reason) = incident.reason.as_ref().filter(|it| !matches!(it, EndReason::Recovered | EndReason::ByHand))
    {
        return format!(", {}", reason.as_str().replace('_', " "));
    }
    let notable = incident.phase.as_ref().filter(|phase| !matches!(phase, AlertPhase::Firing | AlertPhase::Resolved));
    notable.map(|phase| format!(", {phase}")).unwrap_or_default()
}
