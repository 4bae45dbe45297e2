//! Collects decoded records in chunks that fit one submission.

use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Class, Record, RecordBuilder, RecordError, Records, Timestamp};

use crate::limits::REJECTS_NAMED_MAX;
use crate::{Refusal, Transforms, truncate};

/// A piece of input that did not become an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reject {
    /// The line number from 1, or the element number if the body is a JSON array.
    pub line: u64,
    pub reason: String,
}

/// Counts all rejects and keeps the first [`REJECTS_NAMED_MAX`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rejects {
    named: Vec<Reject>,
    count: u64,
}

impl Rejects {
    /// Returns the total number of rejects.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the first rejects, in input order.
    pub fn named(&self) -> &[Reject] {
        &self.named
    }

    pub(crate) fn push(&mut self, line: u64, refusal: &Refusal) {
        self.count += 1;
        if self.named.len() < REJECTS_NAMED_MAX {
            self.named.push(Reject { line, reason: refusal.to_string() });
        }
    }
}

/// Records of one class and rejects, accumulated over any number of chunks.
///
/// All records of a `feed` stay here until taken. Dotted names can expand an event up to the record limit, so feed
/// about 64 KiB at a time and take the full chunks after each.
#[derive(Debug)]
pub struct Batch {
    class: Class,
    /// Set by whoever adds events.
    pub(crate) transforms: Option<Transforms>,
    full: Vec<Records>,
    bytes: Vec<u8>,
    ends: Vec<u32>,
    rejects: Rejects,
    accepted: u64,
    time_assumed: u64,
    dropped: u64,
}

impl Batch {
    /// Creates an empty batch. Every intake submits its records as this class.
    pub fn new(class: Class) -> Batch {
        Batch {
            class,
            transforms: None,
            full: Vec::new(),
            bytes: Vec::new(),
            ends: Vec::new(),
            rejects: Rejects::default(),
            accepted: 0,
            time_assumed: 0,
            dropped: 0,
        }
    }

    /// Returns the class of the records.
    pub fn class(&self) -> Class {
        self.class
    }

    /// Returns the plugins that the records must pass before they are submitted.
    pub fn transforms(&self) -> Option<Transforms> {
        self.transforms.clone()
    }

    /// Takes the finished chunks in order, each of at most [`SUBMISSION_RECORDS_MAX`] records and [`BODY_BYTES_MAX`]
    /// bytes. The open chunk stays.
    pub fn take_full(&mut self) -> Vec<Records> {
        std::mem::take(&mut self.full)
    }

    /// Takes the finished chunks and the open one. No chunk is empty.
    pub fn take_rest(&mut self) -> Vec<Records> {
        self.close();
        // Free the buffers: the input may now be idle for a long time.
        self.bytes = Vec::new();
        self.ends = Vec::new();
        self.take_full()
    }

    /// Returns the records not yet taken.
    pub fn waiting(&mut self) -> impl Iterator<Item = Record<'_>> {
        self.close();
        self.full.iter().flat_map(Records::iter).flatten()
    }

    /// Drops the waiting records for which `keeps`, called in order, returns `false`.
    pub fn retain(&mut self, mut keeps: impl FnMut(&Record<'_>) -> bool) {
        for chunk in self.take_rest() {
            for record in chunk.iter().flatten() {
                if keeps(&record) {
                    self.bytes.extend_from_slice(record.bytes());
                    self.ends.push(self.bytes.len() as u32);
                } else {
                    self.accepted -= 1;
                    self.time_assumed -= u64::from(record.time_assumed());
                    self.dropped += 1;
                }
            }
            self.close();
        }
    }

    /// Returns the rejects of the whole body so far.
    pub fn rejects(&self) -> &Rejects {
        &self.rejects
    }

    /// Returns the number of records so far, including those already taken.
    pub fn accepted(&self) -> u64 {
        self.accepted
    }

    /// Returns how many accepted events had no time and were given the arrival time.
    pub fn time_assumed(&self) -> u64 {
        self.time_assumed
    }

    /// Returns the number of events dropped by a stage.
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    pub(crate) fn drop_event(&mut self) {
        self.dropped += 1;
    }

    /// Returns the size of the records not yet taken.
    pub fn waiting_bytes(&self) -> usize {
        self.bytes.len() + self.full.iter().map(|records| records.bytes().len()).sum::<usize>()
    }

    pub(crate) fn reject(&mut self, line: u64, refusal: &Refusal) {
        self.rejects.push(line, refusal);
    }

    /// Adds an event. One that is too large for a record is truncated and marked, as is one that had already lost
    /// `left_out` bytes.
    pub(crate) fn push(
        &mut self,
        builder: &mut RecordBuilder,
        time: Timestamp,
        assumed: bool,
        left_out: u64,
    ) -> Result<(), RecordError> {
        let start = self.bytes.len();
        let length = match builder.finish(time, assumed, &mut self.bytes) {
            Ok(()) if left_out == 0 => None,
            Ok(()) => Some(self.bytes.len() - start),
            Err(RecordError::TooLarge(length)) => Some(length),
            Err(error) => return Err(error),
        };
        if let Some(length) = length {
            self.bytes.truncate(start);
            truncate::truncate(builder, length as u64 + left_out);
            builder.finish(time, assumed, &mut self.bytes)?;
            // The untruncated record may have grown the buffer to many times this size.
            self.bytes.shrink_to(2 * BODY_BYTES_MAX);
        }
        if self.bytes.len() > BODY_BYTES_MAX {
            self.carry_over(start);
        }
        self.ends.push(self.bytes.len() as u32);
        self.accepted += 1;
        self.time_assumed += u64::from(assumed);
        if self.ends.len() == SUBMISSION_RECORDS_MAX {
            self.close();
        }
        Ok(())
    }

    /// Closes the chunk before the record at `start`, which starts the next chunk.
    fn carry_over(&mut self, start: usize) {
        assert!(start > 0, "a record alone fits in a body");
        let mut next = Vec::with_capacity(BODY_BYTES_MAX);
        next.extend_from_slice(&self.bytes[start..]);
        self.bytes.truncate(start);
        self.close();
        self.bytes = next;
    }

    fn close(&mut self) {
        if self.ends.is_empty() {
            return;
        }
        let capacity = self.bytes.len();
        let bytes = std::mem::replace(&mut self.bytes, Vec::with_capacity(capacity));
        let ends = std::mem::replace(&mut self.ends, Vec::with_capacity(SUBMISSION_RECORDS_MAX));
        assert!(bytes.len() <= BODY_BYTES_MAX && ends.len() <= SUBMISSION_RECORDS_MAX, "a chunk fits a submission");
        self.full.push(Records::from_parts(bytes, ends).expect("ends rise and the last is the length"));
    }
}
