//! Judges a finished history by the promises and limits in the manual's section on rotated files.

use std::collections::BTreeMap;
use std::ops::Range;

use super::reader::{Gap, Store};
use super::rotate::{Method, OldDir};
use super::world::{Generation, Line, World, Writer};

/// A poll can end in the middle of a round, so the reader may need this many to notice a change.
const POLLS_TO_SEE: usize = 3;
/// So many polls take more than the second after which positions are saved, and than a scan for files.
const POLLS_TO_SAVE: usize = 12;
const POLLS_TO_SCAN: usize = 40;
/// So many polls take longer than a rotated file is kept open.
const POLLS_TO_CLOSE: usize = 100;

/// Returns the first broken promise.
pub(super) fn verdict(world: &World) -> Result<(), String> {
    let store = world.reader.store.lock().unwrap();
    let stored = times_of_storing(world, &store)?;
    for writer in &world.writers {
        let is_its =
            |gap: &&Gap| gap.path.starts_with(writer.log.to_str().unwrap()) || writer.log.starts_with(&gap.path);
        let case = Case { world, writer, stored: &stored, gaps: store.gaps.iter().filter(is_its).collect() };
        case.nothing_is_stored_twice()?;
        case.every_loss_is_reported()?;
        case.no_gap_is_false()?;
    }
    Ok(())
}

/// Returns when each line was stored. Fails if anything else was.
fn times_of_storing<'w>(world: &'w World, store: &Store) -> Result<BTreeMap<&'w str, Vec<u64>>, String> {
    let lines = world.writers.iter().flat_map(|writer| &writer.lines);
    let mut stored: BTreeMap<&str, Vec<u64>> = lines.map(|line| (line.text.as_str(), Vec::new())).collect();
    for (message, time) in &store.messages {
        let text = message.strip_prefix("2026-08-01T12:00:00Z INFO ").unwrap_or(message);
        stored.get_mut(text).ok_or_else(|| format!("never written: {message:?}"))?.push(*time);
    }
    Ok(stored)
}

/// The evidence about one log.
struct Case<'w> {
    world: &'w World,
    writer: &'w Writer,
    stored: &'w BTreeMap<&'w str, Vec<u64>>,
    gaps: Vec<&'w Gap>,
}

impl Case<'_> {
    fn times(&self, line: &Line) -> &[u64] {
        &self.stored[line.text.as_str()]
    }

    fn polls(&self, during: Range<u64>) -> usize {
        self.world.polls.iter().filter(|time| during.contains(time)).count()
    }

    /// Whether the reader was killed before it could save what it had learned at `time`.
    fn is_forgotten(&self, time: u64) -> bool {
        self.world.kills.iter().any(|kill| *kill >= time && self.polls(time + 1..*kill) < POLLS_TO_SAVE)
    }

    /// Whether the reader was down at `time`, or within so many polls before or after it.
    fn is_down_near(&self, time: u64, polls: usize) -> bool {
        let is_near = |down: &Range<u64>| self.polls(time..down.start) + self.polls(down.end..time) < polls;
        self.world.downtimes.iter().any(is_near)
    }

    /// Returns when the content left the log's directory.
    fn departure(&self, generation: &Generation) -> Option<u64> {
        if self.writer.style.olddir == OldDir::None { generation.deleted } else { generation.rotated }
    }

    fn nothing_is_stored_twice(&self) -> Result<(), String> {
        for line in &self.writer.lines {
            let times = self.times(line);
            if times.iter().rev().skip(1).any(|time| !self.is_forgotten(*time)) {
                return Err(format!("stored twice: {:?} at {times:?}", line.text));
            }
        }
        Ok(())
    }

    /// Whether the manual says that the loss of this line can go unnoticed.
    fn leaves_no_trace(&self, line: &Line) -> bool {
        let generation = &self.writer.generations[line.file];
        let Some(departure) = self.departure(generation) else { return line.missed_the_copy };
        let is_written_too_late = line.written >= departure + 5_000;
        line.missed_the_copy
            || is_written_too_late
            || self.is_truncated_unseen(line, departure)
            || self.is_pod_unseen(departure)
            || self.is_rushed(line.file)
            || self.is_forgotten(generation.born)
            || self.was_empty_at_the_stop(departure)
    }

    fn is_down_at(&self, time: u64) -> bool {
        self.world.downtimes.iter().any(|down| down.contains(&time))
    }

    /// Whether the line was written and truncated away between two looks of a running reader.
    fn is_truncated_unseen(&self, line: &Line, departure: u64) -> bool {
        let style = self.writer.style;
        let is_copied_away = style.method == Method::CopyTruncate && style.olddir != OldDir::None;
        let is_unseen = self.polls(line.written..departure) < POLLS_TO_SEE && !self.is_down_at(departure);
        is_copied_away && (is_unseen || self.is_forgotten(departure))
    }

    /// Whether a pod's log was rotated before the reader had found it, or came and went while the reader was down.
    fn is_pod_unseen(&self, departure: u64) -> bool {
        let born = self.writer.generations[0].born;
        let is_unrecorded = self.is_down_at(born) || self.is_forgotten(born);
        let is_pod = self.writer.style.method == Method::Kubelet;
        let is_rotated_at_once =
            self.writer.generations[0].rotated.is_some_and(|rotated| self.polls(born..rotated) < POLLS_TO_SEE);
        is_pod && (is_rotated_at_once || is_unrecorded && self.is_down_near(departure, POLLS_TO_SEE))
    }

    /// Whether the file got its first line, was rotated and was deleted between two scans of a running reader.
    fn is_rushed(&self, file: usize) -> bool {
        let generation = &self.writer.generations[file];
        let Some(deleted) = generation.deleted else { return false };
        let first = self.writer.lines.iter().find(|line| line.file == file).unwrap();
        let is_brief = self.polls(first.written..deleted) < POLLS_TO_SCAN;
        is_brief && generation.rotated.is_some() && !self.is_down_at(deleted)
    }

    /// Whether the reader knew the log only as empty when it went down, and its inode cannot tell what became of it.
    fn was_empty_at_the_stop(&self, departure: u64) -> bool {
        let Some(down) = self.world.downtimes.iter().find(|down| down.contains(&departure)) else { return false };
        let generations = &self.writer.generations;
        let current = generations.iter().rposition(|generation| generation.born < down.start);
        let is_known = |line: &Line| line.written < down.start && !self.is_forgotten(line.written);
        let was_empty = !self.writer.lines.iter().any(|line| Some(line.file) == current && is_known(line));
        let rotations = generations.iter().filter_map(|generation| generation.rotated).filter(|at| down.contains(at));
        was_empty && (self.writer.style.method == Method::CopyTruncate || rotations.count() > 1)
    }

    fn every_loss_is_reported(&self) -> Result<(), String> {
        // A gap reaches from its offset to the next line that is stored.
        let mut offsets = vec![0];
        for line in &self.writer.lines {
            if !self.times(line).is_empty() {
                offsets = vec![line.bytes.end];
                continue;
            }
            offsets.push(line.bytes.start);
            if self.leaves_no_trace(line) {
                continue;
            }
            if self.departure(&self.writer.generations[line.file]).is_none() {
                return Err(format!("not read, although it is there: {:?}", line.text));
            }
            let covers = |gap: &&Gap| offsets.contains(&gap.offset) || self.follows_a_kill(gap);
            if !self.gaps.iter().any(covers) {
                return Err(format!("lost without a word: {:?} at {:?}; {:?}", line.text, line.bytes, self.gaps));
            }
        }
        Ok(())
    }

    /// After a kill, a gap begins at the last saved position.
    fn follows_a_kill(&self, gap: &Gap) -> bool {
        self.world.kills.iter().any(|kill| *kill <= gap.reported)
    }

    fn no_gap_is_false(&self) -> Result<(), String> {
        for gap in &self.gaps {
            if !(0..self.writer.generations.len()).any(|file| self.explains(file, gap)) {
                return Err(format!("nothing was lost: {gap:?}"));
            }
        }
        if self.world.kills.is_empty() && self.gaps.len() > self.writer.generations.len() + 1 {
            return Err(format!("more gaps than files: {:?}", self.gaps));
        }
        Ok(())
    }

    /// Whether the file has lost what the gap says, or the reader cannot know that it has not.
    fn explains(&self, file: usize, gap: &Gap) -> bool {
        let generation = &self.writer.generations[file];
        let lines = || self.writer.lines.iter().filter(|line| line.file == file);
        let is_written_after_copy = generation.copied.is_some_and(|copied| {
            let until = generation.rotated.unwrap_or(u64::MAX);
            lines().any(|line| line.missed_the_copy) || self.polls(copied..until) > 0
        });
        let Some(departure) = self.departure(generation).or(generation.rotated.filter(|_| is_written_after_copy))
        else {
            return false;
        };
        let is_lost = |line: &&Line| line.bytes.start >= gap.offset && self.times(line).is_empty();
        let lost: u64 = lines().filter(is_lost).map(|line| line.bytes.end - line.bytes.start).sum();
        if gap.offset > generation.length || gap.bytes > lost && !self.follows_a_kill(gap) {
            return false;
        }
        let is_unobserved = self.writer.style.method == Method::CopyTruncate
            || self.is_down_near(departure, POLLS_TO_CLOSE)
            || generation.deleted.is_some_and(|deleted| self.is_down_near(deleted, 1))
            || self.polls(generation.born..departure) < POLLS_TO_SEE;
        let is_at_an_end = gap.offset == 0 || gap.offset == generation.length;
        lost > 0 || is_unobserved && (is_at_an_end || self.follows_a_kill(gap))
    }
}
