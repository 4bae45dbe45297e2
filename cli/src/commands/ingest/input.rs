//! Opens the inputs of `vigil ingest`: plain or compressed files, and stdin.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Seek, SeekFrom};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError};
use vigil_client::{Exit, Failure};
use vigil_crdt::archive::MAGIC;
use vigil_ingest::Format;

use super::compression::unpacked;
use super::table::{Kind, sheet};
use crate::output::{one_line, print_stderr};

/// Size of the read buffer.
const CHUNK_BYTES: usize = 256 * 1024;
/// Maximum number of stdin chunks queued for batching.
const CHUNKS_WAITING: usize = 4;

/// An open file or stdin.
pub(crate) struct Input {
    /// Name as given by the user.
    pub(crate) name: String,
    /// Size on disk; 0 if unknown.
    pub(crate) length: u64,
    /// On-disk bytes of the preceding inputs.
    pub(crate) before: u64,
    /// Bytes read so far.
    pub(crate) position: Arc<AtomicU64>,
    /// Format implied by the file name: CSV, or else auto-detection.
    pub(crate) format: Format,
    reader: Box<dyn Read + Send>,
    /// Whether this is a stream whose available bytes should be sent without waiting for more.
    live: bool,
}

/// Result of a read.
pub(crate) enum Chunk {
    Bytes(Vec<u8>),
    /// No data for a while, but more may follow.
    Idle,
    /// End of input.
    End,
}

/// Opens all inputs before any is sent, so that a wrong name fails early. With `tables`, table rows are converted to
/// JSON lines.
pub(crate) fn open_all(names: &[String], tables: bool, sheet_name: Option<&str>) -> Result<Vec<Input>, Failure> {
    if names.is_empty() {
        return Ok(vec![stdin()]);
    }
    if names.iter().filter(|name| *name == "-").count() > 1 {
        return Err(Failure::new(Exit::Usage, "stdin can be read only once"));
    }
    let mut before = 0;
    let open_next = |name: &String| {
        let input = if name == "-" { stdin() } else { open(name, tables, sheet_name)? };
        let input = Input { before, ..input };
        before += input.length;
        Ok(input)
    };
    names.iter().map(open_next).collect()
}

fn stdin() -> Input {
    if io::stdin().is_terminal() {
        print_stderr("reading from the terminal; Ctrl-D ends");
    }
    let position = Arc::default();
    let reader = Box::new(Unpacking::Unread(counted(io::stdin(), &position), true));
    Input { name: "stdin".into(), length: 0, before: 0, format: Format::Detect, reader, position, live: true }
}

fn open(name: &str, tables: bool, sheet_name: Option<&str>) -> Result<Input, Failure> {
    let failed = |error: io::Error| Failure::new(Exit::Usage, format!("cannot read {name}: {error}"));
    let metadata = std::fs::metadata(name).map_err(failed)?;
    if metadata.is_dir() {
        let message = format!("{name} is a directory");
        return Err(Failure::new(Exit::Usage, message).hint(format!("name the files: vigil ingest {name}/*.log")));
    }
    let position = Arc::default();
    let mut file = File::open(name).map_err(failed)?;
    let live = !metadata.is_file();
    if !live && is_archive(&mut file).map_err(failed)? {
        let message = format!("{name} is an archive of signed blocks, not of lines");
        return Err(Failure::new(Exit::Usage, message).hint(format!("vigil import {name}")));
    }
    if !live && let Some(sheet) = sheet(&mut file, sheet_name).map_err(failed)? {
        if let Some(note) = &sheet.note {
            print_stderr(&one_line(&format!("{name}: {note}")));
        }
        let format = Format::Csv;
        return Ok(Input {
            name: name.to_owned(),
            length: metadata.len(),
            before: 0,
            position,
            format,
            reader: Box::new(io::Cursor::new(sheet.csv)),
            live,
        });
    }
    let table = if tables && !live { Kind::of(&mut file).map_err(failed)? } else { None };
    let unpacked = Unpacking::Unread(counted(file.try_clone().map_err(failed)?, &position), live);
    let reader: Box<dyn Read + Send> = match table {
        Some(table) => table.open(&file, &position, unpacked).map_err(failed)?,
        None => Box::new(unpacked),
    };
    let format = if table.is_none() { named_format(name) } else { Format::Detect };
    Ok(Input { name: name.to_owned(), length: metadata.len(), before: 0, position, format, reader, live })
}

/// Returns CSV if the file extension, ignoring a compression suffix, says so. Otherwise the format is detected from the
/// content.
fn named_format(name: &str) -> Format {
    let name = name.to_ascii_lowercase();
    let plain = name.trim_end_matches(".gz").trim_end_matches(".zst").trim_end_matches(".xz");
    if plain.ends_with(".csv") || plain.ends_with(".tsv") { Format::Csv } else { Format::Detect }
}

/// Returns whether the file was written by `vigil export --format native`.
fn is_archive(file: &mut File) -> io::Result<bool> {
    let mut head = Vec::new();
    file.by_ref().take(MAGIC.len() as u64).read_to_end(&mut head)?;
    file.seek(SeekFrom::Start(0))?;
    Ok(head == MAGIC)
}

/// A lazily decompressing reader. The compression is detected on the first read, because stdin may block.
enum Unpacking<R> {
    /// The raw reader, and whether it is live.
    Unread(R, bool),
    Open(Box<dyn Read + Send>),
    Failed,
}

impl<R: Read + Send + 'static> Read for Unpacking<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if matches!(self, Unpacking::Unread(..))
            && let Unpacking::Unread(raw, live) = std::mem::replace(self, Unpacking::Failed)
        {
            *self = Unpacking::Open(unpacked(raw, live)?);
        }
        match self {
            Unpacking::Open(reader) => reader.read(buffer),
            Unpacking::Unread(..) | Unpacking::Failed => Ok(0),
        }
    }
}

fn counted<R>(inner: R, position: &Arc<AtomicU64>) -> Counted<R> {
    Counted { inner, position: Arc::clone(position) }
}

struct Counted<R> {
    inner: R,
    position: Arc<AtomicU64>,
}

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer)?;
        self.position.fetch_add(read as u64, Ordering::Relaxed);
        Ok(read)
    }
}

/// Reads an input in chunks and reports when a live one is idle.
pub(crate) enum Chunks {
    /// Read on demand.
    Direct(Box<dyn Read + Send>),
    /// Read on a thread, because reading may block.
    Live(Receiver<io::Result<Vec<u8>>>),
}

impl Input {
    /// Returns whether reading the input again gives the same chunks.
    pub(crate) fn is_repeatable(&self) -> bool {
        !self.live
    }

    pub(crate) fn into_chunks(self) -> Chunks {
        if !self.live {
            return Chunks::Direct(self.reader);
        }
        let (give, take) = crossbeam_channel::bounded(CHUNKS_WAITING);
        let mut reader = self.reader;
        std::thread::spawn(move || {
            loop {
                let chunk = read_chunk(&mut reader);
                let last = chunk.as_ref().map_or(true, Vec::is_empty);
                if give.send(chunk).is_err() || last {
                    return;
                }
            }
        });
        Chunks::Live(take)
    }
}

impl Chunks {
    /// Returns the next chunk, waiting for a live input no longer than the timeout, if one is given.
    pub(crate) fn next(&mut self, time_limit: Option<Duration>) -> io::Result<Chunk> {
        let bytes = match self {
            Chunks::Direct(reader) => read_chunk(reader)?,
            Chunks::Live(chunks) => match time_limit {
                None => chunks.recv().unwrap_or_else(|_| Ok(Vec::new()))?,
                Some(time_limit) => match chunks.recv_timeout(time_limit) {
                    Ok(chunk) => chunk?,
                    Err(RecvTimeoutError::Timeout) => return Ok(Chunk::Idle),
                    Err(RecvTimeoutError::Disconnected) => Vec::new(),
                },
            },
        };
        Ok(if bytes.is_empty() { Chunk::End } else { Chunk::Bytes(bytes) })
    }
}

/// Reads one chunk, which is empty at the end of input.
fn read_chunk(reader: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; CHUNK_BYTES];
    loop {
        match reader.read(&mut bytes) {
            Ok(read) => {
                bytes.truncate(read);
                return Ok(bytes);
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    fn text_of(name: &str) -> String {
        let mut text = String::new();
        let input = open(name, true, None).map_err(|failure| failure.to_string()).expect("it opens");
        { input }.reader.read_to_string(&mut text).expect("it reads");
        text
    }

    #[test]
    fn compressed_files_are_decompressed() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = |name: &str| dir.path().join(name).display().to_string();
        let mut gz = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gz.write_all(b"a\nb\n").expect("memory takes everything");
        // Two gzip members, as log rotation produces them.
        let member = gz.finish().expect("memory takes everything");
        std::fs::write(path("x.gz"), [member.clone(), member].concat()).expect("written");
        std::fs::write(path("x.zst"), zstd::encode_all(&b"c\n"[..], 1).expect("packs")).expect("written");
        std::fs::copy(path("x.gz"), path("x.log")).expect("copied");
        for (name, text) in [("x.gz", "a\nb\na\nb\n"), ("x.zst", "c\n"), ("x.log", "a\nb\na\nb\n")] {
            assert_eq!(text_of(&path(name)), text, "{name}");
        }
    }

    #[test]
    fn directories_and_missing_files_are_refused_before_anything_is_sent() {
        let dir = tempfile::tempdir().expect("a directory");
        let name = dir.path().display().to_string();
        let failure = |names: &[&str]| {
            let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
            open_all(&names, true, None).err().map(|failure| (failure.exit, failure.message))
        };
        assert_eq!(failure(&[&name]), Some((Exit::Usage, format!("{name} is a directory"))));
        assert!(failure(&["/nonexistent/x.log"]).is_some());
        assert!(failure(&["-", "-"]).is_some());
    }
}
