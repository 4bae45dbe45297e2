//! Compresses frames against the earlier ones of their stream.
//!
//! All such frames of a stream form one endless zstd frame, so names and templates are sent once instead of with every
//! block. Both ends allocate their state with the first frame.

use std::io::{self, Write};

use zstd::stream::raw::{Decoder, InBuffer, Operation, OutBuffer};
use zstd::stream::write::Encoder;
use zstd::zstd_safe::{CParameter, DParameter};

use crate::frames::invalid;

/// Higher levels take several times as long for three percent.
const LEVEL: i32 = 9;
/// The history is 256 KiB long. A longer one gains almost nothing, and a receiver refuses it.
const WINDOW_LOG: u32 = 18;
/// Keeps the sender's tables as small as its history.
const HASH_LOG: u32 = 16;

#[derive(Default)]
pub(crate) struct HistoryPacker {
    zstd: Option<Encoder<'static, Vec<u8>>>,
}

impl HistoryPacker {
    /// Compresses the sections of one frame. The result must be sent, because later frames refer to it.
    pub(crate) fn pack(&mut self, sections: &[Vec<u8>]) -> io::Result<Vec<u8>> {
        let zstd = match &mut self.zstd {
            Some(zstd) => zstd,
            unused => unused.insert(encoder()?),
        };
        for section in sections {
            zstd.write_all(section)?;
            // This ends a zstd block, so that each section gets its own entropy tables.
            zstd.flush()?;
        }
        Ok(std::mem::take(zstd.get_mut()))
    }
}

fn encoder() -> io::Result<Encoder<'static, Vec<u8>>> {
    let mut zstd = Encoder::new(Vec::new(), LEVEL)?;
    zstd.set_parameter(CParameter::WindowLog(WINDOW_LOG))?;
    zstd.set_parameter(CParameter::HashLog(HASH_LOG))?;
    Ok(zstd)
}

#[derive(Default)]
pub(crate) struct HistoryUnpacker {
    zstd: Option<Decoder<'static>>,
}

impl HistoryUnpacker {
    /// Decompresses the next frame. Fails with `InvalidData` unless that yields exactly `length` bytes.
    pub(crate) fn unpack(&mut self, bytes: &[u8], length: usize) -> io::Result<Vec<u8>> {
        let zstd = match &mut self.zstd {
            Some(zstd) => zstd,
            unused => unused.insert(decoder()?),
        };
        // The spare byte reveals a frame that is longer than it claims.
        let mut frame = Vec::with_capacity(length + 1);
        let mut input = InBuffer::around(bytes);
        zstd.run(&mut input, &mut OutBuffer::around(&mut frame)).map_err(|error| invalid(error.to_string()))?;
        if frame.len() != length || input.pos() != bytes.len() {
            return Err(invalid(format!("a coded frame that does not have the {length} bytes that it claims")));
        }
        Ok(frame)
    }
}

fn decoder() -> io::Result<Decoder<'static>> {
    let mut zstd = Decoder::new()?;
    zstd.set_parameter(DParameter::WindowLogMax(WINDOW_LOG))?;
    Ok(zstd)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_length_is_refused() {
        let packed = HistoryPacker::default().pack(&[vec![7; 1_000]]).unwrap();
        let is_accepted = |length| HistoryUnpacker::default().unpack(&packed, length).is_ok();
        assert_eq!([0, 999, 1_000, 1_001].map(is_accepted), [false, false, true, false]);
    }

    #[test]
    fn a_longer_history_is_refused() {
        let mut zstd = encoder().unwrap();
        zstd.set_parameter(CParameter::WindowLog(WINDOW_LOG + 1)).unwrap();
        let packed = HistoryPacker { zstd: Some(zstd) }.pack(&[vec![7; 10]]).unwrap();
        assert!(HistoryUnpacker::default().unpack(&packed, 10).is_err());
    }
}
