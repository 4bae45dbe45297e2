//! Rate limits per token and per address: token buckets with the time passed in.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use vigil_crdt::control::TokenId;
use vigil_model::Hash;

use crate::limits::RATE_KEYS_MAX;

/// A rate limit for one kind of request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rate {
    /// Sustained requests per second; greater than 0.
    pub per_second: f64,
    /// Maximum burst after a pause; at least 1.
    pub burst: f64,
}

impl Rate {
    /// Returns a rate that allows the requests of two seconds as a burst.
    pub fn per_second(requests: u64) -> Rate {
        Rate { per_second: requests as f64, burst: 2.0 * requests as f64 }
    }
}

/// The key under which requests are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RateKey {
    /// All users of a token.
    Token(TokenId),
    /// All clients at an address.
    Address(IpAddr),
    /// An arbitrary hashed key.
    Key(Hash),
}

impl RateKey {
    /// Returns the key of a user, who is counted like a token.
    pub fn person(id: vigil_accounts::PersonId) -> RateKey {
        RateKey::Token(TokenId(*id.0.first_chunk().expect("an id has 16 bytes")))
    }

    /// Returns the key of an address. For IPv6 this is the /64, since one client controls all of it.
    pub fn address(address: IpAddr) -> RateKey {
        match address.to_canonical() {
            IpAddr::V6(address) => {
                let network = u128::from(address) >> 64 << 64;
                RateKey::Address(IpAddr::V6(Ipv6Addr::from(network)))
            }
            address => RateKey::Address(address),
        }
    }
}

/// A token bucket, refilled over time.
#[derive(Clone, Copy, Debug)]
struct Bucket {
    level: f64,
    at: Duration,
}

/// One bucket per key, at most [`RATE_KEYS_MAX`], all with the same rate.
#[derive(Debug)]
pub struct Limiter {
    rate: Rate,
    buckets: Mutex<BTreeMap<RateKey, Bucket>>,
}

impl Limiter {
    pub fn new(rate: Rate) -> Limiter {
        assert!(rate.per_second > 0.0 && rate.burst >= 1.0, "a rate lets a request through now and then");
        Limiter { rate, buckets: Mutex::default() }
    }

    /// Counts one request at `now`. If it exceeds the rate, the error is the time to wait.
    pub fn take(&self, client: RateKey, now: Duration) -> Result<(), Duration> {
        // Ignore poisoning: the buckets stay usable after a panic.
        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        if !buckets.contains_key(&client) {
            self.make_room(&mut buckets, now);
        }
        let full = Bucket { level: self.rate.burst, at: now };
        let bucket = buckets.entry(client).or_insert(full);
        *bucket = Bucket { level: self.level(bucket, now), at: bucket.at.max(now) };
        if bucket.level < 1.0 {
            return Err(Duration::from_secs_f64((1.0 - bucket.level) / self.rate.per_second));
        }
        bucket.level -= 1.0;
        Ok(())
    }

    /// Undoes one [`Limiter::take`].
    pub fn give_back(&self, client: RateKey) {
        if let Some(bucket) = self.buckets.lock().unwrap_or_else(PoisonError::into_inner).get_mut(&client) {
            bucket.level = (bucket.level + 1.0).min(self.rate.burst);
        }
    }

    fn level(&self, bucket: &Bucket, now: Duration) -> f64 {
        let passed = now.saturating_sub(bucket.at).as_secs_f64();
        (bucket.level + passed * self.rate.per_second).min(self.rate.burst)
    }

    /// Evicts full buckets, which are equivalent to absent ones. If none is full, evicts the fullest, whose client
    /// gains least from that.
    fn make_room(&self, buckets: &mut BTreeMap<RateKey, Bucket>, now: Duration) {
        if buckets.len() < RATE_KEYS_MAX {
            return;
        }
        buckets.retain(|_, bucket| self.level(bucket, now) < self.rate.burst);
        if buckets.len() >= RATE_KEYS_MAX {
            let levels = buckets.iter().map(|(client, bucket)| (*client, self.level(bucket, now)));
            let fullest = levels.max_by(|(_, a), (_, b)| a.total_cmp(b)).map(|(client, _)| client);
            fullest.and_then(|client| buckets.remove(&client));
        }
        assert!(buckets.len() < RATE_KEYS_MAX, "one went at least");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLOW: Rate = Rate { per_second: 2.0, burst: 3.0 };

    fn client(n: u32) -> RateKey {
        RateKey::address(IpAddr::from(n.to_be_bytes()))
    }

    #[test]
    fn a_bucket_empties_and_fills_up_again() {
        let limiter = Limiter::new(SLOW);
        let at = Duration::from_millis;
        for _ in 0..3 {
            assert_eq!(limiter.take(client(1), at(0)), Ok(()));
        }
        assert_eq!(limiter.take(client(1), at(0)), Err(at(500)));
        assert_eq!(limiter.take(client(2), at(0)), Ok(()), "another has a bucket of its own");
        assert_eq!(limiter.take(client(1), at(250)), Err(at(250)));
        assert_eq!(limiter.take(client(1), at(500)), Ok(()));
        assert_eq!(limiter.take(client(1), at(500)), Err(at(500)));
        for _ in 0..3 {
            assert_eq!(limiter.take(client(1), at(1_000_000)), Ok(()), "it holds a burst, not all of the pause");
        }
        assert!(limiter.take(client(1), at(1_000_000)).is_err());
        assert!(limiter.take(client(1), at(0)).is_err(), "a clock that goes back fills nothing");
    }

    #[test]
    fn the_number_of_buckets_has_an_end_and_who_is_limited_stays_so() {
        let limiter = Limiter::new(SLOW);
        let now = Duration::ZERO;
        while limiter.take(client(0), now).is_ok() {}
        for n in 1..=2 * RATE_KEYS_MAX as u32 {
            assert_eq!(limiter.take(client(n), now), Ok(()));
            assert!(limiter.buckets.lock().expect("no panic").len() <= RATE_KEYS_MAX);
        }
        assert!(limiter.take(client(0), now).is_err());
    }

    #[test]
    fn one_network_is_one_client() {
        let of = |text: &str| RateKey::address(text.parse().expect("an address"));
        assert_eq!(of("2001:db8::1"), of("2001:db8::2"));
        assert_ne!(of("2001:db8::1"), of("2001:db8:0:1::1"));
        assert_eq!(of("::ffff:10.0.0.1"), of("10.0.0.1"));
        assert_ne!(of("10.0.0.1"), of("10.0.0.2"));
    }
}
