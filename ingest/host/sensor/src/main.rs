//! `vigil-sensor`: watches a host with the privileges that the node lacks, and tells the node what it sees.
//!
//! It takes no orders. Its own file says what it watches, and it never reads from its socket.

mod queue;
mod server;
mod settings;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use rustix::fs::Mode;

const EXAMPLES: &str = "Examples:
  vigil-sensor check
  vigil-sensor run --config sensor.yaml";

/// Watches processes, ports, files and logins for the input `host` of a Vigil node
#[derive(Parser)]
#[command(name = "vigil-sensor", version, after_help = EXAMPLES)]
struct Arguments {
    /// The file that says what is watched [default: /etc/vigil/sensor.yaml, if it exists]
    #[arg(long, global = true, value_name = "FILE", env = "VIGIL_SENSOR_CONFIG")]
    config: Option<PathBuf>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Watch the host, and serve the node
    Run,
    /// Check the file, and show what it watches
    Check,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr);
    log.with_ansi(false).with_target(false).log_internal_errors(false).init();
    let path = settings::path(arguments.config);
    let outcome = match arguments.command {
        Command::Run => settings::load_trusted(path.as_deref()).and_then(server::run),
        Command::Check => settings::check(path.as_deref()),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
