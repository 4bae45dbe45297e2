//! The sign-outs and used one-time codes of a restricted member, which cannot write them to the control log.
//!
//! Only that member accepts its sessions, so no other needs to know of a sign-out. The file holds random ids and hashes.

use std::path::{Path, PathBuf};

use parking_lot::RwLock;
use vigil_accounts::Mark;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::control::Change;
use vigil_data_dir::{SIGN_INS_FILE, write_private};

use crate::base::limits::LOCAL_MARKS_MAX;

pub(super) struct LocalMarks {
    path: PathBuf,
    /// The document and the bytes of each change, oldest first.
    marks: RwLock<Vec<(String, Vec<u8>)>>,
}

impl LocalMarks {
    pub(super) fn open(data_dir: &Path) -> LocalMarks {
        let path = data_dir.join(SIGN_INS_FILE);
        let read = std::fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        let marks = read.unwrap_or_else(|error| {
            if error.kind() != std::io::ErrorKind::NotFound {
                tracing::error!(path = %path.display(), %error, "sign-outs on this node are forgotten; see: vigil user logout");
            }
            Vec::new()
        });
        LocalMarks { path, marks: RwLock::new(marks) }
    }

    pub(super) fn has(&self, mark: &Mark) -> bool {
        self.marks.read().iter().any(|(document, bytes)| mark.is_set_by(document, bytes))
    }

    /// Sets marks; durable on return.
    pub(super) fn add(&self, changes: Vec<Change>) -> Result<(), ClusterFailure> {
        let mut marks = self.marks.write();
        marks.extend(changes.into_iter().map(|change| (change.document, change.bytes.to_vec())));
        let excess = marks.len().saturating_sub(LOCAL_MARKS_MAX);
        marks.drain(..excess);
        let text = serde_json::to_string(&*marks).expect("texts and numbers have a JSON form");
        write_private(&self.path, &text)
            .map_err(|error| fail(FailureKind::NoSpace, "not_written", &error.to_string(), "free some space"))
    }
}
