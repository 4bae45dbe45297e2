//! `vigil alerts show`, `why`: one incident, its timeline, and who was notified.

use std::io::Write;

use clap::Args;
use vigil_backend::{IncidentStatus, IncidentStory, Postmortem, TimelineEntryStatus};
use vigil_client::{Exit, Failure, read_json, segment};
use vigil_model::Timestamp;

use super::{about, is_uuid, phase_note, severity_paint, state_paint};
use crate::Context;
use crate::commands::assets;
use crate::commands::documents::{print_text, report};
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, counted, one_line, print_json, relative_time, stdout};

/// Number of evidence events listed; the others are one command away.
const EVIDENCE_SHOWN: usize = 3;

/// The incident to show.
#[derive(Debug, Args)]
pub(super) struct ShowArgs {
    /// Incident id, or a prefix of it
    #[arg(value_name = "ID")]
    incident: String,
}

/// Prints the draft of a postmortem.
pub(super) fn postmortem(context: &Context, args: &ShowArgs) -> Result<Exit, Failure> {
    let path = format!("/v1/incidents/{}/postmortem", segment(&args.incident));
    report(context, &context.client()?.fetch(&path, &[])?, |draft: Postmortem| print_text(&draft.markdown))
}

/// Prints the incident in full.
pub(super) fn run(context: &Context, args: &ShowArgs) -> Result<Exit, Failure> {
    print_incident(context, args, |story, style| text(story, style, relative_time::now()))
}

/// Prints who was notified and who was not.
pub(super) fn why(context: &Context, args: &ShowArgs) -> Result<Exit, Failure> {
    print_incident(context, args, |story, _| sentences(story))
}

fn print_incident(
    context: &Context,
    args: &ShowArgs,
    text: impl FnOnce(&IncidentStory, &OutputStyle) -> String,
) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch(&format!("/v1/incidents/{}", segment(&args.incident)), &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let mut out = stdout();
    out.write_all(text(&read_json(&bytes)?, &context.style.uncut()).as_bytes())?;
    out.flush()?;
    Ok(Exit::Ok)
}

/// Formats an incident with its timeline and evidence.
pub(super) fn text(story: &IncidentStory, style: &OutputStyle, now: Timestamp) -> String {
    let incident = &story.incident;
    let mut out = format!("{}\n", style.paint(Paint::Bold, &one_line(&incident.title)));
    for line in incident.description.lines() {
        out.push_str(&format!("{}\n", one_line(line)));
    }
    out.push('\n');
    out.push_str(&facts(incident, now).render(style).0);
    out.push('\n');
    out.push_str(&timeline(&story.timeline).render(style).0);
    out.push('\n');
    out.push_str(&sentences(story));
    if !story.evidence.is_empty() {
        out.push('\n');
    }
    for id in story.evidence.iter().take(EVIDENCE_SHOWN) {
        out.push_str(&style.paint(Paint::Dim, &format!("vigil show {}", one_line(id))));
        out.push('\n');
    }
    out
}

fn sentences(story: &IncidentStory) -> String {
    story.why.iter().map(|sentence| format!("{}\n", one_line(sentence))).collect()
}

fn facts(incident: &IncidentStatus, now: Timestamp) -> Table {
    let mut table = Table::new(Vec::<String>::new());
    let mut fact = |name: &str, value: &str, paint: Paint| {
        if !value.is_empty() {
            table.push(vec![Cell::text(name).paint(Paint::Dim), Cell::text(value).paint(paint)]);
        }
    };
    let ago = |time: &str| relative_time::age(time, now).map_or_else(|| time.to_owned(), |age| format!("{age} ago"));
    let until = incident.until.as_ref().map_or_else(String::new, |until| format!(" until {until}"));
    fact("severity", incident.severity.as_str(), severity_paint(&incident.severity));
    fact("state", &format!("{}{until}{}", incident.state, phase_note(incident)), state_paint(&incident.state));
    fact("assigned to", incident.assigned.as_deref().unwrap_or_default(), Paint::Plain);
    fact("taken by", &incident.taken_by.join(", "), Paint::Plain);
    fact("about", &about(incident), Paint::Cyan);
    for asset in &incident.assets {
        fact(asset.kind.as_str(), &assets::summary(asset), Paint::Plain);
    }
    fact("began", &ago(&incident.from), Paint::Plain);
    fact(
        "last",
        &format!("{}, {} in all", ago(&incident.to), counted(incident.events as usize, "event")),
        Paint::Plain,
    );
    fact("rule", if is_uuid(&incident.rule) { &incident.title } else { &incident.rule }, Paint::Plain);
    fact("policy", &incident.policies.join(", "), Paint::Plain);
    fact("expression", incident.alert.as_ref().map_or("", |alert| &alert.expr), Paint::Plain);
    fact("id", &incident.id, Paint::Plain);
    table
}

fn timeline(moments: &[TimelineEntryStatus]) -> Table {
    let mut table = Table::new(Vec::<String>::new());
    for moment in moments {
        let what = [moment.what.as_str(), &moment.about].join(" ");
        table.push(vec![
            Cell::text(&moment.at).paint(Paint::Dim),
            Cell::text(what.trim_end()),
            Cell::text(&moment.by),
            Cell::text(&moment.note),
        ]);
    }
    table
}
