//! Sends samples to a node with Prometheus's remote write.

use std::time::{SystemTime, UNIX_EPOCH};

use crate::protobuf::{bytes_field, double_field, integer_field, varint};
use crate::{Answer, Client};

/// The path of remote write.
pub const PATH: &str = "/api/v1/write";
/// The headers of version 1.0.
pub const V1_HEADERS: [(&str, &str); 2] = [("content-type", "application/x-protobuf"), ("content-encoding", "snappy")];
/// The headers of version 2.0.
pub const V2_HEADERS: [(&str, &str); 2] =
    [("content-type", "application/x-protobuf;proto=io.prometheus.write.v2.Request"), ("content-encoding", "snappy")];

/// Returns the present in milliseconds since 1970, the unit of all times here.
pub fn now_millis() -> i64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is past 1970");
    i64::try_from(elapsed.as_millis()).expect("the time fits")
}

/// A series with its samples.
#[derive(Clone, Debug)]
pub struct Series {
    labels: Vec<(String, String)>,
    samples: Vec<(i64, f64)>,
    exemplars: Vec<Exemplar>,
}

#[derive(Clone, Debug)]
struct Exemplar {
    labels: Vec<(String, String)>,
    time: i64,
    value: f64,
}

impl Series {
    pub fn new(name: &str, labels: &[(&str, &str)]) -> Series {
        let labels = owned(&[&[("__name__", name)], labels].concat());
        Series { labels, samples: Vec::new(), exemplars: Vec::new() }
    }

    #[must_use]
    pub fn sample(self, time: i64, value: f64) -> Series {
        self.samples([(time, value)])
    }

    /// Adds pairs of time and value.
    #[must_use]
    pub fn samples(mut self, samples: impl IntoIterator<Item = (i64, f64)>) -> Series {
        self.samples.extend(samples);
        self
    }

    #[must_use]
    pub fn exemplar(mut self, labels: &[(&str, &str)], time: i64, value: f64) -> Series {
        self.exemplars.push(Exemplar { labels: owned(labels), time, value });
        self
    }

    /// Encodes a `TimeSeries`, with the version's way of writing labels and its field number of exemplars.
    fn encode(&self, exemplar_field: u64, labels: &mut impl FnMut(&[(String, String)]) -> Vec<u8>) -> Vec<u8> {
        let mut fields = labels(&self.labels);
        for (time, value) in &self.samples {
            put_sample(&mut fields, *time, *value);
        }
        for exemplar in &self.exemplars {
            let parts = [labels(&exemplar.labels), double_field(2, exemplar.value), integer_field(3, exemplar.time)];
            fields.extend(bytes_field(exemplar_field, &parts.concat()));
        }
        fields
    }
}

/// Appends the field of a sample without allocating, because years of samples pass through here.
fn put_sample(out: &mut Vec<u8>, time: i64, value: f64) {
    const SAMPLE_TAG: u8 = 0x12;
    const VALUE_TAG: u8 = 0x09;
    const TIME_TAG: u8 = 0x10;
    let start = out.len();
    out.extend_from_slice(&[SAMPLE_TAG, 0, VALUE_TAG]);
    out.extend_from_slice(&value.to_le_bytes());
    out.push(TIME_TAG);
    vigil_model::put_varint(out, time.cast_unsigned());
    out[start + 1] = (out.len() - start - 2) as u8;
}

/// Returns the compressed body of a request of version 1.0.
pub fn v1_body(series: &[Series]) -> Vec<u8> {
    let fields: Vec<Vec<u8>> = series.iter().map(|series| bytes_field(1, &series.encode(3, &mut v1_labels))).collect();
    compressed(&fields.concat())
}

fn v1_labels(labels: &[(String, String)]) -> Vec<u8> {
    let label = |(name, value): &(String, String)| {
        bytes_field(1, &[bytes_field(1, name.as_bytes()), bytes_field(2, value.as_bytes())].concat())
    };
    labels.iter().map(label).collect::<Vec<_>>().concat()
}

/// A series of version 1.0 up to its one sample, for encoding millions of samples quickly.
pub struct PreparedSeries(Vec<u8>);

impl PreparedSeries {
    /// The bytes of a value and of a time between 1971 and 2109, with their field numbers.
    const SAMPLE_BYTES: usize = 16;

    pub fn new(labels: &[(&str, &str)]) -> PreparedSeries {
        let fields = [v1_labels(&owned(labels)), bytes_field(2, &[0; Self::SAMPLE_BYTES])].concat();
        let mut series = bytes_field(1, &fields);
        series.truncate(series.len() - Self::SAMPLE_BYTES);
        PreparedSeries(series)
    }

    /// Appends the series with a sample to an uncompressed request.
    pub fn put(&self, request: &mut Vec<u8>, time: i64, value: f64) {
        let sample = [double_field(1, value), integer_field(2, time)].concat();
        assert_eq!(sample.len(), Self::SAMPLE_BYTES, "the time is near the present");
        request.extend_from_slice(&self.0);
        request.extend_from_slice(&sample);
    }
}

/// Returns the compressed body of a request of version 2.0.
pub fn v2_body(series: &[Series]) -> Vec<u8> {
    let mut symbols = bytes_field(4, b"");
    let mut last_symbol = 0;
    let mut labels = |labels: &[(String, String)]| {
        let mut references = Vec::new();
        for text in labels.iter().flat_map(|(name, value)| [name, value]) {
            symbols.extend(bytes_field(4, text.as_bytes()));
            last_symbol += 1;
            references.extend(varint(last_symbol));
        }
        bytes_field(1, &references)
    };
    let all: Vec<u8> = series.iter().flat_map(|series| bytes_field(5, &series.encode(4, &mut labels))).collect();
    compressed(&[symbols, all].concat())
}

impl Client {
    /// Sends samples; panics unless all of them were accepted.
    pub fn remote_write(&self, series: &[Series]) {
        let answer = self.try_remote_write(series, &[]);
        assert_eq!(answer.status, 204, "{}", answer.text);
    }

    /// Sends samples with further headers, such as a token.
    pub fn try_remote_write(&self, series: &[Series], headers: &[(&str, &str)]) -> Answer {
        self.post(PATH, &[&V1_HEADERS, headers].concat(), &v1_body(series)).expect("the node is reachable")
    }
}

fn owned(labels: &[(&str, &str)]) -> Vec<(String, String)> {
    let mut labels: Vec<_> = labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    labels.sort();
    labels
}

/// Returns the body of a request.
pub fn compressed(request: &[u8]) -> Vec<u8> {
    snap::raw::Encoder::new().compress_vec(request).expect("the request is smaller than 4 GiB")
}
