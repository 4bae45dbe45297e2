//! Brings back the events of an archive that retention has deleted by mistake.
//!
//! Their blocks cannot return: a retention mark is permanent, and their headers may be pruned. The events are therefore
//! written to this node's log as new ones, with their times and fields, and replicate like any others. A control record
//! names the originals, so that no import stores them a second time, and no member keeps them beside their copies.
//!
//! A body that another member still keeps is left to [`vigil_fate::reopening`].

pub(super) mod turns;

use std::sync::Arc;

use tokio::task::block_in_place;
use vigil_backend::{Absence, ClusterFailure, DeletedEvents, FailureKind, Imported, fail};
use vigil_crdt::control::{ExpiredRange, Op};
use vigil_crdt::limits::EXPIRE_RANGES_MAX;
use vigil_crdt::transfer::BlockFrame;
use vigil_fate::recovery::{DeletedBody, Deletions, EmptyBlocks, ImportScope, ImportView, spans, take_oversize};
use vigil_fate::{Guards, Volumes};
use vigil_model::{Class, ClassSet};
use vigil_node::Receipt;

use self::turns::Turn;
use super::service::BackupService;
use crate::base::clock;
use crate::base::limits::{BODIES_AT_ONCE, IMPORT_BLOCKS_MAX};
use crate::base::task::{blocking, spawned};
use crate::base::writing::admin::Admin;
use crate::base::writing::selection::select;
use crate::crdt::retention::hold_filter;
use crate::crdt::signed_bodies::{BlockId, ColdReads};

/// A sample names its series by a number that only its own log explains. Findings and audit events would take effect again.
const RECOVERABLE: [Class; 2] = [Class::Logs, Class::Traces];
const _: () = assert!(IMPORT_BLOCKS_MAX <= EXPIRE_RANGES_MAX, "one record names the bodies of a window");

fn events_in(bodies: &[DeletedBody]) -> u64 {
    bodies.iter().map(|body| body.events).sum()
}

/// Deleted bodies, by what the other members say about them.
#[derive(Default)]
struct Located {
    gone: Vec<DeletedBody>,
    /// Gone, and not in the archive either.
    absent: Vec<DeletedBody>,
    elsewhere: Vec<DeletedBody>,
    /// A member that may hold them cannot be asked.
    undecided: Vec<DeletedBody>,
}

pub(super) struct Recovery {
    service: BackupService,
    wish: DeletedEvents,
    empty_blocks: EmptyBlocks,
    volumes: Volumes,
    /// It is taken when the first body is to be recovered.
    turn: Option<Arc<Turn>>,
}

impl Recovery {
    pub(super) fn new(service: BackupService, wish: DeletedEvents) -> Recovery {
        Recovery { service, wish, empty_blocks: EmptyBlocks::default(), volumes: Volumes::default(), turn: None }
    }

    /// Counts the deleted events of these blocks, and stores them again if that was asked for.
    pub(super) async fn take(&mut self, frames: &[BlockFrame], done: &mut Imported) -> Result<(), ClusterFailure> {
        // Downsampling deletes samples before their age, as it should.
        if self.service.retention.rules().downsample.is_none() {
            let samples = self.deletions(frames, Class::Metrics).bodies;
            let Located { gone, absent, .. } = self.locate(samples).await?;
            done.deleted_metric_blocks += (gone.len() + absent.len()) as u64;
        }
        for class in RECOVERABLE {
            let Deletions { mut bodies, too_old, recovered, deleted_again, copies_elsewhere } =
                self.deletions(frames, class);
            done.expired_events += too_old;
            done.recovered_before += recovered;
            done.deleted_again += deleted_again;
            let (copies, events): (Vec<BlockId>, Vec<u64>) = copies_elsewhere.into_iter().unzip();
            for (absence, events) in self.absences(class, copies).await?.into_iter().zip(events) {
                match absence {
                    None | Some(Absence::Erased) => done.recovered_before += events,
                    Some(Absence::Unreachable(_)) if self.is_any_member_away() => done.undecided_events += events,
                    Some(_) => done.deleted_again += events,
                }
            }
            if self.wish == DeletedEvents::Recover && !bodies.is_empty() {
                let turn = self.turn().await?;
                let earlier = bodies.extract_if(.., |body| turn.was_recovered(body));
                done.recovered_before += earlier.filter(|it| it.body.is_some()).map(|it| it.events).sum::<u64>();
            }
            let Located { mut gone, absent, elsewhere, undecided } = self.locate(bodies).await?;
            done.absent_events += events_in(&absent);
            done.events_elsewhere += events_in(&elsewhere);
            done.undecided_events += events_in(&undecided);
            if self.wish == DeletedEvents::Count {
                done.deleted_events += events_in(&gone);
            } else if !gone.is_empty() {
                done.oversize_events += events_in(&take_oversize(&mut gone, self.room(class)));
                done.recovered_events += self.store_again(gone).await?;
            }
        }
        Ok(())
    }

    fn deletions(&mut self, frames: &[BlockFrame], class: Class) -> Deletions {
        let BackupService { store, members, retention, .. } = &self.service;
        let control = members.snapshot();
        let rules = retention.rules();
        let scope = match self.wish {
            DeletedEvents::Count => ImportScope::Expired,
            DeletedEvents::Recover => ImportScope::Deleted,
        };
        block_in_place(|| {
            let guards = Guards::new(&rules, &hold_filter::in_force(control.holds(), &**store), clock::now());
            let view = ImportView { store: &**store, control: &control, rules: &rules, guards: &guards, scope };
            view.deletions(frames, class, &mut self.empty_blocks)
        })
    }

    /// Returns the bytes that a class may still grow by under its size limit.
    fn room(&mut self, class: Class) -> u64 {
        let rules = self.service.retention.rules();
        let Some(size) = rules.classes.get(&class).and_then(|rule| rule.size) else { return u64::MAX };
        let stored = block_in_place(|| self.volumes.measure(&*self.service.store, ClassSet::one(class)));
        size.saturating_sub(stored.values().sum())
    }

    fn is_any_member_away(&self) -> bool {
        let BackupService { members, rows, .. } = &self.service;
        members.snapshot().active_members().any(|member| *member != members.me() && !rows.is_reachable(member))
    }

    /// Whether all other members are edge nodes, which drop what they have delivered once.
    fn is_only_keeper(&self) -> bool {
        let control = self.service.members.snapshot();
        let is_edge = |member| control.storage_policy(member).is_some_and(|policy| policy.relies_on_copies);
        control.active_members().all(|member| (*member == self.service.members.me()) != is_edge(member))
    }

    /// Says for each body why no member sends it; `None` if one does.
    async fn absences(&self, class: Class, blocks: Vec<BlockId>) -> Result<Vec<Option<Absence>>, ClusterFailure> {
        let reader = self.service.reader.clone();
        let absences = blocking(move || {
            let bodies =
                blocks.chunks(BODIES_AT_ONCE).flat_map(|some| reader.signed_bodies(class, some, ColdReads::Never));
            bodies.map(Result::err).collect()
        });
        Ok(absences.await?)
    }

    async fn locate(&self, deleted: Vec<DeletedBody>) -> Result<Located, ClusterFailure> {
        let mut located = Located::default();
        let Some(class) = deleted.first().map(|first| first.digest.class) else { return Ok(located) };
        let is_only_keeper = self.is_only_keeper();
        let absences = self.absences(class, deleted.iter().map(|it| (it.log, it.seq)).collect()).await?;
        for (deleted, absence) in deleted.into_iter().zip(absences) {
            let is_in_archive = deleted.body.is_some();
            match absence {
                // A block whose header is pruned is unknown.
                Some(Absence::Expired | Absence::Lost | Absence::Unknown) => match is_in_archive {
                    true => located.gone.push(deleted),
                    false => located.absent.push(deleted),
                },
                Some(Absence::Unreachable(_)) => located.undecided.push(deleted),
                None if is_in_archive && is_only_keeper => located.gone.push(deleted),
                None if is_in_archive => located.elsewhere.push(deleted),
                Some(Absence::Erased) | None => {}
            }
        }
        Ok(located)
    }

    async fn turn(&mut self) -> Result<Arc<Turn>, ClusterFailure> {
        if let Some(turn) = &self.turn {
            return Ok(turn.clone());
        }
        let turn = Arc::new(Turn::take(&self.service).await?);
        Ok(self.turn.insert(turn).clone())
    }

    /// Returns the number of events that it has stored.
    async fn store_again(&mut self, bodies: Vec<DeletedBody>) -> Result<u64, ClusterFailure> {
        let admin = Admin { core: self.service.core.clone() };
        let turn = self.turn().await?;
        let writer = Writer { service: self.service.clone(), admin, _turn: turn };
        // A task of its own goes on when the client disconnects, so that what it has stored is also recorded.
        spawned(async move { writer.store(&bodies).await }).await?
    }
}

struct Writer {
    service: BackupService,
    admin: Admin,
    _turn: Arc<Turn>,
}

impl Writer {
    /// Records what it has stored even if it cannot finish.
    async fn store(&self, bodies: &[DeletedBody]) -> Result<u64, ClusterFailure> {
        let mut copies = Vec::new();
        let mut stored = 0;
        let mut outcome = Ok(());
        for body in bodies {
            match self.store_body(body).await {
                Ok(copy) => copies.extend(copy),
                Err(failure) => {
                    outcome = Err(failure);
                    break;
                }
            }
            stored += 1;
        }
        if let Some(((first, _), (last, _))) = copies.first().zip(copies.last()) {
            let seqs = first.placed.seq..last.placed.seq + 1;
            let copies = ExpiredRange { log: first.log, class: first.placed.class, seqs };
            let recorded = self.admin.change(Op::Recover { originals: spans(&bodies[..stored]), copies }).await;
            recorded.map_err(|failure| {
                let message = format!("{stored} blocks were recovered, but that was not recorded: {}", failure.message);
                fail(failure.kind, "not_recorded", &message, "another import goes on, but stores those a second time")
            })?;
        }
        outcome.map(|()| copies.iter().map(|(_, events)| events).sum())
    }

    /// Returns where the copy is, and the number of its events; `None` if all are erased.
    async fn store_body(&self, deleted: &DeletedBody) -> Result<Option<(Receipt, u64)>, ClusterFailure> {
        let DeletedBody { log, seq, digest, .. } = deleted;
        let records = deleted.records(&*self.service.store).map_err(|error| {
            let message = format!("block {seq} of log {log}: {error}");
            fail(FailureKind::Invalid, "bad_archive", &message, "use another archive")
        })?;
        let control = self.service.members.snapshot();
        let erased = control.erasures().offsets(log, *seq, digest.class);
        let kept = select(&records, |offset, _| !erased.contains(&offset));
        let events = kept.len() as u64;
        if events == 0 {
            return Ok(None);
        }
        let receipt = self.admin.append_patiently(digest.class, kept).await.map_err(|refusal| {
            let hint = "repeat the import; it goes on where it has stopped";
            fail(FailureKind::Unavailable, "not_written", &refusal.to_string(), hint)
        })?;
        Ok(Some((receipt, events)))
    }
}
