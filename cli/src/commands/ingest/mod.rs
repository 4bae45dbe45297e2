//! `vigil ingest`: sends files and stdin to a node and reports the result.

mod batch;
mod compression;
mod dry_run;
pub(super) mod input;
mod json_objects;
mod local_decoding;
mod progress;
mod send;
mod table;

use std::io::Write;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use crossbeam_channel::Receiver;
use serde_json::json;
use vigil_client::{Exit, Failure};
use vigil_ingest::{Dates, DecoderConfig, Format};
use vigil_model::units::{count_text, events_text, parse_duration, parse_size, size_round, span_round};

use super::parse::NotationArgs;
use crate::args::template;
use crate::args::value_error::ValueError;
use crate::limits::CLIENT_BATCH_BYTES_MAX;
use crate::output::{OutputStyle, Paint, one_line, stdout};
use crate::{Context, interrupt};
use batch::Batch;
use input::Input;
use progress::Progress;
use send::Sender;

/// Maximum number of rejected lines that are printed individually.
const REJECTS_SHOWN: usize = 10;

/// Arguments of `vigil ingest`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil ingest /var/log/syslog\n  \
        vigil ingest app.ndjson.gz --time-field ts --message-field msg\n  \
        vigil ingest orders.parquet users.csv --time-field created\n  \
        vigil ingest access.log Security.evtx --dry-run          what would be sent, and how it is read\n  \
        journalctl -f -o json | vigil ingest --source journal\n",
    help_template = template()
)]
pub(crate) struct IngestArgs {
    /// Files, plain or compressed with gzip, zstd or xz; also tables: .csv, .tsv, .xlsx, Parquet, and the output of
    /// vigil export; - or no file means stdin
    #[arg(value_name = "FILE")]
    files: Vec<String>,
    /// Format of the files: auto detects it from the first lines of each; or log, csv, json, ndjson, text, syslog,
    /// access, error-log, logfmt, cef, leef, w3c, docker, cri, journal, gelf, windows-xml, evtx, or the name of a
    /// program's format
    #[arg(long, value_parser = format, default_value = "auto", value_name = "FORMAT")]
    format: Format,
    /// Value of the field `source` for events that have none; the name of a configured source replaces their own
    #[arg(long)]
    source: Option<String>,
    /// Field that holds the time (JSON); otherwise the first of _time, time, timestamp, @timestamp, ts, eventTime,
    /// EventTime, datetime, date, Timestamp, TimeCreated, __REALTIME_TIMESTAMP that parses as a time
    #[arg(long, value_name = "FIELD")]
    time_field: Option<String>,
    /// Format of that field, such as %d.%m.%Y %H:%M, if it is not a common notation
    #[arg(long, value_parser = time_format, requires = "time_field", value_name = "STRFTIME")]
    time_format: Option<String>,
    #[command(flatten)]
    notation: NotationArgs,
    /// Field that holds the message (JSON)
    #[arg(long, value_name = "FIELD")]
    message_field: Option<String>,
    /// Sheet of a workbook [default: the largest table of events]
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Size of one request
    #[arg(long, default_value = "4MiB", value_parser = batch_bytes, value_name = "SIZE")]
    batch_bytes: usize,
    /// Compress requests; auto compresses unless the node is on this machine
    #[arg(long, value_enum, default_value_t = Compress::Auto)]
    compress: Compress,
    /// How long to retry while the node is unreachable, busy or out of space
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    retry_for: Duration,
    /// Resume an earlier run, using the key that it printed: the same command on the same files sends nothing twice
    /// within a day
    #[arg(long, value_name = "KEY", value_parser = resume_key)]
    resume: Option<String>,
    /// Show what would be sent, and send nothing
    #[arg(long)]
    dry_run: bool,
}

/// Options for reading inputs.
#[derive(Clone, Debug, Default)]
struct ReadOptions {
    format: Format,
    time_field: Option<String>,
    time_format: Option<String>,
    message_field: Option<String>,
    /// Formats, time zone and handling of original lines, from the local settings.
    settings: DecoderConfig,
    /// Whether `--source` is given.
    names_source: bool,
    /// Size of one request in bytes.
    size: usize,
}

impl ReadOptions {
    /// Returns whether an option is set that is not passed to the node, so that JSON must be decoded locally too.
    fn is_local(&self) -> bool {
        self.time_format.is_some()
            || self.settings.encoding.is_some()
            || matches!(self.settings.dates, Dates::Stated(_))
            || self.settings.zone != DecoderConfig::default().zone
    }
}

/// When to compress requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Compress {
    /// Unless the node is on this machine
    Auto,
    /// Always, with zstd
    Zstd,
    /// Never
    Off,
}

/// Totals over all inputs.
#[derive(Debug, Default)]
pub(crate) struct Totals {
    /// Number of acknowledged events.
    pub(crate) accepted: u64,
    /// Number of rejected lines.
    pub(crate) rejected: u64,
    /// Number of events that were given their arrival time.
    pub(crate) time_assumed: u64,
    /// Size of the events in bytes.
    pub(crate) bytes: u64,
    /// The first rejected lines.
    pub(crate) rejects: Vec<Reject>,
}

/// A rejected line.
#[derive(Clone, Debug, PartialEq, serde::Serialize)]
pub(crate) struct Reject {
    pub(crate) file: String,
    /// Line number, starting at 1.
    pub(crate) line: u64,
    pub(crate) reason: String,
}

/// Parses a format name.
fn format(name: &str) -> Result<Format, ValueError> {
    match crate::commands::parse::format(name)? {
        Format::Custom => Err(ValueError::CustomFormat),
        format => Ok(format),
    }
}

/// Validates a time format.
fn time_format(text: &str) -> Result<String, ValueError> {
    vigil_ingest::check_time_format(text).map_err(|error| ValueError::Unparsable(error.into()))?;
    Ok(text.to_owned())
}

fn batch_bytes(text: &str) -> Result<usize, ValueError> {
    let most = CLIENT_BATCH_BYTES_MAX as u64;
    let bytes = parse_size(text).map_err(|error| ValueError::Unparsable(error.into()))?;
    if !(1..=most).contains(&bytes) {
        return Err(ValueError::BatchSize { max: most });
    }
    Ok(bytes as usize)
}

/// Validates a resume key: the prefix of all idempotency keys, to which the batch number is appended.
fn resume_key(text: &str) -> Result<String, ValueError> {
    let fits = !text.is_empty() && text.len() <= 100 && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if fits { Ok(text.to_owned()) } else { Err(ValueError::InvalidResumeKey) }
}

/// Sends all inputs, then reports the result.
pub(crate) fn run(context: &Context, args: &IngestArgs) -> Result<Exit, Failure> {
    let began = Instant::now();
    let inputs = input::open_all(&args.files, args.format == Format::Detect, args.sheet.as_deref())?;
    if args.dry_run {
        return dry_run::run(context, args, inputs);
    }
    let progress = Progress::new(context.style, &inputs);
    let run = args.resume.clone().map_or_else(send::run_name, Ok)?;
    // Batch boundaries of piped input depend on timing and differ between runs.
    let resume = inputs.iter().all(Input::is_repeatable).then(|| format!("repeat the command with --resume {run}"));
    interrupt::watch(progress.interrupt_handler(resume.clone()));
    let mut sender = Sender::new(context.client()?, args, run, progress);
    let ended = inputs.into_iter().try_for_each(|input| send_all(input, args, &mut sender));
    let (totals, progress) = sender.finish();
    progress.clear();
    show_rejects(&totals, &context.style);
    // If nothing got through, the error alone is enough.
    if ended.is_ok() || context.style.json || totals.accepted + totals.rejected > 0 {
        report(&totals, began.elapsed(), &context.style, ended.is_ok())?;
    }
    ended.map_err(|failure| resumable(failure, resume, totals.accepted))?;
    Ok(if totals.rejected > 0 { Exit::No } else { Exit::Ok })
}

/// Adds a hint on how to resume without duplicates if part of the input may have arrived.
fn resumable(failure: Failure, resume: Option<String>, accepted: u64) -> Failure {
    let interrupted = matches!(failure.exit, Exit::Partial | Exit::Unreachable);
    match resume {
        Some(resume) if interrupted || accepted > 0 => {
            let hint = failure.hint.iter().cloned().chain([format!("{resume} to send only what is missing")]);
            let hint = hint.collect::<Vec<_>>().join("; ");
            failure.hint(hint)
        }
        _ => failure,
    }
}

fn send_all(input: Input, args: &IngestArgs, sender: &mut Sender) -> Result<(), Failure> {
    batches(input, args)?.into_iter().try_for_each(|batch| sender.send(&batch?))
}

/// Builds batches on a separate thread, up to two ahead of the one being sent.
fn batches(input: Input, args: &IngestArgs) -> Result<Receiver<Result<Batch, Failure>>, Failure> {
    let (give, take) = crossbeam_channel::bounded(2);
    let reading = ReadOptions {
        format: if args.format == Format::Detect { input.format } else { args.format },
        time_field: args.time_field.clone(),
        time_format: args.time_format.clone(),
        message_field: args.message_field.clone(),
        settings: crate::commands::parse::local_decoder_config(args.source.as_deref(), &args.notation)?,
        names_source: args.source.is_some(),
        size: args.batch_bytes,
    };
    let maker =
        std::thread::Builder::new().name("reader".into()).spawn(move || batch::make_all(input, &reading, &give));
    maker.map_err(|error| Failure::new(Exit::No, format!("cannot start a thread: {error}")))?;
    Ok(take)
}

fn show_rejects(totals: &Totals, style: &OutputStyle) {
    for Reject { file, line, reason } in totals.rejects.iter().take(REJECTS_SHOWN) {
        style.note(&format!("{}:{line}: {}", one_line(file), one_line(reason)));
    }
    let more = totals.rejected.saturating_sub(totals.rejects.len().min(REJECTS_SHOWN) as u64);
    if more > 0 {
        style.note(&format!("and {} more rejected lines", count_text(more)));
    }
}

fn report(totals: &Totals, took: Duration, style: &OutputStyle, whole: bool) -> Result<(), Failure> {
    let seconds = took.as_secs_f64();
    let rate = totals.accepted as f64 / seconds.max(0.001);
    if style.json {
        let mut out = stdout();
        let accepted = totals.accepted;
        let rejected = totals.rejected;
        let bytes = totals.bytes;
        let summary = json!({
            "accepted": accepted, "rejected": rejected, "time_assumed": totals.time_assumed, "bytes": bytes,
            "seconds": seconds, "events_per_s": rate, "whole": whole, "rejects": totals.rejects,
        });
        writeln!(out, "{summary}")?;
        return Ok(out.flush()?);
    }
    style.note(&summary(totals, took, rate as u64, style, whole));
    Ok(())
}

fn summary(totals: &Totals, took: Duration, rate: u64, style: &OutputStyle, whole: bool) -> String {
    let accepted = events_text(totals.accepted);
    let rejected = count_text(totals.rejected);
    let rejected = style
        .paint_error(if totals.rejected > 0 { Paint::Yellow } else { Paint::Plain }, &format!("{rejected} rejected"));
    let head = if whole { "" } else { "stopped before the end: " };
    let amount = format!("{} in {} ({} events/s)", size_round(totals.bytes), span_round(took), count_text(rate));
    let assumed = match totals.time_assumed {
        0 => String::new(),
        n => format!("\n{} had no timestamp and got the arrival time", events_text(n)),
    };
    format!("{head}{accepted} accepted, {rejected}, {amount}{assumed}")
}

impl Totals {
    /// Counts a rejected line and records it, up to the limit.
    pub(crate) fn reject(&mut self, reject: Reject) {
        self.rejected += 1;
        self.name(reject);
    }

    /// Records a rejected line that has already been counted.
    pub(crate) fn name(&mut self, reject: Reject) {
        if self.rejects.len() < vigil_ingest::limits::REJECTS_NAMED_MAX {
            self.rejects.push(reject);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    #[test]
    fn summaries() {
        let totals =
            Totals { accepted: 1_000_000, rejected: 3, time_assumed: 12, bytes: 270_400_000, rejects: Vec::new() };
        let text = summary(&totals, Duration::from_millis(4_200), 238_095, &OutputStyle::default(), true);
        expect![[r#"
            1 000 000 events accepted, 3 rejected, 270.4 MB in 4.2 s (238 095 events/s)
            12 events had no timestamp and got the arrival time"#]]
        .assert_eq(&text);
        let text = summary(&Totals::default(), Duration::from_millis(10), 0, &OutputStyle::default(), false);
        expect!["stopped before the end: 0 events accepted, 0 rejected, 0 B in 0.0 s (0 events/s)"].assert_eq(&text);
    }

    #[test]
    fn help_names_every_time_field() {
        let command = <crate::args::Cli as clap::CommandFactory>::command();
        let ingest = command.find_subcommand("ingest").expect("a command").clone();
        let flag = ingest.get_arguments().find(|flag| flag.get_id() == "time_field").expect("a flag");
        let help = flag.get_help().expect("help").to_string();
        let names = help.split(" of ").nth(1).and_then(|rest| rest.split(" that ").next()).expect("a list");
        assert_eq!(names, vigil_ingest::TIME_NAMES.join(", "));
    }

    #[test]
    fn batches_have_bounds() {
        assert_eq!(batch_bytes("1MiB").ok(), Some(1 << 20));
        assert!(batch_bytes("0").is_err());
        assert!(batch_bytes("1GiB").is_err());
    }
}
