//! `vigil oncall preview`: who an escalation policy pages, and when.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use vigil_backend::{PolicyPreview, PolicyPreviewRequest};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::duration_text;

use crate::Context;
use crate::args::template;
use crate::commands::documents;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Arguments of `vigil oncall preview`.
#[derive(Debug, Args)]
#[command(
    before_help = "Exit codes: 0 every step finds somebody, 1 a step does not.\n\n\
        Examples:\n  vigil oncall preview payments\n  vigil oncall preview --file policy.yaml --severity low --at now+12h\n",
    help_template = template()
)]
pub(super) struct PreviewArgs {
    /// Id of an active policy
    #[arg(required_unless_present = "file", conflicts_with = "file")]
    policy: Option<String>,
    /// Preview the policy in this file instead, without saving it
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Severity of the incident [default: high]
    #[arg(long)]
    severity: Option<String>,
    /// Time of the first page [default: now]
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    at: Option<String>,
}

pub(super) fn run(context: &Context, args: PreviewArgs) -> Result<Exit, Failure> {
    let PreviewArgs { policy, file, severity, at } = args;
    let text = file.as_deref().map(documents::read).transpose()?;
    let request = PolicyPreviewRequest { policy, text, severity, at };
    let bytes = context.client()?.post_json("/v1/oncall/preview", &[], &serde_json::json!(request))?;
    let preview: PolicyPreview = read_json(&bytes)?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        table(&preview).print(&context.style.uncut())?;
    }
    Ok(if preview.steps.iter().any(|step| step.gap) { Exit::No } else { Exit::Ok })
}

fn table(preview: &PolicyPreview) -> Table {
    let mut rows = Vec::new();
    for step in &preview.steps {
        let paint = if step.gap { Paint::Red } else { Paint::Yellow };
        for reason in &step.skipped {
            rows.push((step.after_ms, &step.name, Cell::text(&format!("({reason})")).paint(paint)));
        }
        for page in &step.pages {
            rows.push((page.after_ms, &step.name, Cell::text(&page.to).paint(Paint::Bold)));
        }
    }
    rows.sort_by_key(|(after_ms, ..)| *after_ms);
    let mut table = Table::new(["AFTER", "STEP", "PAGES"]);
    for (after_ms, step, who) in rows {
        let after = if after_ms == 0 { "0s".to_owned() } else { duration_text(Duration::from_millis(after_ms)) };
        table.push(vec![Cell::text(&after), Cell::text(step), who]);
    }
    table
}
