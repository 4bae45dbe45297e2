//! Benchmarks that run inside the program, through its hidden `bench` command.

use serde_json::Value;
use vigil_tests::run;

/// Durable signed append without index.
pub(crate) fn append() -> anyhow::Result<Value> {
    inside("append")
}

/// The index alone.
pub(crate) fn index() -> anyhow::Result<Value> {
    inside("index")
}

/// Formats, scrubbing, stages.
pub(crate) fn parse() -> anyhow::Result<Value> {
    inside("parse")
}

/// Runs the rules in the folder `VIGIL_BENCH_RULES` over the events in the file `VIGIL_BENCH_DATA`, or generated ones.
pub(crate) fn detect() -> anyhow::Result<Value> {
    let given = [("--rules", "VIGIL_BENCH_RULES"), ("--file", "VIGIL_BENCH_DATA")];
    let given = given.into_iter().filter_map(|(flag, name)| Some([flag.to_owned(), std::env::var(name).ok()?]));
    let arguments: Vec<String> = ["bench".to_owned(), "detect".to_owned()].into_iter().chain(given.flatten()).collect();
    printed(&arguments.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Correlations and risk scores.
pub(crate) fn correlate() -> anyhow::Result<Value> {
    inside("correlate")
}

/// Evaluations of the conditions of workflows.
pub(crate) fn workflows() -> anyhow::Result<Value> {
    inside("workflows")
}

fn inside(name: &str) -> anyhow::Result<Value> {
    printed(&["bench", name])
}

fn printed(arguments: &[&str]) -> anyhow::Result<Value> {
    let output = run(arguments);
    let printed = String::from_utf8_lossy(&output.stderr);
    anyhow::ensure!(output.status.success(), "vigil {} failed: {printed}", arguments.join(" "));
    Ok(serde_json::from_slice(&output.stdout)?)
}
