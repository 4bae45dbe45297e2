//! Single histories whose outcome is exact, where the oracle would also accept a gap.

use vigil_ingest::Format;

use super::rotate::{Compress, Method, Naming, OldDir, Style};
use super::world::{Setup, Step, World};
use super::{judge, play};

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
