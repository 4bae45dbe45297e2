//! `vigil alerts ack`, `unack`, `resolve`, `reopen`, `assign`, `note`: actions on incidents.

use std::time::Duration;

use clap::Args;
use vigil_backend::{DecisionKind, DecisionRequest, IncidentStatus};
use vigil_client::{Exit, Failure, read_json, segment};
use vigil_model::units::parse_duration;

use super::me;
use crate::Context;
use crate::output::print_json;

/// The incidents to act on, and a note.
#[derive(Debug, Args)]
pub(super) struct DecideArgs {
    /// Incident ids, or prefixes of them
    #[arg(required = true, value_name = "ID")]
    incidents: Vec<String>,
    /// A note for the incident's timeline
    #[arg(short = 'm', long = "message", default_value = "", hide_default_value = true, value_name = "TEXT")]
    note: String,
}

/// Arguments of `vigil alerts ack`.
#[derive(Debug, Args)]
pub(super) struct AckArgs {
    #[command(flatten)]
    what: DecideArgs,
    /// Reopen the incidents after this time: 2h [default: until they are over]
    #[arg(long = "for", value_parser = parse_duration, value_name = "DURATION")]
    duration: Option<Duration>,
}

/// Arguments of `vigil alerts assign`.
#[derive(Debug, Args)]
pub(super) struct AssignArgs {
    /// Incident id, or a prefix of it
    #[arg(value_name = "ID")]
    incident: String,
    /// The person to assign it to
    #[arg(value_name = "PERSON")]
    to: String,
}

/// Arguments of `vigil alerts note`.
#[derive(Debug, Args)]
pub(super) struct NoteArgs {
    /// Incident id, or a prefix of it
    #[arg(value_name = "ID")]
    incident: String,
    /// Text of the note; several words are joined
    #[arg(required = true, value_name = "TEXT")]
    text: Vec<String>,
}

/// Acknowledges the incidents.
pub(super) fn acknowledge(context: &Context, args: AckArgs) -> Result<Exit, Failure> {
    // Send a relative time, so that the node's clock is used.
    let until = args.duration.map(|duration| format!("now+{}s", duration.as_secs()));
    let request = DecisionRequest { until, ..request(DecisionKind::Acknowledge, args.what.note) };
    send(context, &args.what.incidents, &request)
}

/// Sends a decision that takes only a note.
pub(super) fn decide(context: &Context, decision: DecisionKind, args: DecideArgs) -> Result<Exit, Failure> {
    send(context, &args.incidents, &request(decision, args.note))
}

/// Assigns an incident.
pub(super) fn assign(context: &Context, args: AssignArgs) -> Result<Exit, Failure> {
    let request = DecisionRequest { to: Some(args.to), ..request(DecisionKind::Assign, String::new()) };
    send(context, &[args.incident], &request)
}

/// Adds a note to an incident.
pub(super) fn note(context: &Context, args: NoteArgs) -> Result<Exit, Failure> {
    send(context, &[args.incident], &request(DecisionKind::Note, args.text.join(" ")))
}

fn request(decision: DecisionKind, note: String) -> DecisionRequest {
    DecisionRequest { decision, note, by: me(), ..DecisionRequest::default() }
}

fn send(context: &Context, incidents: &[String], request: &DecisionRequest) -> Result<Exit, Failure> {
    let client = context.client()?;
    for incident in incidents {
        let bytes = client.post_json(&format!("/v1/incidents/{}", segment(incident)), &[], request)?;
        if context.style.json {
            print_json(&bytes)?;
        } else {
            context.style.note(&sentence(&read_json(&bytes)?));
        }
    }
    Ok(Exit::Ok)
}

/// Describes the current state of an incident.
pub(super) fn sentence(incident: &IncidentStatus) -> String {
    let until = incident.until.as_ref().map_or_else(String::new, |until| format!(" until {until}"));
    let whose = incident.assigned.as_ref().map_or_else(String::new, |name| format!(", assigned to {name}"));
    format!("`{}` is {}{until}{whose}", incident.title, incident.state)
}
