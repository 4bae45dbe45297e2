//! Rate limits on guessing passwords and one-time codes, designed so that attackers cannot lock an account.
//!
//! Only failures count. An account is never locked: if it sees many failures from many addresses, each address gets
//! fewer attempts. A device that has signed in before has its own limit, so that not even an attacker behind the same
//! address can lock it out.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use vigil_model::Hash;

use crate::SignInError;
use crate::rate_limits::{Limiter, Rate, RateKey};

/// Allows a burst of `burst`, then one every `every_s` seconds.
const fn rate(burst: f64, every_s: f64) -> Rate {
    Rate { per_second: 1.0 / every_s, burst }
}

/// Limit per address, across all accounts.
const ADDRESS: Rate = rate(30.0, 6.0);
/// Limit per address or known device, on one account.
const PAIR: Rate = rate(5.0, 60.0);
/// Limit per account from all addresses, beyond which [`STRICT`] applies. A single address cannot reach it.
const ACCOUNT: Rate = rate(20.0, 45.0);
/// Limit per address on an account that is under attack.
const STRICT: Rate = rate(2.0, 1_800.0);
/// Limit on wrong one-time codes per account. Only a client that knows the password gets this far.
const CODE: Rate = rate(5.0, 600.0);
/// Limit on invalid device tokens per address, since checking one reads the store.
const WRONG_TOKENS: Rate = rate(100.0, 0.05);

/// Recent sign-in failures on this node.
pub struct Attempts {
    addresses: Limiter,
    pairs: Limiter,
    devices: Limiter,
    accounts: Limiter,
    strict: Limiter,
    codes: Limiter,
    wrong_tokens: Limiter,
}

/// An attempt in progress. It counts as a failure from the start, so that parallel requests gain nothing.
#[must_use]
pub struct Attempt<'a>(Vec<(&'a Limiter, RateKey)>);

impl Default for Attempts {
    fn default() -> Attempts {
        let [addresses, pairs, devices, accounts, strict, codes, wrong_tokens] =
            [ADDRESS, PAIR, PAIR, ACCOUNT, STRICT, CODE, WRONG_TOKENS].map(Limiter::new);
        Attempts { addresses, pairs, devices, accounts, strict, codes, wrong_tokens }
    }
}

impl Attempts {
    /// Starts a password attempt on `account`, which need not exist. `device` is the verified token of a known device.
    pub fn begin(
        &self,
        now: Duration,
        address: Option<IpAddr>,
        account: &str,
        device: Option<&str>,
    ) -> Result<Attempt<'_>, SignInError> {
        let mut attempt = Attempt(Vec::new());
        if device.is_some_and(|device| attempt.take(&self.devices, key(device), now).is_ok()) {
            return Ok(attempt);
        }
        let address = client(address);
        let account = account.trim().to_lowercase();
        let pair = key(&format!("{address:?} {account}"));
        let taken = attempt
            .take(&self.addresses, address, now)
            .and_then(|()| attempt.take(&self.pairs, pair, now))
            .and_then(|()| {
                attempt.take(&self.accounts, key(&account), now).or_else(|_| attempt.take(&self.strict, pair, now))
            });
        match taken {
            Ok(()) => Ok(attempt),
            Err(wait) => {
                attempt.succeeded();
                Err(SignInError::Attempts(wait))
            }
        }
    }

    /// Returns whether a device token is valid. The check is skipped while its address floods the node with invalid
    /// ones.
    pub fn is_known(&self, now: Duration, address: Option<IpAddr>, is_valid: impl FnOnce() -> bool) -> bool {
        let is_known = self.wrong_tokens.take(client(address), now).is_ok() && is_valid();
        if is_known {
            self.wrong_tokens.give_back(client(address));
        }
        is_known
    }

    /// Starts a one-time code attempt, after the correct password was given.
    pub fn begin_code(&self, now: Duration, account: &str) -> Result<Attempt<'_>, SignInError> {
        let mut attempt = Attempt(Vec::new());
        attempt.take(&self.codes, key(account), now).map_err(SignInError::Attempts)?;
        Ok(attempt)
    }
}

impl<'a> Attempt<'a> {
    fn take(&mut self, limiter: &'a Limiter, client: RateKey, now: Duration) -> Result<(), Duration> {
        limiter.take(client, now).map(|()| self.0.push((limiter, client)))
    }

    /// Refunds the attempt, because it was not a wrong guess.
    pub fn succeeded(self) {
        for (limiter, client) in self.0 {
            limiter.give_back(client);
        }
    }
}

fn client(address: Option<IpAddr>) -> RateKey {
    RateKey::address(address.unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED)))
}

fn key(text: &str) -> RateKey {
    RateKey::Key(Hash::of("vigil attempt v1", text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many wrong guesses are allowed in one burst.
    fn guesses(attempts: &Attempts, host: u8, account: &str, device: Option<&str>) -> usize {
        let address = Some(IpAddr::from([192, 0, 2, host]));
        (0..100).take_while(|_| attempts.begin(Duration::ZERO, address, account, device).is_ok()).count()
    }

    #[test]
    fn only_failures_count() {
        let attempts = Attempts::default();
        for _ in 0..100 {
            attempts.begin(Duration::ZERO, None, "ada", None).expect("allowed").succeeded();
        }
    }

    #[test]
    fn a_flood_of_wrong_device_tokens_is_not_checked() {
        let attempts = Attempts::default();
        let mut checked = 0;
        assert!((0..200).all(|_| attempts.is_known(Duration::ZERO, None, || true)));
        for _ in 0..200 {
            attempts.is_known(Duration::ZERO, None, || {
                checked += 1;
                false
            });
        }
        assert_eq!(checked, 100);
    }

    #[test]
    fn an_address_is_limited_at_one_account_and_at_all() {
        let attempts = Attempts::default();
        assert_eq!(guesses(&attempts, 1, "ada", None), 5);
        assert_eq!(guesses(&attempts, 1, " ADA", None), 0);
        assert_eq!((0..20).map(|n| guesses(&attempts, 1, &format!("user{n}"), None)).sum::<usize>(), 25);
        assert!(attempts.begin(Duration::from_secs(61), Some([192, 0, 2, 1].into()), "ada", None).is_ok());
    }

    #[test]
    fn unknown_clients_share_a_limit_and_cannot_lock_an_account() {
        let attempts = Attempts::default();
        let allowed: Vec<usize> = (1..=7).map(|host| guesses(&attempts, host, "ada", None)).collect();
        assert_eq!(allowed, [5, 5, 5, 5, 2, 2, 2], "a new address still has a try");
        assert_eq!(guesses(&attempts, 1, "ada", Some("laptop")), 5, "so has a known device at a stranger's address");
    }
}
