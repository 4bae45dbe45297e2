//! Compresses small frames with a shared zstd dictionary.
//!
//! Small frames carry headers, frontiers and single events, and are too short for zstd to compress on their own. Both
//! sides therefore share a dictionary trained on such frames. Bodies that are stored compressed are sent as stored;
//! they are above the size limit for this compression.

use std::io;
use std::sync::LazyLock;

use zstd::bulk::{Compressor, Decompressor};
use zstd::dict::{DecoderDictionary, EncoderDictionary};

use crate::frames::invalid;

/// Trained with `examples/dictionary.rs`. Changing it requires a new version of the sync protocol.
const DICTIONARY: &[u8] = include_bytes!("../dictionary/1.zdict");
const LEVEL: i32 = 3;
/// Shorter frames do not shrink.
const TRIED_BYTES_MIN: usize = 48;
/// Longer frames are already compressed.
const TRIED_BYTES_MAX: usize = 32 * 1024;

static ENCODER: LazyLock<EncoderDictionary<'static>> = LazyLock::new(|| EncoderDictionary::copy(DICTIONARY, LEVEL));
static DECODER: LazyLock<DecoderDictionary<'static>> = LazyLock::new(|| DecoderDictionary::copy(DICTIONARY));

/// Compresses the frames of one stream.
#[derive(Default)]
pub(crate) struct Packer {
    zstd: Option<Compressor<'static>>,
    buffer: Vec<u8>,
}

impl Packer {
    /// Returns the compressed form, or `None` if the frame is better sent uncompressed.
    pub(crate) fn pack(&mut self, frame: &[u8]) -> Option<&[u8]> {
        if !(TRIED_BYTES_MIN..=TRIED_BYTES_MAX).contains(&frame.len()) {
            return None;
        }
        if self.zstd.is_none() {
            self.zstd = Some(compressor().ok()?);
        }
        // The buffer is smaller than the frame, so a frame that does not shrink fails to fit and is sent uncompressed.
        self.buffer.resize(frame.len() - 4, 0);
        let length = self.zstd.as_mut()?.compress_to_buffer(frame, &mut self.buffer[..]).ok()?;
        Some(&self.buffer[..length])
    }
}

fn compressor() -> io::Result<Compressor<'static>> {
    let mut zstd = Compressor::with_prepared_dictionary(&ENCODER)?;
    // All redundant: the length precedes the data, the dictionary is fixed, and QUIC checks integrity.
    zstd.include_contentsize(false)?;
    zstd.include_dictid(false)?;
    zstd.include_checksum(false)?;
    Ok(zstd)
}

/// Decompresses the frames of one stream.
#[derive(Default)]
pub(crate) struct Unpacker {
    zstd: Option<Decompressor<'static>>,
}

impl Unpacker {
    /// Decompresses a frame. Fails with `InvalidData` unless that yields exactly `raw` bytes.
    pub(crate) fn unpack(&mut self, bytes: &[u8], raw: usize) -> io::Result<Vec<u8>> {
        let frame = self.zstd()?.decompress(bytes, raw).map_err(|error| invalid(error.to_string()))?;
        if frame.len() != raw {
            return Err(invalid(format!("a coded frame of {} bytes that claims {raw}", frame.len())));
        }
        Ok(frame)
    }

    fn zstd(&mut self) -> io::Result<&mut Decompressor<'static>> {
        if self.zstd.is_none() {
            self.zstd = Some(Decompressor::with_prepared_dictionary(&DECODER)?);
        }
        Ok(self.zstd.as_mut().expect("it was made above"))
    }
}
