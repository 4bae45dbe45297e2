//! Applies the control records supplied with a backup (`vigil restore --erasures`) before any request is served.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Read};

use vigil_backend::{ArchiveImport, ClusterFailure};
use vigil_crdt::archive::{ArchiveError, Decoder, Item};
use vigil_data_dir::ERASURES_FILE;
use vigil_model::{ClusterId, RequestId, Timestamp};
use vigil_node::Node;

use super::service::ErasureSubsystem;
use crate::base::error::RunError;
use crate::base::wait::Attempts;
use crate::base::writing::message::ask_core;
use crate::crdt::backup::import::Importer;

/// Size of the read buffer.
const PIECE_BYTES: usize = 1 << 20;
/// How often to check whether the state machine has processed everything.
const POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(2);

/// The reason why the supplied control records cannot be applied.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ImportError {
    #[error(transparent)]
    Read(#[from] std::io::Error),
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    #[error("it belongs to cluster {0}")]
    OtherCluster(ClusterId),
    #[error(transparent)]
    Refused(#[from] ClusterFailure),
}

/// Imports the archive, if there is one, and hides the events that its requests name. A failure prevents startup: the
/// operator who supplied it does not want the node to serve without it.
pub(super) async fn apply(node: &ErasureSubsystem) -> Result<(), RunError> {
    let path = node.data_dir.join(ERASURES_FILE);
    let file = match File::open(&path) {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(RunError::file("read", &path, error)),
    };
    let refused = |error: ImportError| RunError::Erasures(path.clone(), error.into());
    let taken = import(node, file).await.map_err(refused)?;
    for (request, events) in open_erasures_after_import(node).await {
        let hidden = node.privacy.until_hidden(&request, events).await;
        hidden.map_err(|failure| refused(failure.into()))?;
    }
    if let Some(made) = taken {
        node.shared.restored.move_to(&made.to_string());
        fs::remove_file(&path).map_err(|error| RunError::file("remove", &path, error))?;
    }
    Ok(())
}

/// Returns the archive's creation time if all of it was imported.
async fn import(node: &ErasureSubsystem, mut file: File) -> Result<Option<Timestamp>, ImportError> {
    let mut decoder = Decoder::default();
    let mut piece = vec![0; PIECE_BYTES];
    let mut intake = Importer::new(node.store.clone(), node.core.clone(), node.identity.log.node);
    let mut made = None;
    let mut whole = true;
    loop {
        let read = file.read(&mut piece)?;
        if read == 0 {
            break;
        }
        decoder.push(&piece[..read]);
        while let Some(item) = decoder.next_item()? {
            match item {
                Item::Manifest(manifest) if manifest.cluster == node.identity.home.cluster => {
                    made = Some(manifest.made)
                }
                Item::Manifest(manifest) => return Err(ImportError::OtherCluster(manifest.cluster)),
                Item::Block(frame) => whole &= was_imported(intake.block(*frame).await)?,
                Item::End(_) => {}
            }
        }
    }
    decoder.finish()?;
    whole &= was_imported(intake.finish().await)?;
    Ok(if whole { made } else { None })
}

/// No node accepts blocks beyond the end of a removed or forked log, so they do not prevent startup.
fn was_imported<T>(taken: Result<T, ClusterFailure>) -> Result<bool, ClusterFailure> {
    match taken {
        Ok(_) => Ok(true),
        Err(failure) if ["not_taken", "log_ended", "gap"].contains(&failure.code.as_str()) => {
            tracing::warn!(why = failure.message, "some of the supplied control records were not imported");
            Ok(false)
        }
        Err(failure) => Err(failure),
    }
}

/// Waits until the state machine has processed everything in the store, then returns the erasures to hide.
async fn open_erasures_after_import(node: &ErasureSubsystem) -> BTreeMap<RequestId, u64> {
    let last = node.store.last_local_seq();
    Attempts::every(POLL_INTERVAL).until(|| node.buffer.local_seq() >= last).await;
    // The last block is published in the step that applies its control records, so this runs after that.
    ask_core(&node.core, Node::open_erasures).await.unwrap_or_default()
}
