//! The events of the search benchmark, in portions, so that their number is not limited by memory.

use std::fmt::Write;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::Context;
use serde_json::Value;

use crate::load::{LEVELS, PROGRAMS, Random, START_MS, rfc3339, short_message};

/// Number of events, unless they come from a file or `VIGIL_BENCH_EVENTS` is set.
const EVENTS: u64 = 1_000_000;
/// Events in a portion.
const PORTION: usize = 100_000;
const HOSTS: u64 = 200;
/// Average time between two events.
const STEP_MS: u64 = 4;

/// A deterministic series of NDJSON events.
pub(super) struct Data {
    source: Source,
    /// How many to load. A file may have fewer.
    pub(super) events: u64,
}

enum Source {
    /// Log lines whose messages are drawn from these, or generated if there are none.
    Lines(Vec<Line>),
    /// An NDJSON file.
    File(PathBuf),
}

/// What a program logged. `service` and `message` are JSON strings, with their quotes.
struct Line {
    service: String,
    level: &'static str,
    message: String,
}

impl Data {
    /// Reads `VIGIL_BENCH_DATA`, `VIGIL_BENCH_LINES` and `VIGIL_BENCH_EVENTS`.
    pub(super) fn from_environment() -> anyhow::Result<Data> {
        let (source, usual) = match (std::env::var_os("VIGIL_BENCH_DATA"), std::env::var_os("VIGIL_BENCH_LINES")) {
            (Some(_), Some(_)) => anyhow::bail!("give either --data or --lines"),
            (Some(file), None) => (Source::File(file.into()), u64::MAX),
            (None, Some(dir)) => (Source::Lines(read_lines(Path::new(&dir))?), EVENTS),
            (None, None) => (Source::Lines(Vec::new()), EVENTS),
        };
        let events = std::env::var("VIGIL_BENCH_EVENTS").map_or(Ok(usual), |number| number.parse());
        Ok(Data { source, events: events.context("--events takes a whole number")? })
    }

    /// Passes the events with these numbers to `take`. A file is read from its start, whatever the first number.
    pub(super) fn portions(
        &self,
        numbers: Range<u64>,
        mut take: impl FnMut(String) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        match &self.source {
            Source::Lines(lines) => {
                let end = numbers.end;
                let portion = |first: u64| generate(first..end.min(first + PORTION as u64), lines);
                numbers.step_by(PORTION).map(portion).try_for_each(take)
            }
            Source::File(path) => {
                let file = File::open(path).with_context(|| path.display().to_string())?;
                let lines = BufReader::new(file).lines().filter(|line| !line.as_ref().is_ok_and(String::is_empty));
                let mut lines = lines.take((numbers.end - numbers.start) as usize).peekable();
                while lines.peek().is_some() {
                    let portion = lines.by_ref().take(PORTION).map(|line| line.map(|line| line + "\n"));
                    take(portion.collect::<Result<String, _>>()?)?;
                }
                Ok(())
            }
        }
    }
}

/// Reads the `*.log` files of a folder. Each is a service.
fn read_lines(dir: &Path) -> anyhow::Result<Vec<Line>> {
    let entries = fs::read_dir(dir).with_context(|| dir.display().to_string())?;
    let mut files = entries.map(|entry| entry.map(|entry| entry.path())).collect::<Result<Vec<_>, _>>()?;
    files.retain(|file| file.extension().is_some_and(|ending| ending == "log"));
    files.sort();
    let mut lines = Vec::new();
    for file in files {
        let service = quoted(&file.file_stem().unwrap_or_default().to_string_lossy().to_lowercase());
        let line = |text: &str| Line { service: service.clone(), level: level_of(text), message: quoted(text) };
        lines.extend(String::from_utf8_lossy(&fs::read(&file)?).lines().filter(|text| !text.is_empty()).map(line));
    }
    anyhow::ensure!(!lines.is_empty(), "{} has no *.log file with lines", dir.display());
    Ok(lines)
}

fn level_of(message: &str) -> &'static str {
    let message = message.to_lowercase();
    let signs = [("error", "error"), ("fail", "error"), ("warn", "warn")];
    signs.into_iter().find(|(sign, _)| message.contains(sign)).map_or("info", |(_, level)| level)
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

/// Generates events of about 250 bytes. An event's number determines its time.
fn generate(numbers: Range<u64>, lines: &[Line]) -> String {
    let mut random = Random::new(numbers.start);
    let mut out = String::new();
    for n in numbers {
        let time = rfc3339(START_MS + n * STEP_MS + random.below(STEP_MS));
        let Line { service, level, message } = match lines {
            [] => &generate_line(&time, &mut random),
            _ => &lines[random.below(lines.len() as u64) as usize],
        };
        let host = random.below(HOSTS);
        let trace = random.next();
        writeln!(
            out,
            r#"{{"ts":"{time}","host":"host-{host:03}","service":{service},"level":"{level}","trace_id":"{trace:016x}","message":{message}}}"#
        )
        .expect("a string takes everything");
    }
    out
}

/// As in real logs, the message starts with the program's own note of the time, the level and a thread.
fn generate_line(time: &str, random: &mut Random) -> Line {
    let level = random.pick(&LEVELS);
    let mut message = format!("{} {} {} [{}] ", &time[..10], &time[11..23], level.to_uppercase(), random.below(32));
    let program = short_message(random, &mut message);
    Line { service: quoted(PROGRAMS[program]), level, message: quoted(&message) }
}
