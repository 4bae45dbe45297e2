//! Collects samples into requests of remote write 1.0, and sends them to the node.

use serde::{Deserialize, Serialize};
use vigil_client::{Client, Exit, Failure, NoAnswer, Reply};

use super::protobuf::put_bytes;
use super::retry::with_retries;

/// The numbers of the fields of a `TimeSeries`.
pub(super) const LABEL: u32 = 1;
pub(super) const FLOAT: u32 = 2;
pub(super) const HISTOGRAM: u32 = 4;

/// The headers of remote write and remote read.
pub(super) const SNAPPY_PROTOBUF: [(&str, &str); 2] =
    [("content-type", "application/x-protobuf"), ("content-encoding", "snappy")];

/// The size at which a request is sent. Decoded histograms take up to 16 times as much, which the node still accepts.
const REQUEST_BYTES: usize = 4 << 20;

/// What the node has answered so far.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Tally {
    pub(super) samples: u64,
    pub(super) first_refusal: Option<String>,
}

pub(super) struct Sender {
    node: Client,
    skips_refused: bool,
    tally: Tally,
    /// The complete series of the next request.
    request: Vec<u8>,
    unsent_samples: u64,
    /// The current series: its labels, and then its samples.
    series: Vec<u8>,
    label_bytes: usize,
}

/// Sends an empty request, so that a wrong address or token shows at once.
pub(super) fn check_access(node: &Client) -> Result<(), Failure> {
    node.success(post(node, &compress(&[]))).map(drop)
}

pub(super) fn compress(message: &[u8]) -> Vec<u8> {
    snap::raw::Encoder::new().compress_vec(message).expect("a request has less than 4 GiB")
}

fn post(node: &Client, body: &[u8]) -> Result<Reply, NoAnswer> {
    node.post("/api/v1/write", &[], &SNAPPY_PROTOBUF, body)
}

impl Sender {
    pub(super) fn new(node: Client, skips_refused: bool, tally: Tally) -> Sender {
        Sender {
            node,
            skips_refused,
            tally,
            request: Vec::new(),
            unsent_samples: 0,
            series: Vec::new(),
            label_bytes: 0,
        }
    }

    pub(super) fn tally(&self) -> &Tally {
        &self.tally
    }

    /// Begins a series with these encoded fields [`LABEL`].
    pub(super) fn begin_series(&mut self, labels: Vec<u8>) {
        self.move_samples_to_request();
        self.label_bytes = labels.len();
        self.series = labels;
    }

    /// Adds an encoded [`FLOAT`] or [`HISTOGRAM`] to the current series.
    pub(super) fn add_sample(&mut self, field: u32, sample: &[u8]) -> Result<(), Failure> {
        put_bytes(&mut self.series, field, sample);
        self.unsent_samples += 1;
        if self.request.len() + self.series.len() >= REQUEST_BYTES { self.flush() } else { Ok(()) }
    }

    /// Returns when the node has stored all samples so far.
    pub(super) fn flush(&mut self) -> Result<(), Failure> {
        self.move_samples_to_request();
        if self.request.is_empty() {
            return Ok(());
        }
        let body = compress(&self.request);
        match with_retries(|| post(&self.node, &body)) {
            Ok(reply) if reply.status == 400 => self.note_refusal(String::from_utf8_lossy(&reply.body).trim())?,
            outcome => drop(self.node.success(outcome)?),
        }
        self.request.clear();
        self.tally.samples += std::mem::take(&mut self.unsent_samples);
        Ok(())
    }

    fn move_samples_to_request(&mut self) {
        if self.series.len() > self.label_bytes {
            put_bytes(&mut self.request, 1, &self.series);
            self.series.truncate(self.label_bytes);
        }
    }

    fn note_refusal(&mut self, reason: &str) -> Result<(), Failure> {
        if !self.skips_refused {
            let failure = Failure::new(Exit::No, format!("the node refuses samples: {reason}"));
            return Err(failure.hint("remove the cause, or leave these samples out with --skip-refused"));
        }
        self.tally.first_refusal.get_or_insert_with(|| reason.to_owned());
        Ok(())
    }
}
