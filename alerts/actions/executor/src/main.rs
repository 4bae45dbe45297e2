//! `vigil-executor`: the one privileged program of Vigil. It applies response actions that its own file allows.
//!
//! [`vigil_actions::executor`] makes the decisions. This program gives it sockets, a journal and a Linux host.

mod files;
mod host;
mod journal;
mod operator;
mod server;
mod settings;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use rustix::fs::Mode;
use vigil_actions::protocol::Call;

use crate::operator::Operator;

const EXAMPLES: &str = "Examples:
  vigil-executor check
  vigil-executor revert 203.0.113.7
  vigil-executor stop && vigil-executor revert --all";

/// Applies and reverts Vigil's response actions on this host
#[derive(Parser)]
#[command(name = "vigil-executor", version, after_help = EXAMPLES)]
struct Arguments {
    /// The file that says what is allowed
    #[arg(long, global = true, value_name = "FILE", default_value = "/etc/vigil/executor.yaml")]
    #[arg(env = "VIGIL_EXECUTOR_CONFIG")]
    config: PathBuf,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the node, and revert actions when they expire
    Run,
    /// Check the file and the tools that it needs, and show what it allows
    Check {
        /// Check only the text, for a file that is meant for another host
        #[arg(long)]
        syntax: bool,
    },
    /// List the active actions
    List {
        /// Also list those that have ended
        #[arg(long)]
        all: bool,
        /// Print one JSON object per action
        #[arg(long)]
        json: bool,
    },
    /// Revert actions, the last applied first
    Revert {
        /// An action's id, or a target such as an address
        #[arg(value_name = "ID|TARGET", required_unless_present = "all", conflicts_with = "all")]
        names: Vec<String>,
        /// Revert every active action
        #[arg(long)]
        all: bool,
    },
    /// Refuse new actions on this host, whatever the node says
    Stop,
    /// End a stop that was made with this program
    Resume,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
    let level = if matches!(arguments.command, Command::Run) { tracing::Level::INFO } else { tracing::Level::ERROR };
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr).with_max_level(level);
    log.with_ansi(false).with_target(false).log_internal_errors(false).init();
    match run(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(Arguments { config, command }: Arguments) -> anyhow::Result<()> {
    match command {
        Command::Run => server::run(&config),
        Command::Check { syntax } => settings::check(&config, syntax),
        Command::List { all, json } => Operator::connect(&config)?.list(all, json),
        Command::Revert { names, all } => Operator::connect(&config)?.revert(&names, all),
        Command::Stop => Operator::connect(&config)?.switch(Call::Stop),
        Command::Resume => Operator::connect(&config)?.switch(Call::Resume),
    }
}

/// A closed pipe must not interrupt a revert.
fn print_line(line: impl std::fmt::Display) {
    let _ = writeln!(std::io::stdout(), "{line}");
}
