//! `vigil export --blocks`: verifies archives of signed blocks locally and reads their events, without a node.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use vigil_client::row::Row;
use vigil_client::{Exit, Failure};
use vigil_crdt::archive::INDEX_MAGIC;
use vigil_crdt::stored::StoredBody;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt_rocksdb::ZstdCodec;
use vigil_encryption::envelope;
use vigil_index::Lens;
use vigil_model::{Class, ClassSet, EventId, LogId, Record, Records, Timestamp};
use vigil_query::{Permission, parse};

use super::samples::ArchivedSeries;
use super::spool::Spool;
use crate::Context;
use crate::args::query::QuerySelection;
use crate::commands::{import, recovery_key};
use crate::output::relative_time;

/// Extension of the files that are read from a directory.
const ENDING: &str = "vigil";

/// Selects the events to export.
struct EventSelection {
    class: Class,
    times: (Option<Timestamp>, Option<Timestamp>),
    lens: Lens,
}

/// Adds the events of all files to the spool. Returns the files that were skipped, with the reasons.
pub(super) fn read(
    context: &Context,
    paths: &[PathBuf],
    key_files: &[PathBuf],
    question: &QuerySelection,
    spool: &mut Spool,
) -> Result<Vec<String>, Failure> {
    let choice = EventSelection::of(question)?;
    let recovery_keys = recovery_key::read_all(key_files)?;
    // The same block may occur in several files.
    let mut seen = BTreeSet::new();
    let mut refused = Vec::new();
    let mut series = ArchivedSeries::default();
    let mut classes = ClassSet::default();
    for path in files(paths)? {
        // A file is accepted or rejected as a whole.
        if let Err(failure) = import::verify(context, &path, &recovery_keys) {
            refused.push(format!("{}: nothing was imported from it", failure.message));
            continue;
        }
        import::read(context, &path, &recovery_keys, &mut |frame| {
            classes = classes.union(frame.bodies.iter().map(|(class, _)| *class).collect());
            choice.take(frame, &mut seen, &mut series, spool)
        })?;
    }
    if question.class.is_none() {
        for class in classes.iter().filter(|class| !matches!(class, Class::Logs | Class::Control)) {
            context.style.note(&format!("these files also hold the class {class}; export it with --class {class}"));
        }
    }
    series.note().iter().for_each(|note| context.style.note(note));
    if paths.iter().any(|path| path.is_dir()) {
        context.style.note("only a node knows which objects there should be, so a missing file goes unnoticed here");
    }
    Ok(refused)
}

impl EventSelection {
    fn of(question: &QuerySelection) -> Result<EventSelection, Failure> {
        let now = relative_time::now();
        let text = question.text();
        let query = parse(&text, now).map_err(|error| Failure::new(Exit::Usage, error.render(&text)))?;
        let wrong = |why: String| Failure::new(Exit::Usage, why);
        let time = |text: &Option<String>| {
            let read = text.as_deref().map(|text| vigil_backend::read_time(text, now));
            read.transpose().map_err(|error| wrong(error.to_string()))
        };
        let class = question.class.as_deref().map_or(Ok(Class::Logs), str::parse);
        let class = class.map_err(|error| wrong(error.to_string()))?;
        if query.filter.tests_site() {
            return Err(wrong(
                "without a node: `_site` is not known; test `_id`, which starts with the node's id".to_owned(),
            ));
        }
        let query = query.with_common_fields();
        // The lens gets samples one by one, like events.
        let allowed = Permission::everything().allow(query, Class::Logs).map_err(|error| wrong(error.to_string()))?;
        let lens = Lens::new(&allowed).map_err(|error| wrong(format!("without a node: {error}")))?;
        Ok(EventSelection { class, times: (time(&question.from)?, time(&question.to)?), lens })
    }

    /// Adds the selected events of a block to the spool.
    fn take(
        &self,
        frame: &BlockFrame,
        seen: &mut BTreeSet<(LogId, u64)>,
        series: &mut ArchivedSeries,
        spool: &mut Spool,
    ) -> Result<(), Failure> {
        let Some((_, body)) = frame.bodies.iter().find(|(class, _)| *class == self.class) else { return Ok(()) };
        if !seen.insert((frame.log, frame.seq)) {
            return Ok(());
        }
        let records = records(body)?;
        let mut add = |offset, record: &Record<'_>| {
            self.add(EventId { log: frame.log, seq: frame.seq, class: self.class, offset }, record, spool)
        };
        if self.class == Class::Metrics {
            return series.each_row(frame.log, &records, &mut add);
        }
        // Erased events leave holes.
        (0..).zip(records.iter()).try_for_each(|(offset, record)| record.map_or(Ok(()), |record| add(offset, &record)))
    }

    fn add(&self, id: EventId, record: &Record<'_>, spool: &mut Spool) -> Result<(), Failure> {
        let (from, to) = self.times;
        let in_time = from.is_none_or(|from| from <= record.time()) && to.is_none_or(|to| record.time() < to);
        if !in_time {
            return Ok(());
        }
        for row in self.lens.rows(id, record) {
            let mut json = Vec::new();
            row.write_json(&mut json);
            spool.add(&Row::parse(&json).map_err(unread)?)?;
        }
        Ok(())
    }
}

fn records(body: &WireBody) -> Result<Records, Failure> {
    match body {
        WireBody::Encoded(bytes) => StoredBody::parse(bytes).and_then(|body| body.records(&ZstdCodec)).map_err(unread),
        WireBody::Plain { records, .. } => Ok(records.clone()),
    }
}

fn unread(error: impl std::fmt::Display) -> Failure {
    Failure::new(Exit::Integrity, format!("an event that was verified cannot be read: {error}"))
}

/// Expands `paths` to the given files and all archives under the given directories.
fn files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    let mut open = paths.to_vec();
    while let Some(path) = open.pop() {
        if !path.is_dir() {
            found.push(path);
            continue;
        }
        let below = entries(&path).map_err(|error| cannot_read(&path, &error))?;
        open.extend(below.into_iter().filter(|path| path.is_dir() || is_archive(path)));
    }
    if found.is_empty() {
        let failure = Failure::new(Exit::No, format!("no file below these directories ends with .{ENDING}"));
        return Err(failure.hint("name the directory of archive.to, or files of vigil export --format native"));
    }
    found.sort();
    Ok(found)
}

/// The index of an object in cold storage has the same extension. Only its name tells an encrypted one.
fn is_archive(path: &Path) -> bool {
    let is_index = || {
        let mut magic = [0; 8];
        let read = File::open(path).and_then(|mut file| file.read_exact(&mut magic));
        let is_encrypted_index = magic == *envelope::MAGIC && path.to_string_lossy().ends_with("-index.vigil");
        read.is_ok() && (magic == *INDEX_MAGIC || is_encrypted_index)
    };
    path.extension().is_some_and(|extension| extension == ENDING) && !is_index()
}

fn entries(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    std::fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect()
}

fn cannot_read(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(Exit::No, format!("{} cannot be read: {error}", path.display()))
}
