//! Checks the imitated rotations against the real logrotate, and a source that runs freely while that rotates.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use vigil_ingest::Format;

use super::reader::Clock;
use super::rotate::{Compress, Disk, Method, Naming, OldDir, Style, open};
use crate::file::Files;
use crate::rotation::with;
use crate::{TestSource, lines};

const PROGRAM: &str = "/usr/sbin/logrotate";

/// What a reader can tell about a file after a rotation.
#[derive(Debug, PartialEq)]
struct Traits {
    text: String,
    has_inode_of_log: bool,
    has_time_of_log: bool,
}

/// Writes a line to the log, rotates it, and describes all files.
fn after(
    log: &Path,
    style: Style,
    disk: &mut Disk,
    turn: usize,
    rotate: impl Fn(&mut Disk),
) -> BTreeMap<String, Traits> {
    // The open file keeps its inode from being reused.
    let writer = open(log);
    disk.append(&writer, format!("turn {turn}\n").as_bytes());
    let before = writer.metadata().unwrap();
    rotate(disk);
    let beside = log.parent().unwrap();
    let entries = [beside, &style.directory(log)].map(|directory| fs::read_dir(directory).unwrap());
    let paths = entries.into_iter().flatten().map(|entry| entry.unwrap().path());
    let describe = |path: PathBuf| {
        let metadata = fs::metadata(&path).unwrap();
        let has_time_of_log = metadata.modified().unwrap() == before.modified().unwrap();
        let traits = Traits { text: text(&path), has_inode_of_log: metadata.ino() == before.ino(), has_time_of_log };
        (path.strip_prefix(beside).unwrap().display().to_string(), traits)
    };
    paths.filter(|path| path.is_file()).map(describe).collect()
}

fn text(path: &Path) -> String {
    if path.extension().is_none_or(|extension| extension != "gz") {
        return fs::read_to_string(path).unwrap();
    }
    let mut text = String::new();
    flate2::read::GzDecoder::new(fs::File::open(path).unwrap()).read_to_string(&mut text).unwrap();
    text
}

fn configuration(log: &Path, style: Style, turn: usize) -> String {
    let mut lines = vec![format!("rotate {}", style.keep)];
    let method = match style.method {
        Method::Create | Method::Kubelet => "create",
        Method::CopyTruncate => "copytruncate",
        Method::RenameCopy => "renamecopy\ncreate",
    };
    lines.push(method.to_owned());
    match style.compress {
        Compress::Never => {}
        Compress::AtOnce => lines.push("compress".to_owned()),
        Compress::Delayed => lines.push("compress\ndelaycompress".to_owned()),
    }
    if style.olddir != OldDir::None {
        lines.push(format!("olddir {}", style.directory(log).display()));
    }
    match style.naming {
        Naming::Number => {}
        // A fixed text stands in for the date, which would be the same at each turn.
        Naming::Date => lines.push(format!("dateext\ndateformat -2026{turn:04}")),
        Naming::NumberWithin(_) => lines.push("extension .log".to_owned()),
    }
    format!("{} {{\n{}\n}}\n", log.display(), lines.join("\n"))
}

fn rotate(directory: &Path, configuration: &str) {
    let file = directory.join("logrotate.conf");
    fs::write(&file, configuration).unwrap();
    let mut command = Command::new(PROGRAM);
    let output = command.arg("--force").arg("--state").arg(directory.join("status")).arg(file).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

fn compare(style: Style) {
    let root = tempfile::tempdir().unwrap();
    let mut disk = Disk::new(root.path(), &Clock::default());
    let [real, imitated] = ["real", "imitated"].map(|name| root.path().join(name).join("app.log"));
    for log in [&real, &imitated] {
        disk.create(log);
        fs::create_dir_all(style.directory(log)).unwrap();
    }
    // Without a real date, logrotate does not find its earlier files.
    let turns = if style.naming == Naming::Date { 1 } else { style.keep + 2 };
    for turn in 0..turns {
        let expected = after(&real, style, &mut disk, turn, |_| {
            rotate(root.path(), &configuration(&real, style, turn));
        });
        let found = after(&imitated, style, &mut disk, turn, |disk| {
            style.actions(&imitated, turn).iter().for_each(|action| disk.perform(action));
        });
        assert_eq!(found, expected, "{style:?}, turn {turn}");
    }
}

#[test]
fn imitated_rotations_leave_the_same_files_as_logrotate() {
    if !Path::new(PROGRAM).try_exists().unwrap() {
        return println!("skipped: logrotate is not installed");
    }
    for method in [Method::Create, Method::CopyTruncate, Method::RenameCopy] {
        for compress in [Compress::Never, Compress::AtOnce, Compress::Delayed] {
            for (olddir, naming) in [
                (OldDir::None, Naming::Number),
                (OldDir::None, Naming::Date),
                (OldDir::None, Naming::NumberWithin('.')),
                (OldDir::Listed, Naming::Number),
            ] {
                compare(Style { method, compress, olddir, naming, keep: 2 });
            }
        }
    }
}

/// Unlike in the oracle, files change in the middle of reads and scans.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_line_is_stored_once_while_logrotate_compresses() {
    const TURNS: usize = 36;
    if !Path::new(PROGRAM).try_exists().unwrap() {
        return println!("skipped: logrotate is not installed");
    }
    for method in [Method::Create, Method::CopyTruncate] {
        let style =
            Style { method, compress: Compress::AtOnce, olddir: OldDir::None, naming: Naming::Number, keep: TURNS };
        println!("{method:?}");
        let files = Files::new();
        files.append("app.log", &lines(0..1));
        let source = TestSource::start(with(&files, "app.log", Format::Lines, true), &files.state()).await;
        source.kept.soon(1).await;
        for turn in 0..TURNS {
            let first = 1 + turn * 20;
            files.append("app.log", &lines(first..first + 10));
            tokio::time::sleep(Duration::from_millis(turn as u64 * 37 % 200)).await;
            files.append("app.log", &lines(first + 10..first + 20));
            rotate(&files.path(""), &configuration(&files.path("app.log"), style, turn));
        }
        source.kept.soon(1 + TURNS * 20).await;
        source.kept.all_quiet().await;
        source.kept.assert_all(1 + TURNS * 20);
        source.stop().await;
    }
}

/// Rotates a log shortly after each of several bursts, in real time. Returns the numbers of events and of gaps.
async fn rotate_after_bursts(method: Method, compress: Compress, pauses: &[u64]) -> (usize, usize) {
    let style = Style { method, compress, olddir: OldDir::None, naming: Naming::Number, keep: 30 };
    let files = Files::new();
    files.append("app.log", "");
    let source = TestSource::start(with(&files, "app.log", Format::Detect, false), &files.state()).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    for (turn, pause) in pauses.iter().enumerate() {
        for line in 0..3 {
            files.append("app.log", &format!("2026-08-01T12:00:{turn:02}+00:00 INFO r{turn} line{line}\n"));
        }
        tokio::time::sleep(Duration::from_millis(*pause)).await;
        rotate(&files.path(""), &configuration(&files.path("app.log"), style, turn));
        tokio::time::sleep(Duration::from_secs(3)).await;
    }
    files.append("app.log", "2026-08-01T12:01:00+00:00 INFO last\n");
    source.kept.all_quiet().await;
    source.kept.all_quiet().await;
    let kept = std::sync::Arc::clone(&source.kept);
    source.stop().await;
    (kept.count(), kept.gaps())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_right_before_logrotate_is_stored_without_a_gap() {
    if !Path::new(PROGRAM).try_exists().unwrap() {
        return println!("skipped: logrotate is not installed");
    }
    let styles = [
        (Method::RenameCopy, Compress::Never),
        (Method::RenameCopy, Compress::AtOnce),
        (Method::Create, Compress::AtOnce),
    ];
    let cases: Vec<_> =
        styles.iter().flat_map(|style| [[400; 4], [0; 4], [50, 0, 200, 100]].map(|pauses| (*style, pauses))).collect();
    let runs = cases.iter().map(|((method, compress), pauses)| rotate_after_bursts(*method, *compress, pauses));
    let outcomes = futures::future::join_all(runs).await;
    let wrong: Vec<_> = cases.iter().zip(outcomes).filter(|(_, outcome)| *outcome != (13, 0)).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}
