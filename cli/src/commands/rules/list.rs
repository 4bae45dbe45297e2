//! `vigil rules list` and `show`: list the rules, and show the text and history of one.

use std::io::Write;

use clap::Args;
use vigil_backend::{RuleDetails, RuleList, RuleState, RuleStatus, RuleVersion};
use vigil_client::{Exit, Failure, read_json, segment};

use super::lint;
use crate::Context;
use crate::commands::documents::short;
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, counted, print_json, stdout};

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    /// Include deleted rules
    #[arg(long)]
    all: bool,
}

#[derive(Debug, Args)]
pub(super) struct ShowArgs {
    /// Id of the rule
    rule: String,
    /// Print only the text of this version, given by a prefix of its name
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
}

/// `vigil rules list`
pub(super) fn list(context: &Context, args: &ListArgs) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/v1/rules", &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let list: RuleList = read_json(&bytes)?;
    let rules: Vec<&RuleStatus> =
        list.rules.iter().filter(|rule| args.all || rule.state != RuleState::Deleted).collect();
    if rules.is_empty() {
        context.style.note("no rules; store some: vigil rules import FILE");
        return Ok(Exit::Ok);
    }
    let mut out = stdout();
    out.write_all(table(&rules, &context.style).as_bytes())?;
    out.flush()?;
    let active = rules.iter().filter(|rule| rule.state == RuleState::Active).count();
    context.style.note(&format!("{}, {active} active; set {}", counted(rules.len(), "rule"), short(&list.set)));
    Ok(Exit::Ok)
}

fn table(rules: &[&RuleStatus], style: &OutputStyle) -> String {
    let mut table = Table::new(["ID", "STATE", "SEVERITY", "TITLE", "NOTE"]);
    for rule in rules {
        let state = match rule.state {
            RuleState::Active => Paint::Green,
            RuleState::Broken => Paint::Red,
            _ => Paint::Dim,
        };
        table.push(vec![
            Cell::text(&rule.id),
            Cell::text(rule.state.as_str()).paint(state),
            Cell::text(rule.level.as_str()),
            Cell::text(&rule.title),
            Cell::text(&note(rule)).paint(Paint::Yellow),
        ]);
    }
    table.render(style).0
}

/// Returns a note on what needs the operator's attention, if anything.
fn note(rule: &RuleStatus) -> String {
    if let Some(problem) = rule.problems.first() {
        return format!("line {}: {}", problem.line, problem.message);
    }
    if rule.latest > 1 {
        return format!("conflict: {} texts, edit the rule to resolve it", rule.latest);
    }
    let newer = rule.active_version.is_some() && rule.active_version != rule.version;
    if newer {
        return "edited since it was activated".to_owned();
    }
    rule.learning.as_ref().map(|progress| format!("learning: {progress}")).unwrap_or_default()
}

/// `vigil rules show`
pub(super) fn show(context: &Context, args: &ShowArgs) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch(&format!("/v1/rules/{}", segment(&args.rule)), &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let details: RuleDetails = read_json(&bytes)?;
    let mut out = stdout();
    match &args.version {
        Some(version) => {
            let found = details.versions.iter().find(|known| known.version.starts_with(version.as_str()));
            let missing = || Failure::new(Exit::No, format!("`{}` has no version `{version}`", args.rule));
            out.write_all(found.ok_or_else(missing)?.text.as_bytes())?;
        }
        None => out.write_all(story(&details, &context.style).as_bytes())?,
    }
    out.flush()?;
    lint::print(&details.status.problems, "", &context.style)?;
    Ok(if details.status.latest > 1 { Exit::No } else { Exit::Ok })
}

/// Renders the state, the history and the latest texts.
fn story(details: &RuleDetails, style: &OutputStyle) -> String {
    let status = &details.status;
    let mut text = format!("{}: {}\n{}\n\n", style.paint(Paint::Bold, &status.id), status.title, state(status));
    let mut table = Table::new(["VERSION", "WRITTEN", "ON", "AFTER", ""]);
    for version in &details.versions {
        let after: Vec<&str> = version.base.iter().map(|base| short(base)).collect();
        let cells = [short(&version.version), &version.at, &version.by, &after.join(" "), mark(status, version)];
        table.push(cells.into_iter().map(Cell::text).collect());
    }
    text.push_str(&table.render(style).0);
    for activation in &details.activations {
        let what =
            activation.version.as_deref().map_or("deactivated".to_owned(), |it| format!("activated {}", short(it)));
        text.push_str(&format!("{} {what} on {}\n", activation.at, activation.by));
    }
    let latest = details.versions.iter().filter(|version| version.latest && !version.text.is_empty());
    for version in latest {
        text.push_str(&format!(
            "\n{}\n{}",
            style.paint(Paint::Dim, &format!("# {}", short(&version.version))),
            version.text
        ));
    }
    text
}

fn state(status: &RuleStatus) -> String {
    match (status.latest, status.state.as_str()) {
        (0 | 1, state) => state.to_owned(),
        (several, state) => format!(
            "{state}; conflict: {several} people edited it at once. Merge the texts: vigil rules edit {}",
            status.id
        ),
    }
}

fn mark(status: &RuleStatus, version: &RuleVersion) -> &'static str {
    match (status.active_version.as_ref() == Some(&version.version), version.latest, version.text.is_empty()) {
        (true, ..) => "in force",
        (false, true, true) => "deleted",
        (false, true, false) => "latest",
        (false, false, _) => "",
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_backend::RuleActivation;

    use super::*;

    fn status(id: &str, state: &str, latest: usize) -> RuleStatus {
        let title = "Somebody tries passwords".to_owned();
        let level = "high".into();
        RuleStatus { id: id.into(), title, level, state: state.into(), latest, ..RuleStatus::default() }
    }

    #[test]
    fn a_list_says_what_to_do() {
        let newer =
            RuleStatus { active_version: Some("a".into()), version: Some("b".into()), ..status("b", "active", 1) };
        let rules = [status("a", "off", 2), newer, status("c", "off", 1)];
        expect![[r#"
            ID  STATE   SEVERITY  TITLE                     NOTE
            a   off     high      Somebody tries passwords  conflict: 2 texts, edit the rule to resolve it
            b   active  high      Somebody tries passwords  edited since it was activated
            c   off     high      Somebody tries passwords
        "#]]
        .assert_eq(&table(&rules.iter().collect::<Vec<_>>(), &OutputStyle::default()));
    }

    #[test]
    fn a_conflict_shows_all_its_texts() {
        let version = |name: &str, base: &[&str], latest, text: &str| RuleVersion {
            version: name.repeat(64),
            base: base.iter().map(|base| base.repeat(64)).collect(),
            latest,
            at: "2026-01-31T12:00:00Z".into(),
            by: "site-a".into(),
            text: text.into(),
        };
        let versions = vec![
            version("a", &[], false, "id: tries\n"),
            version("b", &["a"], true, "id: tries\nlevel: low\n"),
            version("c", &["a"], true, "id: tries\nlevel: high\n"),
        ];
        let activations = vec![RuleActivation {
            version: Some("a".repeat(64)),
            at: "2026-01-31T12:00:01Z".into(),
            by: "site-b".into(),
        }];
        let status = RuleStatus { active_version: Some("a".repeat(64)), ..status("tries", "active", 2) };
        let details = RuleDetails { status, text: None, query: String::new(), versions, activations };
        expect![[r#"
            tries: Somebody tries passwords
            active; conflict: 2 people edited it at once. Merge the texts: vigil rules edit tries

            VERSION     WRITTEN               ON      AFTER
            aaaaaaaaaa  2026-01-31T12:00:00Z  site-a              in force
            bbbbbbbbbb  2026-01-31T12:00:00Z  site-a  aaaaaaaaaa  latest
            cccccccccc  2026-01-31T12:00:00Z  site-a  aaaaaaaaaa  latest
            2026-01-31T12:00:01Z activated aaaaaaaaaa on site-b

            # bbbbbbbbbb
            id: tries
            level: low

            # cccccccccc
            id: tries
            level: high
        "#]]
        .assert_eq(&story(&details, &OutputStyle::default()));
    }
}
