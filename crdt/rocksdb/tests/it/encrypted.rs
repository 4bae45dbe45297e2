//! Tests that an encrypted store keeps all guarantees and leaks no plaintext.

use std::path::Path;
use std::sync::Arc;

use vigil_crdt::engine::Engine;
use vigil_crdt::suite::{self, Opener};
use vigil_crdt::testing::{Author, ToyCipher, merge_all, pack_members, secret_records};
use vigil_crdt::{CommitError, LogStore, StoreError};
use vigil_crdt_rocksdb::{Options, RocksStore, is_encrypted};
use vigil_model::{BlockRef, BodyRef, Class, LogNumber};

use crate::{directory, fill, fill_with, holds, open, options};

/// Appears in a record of every block that [`fill`] creates, so it is visible when stored unencrypted.
const WORD: &[u8] = b"request";

fn open_encrypted(dir: &Path) -> RocksStore {
    let options = Options { cipher: Some(Arc::new(ToyCipher::default())), ..options() };
    RocksStore::open(dir, &options).expect("a sound store")
}

fn has_plaintext(dir: &Path) -> bool {
    let files = std::fs::read_dir(dir).expect("readable").flatten().map(|entry| entry.path());
    let holds = |path: std::path::PathBuf| {
        let bytes = std::fs::read(path).unwrap_or_default();
        bytes.windows(WORD.len()).any(|part| part == WORD)
    };
    files.into_iter().any(holds)
}

/// Encrypts all existing bodies. Returns the number of blocks processed and the number of damaged bodies.
fn encrypt(store: &RocksStore) -> (u64, u64) {
    let mut passed = 0;
    let mut damaged = 0;
    let mut from = Some(Vec::new());
    while let Some(key) = from {
        let progress = store.encrypt_some(Class::Logs, &key).expect("room enough");
        passed += progress.passed;
        damaged += progress.damaged;
        from = progress.next;
    }
    (passed, damaged)
}

#[test]
fn an_encrypted_store_keeps_the_laws_of_every_store() {
    suite::laws(&|| -> Opener<'static> {
        let dir = directory();
        Box::new(move || Box::new(open_encrypted(dir.path())))
    });
}

#[test]
fn encrypting_a_plain_store_leaves_no_plaintext() {
    let dir = directory();
    let mut author = Author::new(1, 1);
    let store = open(dir.path());
    let mut blocks = fill(&store, &mut author, 1, 40, 1);
    assert!(has_plaintext(dir.path()), "otherwise this test proves nothing");
    drop(store);
    let store = open_encrypted(dir.path());
    blocks.extend(fill(&store, &mut author, 41, 10, 1));
    assert_eq!(encrypt(&store), (50, 0));
    store.purge_class(Class::Logs).expect("nobody reads the older files");
    assert!(!has_plaintext(dir.path()));
    holds(&store, &blocks);
    drop(store);
    assert!(is_encrypted(dir.path()));
    let refused = RocksStore::open(dir.path(), &options()).err().expect("it has no cipher");
    assert!(matches!(&refused, StoreError::Io(why) if why.contains("no key was given")), "{refused}");
    holds(&open_encrypted(dir.path()), &blocks);
}

#[test]
fn packs_are_encrypted_whenever_they_were_merged() {
    let dir = directory();
    let mut author = Author::new(1, 1);
    let store = open(dir.path());
    let mut blocks = fill(&store, &mut author, 1, 4, 1);
    merge_all(&store);
    store.purge_class(Class::Logs).expect("nobody reads the older files");
    assert!(has_plaintext(dir.path()), "a plain pack shows the word");
    blocks.extend(fill(&store, &mut author, 5, 2, 1));
    drop(store);
    let store = open_encrypted(dir.path());
    assert_eq!(encrypt(&store), (6, 0));
    blocks.extend(fill(&store, &mut author, 7, 2, 1));
    merge_all(&store);
    store.purge_class(Class::Logs).expect("nobody reads the older files");
    assert!(!has_plaintext(dir.path()));
    drop(store);
    let store = open_encrypted(dir.path());
    let at = |seq| BodyRef { block: BlockRef { log: LogNumber(0), seq }, class: Class::Logs };
    assert_eq!([0, 7].map(|seq| pack_members(&store, at(seq))), [[0, 1, 2, 3], [4, 5, 6, 7]]);
    holds(&store, &blocks);
}

#[test]
fn a_damaged_body_does_not_keep_others_unencrypted() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    // The bodies fill several blocks of the file, of which one is damaged.
    fill_with(&store, &mut author, 1..9, 32, secret_records);
    store.engine().flush().expect("room enough");
    drop(store);
    let files = std::fs::read_dir(dir.path()).expect("readable").flatten().map(|entry| entry.path());
    let sorted = files.filter(|path| path.extension().is_some_and(|ending| ending == "sst"));
    let largest = sorted.max_by_key(|path| std::fs::metadata(path).map_or(0, |file| file.len())).expect("bodies");
    let mut bytes = std::fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&largest, bytes).expect("writable");

    let store = open_encrypted(dir.path());
    let (passed, damaged) = encrypt(&store);
    assert!(passed == 8 && (1..8).contains(&damaged), "{damaged} of {passed}");
    assert!(!store.engine().heal().expect("it is whole"), "a failed read is no failed write");
    let plain = encrypt(&store);
    assert_eq!(plain, (passed, damaged), "it stays so");
    fill(&store, &mut author, 9, 1, 300);
}

#[test]
fn rewriting_does_not_use_reserved_space() {
    let dir = directory();
    fill(&open(dir.path()), &mut Author::new(1, 1), 1, 1, 1);
    let options = Options { cipher: Some(Arc::new(ToyCipher::default())), min_free: u64::MAX, ..options() };
    let store = RocksStore::open(dir.path(), &options).expect("a sound store");
    assert!(matches!(store.encrypt_some(Class::Logs, &[]), Err(CommitError::Full(_))));
}

#[test]
fn a_value_under_the_wrong_key_is_damage() {
    use vigil_crdt::engine::{Op, Table};
    let dir = directory();
    let store = open(dir.path());
    fill(&store, &mut Author::new(1, 1), 1, 2, 1);
    drop(store);
    let store = open_encrypted(dir.path());
    store.encrypt_some(Class::Logs, &[]).expect("room enough");
    drop(store);
    // Act as someone who has the files but no key.
    std::fs::write(dir.path().join("FORMAT"), "vigil store 5\n").expect("writable");
    let table = Table::Body(Class::Logs);
    let plain = vigil_crdt_rocksdb::RocksEngine::open(dir.path(), &options()).expect("it says that it is plain");
    let rows = plain.scan(table, &[], 2).expect("sound");
    plain.write(&[Op::put(table, rows[0].0.clone(), rows[1].1.clone())], true).expect("room enough");
    drop(plain);
    let store = open_encrypted(dir.path());
    let entries = store.local_seqs(1, 9).expect("sound");
    let read = store.body(entries[0].block, Class::Logs);
    assert!(matches!(read, Err(StoreError::Corrupt { .. })), "{read:?}");
}
