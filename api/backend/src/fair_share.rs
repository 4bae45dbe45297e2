//! A semaphore that no holder can exhaust for the others.
//!
//! One holder may use the whole capacity. Since nothing can be taken away from it, there is a reserve for those who come
//! later. What is released goes to the waiting holder that has the least.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;
use vigil_index::Requester;

/// The reserve is as large as the capacity, and at least this large.
const RESERVE_MIN: usize = 4;

/// Units of a resource, such as slots or bytes. A clone shares them.
#[derive(Clone, Debug)]
pub struct FairShare<H = Requester>(Arc<Mutex<Ledger<H>>>);

/// Units that are held or waited for. Dropping it releases them.
#[derive(Debug)]
pub struct Portion<H: Copy + Ord = Requester> {
    share: FairShare<H>,
    holder: H,
    units: usize,
    /// Its number in the queue, if it had to wait.
    ticket: Option<u64>,
}

#[derive(Debug)]
struct Ledger<H> {
    capacity: usize,
    used: usize,
    /// Only those that hold or wait.
    accounts: BTreeMap<H, Account>,
    next_ticket: u64,
}

#[derive(Debug, Default)]
struct Account {
    held: usize,
    /// Each waits for one unit, in the order of the tickets.
    waiting: BTreeMap<u64, oneshot::Sender<()>>,
}

impl<H: Copy + Ord> FairShare<H> {
    /// Creates a resource of which one holder can have `capacity` units.
    pub fn new(capacity: usize) -> FairShare<H> {
        FairShare(Arc::new(Mutex::new(Ledger { capacity, used: 0, accounts: BTreeMap::new(), next_ticket: 0 })))
    }

    /// Takes units if the holder may have them now.
    pub fn try_take(&self, holder: H, units: usize) -> Option<Portion<H>> {
        let is_granted = self.ledger().try_grant(holder, units);
        is_granted.then(|| Portion { share: self.clone(), holder, units, ticket: None })
    }

    /// Waits for one unit. The caller limits the time, and the number of those that wait.
    pub async fn take(&self, holder: H) -> Portion<H> {
        if let Some(portion) = self.try_take(holder, 1) {
            return portion;
        }
        let (sender, granted) = oneshot::channel();
        let ticket = self.ledger().enqueue(holder, sender);
        // It exists before the wait, so that a cancelled wait leaves the queue or returns its unit.
        let portion = Portion { share: self.clone(), holder, units: 1, ticket: Some(ticket) };
        granted.await.expect("a sender leaves the queue only with a grant, or with its portion");
        portion
    }

    /// Returns the units that a holder has.
    pub fn held(&self, holder: H) -> usize {
        self.ledger().accounts.get(&holder).map_or(0, |account| account.held)
    }

    /// Returns the units that a holder waits for.
    pub fn waiting(&self, holder: H) -> usize {
        self.ledger().accounts.get(&holder).map_or(0, |account| account.waiting.len())
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger<H>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<H: Copy + Ord> Ledger<H> {
    fn has_room(&self, holder: H, units: usize) -> bool {
        if self.used + units <= self.capacity {
            return true;
        }
        let account = self.accounts.get(&holder);
        let holders = self.accounts.len() + usize::from(account.is_none());
        // Half of an equal share, so that the reserve lasts for many holders.
        let guaranteed = (self.capacity / (2 * holders)).max(1);
        let held = account.map_or(0, |account| account.held);
        held + units <= guaranteed && self.used + units <= self.capacity + self.capacity.max(RESERVE_MIN)
    }

    fn try_grant(&mut self, holder: H, units: usize) -> bool {
        let has_room = self.has_room(holder, units);
        if has_room {
            self.used += units;
            self.accounts.entry(holder).or_default().held += units;
        }
        has_room
    }

    fn enqueue(&mut self, holder: H, sender: oneshot::Sender<()>) -> u64 {
        self.next_ticket += 1;
        self.accounts.entry(holder).or_default().waiting.insert(self.next_ticket, sender);
        self.serve_queue();
        self.next_ticket
    }

    fn serve_queue(&mut self) {
        while let Some(holder) = self.next_in_queue()
            && self.try_grant(holder, 1)
        {
            if let Some((_, sender)) = self.accounts.entry(holder).or_default().waiting.pop_first() {
                // If the receiver is gone, its portion is about to return the unit.
                let _ = sender.send(());
            }
        }
    }

    /// Returns the waiting holder that has the least; of several, the one that has waited longest.
    fn next_in_queue(&self) -> Option<H> {
        let rank = |(holder, account): (&H, &Account)| Some((account.held, *account.waiting.keys().next()?, *holder));
        self.accounts.iter().filter_map(rank).min().map(|(.., holder)| holder)
    }

    fn release(&mut self, portion: &Portion<H>) {
        let account = self.accounts.entry(portion.holder).or_default();
        let was_waiting = portion.ticket.is_some_and(|ticket| account.waiting.remove(&ticket).is_some());
        if !was_waiting {
            account.held -= portion.units;
            self.used -= portion.units;
        }
        if account.held == 0 && account.waiting.is_empty() {
            self.accounts.remove(&portion.holder);
        }
        self.serve_queue();
    }
}

impl<H: Copy + Ord> Portion<H> {
    /// Takes more units if the holder may have them now, and returns whether it did.
    #[must_use]
    pub fn try_grow(&mut self, units: usize) -> bool {
        let is_granted = self.share.ledger().try_grant(self.holder, units);
        if is_granted {
            self.units += units;
        }
        is_granted
    }
}

impl<H: Copy + Ord> Drop for Portion<H> {
    fn drop(&mut self) {
        self.share.ledger().release(self);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn take_all(share: &FairShare<u32>, holder: u32) -> Vec<Portion<u32>> {
        std::iter::from_fn(|| share.try_take(holder, 1)).collect()
    }

    #[test]
    fn later_holders_get_a_part_of_a_bounded_reserve() {
        let share = FairShare::new(16);
        let held: Vec<_> = (0..13).map(|holder| take_all(&share, holder)).collect();
        assert_eq!(held.iter().map(Vec::len).collect::<Vec<_>>(), [16, 4, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 0]);
    }

    #[test]
    fn released_units_go_to_the_holder_with_the_least() {
        let share = FairShare::new(8);
        let mut first = take_all(&share, 1);
        let mut queue: Vec<_> =
            [[1; 8], [2; 8]].concat().into_iter().map(|holder| share.take(holder).boxed()).collect();
        let _from_reserve: Vec<_> = queue.iter_mut().filter_map(|wait| wait.now_or_never()).collect();
        first.truncate(4);
        assert_eq!((share.held(1), share.held(2)), (4, 4));
    }

    #[test]
    fn a_cancelled_wait_keeps_nothing_whether_it_was_served_or_not() {
        let share = FairShare::new(1);
        let held = take_all(&share, 1);
        let [mut served, mut unserved] = [(); 2].map(|()| share.take(1).boxed());
        assert!((&mut served).now_or_never().is_none() && (&mut unserved).now_or_never().is_none());
        drop(held);
        assert_eq!((share.held(1), share.waiting(1)), (1, 1));
        drop((unserved, served));
        assert!(share.ledger().accounts.is_empty());
        assert_eq!(share.ledger().used, 0);
    }
}
