//! Remembers which blocks were recovered, in audit events that retention spares.
//!
//! An import takes its own node's turn, and then asks the connected members for their notes. Of two that begin at once,
//! at least one thus finds the other at work.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::StoreError;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, RecordBuilder, Records, Timestamp, Value};

use crate::base::calls::{CallError, CallRefusal, Kind};
use crate::base::class_reader::ClassReader;
use crate::base::clock;
use crate::base::task::blocking;
use crate::crdt::backup::service::BackupService;
use crate::crdt::retention::RECOVERED_SEQS;

const ACTION: &str = "archive.recover";
/// The request is empty. The reply is an optional [`Recovered`], which is absent while the member is recovering.
const KIND: Kind = "recovered/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(60);

/// The blocks whose events were stored again.
pub(super) type Recovered = BTreeMap<(LogId, Class), Ranges>;

/// Returns the audit event for these blocks.
pub(super) fn note(log: LogId, class: Class, seqs: &[Range<u64>]) -> Records {
    let mut fields = RecordBuilder::new();
    fields.push("event.action", Value::Str(ACTION));
    fields.push("event.outcome", Value::Str("success"));
    fields.push("archive.log", Value::Str(&log.to_string()));
    fields.push("archive.class", Value::Str(class.name()));
    let text = Vec::from_iter(seqs.iter().map(|seqs| format!("{}..{}", seqs.start, seqs.end))).join(" ");
    fields.push(RECOVERED_SEQS, Value::Str(&text));
    let mut records = Records::new();
    records.push(&mut fields, clock::now(), false).expect("the ranges of one window are within every limit");
    records
}

pub(in crate::crdt::backup) fn serve(service: &BackupService) {
    let served = service.clone();
    service.calls.register(KIND, move |call| {
        let service = served.clone();
        async move {
            let is_recovering = service.recovering.try_lock().is_err();
            let recovered = match is_recovering {
                true => None,
                false => Some(known_here(&service).await.map_err(|failure| CallRefusal::Failed(failure.message))?),
            };
            call.replies.send(postcard::to_vec(&recovered).expect("a vector takes everything")).await
        }
    });
}

pub(super) async fn known_here(service: &BackupService) -> Result<Recovered, ClusterFailure> {
    let service = service.clone();
    let read = blocking(move || read_recovered(&service)).await?;
    read.map_err(|error| {
        fail(FailureKind::Internal, "damaged", &error.to_string(), "the log is damaged: vigil audit verify")
    })
}

/// Includes the notes that have not reached this node yet. Fails while another member is recovering.
pub(super) async fn known_anywhere(service: &BackupService) -> Result<Recovered, ClusterFailure> {
    if service.members.snapshot().is_restricted(&service.members.me()) {
        let message = "this node is a restricted member, and recovers no events";
        return Err(fail(FailureKind::Forbidden, "restricted_member", message, "import on a full member"));
    }
    let mut all = known_here(service).await?;
    for member in service.calls.connected_full_members() {
        let name = service.members.name(&member);
        let theirs = match service.calls.exchange::<Option<Recovered>>(member, KIND, &(), ANSWER_TIME_LIMIT).await {
            Ok(Some(theirs)) => theirs,
            // A release without this call recovers nothing.
            Err(CallError::Unsupported) => continue,
            Ok(None) => {
                let message = format!("{name} is recovering events");
                return Err(fail(
                    FailureKind::Conflict,
                    "recovering",
                    &message,
                    "repeat the import when it has finished",
                ));
            }
            Err(error) => {
                let message = format!("cannot ask which events were recovered before: {name} {error}");
                return Err(fail(FailureKind::Unavailable, "unreachable", &message, "repeat the import"));
            }
        };
        for (key, seqs) in theirs {
            let known = all.entry(key).or_default();
            *known = ranges::union(known, &seqs);
        }
    }
    Ok(all)
}

/// Reads from the audit events of all members which blocks they have recovered.
fn read_recovered(service: &BackupService) -> Result<Recovered, StoreError> {
    let mut recovered = Recovered::new();
    let control = service.members.snapshot();
    let all = 1..=service.shared.durable.load(Ordering::Acquire);
    ClassReader::replay(Class::Audit, &*service.store, all, Timestamp(0), &mut |_, id, record| {
        let text = |name| record.get(name).and_then(|value| value.as_str());
        if text("event.action") != Some(ACTION) || control.is_restricted(&id.log.node) {
            return;
        }
        let log = text("archive.log").and_then(LogId::parse);
        let Some(key) = log.zip(text("archive.class").and_then(|name| name.parse().ok())) else { return };
        let range =
            |text: &str| text.split_once("..").and_then(|(start, end)| Some(start.parse().ok()?..end.parse().ok()?));
        recovered.entry(key).or_default().extend(text(RECOVERED_SEQS).unwrap_or_default().split(' ').filter_map(range));
    })?;
    Ok(recovered.into_iter().map(|(key, seqs)| (key, ranges::normalise(seqs))).collect())
}
