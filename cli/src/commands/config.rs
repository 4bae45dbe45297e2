//! `vigil config`: checks, shows, writes and reloads settings.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use vigil_client::{Exit, Failure};
use vigil_runtime::{ReloadOutcome, ReloadRequest};
use vigil_settings::{Layers, Loaded, Problem, Severity, commented_file, load, origin_rows};

use crate::Context;
use crate::args::{ConfigFlag, template};
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, stdout};

/// Less than the 90 seconds that systemd allows by default.
const RELOAD_PATIENCE: Duration = Duration::from_secs(80);
const RELOAD_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Arguments of `vigil config`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil config init > vigil.yaml\n  vigil config check vigil.yaml\n  vigil config show --origin\n",
    help_template = template()
)]
pub(crate) struct ConfigArgs {
    #[command(subcommand)]
    action: ConfigCommand,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Report every problem with its file, line and column
    Check {
        /// File to check; defaults to the files that a node would read
        file: Option<PathBuf>,
        /// Fail on warnings too
        #[arg(long)]
        deny_warnings: bool,
        #[command(flatten)]
        flag: ConfigFlag,
    },
    /// Print the effective settings
    Show {
        /// Also show where each value came from
        #[arg(long)]
        origin: bool,
        #[command(flatten)]
        flag: ConfigFlag,
    },
    /// Print a commented file with every default
    Init,
    /// Make a node on this machine reload its settings, and fail if it refuses them
    Reload {
        /// The node's process id, which is $MAINPID in a systemd unit
        #[arg(long, value_parser = clap::value_parser!(i32).range(1..))]
        pid: i32,
        /// The node's data directory, unless the settings name it
        #[arg(long, value_name = "DIR")]
        data_dir: Option<PathBuf>,
        #[command(flatten)]
        flag: ConfigFlag,
    },
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: ConfigArgs) -> Result<Exit, Failure> {
    match args.action {
        ConfigCommand::Check { file, deny_warnings, flag } => check(context, file.or(flag.config), deny_warnings),
        ConfigCommand::Show { origin, flag } => show(&context.style, flag.config, origin),
        ConfigCommand::Init => init(),
        ConfigCommand::Reload { pid, data_dir, flag } => reload(&context.style, pid, data_dir, flag.config),
    }
}

fn check(context: &Context, file: Option<PathBuf>, deny_warnings: bool) -> Result<Exit, Failure> {
    let style = &context.style;
    let loaded = load(&Layers::of_process(file, Vec::new()));
    let bad = loaded.has_errors() || (deny_warnings && !loaded.problems.is_empty());
    let mut out = stdout();
    if style.json {
        let problems: Vec<_> = loaded.problems.iter().map(Problem::json).collect();
        writeln!(out, "{}", json!({"ok": !bad, "files": files(&loaded), "problems": problems}))?;
    } else {
        loaded.problems.iter().try_for_each(|problem| writeln!(out, "{}", drawn(problem, style)))?;
    }
    out.flush()?;
    super::match_count::note_each(context, &loaded.search_filters());
    style.note(&outcome(&loaded));
    Ok(if bad { Exit::Config } else { Exit::Ok })
}

fn files(loaded: &Loaded) -> Vec<String> {
    loaded.files.iter().map(|file| file.display().to_string()).collect()
}

fn drawn(problem: &Problem, style: &OutputStyle) -> String {
    let paint = if problem.severity == Severity::Error { Paint::Red } else { Paint::Yellow };
    let severity = style.paint(paint, &problem.severity.to_string());
    format!("{}: {severity}: {}", problem.origin, problem.message)
}

fn outcome(loaded: &Loaded) -> String {
    let count = |severity| match loaded.problems.iter().filter(|problem| problem.severity == severity).count() {
        1 => format!("1 {severity}"),
        n => format!("{n} {severity}s"),
    };
    let read = if loaded.files.is_empty() { "no settings file".to_owned() } else { files(loaded).join(", ") };
    format!("{read}: {}, {}", count(Severity::Error), count(Severity::Warning))
}

fn show(style: &OutputStyle, file: Option<PathBuf>, origin: bool) -> Result<Exit, Failure> {
    let loaded = load(&Layers::of_process(file, Vec::new()));
    report(&loaded)?;
    let rows = origin_rows(&loaded);
    let mut out = stdout();
    if style.json {
        let list: Vec<_> =
            rows.iter().map(|[path, value, from]| json!({"setting": path, "value": value, "origin": from})).collect();
        writeln!(out, "{}", json!(list))?;
    } else {
        out.write_all(table(&rows, origin).render(&style.uncut()).0.as_bytes())?;
    }
    out.flush()?;
    Ok(Exit::Ok)
}

fn table(rows: &[[String; 3]], origin: bool) -> Table {
    let head = ["setting", "value", "origin"];
    let columns = if origin { 3 } else { 2 };
    let mut table = Table::new(head.into_iter().take(columns));
    for row in rows {
        let paints = [Paint::Cyan, Paint::Plain, Paint::Dim];
        let cells = row.iter().zip(paints).take(columns);
        table.push(cells.map(|(text, paint)| Cell::text(text).paint(paint)).collect());
    }
    table
}

fn reload(style: &OutputStyle, pid: i32, data_dir: Option<PathBuf>, file: Option<PathBuf>) -> Result<Exit, Failure> {
    let loaded = load(&Layers::of_process(file, Vec::new()));
    report(&loaded)?;
    let data_dir = data_dir.or_else(|| data_dir_flag_of(pid)).unwrap_or_else(|| loaded.settings().data_dir);
    let unknown = |why: String| {
        Failure::new(Exit::Partial, format!("the node was told to reload, but {why}"))
            .hint(format!("check that {} is its data directory, and see `vigil status`", data_dir.display()))
    };
    // The node reloads even if it cannot be asked for the outcome.
    let request = ReloadRequest::place(&data_dir, std::process::id());
    if let Err(error) = kill_process(Pid::from_raw(pid).expect("the option is positive"), Signal::HUP) {
        request.iter().for_each(ReloadRequest::remove);
        return Err(Failure::new(Exit::Unreachable, format!("cannot signal process {pid}: {error}")));
    }
    let request = request.map_err(|error| unknown(format!("cannot be asked for the outcome: {error}")))?;

    let deadline = Instant::now() + RELOAD_PATIENCE;
    while request.outcome().is_none() && Instant::now() < deadline {
        std::thread::sleep(RELOAD_POLL_INTERVAL);
    }
    let outcome = request.outcome();
    request.remove();
    let outcome = outcome.ok_or_else(|| unknown("has not said whether it took the settings".to_owned()))?;
    match outcome {
        ReloadOutcome::Applied => style.note("the node has reloaded its settings"),
        ReloadOutcome::NeedsRestart => style.note("the node has reloaded its settings; some changes need a restart"),
        ReloadOutcome::Refused => {
            return Err(Failure::new(Exit::Config, "the node has refused the settings, and keeps the previous ones")
                .hint("its log and `vigil status` give the reason"));
        }
    }
    Ok(Exit::Ok)
}

/// Returns the `--data-dir` with which a process was started. A drop-in may add that to `ExecStart` alone.
fn data_dir_flag_of(pid: i32) -> Option<PathBuf> {
    let process = Path::new("/proc").join(pid.to_string());
    let command_line = std::fs::read_to_string(process.join("cmdline")).ok()?;
    let (_, after_flag) = command_line.split_once("\0--data-dir")?;
    let value = after_flag.strip_prefix(['=', '\0'])?.split('\0').next()?;
    Some(process.join("cwd").join(value))
}

fn init() -> Result<Exit, Failure> {
    let sources = Layers::of_process(Some(PathBuf::new()), Vec::new());
    let mut out = stdout();
    out.write_all(commented_file(&sources.variables).as_bytes())?;
    out.flush()?;
    Ok(Exit::Ok)
}

/// Prints warnings to stderr. If there are errors, fails with a list of all problems.
pub(super) fn report(loaded: &Loaded) -> Result<(), Failure> {
    let lines: Vec<String> = loaded.problems.iter().map(Problem::to_string).collect();
    if loaded.has_errors() {
        let message = format!("the configuration is wrong\n{}", lines.join("\n"));
        return Err(Failure::new(Exit::Config, message));
    }
    lines.iter().for_each(|line| crate::output::print_stderr(line));
    Ok(())
}
