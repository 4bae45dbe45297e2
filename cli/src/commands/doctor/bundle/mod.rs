//! `vigil doctor --bundle`: writes an archive that helps someone else to diagnose a node.
//!
//! Each part is collected by itself, so a node that is down or refuses a request costs only the parts that need it.

mod collect;
mod log_file;
mod redact;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use serde::Serialize;
use tempfile::NamedTempFile;
use vigil_client::{Exit, Failure};
use vigil_model::Timestamp;

use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, stdout};

pub(super) use collect::Collector;

/// The folder inside the archive.
const FOLDER: &str = "vigil-support";

/// One file of the archive, or the reason why it is missing.
pub(crate) struct Part {
    name: &'static str,
    description: &'static str,
    content: Result<String, Failure>,
}

/// What the command prints about a part.
#[derive(Serialize)]
struct Listed<'a> {
    name: &'a str,
    description: &'a str,
    /// Why the part could not be collected.
    #[serde(skip_serializing_if = "Option::is_none")]
    missing: Option<&'a str>,
}

/// An archive that is being written. It gets its name only when it is complete.
pub(super) struct Bundle {
    path: PathBuf,
    /// Readable only by its owner.
    file: NamedTempFile,
    made: Timestamp,
}

impl Bundle {
    /// Checks that the archive can be written, before anything is collected. Without a path, it is named after the time.
    pub(super) fn create(path: Option<PathBuf>) -> Result<Bundle, Failure> {
        let made = vigil_runtime::now();
        let path = path.unwrap_or_else(|| default_path(made));
        if path.symlink_metadata().is_ok() {
            return Err(cannot_write(&path, &io::Error::other("it exists already")));
        }
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let file = NamedTempFile::new_in(folder).map_err(|error| cannot_write(&path, &error.kind().into()))?;
        Ok(Bundle { path, file, made })
    }

    /// Writes the archive and prints what it holds.
    pub(super) fn finish(self, parts: &[Part], style: &OutputStyle) -> Result<Exit, Failure> {
        self.write_archive(parts).map_err(|error| cannot_write(&self.path, &error))?;
        self.file.persist_noclobber(&self.path).map_err(|failed| cannot_write(&self.path, &failed.error))?;

        let mut out = stdout();
        if style.json {
            let listed: Vec<Listed<'_>> = parts.iter().map(Part::listed).collect();
            writeln!(out, "{}", serde_json::json!({"file": self.path.display().to_string(), "parts": listed}))?;
        } else {
            out.write_all(table(parts).render(&style.uncut()).0.as_bytes())?;
        }
        out.flush()?;
        style.note(&format!(
            "wrote {}; it names nodes, addresses and files, so read it before you send it",
            self.path.display()
        ));
        Ok(Exit::Ok)
    }

    fn write_archive(&self, parts: &[Part]) -> io::Result<()> {
        let mut archive = tar::Builder::new(GzEncoder::new(self.file.as_file(), Compression::default()));
        self.append(&mut archive, "README.txt", &readme(parts, self.made))?;
        for part in parts {
            if let Ok(content) = &part.content {
                self.append(&mut archive, part.name, content)?;
            }
        }
        archive.into_inner()?.finish()?.sync_all()
    }

    fn append(&self, archive: &mut tar::Builder<impl Write>, name: &str, content: &str) -> io::Result<()> {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(u64::try_from(self.made.millis() / 1_000).unwrap_or(0));
        archive.append_data(&mut header, format!("{FOLDER}/{name}"), content.as_bytes())
    }
}

impl Part {
    fn listed(&self) -> Listed<'_> {
        let missing = self.content.as_ref().err().map(|failure| failure.message.as_str());
        Listed { name: self.name, description: self.description, missing }
    }
}

/// Returns a name such as `vigil-support-20260301-120000.tar.gz`, in UTC.
fn default_path(now: Timestamp) -> PathBuf {
    let digits: String = now.to_string().chars().filter(char::is_ascii_digit).collect();
    format!("{FOLDER}-{}-{}.tar.gz", &digits[..8], &digits[8..14]).into()
}

fn cannot_write(path: &Path, error: &io::Error) -> Failure {
    Failure::new(Exit::No, format!("cannot write {}: {error}", path.display()))
        .hint("name another file: vigil doctor --bundle FILE")
}

fn table(parts: &[Part]) -> Table {
    let mut table = Table::default();
    for Listed { name, description, missing } in parts.iter().map(Part::listed) {
        table.push(match missing {
            None => vec![Cell::text("included").paint(Paint::Green), Cell::text(name), Cell::text(description)],
            Some(why) => vec![Cell::text("missing").paint(Paint::Yellow), Cell::text(name), Cell::text(why)],
        });
    }
    table
}

fn readme(parts: &[Part], made: Timestamp) -> String {
    let mut text = format!("Support bundle of Vigil, made at {made}.\n\n");
    text += &table(parts).render(&OutputStyle::default()).0;
    text += "\nLeft out: events, the text of queries, keys, tokens, passwords, and most values in the settings' sections.\n";
    text += "Included: the names and addresses of nodes, clients and sources, and the paths of files.\n";
    text
}
