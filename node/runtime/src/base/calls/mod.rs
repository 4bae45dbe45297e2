//! Calls between members: one request, and any number of replies.
//!
//! A subsystem names a [`Kind`] of call, registers its handler with [`Calls::register`], and asks other members with
//! [`Calls::call`]. What the bytes mean is up to the kind. The transport admits only members, and
//! restricted ones reach only the handlers of [`Calls::register_for_all`].

mod counters;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::RwLock;
use serde::Serialize;
use serde::de::DeserializeOwned;
use vigil_backend::Metrics;
pub(crate) use vigil_gossip_libp2p::{CallError, CallRefusal};
use vigil_gossip_libp2p::{IncomingCall, ReplyReader, ReplySender, Transport};
use vigil_model::NodeId;

use self::counters::{Counters, KindCounters};
use crate::base::cluster::members::Members;
use crate::base::subsystem::Subsystem;

/// The name of a kind of call, with the version of its format, such as `series/1`. A member that lacks it fails the
/// call with [`CallError::Unsupported`], so a format that changes gets a new name.
pub(crate) type Kind = &'static str;

/// Follows the kind of a call that a node makes for its own work. Earlier releases take it for an unknown kind.
const OWN_WORK: &str = "+own";

type Handler = Arc<dyn Fn(Call) -> BoxFuture<'static, Result<(), CallRefusal>> + Send + Sync>;

/// Makes calls, and dispatches those of other members. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Calls {
    transport: Transport,
    members: Arc<Members>,
    /// `None` once the node stops. That also frees the handlers, which may hold a clone of this.
    handlers: Arc<RwLock<Option<BTreeMap<Kind, Handler>>>>,
    counters: Arc<Counters>,
}

/// What a handler gets.
pub(crate) struct Call {
    /// The member that calls, as its key has proved.
    pub(crate) caller: NodeId,
    /// Whether it says that it calls for its own work, such as a rule, and not for a client.
    pub(crate) is_own_work: bool,
    pub(crate) request: Vec<u8>,
    pub(crate) replies: Responder,
}

/// Sends the replies of a call. It may move to another thread; the call does not end before it is dropped.
pub(crate) struct Responder {
    sender: ReplySender,
    counters: Arc<KindCounters>,
}

/// The replies to a call of this node. Dropping them cancels the handler.
pub(crate) struct Replies {
    reader: ReplyReader,
    counters: Arc<KindCounters>,
}

impl Calls {
    pub(crate) fn new(transport: Transport, members: Arc<Members>) -> Calls {
        Calls { transport, members, handlers: Arc::new(RwLock::new(Some(BTreeMap::new()))), counters: Arc::default() }
    }

    /// Sets the handler of a kind that only full members may call. Its future is dropped when the caller leaves.
    ///
    /// Register while the subsystems are constructed: calls arrive before they start.
    pub(crate) fn register<Work>(&self, kind: Kind, handler: impl Fn(Call) -> Work + Send + Sync + 'static)
    where
        Work: Future<Output = Result<(), CallRefusal>> + Send + 'static,
    {
        let members = self.members.clone();
        self.register_for_all(kind, move |call| {
            let work = members.snapshot().is_full(&call.caller).then(|| handler(call));
            async move { work.ok_or_else(|| CallRefusal::Failed("it answers this only to full members".into()))?.await }
        });
    }

    /// Like [`Calls::register`], for a handler that checks by itself what its caller may have.
    pub(crate) fn register_for_all<Work>(&self, kind: Kind, handler: impl Fn(Call) -> Work + Send + Sync + 'static)
    where
        Work: Future<Output = Result<(), CallRefusal>> + Send + 'static,
    {
        // Its metrics start at zero.
        self.counters.of(kind);
        if let Some(handlers) = self.handlers.write().as_mut() {
            handlers.insert(kind, Arc::new(move |call| Box::pin(handler(call))));
        }
    }

    /// Sends a request to a member. Nothing here has a deadline, so the caller sets its own.
    pub(crate) async fn call(&self, member: NodeId, kind: Kind, request: &[u8]) -> Result<Replies, CallError> {
        let counters = self.counters.of(kind);
        counters.made.add(1);
        let reader = self.transport.call(member, kind, request).await;
        let reader = reader.inspect_err(|_| counters.failed.add(1))?;
        counters.sent_bytes.add(request.len());
        Ok(Replies { reader, counters })
    }

    /// Like [`Calls::call`], and waits for the first reply. See [`Call::is_own_work`].
    pub(crate) async fn first_reply(
        &self,
        member: NodeId,
        kind: Kind,
        request: &[u8],
        is_own_work: bool,
    ) -> Result<(Option<Vec<u8>>, Replies), CallError> {
        let counters = self.counters.of(kind);
        counters.made.add(1);
        let attempt = |name: String| async move {
            let mut reader = self.transport.call(member, &name, request).await?;
            Ok::<_, CallError>((reader.next().await?, reader))
        };
        counters.sent_bytes.add(request.len());
        let mut answered = attempt([kind, if is_own_work { OWN_WORK } else { "" }].concat()).await;
        if is_own_work && matches!(answered, Err(CallError::Unsupported)) {
            answered = attempt(kind.to_owned()).await;
        }
        let (first, reader) = answered.inspect_err(|_| counters.failed.add(1))?;
        counters.received_bytes.add(first.as_ref().map_or(0, Vec::len));
        Ok((first, Replies { reader, counters }))
    }

    /// Makes a call that has one reply, both in postcard's encoding. A member that exceeds the time limit counts as busy.
    pub(crate) async fn exchange<T: DeserializeOwned>(
        &self,
        member: NodeId,
        kind: Kind,
        request: &(impl Serialize + Sync),
        time_limit: Duration,
    ) -> Result<T, CallError> {
        let request = postcard::to_vec(request).expect("a vector takes everything");
        let reply = async { self.call(member, kind, &request).await?.only_reply().await };
        let reply = tokio::time::timeout(time_limit, reply).await.map_err(|_| CallError::Busy)??;
        postcard::from_bytes(&reply).map_err(|error| CallError::Malformed(error.to_string()))
    }

    /// Returns the full members to which there is a link, the edge nodes last.
    pub(crate) fn connected_full_members(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let mut connected: Vec<NodeId> = control.full_members().copied().filter(|it| self.is_connected(it)).collect();
        connected.sort_by_key(|node| control.member(node).map(|member| member.profile));
        connected
    }

    /// Whether there is a link to a member. Without one, a call fails at once.
    pub(crate) fn is_connected(&self, member: &NodeId) -> bool {
        self.transport.is_linked(member)
    }

    /// Answers a member's call in a task of its own.
    pub(crate) fn dispatch(&self, incoming: IncomingCall) {
        let caller = incoming.caller();
        let is_own_work = incoming.kind().ends_with(OWN_WORK);
        let (kind, handler) = match self.handler(incoming.kind().trim_end_matches(OWN_WORK)) {
            Ok(found) => found,
            Err(refusal) => {
                tokio::spawn(incoming.answer(|_, _| std::future::ready(Err(refusal))));
                return;
            }
        };
        let counters = self.counters.of(kind);
        counters.served.add(1);
        let answering = incoming.answer(move |request, sender| {
            counters.received_bytes.add(request.len());
            handler(Call { caller, is_own_work, request, replies: Responder { sender, counters } })
        });
        tokio::spawn(async move {
            if let Err(refusal) = answering.await {
                // The message of a failure may quote the request.
                let is_cancelled = refusal == CallRefusal::Cancelled;
                tracing::debug!(%caller, kind, is_cancelled, "a call was not answered in full");
            }
        });
    }

    fn handler(&self, kind: &str) -> Result<(Kind, Handler), CallRefusal> {
        let handlers = self.handlers.read();
        let handlers = handlers.as_ref().ok_or_else(|| CallRefusal::Failed("the node is stopping".into()))?;
        let (kind, handler) = handlers.get_key_value(kind).ok_or(CallRefusal::UnknownKind)?;
        Ok((*kind, handler.clone()))
    }
}

impl Subsystem for Calls {
    fn stop(&self) {
        self.handlers.write().take();
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.counters.collect(metrics);
    }
}

impl Responder {
    /// Sends a reply of at most `CALL_REPLY_BYTES_MAX`, waiting while the caller is not reading.
    pub(crate) async fn send(&self, reply: Vec<u8>) -> Result<(), CallRefusal> {
        let bytes = reply.len();
        self.sender.send(reply).await?;
        self.counters.sent_bytes.add(bytes);
        Ok(())
    }
}

impl Replies {
    /// Returns the next reply, or `None` once the handler has succeeded. After an error or a timeout, drop `self`.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<u8>>, CallError> {
        let reply = self.reader.next().await.inspect_err(|_| self.counters.failed.add(1))?;
        self.counters.received_bytes.add(reply.as_ref().map_or(0, Vec::len));
        Ok(reply)
    }

    /// Returns the reply of a call that has exactly one. Reading to the end leaves the stream to the next call.
    pub(crate) async fn only_reply(mut self) -> Result<Vec<u8>, CallError> {
        let reply = self.next().await?.ok_or_else(|| CallError::Malformed("no reply".to_owned()))?;
        match self.next().await? {
            None => Ok(reply),
            Some(_) => Err(CallError::Malformed("more than one reply".to_owned())),
        }
    }
}
