//! Checks the imitated rotations against the real logrotate.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::reader::Clock;
use super::rotate::{Compress, Disk, Method, OldDir, Style, open};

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
    lines.push(if style.method == Method::Create { "create" } else { "copytruncate" }.to_owned());
    match style.compress {
        Compress::Never => {}
        Compress::AtOnce => lines.push("compress".to_owned()),
        Compress::Delayed => lines.push("compress\ndelaycompress".to_owned()),
    }
    if style.olddir != OldDir::None {
        lines.push(format!("olddir {}", style.directory(log).display()));
    }
    if style.dateext {
        // A fixed text stands in for the date, which would be the same at each turn.
        lines.push(format!("dateext\ndateformat -2026{turn:04}"));
    }
    format!("{} {{\n{}\n}}\n", log.display(), lines.join("\n"))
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
    let turns = if style.dateext { 1 } else { style.keep + 2 };
    for turn in 0..turns {
        let expected = after(&real, style, &mut disk, turn, |_| {
            let file = root.path().join("logrotate.conf");
            fs::write(&file, configuration(&real, style, turn)).unwrap();
            let mut command = Command::new(PROGRAM);
            let output =
                command.arg("--force").arg("--state").arg(root.path().join("status")).arg(file).output().unwrap();
            assert!(output.status.success(), "{output:?}");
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
    for method in [Method::Create, Method::CopyTruncate] {
        for compress in [Compress::Never, Compress::AtOnce, Compress::Delayed] {
            for (olddir, dateext) in [(OldDir::None, false), (OldDir::None, true), (OldDir::Near, false)] {
                compare(Style { method, compress, olddir, dateext, keep: 2 });
            }
        }
    }
}
