//! Decides whether new objects hold columns. Members drop their copies of what is in cold storage, so that happens only
//! once every member can read columns, as all releases since `d8d5714` can.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use vigil_crdt::Layout;
use vigil_data_dir::{COLUMN_READERS_FILE, write_private};
use vigil_model::NodeId;

use super::ColdStorage;

/// The members that read columns when they last greeted this node. They are remembered across restarts, because a
/// member may be offline for long.
pub(super) struct ColumnReaders {
    path: PathBuf,
    known: BTreeSet<NodeId>,
}

impl ColumnReaders {
    pub(super) fn load(data_dir: &Path) -> ColumnReaders {
        let path = data_dir.join(COLUMN_READERS_FILE);
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        ColumnReaders { path, known: text.lines().filter_map(NodeId::parse).collect() }
    }

    /// Takes in what each member has said since the start, if anything, and returns those that may not read columns.
    fn others(&mut self, greetings: impl Iterator<Item = (NodeId, Option<bool>)>) -> Vec<NodeId> {
        let reads_columns = |(member, said): &(NodeId, Option<bool>)| said.unwrap_or(self.known.contains(member));
        let (readers, others): (Vec<_>, Vec<_>) = greetings.partition(reads_columns);
        let readers: BTreeSet<NodeId> = readers.into_iter().map(|(member, _)| member).collect();
        if readers != self.known {
            let text: String = readers.iter().map(|member| format!("{member}\n")).collect();
            if let Err(error) = write_private(&self.path, &text) {
                tracing::debug!(%error, "cannot record which members read columns");
            }
            self.known = readers;
        }
        others.into_iter().map(|(member, _)| member).collect()
    }
}

impl ColdStorage {
    /// Returns the members for whose sake new objects hold rows.
    pub(super) fn row_readers(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let others = control.active_members().filter(|member| **member != self.members.me());
        self.column_readers.lock().others(others.map(|member| (*member, self.rows.tracker.seen(member).reads_columns)))
    }

    /// Returns the layout of the bodies in new objects.
    pub(super) fn layout(&self) -> Layout {
        if self.row_readers().is_empty() { Layout::Any } else { Layout::Frames }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_counts_by_its_last_greeting_even_after_a_restart() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let [new, old, unseen] = [1, 2, 3].map(|n| NodeId([n; 32]));
        let after_restart =
            |said: [Option<bool>; 3]| ColumnReaders::load(dir.path()).others([new, old, unseen].into_iter().zip(said));
        assert_eq!(after_restart([Some(true), Some(false), None]), [old, unseen]);
        assert_eq!(after_restart([None, Some(true), None]), [unseen]);
        assert_eq!(after_restart([Some(false), None, Some(true)]), [new]);
    }
}
