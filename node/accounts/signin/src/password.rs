//! Password strength checks, and Argon2id hashing with bounded concurrency.

use std::collections::BTreeSet;
use std::sync::Arc;

use argon2::{Algorithm, Argon2, Params, PasswordHasher, PasswordVerifier, Version};
use passwords::analyzer::is_common_password;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

use crate::SignInError;
use crate::random::random;

const CHARS_MIN: usize = 12;
const CHARS_MAX: usize = 256;
/// Minimum number of characters that remain after removing guessable parts.
const UNGUESSABLE_MIN: usize = 6;
/// Up to this many digits and signs around a common password, such as a date, do not make it hard to guess.
const PADDING_CHARS_MAX: usize = 8;
/// Words that attackers try first, alone or concatenated.
const COMMON: [&str; 12] = [
    "administrator",
    "password",
    "passw0rd",
    "changeme",
    "iloveyou",
    "letmein",
    "welcome",
    "secret",
    "admin",
    "login",
    "vigil",
    "root",
];
/// A run along one of these sequences counts as one character.
const RUNS: [&str; 4] = [
    "abcdefghijklmnopqrstuvwxyz",
    "01234567890",
    "qwertyuiopasdfghjklzxcvbnm",
    "1qaz2wsx3edc4rfv5tgb 1q2w3e4r5t6y7u8i9o0p",
];

/// 19 MiB and two passes. Each hash stores its parameters, so these can be raised.
const PARAMS: Params = match Params::new(19 * 1024, 2, 1, None) {
    Ok(params) => params,
    Err(_) => panic!("the parameters are valid"),
};
/// Maximum number of concurrent hashes: each takes a core and memory from ingest.
const RUNNING_MAX: usize = 2;
/// Maximum number of queued requests.
const WAITING_MAX: usize = 32;

/// Rejects a password that is easy to guess. There are no rules on character classes.
pub fn check(password: &str, name: &str) -> Result<(), &'static str> {
    match password.chars().count() {
        ..CHARS_MIN => return Err("a password has at least 12 characters"),
        CHARS_MIN..=CHARS_MAX => {}
        _ => return Err("a password has at most 256 characters"),
    }
    if is_common(password) {
        return Err("this password is on a list of common and breached ones, or differs only slightly from one");
    }
    let name = name.to_lowercase();
    let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() >= 3).chain(COMMON);
    let rest: Vec<char> = words.fold(password.to_lowercase(), |rest, word| rest.replace(word, "")).chars().collect();
    let is_run = |a: char, b: char| {
        RUNS.iter().any(|run| [[a, b], [b, a]].iter().any(|pair| run.contains(&String::from_iter(pair))))
    };
    let unguessable: BTreeSet<&[char]> =
        rest.windows(2).filter(|pair| pair[0] != pair[1] && !is_run(pair[0], pair[1])).collect();
    if unguessable.len() < UNGUESSABLE_MIN {
        return Err("this password is easy to guess: it is mostly a common word, the user name, a run or a repetition");
    }
    Ok(())
}

/// Whether the password is among the 100,000 most common ones. Few of those are long enough, so this also undoes the
/// ways in which people stretch a short one: capitals, look-alike characters, digits and signs around it, or a second
/// common password after it.
fn is_common(password: &str) -> bool {
    let lower = password.to_lowercase();
    let stem = lower.trim_matches(|letter: char| !letter.is_alphabetic());
    let is_padded_lightly = lower.chars().count() - stem.chars().count() <= PADDING_CHARS_MAX;
    let is_listed = |text: &str| is_common_password(text) || is_common_password(without_look_alikes(text));
    let is_pair = |(at, _): (usize, char)| {
        let (first, second) = stem.split_at(at);
        let second = second.strip_prefix([' ', '-', '_', '.']).unwrap_or(second);
        is_listed(first) && is_listed(second)
    };
    is_common_password(password)
        || is_listed(&lower)
        || (is_padded_lightly && (is_listed(stem) || stem.char_indices().any(is_pair)))
}

fn without_look_alikes(text: &str) -> String {
    let plain = |letter| match letter {
        '@' | '4' => 'a',
        '3' => 'e',
        '1' | '!' => 'i',
        '0' => 'o',
        '$' | '5' => 's',
        '7' => 't',
        other => other,
    };
    text.chars().map(plain).collect()
}

/// Hashes passwords outside of the request threads.
pub struct Hasher {
    running: Arc<Semaphore>,
    waiting: Semaphore,
}

impl Default for Hasher {
    fn default() -> Hasher {
        Hasher { running: Arc::new(Semaphore::new(RUNNING_MAX)), waiting: Semaphore::new(WAITING_MAX) }
    }
}

impl Hasher {
    /// Returns the hash in PHC format. Only authenticated callers get here, so the queue limit does not apply.
    pub async fn hash(&self, password: &str) -> Result<String, SignInError> {
        let password = password.to_owned();
        let salt = random::<16>()?;
        self.run(move || hash(&password, &salt)).await?.ok_or(SignInError::Hashing)
    }

    /// Verifies a password. Takes just as long without a stored hash, so that timing does not reveal which accounts
    /// exist. Known devices are exempt from the queue limit.
    pub async fn verify(&self, password: &str, stored: Option<&str>, is_known: bool) -> Result<bool, SignInError> {
        let place = self.waiting.try_acquire();
        if place.is_err() && !is_known {
            return Err(SignInError::Busy);
        }
        let password = password.to_owned();
        let stored = stored.map(str::to_owned);
        self.run(move || match stored {
            Some(stored) => argon2().verify_password(password.as_bytes(), stored.as_str()).is_ok(),
            None => {
                std::hint::black_box(hash(&password, &[0; 16]));
                false
            }
        })
        .await
    }

    async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, SignInError> {
        let permit = Arc::clone(&self.running).acquire_owned().await.map_err(|_| SignInError::Hashing)?;
        // The permit moves into the task, which keeps running if the client disconnects.
        let done = spawn_blocking(move || (work(), permit).0);
        done.await.map_err(|_| SignInError::Hashing)
    }
}

fn argon2() -> Argon2<'static> {
    Argon2::new(Algorithm::Argon2id, Version::V0x13, PARAMS)
}

fn hash(password: &str, salt: &[u8]) -> Option<String> {
    Some(argon2().hash_password_with_salt(password.as_bytes(), salt).ok()?.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_passwords_pass_and_guessable_ones_do_not() {
        for good in ["plum tractor window", "k7#Tq0!zLm2x", "сова летит над морем", &"oak river lamp, ".repeat(16)]
        {
            assert_eq!(check(good, "ada.lovelace"), Ok(()), "{good}");
        }
        for bad in [
            "k7#Tq0!zLm2",
            "Password2026!",
            "123456789012",
            "qwertyuiop123",
            "1qaz2wsx3edc",
            "aaaaaaaaaaaaaaaa",
            "xkcdxkcdxkcdxkcd",
            "AdaLovelace1815",
            "vigil-admin-123",
            "manchesterunited",
            "Sunshine1987!",
            "Ch0c0l@te#2031",
            "dragon-football7",
            &"oak river lamp, ".repeat(17),
        ] {
            assert!(check(bad, "ada.lovelace").is_err(), "{bad}");
        }
    }

    #[tokio::test]
    async fn a_password_is_salted_argon2id_and_verified_exactly() {
        let hasher = Hasher::default();
        let stored = hasher.hash("Plum tractor").await.expect("hashed");
        assert!(stored.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{stored}");
        assert_ne!(hasher.hash("Plum tractor").await.expect("hashed"), stored);
        for (given, is_right) in [("Plum tractor", true), ("plum tractor", false), ("Plum tractor ", false)] {
            assert_eq!(hasher.verify(given, Some(&stored), false).await, Ok(is_right));
        }
        for none in [None, Some("")] {
            assert_eq!(hasher.verify("", none, false).await, Ok(false));
        }
    }

    #[tokio::test]
    async fn a_full_queue_refuses_all_but_known_devices() {
        let hasher = Hasher::default();
        let _full = hasher.waiting.try_acquire_many(WAITING_MAX as u32).expect("empty");
        assert!(hasher.verify("x", None, false).await.is_err());
        assert_eq!(hasher.verify("x", None, true).await, Ok(false));
    }
}
