//! Saves the progress of an offline verification next to the data directory, for `--resume`.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use vigil_backend::DamageStatus;
use vigil_crdt::audit::{AuditPosition, Damage, Part, Report, Round, Tally};
use vigil_model::LogId;
use vigil_runtime::damage_status;

/// Contents of the progress file.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Saved {
    only: String,
    log: String,
    seq: u64,
    /// Blocks, events, bytes, absent, local sequence rows.
    tally: [u64; 5],
    damaged: u64,
    damages: Vec<DamageStatus>,
}

/// Returns the path of the progress file: `/data/vigil.verify.json` for `/data/vigil`.
pub(super) fn file(dir: &Path) -> PathBuf {
    let mut name = dir.file_name().unwrap_or_default().to_owned();
    name.push(".verify.json");
    dir.with_file_name(name)
}

impl Saved {
    /// Captures the progress of a round.
    pub(super) fn of(round: &Round, only: Option<&LogId>) -> Saved {
        let place = round.place();
        let report = round.report();
        let Tally { blocks, events, bytes, absent, local_seqs } = report.tally;
        Saved {
            only: text(only),
            log: text(place.log.as_ref()),
            seq: place.seq,
            tally: [blocks, events, bytes, absent, local_seqs],
            damaged: report.damaged,
            damages: report.damages.iter().map(damage_status).collect(),
        }
    }

    /// Reads the file; `None` if it is missing or was saved for another `--log`.
    pub(super) fn read(file: &Path, only: Option<&LogId>) -> Option<Saved> {
        let saved: Saved = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
        (saved.only == text(only)).then_some(saved)
    }

    /// Returns the position to resume from and the results so far.
    pub(super) fn position(&self) -> (AuditPosition, Report) {
        let [blocks, events, bytes, absent, local_seqs] = self.tally;
        let tally = Tally { blocks, events, bytes, absent, local_seqs };
        let damage = |saved: &DamageStatus| {
            let part = Part::parse(&saved.part)?;
            Some(Damage { log: LogId::parse(&saved.log), seq: saved.seq, part, why: saved.why.clone() })
        };
        let damages = self.damages.iter().filter_map(damage).collect();
        let place = AuditPosition { log: LogId::parse(&self.log), seq: self.seq };
        (place, Report { tally, damaged: self.damaged, damages, ..Report::default() })
    }

    /// Writes the file. A failure does not fail the verification.
    pub(super) fn write(&self, file: &Path) -> std::io::Result<()> {
        std::fs::write(file, serde_json::to_vec(self).expect("plain fields have a JSON form"))
    }
}

fn text(log: Option<&LogId>) -> String {
    log.map(ToString::to_string).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use vigil_crdt::LogStore;
    use vigil_crdt::audit::Serial;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_crdt::{Commit, audit};
    use vigil_model::Class;

    use super::*;

    #[test]
    fn a_walk_resumes_from_its_file() {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        let blocks = (1..=150).map(|n| author.seal(Class::Logs, &records(n..n + 3)).pack(&store, n)).collect();
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
        disk.flip_bit(3);
        let place = tempfile::tempdir().expect("a place for tests");
        let file = file(&place.path().join("data"));
        assert!(file.ends_with("data.verify.json"));
        let mut round = Round::begin(&store, None);
        round.step(&store, &Serial).expect("healthy");
        Saved::of(&round, None).write(&file).expect("writable");
        assert_eq!(Saved::read(&file, Some(&author.log())), None, "another question");
        let (at, before) = Saved::read(&file, None).expect("it was written").position();
        let mut again = audit::Round::resume(&store, None, at, before).expect("healthy");
        while again.step(&store, &Serial).expect("healthy") {}
        while round.step(&store, &Serial).expect("healthy") {}
        assert_eq!(again.report(), round.report());
    }
}
