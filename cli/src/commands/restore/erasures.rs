//! Supplies a restored node with control records, so that it knows what was erased since its backup.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use vigil_backup::Manifest;
use vigil_client::{Exit, Failure};
use vigil_crdt_rocksdb::RocksStore;
use vigil_data_dir::ERASURES_FILE;
use vigil_model::{Class, ClassSet, ClusterId, NodeId};
use vigil_runtime::{ExportError, archive_of};

use crate::Context;
use crate::commands::audit::offline;
use crate::commands::import;
use crate::output::Paint;

/// The source given with `--erasures`, validated against the backup.
pub(super) enum ErasureSource {
    /// Path of an archive.
    Archive(PathBuf),
    /// The log in the data directory of a node of this cluster.
    Log(Arc<RocksStore>, (ClusterId, NodeId)),
}

impl ErasureSource {
    /// Opens a data directory, or verifies an archive.
    pub(super) fn open(context: &Context, path: &Path, backup: &Manifest) -> Result<ErasureSource, Failure> {
        if path.is_dir() {
            let names = ClusterId::parse(&backup.cluster).zip(NodeId::parse(&backup.node));
            let names = names
                .ok_or_else(|| Failure::new(Exit::Integrity, "the backup does not identify its cluster and node"))?;
            return Ok(ErasureSource::Log(Arc::new(offline::open(path)?), names));
        }
        let manifest = import::verify(context, path, &[])?.manifest;
        let theirs = manifest.cluster.to_string();
        if theirs != backup.cluster {
            let message =
                format!("{} comes from cluster {theirs}, but the backup from {}", path.display(), backup.cluster);
            return Err(
                Failure::new(Exit::Usage, message).hint("export the control records of a member of that cluster")
            );
        }
        if !manifest.classes.has(Class::Audit) {
            let warning = format!(
                "{} has no audit events: if the cluster has users, those whose data changed since the backup cannot sign \
                 in until this node is in sync with a member; export with --class control,audit",
                path.display()
            );
            context.style.note(&context.style.paint_error(Paint::Yellow, &warning));
        }
        Ok(ErasureSource::Archive(path.to_owned()))
    }

    /// Writes the records to the file that the node imports at startup.
    pub(super) fn put_into(&self, data_dir: &Path) -> Result<(), Failure> {
        let to = data_dir.join(ERASURES_FILE);
        self.write(&to).map_err(|why| {
            let message = format!("the log is restored, its erasures are not: {}: {why}", to.display());
            Failure::new(Exit::No, message).hint(format!("remove {} and restore again", data_dir.display()))
        })
    }

    fn write(&self, to: &Path) -> Result<(), ExportError> {
        let mut file = File::create_new(to)?;
        match self {
            ErasureSource::Archive(from) => drop(std::io::copy(&mut File::open(from)?, &mut file)?),
            // Control records point to the audit events that hold the data of users.
            ErasureSource::Log(store, names) => {
                archive_of(store.clone(), *names, ClassSet::one(Class::Control).with(Class::Audit), &mut file)?;
            }
        }
        Ok(file.sync_all()?)
    }
}
