//! `vigil bench`: benchmarks the log, the index and parsing in isolation on this machine.
//!
//! The benchmarks run in a temporary directory that is removed afterwards. To measure a whole node over HTTP, use
//! `cargo xtask bench`.

mod correlate;
mod detect;
mod parse;
mod policies;
mod samples;

use std::io::Write;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use vigil_client::{Exit, Failure};
use vigil_model::{Records, Timestamp};

use crate::args::template;
use crate::output::stdout;

/// Arguments of `vigil bench`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  vigil bench append\n  vigil bench parse\n  vigil bench index --file events.ndjson\n  vigil bench detect --rules sigma/rules\n",
    help_template = template()
)]
pub(crate) struct BenchArgs {
    #[command(subcommand)]
    part: Part,
    /// Number of events
    #[arg(long, default_value_t = 1_000_000, global = true)]
    events: u64,
    /// Directory in which a temporary working directory is created and removed afterwards
    #[arg(long, value_name = "DIR", global = true)]
    dir: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum Part {
    /// Durable signed append of 300-byte records, no index
    Append,
    /// Term extraction and index partitions, no log
    Index {
        /// NDJSON events to index instead of generated ones
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Formats, scrubbing and stages on one thread; nothing is written
    Parse {
        /// Lines to parse instead of generated ones
        #[arg(long, value_name = "FILE", requires = "format")]
        file: Option<PathBuf>,
        /// Format of the file
        #[arg(long, value_name = "FORMAT", value_parser = crate::commands::parse::format)]
        format: Option<vigil_ingest::Format>,
    },
    /// Correlations and risk scores on one thread; nothing is written
    Correlate,
    /// Conditions of workflows on one thread; nothing is written
    #[command(alias = "policies")]
    Workflows,
    /// Sigma rules on one thread; nothing is written
    Detect {
        /// Folder of rules to use instead of generated ones
        #[arg(long, value_name = "DIR")]
        rules: Option<PathBuf>,
        /// NDJSON events to match instead of generated ones
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
    },
}

/// Runs the benchmark and prints the results as JSON.
pub(crate) fn run(args: &BenchArgs) -> Result<Exit, Failure> {
    let parent = args.dir.clone().unwrap_or_else(std::env::temp_dir);
    let place = BenchDir::make(&parent)?;
    let figures = match &args.part {
        Part::Append => append(&place.0, args.events)?,
        Part::Index { file } => index(&place.0, args.events, file.as_deref())?,
        Part::Parse { file, format } => parse::figures(file.as_deref().zip(*format).map(given).transpose()?),
        Part::Correlate => correlate::figures(args.events),
        Part::Workflows => policies::figures(args.events),
        Part::Detect { rules, file } => detect::figures(rules.as_deref(), file.as_deref())?,
    };
    let mut out = stdout();
    writeln!(out, "{figures:#}")?;
    out.flush()?;
    Ok(Exit::Ok)
}

/// Reads the input file and pairs its content with its format.
fn given((file, format): (&Path, vigil_ingest::Format)) -> Result<(vigil_ingest::Format, Vec<u8>), Failure> {
    let bytes = std::fs::read(file).map_err(|error| failed(format!("cannot read {}: {error}", file.display())))?;
    Ok((format, bytes))
}

/// A temporary directory that is removed on drop.
struct BenchDir(PathBuf);

impl BenchDir {
    fn make(parent: &Path) -> Result<BenchDir, Failure> {
        let dir = parent.join(format!("vigil-bench-{}", std::process::id()));
        match std::fs::create_dir(&dir) {
            Ok(()) => Ok(BenchDir(dir)),
            Err(error) => Err(failed(format!("cannot create {}: {error}", dir.display()))),
        }
    }
}

impl Drop for BenchDir {
    fn drop(&mut self) {
        // A leftover directory only wastes disk space, and its name shows that it came from a benchmark.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn failed(error: impl std::fmt::Display) -> Failure {
    Failure::new(Exit::No, error.to_string())
}

fn append(dir: &Path, events: u64) -> Result<serde_json::Value, Failure> {
    let figures = vigil_crdt_rocksdb::bench::append(dir, events).map_err(failed)?;
    Ok(serde_json::json!({
        "events": figures.events,
        "events_per_cpu_s": figures.per_cpu_second() as u64,
        "cpu_s": figures.cpu.as_secs_f64(),
        "wall_s": figures.elapsed.as_secs_f64(),
        "fsyncs": figures.blocks,
        "disk_share_of_raw": figures.disk_bytes as f64 / figures.raw_bytes as f64,
    }))
}

fn index(dir: &Path, events: u64, file: Option<&Path>) -> Result<serde_json::Value, Failure> {
    let blocks = match file {
        Some(file) => read_blocks(file)?,
        None => vigil_index_tantivy::bench::synthetic(events as usize, Timestamp::from_millis(1_780_272_000_000), 7),
    };
    let cost = vigil_index_tantivy::bench::index_blocks(dir, &blocks).map_err(failed)?;
    Ok(serde_json::json!({
        "events": cost.events,
        "events_per_cpu_s": (cost.events as f64 / cost.cpu_s) as u64,
        "cpu_us_per_event": cost.cpu_s * 1e6 / cost.events as f64,
        "wall_s": cost.wall_s,
        "index_share_of_records": cost.index_bytes as f64 / cost.record_bytes as f64,
    }))
}

/// Reads a whole NDJSON file into blocks as ingest would.
fn read_blocks(file: &Path) -> Result<Vec<Records>, Failure> {
    let bytes = std::fs::read(file).map_err(|error| failed(format!("cannot read {}: {error}", file.display())))?;
    Ok(blocks_of(&bytes))
}

/// Decodes NDJSON events into blocks.
fn blocks_of(bytes: &[u8]) -> Vec<Records> {
    let decoder_config =
        vigil_ingest::DecoderConfig { format: vigil_ingest::Format::Ndjson, ..vigil_ingest::DecoderConfig::default() };
    let mut decoder = vigil_ingest::Decoder::new(decoder_config);
    let mut batch = vigil_ingest::Batch::new(vigil_model::Class::Logs);
    let now = Timestamp::from_millis(1_780_272_000_000);
    let mut blocks = Vec::new();
    for piece in bytes.chunks(64 * 1024) {
        decoder.feed(piece, now, &mut batch);
        blocks.extend(batch.take_full());
    }
    decoder.finish(now, &mut batch);
    blocks.extend(batch.take_rest());
    blocks
}
