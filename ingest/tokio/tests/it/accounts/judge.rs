//! Judges a finished history by the promises and limits in the manual's section on rotated files.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use super::reader::{Gap, Store};
use super::rotate::{Compress, Method, Naming, OldDir};
use super::world::{Generation, Line, World, Writer};

/// A poll can end in the middle of a round, so the reader may need this many to notice a change.
const POLLS_TO_SEE: usize = 3;
/// So many polls take more than the second after which positions are saved.
const POLLS_TO_SAVE: usize = 12;
/// A log without a line for so many milliseconds has been quiet for about a second when the reader next looks.
const QUIET_MILLISECONDS: u64 = 500;
/// A file that is out of reach is given up no sooner than this after its last line.
const GIVEN_UP_MILLISECONDS: u64 = 5_000;
/// So many polls take longer than a rotated file is kept open.
const POLLS_TO_CLOSE: usize = 100;

/// Returns the first broken promise.
pub(super) fn verdict(world: &World) -> Result<(), String> {
    let store = world.reader.store.lock().unwrap();
    let stored = times_of_storing(world, &store)?;
    for writer in &world.writers {
        let directory = writer.log.parent().unwrap();
        let is_its = |gap: &&Gap| Path::new(&gap.path).starts_with(directory) || directory.starts_with(&gap.path);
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

/// What a look at a log shows.
enum Sight {
    Absent,
    Empty,
    Quiet,
    Busy,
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

    /// Returns when the content left the places in which the reader looks.
    fn departure(&self, generation: &Generation) -> Option<u64> {
        if self.writer.style.olddir == OldDir::Unlisted { generation.rotated } else { generation.deleted }
    }

    /// Returns when the line left them.
    fn departure_of(&self, line: &Line) -> Option<u64> {
        let generation = &self.writer.generations[line.file];
        if line.missed_the_copy { generation.rotated } else { self.departure(generation) }
    }

    /// A line may be stored again only by the run after a kill, and only if it was stored just before that.
    fn nothing_is_stored_twice(&self) -> Result<(), String> {
        let is_repeated_after_a_kill = |[first, again]: &[u64; 2]| {
            let is_between = |kill: &u64| (first..=again).contains(&kill);
            self.is_forgotten(*first) && self.world.kills.iter().any(is_between)
        };
        for line in &self.writer.lines {
            let times = self.times(line);
            if !times.array_windows().all(is_repeated_after_a_kill) {
                return Err(format!("stored twice: {:?} at {times:?}", line.text));
            }
        }
        Ok(())
    }

    /// Returns the times, earliest first, at which the reader may have had its last look before `end` that it remembers.
    fn last_looks(&self, end: u64) -> Vec<u64> {
        let polls = || self.world.polls.iter().copied().filter(|time| *time < end);
        let certain = polls().rev().filter(|time| !self.is_forgotten(*time)).nth(POLLS_TO_SEE - 1).unwrap_or(0);
        let stops_and_starts = self.world.downtimes.iter().flat_map(|down| [down.start, down.end]);
        let mut looks: Vec<u64> =
            polls().chain(stops_and_starts).filter(|time| (certain..end).contains(time)).collect();
        looks.push(certain);
        looks.sort_unstable();
        looks
    }

    fn sight_at(&self, time: u64) -> Sight {
        let is_in_place = |file: &Generation| file.born <= time && file.rotated.is_none_or(|rotated| time < rotated);
        let Some(file) = self.writer.generations.iter().position(is_in_place) else { return Sight::Absent };
        match self.writer.lines.iter().rfind(|line| line.file == file && line.written < time) {
            None => Sight::Empty,
            Some(last) if time - last.written >= QUIET_MILLISECONDS => Sight::Quiet,
            Some(_) => Sight::Busy,
        }
    }

    /// Whether the manual says that the loss of this line can go unnoticed.
    fn leaves_no_trace(&self, line: &Line, departure: u64) -> bool {
        if self.is_written_after_giving_up(line, departure) || self.is_rotated_in_a_new_directory(line, departure) {
            return true;
        }
        // All other excuses are for lines that no reader could have seen.
        let looks = self.last_looks(departure);
        if line.written < looks[0] {
            return false;
        }
        if line.missed_the_copy {
            return true;
        }
        let is_unwatched = self.is_down_at(departure) || self.is_forgotten(departure);
        let is_truncated = self.writer.style.method == Method::CopyTruncate;
        let rotations = self.writer.generations.iter().filter_map(|generation| generation.rotated);
        looks.iter().filter(|look| **look <= line.written).any(|look| match self.sight_at(*look) {
            Sight::Absent => is_unwatched,
            // Only its inode identifies an empty file, and a later one may get that.
            Sight::Empty => is_truncated || is_unwatched && rotations.clone().filter(|at| at > look).count() > 1,
            Sight::Quiet => is_truncated && !self.is_down_at(departure) && departure - look < 2_000,
            Sight::Busy => false,
        })
    }

    /// Whether the file was rotated before the first look at its directory, and was gone before a log showed up there.
    fn is_rotated_in_a_new_directory(&self, line: &Line, departure: u64) -> bool {
        let born = self.writer.generations[0].born;
        let rotated = self.writer.generations[line.file].rotated;
        let polls = self.world.polls.iter().filter(|time| (born..departure).contains(time));
        let sightings = polls.filter(|time| !matches!(self.sight_at(**time), Sight::Absent)).count();
        rotated.is_some_and(|rotated| self.polls(born..rotated) < POLLS_TO_SEE) && sightings < POLLS_TO_SEE
    }

    fn is_down_at(&self, time: u64) -> bool {
        self.world.downtimes.iter().any(|down| down.contains(&time))
    }

    /// Whether the writer paused for seconds while its file was out of reach, and then went on with it.
    fn is_written_after_giving_up(&self, line: &Line, departure: u64) -> bool {
        let lines = self.writer.lines.iter().filter(|other| other.file == line.file);
        let writes = lines.map(|other| other.written).filter(|time| (departure..=line.written).contains(time));
        let times: Vec<u64> = std::iter::once(departure).chain(writes).collect();
        times.array_windows().any(|[earlier, later]| later - earlier >= GIVEN_UP_MILLISECONDS)
    }

    /// A gap reaches from its offset to the next line that is stored, so each run of lost lines needs its own.
    fn every_loss_is_reported(&self) -> Result<(), String> {
        // A gap at offset 0 fits the most runs, so it is taken last. But an early run may then take a later one's gap.
        let mut by_offset = self.gaps.clone();
        by_offset.sort_by_key(|gap| gap.offset == 0);
        self.assign_gaps(by_offset).or_else(|_| self.assign_gaps(self.gaps.clone()))
    }

    /// Gives each run of lost lines the first of these gaps that covers it.
    fn assign_gaps(&self, mut unused: Vec<&Gap>) -> Result<(), String> {
        let mut current: Option<&Gap> = None;
        // Where a gap may begin that reaches up to the present line.
        let mut offsets = vec![0];
        for line in &self.writer.lines {
            // After a kill, a gap begins at the last saved position.
            if self.times(line).iter().any(|time| !self.is_forgotten(*time)) {
                current = None;
                offsets = vec![line.bytes.end];
                continue;
            }
            offsets.push(line.bytes.start);
            if self.times(line).is_empty() {
                let Some(departure) = self.departure_of(line) else {
                    return Err(format!("not read, although it is there: {:?}", line.text));
                };
                if !self.leaves_no_trace(line, departure) && current.is_none_or(|gap| gap.reported < departure) {
                    let covers = |gap: &&Gap| gap.reported >= departure && offsets.contains(&gap.offset);
                    let Some(index) = unused.iter().position(covers) else {
                        return Err(format!(
                            "lost without a word: {:?} at {:?}; {:?}",
                            line.text, line.bytes, self.gaps
                        ));
                    };
                    current = Some(unused.remove(index));
                }
            }
            offsets.push(line.bytes.end);
        }
        Ok(())
    }

    /// After a kill, a gap begins at the last saved position.
    fn follows_a_kill(&self, gap: &Gap) -> bool {
        self.world.kills.iter().any(|kill| *kill <= gap.reported)
    }

    fn no_gap_is_false(&self) -> Result<(), String> {
        for gap in &self.gaps {
            let is_explained = (0..self.writer.generations.len()).any(|file| self.explains(file, gap));
            if !is_explained && !self.is_of_an_unseen_successor(gap) && !self.is_of_a_doubtful_copy(gap) {
                return Err(format!("nothing was lost: {gap:?}"));
            }
        }
        if self.world.kills.is_empty() && self.gaps.len() > self.writer.generations.len() + 1 {
            return Err(format!("more gaps than files: {:?}", self.gaps));
        }
        Ok(())
    }

    /// Whether the writer never opened the last file, but that came and went before the reader could see it empty.
    fn is_of_an_unseen_successor(&self, gap: &Gap) -> bool {
        let last = self.writer.generations.last().unwrap();
        let is_unseen = |(created, deleted)| gap.reported >= deleted && self.polls(created..deleted) < POLLS_TO_SEE;
        (gap.offset, gap.bytes) == (0, 0) && last.succeeded.zip(last.deleted).is_some_and(is_unseen)
    }

    /// Whether the reader has stopped in the middle of `renamecopy`, and then found a numbered name that it cannot place.
    fn is_of_a_doubtful_copy(&self, gap: &Gap) -> bool {
        let style = self.writer.style;
        let has_seen_no_lines = |down: &Range<u64>| matches!(self.sight_at(down.start), Sight::Absent | Sight::Empty);
        let before_gap = self.world.downtimes.iter().rfind(|down| down.end <= gap.reported);
        (gap.offset, gap.bytes) == (0, 0)
            && matches!((style.method, style.naming), (Method::RenameCopy, Naming::NumberWithin(_)))
            && before_gap.is_some_and(has_seen_no_lines)
    }

    /// Whether the reader has watched the file stay quiet for seconds, up to its truncation and a little longer.
    fn is_seen_quiet_until_truncated(&self, file: usize) -> bool {
        let Some(truncated) = self.writer.generations[file].rotated else { return false };
        let watch = truncated.saturating_sub(4_000)..truncated + 500;
        let last_line = self.writer.lines.iter().rfind(|line| line.file == file);
        self.writer.style.method == Method::CopyTruncate
            && last_line.is_some_and(|line| line.written < watch.start)
            && !self.is_down_near(truncated, POLLS_TO_SEE)
            && watch.step_by(500).all(|time| self.polls(time..time + 500) >= POLLS_TO_SEE)
    }

    /// Whether the reader knew nothing of the file's text, and so cannot recognise it although it was read.
    fn may_be_lost_from_sight(&self, file: usize, gap: &Gap) -> bool {
        let generation = &self.writer.generations[file];
        let Some(rotated) = generation.rotated else { return false };
        let is_listed = self.writer.style.olddir == OldDir::Listed;
        // A compressed file in a listed directory looks like a new one.
        let is_compressed = self.writer.style.compress != Compress::Never;
        if is_listed && is_compressed && Path::new(&gap.path) != self.writer.log {
            return true;
        }
        let first_line = self.writer.lines.iter().find(|line| line.file == file);
        let is_unseen = first_line.is_none_or(|line| line.written >= self.last_looks(rotated)[0]);
        is_unseen && (is_listed || is_compressed)
    }

    /// Whether the reader was held up for so long around `time` that it closed its files.
    fn is_stalled_near(&self, time: u64) -> bool {
        let is_near = |from: u64, to: u64| self.polls(time..from) + self.polls(to..time) < POLLS_TO_SEE;
        self.world.polls.array_windows().any(|&[from, to]| to - from >= 300_000 && is_near(from, to))
    }

    /// Whether the file has lost what the gap says, or the reader cannot know that it has not.
    fn explains(&self, file: usize, gap: &Gap) -> bool {
        let generation = &self.writer.generations[file];
        let lines = || self.writer.lines.iter().filter(|line| line.file == file);
        if (gap.offset, gap.bytes) == (0, 0) && self.may_be_lost_from_sight(file, gap) {
            return true;
        }
        let is_written_after_copy = generation.copied.is_some_and(|copied| {
            let until = generation.rotated.unwrap_or(u64::MAX);
            lines().any(|line| line.missed_the_copy) || self.polls(copied..until) > 0
        });
        let Some(departure) = generation.rotated.filter(|_| is_written_after_copy).or(self.departure(generation))
        else {
            return false;
        };
        let is_lost = |line: &&Line| line.bytes.start >= gap.offset && self.times(line).is_empty();
        let lost: u64 = lines().filter(is_lost).map(|line| line.bytes.end - line.bytes.start).sum();
        if gap.reported < departure {
            return false;
        }
        if gap.offset > generation.length || gap.bytes > lost && !self.follows_a_kill(gap) {
            return false;
        }
        if self.is_seen_quiet_until_truncated(file) && !self.follows_a_kill(gap) {
            return lost > 0;
        }
        let last_change = lines().map(|line| line.written).fold(departure, u64::max);
        let is_unobserved = self.writer.style.method == Method::CopyTruncate
            || self.is_down_near(departure, POLLS_TO_CLOSE)
            || self.is_down_near(last_change, POLLS_TO_CLOSE)
            || self.is_stalled_near(departure)
            || generation.deleted.is_some_and(|deleted| self.is_down_near(deleted, 1))
            || self.polls(generation.born..departure) < POLLS_TO_SEE;
        let end_of_copy = lines().find(|line| line.missed_the_copy).map_or(generation.length, |line| line.bytes.start);
        let is_at_an_end = [0, end_of_copy, generation.length].contains(&gap.offset);
        lost > 0 || is_unobserved && (is_at_an_end || self.follows_a_kill(gap))
    }
}
