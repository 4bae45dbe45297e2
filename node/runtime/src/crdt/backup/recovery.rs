//! Brings back the events of an archive that retention has deleted by mistake.
//!
//! Their blocks cannot return: a retention mark is permanent, and their headers may be pruned. The events are therefore
//! written to this node's log as new ones, with their times and fields, and replicate like any others. An audit event
//! lists the blocks that they came from, so that no later import on any member stores them a second time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::sync::OwnedMutexGuard;
use vigil_backend::{Absence, ClusterFailure, DeletedEvents, FailureKind, Imported, fail};
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{StoreError, body};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyDigest, Class, LogId, RecordBuilder, Records, SignedHeader, Timestamp, Value};

use super::service::BackupService;
use crate::base::class_reader::ClassReader;
use crate::base::clock;
use crate::base::limits::BODIES_AT_ONCE;
use crate::base::task::{blocking, spawned};
use crate::base::writing::admin::Admin;
use crate::base::writing::selection::select;
use crate::crdt::signed_bodies::{BlockId, ColdReads};

const ACTION: &str = "archive.recover";
/// A sample names its series by a number that only its own log explains. Findings and audit events would take effect again.
const RECOVERABLE: [Class; 2] = [Class::Logs, Class::Traces];

/// The blocks whose events were stored again.
type Recovered = BTreeMap<(LogId, Class), Ranges>;

/// A body of the archive that retention has deleted here.
struct Deleted {
    block: BlockId,
    digest: BodyDigest,
    body: WireBody,
    /// Its events without the erased ones.
    events: u64,
}

pub(super) struct Recovery {
    service: BackupService,
    wish: DeletedEvents,
    /// It is read when the first deleted body is found.
    recovered: Option<Recovered>,
    /// Keeps another import from recovering the same blocks meanwhile.
    turn: Option<Arc<OwnedMutexGuard<()>>>,
}

impl Recovery {
    pub(super) fn new(service: BackupService, wish: DeletedEvents) -> Recovery {
        Recovery { service, wish, recovered: None, turn: None }
    }

    /// Counts the deleted events of these blocks, and stores them again if that was asked for.
    pub(super) async fn take(&mut self, frames: &[BlockFrame], done: &mut Imported) -> Result<(), ClusterFailure> {
        // Downsampling deletes samples before their age, as it should.
        if self.service.retention.rules().downsample.is_none() {
            let samples = self.deleted_here(frames, Class::Metrics, &mut 0);
            done.deleted_metric_blocks += self.held_by_nobody(samples, &mut 0).await?.len() as u64;
        }
        for class in RECOVERABLE {
            let mut deleted = self.deleted_here(frames, class, &mut done.expired_events);
            if deleted.is_empty() {
                continue;
            }
            let recovered = self.recovered().await?;
            let is_recovered = |Deleted { block: (log, seq), .. }: &mut Deleted| {
                recovered.get(&(*log, class)).is_some_and(|seqs| ranges::containing(seqs, *seq).is_some())
            };
            done.recovered_before += deleted.extract_if(.., is_recovered).map(|it| it.events).sum::<u64>();
            let deleted = self.held_by_nobody(deleted, &mut done.undecided_events).await?;
            match self.wish {
                DeletedEvents::Count => done.deleted_events += deleted.iter().map(|it| it.events).sum::<u64>(),
                DeletedEvents::Recover => done.recovered_events += self.store_again(class, deleted).await?,
            }
        }
        Ok(())
    }

    /// Returns the bodies that a rule has deleted here, but that the present rule would keep. Counts the events of the
    /// other deleted ones in `expired`.
    fn deleted_here(&self, frames: &[BlockFrame], class: Class, expired: &mut u64) -> Vec<Deleted> {
        let BackupService { store, members, retention, .. } = &self.service;
        let control = members.snapshot();
        // The configured rule counts, since one that is still in its grace period will delete them again.
        let rule = retention.rules().classes.get(&class).copied().unwrap_or_default();
        let kept_from = rule.age.map_or(Timestamp::MIN, |age| clock::now().minus(age));
        let mut gone_here: BTreeMap<LogId, Ranges> = BTreeMap::new();
        let deleted_of = |log: &LogId| {
            let Some(head) = store.log_head(log) else { return Ranges::new() };
            let dropped = match (head.dropped.get(&class), self.wish) {
                (Some(dropped), DeletedEvents::Recover) => dropped.ranges(),
                // An ordinary import does not search the cluster for what was dropped to make room.
                (Some(dropped), DeletedEvents::Count) if rule.size.is_none() => dropped.by_rule(),
                _ => Ranges::new(),
            };
            let everywhere = ranges::union(&control.expired(log, class), &store.pruned(head.number).waived());
            let gone = ranges::subtract(&ranges::union(&dropped, &everywhere), &control.archived(log, class));
            // The blocks after a fork or the removal of their author do not count, whoever has them.
            let end = control.bound(log).into_iter().chain(control.fork(log).map(|fork| fork.seq())).min();
            ranges::clip(&gone, 0..end.unwrap_or(u64::MAX))
        };
        let mut deleted = Vec::new();
        for frame in frames {
            let Some(signed @ SignedHeader { header, .. }) = &frame.header else { continue };
            let body = frame.bodies.iter().find(|(of, _)| *of == class);
            let Some((digest, (_, body))) = header.body(class).zip(body) else { continue };
            if ranges::containing(gone_here.entry(frame.log).or_insert_with_key(deleted_of), frame.seq).is_none()
                || !self.is_genuine(signed)
            {
                continue;
            }
            let erased = control.erasures().offsets(&frame.log, frame.seq, class).len() as u64;
            let events = u64::from(digest.count).saturating_sub(erased);
            if digest.last.min(header.sealed.time()) < kept_from {
                *expired += events;
            } else {
                deleted.push(Deleted { block: (frame.log, frame.seq), digest: *digest, body: body.clone(), events });
            }
        }
        deleted
    }

    /// Whether a header is the one that this node has, or is signed by its author if this node has pruned it.
    fn is_genuine(&self, signed: &SignedHeader) -> bool {
        let store = &self.service.store;
        let Some(log) = store.log_number(&signed.header.log) else { return false };
        match store.header(BlockRef { log, seq: signed.header.seq }) {
            Ok(Some(stored)) => stored.hash == signed.hash,
            Ok(None) | Err(_) => signed.verify().is_ok(),
        }
    }

    /// Leaves out the bodies that another member still holds. Counts the events for which that is unknown in `undecided`.
    async fn held_by_nobody(&self, deleted: Vec<Deleted>, undecided: &mut u64) -> Result<Vec<Deleted>, ClusterFailure> {
        let Some(class) = deleted.first().map(|first| first.digest.class) else { return Ok(deleted) };
        let blocks: Vec<BlockId> = deleted.iter().map(|it| it.block).collect();
        let reader = self.service.reader.clone();
        let absences = blocking(move || {
            let bodies =
                blocks.chunks(BODIES_AT_ONCE).flat_map(|some| reader.signed_bodies(class, some, ColdReads::Never));
            Vec::from_iter(bodies.map(Result::err))
        });
        let mut gone = Vec::new();
        for (body, absence) in deleted.into_iter().zip(absences.await?) {
            match absence {
                // A block whose header is pruned is unknown.
                Some(Absence::Expired | Absence::Lost | Absence::Unknown) => gone.push(body),
                Some(Absence::Unreachable(_)) => *undecided += body.events,
                Some(Absence::Erased) | None => {}
            }
        }
        Ok(gone)
    }

    async fn recovered(&mut self) -> Result<&mut Recovered, ClusterFailure> {
        if self.recovered.is_none() {
            if self.wish == DeletedEvents::Recover {
                self.turn = Some(Arc::new(self.service.recovering.clone().lock_owned().await));
            }
            let service = self.service.clone();
            let read = blocking(move || read_recovered(&service)).await?;
            let hint = "the log is damaged: vigil audit verify";
            self.recovered =
                Some(read.map_err(|error| fail(FailureKind::Internal, "damaged", &error.to_string(), hint))?);
        }
        Ok(self.recovered.get_or_insert_default())
    }

    /// Returns the number of events that it has stored.
    async fn store_again(&mut self, class: Class, deleted: Vec<Deleted>) -> Result<u64, ClusterFailure> {
        let recovered = self.recovered().await?;
        for (log, seq) in deleted.iter().map(|it| it.block) {
            let known = recovered.entry((log, class)).or_default();
            *known = ranges::union(known, std::slice::from_ref(&(seq..seq + 1)));
        }
        let writer = Writer { service: self.service.clone(), _turn: self.turn.clone() };
        // A task of its own goes on when the client disconnects, so that what it has stored is also noted.
        spawned(async move { writer.store(class, &deleted).await }).await?
    }
}

struct Writer {
    service: BackupService,
    _turn: Option<Arc<OwnedMutexGuard<()>>>,
}

impl Writer {
    /// Notes what it has stored even if it cannot finish.
    async fn store(&self, class: Class, deleted: &[Deleted]) -> Result<u64, ClusterFailure> {
        let mut stored = 0;
        for of_log in deleted.chunk_by(|a, b| a.block.0 == b.block.0) {
            let mut seqs = Ranges::new();
            let mut outcome = Ok(0);
            for body in of_log {
                outcome = self.store_body(class, body).await;
                let Ok(events) = outcome else { break };
                stored += events;
                seqs.push(body.block.1..body.block.1 + 1);
            }
            self.note(of_log[0].block.0, class, &ranges::normalise(seqs)).await?;
            outcome?;
        }
        Ok(stored)
    }

    async fn store_body(
        &self,
        class: Class,
        Deleted { block: (log, seq), digest, body, .. }: &Deleted,
    ) -> Result<u64, ClusterFailure> {
        let decoded = match body {
            WireBody::Encoded(bytes) => self.service.store.decode(class, bytes),
            WireBody::Plain { seed, records } => Ok((body::Salts::Seed(*seed), records.clone())),
        };
        let verified = decoded.and_then(|(salts, records)| body::verify(digest, &records, &salts).map(|()| records));
        let records = verified.map_err(|error| {
            fail(
                FailureKind::Invalid,
                "bad_archive",
                &format!("block {seq} of log {log}: {error}"),
                "use another archive",
            )
        })?;
        let control = self.service.members.snapshot();
        let erased = control.erasures().offsets(log, *seq, class);
        let kept = select(&records, |offset, _| !erased.contains(&offset));
        let events = kept.len() as u64;
        if events > 0 {
            self.append(class, kept).await?;
        }
        Ok(events)
    }

    async fn note(&self, log: LogId, class: Class, seqs: &[std::ops::Range<u64>]) -> Result<(), ClusterFailure> {
        if seqs.is_empty() {
            return Ok(());
        }
        let mut fields = RecordBuilder::new();
        fields.push("event.action", Value::Str(ACTION));
        fields.push("event.outcome", Value::Str("success"));
        fields.push("archive.log", Value::Str(&log.to_string()));
        fields.push("archive.class", Value::Str(class.name()));
        let text = Vec::from_iter(seqs.iter().map(|seqs| format!("{}..{}", seqs.start, seqs.end))).join(" ");
        fields.push("archive.seqs", Value::Str(&text));
        let mut records = Records::new();
        records.push(&mut fields, clock::now(), false).expect("the ranges of one window are within every limit");
        self.append(Class::Audit, records).await
    }

    async fn append(&self, class: Class, records: Records) -> Result<(), ClusterFailure> {
        let appended = Admin { core: self.service.core.clone() }.append_patiently(class, records).await;
        let hint = "repeat the import; it goes on where it has stopped";
        appended.map(drop).map_err(|refusal| fail(FailureKind::Unavailable, "not_written", &refusal.to_string(), hint))
    }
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
        recovered.entry(key).or_default().extend(text("archive.seqs").unwrap_or_default().split(' ').filter_map(range));
    })?;
    Ok(recovered.into_iter().map(|(key, seqs)| (key, ranges::normalise(seqs))).collect())
}
