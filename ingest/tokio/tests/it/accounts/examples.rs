//! Single histories whose outcome is exact, where the oracle would also accept a gap or needs more than lines.

use std::ffi::OsStr;
use std::fs;
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use tempfile::TempDir;
use vigil_ingest::{Format, InputKind, Kubernetes, Spec};

use super::reader::{Clock, Reader};
use super::rotate::{Action, Compress, Disk, Method, Naming, OldDir, Style, open};
use super::world::{Setup, Step, World};
use super::{judge, play};
use crate::lines;

/// Plays a history of one log. Returns how many of its lines are missing, and the offset and size of each gap.
fn outcome(method: Method, compress: Compress, olddir: OldDir, steps: &[Step]) -> (usize, Vec<(u64, u64)>) {
    let world =
        play(&Setup::of(Style { method, compress, olddir, naming: Naming::Number, keep: 9 }, Format::Detect), steps);
    assert_eq!(judge::verdict(&world), Ok(()));
    let written: usize = world.writers.iter().map(|writer| writer.lines.len()).sum();
    let store = world.reader.store.lock().unwrap();
    (written - store.messages.len(), store.gaps.iter().map(|gap| (gap.offset, gap.bytes)).collect())
}

const ROTATE: Step = Step::Rotate(0, usize::MAX);
const WRITE: Step = Step::Write(0, 20);

#[test]
fn a_log_that_is_compressed_while_the_node_is_down_is_read_once() {
    for method in [Method::Create, Method::CopyTruncate] {
        for grown in [0, 20] {
            let steps = [WRITE, Step::Poll(2), Step::Stop, Step::Write(0, grown), ROTATE, WRITE];
            assert_eq!(outcome(method, Compress::AtOnce, OldDir::None, &steps), (0, vec![]));
        }
    }
}

#[test]
fn a_log_that_was_empty_at_the_stop_is_found_in_its_compressed_file() {
    let steps = [ROTATE, Step::Wait(3), Step::Stop, WRITE, ROTATE];
    assert_eq!(outcome(Method::Create, Compress::AtOnce, OldDir::None, &steps), (0, vec![]));
}

#[test]
fn an_olddir_is_read_if_the_globs_match_its_files() {
    for method in [Method::Create, Method::CopyTruncate] {
        for compress in [Compress::Never, Compress::AtOnce] {
            let steps = [WRITE, Step::Poll(2), Step::Stop, WRITE, ROTATE, WRITE, ROTATE, WRITE];
            assert_eq!(outcome(method, compress, OldDir::Listed, &steps), (0, vec![]));
        }
    }
}

#[test]
fn pending_lines_are_read_from_a_shorter_copy_or_reported() {
    for compress in [Compress::Never, Compress::AtOnce] {
        // The copy lacks the last line, which is still waiting for a stack trace at the stop.
        let steps = [Step::Write(0, 1), Step::Rotate(0, 2), Step::Write(0, 1), Step::Poll(2), Step::Stop, ROTATE];
        assert_eq!(outcome(Method::CopyTruncate, compress, OldDir::None, &steps), (1, vec![(127, 71)]));
    }
}

#[test]
fn a_pending_line_that_only_memory_holds_at_a_kill_is_reported() {
    for polls in 1..12 {
        let steps = [Step::Write(0, 1), Step::Poll(1), ROTATE, Step::Poll(polls), Step::Kill];
        let style = Style {
            method: Method::CopyTruncate,
            compress: Compress::Never,
            olddir: OldDir::Unlisted,
            naming: Naming::Number,
            keep: 9,
        };
        let world = play(&Setup::of(style, Format::Detect), &steps);
        let store = world.reader.store.lock().unwrap();
        assert!(
            store.messages.len() >= 2 || store.gaps.iter().any(|gap| gap.offset == 61),
            "{polls}: {:?}",
            store.gaps
        );
    }
}

#[test]
fn pending_lines_are_read_after_a_kill_from_a_copy_that_was_found_before_it() {
    let write = Step::Write(0, 8);
    let unseen = [ROTATE, Step::Rotate(0, 3), Step::Wait(12), write, ROTATE, write, Step::Poll(1)];
    for method in [Method::Create, Method::CopyTruncate] {
        for polls in 1..8 {
            let steps = [&unseen[..], &[ROTATE, Step::Stall(400), Step::Poll(polls), Step::Kill]].concat();
            let style =
                Style { method, compress: Compress::Delayed, olddir: OldDir::None, naming: Naming::Date, keep: 9 };
            let world = play(&Setup { matches_rotated_names: true, ..Setup::of(style, Format::Detect) }, &steps);
            assert_eq!(judge::verdict(&world), Ok(()), "{method:?}, {polls} polls");
        }
    }
}

#[test]
fn a_file_that_comes_and_goes_while_the_reader_is_held_up_leaves_a_gap() {
    let steps = [Step::Wait(1), ROTATE, WRITE, ROTATE, Step::Stall(400)];
    assert_eq!(outcome(Method::Create, Compress::AtOnce, OldDir::Unlisted, &steps), (20, vec![(0, 0)]));
}

#[test]
fn a_log_that_is_moved_to_an_unlisted_olddir_leaves_one_gap_with_its_size() {
    let steps = [Step::Write(0, 1), Step::Poll(1), Step::Stop, WRITE, ROTATE, WRITE];
    for method in [Method::Create, Method::CopyTruncate] {
        for compress in [Compress::Never, Compress::AtOnce] {
            // The second line was still waiting for a stack trace.
            assert_eq!(outcome(method, compress, OldDir::Unlisted, &steps), (21, vec![(61, 1_608)]));
        }
    }
}

#[test]
fn a_busy_log_that_is_truncated_without_a_copy_in_reach_leaves_a_gap_and_a_quiet_one_does_not() {
    let busy = [Step::Write(0, 1), Step::Poll(2), WRITE, ROTATE];
    assert_eq!(outcome(Method::CopyTruncate, Compress::Never, OldDir::Unlisted, &busy), (20, vec![(127, 1_542)]));
    let quiet = [WRITE, Step::Wait(3), ROTATE];
    assert_eq!(outcome(Method::CopyTruncate, Compress::Never, OldDir::Unlisted, &quiet), (0, vec![]));
}

#[test]
fn the_last_words_of_an_idle_pod_are_read() {
    let steps = [Step::StartPod, Step::Wait(400), Step::Write(1, 1), Step::Poll(1), Step::DeletePod(1)];
    assert_eq!(outcome(Method::Create, Compress::Never, OldDir::None, &steps), (0, vec![]));
}

#[test]
fn a_pod_that_rotates_twice_before_the_first_look_is_read() {
    let rotate = Step::Rotate(1, usize::MAX);
    let steps = [Step::StartPod, rotate, rotate, Step::Poll(5), Step::DeletePod(1)];
    assert_eq!(outcome(Method::Create, Compress::Never, OldDir::None, &steps), (0, vec![]));
}

/// The notices of the file system are the same in both cases.
#[test]
fn a_file_that_is_gone_before_the_first_look_is_a_possible_gap_even_if_it_was_empty() {
    for written in [0, 1] {
        let rotate = Step::Rotate(1, usize::MAX);
        let steps = [Step::StartPod, Step::Wait(12), rotate, Step::Write(1, written), Step::DeletePod(1)];
        assert_eq!(outcome(Method::Create, Compress::Never, OldDir::None, &steps), (written, vec![(0, 0)]));
    }
}

#[test]
fn an_idle_pod_that_is_deleted_leaves_no_gap() {
    let steps = [Step::StartPod, Step::Wait(400), Step::DeletePod(1)];
    assert_eq!(outcome(Method::Create, Compress::Never, OldDir::None, &steps), (0, vec![]));
}

#[test]
fn a_gap_is_a_warning_for_an_hour_even_across_a_restart() {
    let style = Style {
        method: Method::Create,
        compress: Compress::Never,
        olddir: OldDir::Unlisted,
        naming: Naming::Number,
        keep: 9,
    };
    let mut world = World::new(&Setup::of(style, Format::Lines));
    let mut warning_after = |steps: &[Step]| {
        steps.iter().for_each(|step| world.perform(*step));
        world.reader.counts.unread_paths().unwrap_or_default()
    };
    let gap = "app.log was deleted, moved or truncated after 61 bytes were read";
    assert!(warning_after(&[Step::Stop, WRITE, ROTATE, Step::Start, Step::Wait(10)]).contains(gap));
    assert!(warning_after(&[Step::Stop, Step::Start, Step::Wait(1)]).contains(gap));
    assert!(!warning_after(&[Step::Stall(3_600), Step::Wait(3)]).contains(gap));
}

/// A directory and a reader, for histories that the oracle's steps cannot express.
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

#[test]
fn pending_lines_of_an_earlier_file_survive_when_their_file_is_replaced_by_a_copy() {
    let burst = [Step::Write(0, 3), Step::Poll(3), ROTATE, Step::Wait(3)];
    for compress in [Compress::Never, Compress::AtOnce, Compress::Delayed] {
        assert_eq!(outcome(Method::RenameCopy, compress, OldDir::None, &burst.repeat(4)), (0, vec![]), "{compress:?}");
    }
}

#[test]
fn a_copy_that_rests_in_an_olddir_waits_for_its_renamed_original() {
    let steps = [Step::Rotate(0, 4), Step::Wait(12)];
    assert_eq!(outcome(Method::RenameCopy, Compress::Never, OldDir::Listed, &steps), (0, vec![]));
}

#[test]
fn an_empty_log_that_is_written_and_rotated_between_two_looks_leaves_no_gap() {
    let steps = [ROTATE, Step::Wait(20), WRITE, ROTATE, Step::Wait(3), WRITE, ROTATE];
    for (method, compress) in [(Method::Create, Compress::AtOnce), (Method::RenameCopy, Compress::Never)] {
        assert_eq!(outcome(method, compress, OldDir::None, &steps), (0, vec![]), "{method:?}");
    }
}

#[test]
fn names_with_a_number_before_the_extension_are_read_once_the_log_has_got_one() {
    let steps = [WRITE, Step::Wait(3), Step::Stop, ROTATE, WRITE, ROTATE, WRITE];
    for method in [Method::Create, Method::CopyTruncate, Method::RenameCopy] {
        for (compress, separator) in [(Compress::Never, '.'), (Compress::Never, '-'), (Compress::AtOnce, '.')] {
            let style =
                Style { method, compress, olddir: OldDir::None, naming: Naming::NumberWithin(separator), keep: 9 };
            let world = play(&Setup::of(style, Format::Lines), &steps);
            let store = world.reader.store.lock().unwrap();
            assert_eq!((store.messages.len(), store.gaps.len()), (61, 0), "{style:?}");
        }
    }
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
