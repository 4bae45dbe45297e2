//! Ingests an OTLP request with logs or spans: decodes it on a separate thread and submits it in chunks.

use std::borrow::Cow;
use std::sync::Arc;

use axum::http::request::Parts;
use tokio::sync::mpsc;
use vigil_backend::{Backend, Portion, run_blocking};
use vigil_ingest::protocols::otlp::{Encoding, Export};
use vigil_ingest::{Batch, DecoderConfig, InputKind, Rejects, Transforms, Writer};
use vigil_model::{Class, Records};

use super::PartialSuccess;
use crate::app::App;
use crate::http::failure::Failure;
use crate::inputs;
use crate::limits::REQUEST_BYTES_MAX;

/// Capacity of the channel between the decoding thread and the node, in chunks.
const CHUNKS_BETWEEN: usize = 2;

/// An ingest slot, and the decoder config for the request.
pub(super) struct IngestSlot {
    decoder_config: DecoderConfig,
    _permit: Portion,
}

impl IngestSlot {
    /// Acquires a slot and looks up the request's source.
    pub(super) fn take(app: &App, class: Class, parts: &Parts) -> Result<IngestSlot, Failure> {
        let decoder_config = inputs::decoder_config(app, InputKind::Otlp, class, parts, None)?;
        Ok(IngestSlot { decoder_config, _permit: app.ingest_place()? })
    }
}

/// Ingests a whole request.
pub(super) async fn export(
    app: &Arc<App>,
    place: IngestSlot,
    class: Class,
    encoding: Encoding,
    body: Vec<u8>,
) -> Result<PartialSuccess, Failure> {
    let IngestSlot { decoder_config, _permit } = place;
    let (sender, mut chunks) = mpsc::channel(CHUNKS_BETWEEN);
    let backend = Arc::clone(&app.backend);
    let batch = Batch::new(class);
    let options = inputs::options(batch.class());
    let mut submitter = inputs::deliverer(app, Transforms::of(&decoder_config, class));
    let reading = run_blocking(move || Reading { decoder_config, backend, sender }.read(encoding, &body, batch));
    while let Some(records) = chunks.recv().await {
        submitter.offer(records, options.clone()).await;
        if submitter.failure.is_some() {
            break;
        }
    }
    drop(chunks);
    let delivered = inputs::delivered(submitter).await;
    // If anything was refused, the client resends the whole request: duplicates are better than loss.
    if let Some(failure) = delivered.failure {
        return Err(failure);
    }
    let read = reading.await??;
    app.meter.rejected(read.rejected());
    match read.rejected() > 0 && read.rejected() == read.total {
        true => Err(Failure::AllRejected(read.why())),
        false => Ok(PartialSuccess { rejected: read.rejected(), why: read.why() }),
    }
}

/// Decodes one request.
struct Reading {
    decoder_config: DecoderConfig,
    backend: Arc<dyn Backend>,
    sender: mpsc::Sender<Records>,
}

/// The result of decoding a request.
struct Read {
    total: u64,
    rejects: Rejects,
    /// Number of trailing records that were skipped because the earlier ones exceeded the size limit.
    beyond: u64,
}

impl Reading {
    fn read(self, encoding: Encoding, body: &[u8], mut batch: Batch) -> Result<Read, Failure> {
        // One invalid byte must not cause the other records to be lost.
        let text = if encoding == Encoding::Json { String::from_utf8_lossy(body) } else { Cow::default() };
        let body = if encoding == Encoding::Json { text.as_bytes() } else { body };
        let open = if batch.class() == Class::Traces { Export::open_traces } else { Export::open };
        let mut export = open(encoding, body).map_err(|error| Failure::Body(error.to_string()))?;
        let mut writer = Writer::new(self.decoder_config);
        writer.count_bytes(body.len());
        let mut done = 0;
        let mut bytes = 0;
        'records: while bytes <= REQUEST_BYTES_MAX && export.next(&mut writer, self.backend.now(), &mut batch).is_some()
        {
            done += 1;
            for records in batch.take_full() {
                bytes += records.bytes().len();
                // The receiver is gone if the node stopped accepting events. That failure is reported on the receiving
                // side.
                if self.sender.blocking_send(records).is_err() {
                    break 'records;
                }
            }
        }
        // The limit may have ended the loop while some records were waiting.
        writer.finish(self.backend.now(), &mut batch);
        for records in batch.take_rest() {
            let _ = self.sender.blocking_send(records);
        }
        Ok(Read { total: export.total(), rejects: batch.rejects().clone(), beyond: export.total() - done })
    }
}

impl Read {
    fn rejected(&self) -> u64 {
        self.rejects.count() + self.beyond
    }

    /// Formats the reasons of the first few rejected records.
    fn why(&self) -> String {
        let named = self.rejects.named().iter().take(3);
        let mut why: Vec<String> = named.map(|reject| format!("record {}: {}", reject.line, reject.reason)).collect();
        if self.rejects.count() > why.len() as u64 {
            why.push("and more".to_owned());
        }
        if self.beyond > 0 {
            why.push(format!("the last {} would make the request larger than it may be", self.beyond));
        }
        why.join("; ")
    }
}
