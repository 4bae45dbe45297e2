//! Decompresses payloads, with a size limit.

use std::borrow::Cow;
use std::io::{self, Read};

use flate2::bufread::{MultiGzDecoder, ZlibDecoder};
use vigil_ingest::limits::{FORWARD_MESSAGE_BYTES_MAX, LINE_BYTES_MAX, ZSTD_WINDOW_LOG_MAX};
use vigil_ingest::protocols::forward::Packing;
use vigil_ingest::protocols::gelf;

/// Decompresses the entries of a forward protocol message.
pub(crate) fn entries(packing: Packing, bytes: &[u8]) -> io::Result<Vec<u8>> {
    match packing {
        Packing::Gzip => whole(MultiGzDecoder::new(bytes), FORWARD_MESSAGE_BYTES_MAX),
        Packing::Zstd => {
            let mut decoder = zstd::stream::read::Decoder::with_buffer(bytes)?;
            decoder.window_log_max(ZSTD_WINDOW_LOG_MAX)?;
            whole(decoder, FORWARD_MESSAGE_BYTES_MAX)
        }
    }
}

/// Decompresses a GELF message.
pub(crate) fn gelf(bytes: &[u8]) -> io::Result<Cow<'_, [u8]>> {
    let unpacked = match gelf::Packing::of(bytes) {
        gelf::Packing::Plain => return Ok(Cow::Borrowed(bytes)),
        gelf::Packing::Gzip => whole(MultiGzDecoder::new(bytes), LINE_BYTES_MAX),
        gelf::Packing::Zlib => whole(ZlibDecoder::new(bytes), LINE_BYTES_MAX),
    };
    unpacked.map(Cow::Owned)
}

fn whole(reader: impl Read, most: usize) -> io::Result<Vec<u8>> {
    let mut out = Vec::new();
    reader.take(most as u64 + 1).read_to_end(&mut out)?;
    if out.len() > most {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, format!("decompressed it has more than {most} bytes")));
    }
    Ok(out)
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(bytes).expect("memory");
        encoder.finish().expect("memory")
    }

    #[test]
    fn multiple_members_are_read_and_a_bomb_is_refused() {
        let two = [gzip(b"one "), gzip(b"two")].concat();
        assert_eq!(entries(Packing::Gzip, &two).expect("valid"), b"one two");
        assert_eq!(*gelf(&two).expect("valid"), *b"one two");
        let frames = [b"one ", b"two "].map(|part| zstd::encode_all(&part[..], 1).expect("memory")).concat();
        assert_eq!(entries(Packing::Zstd, &frames).expect("valid"), b"one two ");
        let bomb = gzip(&vec![0; LINE_BYTES_MAX + 1]);
        assert_eq!(gelf(&bomb).expect_err("too long").kind(), io::ErrorKind::FileTooLarge);
        assert!(entries(Packing::Zstd, b"\x28\xb5\x2f\xfdno").is_err());
        assert!(matches!(gelf(b"{}"), Ok(Cow::Borrowed(b"{}"))));
    }
}
