//! Finds the time from which this node may lack blocks that a peer holds. Answers are called complete up to it, so it is
//! never too late, and rather unknown.

use vigil_crdt::LogStore;
use vigil_crdt::control::Control;
use vigil_model::{BlockRef, LogId, Timestamp};

/// Maximum number of logs whose headers are read.
const LAGGING_MAX: usize = 16;

/// Returns a lower bound for the seal time of the first missing block of these logs, from the stored headers. There is
/// none if they are too many, or if one of them is not here at all.
pub(super) fn by_headers(store: &dyn LogStore, lagging: &[LogId]) -> Option<Timestamp> {
    if lagging.len() > LAGGING_MAX {
        return None;
    }
    let last_held = |log: &LogId| {
        let head = store.log_head(log)?;
        let seq = head.missing.iter().flatten().map(|gap| gap.start).min().unwrap_or(head.seq);
        let signed = store.header(BlockRef { log: head.number, seq }).ok()??;
        Some(Timestamp::from_millis(signed.header.sealed.millis() as i64))
    };
    let times: Option<Vec<Timestamp>> = lagging.iter().map(last_held).collect();
    times?.into_iter().min()
}

/// Returns a time before which none of these logs began, without any header.
pub(super) fn by_admissions(control: &Control, lagging: &[LogId]) -> Option<Timestamp> {
    let began = |log: &LogId| match control.member(&log.node) {
        Some(author) if control.adopted(log).is_none() => author.since,
        _ => Timestamp(0),
    };
    lagging.iter().map(began).min()
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, CLUSTER, records};
    use vigil_model::Class;

    use super::*;

    #[test]
    fn a_known_log_does_not_vouch_for_an_unknown_one() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        author.set_clock(Timestamp::from_millis(9_000));
        let blocks = vec![author.seal(Class::Logs, &records(0..1)).pack(&store, 1)];
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        let both = [author.log(), Author::new(2, 1).log()];
        assert_eq!(by_headers(&store, &both[..1]), Some(Timestamp::from_millis(9_000)));
        assert_eq!(by_headers(&store, &both), None);
        assert_eq!(by_admissions(&Control::new(CLUSTER), &both), Some(Timestamp(0)));
    }
}
