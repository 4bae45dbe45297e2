//! `vigil parse`: shows how a node would parse a file, line by line and stage by stage. Nothing is sent.

mod notation;
mod trace;

use std::io::Write;
use std::sync::Arc;

use clap::Args;
use serde_json::json;
use vigil_client::{Exit, Failure};
use vigil_ingest::{Batch, Decision, Decoder, DecoderConfig, Format, InputKind, NoNames, UserFormat};
use vigil_model::Class;
use vigil_model::units::{count_text, events_text};
use vigil_runtime::trace::{Tracer, Traces};
use vigil_settings::{Layers, inputs, load};

pub(super) use self::notation::NotationArgs;
use crate::Context;
use crate::args::value_error::ValueError;
use crate::args::{ConfigFlag, template};
use crate::commands::ingest::input::{Chunk, open_all};
use crate::output::{OutputStyle, one_line, stdout};
use trace::{explained, trace_json};

/// Maximum number of rejected lines that are printed individually.
const REJECTS_SHOWN: usize = 10;

/// Arguments of `vigil parse`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil parse /var/log/auth.log --explain\n  \
        vigil parse firewall.log --source firewall --explain     by the settings of a source\n  \
        head -100 access.log | vigil parse - --format access --json\n",
    help_template = template()
)]
pub(crate) struct ParseArgs {
    /// Files, plain or compressed with gzip, zstd or xz; - or no file means stdin
    #[arg(value_name = "FILE")]
    files: Vec<String>,
    /// Format of the files [default: the source's, else auto]
    #[arg(long, value_name = "FORMAT")]
    format: Option<String>,
    /// Source whose settings are used: format, labels, stages
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    #[command(flatten)]
    notation: NotationArgs,
    /// Show what each stage changed
    #[arg(long)]
    explain: bool,
    /// Maximum number of events shown
    #[arg(short = 'n', long, default_value_t = 20, value_name = "EVENTS")]
    limit: usize,
    #[command(flatten)]
    config: ConfigFlag,
}

/// Parses a format name.
pub(super) fn format(name: &str) -> Result<Format, ValueError> {
    Format::of_name(name).ok_or(ValueError::UnknownFormat)
}

/// Parses the files and prints their events.
pub(crate) fn run(context: &Context, args: &ParseArgs) -> Result<Exit, Failure> {
    let decoder_config =
        args.notation.apply(decoder_config(&args.config, args.source.as_deref(), args.format.as_deref())?)?;
    let mut exit = Exit::Ok;
    for input in open_all(&args.files, args.format.is_none(), None)? {
        let name = input.name.clone();
        let format = input.format;
        let mut head = Vec::new();
        let mut shown = Shown { args, style: &context.style, left: args.limit, events: 0 };
        let mut chunks = input.into_chunks();
        let traces = Traces::default();
        let format = if decoder_config.format == Format::Detect { format } else { decoder_config.format };
        let mut decoder = Decoder::new(DecoderConfig { format, ..decoder_config.clone() });
        decoder.explain(Tracer::new(Arc::clone(&traces)).into_explain());
        let mut batch = Batch::new(Class::Logs);
        loop {
            let now = vigil_runtime::now();
            match chunks.next(None).map_err(|error| Failure::new(Exit::Usage, format!("{name}: {error}")))? {
                Chunk::Bytes(bytes) => {
                    let room = PIECE_BYTES.saturating_sub(head.len()).min(bytes.len());
                    head.extend_from_slice(&bytes[..room]);
                    bytes.chunks(PIECE_BYTES).for_each(|piece| decoder.feed(piece, now, &mut batch));
                }
                Chunk::Idle => {}
                Chunk::End => break,
            }
            drop(batch.take_full());
            shown.show(&traces)?;
        }
        decoder.settle(vigil_runtime::now(), &mut batch);
        if let Some(decision) = decoder.decision() {
            let other = Decision::other(&head, decision.format, &decoder_config, vigil_runtime::now());
            let other = other.map(|other| format!("; else as {} ({})", other.format.name(), other.why));
            context.style.note(&(read_as(&name, decision) + &other.unwrap_or_default()));
            if decision.binary {
                return Err(Failure::new(Exit::No, format!("{name}: it holds binary data, not lines of text")));
            }
        }
        for note in
            vigil_ingest::assumptions(&head, &DecoderConfig { format, ..decoder_config.clone() }, vigil_runtime::now())
        {
            context.style.note(&format!("{}: {note}", one_line(&name)));
        }
        decoder.finish(vigil_runtime::now(), &mut batch);
        shown.show(&traces)?;
        shown.sum_up(&name, &batch);
        if batch.rejects().count() > 0 {
            exit = Exit::No;
        }
    }
    Ok(exit)
}

/// Describes the result of format detection for a file.
pub(super) fn read_as(name: &str, decision: &Decision) -> String {
    format!("{}: read as {} ({})", one_line(name), decision.format.name(), decision.why)
}

/// Bytes decoded per call.
const PIECE_BYTES: usize = 64 * 1024;

/// Returns the decoder config of the named source, or else that of the default ingest source.
pub(super) fn decoder_config(
    config: &ConfigFlag,
    source: Option<&str>,
    format: Option<&str>,
) -> Result<DecoderConfig, Failure> {
    let loaded = load(&Layers::of_process(config.config.clone(), Vec::new()));
    crate::commands::config::report(&loaded)?;
    let configured = inputs(&loaded.sections, Arc::new(NoNames));
    let decoder_config = match source {
        None => configured.sources.at(InputKind::Ingest, None).decoder_config.clone(),
        Some(name) => {
            let source = configured.sources.all().find(|source| source.spec.name == name);
            let known =
                || configured.sources.all().map(|source| source.spec.name.as_str()).collect::<Vec<_>>().join(", ");
            let missing = || Failure::new(Exit::Usage, format!("there is no source `{name}`")).hint(known());
            source.ok_or_else(missing)?.decoder_config.clone()
        }
    };
    let format = format.map(|name| named(name, &decoder_config.formats)).transpose();
    let format = format.map_err(|why| Failure::new(Exit::Usage, why.to_string()))?;
    Ok(DecoderConfig { format: format.unwrap_or(decoder_config.format), counts: None, ..decoder_config })
}

/// Looks up a format defined in the settings, or else a built-in one.
fn named(name: &str, formats: &[UserFormat]) -> Result<Format, ValueError> {
    let own = formats.iter().zip(0..).find(|(own, _)| own.name == name);
    own.map_or_else(|| format(name), |(own, n)| Ok(Format::Own(n, own.name)))
}

/// Returns a source's decoder config from the local settings, as far as they are valid.
pub(super) fn local_decoder_config(source: Option<&str>, notation: &NotationArgs) -> Result<DecoderConfig, Failure> {
    let loaded = load(&Layers::of_process(None, Vec::new()));
    let configured = inputs(&loaded.sections, Arc::new(NoNames));
    let named = configured.sources.all().find(|known| Some(known.spec.name.as_str()) == source).cloned();
    notation.apply(named.unwrap_or_else(|| configured.sources.at(InputKind::Ingest, None)).decoder_config.clone())
}

/// Prints the events and the summary of one file.
struct Shown<'a> {
    args: &'a ParseArgs,
    style: &'a OutputStyle,
    left: usize,
    events: u64,
}

impl Shown<'_> {
    fn show(&mut self, traces: &Traces) -> Result<(), Failure> {
        let mut out = stdout();
        for trace in std::mem::take(&mut *traces.lock()) {
            self.events += 1;
            if self.left == 0 {
                continue;
            }
            self.left -= 1;
            match (self.style.json, self.args.explain) {
                (true, _) => writeln!(out, "{}", trace_json(&trace))?,
                (false, true) => out.write_all(explained(&trace, self.style).as_bytes())?,
                (false, false) => writeln!(out, "{}", json!(trace.event()))?,
            }
        }
        out.flush()?;
        Ok(())
    }

    fn sum_up(&self, name: &str, batch: &Batch) {
        let rejects = batch.rejects();
        let dropped = self.events.saturating_sub(batch.accepted());
        let text = format!(
            "{name}: {}, {} dropped by stages, {} rejected, {} with the time of arrival",
            events_text(batch.accepted()),
            count_text(dropped),
            count_text(rejects.count()),
            count_text(batch.time_assumed()),
        );
        self.style.note(&text);
        for reject in rejects.named().iter().take(REJECTS_SHOWN) {
            self.style.note(&format!("  line {}: {}", reject.line, reject.reason));
        }
        let hidden = self.events.saturating_sub(self.args.limit as u64);
        if hidden > 0 {
            self.style.note(&format!("{} more; --limit shows more of them", count_text(hidden)));
        }
    }
}
