//! `vigil audit check`: checks a proof without contacting a node.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::json;
use vigil_client::{Exit, Failure};
use vigil_model::NodeId;
use vigil_verify::limits::PROOF_TEXT_BYTES_MAX;
use vigil_verify::{Bundle, Fault, Verdict};

use super::checkpoint_file;
use crate::Context;
use crate::args::template;
use crate::output::{print_json, stdout};

/// Arguments of `vigil audit check`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil audit check event.proof\n  \
        vigil audit check event.proof --node KEY              require this author\n  \
        vigil audit check event.proof --checkpoint today.json   compare with an exported checkpoint\n",
    help_template = template()
)]
pub(super) struct CheckArgs {
    /// The proof file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The key that must have signed it, as `vigil peers --json` shows it
    #[arg(long, value_name = "KEY")]
    node: Option<String>,
    /// An exported checkpoint that the proof must match
    #[arg(long, value_name = "FILE")]
    checkpoint: Option<PathBuf>,
}

/// Prints what is proved, or fails with the first check that does not pass.
pub(super) fn run(context: &Context, args: &CheckArgs) -> Result<Exit, Failure> {
    let unknown = |key: &String| Failure::new(Exit::Usage, format!("`{key}` is not a node's key"));
    let node = args.node.as_ref().map(|key| NodeId::parse(key).ok_or_else(|| unknown(key))).transpose()?;
    let kept = args.checkpoint.as_deref().map(checkpoint_file::read).transpose()?;
    let text = read(&args.file)?;
    let outcome = Bundle::parse(&text).and_then(|bundle| bundle.check()).map_err(refused)?;
    node.map_or(Ok(()), |node| outcome.of_author(&node)).map_err(refused)?;
    kept.map_or(Ok(()), |kept| outcome.under(&kept)).map_err(refused)?;
    if context.style.json {
        print_json(&serde_json::to_vec(&as_json(&outcome)).expect("texts and numbers are JSON"))?;
        return Ok(Exit::Ok);
    }
    let mut out = stdout();
    writeln!(out, "{outcome}")?;
    out.flush()?;
    Ok(Exit::Ok)
}

fn read(path: &Path) -> Result<String, Failure> {
    let cannot = |error| Failure::new(Exit::No, format!("cannot read {}: {error}", path.display()));
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(PROOF_TEXT_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(cannot)?;
    String::from_utf8(bytes).map_err(|_| refused(Fault::Form("it is not text")))
}

fn refused(fault: Fault) -> Failure {
    Failure::new(Exit::Integrity, fault.to_string())
}

fn as_json(outcome: &Verdict) -> serde_json::Value {
    let vouched = outcome.vouched.as_ref().map(|vouched| {
        let witnesses = vouched.witnesses.iter();
        let witnesses: Vec<_> =
            witnesses.map(|it| json!({ "node": it.node.to_string(), "at": it.at.to_string() })).collect();
        json!({
            "blocks": vouched.blocks, "root": vouched.root.to_hex(), "at": vouched.at.to_string(), "witnesses": witnesses,
        })
    });
    json!({
        "sound": true, "event": outcome.event.to_string(), "author": outcome.event.log.node.to_string(),
        "cluster": outcome.cluster.to_string(), "time": outcome.time.to_string(), "time_assumed": outcome.time_assumed,
        "sealed": outcome.sealed.to_string(), "checkpoint": vouched,
    })
}
