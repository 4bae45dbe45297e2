//! Detects an input's compression from its magic bytes, regardless of its name. Decompresses supported formats and
//! rejects the others with a hint.

use std::io::{self, BufReader, Cursor, Read};

/// Size of the read buffer.
const CHUNK_BYTES: usize = 256 * 1024;

/// Format identified by the magic bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Compression {
    Gzip,
    Zstd,
    Xz,
    /// Unsupported format: its description and a hint.
    Foreign(&'static str, &'static str),
}

const BEGINNINGS: [(&[u8], Compression); 11] = [
    (&[0x1f, 0x8b], Compression::Gzip),
    (&[0x28, 0xb5, 0x2f, 0xfd], Compression::Zstd),
    (&[0xfd, b'7', b'z', b'X', b'Z', 0], Compression::Xz),
    (b"BZh", Compression::Foreign("packed with bzip2", "bzip2 -dc FILE | vigil ingest -")),
    (b"PK\x03\x04", Compression::Foreign("a zip archive", "unzip -p FILE | vigil ingest -")),
    (b"7z\xbc\xaf", Compression::Foreign("a 7z archive", "7z x -so FILE | vigil ingest -")),
    (b"Rar!", Compression::Foreign("a rar archive", "unrar p -inul FILE | vigil ingest -")),
    (&[0x04, 0x22, 0x4d, 0x18], Compression::Foreign("packed with lz4", "lz4 -dc FILE | vigil ingest -")),
    (&[0x1f, 0x9d], Compression::Foreign("packed with compress", "gzip -dc FILE | vigil ingest -")),
    (b"%PDF-", Compression::Foreign("a PDF document", "export a table or text instead")),
    (
        &[0xd0, 0xcf, 0x11, 0xe0],
        Compression::Foreign("an old workbook or document of Office", "save it as .xlsx or .csv"),
    ),
];

/// Returns a reader of the decompressed bytes. Waits only for as many bytes as are needed to detect the compression.
pub fn decompressed<R: Read + Send + 'static>(mut raw: R) -> io::Result<Box<dyn Read + Send>> {
    let head = head(&mut raw)?;
    let compression = compression(&head);
    let whole = Cursor::new(head).chain(raw);
    Ok(match compression {
        None => Box::new(whole),
        Some(Compression::Gzip) => {
            Box::new(flate2::bufread::MultiGzDecoder::new(BufReader::with_capacity(CHUNK_BYTES, whole)))
        }
        Some(Compression::Zstd) => Box::new(zstd::Decoder::new(whole)?),
        Some(Compression::Xz) => {
            Box::new(lzma_rust2::XzReader::new(BufReader::with_capacity(CHUNK_BYTES, whole), true))
        }
        Some(Compression::Foreign(what, help)) => {
            return Err(io::Error::new(io::ErrorKind::InvalidData, format!("it is {what}: {help}")));
        }
    })
}

/// Returns whether the input has a compression that [`decompressed`] undoes.
pub(crate) fn is_compressed(mut raw: impl Read) -> io::Result<bool> {
    Ok(matches!(compression(&head(&mut raw)?), Some(Compression::Gzip | Compression::Zstd | Compression::Xz)))
}

fn compression(head: &[u8]) -> Option<Compression> {
    BEGINNINGS.iter().find(|(begins, _)| head == *begins).map(|(_, compression)| *compression)
}

/// Reads just enough leading bytes to detect the compression.
fn head(raw: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    while BEGINNINGS.iter().any(|(begins, _)| begins.len() > head.len() && begins.starts_with(&head)) {
        let mut byte = [0];
        match raw.read(&mut byte) {
            Ok(0) => break,
            Ok(_) => head.push(byte[0]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(head)
}
