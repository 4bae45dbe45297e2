//! `vigil plugin`: lists the plugins of a node, and tests one without a node.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use serde_json::Value;
use vigil_backend::{PluginList, PluginState, PluginStatus};
use vigil_client::{Exit, Failure};
use vigil_model::units::{count_text, events_text, size_round, size_text};
use vigil_plugins::{Definition, Kind, PluginError, Trial, try_plugin};
use vigil_settings::{Layers, load};

use crate::Context;
use crate::args::{ConfigFlag, template};
use crate::output::relative_time::now;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, print_stderr, stdout};

const SAMPLE_BYTES_MAX: u64 = vigil_plugins::limits::QUARANTINE_BYTES_MAX;
/// An ordinary event, and those on which plugins commonly fail.
const SAMPLES: &str = r#"{"level":"info","host":"web-1","message":"user signed in","status":200}
{"level":"error","message":"two lines,\n\"quotes\" and \u00fcml\u00e4uts","tags":["a","b"],"took":0.25}
{"note":"an event without a message","user":{"id":7,"name":null}}
"#;

/// Arguments of `vigil plugin`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil plugin list\n  vigil plugin test redact --events sample.log\n",
    help_template = template()
)]
pub(crate) struct PluginArgs {
    #[command(subcommand)]
    command: PluginCommand,
}

#[derive(Debug, Subcommand)]
enum PluginCommand {
    /// Show the state of the node's plugins
    #[command(before_help = "Examples:\n  vigil plugin list\n  vigil plugin list --json\n", help_template = template())]
    List,
    /// Run a plugin on sample events without a node, and print what it returns
    #[command(
        before_help = "Examples:\n  vigil plugin test -- python3 redact.py\n  \
            vigil plugin test redact --config vigil.yaml --events sample.log\n  \
            vigil plugin test --kind input --cursor 41 -- ./orders\n",
        help_template = template()
    )]
    Test(TestArgs),
}

#[derive(Debug, Args)]
struct TestArgs {
    /// A plugin in the settings
    #[arg(required_unless_present = "program", conflicts_with_all = ["program", "kind"])]
    name: Option<String>,
    /// What the program is: input, transform or output
    #[arg(long, value_parser = Kind::parse, default_value = "transform")]
    kind: Kind,
    /// Send the events of this file, or - for stdin, instead of three built-in ones
    #[arg(long, value_name = "FILE")]
    events: Option<PathBuf>,
    /// Ask an input for the events after this cursor
    #[arg(long, value_name = "JSON", value_parser = |text: &str| text.parse::<Value>())]
    cursor: Option<Value>,
    #[command(flatten)]
    config: ConfigFlag,
    /// A program and its arguments, instead of a name
    #[arg(last = true)]
    program: Vec<String>,
}

/// Runs `vigil plugin`.
pub(crate) fn run(context: &Context, args: &PluginArgs) -> Result<Exit, Failure> {
    match &args.command {
        PluginCommand::List => list(context),
        PluginCommand::Test(args) => test(context, args),
    }
}

fn list(context: &Context) -> Result<Exit, Failure> {
    let list: PluginList = context.client()?.fetch_json("/v1/plugins", &[])?;
    if context.style.json {
        print_json(&serde_json::to_vec(&list).map_err(io::Error::from)?)?;
    } else if list.plugins.is_empty() {
        context.style.note("no plugins; each node runs those of its own setting `plugins`");
    } else {
        let mut table = Table::new(["name", "kind", "state", "events", "dropped", "failures", "memory"]);
        list.plugins.iter().for_each(|plugin| table.push(row(plugin)));
        table.print(&context.style)?;
        let mut out = stdout();
        for plugin in &list.plugins {
            for note in notes(plugin) {
                writeln!(
                    out,
                    "{}",
                    context.style.paint(Paint::Yellow, &one_line(&format!("{}: {note}", plugin.name)))
                )?;
            }
        }
        out.flush()?;
    }
    Ok(Exit::Ok)
}

fn row(plugin: &PluginStatus) -> Vec<Cell> {
    let paint = match plugin.state {
        PluginState::Running => Paint::Green,
        PluginState::Failing => Paint::Red,
        _ => Paint::Dim,
    };
    vec![
        Cell::text(&plugin.name).paint(Paint::Cyan),
        Cell::text(&plugin.kind),
        Cell::text(&plugin.state.to_string()).paint(paint),
        Cell::number(&count_text(plugin.events)),
        Cell::number(&count_text(plugin.dropped)),
        Cell::number(&count_text(plugin.failures)),
        Cell::number(&size_round(plugin.memory_bytes)),
    ]
}

fn notes(plugin: &PluginStatus) -> Vec<String> {
    let mut notes = Vec::from_iter(plugin.problem.clone());
    notes.extend(plugin.quarantine.as_ref().map(|file| format!("events that break it are in {file}")));
    if plugin.untransformed > 0 {
        notes.push(format!("{} went on untransformed; search for plugin.error:*", events_text(plugin.untransformed)));
    }
    notes
}

fn test(context: &Context, args: &TestArgs) -> Result<Exit, Failure> {
    let definition = definition(args)?;
    let is_input = definition.kind == Kind::Input;
    if (is_input && args.events.is_some()) || (!is_input && args.cursor.is_some()) {
        return Err(Failure::new(Exit::Usage, "--cursor is for inputs, and --events for transforms and outputs"));
    }
    let samples = args.events.as_deref().map_or_else(|| Ok(SAMPLES.into()), read_samples)?;
    let cursor = serde_json::value::to_raw_value(&args.cursor).map_err(io::Error::from)?;
    let show_stderr = |line: &str| print_stderr(&format!("stderr: {line}"));
    let trial = try_plugin(&definition, &samples, &cursor, now(), show_stderr).map_err(|error| failure(&error))?;
    if !is_input && trial.sent == 0 {
        return Err(Failure::new(Exit::Usage, "the sample has no events, so nothing was tested"));
    }
    let mut out = stdout();
    trial.returned.iter().try_for_each(|event| writeln!(out, "{event}"))?;
    out.flush()?;
    if !trial.has_ended {
        context.style.note("warning: the plugin did not end within a second of the end of its stdin, and was killed");
    }
    if !trial.rejected.is_empty() {
        for (number, error) in &trial.rejected {
            print_stderr(&one_line(&format!("event {number}: {error}")));
        }
        let message = format!("the plugin failed on {} of {}", trial.rejected.len(), events_text(trial.sent as u64));
        return Err(
            Failure::new(Exit::No, message).hint("a node treats these as `on_failure` says, and stores the others")
        );
    }
    let memory = size_round(trial.resident_bytes);
    context.style.note(&format!("ok: {}; {memory} of memory", summary(definition.kind, &trial)));
    Ok(Exit::Ok)
}

fn definition(args: &TestArgs) -> Result<Definition, Failure> {
    let Some(name) = &args.name else {
        return Ok(Definition::new("test", args.kind, args.program.clone(), &std::env::current_dir()?));
    };
    let loaded = load(&Layers::of_process(args.config.config.clone(), Vec::new()));
    super::config::report(&loaded)?;
    vigil_settings::plugins(&loaded.sections).definitions.remove(name).ok_or_else(|| {
        Failure::new(Exit::Usage, format!("the settings have no plugin `{name}`"))
            .hint("name their file with --config, or a program after `--`")
    })
}

fn read_samples(path: &Path) -> Result<Vec<u8>, Failure> {
    let unreadable = |error| Failure::new(Exit::Usage, format!("cannot read {}: {error}", path.display()));
    let reader: Box<dyn Read> =
        if path == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(path).map_err(unreadable)?) };
    let mut bytes = Vec::new();
    reader.take(SAMPLE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() as u64 > SAMPLE_BYTES_MAX {
        return Err(Failure::new(Exit::Usage, format!("a sample has at most {}", size_text(SAMPLE_BYTES_MAX))));
    }
    Ok(bytes)
}

fn failure(error: &PluginError) -> Failure {
    let failure = Failure::new(Exit::No, error.to_string());
    match error {
        PluginError::Timeout(_) => failure.hint("end each answer with a line break, and flush stdout"),
        PluginError::Unstorable(refusal) => failure.hint(refusal.to_string()),
        _ => failure,
    }
}

fn summary(kind: Kind, trial: &Trial) -> String {
    let sent = events_text(trial.sent as u64);
    let returned = events_text(trial.returned.len() as u64);
    match (kind, &trial.cursor) {
        (Kind::Input, Some(cursor)) => format!("{returned}, up to the cursor {}", one_line(cursor.get())),
        (Kind::Input, None) => format!("{returned}, and the cursor has not moved"),
        (Kind::Transform, _) => format!("{sent} sent, {} dropped", trial.sent - trial.returned.len()),
        (Kind::Output, _) => format!("{sent} confirmed"),
    }
}
