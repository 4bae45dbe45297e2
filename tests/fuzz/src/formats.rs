//! Properties that every format must have for any input: no panic, nothing lost, and the same events however the input
//! is split.

use std::sync::{Arc, LazyLock};

use vigil_ingest::scrub::Scrubber;
use vigil_ingest::{Batch, Counts, Decoder, DecoderConfig, Format, Pipeline};
use vigil_model::{Class, Record};

use crate::NOW;

/// The sizes of the header of an EVTX file, and of each of its chunks.
const EVTX_HEADER_BYTES: usize = 4_096;
const EVTX_CHUNK_BYTES: usize = 65_536;

/// The result of decoding a body.
#[derive(PartialEq, Eq, Debug)]
struct Outcome {
    records: Vec<Vec<u8>>,
    rejected: u64,
    dropped: u64,
}

/// Decodes a body whole and in pieces, with the default stages, and checks the results.
pub(crate) fn check(format: Format, body: &[u8]) {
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

/// Counts non-blank lines. A byte order mark is no content, nor is the NUL that terminates a GELF message.
fn lines(body: &[u8]) -> u64 {
    let marks: [&[u8]; 3] = [b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"];
    let body = marks.into_iter().find_map(|mark| body.strip_prefix(mark)).unwrap_or(body);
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

/// Takes the input as the start of a chunk, since even the smallest whole file is larger than a fuzzer's inputs.
pub(crate) fn evtx(chunk: &[u8]) {
    let mut file = b"ElfFile\0".to_vec();
    file.resize(EVTX_HEADER_BYTES, 0);
    file.extend(chunk);
    file.resize(EVTX_HEADER_BYTES + EVTX_CHUNK_BYTES, 0);
    check(Format::Evtx, &file);
}

/// No text keeps a token on the next line from being masked.
pub(crate) fn scrub(text: &str) {
    const SECRET: &str = "k7Qw2Zr9Lm4Xv8Bn1Tc6Yh3Jd5Fs0Gp7Ua2E";
    static SCRUBBER: LazyLock<Scrubber> = LazyLock::new(Scrubber::usual);
    let _ = SCRUBBER.text(text);
    let both = format!("{text}\nsent ghp_{SECRET} today");
    let scrubbed = SCRUBBER.text(&both);
    assert!(!scrubbed.ends_with(&format!("{SECRET} today")), "{scrubbed}");
}
