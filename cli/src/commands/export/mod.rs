//! `vigil export`: writes all rows of a query to a file for use in other programs.

mod blocks;
mod columns;
mod fixed_schema;
mod native;
mod parquet;
mod progress;
mod samples;
mod spool;
mod text;
mod xlsx;

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use vigil_client::{Exit, Failure};

use crate::args::query::QuerySelection;
use crate::args::template;
use crate::commands::query::Pages;
use crate::output::missing_data::MissingData;
use crate::output::{Paint, counted};
use crate::{Context, interrupt};
use progress::Progress;
use spool::Spool;

/// Arguments of `vigil export`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil export 'level:error' --from -1d --file errors.parquet\n  \
        vigil export '*' --from -1d --fixed-schema --file day.parquet     for Spark and Iceberg\n  \
        vigil export '* | stats by (host) count() as n' --file hosts.xlsx\n  \
        vigil export 'service:pay*' --file pay.csv\n  \
        vigil export --node site-b --from -7d --file site-b.vigil\n  \
        vigil export --blocks /mnt/archive --file all.parquet     without a node\n",
    help_template = template()
)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    question: QuerySelection,
    /// Output file; its extension selects the format: .parquet, .xlsx, .csv, .ndjson, .vigil
    #[arg(short, long, visible_short_alias = 'o', value_name = "FILE")]
    file: PathBuf,
    /// Output format, regardless of the file extension
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// For an archive: only blocks of this log, as node.epoch; repeatable
    #[arg(long, value_name = "LOG")]
    log: Vec<String>,
    /// For an archive: only blocks of this node; repeatable
    #[arg(long, value_name = "NODE")]
    node: Vec<String>,
    /// For Parquet: the columns of the lake's tables, with times in microseconds, as Spark and Iceberg need them
    #[arg(long)]
    fixed_schema: bool,
    /// For csv: prefix ' to text that a spreadsheet would treat as a formula
    #[arg(long)]
    no_formulas: bool,
    /// Read events from these archives of signed blocks (.vigil), or from all under a directory such as that of
    /// archive.to; verified locally, without a node; repeatable
    #[arg(long, value_name = "PATH")]
    blocks: Vec<PathBuf>,
    /// For --blocks of encrypted cold storage: the file that vigil archive encrypt wrote; repeatable
    #[arg(long, value_name = "FILE", requires = "blocks")]
    recovery_key: Vec<PathBuf>,
    /// Overwrite an existing file
    #[arg(long)]
    force: bool,
}

/// Output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Apache Parquet: typed columns, compressed
    Parquet,
    /// An Excel sheet of at most 1,048,575 rows
    Xlsx,
    /// Comma-separated, with a header row
    Csv,
    /// One JSON object per line
    Ndjson,
    /// An archive of the signed blocks sealed between --from and --to, for vigil import
    Native,
}

/// Fetches all rows into a spool next to the output file, then writes the file atomically.
pub(crate) fn run(context: &Context, args: &ExportArgs) -> Result<Exit, Failure> {
    let format = format(args)?;
    if format != Format::Native && !(args.log.is_empty() && args.node.is_empty()) {
        let failure = Failure::new(Exit::Usage, "--log and --node choose blocks of an archive");
        return Err(failure.hint("choose rows by the query"));
    }
    if format == Format::Native && !args.blocks.is_empty() {
        let failure = Failure::new(Exit::Usage, "--blocks converts archives to rows, not to other archives");
        return Err(failure.hint("use the extension .parquet, .xlsx, .csv or .ndjson"));
    }
    if args.fixed_schema && format != Format::Parquet {
        return Err(
            Failure::new(Exit::Usage, "--fixed-schema applies only to Parquet").hint("use the extension .parquet")
        );
    }
    let is_there = args.file.try_exists().map_err(|error| cannot(&args.file, &error))?;
    if is_there && !args.force {
        let message = format!("{} already exists", args.file.display());
        return Err(Failure::new(Exit::Usage, message).hint("replace it with --force, or name another file"));
    }
    let part = beside(&args.file, "part");
    let spool_file = beside(&args.file, "rows");
    let clean = [part.clone(), spool_file.clone()];
    interrupt::watch(move || remove(&clean));
    let done = create_private(&part).and_then(|()| match format {
        Format::Native => native::write(context, args, &part),
        _ => write(context, args, format, &part, &spool_file),
    });
    remove(&[part, spool_file]);
    done
}

fn write(context: &Context, args: &ExportArgs, format: Format, part: &Path, rows: &Path) -> Result<Exit, Failure> {
    create_private(rows)?;
    let mut spool = Spool::create(rows)?;
    let (doubts, lacking) = match args.blocks.as_slice() {
        [] => (fetch(context, args, &mut spool)?, Exit::Partial),
        paths => (blocks::read(context, paths, &args.recovery_key, &args.question, &mut spool)?, Exit::Integrity),
    };
    let (columns, count) = spool.finish()?;
    let rows = Spool::read(rows)?;
    let remarks = match format {
        Format::Parquet if args.fixed_schema => fixed_schema::write(rows, part)?,
        Format::Parquet => parquet::write(rows, &columns, part)?,
        Format::Xlsx => xlsx::write(rows, &columns, count, part)?,
        Format::Csv => text::write_csv(rows, &columns, args.no_formulas, part)?,
        Format::Ndjson => text::write_ndjson(rows, part)?,
        Format::Native => unreachable!("an archive has no rows"),
    };
    std::fs::rename(part, &args.file).map_err(|error| cannot(&args.file, &error))?;
    let style = &context.style;
    let columns = if args.fixed_schema { vigil_lake_parquet::COLUMNS } else { columns.len() };
    style.note(&format!(
        "{}, {} in {}",
        counted(count as usize, "row"),
        counted(columns, "column"),
        args.file.display()
    ));
    doubts.iter().chain(&remarks).for_each(|note| style.note(&style.paint_error(Paint::Yellow, note)));
    Ok(if doubts.is_empty() { Exit::Ok } else { lacking })
}

/// Reads all pages into the spool. Returns the reasons why rows may be missing.
fn fetch(context: &Context, args: &ExportArgs, spool: &mut Spool) -> Result<Vec<String>, Failure> {
    let client = context.client()?;
    let mut pages = Pages::new(&client, &args.question, usize::MAX, None).for_export();
    let mut progress = Progress::new(&context.style);
    let mut doubts: Vec<String> = Vec::new();
    let mut missing = MissingData::default();
    while let Some(answer) = pages.next()? {
        answer.rows.iter().try_for_each(|row| spool.add(row))?;
        doubts.extend(answer.doubts());
        missing.add(&answer.missing);
        progress.at(spool.count());
    }
    progress.end();
    missing.report_losses(&context.style);
    doubts.dedup();
    Ok(doubts)
}

fn format(args: &ExportArgs) -> Result<Format, Failure> {
    let ending = args.file.extension().and_then(|ending| ending.to_str()).unwrap_or_default().to_ascii_lowercase();
    let named = match ending.as_str() {
        "parquet" => Some(Format::Parquet),
        "xlsx" => Some(Format::Xlsx),
        "csv" => Some(Format::Csv),
        "ndjson" | "jsonl" => Some(Format::Ndjson),
        "vigil" => Some(Format::Native),
        _ => None,
    };
    args.format.or(named).ok_or_else(|| {
        let message = format!("cannot infer the format from the extension of {}", args.file.display());
        Failure::new(Exit::Usage, message)
            .hint("use the extension .parquet, .xlsx, .csv, .ndjson or .vigil, or give --format")
    })
}

/// Returns the path of a hidden file next to `file`, so that a rename stays on one file system.
fn beside(file: &Path, ending: &str) -> PathBuf {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    file.with_file_name(format!(".{name}.{}.{ending}", std::process::id()))
}

/// Creates an empty file that only its owner can read: an export may hold personal data and token hashes.
fn create_private(file: &Path) -> Result<(), Failure> {
    // A killed export with the same process id may have left one behind.
    let _ = std::fs::remove_file(file);
    let mut options = std::fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(file).map(drop).map_err(|error| cannot(file, &error))
}

/// Removes the temporary files of an export, ignoring those that are already gone.
fn remove(files: &[PathBuf]) {
    for file in files {
        let _ = std::fs::remove_file(file);
    }
}

fn cannot(file: &Path, error: &dyn std::fmt::Display) -> Failure {
    Failure::new(Exit::No, format!("{} cannot be written: {error}", file.display()))
}
