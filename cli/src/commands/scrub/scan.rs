//! `vigil scrub scan`: finds stored events that the current rules would change, and offers to erase them.

use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};

use clap::Args;
use serde_json::json;
use vigil_client::row::Row;
use vigil_client::{Exit, Failure};
use vigil_ingest::scrub::fields_of_json;
use vigil_model::units::{count_text, events_text};
use vigil_runtime::scrubbed::rule_name;

use super::rules::{RuleFlags, Rules};
use crate::Context;
use crate::args::query::QuerySelection;
use crate::args::template;
use crate::commands::privacy;
use crate::commands::query::Pages;
use crate::output::{OutputStyle, Paint, one_line, print_stderr, stdout};

/// Maximum number of ids in one erasure request.
const ERASED_MAX: usize = 100_000;

#[derive(Debug, Args)]
#[command(
    before_help = "Lists events, fields and rules, never the secrets. Exit codes: 0 nothing found, or erasure requested, \
        1 secrets are stored, 6 some events could not be read.\n\n\
        Examples:\n  \
        vigil scrub scan --since 7d\n  \
        vigil scrub scan 'source:shop' --strict\n  \
        vigil scrub scan --since 7d --erase --yes\n",
    help_template = template()
)]
pub(super) struct ScanArgs {
    #[command(flatten)]
    question: QuerySelection,
    #[command(flatten)]
    rules: RuleFlags,
    /// Also read events that are only in cold storage
    #[arg(long)]
    archive: bool,
    /// Erase the events on every node; at a terminal this is offered anyway
    #[arg(long)]
    erase: bool,
    /// Reason for the erasure; it stays in the log
    #[arg(long, default_value = "secrets found by vigil scrub scan", value_name = "TEXT")]
    reason: String,
    /// Do not ask before erasing
    #[arg(short, long, requires = "erase")]
    yes: bool,
}

#[derive(Default)]
struct Outcome {
    read: u64,
    found: u64,
    /// Ids of the first events found.
    ids: Vec<String>,
    incomplete: bool,
}

pub(super) fn run(context: &Context, args: ScanArgs) -> Result<Exit, Failure> {
    let Outcome { read, found, ids, incomplete } = scan(context, &args)?;
    let style = &context.style;
    style.note(&format!("{} read, {} with secrets", events_text(read), count_text(found)));
    let interactive = !style.json && std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    let mut remaining = found;
    if found > 0 && (args.erase || interactive) {
        remaining -= ids.len() as u64;
        privacy::erase_events(context, ids, args.reason.clone(), args.yes)?;
        if remaining > 0 {
            style.note(&format!("{} did not fit into this erasure; scan again", events_text(remaining)));
        }
    } else if found > 0 {
        style.note("change these secrets; to erase the events on every node, repeat the command with --erase");
    }
    Ok(match (remaining, incomplete) {
        (1.., _) => Exit::No,
        (0, true) => Exit::Partial,
        (0, false) => Exit::Ok,
    })
}

fn scan(context: &Context, args: &ScanArgs) -> Result<Outcome, Failure> {
    let rules = args.rules.load()?;
    let client = context.client()?;
    let mut pages = Pages::new(&client, &args.question, usize::MAX, None).archived(args.archive);
    let mut outcome = Outcome::default();
    let mut doubts = BTreeSet::new();
    let mut out = stdout();
    while let Some(answer) = pages.next()? {
        outcome.incomplete |= !answer.complete;
        doubts.extend(answer.doubts());
        for row in answer.rows {
            outcome.read += 1;
            let Some(leak) = Leak::in_row(row, &rules)? else { continue };
            writeln!(out, "{}", leak.shown(&context.style))?;
            outcome.found += 1;
            if outcome.ids.len() < ERASED_MAX {
                outcome.ids.push(leak.id);
            }
        }
        out.flush()?;
    }
    doubts.iter().for_each(|doubt| print_stderr(&context.style.paint_error(Paint::Yellow, doubt)));
    Ok(outcome)
}

/// A stored event with secrets.
struct Leak {
    id: String,
    time: String,
    /// Pairs of field name and rule name.
    findings: BTreeSet<(String, String)>,
}

impl Leak {
    fn in_row(row: Row, rules: &Rules) -> Result<Option<Leak>, Failure> {
        let [id, time, source] = ["_id", "_time", "source"].map(|name| row.text(name).map(String::from));
        let no_event =
            || Failure::new(Exit::Usage, "the query does not return events").hint("give a filter without pipes");
        let id = id.ok_or_else(no_event)?;
        let unreadable = |why: String| Failure::new(Exit::Partial, format!("event {id}: {why}"));
        let event = row.without(|name, _| matches!(name, "_id" | "_time" | "_log" | "_class" | "_time_assumed"));
        let event = serde_json::to_string(&event).map_err(|error| unreadable(error.to_string()))?;
        let mut fields = fields_of_json(&event).map_err(|why| unreadable(why.to_string()))?;
        let found = rules.of(source.as_deref()).flat_map(|scrubber| scrubber.explain_event(&mut fields));
        let findings: BTreeSet<_> = found.map(|found| (found.field, rule_name(&found.finding))).collect();
        Ok((!findings.is_empty()).then(|| Leak { id, time: time.unwrap_or_default(), findings }))
    }

    fn shown(&self, style: &OutputStyle) -> String {
        let findings = self.findings.iter();
        if style.json {
            let findings: Vec<_> = findings.map(|(field, rule)| json!({"field": field, "rule": rule})).collect();
            return json!({"_id": self.id, "_time": self.time, "findings": findings}).to_string();
        }
        let findings: Vec<_> = findings.map(|(field, rule)| format!("{} ({rule})", one_line(field))).collect();
        format!("{}  {}  {}", self.id, style.paint(Paint::Dim, &self.time), findings.join(", "))
    }
}
