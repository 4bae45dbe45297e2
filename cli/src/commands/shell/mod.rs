//! `vigil shell`: an interactive query shell with history, completion and a pager.

mod command;
mod complete;
mod pager;

use std::path::PathBuf;

use clap::Args;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{Config, Editor};
use vigil_client::{Client, Exit, Failure};

use crate::Context;
use crate::args::query::QuerySelection;
use crate::args::template;
use crate::commands::query::{Format, Pages, Printer};
use crate::output::{Paint, print_stderr};
use command::Command;
use complete::Completer;

/// Maximum number of history lines.
const HISTORY_LINES: usize = 1_000;
/// Number of values listed for a field, unless `\limit` is set.
const VALUES: usize = 100;
const PROMPT: &str = "vigil> ";

/// Arguments of `vigil shell`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil shell\n  vigil shell --from -1h\n  echo 'level:error | stats count()' | vigil shell\n",
    after_help = command::HELP,
    help_template = template()
)]
pub(crate) struct ShellArgs {
    /// Events from this time on, until changed with `\from`
    #[arg(long, visible_alias = "since", allow_hyphen_values = true, value_name = "TIME")]
    from: Option<String>,
    /// Class of records, such as logs, metrics, traces or audit
    #[arg(long)]
    class: Option<String>,
}

/// Reads and executes lines until the input ends.
pub(crate) fn run(context: &Context, args: &ShellArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let question = QuerySelection { from: args.from.clone(), class: args.class.clone(), ..QuerySelection::default() };
    let mut shell = Shell { context, client: &client, question, limit: None, format: None, explain: false };
    // Report an unreachable node now, rather than after the first query is typed.
    client
        .fetch("/v1/status", &[])
        .or_else(|failure| if failure.exit == Exit::Unreachable { Err(failure) } else { Ok(Vec::new()) })?;
    let mut editor = editor(&client)?;
    let history = history_file();
    if let Some(file) = &history {
        // There is no history on the first run.
        let _ = editor.load_history(file);
    }
    let exit = shell.read(&mut editor);
    if let Some(file) = &history {
        save(&mut editor, file);
    }
    exit
}

type Lines = Editor<Completer, FileHistory>;

fn editor(client: &Client) -> Result<Lines, Failure> {
    let config = Config::builder().max_history_size(HISTORY_LINES).and_then(|config| config.history_ignore_dups(true));
    let config = config.map_err(|error| broken(&error))?.auto_add_history(true).build();
    let mut editor = Editor::with_config(config).map_err(|error| broken(&error))?;
    editor.set_helper(Some(Completer::of(client)));
    Ok(editor)
}

/// `$XDG_STATE_HOME/vigil/history`, else `~/.local/state/vigil/history`.
fn history_file() -> Option<PathBuf> {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let state = set("XDG_STATE_HOME").or_else(|| set("HOME").map(|home| home.join(".local/state")))?;
    Some(state.join("vigil").join("history"))
}

/// Saves the history. A failure is reported but not fatal.
fn save(editor: &mut Lines, file: &std::path::Path) {
    let made = file.parent().map_or(Ok(()), std::fs::create_dir_all);
    if let Err(error) = made.map_err(ReadlineError::from).and_then(|()| editor.save_history(file)) {
        print_stderr(&format!("cannot save the history in {}: {error}", file.display()));
    }
}

fn broken(error: &ReadlineError) -> Failure {
    Failure::new(Exit::No, format!("cannot read input: {error}"))
}

struct Shell<'a> {
    context: &'a Context,
    client: &'a Client,
    question: QuerySelection,
    /// `None` leaves the row limit to the query or the node.
    limit: Option<usize>,
    format: Option<Format>,
    explain: bool,
}

impl Shell<'_> {
    /// Executes lines until the input ends. Errors are reported and do not end the shell.
    fn read(&mut self, editor: &mut Lines) -> Result<Exit, Failure> {
        loop {
            match editor.readline(PROMPT) {
                Ok(line) => match self.line(line.trim()) {
                    Ok(true) => {}
                    Ok(false) => return Ok(Exit::Ok),
                    Err(failure) => print_stderr(&failure.to_string()),
                },
                Err(ReadlineError::Interrupted) => self.context.style.note("(Ctrl-D or \\q ends)"),
                Err(ReadlineError::Eof) => return Ok(Exit::Ok),
                Err(error) => return Err(broken(&error)),
            }
        }
    }

    /// Executes one line. Returns `false` to quit.
    fn line(&mut self, line: &str) -> Result<bool, Failure> {
        match Command::read(line)? {
            Command::Nothing => {}
            Command::Quit => return Ok(false),
            Command::Help => print_stderr(command::HELP.trim_end()),
            Command::From(time) => self.question.from = time,
            Command::To(time) => self.question.to = time,
            Command::Limit(limit) => self.limit = Some(limit),
            Command::Output(format) => self.format = format,
            Command::Explain => {
                self.explain = !self.explain;
                self.context.style.note(if self.explain { "plans are shown" } else { "plans are not shown" });
            }
            Command::Fields => self.ask("* | field_names")?,
            Command::Values(field) => {
                self.ask(&format!("* | field_values {field} limit {}", self.limit.unwrap_or(VALUES)))?
            }
            Command::Query(text) => self.ask(&text)?,
        }
        Ok(true)
    }

    fn ask(&self, text: &str) -> Result<(), Failure> {
        let question = QuerySelection { query: vec![text.to_owned()], ..self.question.clone() };
        let mut pages = Pages::new(self.client, &question, self.limit.unwrap_or(usize::MAX), None)
            .explained(self.explain)
            .usual(self.limit.is_none());
        let mut printer =
            Printer { style: self.context.style, format: self.format, ids: false, csv: None, no_formulas: false };
        let mut shown = Vec::new();
        let mut notes = Vec::new();
        let mut rows = 0;
        while let Some(answer) = pages.next()? {
            notes.extend(printer.page(&answer.rows, &mut shown)?);
            notes.extend(answer.notes());
            notes.extend(answer.explanation());
            rows += answer.rows.len();
        }
        pager::show(&shown, &self.context.style)?;
        let style = &self.context.style;
        notes.iter().for_each(|note| print_stderr(&style.paint_error(Paint::Yellow, note.trim_end())));
        style.note(&format!("({rows} rows)"));
        Ok(())
    }
}
