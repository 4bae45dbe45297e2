//! Tests that after a write fails for lack of space, reads continue and writes resume automatically.

use std::process::Command;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use vigil_crdt::engine::Engine;
use vigil_crdt::testing::{Author, TestBlock, records, secret_records};
use vigil_crdt::{Commit, CommitError, LogStore};
use vigil_model::Class;

use crate::{directory, fill, holds, open};

const CHILD: &str = "VIGIL_TEST_WITH_SMALL_FILES";

fn commit(store: &dyn LogStore, block: &TestBlock, local_seq: u64) -> Result<(), CommitError> {
    store.commit(&Commit { blocks: vec![block.pack(store, local_seq)], ..Commit::default() }, true)
}

/// A file size limit simulates a full disk. Exceeding it raises a signal, so the test reruns in a child process that
/// ignores the signal.
#[test]
fn a_write_that_failed_is_withdrawn_and_the_next_one_succeeds() {
    if std::env::var_os(CHILD).is_some() {
        return fail_and_take_up_again();
    }
    let test = std::env::current_exe().expect("this test");
    let script = format!(
        "trap '' XFSZ; exec {} --exact full::a_write_that_failed_is_withdrawn_and_the_next_one_succeeds",
        test.display()
    );
    let child = Command::new("sh").args(["-c", &script]).env(CHILD, "1").output().expect("a shell");
    assert!(child.status.success(), "{}", String::from_utf8_lossy(&child.stdout));
}

fn fail_and_take_up_again() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let mut blocks = fill(&store, &mut author, 1, 3, 200);
    let damaged_log = dir.path().join("000001.log");
    std::fs::write(&damaged_log, vec![0xff; 96 << 10]).expect("writable");
    let unlimited = getrlimit(Resource::Fsize);
    setrlimit(Resource::Fsize, Rlimit { current: Some(40 << 10), maximum: unlimited.maximum }).expect("lowered");
    let failed = loop {
        let block = author.draft(vec![(Class::Logs, records(0..500))]);
        match commit(&store, &block, blocks.len() as u64 + 1) {
            Ok(()) => blocks.push(author.seal(Class::Logs, &records(0..500))),
            Err(error) => break error,
        }
        assert!(blocks.len() < 1_000, "the limit holds");
    };
    assert!(failed.to_string().contains("File too large"), "{failed}");
    holds(&store, &blocks);
    store.engine().heal().expect_err("the last block of the damaged log is beyond the limit");
    holds(&store, &blocks);
    std::fs::remove_file(damaged_log).expect("there");
    setrlimit(Resource::Fsize, unlimited).expect("raised again");
    // A different block takes the position of the one that was rolled back.
    let from = blocks.len() as u64 + 1;
    blocks.extend(fill(&store, &mut author, from, 5, 100));
    holds(&store, &blocks);
    drop(store);
    let store = open(dir.path());
    assert!(store.recovered().cut.is_empty());
    holds(&store, &blocks);
}

/// A 32 MiB in-memory disk, removed on drop. `mount` returns `None` without the permission to mount.
struct SmallDisk(tempfile::TempDir);

impl SmallDisk {
    fn mount() -> Option<SmallDisk> {
        let dir = tempfile::tempdir().expect("a place for tests");
        let mut command = std::process::Command::new("mount");
        command.args(["-t", "tmpfs", "-o", "size=32m", "tmpfs"]).arg(dir.path());
        let mounted = command.stderr(std::process::Stdio::null()).status().is_ok_and(|status| status.success());
        mounted.then_some(SmallDisk(dir))
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let status = std::process::Command::new("umount").arg(self.0.path()).status();
        assert!(status.is_ok_and(|status| status.success()), "what was mounted can be unmounted");
    }
}

/// Needs the permission to mount. Without it, the test with a file size limit covers the same case.
#[test]
fn a_full_disk_refuses_writes_until_space_is_free() {
    let Some(small) = SmallDisk::mount() else { return };
    let disk = small.0.path();
    let ballast = disk.join("ballast");
    // The space that comes back must also hold a compaction of everything in the store.
    std::fs::write(&ballast, vec![1; 26 << 20]).expect("room for the ballast");
    let store = open(&disk.join("store"));
    let mut author = Author::new(1, 1);
    let mut blocks = Vec::new();
    // Reopening frees some space, so the disk stays full only after several rejections.
    let mut refused = 0;
    while refused < 5 {
        let first = blocks.len() as u64 * 40;
        let block = author.draft(vec![(Class::Logs, secret_records(first..first + 40))]);
        match commit(&store, &block, blocks.len() as u64 + 1) {
            Ok(()) => blocks.push(author.seal(Class::Logs, &secret_records(first..first + 40))),
            Err(CommitError::Full(_)) => {
                refused += 1;
                holds(&store, &blocks);
            }
            Err(error) => panic!("{error}"),
        }
    }
    std::fs::remove_file(ballast).expect("removed");
    // RocksDB reports a failed compaction at the next write, even if there is space again by then.
    let block = author.draft(vec![(Class::Logs, records(0..1))]);
    match commit(&store, &block, blocks.len() as u64 + 1) {
        Ok(()) => blocks.push(author.seal(Class::Logs, &records(0..1))),
        Err(error) => assert!(matches!(error, CommitError::Full(_)), "{error}"),
    }
    let from = blocks.len() as u64 + 1;
    blocks.extend(fill(&store, &mut author, from, 3, 1_000));
    holds(&store, &blocks);
    drop(store);
    holds(&open(&disk.join("store")), &blocks);
}
