//! `vigil log-level`: shows or changes how much a running node logs.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use vigil_backend::{LogLevel, LogLevelRequest, LogLevels, LogModule};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::parse_duration;

use crate::Context;
use crate::args::template;
use crate::output::stdout;
use crate::output::table::{Cell, Table};

const PATH: &str = "/v1/logging";

/// Arguments of `vigil log-level`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil log-level\n  vigil log-level debug --module replication\n  \
        vigil log-level info --for 2h\n  vigil log-level --reset\n",
    help_template = template()
)]
pub(crate) struct LogLevelArgs {
    /// The new level; without it, the levels in force are shown
    #[arg(value_parser = one_of(&LogLevel::ALL, LogLevel::name))]
    level: Option<LogLevel>,
    /// Change only these parts of the node
    #[arg(long = "module", short, value_name = "MODULE", value_delimiter = ',', requires = "level")]
    #[arg(value_parser = one_of(&LogModule::ALL, LogModule::name))]
    modules: Vec<LogModule>,
    /// Go back to the default after this time [default: 15m]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration, requires = "level")]
    duration: Option<Duration>,
    /// Keep the level until the node restarts
    #[arg(long, requires = "level", conflicts_with = "duration")]
    until_restart: bool,
    /// Go back to the default now, in all modules
    #[arg(long, conflicts_with_all = ["level", "modules", "duration", "until_restart"])]
    reset: bool,
}

/// Returns a parser that accepts the names of `values`, and lists them in the help.
fn one_of<T>(values: &'static [T], name: fn(T) -> &'static str) -> impl TypedValueParser<Value = T>
where
    T: Copy + Send + Sync + 'static,
{
    let names = PossibleValuesParser::new(values.iter().map(|value| name(*value)));
    names.map(move |given| *values.iter().find(|value| name(**value) == given).expect("clap accepts only these names"))
}

/// Runs `vigil log-level`.
pub(crate) fn run(context: &Context, args: LogLevelArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let answer = match args.level {
        Some(level) => {
            let for_s = args.duration.map(|duration| duration.as_secs());
            let request = LogLevelRequest { level, modules: args.modules, for_s, until_restart: args.until_restart };
            client.put(PATH, &request)?
        }
        None if args.reset => client.delete(PATH, &[])?,
        None => client.fetch(PATH, &[])?,
    };
    let mut out = stdout();
    if context.style.json {
        writeln!(out, "{}", String::from_utf8_lossy(&answer).trim_end())?;
    } else {
        out.write_all(table(&read_json(&answer)?).render(&context.style.uncut()).0.as_bytes())?;
    }
    out.flush()?;
    Ok(Exit::Ok)
}

fn table(levels: &LogLevels) -> Table {
    let mut table = Table::new(["module", "level", "until"]);
    table.push(vec![Cell::text("(default)"), Cell::text(&levels.default), Cell::text("-")]);
    for set in &levels.overrides {
        let until = set.until.as_deref().unwrap_or("restart");
        table.push(vec![Cell::text(set.module.name()), Cell::text(set.level.name()), Cell::text(until)]);
    }
    table
}
