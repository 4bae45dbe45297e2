//! The holder's side of a call.

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::FairShare;
use vigil_index::{Requester, Supervisor};
use vigil_model::{Class, RequestId};

use super::ask::Assignment;
use super::{Remote, Share};
use crate::base::calls::{Call, CallRefusal, Kind};
use crate::base::limits::{REMOTE_PIECE_BYTES, REMOTE_RESULT_BYTES_MAX};
use crate::base::task::blocking;
use crate::base::wait::Attempts;

/// How long a holder waits for an erasure that the asking node knows already. It is usually on its way.
const ERASURE_TIMEOUT: Duration = Duration::from_secs(2);
const ERASURE_CHECK: Duration = Duration::from_millis(20);

/// What a member asks of this node.
pub(crate) struct Asked {
    pub(crate) class: Class,
    /// The blocks to cover, as far as this node can; see [`Remote::coverable`].
    pub(crate) share: Share,
    /// The caller may learn nothing about other blocks.
    pub(crate) is_restricted: bool,
    /// See [`super::Request::question`].
    pub(crate) question: Vec<u8>,
    /// Stops the work when the member no longer waits, and charges `query.memory`.
    pub(crate) supervisor: Supervisor,
}

impl Asked {
    /// A caller's grants were checked for [`Asked::class`], so a handler must read no other.
    pub(crate) fn require(&self, class: Class) -> Result<(), CallRefusal> {
        if self.class == class { Ok(()) } else { Err(failed("it was asked for the wrong class")) }
    }
}

/// What this node answers.
pub(crate) struct Answered {
    /// `result` accounts for every body of these blocks, and for no other.
    pub(crate) covered: Share,
    pub(crate) result: Vec<u8>,
}

/// One permit per running answer. Those for the members' own work are separate, so that no client delays a rule.
#[derive(Clone)]
pub(super) struct Permits {
    for_clients: FairShare,
    for_own_work: FairShare,
}

impl Permits {
    pub(super) fn new(concurrency: usize) -> Permits {
        Permits { for_clients: FairShare::new(concurrency), for_own_work: FairShare::new(concurrency) }
    }
}

impl Remote {
    /// Answers the calls of a kind with `work`, which may block. Data that it reads hides every erasure that the asking
    /// node knows.
    pub(crate) fn serve(
        self: &Arc<Remote>,
        kind: Kind,
        work: impl Fn(&Asked) -> Result<Answered, CallRefusal> + Send + Sync + 'static,
    ) {
        self.serve_within(self.answering.clone(), kind, work);
    }

    /// Like [`Remote::serve`], for a call that a holder makes while it answers. Its permits are separate, so that two busy
    /// holders do not wait for each other.
    pub(crate) fn serve_holders(
        self: &Arc<Remote>,
        kind: Kind,
        work: impl Fn(&Asked) -> Result<Answered, CallRefusal> + Send + Sync + 'static,
    ) {
        self.serve_within(self.answering_holders.clone(), kind, work);
    }

    fn serve_within(
        self: &Arc<Remote>,
        permits: Permits,
        kind: Kind,
        work: impl Fn(&Asked) -> Result<Answered, CallRefusal> + Send + Sync + 'static,
    ) {
        let remote = self.clone();
        let work = Arc::new(work);
        self.calls.register_for_all(kind, move |call| {
            let work = work.clone();
            let permits = if call.is_own_work { &permits.for_own_work } else { &permits.for_clients };
            remote.clone().answer(call, permits.clone(), move |asked| work(asked))
        });
    }

    async fn answer(
        self: Arc<Remote>,
        call: Call,
        permits: FairShare,
        work: impl FnOnce(&Asked) -> Result<Answered, CallRefusal> + Send + 'static,
    ) -> Result<(), CallRefusal> {
        let (assignment, question) =
            postcard::take_from_bytes(&call.request).map_err(|_| failed("a malformed request"))?;
        let Assignment { class, share, erasures } = assignment;
        tracing::debug!(member = %call.caller, %class, blocks = share.count(), "a member asks about its missing blocks");
        self.shared.startup_barrier.wait().await;
        let share = self.readable_by(&call.caller, class, &share);
        let control = self.members.snapshot();
        let is_restricted = !control.is_full(&call.caller);
        if is_restricted && (share.is_empty() || !control.active(&call.caller)) {
            return Err(failed("it knows of no grant for these events"));
        }
        self.wait_for_erasures(&erasures).await?;
        let member = Requester::Member(call.caller);
        // The transport limits how many calls can wait here.
        let permit = permits.take(member).await;
        // Otherwise a rule would share its memory, and the calls that it causes here, with the member's clients.
        let requester = if call.is_own_work && !is_restricted { Requester::Node } else { member };
        let supervisor = self.memory.supervise(requester);
        let _cancel = supervisor.stop_on_drop();
        let asked = Asked { class, share, is_restricted, question: question.to_vec(), supervisor: supervisor.clone() };
        let answered = blocking(move || {
            let _permit = permit;
            work(&asked)
        });
        let Answered { covered, result } = answered.await.map_err(failed)??;
        if result.len() > REMOTE_RESULT_BYTES_MAX {
            return Err(failed("its result is too large to send; narrow the filter or group by fewer fields"));
        }

        let _memory = supervisor.reserve(result.len());
        let mut pieces = result.chunks(REMOTE_PIECE_BYTES);
        // Most results are short, and each reply costs a packet.
        let mut first = postcard::to_vec(&covered).expect("a vector takes everything");
        first.extend_from_slice(pieces.next().unwrap_or_default());
        call.replies.send(first).await?;
        for piece in pieces {
            call.replies.send(piece.to_vec()).await?;
        }
        Ok(())
    }

    async fn wait_for_erasures(&self, erasures: &[(RequestId, u64)]) -> Result<(), CallRefusal> {
        let attempts = Attempts::every(ERASURE_CHECK).within(ERASURE_TIMEOUT);
        for (request, events) in erasures {
            if !attempts.until(|| self.has_erased(request, *events)).await {
                return Err(failed("it has not received a recent erasure yet"));
            }
        }
        Ok(())
    }

    /// Whether queries here no longer show the first `events` events of a request.
    fn has_erased(&self, request: &RequestId, events: u64) -> bool {
        let control = self.members.snapshot();
        let receipt = control.erasures().receipts(request).get(&self.members.me());
        self.erasure_mask.hides(request, events) || receipt.is_some_and(|receipt| receipt.accounted() >= events)
    }
}

/// Returns the refusal that tells the asking node of an error.
pub(crate) fn failed(why: impl ToString) -> CallRefusal {
    CallRefusal::Failed(why.to_string())
}
