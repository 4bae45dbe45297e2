//! `vigil-model-runner`: a transform plugin that scores events with ONNX models.
//!
//! The node sends the models in the first line of the protocol, and starts a new process when they change. This program
//! opens no file.

mod error;
mod graph;
mod network;
mod protocol;
mod scorer;
mod trees;

use std::io::{self, BufWriter};
use std::process::ExitCode;

const USAGE: &str = "This is a plugin, and takes no arguments. Name it in a node's settings:

plugins:
  models: {kind: transform, command: [vigil-model-runner]}
pipeline: [normalise, {plugin: models}]";

fn main() -> ExitCode {
    if let Some(argument) = std::env::args_os().nth(1) {
        println!("vigil-model-runner {}\n{USAGE}", env!("CARGO_PKG_VERSION"));
        return if argument == "--help" || argument == "--version" { ExitCode::SUCCESS } else { ExitCode::from(2) };
    }
    match protocol::serve(io::stdin().lock(), BufWriter::new(io::stdout().lock())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("vigil-model-runner: {error}");
            ExitCode::FAILURE
        }
    }
}
