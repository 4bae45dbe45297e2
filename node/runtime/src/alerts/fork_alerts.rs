//! Built-in alerts of the node: one finding for each forked log.

use std::collections::BTreeSet;

use vigil_crdt::control::Control;
use vigil_crdt::replica::ForkProof;
use vigil_model::{Class, LogId, Record, RecordBuilder, Records, Timestamp, Value};
use vigil_node::{Submission, SubmissionId};

/// The `event.action` of a fork finding.
const FORKED: &str = "log.forked";

/// Forked logs that this node has reported, or that were known at startup.
#[derive(Default)]
pub(crate) struct ForkAlerts {
    reported: BTreeSet<LogId>,
}

impl ForkAlerts {
    /// Forks known at startup were reported by the previous process.
    pub(crate) fn new(control: &Control) -> ForkAlerts {
        ForkAlerts { reported: control.forks().map(ForkProof::log).collect() }
    }

    /// Returns a finding for each new fork.
    pub(crate) fn of(&mut self, control: &Control, now: Timestamp) -> Vec<(Submission, Records)> {
        let fresh: Vec<&ForkProof> = control.forks().filter(|fork| self.reported.insert(fork.log())).collect();
        fresh.into_iter().map(|fork| finding(fork, now)).collect()
    }
}

/// Returns the log that a fork finding from any node refers to; `None` for other records.
pub(crate) fn forked(record: &Record<'_>) -> Option<LogId> {
    let text = |name| record.get(name).and_then(|value| value.as_str());
    if text("event.action") != Some(FORKED) {
        return None;
    }
    LogId::parse(text("fork.log")?)
}

fn finding(fork: &ForkProof, now: Timestamp) -> (Submission, Records) {
    let [lower, upper] = fork.headers().map(|header| header.hash.to_hex());
    let message = format!(
        "log {} is forked at seq {}: its key signed two blocks for one place; it is frozen before them",
        fork.log(),
        fork.seq()
    );
    let mut builder = RecordBuilder::new();
    builder.push("event.kind", Value::Str("alert"));
    builder.push("event.action", Value::Str(FORKED));
    builder.push("level", Value::Str("critical"));
    builder.push("message", Value::Str(&message));
    builder.push("fork.log", Value::Str(&fork.log().to_string()));
    builder.push("fork.seq", Value::Int(i64::try_from(fork.seq()).unwrap_or(i64::MAX)));
    builder.push("fork.hash.lower", Value::Str(&lower));
    builder.push("fork.hash.upper", Value::Str(&upper));
    let mut records = Records::new();
    records.push(&mut builder, now, false).expect("a few short fields are within every limit");
    let submission = Submission {
        id: SubmissionId(0),
        class: Class::Findings,
        records: records.len() as u32,
        bytes: records.bytes().len() as u32,
        seal_now: true,
        idempotent: None,
    };
    (submission, records)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vigil_crdt::control::{ControlRecord, Op, RecordPosition};
    use vigil_crdt::testing::{Author, records};

    #[test]
    fn each_fork_is_reported_once() {
        let mut one = Author::new(1, 1);
        let mut other = Author::new(1, 1);
        let lower = one.seal(Class::Logs, &records(0..1));
        let upper = other.seal(Class::Logs, &records(1..2));
        let mut control = Control::new(Control::cluster_of(&one.log().node));
        control.introduce(&one.log().node);
        let mut alerts = ForkAlerts::new(&control);
        assert!(alerts.of(&control, Timestamp(0)).is_empty());
        let op = Op::Fork { lower: Box::new(lower.header), upper: Box::new(upper.header) };
        let record = ControlRecord { seen: Vec::new(), at: Timestamp(0), op };
        control.insert(RecordPosition { log: one.log(), seq: 5, offset: 0 }, record);
        let reported = alerts.of(&control, Timestamp(0));
        assert_eq!(reported.len(), 1);
        assert_eq!(reported[0].0.class, Class::Findings);
        assert_eq!(forked(&reported[0].1.get(0).expect("one")), Some(one.log()));
        assert!(alerts.of(&control, Timestamp(0)).is_empty());
        assert!(ForkAlerts::new(&control).of(&control, Timestamp(0)).is_empty(), "a restart says nothing again");
    }
}
