//! One writer's access to a table that others write too.

use vigil_lake::limits::COMMIT_ATTEMPTS_MAX;
use vigil_lake::{Change, Conflict, DataFile, Row, Snapshot, first_commit, is_data_file, write_commit};
use vigil_model::{Class, NodeId};

use crate::log::{CHECKPOINT_EVERY, Log, VERSIONS_KEPT, commit_name};
use crate::{FileWriter, Store, TableError, data};

/// What became of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Outcome {
    Committed,
    /// Another writer's commit made it void, and its files are deleted. What is left to do must be planned again.
    Overtaken,
}

/// Whether a sweep spares the files that running readers may still need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sweep {
    SparingReaders,
    /// For an erasure, whose events such files may have.
    Thorough,
}

/// An open table.
pub struct Table {
    store: Box<dyn Store>,
    writer: NodeId,
    log: Log,
}

impl Table {
    /// Opens the table in `store`. If there is none, it is created for the class `create`, or `None` is returned.
    pub fn open(store: Box<dyn Store>, writer: NodeId, create: Option<Class>) -> Result<Option<Table>, TableError> {
        let mut log = Log::load(&*store)?;
        if let (None, Some(class)) = (&log, create) {
            let commit = write_commit(&first_commit(class, &writer, store.random()?, store.now()));
            // If another writer is faster, its table serves as well.
            store.put_if_absent(&commit_name(0), commit)?;
            log = Log::load(&*store)?;
        }
        let Some(log) = log else { return Ok(None) };
        // Writing the same bytes again harms nothing, even in a store that fails this test.
        if store.put_if_absent(&commit_name(log.version), log.last_commit.clone())? {
            return Err(TableError::Unconditional);
        }
        Ok(Some(Table { store, writer, log }))
    }

    /// Returns the table's UUID.
    pub fn id(&self) -> &str {
        self.log.snapshot.metadata().map_or("", |metadata| &metadata.id)
    }

    /// Returns the newest version that is known here.
    pub fn version(&self) -> u64 {
        self.log.version
    }

    /// Returns the state at that version.
    pub fn snapshot(&self) -> &Snapshot {
        &self.log.snapshot
    }

    /// Reads what other writers have committed.
    pub fn refresh(&mut self) -> Result<(), TableError> {
        self.log.refresh(&*self.store)
    }

    /// Begins a change to the known state.
    pub fn begin(&self) -> Change {
        Change::begin(self.writer, self.snapshot())
    }

    /// Uploads a file with rows of one day, and adds it to a change.
    pub fn upload<'c>(
        &self,
        change: &'c mut Change,
        rows: FileWriter<Vec<u8>>,
    ) -> Result<&'c mut DataFile, TableError> {
        let (bytes, file) = self.describe(rows)?;
        self.put(change, file, bytes)
    }

    /// Like [`Table::upload`], for a file with exactly the rows of those that the change removes. These then stay for
    /// their readers. All writers must [know staging](Snapshot::knows_staging).
    pub fn stage<'c>(&self, change: &'c mut Change, rows: FileWriter<Vec<u8>>) -> Result<&'c mut DataFile, TableError> {
        let (bytes, file) = self.describe(rows)?;
        let file = file.staged_for(&change.removed);
        self.put(change, file, bytes)
    }

    fn describe(&self, rows: FileWriter<Vec<u8>>) -> Result<(Vec<u8>, DataFile), TableError> {
        let (bytes, contents) = rows.finish()?;
        let file = DataFile::new(&bytes, contents, self.store.random()?, self.store.now());
        Ok((bytes, file))
    }

    fn put<'c>(&self, change: &'c mut Change, file: DataFile, bytes: Vec<u8>) -> Result<&'c mut DataFile, TableError> {
        self.store.put(&file.path, bytes)?;
        change.added.push(file);
        Ok(change.added.last_mut().expect("one was just added"))
    }

    /// Returns the rows of a file; `None` if another writer has replaced it in the meantime.
    pub fn read(
        &mut self,
        file: &DataFile,
    ) -> Result<Option<impl Iterator<Item = Result<Row, TableError>> + use<>>, TableError> {
        let path = file.path.clone();
        let Some(bytes) = self.store.get(&path)? else {
            self.refresh()?;
            return if self.snapshot().lists(&path) { Err(TableError::Missing(path)) } else { Ok(None) };
        };
        if !file.is(&bytes) {
            return Err(TableError::Damaged(path));
        }
        let rows = data::records(bytes)?;
        Ok(Some(rows.map(move |record| data::row(record?).ok_or_else(|| TableError::Damaged(path.clone())))))
    }

    /// Commits a change, and deletes the files that it removes, unless they stay for their readers.
    ///
    /// After an error it is unknown whether the commit exists or will yet appear, so its files are left to
    /// [`Table::sweep`].
    pub fn commit(&mut self, change: &Change) -> Result<Outcome, TableError> {
        let random = self.store.random()?;
        for _ in 0..COMMIT_ATTEMPTS_MAX {
            let commit = match change.actions(self.snapshot(), random, self.store.now()) {
                Ok(actions) => write_commit(&actions),
                Err(conflict) => return self.abandon(change, conflict),
            };
            let version = self.version() + 1;
            let name = commit_name(version);
            let is_created = self.store.put_if_absent(&name, commit.clone())?;
            let is_ours = is_created || self.store.get(&name)? == Some(commit);
            self.refresh()?;
            // The name may have been free only because the log was cleaned up while this writer stood still.
            if self.version().saturating_sub(version) >= VERSIONS_KEPT / 2 {
                return Err(TableError::Contended);
            }
            if is_ours {
                self.delete(change.removed.iter().flat_map(|file| file.sources.iter().chain([&file.path])))?;
                if version.is_multiple_of(CHECKPOINT_EVERY) {
                    self.log.checkpoint(&*self.store)?;
                }
                return Ok(Outcome::Committed);
            }
        }
        Err(TableError::Contended)
    }

    fn abandon(&self, change: &Change, conflict: Conflict) -> Result<Outcome, TableError> {
        tracing::debug!(?conflict, "a change to the lake was overtaken");
        self.delete(change.added.iter().map(|file| &file.path))?;
        if conflict == Conflict::Barred { Err(TableError::Barred) } else { Ok(Outcome::Overtaken) }
    }

    /// Deletes those of the files that do not stay.
    fn delete<'p>(&self, paths: impl Iterator<Item = &'p String>) -> Result<(), TableError> {
        let mut obsolete = paths.filter(|path| !self.stays(path, Sweep::SparingReaders));
        Ok(obsolete.try_for_each(|path| self.store.remove(path))?)
    }

    fn stays(&self, path: &str, sweep: Sweep) -> bool {
        let snapshot = self.snapshot();
        snapshot.needs(path) || (sweep == Sweep::SparingReaders && snapshot.is_in_grace(path, self.store.now()))
    }

    /// Deletes the data files that the table does not need, and returns their number. Crashes and merges leave such
    /// files.
    ///
    /// One of them may belong to a writer that is about to commit. The fence makes that commit fail, however late it
    /// comes, so no clock has to say when a file is old enough.
    pub fn sweep(&mut self, sweep: Sweep) -> Result<usize, TableError> {
        self.store.remove_unfinished()?;
        let mut unlisted = self.store.list("")?;
        self.refresh()?;
        unlisted.retain(|path| is_data_file(path) && !self.stays(path, sweep));
        if unlisted.is_empty() {
            return Ok(0);
        }
        let mut fence = self.begin();
        fence.raises_fence = true;
        if self.commit(&fence)? != Outcome::Committed {
            return Err(TableError::Contended);
        }
        unlisted.retain(|path| !self.stays(path, sweep));
        unlisted.iter().try_for_each(|path| self.store.remove(path))?;
        Ok(unlisted.len())
    }
}
