//! Drafts a postmortem in Markdown: the facts and timeline of an incident, and the questions that people must answer.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_model::Timestamp;
use vigil_model::units::span_round;

use crate::OWN_LABELS;

const QUESTIONS: &str = "## Impact\n\n_Who was affected, how, and for how long?_\n\n\
    ## Causes\n\n_What made this possible, and what set it off?_\n\n\
    ## Response\n\n_What helped, and what slowed us down?_\n\n\
    ## Follow-up\n\n- [ ] _Action, owner and due date_\n";

/// An incident as people are shown it, with names in place of ids. Times are in RFC 3339.
pub struct Story<'a> {
    pub id: &'a str,
    pub title: &'a str,
    pub description: &'a str,
    pub severity: &'a str,
    pub state: &'a str,
    /// Why it has ended, or empty.
    pub reason: &'a str,
    /// Empty unless it is about several.
    pub hosts: &'a [String],
    pub labels: &'a BTreeMap<String, String>,
    pub events: u64,
    pub from: &'a str,
    pub to: &'a str,
    /// When it last changed, if it is resolved now.
    pub resolved_since: Option<&'a str>,
    pub responders: &'a [String],
    pub timeline: Vec<Step<'a>>,
}

/// An entry of the timeline.
pub struct Step<'a> {
    pub at: &'a str,
    pub by: &'a str,
    pub what: Happening<'a>,
    /// The channel, person or action that it concerns.
    pub about: &'a str,
    pub note: &'a str,
}

/// What happened in a step.
pub enum Happening<'a> {
    FirstEvent,
    LastEvent,
    NotificationFailed {
        error: &'a str,
    },
    Notified {
        status: &'a str,
    },
    Acknowledged,
    Resolved,
    /// Anything else, by its name.
    Other(&'a str),
}

/// Returns the draft.
pub fn markdown(story: &Story) -> String {
    let mut text = format!("# Postmortem: {}\n\n", literal(story.title));
    if !story.description.is_empty() {
        text += &format!("> {}\n\n", literal(story.description));
    }
    text += "## Facts\n\n";
    for (name, value) in facts(story).iter().filter(|(_, value)| !value.is_empty()) {
        text += &format!("- **{name}:** {}\n", literal(value));
    }
    text += "\n## Timeline\n\n| Time (UTC) | Event | By |\n|---|---|---|\n";
    for step in &story.timeline {
        text += &format!("| {} | {} | {} |\n", to_the_second(step.at), literal(&event(step)), literal(step.by));
    }
    text + "\n" + QUESTIONS
}

fn facts(story: &Story) -> Vec<(&'static str, String)> {
    let notified = story.timeline.iter().find(|step| matches!(step.what, Happening::Notified { .. }));
    let acknowledged = story.timeline.iter().find(|step| matches!(step.what, Happening::Acknowledged));
    let after = |step: Option<&Step>| step.and_then(|step| elapsed(story.from, step.at)).unwrap_or_default();
    let of_events = story.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    let labels = of_events.map(|(name, value)| format!("{name}={value}"));
    let span = format!("{} to {} UTC", to_the_second(story.from), to_the_second(story.to));
    vec![
        ("Incident", story.id.to_owned()),
        ("Severity", story.severity.to_owned()),
        ("State", story.state.to_owned()),
        ("Reason", story.reason.replace('_', " ")),
        ("Hosts", story.hosts.join(", ")),
        ("Labels", labels.collect::<Vec<_>>().join(", ")),
        ("Events", format!("{}, from {span}", story.events)),
        ("First notified after", after(notified)),
        ("Acknowledged after", after(acknowledged)),
        ("Resolved after", after(final_resolution(story))),
        ("Responders", story.responders.join(", ")),
    ]
}

/// Later evidence has reopened the incident after any earlier resolution.
fn final_resolution<'a>(story: &'a Story) -> Option<&'a Step<'a>> {
    let since = story.resolved_since?.parse::<Timestamp>().ok();
    story.timeline.iter().find(|step| matches!(step.what, Happening::Resolved) && step.at.parse().ok() >= since)
}

fn event(step: &Step) -> String {
    let Step { what, about, note, .. } = step;
    let noted = |name: &str| {
        let done = format!("{name} {about}").trim_end().to_owned();
        if note.is_empty() { done } else { format!("{done}: {note}") }
    };
    match what {
        Happening::FirstEvent => "first event".to_owned(),
        Happening::LastEvent => "last event".to_owned(),
        Happening::NotificationFailed { error } => format!("could not notify {about}: {error}"),
        Happening::Notified { status } => format!("notified {about} ({status})"),
        Happening::Acknowledged => noted("acknowledged"),
        Happening::Resolved => noted("resolved"),
        Happening::Other(name) => noted(name),
    }
}

fn elapsed(from: &str, to: &str) -> Option<String> {
    let nanos = to.parse::<Timestamp>().ok()?.0.checked_sub(from.parse::<Timestamp>().ok()?.0)?;
    Some(span_round(Duration::from_nanos(nanos.try_into().ok()?)))
}

/// Shortens a time in RFC 3339.
fn to_the_second(time: &str) -> String {
    time.split(['.', 'Z']).next().unwrap_or(time).replace('T', " ")
}

/// Makes text from events and people one line without markup.
fn literal(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.trim().chars() {
        if "\\`*_[]<>|&~#$".contains(character) {
            escaped.push('\\');
        }
        escaped.push(if character.is_control() { ' ' } else { character });
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_leave_its_cell_or_become_markup() {
        assert_eq!(literal("a|b\n# <img> ![x](y)\u{1b}\\"), r"a\|b \# \<img\> !\[x\](y) \\");
    }
}
