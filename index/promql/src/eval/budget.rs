//! Bounds the memory of a query, and notices when it is cancelled.

use std::cell::Cell;

use super::Result;
use crate::{EvalErrorKind, Value};

/// The size of one sample, the unit of the limit on memory.
pub(super) const SAMPLE_BYTES: usize = size_of::<Option<Value>>();
/// Samples that are processed between two checks for cancellation, which takes about a millisecond.
const WORK_PER_CHECK: usize = 1 << 16;

pub(super) struct Budget<'a> {
    samples_max: usize,
    held_bytes: Cell<usize>,
    /// Samples processed since the last check for cancellation.
    work: Cell<usize>,
    is_cancelled: &'a dyn Fn() -> bool,
    report_memory: &'a dyn Fn(usize),
}

impl<'a> Budget<'a> {
    pub(super) fn new(
        samples_max: usize,
        is_cancelled: &'a dyn Fn() -> bool,
        report_memory: &'a dyn Fn(usize),
    ) -> Budget<'a> {
        Budget { samples_max, held_bytes: Cell::new(0), work: Cell::new(0), is_cancelled, report_memory }
    }

    pub(super) fn check_cancelled(&self) -> Result<()> {
        self.work.set(0);
        (self.report_memory)(self.held_bytes.get());
        if (self.is_cancelled)() { Err(EvalErrorKind::Cancelled.into()) } else { Ok(()) }
    }

    /// Counts work on this many samples, and fails if the query turns out to be cancelled.
    #[inline]
    pub(super) fn spend(&self, samples: usize) -> Result<()> {
        let work = self.work.get().saturating_add(samples);
        self.work.set(work);
        if work < WORK_PER_CHECK { Ok(()) } else { self.check_cancelled() }
    }

    pub(super) fn empty_reservation(&self) -> Reservation<'_> {
        Reservation { budget: self, bytes: 0 }
    }

    /// Reserves room for `count` values of type `T`.
    pub(super) fn reserve<T>(&self, count: usize) -> Result<Reservation<'_>> {
        let mut reservation = self.empty_reservation();
        reservation.grow(count.saturating_mul(size_of::<T>()))?;
        Ok(reservation)
    }
}

/// Memory that counts against the limit until this is dropped.
pub(super) struct Reservation<'a> {
    budget: &'a Budget<'a>,
    bytes: usize,
}

impl Reservation<'_> {
    /// Reserves more bytes. Filling them also counts as work.
    pub(super) fn grow(&mut self, bytes: usize) -> Result<()> {
        let held_bytes = self.budget.held_bytes.get().checked_add(bytes);
        let Some(held_bytes) = held_bytes.filter(|bytes| bytes / SAMPLE_BYTES <= self.budget.samples_max) else {
            return Err(EvalErrorKind::TooManySamples { limit: self.budget.samples_max }.into());
        };
        self.budget.held_bytes.set(held_bytes);
        self.bytes += bytes;
        self.budget.spend(bytes / SAMPLE_BYTES)
    }

    /// Takes over the bytes of another reservation.
    pub(super) fn absorb(&mut self, mut other: Reservation<'_>) {
        self.bytes += std::mem::take(&mut other.bytes);
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.budget.held_bytes.set(self.budget.held_bytes.get() - self.bytes);
    }
}
