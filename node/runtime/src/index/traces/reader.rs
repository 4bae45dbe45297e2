//! Provides the summaries of hours and steps, from the cache or from the spans.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use vigil_backend::Missing;
use vigil_index::limits::PROBLEMS_NAMED_MAX;
use vigil_index::{QueryError, Reservation};
use vigil_metrics::span_series::VisitSummary;
use vigil_model::Timestamp;
use vigil_traces::statistics::{
    Extent, Minute, MinuteBuilder, OVERNIGHT_STEPS, PARENT_REACH_MINUTES, RecordPlace, STEPS_PER_MINUTE, SpanValues,
    Steps, Summary, minute_of,
};

use super::bodies::{self, Bodies};
use super::cache::{Key, Shelf, SpanCache};
use super::catalog::{Catalog, MinuteBodies, Spans};
use super::periods::{Counted, Periods};
use crate::index::remote::Share;

const MINUTES_PER_HOUR: i64 = 60;
/// Minutes are read together until they have this many bodies, because one pack may hold spans of many minutes.
const BATCH_BODIES: usize = 256;
/// The memory of spans is accounted for whenever this many have been read.
const SPANS_PER_CHARGE: usize = 4_096;

pub(super) struct Reader<'a> {
    spans: &'a Spans<'a>,
    cache: &'a SpanCache,
    pub(super) catalog: Catalog,
    /// The minutes that may still be needed, whether or not the cache has room for them, each with its memory.
    loaded: BTreeMap<i64, (Arc<Minute>, Reservation)>,
    pub(super) spans_read: usize,
}

fn memory_bytes(steps: &Steps) -> usize {
    steps.values().map(Summary::memory_bytes).sum()
}

/// Widens a period by the minutes in which the parents of its spans are looked for.
fn with_reach(minutes: &Range<i64>) -> Range<i64> {
    minutes.start - PARENT_REACH_MINUTES..minutes.end + PARENT_REACH_MINUTES
}

impl Spans<'_> {
    /// Visits the periods of `steps` that may have spans, in order: whole hours where they end by `detailed_from`, and
    /// otherwise single steps. Returns why spans could not be read, and whose spans no member has listed.
    pub(super) fn summaries(
        &self,
        steps: &Range<i64>,
        detailed_from: i64,
        counted: Counted,
        visit: VisitSummary<'_>,
    ) -> Result<(Vec<String>, Vec<Missing>), QueryError> {
        if steps.is_empty() {
            return Ok(Default::default());
        }
        let first_start = if counted == Counted::AtEnd { steps.start - OVERNIGHT_STEPS } else { steps.start };
        let minutes = first_start.div_euclid(STEPS_PER_MINUTE)..(steps.end - 1).div_euclid(STEPS_PER_MINUTE) + 1;
        let mut reader = Reader::new(self, self.catalog(&with_reach(&minutes))?);
        let mut memory = self.supervisor.reserve(0);
        let mut visit = |step, summary: &Summary| memory.grow(visit(step, summary));
        let mut periods = Periods::new(steps.clone(), counted);
        let full_hour = |minute: &i64| minute - minute.rem_euclid(MINUTES_PER_HOUR);
        for minutes in reader.catalog.within(minutes).chunk_by(|a, b| full_hour(a) == full_hour(b)) {
            let first = full_hour(&minutes[0]);
            let hour = first..first + MINUTES_PER_HOUR;
            let end = hour.end * STEPS_PER_MINUTE;
            if first_start <= hour.start * STEPS_PER_MINUTE && end <= detailed_from {
                periods.add(&*reader.hour(hour)?);
                periods.join(first * STEPS_PER_MINUTE..end);
                periods.finish_before(end, &mut visit);
                continue;
            }
            for minute in minutes {
                periods.add(&*reader.steps(*minute)?);
                periods.finish_before((minute + 1) * STEPS_PER_MINUTE, &mut visit);
            }
        }
        periods.finish_before(steps.end, &mut visit);
        self.supervisor.check()?;
        tracing::debug!(minutes = reader.catalog.minutes.len(), spans_read = reader.spans_read, "summarised spans");
        Ok((reader.catalog.problems.into_iter().take(PROBLEMS_NAMED_MAX).collect(), reader.catalog.missing))
    }
}

impl<'a> Reader<'a> {
    pub(super) fn new(spans: &'a Spans<'a>, catalog: Catalog) -> Reader<'a> {
        Reader { spans, cache: &spans.queries.span_cache, catalog, loaded: BTreeMap::new(), spans_read: 0 }
    }

    /// The first step of the hour stands for all of its steps.
    fn hour(&mut self, minutes: Range<i64>) -> Result<Arc<Steps>, QueryError> {
        let key = self.catalog.key(with_reach(&minutes));
        if let Some(known) = self.cache.hours.get(&key) {
            return Ok(known);
        }
        let steps = minutes.start * STEPS_PER_MINUTE..minutes.end * STEPS_PER_MINUTE;
        let mut hour = Steps::new();
        for minute in self.catalog.within(minutes) {
            for (extent, summary) in self.steps(minute)?.iter() {
                let end = if steps.contains(&extent.end) { steps.start } else { extent.end };
                hour.entry(Extent { start: steps.start, end }).or_default().merge(summary);
            }
        }
        Ok(self.keep(&self.cache.hours, &key, memory_bytes(&hour), hour))
    }

    /// Minutes should be asked for in ascending order.
    fn steps(&mut self, minute: i64) -> Result<Arc<Steps>, QueryError> {
        self.spans.supervisor.check()?;
        let window = with_reach(&(minute..minute + 1));
        let key = self.catalog.key(window.clone());
        if let Some(known) = self.cache.steps.get(&key) {
            return Ok(known);
        }
        self.loaded = self.loaded.split_off(&window.start);
        let own = self.minute(minute)?;
        let others = self.catalog.within(window.clone()).into_iter().filter(|other| *other != minute);
        let neighbours: Vec<_> = others.map(|other| self.minute(other)).collect::<Result<_, _>>()?;
        self.cache.note_window(self.loaded.range(window).map(|(_, (_, memory))| memory.bytes()).sum());
        let steps = own.steps(&neighbours);
        Ok(self.keep(&self.cache.steps, &key, memory_bytes(&steps), steps))
    }

    fn minute(&mut self, minute: i64) -> Result<Arc<Minute>, QueryError> {
        if !self.loaded.contains_key(&minute) {
            let cached = |minute: i64| self.cache.minutes.get(&self.catalog.key(minute..minute + 1));
            let found = if let Some(known) = cached(minute) {
                vec![(minute, known)]
            } else {
                let later = self.catalog.minutes.range(minute + 1..).map(|(later, _)| *later);
                let unknown = later.take_while(|later| !self.loaded.contains_key(later) && cached(*later).is_none());
                let batch = self.batch(std::iter::once(minute).chain(unknown));
                self.load(batch)?
            };
            for (number, spans) in found {
                let memory = self.spans.supervisor.reserve(spans.memory_bytes());
                self.loaded.insert(number, (spans, memory));
            }
        }
        Ok(self.loaded[&minute].0.clone())
    }

    /// Takes at least the first of these minutes, and as many more as are worth reading with it.
    pub(super) fn batch(&self, minutes: impl Iterator<Item = i64>) -> Batch {
        let mut batch = Batch::default();
        for minute in minutes {
            let MinuteBodies { bodies, elsewhere, bodies_elsewhere, .. } = &self.catalog.minutes[&minute];
            let known = bodies.iter().filter(|(at, _)| batch.bodies.contains_key(at)).count();
            // If spans came in no order, all minutes share their bodies, which must not be read again for each.
            let is_nearly_free = known * 10 >= batch.bodies.len().max(bodies.len()) * 7;
            let is_full = (batch.bodies.len() as u64).saturating_add(batch.bodies_elsewhere) >= BATCH_BODIES as u64;
            // Every span from a member adds to the size of its answer, even if the body is read anyway.
            if is_full && (!elsewhere.is_empty() || (known < bodies.len() && !is_nearly_free)) {
                break;
            }
            batch.elsewhere.add_all(elsewhere);
            batch.bodies_elsewhere = batch.bodies_elsewhere.saturating_add(*bodies_elsewhere);
            batch.bodies.extend(bodies.iter().copied());
            batch.minutes.insert(minute, MinuteBuilder::default());
        }
        batch
    }

    /// Reads the minutes of a batch from the log, and from the members that hold the rest.
    pub(super) fn load(&mut self, batch: Batch) -> Result<Vec<(i64, Arc<Minute>)>, QueryError> {
        let Batch { mut minutes, bodies, elsewhere, .. } = batch;
        let numbers = minutes.keys().copied().collect();
        let mut memory = self.spans.supervisor.reserve(0);
        let mut count = 0_usize;
        let mut add = |place: RecordPlace, start: Timestamp, values: &SpanValues<'_>| {
            let Some(builder) = minutes.get_mut(&minute_of(start)) else { return };
            builder.add(place, start, values);
            count += 1;
            if count.is_multiple_of(SPANS_PER_CHARGE) {
                memory.set(count * MinuteBuilder::SPAN_BYTES);
            }
        };
        let mut problems = bodies::read(self.spans, &self.catalog.source, bodies, &mut add)?;
        problems.extend(self.spans.read_elsewhere(&elsewhere, numbers, &mut add)?);
        self.catalog.problems.extend(problems);
        self.spans_read += count;
        self.cache.note_read(count);
        let finish = |(number, builder): (i64, MinuteBuilder)| {
            let key = self.catalog.key(number..number + 1);
            let minute = builder.finish();
            self.keep(&self.cache.copies, &key, size_of_val(minute.copies()), minute.copies().to_vec());
            (number, self.keep(&self.cache.minutes, &key, minute.memory_bytes(), minute))
        };
        Ok(minutes.into_iter().map(finish).collect())
    }

    /// Whether some spans could not be read.
    pub(super) fn has_problems(&self) -> bool {
        !self.catalog.problems.is_empty()
    }

    /// Caches a value, unless it may lack unreadable spans: the next request must report those too.
    fn keep<T>(&self, shelf: &Shelf<T>, key: &Key, bytes: usize, value: T) -> Arc<T> {
        let value = Arc::new(value);
        if self.catalog.problems.is_empty() {
            shelf.insert(key, value.clone(), bytes);
        }
        value
    }
}

/// Minutes that are read in one pass over their bodies.
#[derive(Default)]
pub(super) struct Batch {
    minutes: BTreeMap<i64, MinuteBuilder>,
    bodies: Bodies,
    elsewhere: Share,
    bodies_elsewhere: u64,
}
