//! Copies receipts between full members. Each keeps a call open to each other one, which sends its own receipts as they
//! arise, and those of the authors to which the caller has no link.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use vigil_crdt::control::Profile;
use vigil_crdt::{IdempotencyRow, PlacedBlock};
use vigil_model::{Backoff, Class, Hash, LogId, NodeId, Timestamp};

use super::Retries;
use super::stored::KEY_LIFETIME;
use super::thaw::Links;
use crate::base::calls::{Call, CallError, CallRefusal, Kind};
use crate::base::cluster::members::Members;
use crate::base::limits::RECEIPT_FOLLOWERS_MAX;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::base::writing::receipts::{Receipt, RecentReceipts, last_seq};
use crate::base::{clock, wait};

const CALL: Kind = "receipts/1";
const CHECK_LINKS_EVERY: Duration = Duration::from_secs(1);
/// For a node that has no links to check.
const EXPIRE_EVERY: Duration = Duration::from_secs(3_600);
/// The pauses between calls to a member that fails, or runs an earlier release.
const BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(60));

#[derive(Serialize, Deserialize)]
struct Request {
    /// The caller, and the other authors that it follows directly.
    except: Vec<NodeId>,
    /// For each log, the block up to which the caller has the receipts.
    known: BTreeMap<LogId, u64>,
}

/// A reply is a list of these.
#[derive(Serialize, Deserialize)]
struct SentReceipt {
    key: Hash,
    body: Hash,
    at: Timestamp,
    records: u64,
    complete: bool,
    log: LogId,
    runs: Vec<SentRun>,
}

/// The fields of a [`PlacedBlock`].
#[derive(Serialize, Deserialize)]
pub(super) struct SentRun(u64, Hash, Class, u32, u32);

impl SentRun {
    pub(super) fn of(run: &PlacedBlock) -> SentRun {
        SentRun(run.seq, run.hash, run.class, run.first, run.count)
    }

    pub(super) fn into_run(self) -> PlacedBlock {
        let SentRun(seq, hash, class, first, count) = self;
        PlacedBlock { seq, hash, class, first, count }
    }
}

impl SentReceipt {
    fn of((key, row): Receipt) -> SentReceipt {
        let IdempotencyRow { body, at, records, complete, blocks, log } = row;
        SentReceipt { key, body, at, records, complete, log, runs: blocks.iter().map(SentRun::of).collect() }
    }

    fn into_receipt(self) -> Receipt {
        let SentReceipt { key, body, at, records, complete, log, runs } = self;
        let blocks = runs.into_iter().map(SentRun::into_run).collect();
        (key, IdempotencyRow { body, at, records, complete, blocks, log })
    }
}

pub(super) fn serve(foundation: &Foundation) {
    let (shared, members) = (foundation.shared.clone(), foundation.members.clone());
    let followers = Arc::new(Semaphore::new(RECEIPT_FOLLOWERS_MAX));
    foundation.calls.register(CALL, move |call| {
        let (shared, members, place) = (shared.clone(), members.clone(), followers.clone().try_acquire_owned());
        async move {
            let _place = place.map_err(|_| CallRefusal::Busy)?;
            send_receipts(call, &shared.receipts, &members).await
        }
    });
}

async fn send_receipts(call: Call, recent: &RecentReceipts, members: &Members) -> Result<(), CallRefusal> {
    let Request { except, mut known } =
        postcard::from_bytes(&call.request).map_err(|error| CallRefusal::Failed(error.to_string()))?;
    let mut added = recent.added.changes();
    let mut position = 0;
    while members.snapshot().is_full(&call.caller) {
        let receipts = recent.read(&mut position, |row| {
            !except.contains(&row.log.node) && known.get(&row.log).is_none_or(|seq| last_seq(row) > *seq)
        });
        // All later ones are news, even if a failed write has made their author use a seq again.
        known.clear();
        if !receipts.is_empty() {
            let reply: Vec<SentReceipt> = receipts.into_iter().map(SentReceipt::of).collect();
            call.replies.send(postcard::to_vec(&reply).expect("a vector takes everything")).await?;
        }
        // The sender lives as long as `recent`.
        let _ = added.changed().await;
    }
    Ok(())
}

pub(super) fn start(retries: Retries, tasks: &Tasks) {
    let plan = Plan::new("retries").wake_on(tasks.control_changes());
    tasks.worker(plan, Following { retries, followed: Vec::new(), calls: JoinSet::new() });
}

/// Renews all calls when the links change, because each names the authors of the others.
struct Following {
    retries: Retries,
    followed: Vec<NodeId>,
    calls: JoinSet<()>,
}

impl Worker for Following {
    async fn round(&mut self) -> Outcome {
        self.retries.shared.receipts.expire(clock::now().minus(KEY_LIFETIME));
        let follows = self.retries.follows_others();
        let linked = if follows { self.retries.calls.connected_full_members() } else { Vec::new() };
        let links = match linked.is_empty() {
            true if follows => Links::None,
            true => Links::NotNeeded,
            false if linked == self.followed => Links::Unchanged,
            false => Links::Changed,
        };
        self.retries.thaw.beat(Instant::now(), links);
        if linked != self.followed {
            self.calls = JoinSet::new();
            for member in &linked {
                let others = linked.iter().copied().filter(|other| other != member);
                let except = others.chain([self.retries.log.node]).collect();
                self.calls.spawn(self.retries.clone().keep_following(*member, except));
            }
            self.followed = linked;
        }
        Ok(if follows { Next::Poll(CHECK_LINKS_EVERY) } else { Next::OnChangeOrAfter(EXPIRE_EVERY) })
    }
}

impl Retries {
    /// An edge node gets none of the others' events, and has no room for their receipts.
    fn follows_others(&self) -> bool {
        let control = self.members.snapshot();
        let me = &self.log.node;
        let is_edge = control.member(me).is_some_and(|member| member.profile == Profile::Edge);
        !is_edge && control.is_full(me) && control.full_members().any(|member| member != me)
    }

    async fn keep_following(self, member: NodeId, except: Vec<NodeId>) {
        let mut backoff = BACKOFF;
        loop {
            let request = Request { except: except.clone(), known: self.shared.receipts.last_seqs() };
            let outcome = self.follow(member, &request).await;
            tracing::debug!(%member, ?outcome, "a member has stopped sending receipts");
            if matches!(outcome, Err(CallError::Unreachable | CallError::Broken(_))) {
                backoff.reset();
            }
            wait::before_retry(backoff.fail()).await;
        }
    }

    async fn follow(&self, member: NodeId, request: &Request) -> Result<(), CallError> {
        let failed = |error: &dyn std::fmt::Display| CallError::Failed(error.to_string());
        let request = postcard::to_vec(request).expect("a vector takes everything");
        let mut replies = self.calls.call(member, CALL, &request).await?;
        while let Some(reply) = replies.next().await? {
            let sent: Vec<SentReceipt> = postcard::from_bytes(&reply).map_err(|error| failed(&error))?;
            let received = sent.into_iter().map(SentReceipt::into_receipt).collect();
            let receipts = self.receipts.clone();
            let stored = blocking(move || receipts.take_in(member, received)).await;
            stored.map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        }
        Ok(())
    }
}
