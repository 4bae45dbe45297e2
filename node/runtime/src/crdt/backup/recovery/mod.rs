//! Brings back the events of an archive that retention has deleted by mistake.
//!
//! Their blocks cannot return: a retention mark is permanent, and their headers may be pruned. The events are therefore
//! written to this node's log as new ones, with their times and fields, and replicate like any others.
//! [Notes](notes) of the blocks that they came from keep any later import from storing them a second time.
//!
//! A body that only this node's own rule has deleted, and that another member still holds, is fetched again instead.

pub(super) mod notes;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedMutexGuard, oneshot};
use vigil_backend::{Absence, ClusterFailure, DeletedEvents, FailureKind, Imported, fail};
use vigil_crdt::body;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_fate::may_list_body;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyDigest, Class, LogId, Records, SignedHeader, Timestamp};
use vigil_node::{BodyRanges, Node};

use self::notes::Recovered;
use super::service::BackupService;
use crate::base::clock;
use crate::base::limits::BODIES_AT_ONCE;
use crate::base::task::{blocking, spawned};
use crate::base::wait::Attempts;
use crate::base::writing::admin::Admin;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::writing::selection::select;
use crate::crdt::signed_bodies::{BlockId, ColdReads};

/// A sample names its series by a number that only its own log explains. Findings and audit events would take effect again.
const RECOVERABLE: [Class; 2] = [Class::Logs, Class::Traces];
/// How long the state machine may take to want bodies back. It first finishes deleting and indexing.
const REOPEN_TIME_LIMIT: Duration = Duration::from_secs(30);
const REOPEN_EVERY: Duration = Duration::from_millis(100);

/// A body of the archive that retention has deleted here.
struct Deleted {
    block: BlockId,
    digest: BodyDigest,
    body: WireBody,
    /// Its events without the erased ones.
    events: u64,
}

fn events_in<'d>(bodies: impl IntoIterator<Item = &'d Deleted>) -> u64 {
    bodies.into_iter().map(|body| body.events).sum()
}

/// Deleted bodies, by what the other members say about them.
#[derive(Default)]
struct Located {
    gone: Vec<Deleted>,
    elsewhere: Vec<Deleted>,
    /// A member that may hold them cannot be asked.
    undecided: Vec<Deleted>,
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
            done.deleted_metric_blocks += self.locate(samples).await?.gone.len() as u64;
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
            let Located { gone, elsewhere, undecided } = self.locate(deleted).await?;
            done.undecided_events += events_in(&undecided);
            match self.wish {
                DeletedEvents::Count => done.deleted_events += events_in(&gone),
                DeletedEvents::Recover => done.recovered_events += self.store_again(class, gone).await?,
            }
            for of_log in elsewhere.chunk_by(|a, b| a.block.0 == b.block.0) {
                self.take_back(class, of_log, done).await;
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

    async fn locate(&self, deleted: Vec<Deleted>) -> Result<Located, ClusterFailure> {
        let mut located = Located::default();
        let Some(class) = deleted.first().map(|first| first.digest.class) else { return Ok(located) };
        let blocks: Vec<BlockId> = deleted.iter().map(|it| it.block).collect();
        let reader = self.service.reader.clone();
        let absences = blocking(move || {
            let bodies =
                blocks.chunks(BODIES_AT_ONCE).flat_map(|some| reader.signed_bodies(class, some, ColdReads::Never));
            Vec::from_iter(bodies.map(Result::err))
        });
        for (body, absence) in deleted.into_iter().zip(absences.await?) {
            match absence {
                // A block whose header is pruned is unknown.
                Some(Absence::Expired | Absence::Lost | Absence::Unknown) => located.gone.push(body),
                Some(Absence::Unreachable(_)) => located.undecided.push(body),
                None => located.elsewhere.push(body),
                Some(Absence::Erased) => {}
            }
        }
        Ok(located)
    }

    /// Makes bodies of one log missing again, so that the import brings them back. Their holder may be an edge node,
    /// which drops them in the belief that they were delivered.
    async fn take_back(&self, class: Class, bodies: &[Deleted], done: &mut Imported) {
        let log = bodies[0].block.0;
        let BackupService { store, members, core, .. } = &self.service;
        let marked = members.snapshot().expired(&log, class);
        let is_wanted = self.wants_back(log, class).await;
        let (wanted, others): (Vec<&Deleted>, Vec<&Deleted>) =
            bodies.iter().partition(|body| is_wanted && ranges::containing(&marked, body.block.1).is_none());
        done.events_elsewhere += events_in(others);
        let events = events_in(wanted.iter().copied());
        if self.wish == DeletedEvents::Count {
            done.deleted_events += events;
            return;
        }
        let Some(head) = store.log_head(&log) else { return };
        // Blocks without a body of the class go along, or each would remain as a deleted range of its own.
        let has_body = |seq: &u64| may_list_body(&**store, head.number, class, std::slice::from_ref(&(*seq..seq + 1)));
        let until_next = |seq: u64| seq..(seq + 1..=head.seq).find(has_body).unwrap_or(head.seq + 1);
        let seqs = ranges::normalise(wanted.iter().map(|body| until_next(body.block.1)).collect());
        let is_deleted = || {
            let deleted = store.log_head(&log).map(|head| head.dropped_seqs(class)).unwrap_or_default();
            wanted.iter().any(|body| ranges::containing(&deleted, body.block.1).is_some())
        };
        let attempts = Attempts::every(REOPEN_EVERY).within(REOPEN_TIME_LIMIT);
        while is_deleted() {
            // What a reopening leaves out counts as deleted by a rule.
            let early = store.log_head(&log).and_then(|head| Some(head.dropped.get(&class)?.early()));
            let seqs = ranges::union(&seqs, &early.unwrap_or_default());
            send_to_core(core, CoreMessage::Reopen(vec![BodyRanges { log, class, seqs }])).await;
            if !attempts.another().await {
                done.undecided_events += events;
                return;
            }
        }
        done.recovered_events += events;
    }

    async fn wants_back(&self, log: LogId, class: Class) -> bool {
        let (answer, answered) = oneshot::channel();
        // The request may have been cancelled.
        let inspect = move |node: &Node| _ = answer.send(node.wants_back(&log, class));
        send_to_core(&self.service.core, CoreMessage::Inspect(Box::new(inspect))).await;
        answered.await.unwrap_or(false)
    }

    async fn recovered(&mut self) -> Result<&mut Recovered, ClusterFailure> {
        if self.recovered.is_none() {
            self.recovered = Some(match self.wish {
                DeletedEvents::Count => notes::known_here(&self.service).await?,
                DeletedEvents::Recover => {
                    self.turn = Some(Arc::new(self.service.recovering.clone().lock_owned().await));
                    notes::known_anywhere(&self.service).await?
                }
            });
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
            if !seqs.is_empty() {
                self.append(Class::Audit, notes::note(of_log[0].block.0, class, &ranges::normalise(seqs))).await?;
            }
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

    async fn append(&self, class: Class, records: Records) -> Result<(), ClusterFailure> {
        let appended = Admin { core: self.service.core.clone() }.append_patiently(class, records).await;
        let hint = "repeat the import; it goes on where it has stopped";
        appended.map(drop).map_err(|refusal| fail(FailureKind::Unavailable, "not_written", &refusal.to_string(), hint))
    }
}
