//! Finds the files that tests read, and looks into those that a node has written.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use crate::usage::dir_size;

/// The first bytes of a zstd frame.
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// Returns the absolute path of a file or folder of the repository, given relative to `tests/`.
///
/// `scripts/test` gives a test program only its own folder, and what its code names in literals that begin with `../`.
#[track_caller]
pub fn input(path: &str) -> PathBuf {
    let hint = "outside the test's own folder, a file must be named whole, by a literal that begins with ../";
    // Cargo and nextest start a test in the folder of its crate.
    fs::canonicalize(path).unwrap_or_else(|error| panic!("{path} is not among the inputs ({error}); {hint}"))
}

/// Bytes below a data directory, without RocksDB's diagnostic files, which take some 200 KB per start.
pub fn data_size(dir: &Path) -> u64 {
    let is_diagnostic = |name: &str| name.starts_with("LOG") || name.starts_with("OPTIONS");
    let entries = fs::read_dir(dir.join("log")).into_iter().flatten().flatten();
    let diagnostic = entries.filter(|entry| is_diagnostic(&entry.file_name().to_string_lossy()));
    dir_size(dir).saturating_sub(diagnostic.filter_map(|entry| entry.metadata().ok()).map(|data| data.len()).sum())
}

/// Returns the files below `dir` that contain a text, verbatim or in a zstd frame.
///
/// Columns store the words that contain digits apart from the rest of a message. To be found there, the text must be
/// one word or have no digits.
pub fn files_with(dir: &Path, text: &str) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(dir) else { return Vec::new() };
    let mut found = Vec::new();
    for path in entries.flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            found.extend(files_with(&path, text));
        } else if fs::read(&path).is_ok_and(|bytes| holds(&bytes, text.as_bytes())) {
            found.push(path);
        }
    }
    found
}

fn holds(bytes: &[u8], text: &[u8]) -> bool {
    let contains = |bytes: &[u8]| bytes.windows(text.len()).any(|window| window == text);
    let mut frames = (0..bytes.len()).map(|at| &bytes[at..]).filter(|rest| rest.starts_with(&ZSTD_MAGIC));
    contains(bytes) || frames.any(|frame| contains(&decompress(frame)))
}

/// Returns as much of the first frame as can be decompressed.
fn decompress(bytes: &[u8]) -> Vec<u8> {
    let mut plain = Vec::new();
    // A write-ahead log cuts long rows into pieces, and the magic number also occurs by chance.
    let _ = zstd::Decoder::with_buffer(bytes).and_then(|decoder| decoder.single_frame().read_to_end(&mut plain));
    plain
}
