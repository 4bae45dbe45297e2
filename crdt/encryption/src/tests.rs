//! Tests that keys decrypt their own data and nothing else.

use std::fs;

use vigil_model::Class;
use vigil_model::cipher::{EncryptionDomain, decrypt, encrypt};

use super::*;

fn key(byte: u8) -> MasterKey {
    MasterKey([byte; 32])
}

fn why<T>(result: Result<T, EncryptionError>) -> String {
    result.err().expect("it must be refused").to_string()
}

#[test]
fn a_key_is_read_in_every_usual_form() {
    let key = MasterKey::fresh().expect("randomness");
    let base64 = data_encoding::BASE64.encode(&key.0);
    for text in [key.to_hex(), key.to_hex().to_uppercase(), format!("{base64}\n"), base64.replace('=', "")] {
        assert_eq!(MasterKey::parse(&text).map(|key| key.0), Some(key.0), "{text}");
    }
    for text in ["", "secret", &key.to_hex()[1..], &format!("{}00", key.to_hex())] {
        assert!(MasterKey::parse(text).is_none(), "{text}");
    }
}

#[test]
fn a_value_decrypts_only_in_its_own_place() {
    let cipher = KeyRing::fresh(false).expect("randomness").cipher();
    let logs = EncryptionDomain::Bodies(Class::Logs);
    let plain = b"ada@example.org".as_slice();
    let mut value = Vec::new();
    encrypt(&*cipher, logs, b"7", plain, &mut value);
    assert!(!value.windows(3).any(|bytes| bytes == b"ada"));
    assert_eq!(decrypt(&*cipher, logs, b"7", &value).as_deref(), Some(plain));
    assert_eq!(decrypt(&*cipher, logs, b"8", &value), None);
    assert_eq!(decrypt(&*cipher, EncryptionDomain::Index, b"7", &value), None);
    for at in 0..value.len() {
        let mut other = value.clone();
        other[at] ^= 1;
        assert_eq!(decrypt(&*cipher, logs, b"7", &other), None, "byte {at}");
        assert_eq!(decrypt(&*cipher, logs, b"7", &value[..at]), None, "{at} bytes");
    }
}

#[test]
fn only_the_right_key_opens_a_directory() {
    let dir = tempfile::tempdir().expect("a place for tests");
    KeyRing::fresh(true).expect("randomness").save(dir.path(), &key(1)).expect("writable");
    let before = fs::read(dir.path().join(KEY_RING_FILE)).expect("there");
    assert!(open(dir.path(), &key(1), None).expect("the right key").plain_left);
    let message = why(open(dir.path(), &key(2), Some(&key(3))));
    assert!(message.contains(&key(1).fingerprint()) && message.contains(&key(2).fingerprint()), "{message}");
    assert_eq!(fs::read(dir.path().join(KEY_RING_FILE)).expect("there"), before, "nothing is touched");
}

#[test]
fn data_stays_readable_after_key_rotation() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let mut ring = KeyRing::fresh(false).expect("randomness");
    ring.save(dir.path(), &key(1)).expect("writable");
    let mut value = Vec::new();
    encrypt(&*ring.cipher(), EncryptionDomain::Index, b"", b"x", &mut value);
    ring = open(dir.path(), &key(2), Some(&key(1))).expect("the old key is at hand");
    assert_eq!(ring.renew().expect("randomness"), 2);
    ring.save(dir.path(), &key(2)).expect("writable");
    assert!(why(open(dir.path(), &key(1), None)).contains("is encrypted with key"));
    let cipher = open(dir.path(), &key(2), None).expect("the new key").cipher();
    assert_eq!(decrypt(&*cipher, EncryptionDomain::Index, b"", &value).as_deref(), Some(&b"x"[..]));
    assert_eq!(cipher.fresh(EncryptionDomain::Index).0[..4], [2, 0, 0, 0], "what is new has the new key");
}

#[test]
fn an_encrypted_log_without_its_keys_is_left_alone() {
    let dir = tempfile::tempdir().expect("a place for tests");
    let log = dir.path().join(LOG_DIR);
    fs::create_dir(&log).expect("writable");
    fs::write(log.join("FORMAT"), "vigil store 4 encrypted\n").expect("writable");
    assert!(why(begin(dir.path(), &key(1))).contains("is gone"));
    assert!(!ring::exists(dir.path()));
}
