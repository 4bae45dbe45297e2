//! Turns an input into plain lines: decompresses it, refuses archives, and converts old line endings.

use std::io::{self, Cursor, Read};

use vigil_ingest_tokio::decompressed;

/// Number of leading bytes of a file that are inspected.
const START_BYTES: u64 = 64 * 1024;
/// Offset and value of the tar magic.
const TAR: (usize, &[u8]) = (257, b"ustar");

/// Returns a reader of the decompressed bytes. For a `live` input, waits only for as many bytes as are needed to detect
/// the compression.
pub(super) fn unpacked<R: Read + Send + 'static>(raw: R, live: bool) -> io::Result<Box<dyn Read + Send>> {
    let mut reader = decompressed(raw)?;
    if live {
        return Ok(reader);
    }
    let mut start = Vec::new();
    reader.by_ref().take(START_BYTES).read_to_end(&mut start)?;
    if start.get(TAR.0..).is_some_and(|rest| rest.starts_with(TAR.1)) {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "it is a tar archive: tar -xOf FILE | vigil ingest -"));
    }
    let returns = start.contains(&b'\r') && !start.iter().any(|byte| matches!(byte, b'\n' | 0));
    let whole = Cursor::new(start).chain(reader);
    Ok(if returns { Box::new(CrLineEndings(whole)) } else { Box::new(whole) })
}

/// Converts lines that end with a bare carriage return, as spreadsheets save them for the Macintosh.
struct CrLineEndings<R>(R);

impl<R: Read> Read for CrLineEndings<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.0.read(buffer)?;
        buffer[..read].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        let mut text = String::new();
        let mut reader = unpacked(Cursor::new(bytes.to_vec()), false).map_err(|error| error.to_string())?;
        reader.read_to_string(&mut text).map_err(|error| error.to_string())?;
        Ok(text)
    }

    #[test]
    fn compressed_text_is_decompressed() {
        let mut xz = lzma_rust2::XzWriter::new(Vec::new(), lzma_rust2::XzOptions::with_preset(1)).expect("a writer");
        xz.write_all(b"a\nb\n").expect("memory takes everything");
        let xz = xz.finish().expect("memory takes everything");
        // Two streams, as in concatenated files.
        assert_eq!(read(&[xz.clone(), xz].concat()).as_deref(), Ok("a\nb\na\nb\n"));
        assert_eq!(read(&zstd::encode_all(&b"c\n"[..], 1).expect("packs")).as_deref(), Ok("c\n"));
    }

    #[test]
    fn unsupported_archives_are_refused_by_name() {
        let mut tar = vec![b'x'; 257];
        tar.extend_from_slice(b"ustar\0");
        for (bytes, what) in [
            (&b"BZh91AY"[..], "it is packed with bzip2: bzip2 -dc FILE | vigil ingest -"),
            (b"PK\x03\x04x", "it is a zip archive: unzip -p FILE | vigil ingest -"),
            (&tar, "it is a tar archive: tar -xOf FILE | vigil ingest -"),
        ] {
            assert_eq!(read(bytes), Err(what.to_owned()));
        }
    }

    #[test]
    fn carriage_returns_alone_end_lines() {
        assert_eq!(read(b"a;b\r1;2\r").as_deref(), Ok("a;b\n1;2\n"));
        assert_eq!(read(b"a\rb\r\n").as_deref(), Ok("a\rb\r\n"));
    }

    #[test]
    fn uncompressed_input_is_unchanged() {
        for text in ["", "d\n", "(", "(\u{b5}", "\u{1f}x", "B", "BZ", "PK", "7 lines\n"] {
            assert_eq!(read(text.as_bytes()).as_deref(), Ok(text));
        }
    }
}
