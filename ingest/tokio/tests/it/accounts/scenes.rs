//! Single histories that the oracle's steps cannot express, such as those with links, equal files or several sources.

use std::ffi::OsStr;
use std::fs;
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use tempfile::TempDir;
use vigil_ingest::{Format, InputKind, Kubernetes, Spec};

use super::reader::{Clock, Reader};
use super::rotate::{Action, Compress, Disk, Method, Naming, OldDir, Style, open};
use crate::lines;

/// A directory and a reader.
struct Scene {
    reader: Reader,
    disk: Disk,
    root: TempDir,
}

impl Scene {
    fn new() -> Scene {
        let root = super::directory();
        let clock = Clock::default();
        fs::create_dir(root.path().join("logs")).unwrap();
        Scene { reader: Reader::new(&root.path().join("state"), &clock), disk: Disk::new(root.path(), &clock), root }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join("logs").join(name)
    }

    fn write(&mut self, name: &str, bytes: impl AsRef<[u8]>) {
        let file = self.disk.create(&self.path(name));
        self.disk.append(&file, bytes.as_ref());
    }

    fn spec(&self, glob: &str) -> Spec {
        Spec { paths: vec![self.path(glob).display().to_string()], ..crate::spec(InputKind::File, None) }
    }

    fn start(&mut self, spec: Spec) {
        self.reader.start(crate::source(spec, Format::Lines));
        self.reader.run_for(6);
    }

    /// Returns the numbers of lines and of gaps, once the reader has caught up.
    fn finish(&mut self) -> (usize, usize) {
        self.reader.run_for(30);
        self.reader.stop();
        let store = self.reader.store.lock().unwrap();
        (store.messages.len(), store.gaps.len())
    }
}

#[test]
fn a_quiet_log_that_is_emptied_soon_after_a_start_leaves_no_gap() {
    for seconds_down in [0, 600] {
        let mut scene = Scene::new();
        scene.write("app.log", lines(0..20));
        scene.start(scene.spec("app.log"));
        scene.reader.stop();
        scene.reader.run_for(seconds_down);
        scene.start(scene.spec("app.log"));
        scene.write("app.log", "");
        assert_eq!(scene.finish(), (20, 0), "{seconds_down}");
    }
}

#[test]
fn a_name_that_is_not_utf_8_does_not_keep_other_files_from_being_read() {
    let mut scene = Scene::new();
    scene.write("app.log", lines(0..20));
    fs::write(scene.path("").join(OsStr::from_bytes(b"caf\xe9.log")), lines(20..30)).unwrap();
    scene.start(scene.spec("*.log"));
    assert!(scene.reader.counts.unread_paths().unwrap().ends_with("its name is not utf-8"));
    assert_eq!(scene.finish(), (20, 0));
}

#[test]
fn two_stars_match_any_depth_but_no_hidden_directory() {
    let mut scene = Scene::new();
    for (name, range) in [("a.log", 0..1), ("b/c/d.log", 1..3), ("b/.e/f.log", 3..7), ("b/g.txt", 7..15)] {
        scene.write(name, lines(range));
    }
    scene.start(scene.spec("**/*.log"));
    assert_eq!(scene.finish(), (3, 0));
}

#[test]
fn a_glob_that_ends_with_a_slash_matches_no_file() {
    let mut scene = Scene::new();
    scene.write("old.log", lines(0..1));
    scene.start(scene.spec("*/"));
    scene.write("new.log", lines(1..2));
    assert_eq!(scene.finish(), (0, 0));
}

#[test]
fn a_short_lived_file_is_read_however_its_glob_is_spelled() {
    for glob in ["*.log", "./*.log", ".//*.log"] {
        let mut scene = Scene::new();
        scene.start(scene.spec(glob));
        scene.write("job.log", lines(0..1));
        scene.reader.poll();
        fs::remove_file(scene.path("job.log")).unwrap();
        assert_eq!(scene.finish(), (1, 0), "{glob}");
    }
}

#[test]
fn two_files_with_equal_lines_are_two() {
    let mut scene = Scene::new();
    scene.write("first.log", lines(0..20));
    scene.write("second.log", lines(0..20));
    scene.start(scene.spec("*.log"));
    for name in ["first.log", "second.log"] {
        fs::remove_file(scene.path(name)).unwrap();
    }
    scene.reader.run_for(3);
    scene.write("third.log", lines(0..20));
    assert_eq!(scene.finish(), (60, 0));
}

#[test]
fn a_compressed_file_with_the_lines_of_another_log_is_read() {
    let mut scene = Scene::new();
    scene.write("first.log", lines(0..20));
    scene.start(scene.spec("*"));
    scene.write("second.log.zst", zstd::encode_all(lines(0..20).as_bytes(), 1).unwrap());
    assert_eq!(scene.finish(), (40, 0));
}

#[test]
fn directories_that_no_glob_names_are_never_read() {
    let mut scene = Scene::new();
    scene.write("mine/app.log", lines(0..20));
    scene.start(scene.spec("mine/app.log"));
    scene.reader.stop();
    scene.write("other/app.log.1", lines(0..30));
    fs::remove_file(scene.path("mine/app.log")).unwrap();
    scene.start(scene.spec("mine/app.log"));
    assert_eq!(scene.finish(), (20, 1));
}

#[test]
fn positions_of_version_0_2_are_resumed() {
    let mut scene = Scene::new();
    scene.write("app.log", lines(0..20));
    scene.write("gone.log", lines(20..30));
    scene.start(scene.spec("*.log"));
    scene.reader.stop();
    let path = scene.root.path().join("state/it.json");
    let mut positions: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    positions.as_object_mut().unwrap().remove("gaps").unwrap();
    for mark in positions["files"].as_array_mut().unwrap() {
        for newer in ["opening", "size", "written", "stage"] {
            mark.as_object_mut().unwrap().remove(newer).unwrap();
        }
    }
    fs::write(path, positions.to_string()).unwrap();
    scene.write("app.log.1.zst", zstd::encode_all((lines(0..20) + &lines(30..35)).as_bytes(), 1).unwrap());
    scene.write("app.log", lines(35..40));
    // That version kept the positions of files that were long gone, so they are no gaps.
    fs::remove_file(scene.path("gone.log")).unwrap();
    scene.start(scene.spec("*.log"));
    assert_eq!(scene.finish(), (40, 0));
}

#[test]
fn a_log_of_the_same_name_in_another_directory_is_no_copy() {
    let mut scene = Scene::new();
    scene.write("a/0.log", lines(0..1));
    scene.start(scene.spec("*/0.log"));
    fs::remove_dir_all(scene.path("a")).unwrap();
    scene.write("b/0.log", lines(0..1));
    assert_eq!(scene.finish(), (2, 0));
}

#[test]
fn one_second_jobs_are_read_among_thousands_of_pods() {
    let mut scene = Scene::new();
    (0..2_500).for_each(|pod| fs::create_dir_all(scene.path(&format!("idle-{pod}/main"))).unwrap());
    scene.reader.start(crate::source(scene.spec("*/*/*.log"), Format::Lines));
    for job in 0..2 {
        fs::create_dir(scene.path(&format!("job-{job}"))).unwrap();
        scene.reader.poll();
        scene.write(&format!("job-{job}/main/0.log"), lines(job..job + 1));
        scene.reader.run_for(1);
        fs::remove_dir_all(scene.path(&format!("job-{job}"))).unwrap();
    }
    scene.reader.stop();
    assert_eq!(scene.finish(), (2, 0));
}

#[test]
fn compression_is_recognised_by_content() {
    let mut xz = lzma_rust2::XzWriter::new(Vec::new(), lzma_rust2::XzOptions::with_preset(1)).unwrap();
    xz.write_all(lines(0..30).as_bytes()).unwrap();
    let mut scene = Scene::new();
    scene.write("app.log", lines(0..20));
    scene.write("packed.log", zstd::encode_all(lines(30..40).as_bytes(), 1).unwrap());
    scene.start(scene.spec("*.log"));
    scene.reader.stop();
    scene.write("app.log.1.xz", xz.finish().unwrap());
    fs::remove_file(scene.path("app.log")).unwrap();
    scene.start(scene.spec("*.log"));
    assert_eq!(scene.finish(), (40, 0));
}

#[test]
fn files_that_come_back_with_other_inodes_are_not_read_again() {
    let mut scene = Scene::new();
    scene.write("app.log", lines(0..20));
    scene.write("other.log.zst", zstd::encode_all(lines(20..40).as_bytes(), 1).unwrap());
    scene.start(scene.spec("*"));
    scene.reader.stop();
    for name in ["app.log", "other.log.zst"] {
        let modified = fs::metadata(scene.path(name)).unwrap().modified().unwrap();
        fs::copy(scene.path(name), scene.path(".draft")).unwrap();
        open(&scene.path(".draft")).set_modified(modified).unwrap();
        fs::rename(scene.path(".draft"), scene.path(name)).unwrap();
    }
    scene.start(scene.spec("*"));
    assert_eq!(scene.finish(), (40, 0));
}

#[test]
fn a_short_file_that_is_replaced_by_itself_is_not_read_again() {
    for (line, keeps_time, lines) in [("ok\n", true, 1), ("2027-01-09 02:00:00 ok\n", false, 1), ("ok\n", false, 2)] {
        let mut scene = Scene::new();
        scene.write("app.log", line);
        scene.start(scene.spec("*"));
        scene.reader.stop();
        let modified = fs::metadata(scene.path("app.log")).unwrap().modified().unwrap();
        scene.write(".draft", line);
        if keeps_time {
            open(&scene.path(".draft")).set_modified(modified).unwrap();
        }
        fs::rename(scene.path(".draft"), scene.path("app.log")).unwrap();
        scene.start(scene.spec("*"));
        assert_eq!(scene.finish().0, lines, "{line}");
    }
}

#[test]
fn a_line_that_is_written_again_after_copytruncate_counts_twice() {
    let packed = zstd::encode_all(&b"backup ok\n"[..], 1).unwrap();
    for (name, copy) in [("app.log.1", b"backup ok\n".to_vec()), ("app.log.1.zst", packed)] {
        let mut scene = Scene::new();
        scene.write("app.log", "backup ok\n");
        scene.start(scene.spec("app.log"));
        scene.reader.stop();
        scene.write(name, copy);
        scene.reader.run_for(60);
        scene.write("app.log", "backup ok\n");
        scene.start(scene.spec("app.log"));
        assert_eq!(scene.finish(), (2, 0), "{name}");
    }
}

#[test]
fn a_short_log_in_a_renamed_directory_survives_a_move_to_another_disk() {
    let mut scene = Scene::new();
    scene.write("old/app.log", lines(0..3));
    scene.start(scene.spec("*/*.log"));
    fs::rename(scene.path("old"), scene.path("new")).unwrap();
    scene.reader.run_for(6);
    scene.write("old/app.log", lines(3..6));
    scene.reader.run_for(6);
    scene.reader.stop();
    let modified = fs::metadata(scene.path("new/app.log")).unwrap().modified().unwrap();
    fs::copy(scene.path("new/app.log"), scene.path(".draft")).unwrap();
    open(&scene.path(".draft")).set_modified(modified).unwrap();
    fs::rename(scene.path(".draft"), scene.path("new/app.log")).unwrap();
    scene.start(scene.spec("*/*.log"));
    assert_eq!(scene.finish(), (6, 0));
}

#[test]
fn a_short_log_behind_a_link_is_read_once_through_the_rotations_of_the_kubelet() {
    for steps in ["wwrw|wrwrw|wrw", "w|wrwrw|rw", "w|rwrwrw|wrwrw"] {
        let mut scene = Scene::new();
        scene.write("pod/0.log", "");
        std::os::unix::fs::symlink(scene.path("pod/0.log"), scene.path("link.log")).unwrap();
        scene.start(scene.spec("*.log"));
        let (mut written, mut rotations) = (0, 0);
        for step in steps.chars() {
            let rotated = |turn: usize| format!("pod/0.log.20270109-03300{turn}");
            match step {
                '|' if scene.reader.is_running() => scene.reader.stop(),
                '|' => scene.start(scene.spec("*.log")),
                'w' => {
                    scene.disk.append(&open(&scene.path("pod/0.log")), lines(written..written + 3).as_bytes());
                    written += 3;
                }
                _ => {
                    if let Ok(text) = fs::read(scene.path(&rotated(rotations))) {
                        scene.write(&(rotated(rotations) + ".zst"), zstd::encode_all(&text[..], 1).unwrap());
                        fs::remove_file(scene.path(&rotated(rotations))).unwrap();
                    }
                    rotations += 1;
                    fs::rename(scene.path("pod/0.log"), scene.path(&rotated(rotations))).unwrap();
                    scene.write("pod/0.log", "");
                }
            }
            if step != 'r' {
                scene.reader.run_for(if step == '|' { 6 } else { 0 });
            }
        }
        assert_eq!(scene.finish().0, written, "{steps}");
    }
}

#[test]
fn two_stars_follow_no_loop_of_links() {
    let mut scene = Scene::new();
    for (directory, range) in [("a", 0..2), ("b", 2..4)] {
        scene.write(&format!("{directory}/app.log"), lines(range));
        std::os::unix::fs::symlink("..", scene.path(&format!("{directory}/up"))).unwrap();
    }
    scene.start(scene.spec("**/*.log"));
    assert_eq!(scene.reader.counts.unread_paths(), None);
    assert_eq!(scene.finish(), (4, 0));
}

#[test]
fn excluded_files_are_neither_read_nor_missed() {
    let mut scene = Scene::new();
    for (name, range) in [("a/app.log", 0..1), ("a/debug.log", 1..3), ("b/app.log", 3..7)] {
        scene.write(name, lines(range));
    }
    let exclude = vec!["debug.*".to_owned(), scene.path("b/*").display().to_string()];
    scene.start(Spec { exclude, ..scene.spec("*/*.log") });
    scene.write("a/debug.2.log", lines(7..15));
    fs::remove_file(scene.path("a/debug.2.log")).unwrap();
    assert_eq!(scene.finish(), (1, 0));
}

#[test]
fn the_links_in_containers_get_the_fields_of_their_pods() {
    let mut scene = Scene::new();
    scene.write("pods/shop_web-0_2b/app/0.log", lines(0..1));
    // The second name alone has to do, since its link does not lead to the kubelet's directory.
    scene.write("elsewhere", lines(1..2));
    fs::create_dir(scene.path("containers")).unwrap();
    for (target, name) in [("pods/shop_web-0_2b/app/0.log", "web-0_shop_app"), ("elsewhere", "db-0_bank_main")] {
        let link = scene.path(&format!("containers/{name}-{}.log", "0f".repeat(32)));
        std::os::unix::fs::symlink(scene.path(target), link).unwrap();
    }
    let kubernetes = Some(Kubernetes { labels: false, api: None, service_account: String::new() });
    scene.start(Spec { kubernetes, ..scene.spec("containers/*.log") });
    scene.finish();
    assert_eq!(Vec::from_iter(&scene.reader.store.lock().unwrap().pods), ["bank/db-0//main", "shop/web-0/2b/app"]);
}

impl Scene {
    fn rename(&mut self, from: &str, to: &str) {
        self.disk.perform(&Action::Rename(self.path(from), self.path(to)));
    }

    fn append(&self, name: &str, text: &str) {
        self.disk.append(&open(&self.path(name)), text.as_bytes());
    }

    fn named(&self, name: &str, glob: &str) -> Spec {
        Spec { name: name.to_owned(), ..self.spec(glob) }
    }
}

#[test]
fn the_numbered_log_of_another_program_is_not_read() {
    let mut scene = Scene::new();
    scene.write("worker.log", lines(0..10));
    scene.start(scene.spec("worker.log"));
    scene.write("worker-1.log", lines(100..200));
    for (rotated, range) in [("worker.log.1", 10..20), ("worker.1.log", 20..30)] {
        scene.rename("worker.log", rotated);
        scene.write("worker.log", lines(range));
        scene.append("worker-1.log", &lines(200..300));
        scene.reader.run_for(6);
    }
    assert_eq!(scene.finish(), (30, 0));
}

#[test]
fn a_numbered_name_without_evidence_is_a_possible_gap() {
    // The known file is gone, or it was empty and has been copied and truncated.
    for known in [10, 0] {
        let mut scene = Scene::new();
        scene.write("app.log", lines(0..known));
        scene.start(scene.spec("app.log"));
        scene.reader.stop();
        scene.write("app.1.log", lines(100..200));
        scene.write("app.log", lines(10..20));
        scene.start(scene.spec("app.log"));
        assert_eq!(scene.finish(), (known + 10, 1), "{known}");
    }
}

#[test]
fn a_renamed_source_goes_on_where_it_was() {
    for from_end in [false, true] {
        let mut scene = Scene::new();
        scene.write("app.log", lines(0..10));
        scene.start(scene.named("app", "*.log"));
        for (turn, name) in [(1, "shop"), (2, "store"), (3, "app")] {
            scene.reader.stop();
            scene.append("app.log", &lines(turn * 10..turn * 10 + 4));
            scene.rename("app.log", &format!("app.log.{turn}"));
            scene.write("app.log", lines(turn * 10 + 4..turn * 10 + 8));
            scene.write(&format!("{name}-new.log"), lines(turn * 10 + 8..turn * 10 + 10));
            scene.start(Spec { from_end, ..scene.named(name, "*.log") });
        }
        assert_eq!(scene.finish(), (40, 0), "{from_end}");
    }
}

#[test]
fn a_path_that_moves_to_another_source_in_two_edits_loses_nothing() {
    for from_end in [false, true] {
        let mut scene = Scene::new();
        scene.write("app.log", lines(0..10));
        scene.write("other.log", lines(10..20));
        scene.start(scene.named("all", "*.log"));
        scene.reader.stop();
        scene.start(scene.named("all", "other.log"));
        scene.reader.run_for(30);
        scene.reader.stop();
        let rotated = lines(0..10) + &lines(20..25);
        fs::remove_file(scene.path("app.log")).unwrap();
        scene.write("app.log.1.zst", zstd::encode_all(rotated.as_bytes(), 1).unwrap());
        scene.write("app.log", lines(25..30));
        scene.start(Spec { from_end, ..scene.named("app", "app.log") });
        assert_eq!(scene.finish(), (30, 0), "{from_end}");
    }
}

#[test]
fn from_end_skips_only_the_files_that_no_source_has_followed() {
    let mut scene = Scene::new();
    scene.write("app.log", lines(0..10));
    scene.write("other.log", lines(100..200));
    scene.start(scene.named("app", "app.log"));
    scene.reader.stop();
    for turn in 1..3 {
        scene.rename("app.log", &format!("app.log.{turn}"));
        scene.write("app.log", lines(turn * 10..turn * 10 + 10));
    }
    scene.start(Spec { from_end: true, ..scene.named("all", "*") });
    assert_eq!(scene.finish(), (30, 0));
}

#[test]
fn a_deleted_file_that_has_got_no_descriptor_by_the_stop_is_a_gap() {
    let mut scene = Scene::new();
    scene.reader.affordable_files = 0;
    // Renamed files keep their descriptors for a while.
    (0..4).for_each(|file| scene.write(&format!("{file}.log"), lines(file..file + 1)));
    scene.start(scene.spec("*.log"));
    (0..4).for_each(|file| scene.rename(&format!("{file}.log"), &format!("{file}.log.1")));
    scene.reader.run_for(1);
    scene.write("job.log", lines(4..5));
    scene.reader.poll();
    fs::remove_file(scene.path("job.log")).unwrap();
    scene.reader.stop();
    assert_eq!(scene.finish(), (4, 1));
}

impl Scene {
    /// Rotates `app.log` by renaming, and writes its successor.
    fn rotate(&mut self, text: &str) {
        for number in (1..5).rev() {
            let name = format!("app.log.{number}");
            if self.path(&name).is_file() {
                self.rename(&name, &format!("app.log.{}", number + 1));
            }
        }
        self.rename("app.log", "app.log.1");
        self.write("app.log", text);
    }
}

#[test]
fn a_path_that_returns_to_its_source_loses_no_rotated_file() {
    for from_end in [false, true] {
        let mut scene = Scene::new();
        scene.write("app.log", lines(0..5));
        scene.start(scene.spec("app.log"));
        scene.reader.stop();
        scene.start(scene.spec("mistyped.log"));
        (1..4).for_each(|n| scene.rotate(&lines(5 * n..5 * n + 5)));
        scene.reader.run_for(30);
        scene.reader.stop();
        scene.start(Spec { from_end, ..scene.spec("app.log") });
        assert_eq!(scene.finish(), (20, 0), "{from_end}");
    }
}

#[test]
fn a_line_that_each_rotated_file_has_counts_for_each() {
    let mut scene = Scene::new();
    scene.write("app.log", "backup ok\n");
    scene.start(scene.spec("app.log"));
    scene.reader.stop();
    (0..3).for_each(|_| scene.rotate("backup ok\n"));
    scene.start(scene.spec("app.log"));
    assert_eq!(scene.finish(), (4, 0));
}

#[test]
fn a_line_that_each_compressed_file_has_counts_once_for_each() {
    for compress in [Compress::AtOnce, Compress::Delayed] {
        for pause in [1, 3, 7, 20] {
            let style =
                Style { method: Method::Create, compress, olddir: OldDir::None, naming: Naming::Number, keep: 9 };
            let mut scene = Scene::new();
            scene.disk.count_inodes_down(20);
            scene.write("app.log", "");
            scene.start(scene.spec("app.log"));
            let log = scene.path("app.log");
            for turn in 0..6 {
                scene.disk.append(&open(&log), b"backup ok\n");
                scene.reader.run_for(pause);
                style.actions(&log, turn).iter().for_each(|action| scene.disk.perform(action));
            }
            assert_eq!(scene.finish(), (6, 0), "{compress:?}, every {pause} s");
        }
    }
}
