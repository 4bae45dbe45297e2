//! Imports a backup, or the data directory of a stopped node, by reading its store as an archive.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use vigil_client::{Exit, Failure};
use vigil_crdt::LogStore;
use vigil_model::ClassSet;
use vigil_runtime::{ExportError, archive_of};

use super::{ImportArgs, ProgressReader};
use crate::Context;
use crate::commands::audit::offline;
use crate::commands::backup::found;
use crate::output::bytes_bar::BytesBar;

/// Returns the reply of the node, and the number of bodies that could not be read.
pub(super) fn upload(context: &Context, args: &ImportArgs) -> Result<(Vec<u8>, u64), Failure> {
    let directory = with_store(&args.file)?;
    let store = Arc::new(offline::open(&directory)?);
    // The older logs may be from before the node joined.
    let newest = store.log_heads().into_iter().max_by_key(|head| head.sealed);
    let newest = newest.ok_or_else(|| Failure::new(Exit::No, format!("{} has no events", directory.display())))?;
    let total = store.stats().disk_bytes;
    let (reader, mut writer) = std::io::pipe()?;
    std::thread::scope(|scope| {
        let reading =
            scope.spawn(move || archive_of(store, (newest.cluster, newest.log.node), ClassSet::ALL, &mut writer));
        let archive = ProgressReader { file: Box::new(reader), bar: BytesBar::new(&context.style), read: 0, total };
        let reply = super::upload(context, args, newest.cluster, archive);
        match reading.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
            Ok(unreadable) => Ok((reply?, unreadable)),
            // The pipe breaks when the node has refused the archive.
            Err(ExportError::File(error)) => reply.and(Err(error.into())),
            Err(error) => Err(Failure::new(Exit::No, format!("{}: {error}", directory.display()))),
        }
    })
}

/// Of several backups, the newest may be from after the mistake, so the user must choose.
fn with_store(directory: &Path) -> Result<PathBuf, Failure> {
    if directory.join("log").is_dir() {
        return Ok(directory.to_owned());
    }
    match &found(directory)?[..] {
        [only] => Ok(only.path.clone()),
        several => {
            let failure = Failure::new(Exit::Usage, format!("{} has {} backups", directory.display(), several.len()));
            Err(failure.hint(format!("name one of them; see: vigil backup list {}", directory.display())))
        }
    }
}
