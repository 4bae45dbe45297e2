//! `vigil models compare`: shows where the candidate and the active version disagree.

use std::io::Write;

use clap::Args;
use vigil_backend::ModelComparison;
use vigil_client::{Client, Exit, Failure, read_json};

use super::Named;
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{one_line, print_json, stdout};

#[derive(Debug, Args)]
pub(super) struct CompareArgs {
    #[command(flatten)]
    model: Named,
    /// The versions disagree if only one of their scores reaches this
    #[arg(long, value_name = "SCORE", default_value_t = 0.5, allow_negative_numbers = true)]
    threshold: f64,
    /// Events from this time on: 2026-01-31T12:00:00Z, 2026-01-31, -15m
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    from: Option<String>,
    /// Events before this time
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    to: Option<String>,
}

pub(super) fn run(context: &Context, client: &Client, args: CompareArgs) -> Result<Exit, Failure> {
    let mut query = vec![("threshold", args.threshold.to_string())];
    query.extend(args.from.map(|from| ("from", from)));
    query.extend(args.to.map(|to| ("to", to)));
    let answer = client.fetch(&args.model.path("/comparison"), &query)?;
    let comparison: ModelComparison = read_json(&answer)?;
    if context.style.json {
        print_json(&answer)?;
    } else {
        print(context, &comparison)?;
    }
    for warning in &comparison.warnings {
        context.style.note(&one_line(warning));
    }
    Ok(if comparison.warnings.is_empty() { Exit::Ok } else { Exit::Partial })
}

fn print(context: &Context, comparison: &ModelComparison) -> Result<(), Failure> {
    let ModelComparison { active, candidate, threshold, compared, only_active, only_candidate, .. } = comparison;
    let mut out = stdout();
    writeln!(out, "events scored by versions {active} (active) and {candidate} (candidate): {compared}")?;
    if comparison.unscored > 0 {
        writeln!(out, "events that lack one of the scores: {}", comparison.unscored)?;
    }
    if let Some((mean, max)) = comparison.mean_difference.zip(comparison.max_difference) {
        writeln!(out, "difference of the scores: {mean:.4} on average, {max:.4} at most")?;
        writeln!(out, "only version {active} reaches {threshold}: {only_active}")?;
        writeln!(out, "only version {candidate} reaches {threshold}: {only_candidate}")?;
    }
    if !comparison.examples.is_empty() {
        let mut table = Table::new(["TIME", "ACTIVE", "CANDIDATE", "MESSAGE"]);
        for example in &comparison.examples {
            let score = |score: f64| Cell::number(&format!("{score:.4}"));
            let message = Cell::text(&example.message);
            table.push(vec![Cell::text(&example.time), score(example.active), score(example.candidate), message]);
        }
        writeln!(out, "\n{}", table.render(&context.style).0)?;
        writeln!(out, "all disagreements: vigil query '{}'", one_line(&comparison.query))?;
    }
    Ok(out.flush()?)
}
