//! Compression of the parts of bodies with zstd at its fastest level.

use std::cell::RefCell;

use vigil_crdt::stored::Codec;
use vigil_model::Cause;
use vigil_model::limits::PACK_BYTES_MAX;
use zstd::zstd_safe::CParameter;

const LEVEL: i32 = 1;
/// From this size on, a part has repetitions that are too far apart for the small hash table of level 1. The values of
/// metrics, for example, repeat only after a whole scrape of all targets.
const LARGE_PART_BYTES: usize = 512 * 1024;
/// The hash table for large parts has two to the power of this many entries.
const LARGE_HASH_LOG: u32 = 17;
/// Shorter repetitions are mostly chance. They save little, and take most of the time of decompression.
const MATCH_BYTES_MIN: u32 = 7;
/// The codec number stored in every table of parts. It must never change.
const NUMBER: u8 = 1;

/// Why a part is refused although zstd itself might take it.
#[derive(Debug, thiserror::Error)]
enum FrameError {
    #[error("it is not one zstd frame")]
    NotOneFrame,
    #[error("unpacked to another length")]
    WrongLength,
}

/// zstd at level 1: a higher level gains a few percent for twice the time.
#[derive(Clone, Copy, Debug, Default)]
pub struct ZstdCodec;

/// Contexts are large and slow to create, so each thread keeps its own.
struct Contexts {
    compressor: zstd::bulk::Compressor<'static>,
    large_compressor: zstd::bulk::Compressor<'static>,
    decompressor: zstd::bulk::Decompressor<'static>,
    scratch: Vec<u8>,
}

impl Contexts {
    fn new() -> std::io::Result<Contexts> {
        let mut compressor = zstd::bulk::Compressor::new(LEVEL)?;
        compressor.set_parameter(CParameter::MinMatch(MATCH_BYTES_MIN))?;
        let mut large_compressor = zstd::bulk::Compressor::new(LEVEL)?;
        large_compressor.set_parameter(CParameter::WindowLog(PACK_BYTES_MAX.ilog2()))?;
        large_compressor.set_parameter(CParameter::HashLog(LARGE_HASH_LOG))?;
        Ok(Contexts {
            compressor,
            large_compressor,
            decompressor: zstd::bulk::Decompressor::new()?,
            scratch: Vec::new(),
        })
    }
}

thread_local! {
    static CONTEXTS: RefCell<Option<Contexts>> = const { RefCell::new(None) };
}

fn with_contexts<T>(run: impl FnOnce(&mut Contexts) -> std::io::Result<T>) -> std::io::Result<T> {
    CONTEXTS.with_borrow_mut(|slot| {
        if slot.is_none() {
            *slot = Some(Contexts::new()?);
        }
        run(slot.as_mut().expect("it was filled above"))
    })
}

impl Codec for ZstdCodec {
    fn number(&self) -> u8 {
        NUMBER
    }

    fn compress(&self, plain: &[u8], out: &mut Vec<u8>) -> bool {
        with_contexts(|contexts| {
            contexts.scratch.clear();
            contexts.scratch.reserve(zstd::zstd_safe::compress_bound(plain.len()));
            let is_large = plain.len() >= LARGE_PART_BYTES;
            let compressor = if is_large { &mut contexts.large_compressor } else { &mut contexts.compressor };
            compressor.compress_to_buffer(plain, &mut contexts.scratch)?;
            out.extend_from_slice(&contexts.scratch);
            Ok(())
        })
        .is_ok()
    }

    fn decompress(&self, stored: &[u8], plain_len: usize, plain: &mut Vec<u8>) -> Result<(), Cause> {
        // zstd reads past the end of a frame and ignores skippable frames, which would let a peer hide data.
        if zstd::zstd_safe::find_frame_compressed_size(stored) != Ok(stored.len()) {
            return Err(Cause::new(FrameError::NotOneFrame));
        }
        plain.clear();
        plain.reserve(plain_len);
        let unpacked = with_contexts(|contexts| contexts.decompressor.decompress_to_buffer(stored, plain));
        match unpacked {
            Ok(length) if length == plain_len => Ok(()),
            Ok(_) => Err(Cause::new(FrameError::WrongLength)),
            Err(error) => Err(Cause::new(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_part_is_compressed_by_distant_repetitions() {
        let value = |series: u32| [vigil_model::Hash::of("test", &series.to_le_bytes()).0, [0; 32]].concat();
        let scrape: Vec<u8> = (0..10_000).flat_map(value).collect();
        let size = |scrapes| {
            let mut stored = Vec::new();
            assert!(ZstdCodec.compress(&scrape.repeat(scrapes), &mut stored));
            stored.len()
        };
        assert!(size(3) < size(1) * 11 / 10, "{} and {}", size(3), size(1));
    }

    #[test]
    fn compressed_frames_are_smaller_and_round_trip() {
        let plain = b"a line of a log, ".repeat(200);
        let mut stored = vec![7];
        assert!(ZstdCodec.compress(&plain, &mut stored));
        assert!(stored.len() < plain.len() / 20 && stored[0] == 7);
        let unpack = |stored: &[u8], length| {
            let mut unpacked = vec![9];
            ZstdCodec.decompress(stored, length, &mut unpacked).map(|()| unpacked)
        };
        assert_eq!(unpack(&stored[1..], plain.len()), Ok(plain.clone()));
        assert!(unpack(&stored[1..], plain.len() - 1).is_err());
        assert!(unpack(&stored[2..], plain.len()).is_err());
        let skipped = [0x50, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 7, 7, 7];
        for hidden in [[&stored[1..], &skipped].concat(), [&skipped, &stored[1..]].concat()] {
            let decompressed = zstd::bulk::decompress(&hidden, plain.len()).expect("zstd itself takes it");
            assert_eq!(decompressed, plain);
            assert_eq!(unpack(&hidden, plain.len()), Err(Cause::new(FrameError::NotOneFrame)));
        }
    }
}
