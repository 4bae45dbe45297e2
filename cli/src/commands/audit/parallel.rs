//! Checks the claims of a verification step in parallel on all cores.

use std::panic::resume_unwind;

use vigil_crdt::audit::{Checker, Claim, Damage, Serial, Tally};
use vigil_crdt::{LogStore, StoreError};

/// A checker that uses this number of threads.
pub(super) struct Threads(pub(super) usize);

impl Checker for Threads {
    fn check(&self, store: &dyn LogStore, claims: &[Claim]) -> Result<Vec<(Tally, Vec<Damage>)>, StoreError> {
        let share = claims.len().div_ceil(self.0.max(1)).max(1);
        if claims.len() <= share {
            return Serial.check(store, claims);
        }
        std::thread::scope(|scope| {
            let check = |share| scope.spawn(move || Serial.check(store, share));
            let threads: Vec<_> = claims.chunks(share).map(check).collect();
            let mut all = Vec::with_capacity(claims.len());
            for thread in threads {
                all.extend(thread.join().unwrap_or_else(|panic| resume_unwind(panic))?);
            }
            Ok(all)
        })
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::audit::Round;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_crdt::{Commit, LogStore};
    use vigil_model::Class;

    use super::*;

    #[test]
    fn parallel_verification_finds_the_same_damage_in_the_same_order() {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        let blocks = (1..=150).map(|n| author.seal(Class::Logs, &records(n..n + 3)).pack(&store, n)).collect();
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
        for nth in [3, 40_000, 90_000, 200_000] {
            disk.flip_bit(nth);
        }
        let walked = |checker: &dyn Checker| {
            let mut round = Round::begin(&store, None);
            while round.step(&store, checker).expect("healthy") {}
            round.report().clone()
        };
        let one = walked(&Serial);
        assert!(one.damaged > 0);
        for threads in [1, 2, 3, 7, 100] {
            assert_eq!(walked(&Threads(threads)), one, "{threads}");
        }
    }
}
