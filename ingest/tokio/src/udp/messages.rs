//! Extracts the messages from a datagram.

use std::net::IpAddr;

use vigil_ingest::protocols::gelf::Chunks;
use vigil_ingest::{Datagrams, InputKind, Refusal, Writer};
use vigil_model::Timestamp;

use super::Datagram;
use crate::batcher::Batcher;
use crate::control::{Job, PEER};
use crate::unpack;

/// Decodes datagrams with a snapshot of the settings.
pub(super) struct Reading {
    job: Job,
    kind: Kind,
    peer: Option<IpAddr>,
}

enum Kind {
    /// Decoded in the source's format.
    Text(Box<Datagrams>),
    /// Each datagram is a GELF message, compressed or not, or a chunk of one.
    Gelf(Box<Writer>, Chunks),
}

impl Reading {
    pub(super) fn new(job: &Job) -> Reading {
        let decoder_config = job.decoder_config(None);
        let kind = match job.source().spec.input_kind {
            InputKind::Gelf => Kind::Gelf(Box::new(Writer::new(decoder_config)), Chunks::default()),
            _ => Kind::Text(Box::new(Datagrams::new(decoder_config))),
        };
        Reading { job: job.clone(), kind, peer: None }
    }

    /// Decodes one datagram into events.
    pub(super) fn take(&mut self, datagram: Datagram, gather: &mut Batcher) {
        let now = gather.now();
        let peer = datagram.peer.ip();
        let bytes = datagram.bytes.as_slice();
        match &mut self.kind {
            Kind::Text(datagrams) => {
                if self.peer != Some(peer) {
                    self.peer = Some(peer);
                    datagrams.stamp(PEER, &peer.to_string());
                }
                datagrams.take(bytes, now, &mut gather.batch);
            }
            Kind::Gelf(writer, chunks) => match chunks.feed(peer, bytes, now) {
                Ok(Some(message)) => gelf(&message, writer, now, gather),
                Ok(None) => {}
                Err(bad) => writer.reject(0, Refusal::Item(bad.to_string()), b"", now, &mut gather.batch),
            },
        }
        self.pass_time(now);
    }

    /// Expires and counts messages with missing chunks.
    pub(super) fn pass_time(&mut self, now: Timestamp) {
        if let Kind::Gelf(_, chunks) = &mut self.kind {
            chunks.expire(now);
            match chunks.take_dropped() {
                0 => {}
                lost => self.job.counts().turn_away(lost, "GELF message chunks did not arrive in time", now),
            }
        }
    }
}

fn gelf(message: &[u8], writer: &mut Writer, now: Timestamp, gather: &mut Batcher) {
    let message = match unpack::gelf(message) {
        Ok(message) => message,
        Err(why) => return writer.reject(0, Refusal::Item(format!("gelf: {why}")), b"", now, &mut gather.batch),
    };
    let message = message.trim_ascii_end();
    writer.count_bytes(message.len());
    // Rejected messages are already counted.
    let _ = writer.line(message, now, &mut gather.batch);
}
