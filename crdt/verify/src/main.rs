//! `vigil-verify BUNDLE` prints what a bundle proves. Exit codes: 0 if it is sound, 7 if it is not, 2 for a usage
//! error, 1 if the file cannot be read.

use std::io::{Read, Write};
use std::process::ExitCode;

use vigil_model::NodeId;
use vigil_verify::limits::PROOF_TEXT_BYTES_MAX;
use vigil_verify::{Bundle, CheckpointFile, Fault, Verdict};

const USAGE: &str = "usage: vigil-verify BUNDLE [--node KEY] [--checkpoint FILE]";

/// A failure, with its exit code and message.
struct End {
    code: u8,
    why: String,
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (printed, code) = match run(&arguments) {
        Ok(verdict) => (writeln!(std::io::stdout(), "{verdict}"), 0),
        Err(end) => (writeln!(std::io::stderr(), "error: {}", end.why), end.code),
    };
    // Ignore a failed write: the exit code still reports the result.
    drop(printed);
    ExitCode::from(code)
}

fn run(arguments: &[String]) -> Result<Verdict, End> {
    let mut bundle = None;
    let mut node = None;
    let mut exported = None;
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        match argument.as_str() {
            "--node" => node = Some(rest.next().and_then(|key| NodeId::parse(key)).ok_or_else(usage)?),
            "--checkpoint" => exported = Some(rest.next().ok_or_else(usage)?),
            path if !path.starts_with("--") && bundle.is_none() => bundle = Some(path),
            _ => return Err(usage()),
        }
    }
    let verdict = Bundle::parse(&read(bundle.ok_or_else(usage)?)?).and_then(|bundle| bundle.check()).map_err(no)?;
    node.map_or(Ok(()), |node| verdict.of_author(&node)).map_err(no)?;
    if let Some(path) = exported {
        let exported = CheckpointFile::parse(&read(path)?).map_err(|error| End { code: 2, why: error.to_string() })?;
        verdict.under(&exported).map_err(no)?;
    }
    Ok(verdict)
}

fn read(path: &str) -> Result<String, End> {
    let cannot = |error: std::io::Error| End { code: 1, why: format!("cannot read {path}: {error}") };
    let file = std::fs::File::open(path).map_err(cannot)?;
    let mut text = Vec::new();
    file.take(PROOF_TEXT_BYTES_MAX as u64 + 1).read_to_end(&mut text).map_err(cannot)?;
    String::from_utf8(text).map_err(|_| no(Fault::Form("it is not text")))
}

fn usage() -> End {
    End { code: 2, why: USAGE.to_owned() }
}

fn no(fault: Fault) -> End {
    End { code: 7, why: fault.to_string() }
}
