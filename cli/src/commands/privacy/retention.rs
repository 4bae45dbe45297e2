//! `vigil retention`: shows how far back events are held, when they expire, and what protects the rest.

use std::io::Write;
use std::time::Duration;

use clap::{Args, Subcommand};
use vigil_backend::{ClassRetention, Expiring, RetentionStatus};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::{count_text, size_round, span_round};

use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, stdout};

/// Arguments of `vigil retention` and `vigil privacy retention`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil retention\n",
    after_help = "Change it on the page Storage, with `vigil fleet set`, or in the section `retention` of vigil.yaml.",
    help_template = template()
)]
pub(crate) struct RetentionArgs {
    #[command(subcommand)]
    action: Option<RetentionCommand>,
}

#[derive(Debug, Subcommand)]
enum RetentionCommand {
    /// Show for each class the rule, how far back events are held, and when they expire
    Show,
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: &RetentionArgs) -> Result<Exit, Failure> {
    let (None | Some(RetentionCommand::Show)) = args.action;
    print(context, &context.client()?.fetch("/v1/privacy/retention", &[])?)
}

/// Prints a response that holds a [`RetentionStatus`].
pub(crate) fn print(context: &Context, bytes: &[u8]) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(bytes)?;
        return Ok(Exit::Ok);
    }
    let status: RetentionStatus = read_json(bytes)?;
    let mut out = stdout();
    out.write_all(table(&status.classes).render(&context.style).0.as_bytes())?;
    for line in notes(&status) {
        writeln!(out, "{}", one_line(&line))?;
    }
    out.flush()?;
    Ok(Exit::Ok)
}

fn table(classes: &[ClassRetention]) -> Table {
    let heads = ["CLASS", "KEPT", "HELD FROM", "EVENTS", "BYTES", "GOES NOW", "IN 24 H", "IN 7 D", "RETIRED"];
    let mut table = Table::new(heads);
    for class in classes {
        table.push(vec![
            Cell::text(&class.class).paint(Paint::Bold),
            Cell::text(&kept(class)),
            Cell::text(class.held_from.as_deref().unwrap_or("-")),
            Cell::text(&count_text(class.records)),
            Cell::text(&size_round(class.bytes)),
            Cell::text(&amount(class.next)),
            Cell::text(&amount(class.next_24h)),
            Cell::text(&amount(class.next_7d)),
            Cell::text(&count_text(class.retired)),
        ]);
    }
    table
}

fn kept(class: &ClassRetention) -> String {
    let age = class.age_s.map(|age| span_round(Duration::from_secs(age)));
    let size = class.size.map(|size| format!("at most {}", size_round(size)));
    let rules: Vec<String> = age.into_iter().chain(size).collect();
    if rules.is_empty() { "for ever".to_owned() } else { rules.join(", ") }
}

fn amount(going: Expiring) -> String {
    if going.records == 0 {
        return "-".to_owned();
    }
    format!("{} ({})", count_text(going.records), size_round(going.bytes))
}

/// Returns the notes that are printed below the table.
fn notes(status: &RetentionStatus) -> Vec<String> {
    let mut notes = Vec::new();
    for class in &status.classes {
        for it in &class.protected {
            let mut note =
                format!("{}: {} protects blocks of {} logs, from {} on", class.class, it.by, it.logs, it.from);
            if it.others > 0 {
                note += &format!("; other events in them that outlive their rule: {}", it.others);
            }
            notes.push(note);
        }
    }
    notes.extend(status.keep.iter().map(|rule| {
        format!("keep {}: {} for {}", rule.name, rule.filter, span_round(Duration::from_secs(rule.age_s)))
    }));
    notes.extend(status.downsample.as_ref().map(|rule| {
        let [after, interval] = [rule.after_s, rule.interval_s].map(|seconds| span_round(Duration::from_secs(seconds)));
        format!("metrics: raw samples stay for {after}, then one for every {interval}")
    }));
    notes.extend(status.archive_keep_s.map(|keep| {
        format!(
            "archive.keep: events in cold storage are deleted everywhere after {}",
            span_round(Duration::from_secs(keep))
        )
    }));
    notes.extend(status.free_disk.as_ref().map(|least| format!("free_disk: {least} of the disk stay free")));
    let warnings = [&status.made_room, &status.problem].into_iter().filter(|warning| !warning.is_empty());
    notes.extend(warnings.map(|warning| format!("warning: {warning}")));
    notes
}

#[cfg(test)]
mod tests {
    use vigil_backend::{KeepStatus, Protected};

    use super::*;
    use crate::output::OutputStyle;

    #[test]
    fn expiry_times_are_shown() {
        let logs = ClassRetention {
            class: "logs".into(),
            age_s: Some(30 * 86_400),
            size: Some(200 << 30),
            held_from: Some("2026-01-01T00:00:00Z".into()),
            records: 1_000_000,
            bytes: 1 << 30,
            retired: 12,
            next_24h: Expiring { records: 1_000, bytes: 1 << 20 },
            next_7d: Expiring { records: 7_000, bytes: 7 << 20 },
            protected: vec![Protected {
                by: "hold case-7".into(),
                logs: 2,
                from: "2026-01-01T00:00:00Z".into(),
                others: 0,
            }],
            ..ClassRetention::default()
        };
        let audit = ClassRetention { class: "audit".into(), ..ClassRetention::default() };
        let keep = vec![KeepStatus { name: "firewall".into(), filter: "source:firewall".into(), age_s: 365 * 86_400 }];
        let status = RetentionStatus {
            classes: vec![audit, logs],
            keep,
            free_disk: Some("5%".into()),
            problem: "the clock".into(),
            ..RetentionStatus::default()
        };
        let text = table(&status.classes).render(&OutputStyle::default()).0;
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[0].starts_with("CLASS") && lines[1].contains("for ever"), "{text}");
        assert!(lines[2].contains("at most 214.7 GB") && lines[2].contains("2026-01-01T00:00:00Z"), "{text}");
        let notes = notes(&status);
        assert_eq!(notes[0], "logs: hold case-7 protects blocks of 2 logs, from 2026-01-01T00:00:00Z on");
        assert!(notes[1].starts_with("keep firewall: source:firewall for "), "{notes:?}");
        assert_eq!(notes[2..], ["free_disk: 5% of the disk stay free", "warning: the clock"]);
    }
}
