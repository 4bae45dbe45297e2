//! Downsamples the whole numberings of one log that began within a period.

use std::time::Duration;

use vigil_backend::Absence;
use vigil_crdt::LogHead;
use vigil_crdt::control::Erasures;
use vigil_fate::BodyInfo;
use vigil_metrics::format::is_downsampled;
use vigil_metrics::index::Downsampler;
use vigil_metrics::rows::numbering_of_body;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, Records, Timestamp};

use super::ledger::{Blocks, Ledger, Replacement};
use super::{DownsampleError, Downsampling};
use crate::base::clock;
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::{Body, Reading, Want};

/// The bodies of one [`Reading`], which must be short, and has a budget for cold storage.
const READING_BODIES: usize = 256;

pub(super) struct Job<'a> {
    context: &'a Downsampling,
    head: &'a LogHead,
    /// The blocks that may have raw samples.
    open: Ranges,
    period_end: Timestamp,
    /// Those that were known at the start.
    erasures: Erasures,
    downsampler: Downsampler,
    numbering: Option<u64>,
    /// When the last body that was added was sealed.
    arrival: Timestamp,
    /// The blocks among the open ones that must stay.
    spared: Ranges,
    /// The last block that was lost. It may be found again, and then needs the rest of its numbering.
    last_lost: Option<u64>,
    written: Ranges,
}

impl<'a> Job<'a> {
    pub(super) fn new(
        context: &'a Downsampling,
        head: &'a LogHead,
        open: Ranges,
        period_end: Timestamp,
        interval: Duration,
    ) -> Job<'a> {
        Job {
            context,
            head,
            open,
            period_end,
            erasures: context.members.snapshot().erasures().clone(),
            downsampler: Downsampler::new(interval.as_millis() as i64),
            numbering: None,
            arrival: Timestamp::MIN,
            spared: Ranges::new(),
            last_lost: None,
            written: Ranges::new(),
        }
    }

    pub(super) fn run(mut self, ledger: &mut Ledger) -> Result<(), DownsampleError> {
        let outcome = self.downsample();
        let result = Blocks { log: self.context.own_log, seqs: self.written };
        let end = outcome.inspect_err(|_| ledger.discard(&result))?;
        let seqs = ranges::subtract(&ranges::clip(&self.open, 0..end), &ranges::normalise(self.spared));
        let raw = Blocks { log: self.head.log, seqs };
        tracing::info!(log = %raw.log, until = %self.arrival, blocks = ranges::count(&raw.seqs), "downsampled metrics");
        ledger.skip(raw.log, end);
        ledger.add(Replacement { erased: raw.erased_records(&self.erasures), raw, result, written_at: clock::now().0 });
        Ok(())
    }

    /// Returns the seq before which it has dealt with all blocks.
    fn downsample(&mut self) -> Result<u64, DownsampleError> {
        let end = self.read_period()?;
        self.write()?;
        // With `storage.sync: interval`, a write returns before it is durable.
        self.context.store.sync()?;
        Ok(end)
    }

    fn read_period(&mut self) -> Result<u64, DownsampleError> {
        let Job { context, head, .. } = *self;
        let seqs = self.open.clone().into_iter().flatten();
        let mut bodies = seqs.filter_map(|seq| BodyInfo::read(&*context.store, head, Class::Metrics, seq)).peekable();
        while bodies.peek().is_some() {
            let group: Vec<BodyInfo> = bodies.by_ref().take(READING_BODIES).collect();
            let supervisor = context.reader.supervise();
            let mut reading = Reading::new(&context.reader, Class::Metrics, Want::All, ColdReads::Always, &supervisor);
            for (position, body) in group.iter().enumerate() {
                let records = self.read(&mut reading, body.seq, &group[position + 1..])?;
                let Some(records) = records.filter(|records| !is_downsampled(records)) else {
                    self.spared.push(body.seq..body.seq + 1);
                    continue;
                };
                if self.ends_before(body, &records) {
                    return Ok(body.seq);
                }
                self.add(body, &records)?;
            }
        }
        Ok(head.seq + 1)
    }

    /// Returns `None` if no member has the body any more.
    fn read(
        &mut self,
        reading: &mut Reading<'_>,
        seq: u64,
        following: &[BodyInfo],
    ) -> Result<Option<Records>, DownsampleError> {
        if self.context.series.follower.shared.is_stopping() {
            return Err(DownsampleError::Stopping);
        }
        let log = self.head.log;
        match reading.body((log, seq), following.iter().map(|body| (log, body.seq)))? {
            // A hold may keep records that an erasure names. They must not get a copy that it does not name.
            Body::Records(records) | Body::Signed(_, records) => {
                Ok(Some(records.erase(self.erasures.offsets(&log, seq, Class::Metrics))))
            }
            Body::Absent(Absence::Lost) => {
                self.last_lost = Some(seq);
                self.spared.extend(self.numbering.map(|start| start..seq));
                Ok(None)
            }
            Body::None | Body::Absent(Absence::Expired | Absence::Erased) => Ok(None),
            Body::Absent(why) => Err(DownsampleError::Absent { log, seq, why }),
        }
    }

    fn ends_before(&self, body: &BodyInfo, records: &Records) -> bool {
        let begins_numbering = numbering_of_body(records).is_some_and(|numbering| Some(numbering) != self.numbering);
        begins_numbering && (body.sealed >= self.period_end || self.downsampler.has_too_many_labels())
    }

    fn add(&mut self, body: &BodyInfo, records: &Records) -> Result<(), DownsampleError> {
        let Some(numbering) = numbering_of_body(records) else {
            // All of it is erased. After the period, it may be the start of a numbering that stays.
            self.spared.extend((body.sealed >= self.period_end).then(|| body.seq..body.seq + 1));
            return Ok(());
        };
        if self.last_lost >= Some(numbering) {
            self.spared.push(numbering..body.seq + 1);
        }
        self.numbering = Some(numbering);
        self.arrival = body.sealed;
        let malformed = |why| DownsampleError::Malformed { log: self.head.log, seq: body.seq, why };
        self.downsampler.add(records).map_err(malformed)?;
        if self.downsampler.is_full() { self.write() } else { Ok(()) }
    }

    fn write(&mut self) -> Result<(), DownsampleError> {
        let Some(series) = self.downsampler.take() else { return Ok(()) };
        let writing = self.context.series.writer.write_downsampled(&series, self.arrival.millis());
        let (seqs, outcome) = self.context.runtime.block_on(writing);
        self.written = ranges::union(&self.written, &[seqs]);
        Ok(outcome?)
    }
}
