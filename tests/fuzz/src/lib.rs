//! Properties that every format must have for any input: no panic, nothing lost, and the same events however the input
//! is split.

use std::sync::Arc;

use vigil_ingest::{Batch, Counts, Decoder, DecoderConfig, Format, Pipeline};
use vigil_model::{Class, Record, Timestamp};

/// The arrival time of all input.
pub const NOW: Timestamp = Timestamp(1_785_585_600_000_000_000);

/// The result of decoding a body.
#[derive(PartialEq, Eq, Debug)]
struct Outcome {
    records: Vec<Vec<u8>>,
    rejected: u64,
    dropped: u64,
}

/// Decodes a body whole and in pieces, with the default stages, and checks the results.
pub fn format(format: Format, body: &[u8]) {
    let whole = read(format, &[body]);
    let third = body.len() / 3;
    let pieces = read(format, &[&body[..third], &body[third..]]);
    assert_eq!(whole, pieces, "how a body is cut does not matter");
    for record in &whole.records {
        Record::validate(record).expect("what is kept is a record");
    }
    if format.is_of_lines() && format != Format::W3c && format != Format::Docker && format != Format::Cri {
        let lines = lines(body);
        let became = whole.records.len() as u64 + whole.rejected + whole.dropped;
        assert!(became >= lines.min(1), "a body with lines became nothing");
    }
}

/// Counts non-blank lines. NUL terminates a GELF message and is not content by itself.
fn lines(body: &[u8]) -> u64 {
    let holds = |line: &&[u8]| line.iter().any(|byte| !byte.is_ascii_whitespace() && *byte != 0);
    body.split(|byte| *byte == b'\n').filter(holds).count() as u64
}

fn read(format: Format, pieces: &[&[u8]]) -> Outcome {
    let counts = Arc::new(Counts::default());
    let decoder_config = DecoderConfig {
        format,
        pipeline: Pipeline::usual(),
        counts: Some(Arc::clone(&counts)),
        lenient: true,
        ..DecoderConfig::default()
    };
    let mut decoder = Decoder::new(decoder_config);
    let mut batch = Batch::new(Class::Logs);
    pieces.iter().for_each(|piece| decoder.feed(piece, NOW, &mut batch));
    decoder.finish(NOW, &mut batch);
    let chunks = batch.take_rest();
    let records = chunks.iter().flat_map(|records| records.iter_raw().map(<[u8]>::to_vec)).collect();
    Outcome { records, rejected: batch.rejects().count(), dropped: counts.counted().dropped }
}
