//! Challenges and secrets that were issued and await a response.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Lifetime of a pending challenge or unconfirmed TOTP secret.
const PENDING_TIME: Duration = Duration::from_secs(600);

/// Kinds of values that were issued and await a response.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pending {
    TotpSecret,
    CreationChallenge,
    LoginChallenge,
}

/// At most one value of each kind per account, and only after its password was verified.
#[derive(Default)]
pub struct PendingValues(Mutex<Entries>);

/// Value and expiry time, keyed by credential generation and kind.
type Entries = BTreeMap<(String, Pending), (String, Duration)>;

impl PendingValues {
    pub fn put(&self, now: Duration, kind: Pending, generation: &str, value: &str) {
        self.unexpired(now).insert((generation.to_owned(), kind), (value.to_owned(), now + PENDING_TIME));
    }

    pub fn get(&self, now: Duration, kind: Pending, generation: &str) -> Option<String> {
        self.unexpired(now).get(&(generation.to_owned(), kind)).map(|(value, _)| value.clone())
    }

    pub fn take(&self, now: Duration, kind: Pending, generation: &str) -> Option<String> {
        self.unexpired(now).remove(&(generation.to_owned(), kind)).map(|(value, _)| value)
    }

    fn unexpired(&self, now: Duration) -> MutexGuard<'_, Entries> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, (_, expires)| *expires > now);
        all
    }
}
