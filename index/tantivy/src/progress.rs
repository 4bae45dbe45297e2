//! The progress file: how far the whole index has got, and which partitions it has.

use std::fs::{self};
use std::path::Path;

use vigil_os::Durability;

use crate::IndexError;
use crate::partition::PartitionId;
use crate::schema::SCHEMA_VERSION;

const FILE: &str = "progress";

/// All blocks up to `local_seq` are indexed in `partitions`, and all blocks up to `from` also in the `lost` partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    pub(crate) local_seq: u64,
    /// Equal to `local_seq` if no partition is lost.
    pub(crate) from: u64,
    pub(crate) partitions: Vec<PartitionId>,
    pub(crate) lost: Vec<PartitionId>,
}

impl Progress {
    /// Reads the progress file. Returns the default if it is missing or invalid.
    pub(crate) fn read(root: &Path) -> Progress {
        let text = fs::read_to_string(root.join(FILE)).unwrap_or_default();
        parse(&text).unwrap_or_default()
    }

    /// Replaces the file atomically.
    pub(crate) fn write(&self, root: &Path) -> Result<(), IndexError> {
        let path = root.join(FILE);
        vigil_os::replace(&path, self.to_text().as_bytes(), vigil_os::ORDINARY, Durability::Durable)
            .map_err(IndexError::io("write", &path))
    }

    fn to_text(&self) -> String {
        let mut text = format!("vigil index {SCHEMA_VERSION}\narrival {}\n", self.local_seq);
        if self.from < self.local_seq {
            text.push_str(&format!("from {}\n", self.from));
        }
        self.partitions.iter().for_each(|partition| text.push_str(&format!("shelf {partition}\n")));
        self.lost.iter().for_each(|partition| text.push_str(&format!("lost {partition}\n")));
        text.push_str("end\n");
        text
    }
}

fn parse(text: &str) -> Option<Progress> {
    let mut lines = text.strip_suffix("end\n")?.lines();
    if lines.next()? != format!("vigil index {SCHEMA_VERSION}") {
        return None;
    }
    let local_seq = lines.next()?.strip_prefix("arrival ")?.parse().ok()?;
    let mut progress = Progress { local_seq, from: local_seq, ..Progress::default() };
    for line in lines {
        match line.split_once(' ')? {
            ("from", from) => progress.from = from.parse().ok().filter(|from| *from < local_seq)?,
            ("shelf", partition) => progress.partitions.push(PartitionId::parse(partition)?),
            ("lost", partition) => progress.lost.push(PartitionId::parse(partition)?),
            _ => return None,
        }
    }
    Some(progress)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_round_trips_and_invalid_text_is_refused() {
        let whole = Progress {
            local_seq: 42,
            from: 42,
            partitions: vec![PartitionId::Day(3), PartitionId::Odd],
            lost: Vec::new(),
        };
        let rebuilding = Progress { from: 7, lost: vec![PartitionId::Day(5)], ..whole.clone() };
        for progress in [whole, rebuilding.clone()] {
            let text = progress.to_text();
            assert_eq!(parse(&text), Some(progress));
            for end in 0..text.len() {
                assert_eq!(parse(&text[..end]), None, "cut at {end}");
            }
        }
        let text = rebuilding.to_text();
        assert_eq!(parse(&text.replace("from 7", "from 42")), None);
        assert_eq!(parse(&text.replace(&format!("index {SCHEMA_VERSION}"), "index 2")), None);
    }
}
