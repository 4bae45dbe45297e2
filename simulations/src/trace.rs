//! The trace of a run: short lines that are hashed as a whole, of which the last ones are kept.

use std::collections::VecDeque;
use std::fmt::{self, Write};

/// Number of lines kept for a failure report.
const KEPT: usize = 30;

/// How trace lines are handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tracing {
    /// No line is formatted, which saves much of the run time.
    Off,
    /// Lines are hashed, and the last ones are kept.
    Recorded,
    /// Lines are also printed.
    Printed,
}

/// The trace of one seed.
#[derive(Debug)]
pub(crate) struct Trace {
    hash: u64,
    lines: u64,
    last: VecDeque<String>,
    tracing: Tracing,
}

impl Trace {
    pub(crate) fn new(tracing: Tracing) -> Trace {
        Trace { hash: 0xcbf2_9ce4_8422_2325, lines: 0, last: VecDeque::with_capacity(KEPT), tracing }
    }

    pub(crate) fn line(&mut self, at_ns: u64, text: fmt::Arguments<'_>) {
        self.untimed_line(format_args!("{:>10.3} ms  {text}", at_ns as f64 / 1e6));
    }

    pub(crate) fn is_on(&self) -> bool {
        self.tracing != Tracing::Off
    }

    pub(crate) fn untimed_line(&mut self, text: fmt::Arguments<'_>) {
        if !self.is_on() {
            return;
        }
        let mut line = if self.last.len() == KEPT { self.last.pop_front() } else { None }.unwrap_or_default();
        line.clear();
        line.write_fmt(text).expect("text is written to memory");
        for byte in line.bytes().chain(*b"\n") {
            self.hash = (self.hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
        if self.tracing == Tracing::Printed {
            crate::print_line(&line);
        }
        self.lines += 1;
        self.last.push_back(line);
    }

    /// Returns the hash of all lines, which is equal for identical traces.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    pub(crate) fn lines(&self) -> u64 {
        self.lines
    }

    pub(crate) fn last(&self) -> Vec<String> {
        self.last.iter().cloned().collect()
    }
}
