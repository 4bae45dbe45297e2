//! `vigil audit checkpoints`: lists checkpoints and their witnesses, or exports them for storage elsewhere.

use std::path::PathBuf;

use clap::Args;
use vigil_backend::{CheckpointStatus, ClusterStatus};
use vigil_client::{Exit, Failure, read_list};

use super::checkpoint_file;
use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, print_stderr};

/// Arguments of `vigil audit checkpoints`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil audit checkpoints\n  vigil audit checkpoints --export today.json\n",
    help_template = template()
)]
pub(super) struct CheckpointsArgs {
    /// Write the latest checkpoint of each log to this file; store it where the cluster's operators cannot change it
    #[arg(long, value_name = "FILE")]
    export: Option<PathBuf>,
}

/// Lists the checkpoints, or exports them.
pub(super) fn run(context: &Context, args: &CheckpointsArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let bytes = client.fetch("/v1/audit/checkpoints", &[])?;
    let all: Vec<CheckpointStatus> = read_list(&bytes, "checkpoints")?;
    if let Some(path) = &args.export {
        // The cluster id is only informational, and a reader may not be allowed to request it.
        let cluster: Option<ClusterStatus> = client.fetch_json("/v1/cluster", &[]).ok();
        let cluster = cluster.map(|status| status.cluster).unwrap_or_default();
        let kept = checkpoint_file::latest(&all, cluster, vigil_runtime::now())?;
        let cannot = |error| Failure::new(Exit::No, format!("cannot write {}: {error}", path.display()));
        std::fs::write(path, kept.write()).map_err(cannot)?;
        let logs = kept.logs.len();
        let path = path.display();
        print_stderr(&format!(
            "{logs} logs; compare a stopped node with: vigil audit verify --data-dir DIR --checkpoint {path}"
        ));
        return Ok(Exit::Ok);
    }
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    if all.is_empty() {
        print_stderr("there is none yet; write one with `vigil audit checkpoint`");
        return Ok(Exit::Ok);
    }
    show(context, &all)
}

/// Prints one row per checkpoint.
pub(super) fn show(context: &Context, checkpoints: &[CheckpointStatus]) -> Result<Exit, Failure> {
    let mut table = Table::new(["when", "node", "logs", "blocks", "witnesses", "who agrees"]);
    for checkpoint in checkpoints {
        let names: Vec<&str> = checkpoint.witnesses.iter().map(|witness| witness.name.as_str()).collect();
        let blocks: u64 = checkpoint.logs.iter().map(|log| log.blocks).sum();
        let (who, paint) = match checkpoint.dispute.is_empty() {
            true => (names.join(", "), Paint::Dim),
            false => (format!("disputed: {}", checkpoint.dispute), Paint::Red),
        };
        table.push(vec![
            Cell::text(&checkpoint.at),
            Cell::text(&checkpoint.by).paint(Paint::Cyan),
            Cell::text(&checkpoint.logs.len().to_string()),
            Cell::text(&blocks.to_string()),
            Cell::text(&format!("{} of {}", names.len(), checkpoint.members)),
            Cell::text(&who).paint(paint),
        ]);
    }
    table.print(&context.style)?;
    let disputed = checkpoints.iter().any(|checkpoint| !checkpoint.dispute.is_empty());
    Ok(if disputed { Exit::Integrity } else { Exit::Ok })
}
