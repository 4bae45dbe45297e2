//! Reads the commands of a script.

use vigil_promql::Level;

use super::notation::{self, SeriesLine, StartTimesLine, milliseconds};
use super::{Result, invalid};

/// A command with the lines that belong to it.
pub(super) struct Block<'a> {
    pub(super) line: usize,
    pub(super) head: &'a str,
    body: Vec<&'a str>,
}

pub(super) enum Command {
    Clear,
    Load(Load),
    Eval(Case),
}

pub(super) struct Load {
    pub(super) interval: i64,
    /// Whether classic histograms are also stored as native ones with custom buckets.
    pub(super) converts_classic: bool,
    pub(super) series: Vec<SeriesLine>,
    pub(super) start_times: Vec<StartTimesLine>,
}

/// Evenly spaced times in milliseconds.
#[derive(Clone, Copy)]
pub(super) struct Grid {
    pub(super) start: i64,
    pub(super) end: i64,
    pub(super) step: i64,
}

#[derive(Clone, Copy)]
pub(super) enum Times {
    At(i64),
    Range(Grid),
}

pub(super) struct Case {
    pub(super) query: String,
    pub(super) times: Times,
    pub(super) expected: Expected,
}

#[derive(Default)]
pub(super) struct Expected {
    pub(super) fails: bool,
    pub(super) is_ordered: bool,
    /// Annotations that must be there, each with the script's message or pattern, which may be empty.
    pub(super) annotations: Vec<(Level, String)>,
    /// Levels of which there must be no annotation.
    pub(super) absent_levels: Vec<Level>,
    pub(super) string: Option<String>,
    /// The times of the samples, if the result is a range vector.
    pub(super) range_vector: Option<Grid>,
    pub(super) series: Vec<SeriesLine>,
}

/// Splits a script into commands. An empty line or a comment does not end one.
pub(super) fn blocks(text: &str) -> Vec<Block<'_>> {
    let mut blocks: Vec<Block<'_>> = Vec::new();
    for (index, line) in text.lines().map(str::trim).enumerate() {
        let word = line.split_whitespace().next().unwrap_or("#");
        let is_command = matches!(word, "clear" | "load" | "load_with_nhcb" | "eval") || word.starts_with("eval_");
        match blocks.last_mut() {
            _ if word.starts_with('#') => {}
            Some(block) if !is_command => block.body.push(line),
            _ => blocks.push(Block { line: index + 1, head: line, body: Vec::new() }),
        }
    }
    blocks
}

impl Block<'_> {
    pub(super) fn parse(&self) -> Result<Command> {
        let mut rest = self.head;
        match word(&mut rest) {
            "clear" => Ok(Command::Clear),
            command @ ("load" | "load_with_nhcb") => self.load(command, rest).map(Command::Load),
            command if command.starts_with("eval") => self.case(command, rest).map(Command::Eval),
            _ => Err(invalid("command", self.head)),
        }
    }

    fn load(&self, command: &str, interval: &str) -> Result<Load> {
        let (start_times, series): (Vec<&str>, Vec<&str>) = self.body.iter().partition(|line| line.contains("@st "));
        Ok(Load {
            interval: milliseconds(interval)?,
            converts_classic: command == "load_with_nhcb",
            series: series.into_iter().map(notation::series_line).collect::<Result<_>>()?,
            start_times: start_times.into_iter().map(notation::start_times_line).collect::<Result<_>>()?,
        })
    }

    fn case(&self, command: &str, mut rest: &str) -> Result<Case> {
        let times = match word(&mut rest) {
            "instant" => Times::At(time_after("at", &mut rest)?),
            "range" => Times::Range(grid(&mut rest)?),
            _ => return Err(invalid("kind of query", self.head)),
        };
        let mut expected = Expected::default();
        // The older commands, such as `eval_fail`, carry one expectation in their name.
        if let Some(expectation) = command.strip_prefix("eval_") {
            expected.add(expectation)?;
        }
        for line in self.body.iter().filter(|line| !line.starts_with("expected_fail_")) {
            match line.strip_prefix("expect ") {
                Some(expectation) => expected.add(expectation)?,
                None => expected.series.push(notation::series_line(line)?),
            }
        }
        Ok(Case { query: rest.to_owned(), times, expected })
    }
}

impl Expected {
    fn add(&mut self, line: &str) -> Result<()> {
        let mut rest = line;
        match word(&mut rest) {
            "fail" => self.fails = true,
            "ordered" => self.is_ordered = true,
            "warn" => self.annotations.push((Level::Warning, rest.to_owned())),
            "info" => self.annotations.push((Level::Info, rest.to_owned())),
            "no_warn" => self.absent_levels.push(Level::Warning),
            "no_info" => self.absent_levels.push(Level::Info),
            "string" => self.string = Some(notation::quoted(&mut rest)?),
            "range" if word(&mut rest) == "vector" => self.range_vector = Some(grid(&mut rest)?),
            _ => return Err(invalid("expectation", line)),
        }
        Ok(())
    }
}

/// Removes the first word from `rest` and returns it.
fn word<'a>(rest: &mut &'a str) -> &'a str {
    let text = rest.trim_start();
    let (word, after) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    *rest = after.trim_start();
    word
}

fn grid(rest: &mut &str) -> Result<Grid> {
    Ok(Grid { start: time_after("from", rest)?, end: time_after("to", rest)?, step: time_after("step", rest)? })
}

fn time_after(keyword: &str, rest: &mut &str) -> Result<i64> {
    if word(rest) == keyword { milliseconds(word(rest)) } else { Err(invalid("time", rest)) }
}
