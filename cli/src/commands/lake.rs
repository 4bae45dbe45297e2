//! `vigil lake`: shows and drives the export of events to Delta tables.

use std::io::Write;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::json;
use vigil_backend::{LakeStatus, LakeTable, OtherTable};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::{count_text, events_text, size_round};

use crate::Context;
use crate::args::template;
use crate::output::{print_json, stdout};
use crate::prompt::confirm;

/// Timeout for an export, which may be the first of a large store.
const TIME_LIMIT: Duration = Duration::from_secs(24 * 60 * 60);

/// Arguments of `vigil lake`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil lake status\n  \
        vigil lake flush                          export now, and wait until that is done\n  \
        vigil lake forget 7f0c5a1e-93d2-4b6a-8c41-5e2d9b7a0f63\n",
    help_template = template()
)]
pub(crate) struct LakeArgs {
    #[command(subcommand)]
    action: LakeCommand,
}

#[derive(Debug, Subcommand)]
enum LakeCommand {
    /// Show the tables, what waits for export and what they lack; exits with 1 if there is a problem
    Status,
    /// Export everything that waits on this node now
    Flush,
    /// Declare that a table was deleted, so that erasures no longer wait for it
    Forget {
        /// The table's id, as `vigil lake status` shows it
        #[arg(value_name = "TABLE")]
        table: String,
        /// Do not ask for confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

/// Runs `vigil lake`.
pub(super) fn run(context: &Context, args: &LakeArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    match &args.action {
        LakeCommand::Status => show(context, &client.fetch("/v1/lake", &[])?),
        LakeCommand::Flush => {
            show(context, &client.with_timeout(TIME_LIMIT).post_json("/v1/lake/flush", &[], &json!({}))?)
        }
        LakeCommand::Forget { table, yes } => {
            if !table.chars().all(|c| c.is_ascii_hexdigit() || c == '-') {
                return Err(Failure::new(Exit::Usage, format!("`{table}` is not the id of a table"))
                    .hint("see: vigil lake status"));
            }
            confirm(&format!("Are all files of the table {table} deleted? No erasure will reach it any more."), *yes)?;
            let bytes = client.delete(&format!("/v1/lake/tables/{table}"), &[])?;
            if context.style.json {
                print_json(&bytes)?;
            }
            context.style.note(&format!("the table {table} is forgotten"));
            Ok(Exit::Ok)
        }
    }
}

fn show(context: &Context, bytes: &[u8]) -> Result<Exit, Failure> {
    let status: LakeStatus = read_json(bytes)?;
    let problems = problems(&status);
    if context.style.json {
        print_json(bytes)?;
    } else {
        let mut out = stdout();
        let to = if status.to.is_empty() { "nowhere (lake.to is not set here)" } else { &status.to };
        writeln!(out, "lake       {to}")?;
        for table in &status.tables {
            writeln!(out, "{:<10} {}", table.class, contents(table))?;
            writeln!(out, "           table {}, version {}, at {}", table.id, table.version, table.location)?;
            if table.class == "traces" {
                writeln!(out, "           a span that was sent twice has two rows; count distinct spans")?;
            }
        }
        for OtherTable { id, class, to, writers } in &status.other_tables {
            let writers = if writers.is_empty() { "no member".to_owned() } else { writers.join(", ") };
            writeln!(out, "{class:<10} table {id} in {to}, written by {writers}")?;
        }
        if let Some(time) = &status.exported_at {
            writeln!(out, "exported   {time}")?;
        }
        for Problem { what, fix } in &problems {
            writeln!(out, "problem    {what}\nfix        {fix}")?;
        }
        if problems.is_empty() {
            writeln!(out, "state      ok")?;
        }
        out.flush()?;
    }
    Ok(if problems.is_empty() { Exit::Ok } else { Exit::No })
}

/// Summarizes a table in one line.
pub(super) fn contents(table: &LakeTable) -> String {
    let files = if table.files == 1 { "1 file".to_owned() } else { format!("{} files", count_text(table.files)) };
    let waiting = count_text(table.waiting);
    format!("{} in {files}, {}; {waiting} waiting here", events_text(table.events), size_round(table.bytes))
}

/// Something that an operator must act on.
pub(super) struct Problem {
    pub(super) what: String,
    pub(super) fix: String,
}

/// Returns what keeps the tables from being complete, or erasures from reaching them.
pub(super) fn problems(status: &LakeStatus) -> Vec<Problem> {
    let mut problems = Vec::new();
    if !status.problem.is_empty() {
        let fix = "the node keeps trying; `vigil lake flush` tries at once".to_owned();
        problems.push(Problem { what: status.problem.clone(), fix });
    }
    for table in &status.tables {
        problems.extend(table.gaps.iter().map(|gap| Problem {
            what: format!(
                "the table of {} lacks events of {} that are not on this node (blocks: {})",
                table.class,
                gap.node,
                count_text(gap.blocks)
            ),
            fix: "set the same lake.to on a member that still holds them".to_owned(),
        }));
    }
    problems.extend(status.other_tables.iter().filter(|table| table.writers.is_empty()).map(|table| Problem {
        what: format!("no member writes the table of {} in {}, so erasures wait for it", table.class, table.to),
        fix: format!("set that lake.to on a member, or delete the table and run `vigil lake forget {}`", table.id),
    }));
    problems
}
