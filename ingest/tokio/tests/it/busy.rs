//! Tests that every line of a file is read when the node refuses events, is busy or reads other files first.

use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use vigil_ingest_tokio::limits::FILES_OPEN_MAX;

use crate::file::{Files, gzip};
use crate::{RecordingIntake, TestSource, lines, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_lines_are_read_again_even_from_a_deleted_file() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app.log", &lines(0..10));
    let at = files.start("*.log", &kept).await;
    kept.until(10).await;
    kept.refuse(true);
    files.append("app.log", &lines(10..20));
    until(|| at.counted().turned_away > 0, || format!("{:?}", at.counted())).await;
    fs::remove_file(files.path("app.log")).expect("it is there");
    files.append("other.log", &lines(20..30));
    kept.all_quiet().await;
    kept.refuse(false);
    kept.soon(30).await;
    at.stop().await;
    kept.assert_all(30);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_file_is_read_to_its_end_however_long_the_node_is_busy() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    // More than is read from one file in a single turn.
    let count = 400_000;
    files.append("app.log", &lines(0..count));
    kept.hold(true);
    let at = files.start("app.log", &kept).await;
    until(|| kept.waiting() > 0, || "nothing waits".to_owned()).await;
    fs::remove_file(files.path("app.log")).expect("it is there");
    while kept.count() < count {
        kept.skip(Duration::from_secs(12));
        let before = kept.count();
        kept.hold(false);
        until(|| kept.count() > before, || format!("{before} of {count} events")).await;
        kept.hold(true);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    kept.hold(false);
    at.stop().await;
    kept.assert_all(count);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_writer_that_stays_on_its_renamed_file_is_read_whenever_it_writes() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    let mut writer = OpenOptions::new().append(true).create(true).open(files.path("app.log")).expect("ours");
    let mut write = |range| writer.write_all(lines(range).as_bytes()).expect("there is room");
    write(0..1);
    let mut at = files.start("app.log", &kept).await;
    kept.until(1).await;
    fs::rename(files.path("app.log"), files.path("app.log.1")).expect("it is there");
    for n in 1..4 {
        kept.all_quiet().await;
        if n == 3 {
            at.stop().await;
            at = files.start("app.log", &kept).await;
            kept.all_quiet().await;
        }
        write(n..n + 1);
        kept.soon(n + 1).await;
    }
    at.stop().await;
    kept.assert_all(4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn from_the_end_holds_for_more_files_than_are_read_at_once() {
    let files = Files::new();
    let count = FILES_OPEN_MAX + 50;
    (0..count).for_each(|n| files.append(&format!("{n}.log"), "old\n"));
    files.append("packed", "old\n");
    gzip(&files.path("packed"), &files.path("packed.log.gz"));
    let long_ago = SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    File::open(files.path("packed.log.gz")).and_then(|file| file.set_modified(long_ago)).expect("ours");
    let kept = RecordingIntake::new();
    let at = TestSource::with(files.source("*.log*", true), &files.state(), Arc::clone(&kept)).await;
    let state = files.state().join("it.json");
    until(|| state.try_exists().is_ok_and(|there| there), || "no positions".to_owned()).await;
    kept.all_quiet().await;
    (0..count).for_each(|n| files.append(&format!("{n}.log"), &lines(n..n + 1)));
    kept.soon(count).await;
    at.stop().await;
    kept.assert_all(count);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_packed_file_that_is_cut_off_is_unpacked_again_only_when_it_changed() {
    let files = Files::new();
    let kept = RecordingIntake::new();
    files.append("app", &lines(0..10_000));
    gzip(&files.path("app"), &files.path("whole"));
    let whole = fs::read(files.path("whole")).expect("just written");
    let (half, rest) = whole.split_at(whole.len() / 2);
    fs::write(files.path("app.log.gz"), half).expect("ours");
    let at = files.start("*.gz", &kept).await;
    let problem = || at.counted().problem.map(|problem| problem.at);
    until(
        || {
            kept.skip(Duration::from_millis(90));
            problem().is_some()
        },
        || "no problem is reported".to_owned(),
    )
    .await;
    let output = problem();
    kept.all_quiet().await;
    assert_eq!(problem(), output);
    let mut file = OpenOptions::new().append(true).open(files.path("app.log.gz")).expect("ours");
    file.write_all(rest).expect("there is room");
    kept.soon(10_000).await;
    at.stop().await;
    kept.assert_all(10_000);
}
