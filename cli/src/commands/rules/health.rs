//! `vigil rules health`: shows the last evaluation of each metric rule on this node, and the troubles of all rules.

use std::io::Write;

use serde::Deserialize;
use vigil_backend::Status;
use vigil_client::{Exit, Failure, read_json};

use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, stdout};

/// The parts of the response of `/api/v1/rules` that are shown.
#[derive(Deserialize)]
struct Response {
    data: Groups,
}

#[derive(Deserialize)]
struct Groups {
    groups: Vec<Group>,
}

#[derive(Deserialize)]
struct Group {
    name: String,
    rules: Vec<Rule>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Rule {
    name: String,
    health: String,
    last_error: String,
    learning: Option<String>,
    /// Empty for a recording rule.
    state: String,
    alerts: Vec<serde::de::IgnoredAny>,
}

/// Runs `vigil rules health`. The exit status says whether any rule fails or lacks samples.
pub(super) fn run(context: &Context) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/api/v1/rules", &[])?;
    let groups = read_json::<Response>(&bytes)?.data.groups;
    if context.style.json {
        print_json(&bytes)?;
    } else if groups.is_empty() {
        context.style.note("no metric rules are active; store some: vigil rules import FILE --activate");
    } else {
        let mut out = stdout();
        out.write_all(table(&groups).render(&context.style.uncut()).0.as_bytes())?;
        out.flush()?;
    }
    let status: Status = read_json(&context.client()?.fetch("/v1/status", &[])?)?;
    let troubles: Vec<_> = status.problems.iter().filter(|problem| problem.rule.starts_with("vigil.rule.")).collect();
    troubles.iter().for_each(|problem| context.style.note(&one_line(&problem.detail)));
    let is_healthy =
        troubles.is_empty() && groups.iter().flat_map(|group| &group.rules).all(|rule| rule.last_error.is_empty());
    Ok(if is_healthy { Exit::Ok } else { Exit::No })
}

fn table(groups: &[Group]) -> Table {
    let mut table = Table::new(["GROUP", "RULE", "STATE", "ALERTS", "HEALTH", "NOTE"]);
    for group in groups {
        for rule in &group.rules {
            let learning = rule.learning.as_ref().map(|progress| format!("learning: {progress}")).unwrap_or_default();
            let (health, note) = match rule.health.as_str() {
                "ok" => (Paint::Green, learning.as_str()),
                "err" => (Paint::Red, rule.last_error.as_str()),
                _ if rule.last_error.is_empty() => (Paint::Dim, "not evaluated yet"),
                _ => (Paint::Yellow, rule.last_error.as_str()),
            };
            let alerts = if rule.alerts.is_empty() { String::new() } else { rule.alerts.len().to_string() };
            table.push(vec![
                Cell::text(&group.name),
                Cell::text(&rule.name),
                Cell::text(if rule.state.is_empty() { "recording" } else { &rule.state }),
                Cell::text(&alerts),
                Cell::text(&rule.health).paint(health),
                Cell::text(note),
            ]);
        }
    }
    table
}
