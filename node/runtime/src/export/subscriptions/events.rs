//! Reads the events of one class that a position lacks, log by log, starting with the log that has waited longest.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use vigil_backend::Absence;
use vigil_crdt::LogExtent;
use vigil_crdt::control::Control;
use vigil_crdt::headers::sealed_before;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, EventId, NodeId, Record, Records, Timestamp};
use vigil_query::TimeRange;
use vigil_subscriptions::Position;

use super::batch::GapCause;
use super::bodies::{Bodies, Body};
use super::samples::Definitions;
use super::selection::Selection;
use super::source::{Authors, Lag};
use super::{Batch, FeedError};
use crate::base::class_reader::sealed;
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::{Reading, Want};
use crate::index::remote::{Inventory, Share};
use crate::index::search::queries::Queries;

/// A read ends after this long, so that a filter that matches little holds nothing back.
const READ_TIME: Duration = Duration::from_millis(200);
/// Delayed blocks are tried again after a millisecond for each, or this many times as long as trying them took.
const RETRY_FACTOR: u32 = 4;
/// The bounds of that pause.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);

/// What a position lacks.
pub(super) struct Backlog {
    inventory: Inventory,
    logs: Vec<(LogExtent, Ranges)>,
}

impl Backlog {
    /// On a restricted member, it leaves out the logs whose events are not granted.
    pub(super) fn of(
        queries: &Queries,
        class: Class,
        done: &Position,
        authors: Authors<'_>,
    ) -> Result<Self, FeedError> {
        let inventory = queries.remote.inventory(class, None)?;
        let control = queries.members.snapshot();
        let is_wanted = |author: &NodeId| authors(author) && control.readable(&queries.node, author).has(class);
        let remaining = |extent: LogExtent| {
            let seqs = done.remaining_blocks(&extent.log, inventory.counted(&extent.log));
            (!seqs.is_empty() && is_wanted(&extent.log.node)).then_some((extent, seqs))
        };
        let logs = queries.store.log_extents(class).into_iter().filter_map(remaining).collect();
        Ok(Backlog { inventory, logs })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.logs.is_empty()
    }

    /// Returns the position before the first block that was sealed at `time` or later. What has been deleted since is no
    /// gap for a consumer that starts there.
    pub(super) fn position_at(&self, queries: &Queries, time: Timestamp) -> Result<Position, FeedError> {
        let whereabouts = queries.reader.whereabouts(self.inventory.class)?;
        let mut position = Position::default();
        for (LogExtent { log, number, .. }, _) in &self.logs {
            let blocks = self.inventory.counted(log).end;
            let earlier = match time {
                Timestamp::MIN => 0,
                Timestamp::MAX => blocks,
                time => sealed_before(&*queries.store, *number, blocks, time)?,
            };
            position.add_blocks(*log, 0..earlier);
            let deleted = ranges::union(&whereabouts.deleted(log), &queries.store.pruned(*number).waived());
            deleted.into_iter().for_each(|seqs| position.add_blocks(*log, seqs));
        }
        Ok(position)
    }

    /// Counts from the first block of each range that may have a body of the class.
    pub(super) fn lag(&self, queries: &Queries) -> Result<Lag, FeedError> {
        let mut lag = Lag::default();
        for (extent, remaining) in &self.logs {
            for seqs in remaining {
                let stored = queries.store.sequences(extent.number, self.inventory.class, seqs.start, 1)?;
                let absent = ranges::overlapping(&extent.absent, seqs).first().map(|it| it.start.max(seqs.start));
                if let Some(seq) = stored.into_iter().chain(absent).min().filter(|seq| seqs.contains(seq)) {
                    // A pruned header has no time, and is older than the next one that is kept.
                    let dated =
                        BlockRef { log: extent.number, seq: queries.store.pruned(extent.number).next_kept(seq) };
                    lag.add(seqs.end - seq, sealed(&*queries.store, dated));
                }
            }
        }
        Ok(lag)
    }
}

/// What the reads of one consumer remember.
#[derive(Default)]
pub(super) struct EventReader {
    definitions: Definitions,
    /// The blocks that reads pass over for now, and since when.
    delayed: Share,
    delayed_at: Option<Instant>,
    /// How long the reads took that had no time left after them.
    time_lost: Duration,
    /// Why the last of them could not be read.
    delay_cause: Option<Absence>,
}

/// One read.
struct Read<'a> {
    taken: &'a Position,
    selection: &'a Selection,
    batch: &'a mut Batch,
    control: &'a Control,
    deadline: Instant,
}

/// How far a block was read.
enum Examined {
    Whole,
    /// The batch had no room for this event.
    Before(EventId),
    Delayed(Option<Absence>),
}

impl EventReader {
    /// Removes the delayed blocks from a backlog, unless it is time to try them again.
    pub(super) fn postpone(&mut self, backlog: &mut Backlog) {
        let pause = Duration::from_millis(self.delayed.count()).max(self.time_lost * RETRY_FACTOR);
        if self.delayed_at.take_if(|at| at.elapsed() >= pause.clamp(RETRY_MIN, RETRY_MAX)).is_some() {
            self.delayed = Share::default();
            self.time_lost = Duration::ZERO;
        }
        backlog.logs.retain_mut(|(extent, seqs)| {
            *seqs = ranges::subtract(seqs, self.delayed.of(&extent.log));
            !seqs.is_empty()
        });
    }

    /// Returns the authors of the delayed blocks, and the last cause; `None` if there are none.
    pub(super) fn delay(&self) -> Option<(BTreeSet<NodeId>, &Absence)> {
        let cause = self.delay_cause.as_ref().filter(|_| !self.delayed.is_empty())?;
        Some((self.delayed.iter().map(|(log, _)| log.node).collect(), cause))
    }

    pub(super) fn read(
        &mut self,
        queries: &Queries,
        Backlog { inventory, mut logs }: Backlog,
        taken: &Position,
        selection: &Selection,
        batch: &mut Batch,
    ) -> Result<(), FeedError> {
        let permitted = &selection.permitted;
        // A body of samples names its series by number, so a holder cannot filter it.
        let want = if inventory.class == Class::Metrics { Want::All } else { Want::Matching(permitted) };
        let supervisor = queries.supervise();
        let mut reading = Reading::new(&queries.reader, inventory.class, want, ColdReads::Always, &supervisor);
        self.definitions.revalidate(queries, reading.hidden());
        logs.sort_by_cached_key(|(it, seqs)| sealed(&*queries.store, BlockRef { log: it.number, seq: seqs[0].start }));
        let begun = Instant::now();
        let delayed_before = self.delayed.count();
        let control = queries.members.snapshot();
        let mut read = Read { taken, selection, batch, control: &control, deadline: begun + READ_TIME };
        for (extent, seqs) in &logs {
            let mut bodies = Bodies { reading: &mut reading, permitted, log: extent.log };
            self.read_log(&mut read, &mut bodies, extent, seqs, &queries.members.name(&extent.log.node))?;
            if read.batch.is_full() || Instant::now() >= read.deadline {
                break;
            }
        }
        if Instant::now() >= read.deadline && self.delayed.count() > delayed_before {
            // The pause counts from the end of the attempts. Else they could start over before newer events are reached.
            self.delayed_at = Some(Instant::now());
            self.time_lost += begun.elapsed();
        }
        batch.claim.leave_out(taken);
        Ok(())
    }

    fn read_log(
        &mut self,
        read: &mut Read<'_>,
        bodies: &mut Bodies<'_, '_>,
        extent: &LogExtent,
        remaining: &Ranges,
        author: &str,
    ) -> Result<(), FeedError> {
        let log = bodies.log;
        let is_samples = bodies.permitted.class() == Class::Metrics;
        let mut follows_delay = false;
        for (seq, until) in remaining.iter().flat_map(|seqs| seqs.clone().map(|seq| (seq, seqs.end))) {
            if self.delayed.contains(&log, seq) {
                continue;
            }
            let examined = match bodies.get(seq, until)? {
                // It waits with its neighbours, or the position would get a hole for each of them.
                Body::None if follows_delay => Examined::Delayed(None),
                Body::None => Examined::Whole,
                Body::Delayed(cause) => Examined::Delayed(Some(cause)),
                Body::Records(records) => self.read_body(read, bodies, seq, &records, author)?,
                Body::Gone(reason, records) => {
                    read.batch.add_gap(reason, author, records.filter(|_| read.selection.sees_all() && !is_samples));
                    Examined::Whole
                }
            };
            follows_delay = matches!(examined, Examined::Delayed(_));
            match examined {
                Examined::Whole => read.batch.claim.examine_block(log, seq),
                Examined::Before(id) => read.batch.claim.examine_before(&id),
                Examined::Delayed(cause) => {
                    self.delay_cause = cause.or(self.delay_cause.take());
                    let block = seq..seq + 1;
                    self.delayed.add(log, &[block]);
                    // The other blocks of its object would fail alike, and each attempt is slow.
                    let mut objects = read.control.cold_objects_of(&log, bodies.permitted.class());
                    if let Some(object) = objects.find(|object| (object.from..object.until).contains(&seq)) {
                        self.delayed.add(log, &ranges::clip(&extent.absent, seq..object.until.min(until)));
                    }
                    self.delayed_at.get_or_insert_with(Instant::now);
                }
            }
            // What a slow holder has sent is used up first.
            let is_time_up = Instant::now() >= read.deadline && !bodies.reading.has_fetched((log, seq + 1));
            if read.batch.is_full() || is_time_up {
                break;
            }
        }
        Ok(())
    }

    fn read_body(
        &mut self,
        read: &mut Read<'_>,
        bodies: &mut Bodies<'_, '_>,
        seq: u64,
        records: &Records,
        author: &str,
    ) -> Result<Examined, FeedError> {
        let (log, class) = (bodies.log, bodies.permitted.class());
        let mut left_over = None;
        let mut offer = |offset: u32, record: &Record<'_>| {
            let id = EventId { log, seq, class, offset };
            if left_over.is_none() && !read.offer(id, record) {
                left_over = Some(id);
            }
        };
        if class == Class::Metrics {
            // Its samples were delivered when they were raw.
            if vigil_metrics::format::is_downsampled(records) {
                return Ok(Examined::Whole);
            }
            let numbering = match self.definitions.of_body(bodies, seq, records)? {
                Ok(numbering) => numbering,
                Err(cause) => return Ok(Examined::Delayed(Some(cause))),
            };
            let malformed = numbering.series.each_row(records, &TimeRange::ALL, &mut offer);
            if let Some(reason) = numbering.gap.or((malformed > 0).then_some(GapCause::Malformed)) {
                read.batch.add_gap(reason, author, None);
            }
        } else {
            let unerased = (0..).zip(records.iter()).filter_map(|(offset, record)| Some((offset, record?)));
            unerased.for_each(|(offset, record)| offer(offset, &record));
        }
        Ok(left_over.map_or(Examined::Whole, Examined::Before))
    }
}

impl Read<'_> {
    /// Adds an event to the batch if it is wanted. Returns `false` if there is no room for it.
    fn offer(&mut self, id: EventId, record: &Record<'_>) -> bool {
        if self.taken.contains(&id) {
            return true;
        }
        let Some(row) = self.selection.row(id, record) else { return true };
        if self.batch.is_full() {
            return false;
        }
        self.batch.claim.deliver_event(&id);
        self.batch.push(row);
        true
    }
}
