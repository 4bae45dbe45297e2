//! Writes the events of Windows Event Forwarding, and notices about their machines. `vigil-wef` reads the messages.

use std::cell::Cell;

use vigil_model::Timestamp;
use vigil_wef::{Coverage, Ending, Skip};

use crate::draft::{Draft, Mismatch};
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::formats::windows::xml::read_event;
use crate::{Batch, DecoderConfig, Format, Refusal, Severity, Source, Writer};

/// The field that keeps the XML of a malformed event.
const ORIGINAL: &str = "event.original";

/// What the node has learned about a subscription of a machine.
#[derive(Debug)]
pub enum Notice {
    /// The machine has fetched a subscription that it was not known to have.
    Offered(Coverage),
    /// The machine is in touch, with or without events.
    Heartbeat(Coverage),
    /// The machine has left out this many events.
    Dropped(u64),
    /// The machine has not continued at its bookmark, as when it has overwritten those records.
    Skipped(Skip),
    /// The machine has stopped the subscription.
    Ended(Ending),
}

impl Notice {
    fn describe(&self, machine: &str) -> (&'static str, Severity, String) {
        match self {
            Notice::Offered(_) => {
                ("subscription_offered", Severity::Info, format!("{machine} has fetched its subscription"))
            }
            Notice::Heartbeat(_) => ("heartbeat", Severity::Info, format!("{machine} is forwarding")),
            Notice::Dropped(count) => {
                ("events_dropped", Severity::Warn, format!("{machine} has dropped {count} of its events"))
            }
            Notice::Skipped(Skip { channel, first, last }) => {
                let text = format!("{machine} has passed over the records {first} to {last} of {channel}");
                ("events_skipped", Severity::Warn, text)
            }
            Notice::Ended(ending) => {
                let (severity, reason) = match ending {
                    Ending::Shutdown(reason) => (Severity::Info, reason),
                    Ending::Failure(reason) => (Severity::Warn, reason),
                };
                ("subscription_ended", severity, format!("{machine} has ended its subscription: {reason}"))
            }
        }
    }
}

/// Turns what one machine sends for one subscription into events.
pub struct Forwarded {
    writer: Writer,
    decoder_config: DecoderConfig,
    machine: String,
}

impl Forwarded {
    /// `machine` is the name in the certificate, which no event can override.
    pub fn new(mut decoder_config: DecoderConfig, machine: &str, subscription: &str) -> Forwarded {
        let outer = [("wef.machine", machine), ("wef.subscription", subscription)];
        decoder_config.outer_fields.extend(outer.map(|(name, value)| (name.to_owned(), value.to_owned())));
        decoder_config.format = Format::WindowsXml;
        Forwarded { writer: Writer::new(decoder_config.clone()), decoder_config, machine: machine.to_owned() }
    }

    /// Writes an event. A malformed one keeps the fields before the flaw, and its XML.
    pub fn event(&mut self, xml: &str, now: Timestamp, out: &mut Batch) {
        self.writer.count_bytes(xml.len());
        let is_malformed = Cell::new(false);
        let fill = |draft: &mut Draft<'_>, refusal: Option<&Refusal>| {
            let why = match refusal {
                Some(refusal) => refusal.to_string(),
                None => match read_event(xml, draft) {
                    Ok(()) => return Ok(()),
                    Err(Mismatch::Refused(refusal)) => return Err(refusal),
                    Err(Mismatch::Form(why)) => why,
                },
            };
            // The writer has counted a refusal itself.
            is_malformed.set(refusal.is_none());
            draft.text(PARSE_ERROR, &format!("{}: {why}", Format::WindowsXml.name()))?;
            draft.text(ORIGINAL, xml)
        };
        // A refused event is already counted.
        let _ = self.writer.event_or_text(now, out, fill);
        if is_malformed.get()
            && let Some(counts) = &self.decoder_config.counts
        {
            counts.parse_error(&format!("{} has sent an event that is not well-formed XML", self.machine), "", now);
        }
    }

    /// Writes a notice as an event. One about a loss also shows in the status of the source.
    pub fn notice(&mut self, notice: &Notice, now: Timestamp, out: &mut Batch) {
        let (action, severity, text) = notice.describe(&self.machine);
        match (notice, &self.decoder_config.counts) {
            (Notice::Dropped(count), Some(counts)) => counts.turn_away(*count, &text, now),
            (Notice::Skipped(_), Some(counts)) => counts.note(&text, "", now),
            _ => {}
        }
        let fill = |draft: &mut Draft<'_>| {
            draft.time = Some(now);
            draft.text("event.dataset", "wef.notice")?;
            draft.text("event.action", action)?;
            draft.text("host.name", &self.machine)?;
            draft.text("level", severity.name())?;
            if let Notice::Dropped(count) = notice {
                draft.number("wef.dropped", i64::try_from(*count).unwrap_or(i64::MAX))?;
            }
            if let Notice::Offered(coverage) | Notice::Heartbeat(coverage) = notice {
                write_channels(coverage, draft)?;
            }
            draft.text(MESSAGE, &text)
        };
        // A refused event is already counted.
        let _ = self.writer.event(now, out, fill);
    }
}

fn write_channels(Coverage { offered, sent, missing }: &Coverage, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    for (name, channels) in [("wef.offered", offered), ("wef.sent", sent), ("wef.missing", missing)] {
        if !channels.is_empty() {
            draft.text(name, &channels.join(", "))?;
        }
    }
    Ok(())
}

/// Returns the warnings about the Windows machines of a source that do not send what they were offered.
pub fn machine_warnings(source: &Source, now: Timestamp) -> Vec<String> {
    let Some(settings) = &source.spec.wef else { return Vec::new() };
    let warnings = source.counts().roster().warnings(settings, now);
    // They may quote what a machine has written.
    let scrubbed = warnings.iter().map(|warning| source.decoder_config.pipeline.scrubbed_text(warning, now));
    scrubbed.map(|warning| format!("source `{}`: {warning}", source.spec.name)).collect()
}
