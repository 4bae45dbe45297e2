//! Reads the end of a saved log for a support bundle, which is the only log of a node that is down.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

use vigil_backend::SLOW_QUERY_TARGET;
use vigil_client::{Exit, Failure};

/// How much of the end is kept.
const BYTES_MAX: usize = 4 << 20;

/// A line with one of these may hold a query, an event or a mail, in either log format and in earlier releases.
const PRIVATE_MARKS: [&str; 5] = [
    SLOW_QUERY_TARGET,
    "cannot reload the settings",
    "an event of a request with debug=1",
    "plugin_output",
    "lettre::",
];

/// Returns the last lines of the file, or of stdin for `-`, without those that hold users' text.
pub(super) fn read_end(path: &Path) -> Result<String, Failure> {
    let end = if path == Path::new("-") { end_of(io::stdin().lock()) } else { end_of_file(path) };
    let end = end.map_err(|error| Failure::new(Exit::No, format!("cannot read {}: {error}", path.display())))?;
    let text = String::from_utf8_lossy(&end);
    let shown = text.lines().map(|line| {
        let is_private = PRIVATE_MARKS.iter().any(|mark| line.contains(mark));
        if is_private { "(a line with a query, an event or a mail is left out)" } else { line }
    });
    Ok(shown.collect::<Vec<_>>().join("\n"))
}

fn end_of_file(path: &Path) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    // One byte more than is kept, so that `end_of` knows that the first line is cut.
    let start = file.metadata()?.len().saturating_sub(BYTES_MAX as u64 + 1);
    if start > 0 {
        file.seek(SeekFrom::Start(start))?;
    }
    end_of(file)
}

/// Reads to the end, and returns the whole lines within the last [`BYTES_MAX`] bytes.
fn end_of(mut reader: impl Read) -> io::Result<Vec<u8>> {
    let mut end = Vec::new();
    let mut is_cut = false;
    while reader.by_ref().take(BYTES_MAX as u64).read_to_end(&mut end)? > 0 {
        let excess = end.len().saturating_sub(BYTES_MAX);
        is_cut |= excess > 0;
        end.drain(..excess);
    }
    if is_cut {
        // The rest of a line lacks the mark by which it would be left out.
        let second_line = memchr::memchr(b'\n', &end).map_or(end.len(), |newline| newline + 1);
        end.drain(..second_line);
    }
    Ok(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_that_is_cut_is_left_out() {
        let log = format!("{SLOW_QUERY_TARGET}: {}\nlast\n", "x".repeat(BYTES_MAX));
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), &log).expect("writable");
        assert_eq!(read_end(file.path()).expect("readable"), "last");
        assert_eq!(end_of(log.as_bytes()).expect("readable"), b"last\n");
    }
}
