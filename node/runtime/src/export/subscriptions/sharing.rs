//! Keeps a copy of every subscription on every full member, so that its readers can use any of them.
//!
//! Members tell each other what has changed, and merge it. No member leads, and none of this is written to the log. A
//! copy may be a moment behind, which repeats events and never skips one.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use vigil_backend::subscriptions::AcknowledgeRequest;
use vigil_model::NodeId;
use vigil_subscriptions::AcknowledgeError;

use super::FeedError;
use super::service::Subscriptions;
use super::stored::{Deletions, Origins, Stored, short_id};
use crate::base::calls::{CallError, CallRefusal, Kind};
use crate::base::clock::Instant;
use crate::base::task::blocking;

const CALL: Kind = "subscriptions/1";
/// How long a client waits for a member that does not answer.
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(2);
/// How often everything is told again, for a member that has lost it, as by a restore.
const REPEAT_EVERY: Duration = Duration::from_secs(600);

#[derive(Serialize, Deserialize)]
enum Request {
    Tell(Box<News>),
    Ask {
        name: String,
    },
    /// For a batch that the called member has lent.
    Acknowledge {
        name: String,
        origins: Origins,
        request: AcknowledgeRequest,
    },
}

#[derive(Serialize, Deserialize)]
enum Reply {
    Done,
    News(Box<News>),
    Acknowledged(Result<usize, AcknowledgeError>),
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct News {
    pub(super) deletions: Deletions,
    pub(super) subscription: Option<(String, Stored)>,
}

/// What each connected member has been told.
#[derive(Default)]
pub(super) struct Told(BTreeMap<NodeId, ToldMember>);

#[derive(Clone)]
struct ToldMember {
    since: Instant,
    deletions: Deletions,
    /// The revision of each subscription.
    revisions: BTreeMap<String, u64>,
}

/// Answers the other full members.
pub(super) fn serve(subscriptions: &Subscriptions) {
    let served = subscriptions.clone();
    subscriptions.calls.register(CALL, move |call| {
        let served = served.clone();
        async move {
            let failed = |error: &dyn std::fmt::Display| CallRefusal::Failed(error.to_string());
            let text: String = postcard::from_bytes(&call.request).map_err(|error| failed(&error))?;
            let request = serde_json::from_str(&text).map_err(|error| failed(&error))?;
            let caller = call.caller;
            let reply = blocking(move || served.answer(caller, request)).await.map_err(|error| failed(&error))?;
            let reply = to_json(&reply.map_err(|error| failed(&error))?);
            call.replies.send(postcard::to_vec(&reply).expect("a vector takes everything")).await
        }
    });
}

/// Messages are JSON like the files, so that later releases can add fields.
fn to_json(message: &impl Serialize) -> String {
    serde_json::to_string(message).expect("plain fields have a JSON form")
}

impl Subscriptions {
    fn answer(&self, caller: NodeId, request: Request) -> Result<Reply, FeedError> {
        match request {
            Request::Tell(news) => self.take_in(caller, *news).map(|()| Reply::Done),
            Request::Ask { name } => {
                let subscription = self.named(&name).map(|named| (name, named.stored()));
                Ok(Reply::News(Box::new(News { deletions: self.deletions(), subscription })))
            }
            Request::Acknowledge { name, origins, request } => {
                let named = self.named(&name).filter(|named| named.origins().overlap(&origins));
                match named.map(|named| named.acknowledge(&request)) {
                    Some(Ok(events)) => Ok(Reply::Acknowledged(Ok(events))),
                    Some(Err(FeedError::Acknowledge(error))) => Ok(Reply::Acknowledged(Err(error))),
                    Some(Err(error)) => Err(error),
                    None => Ok(Reply::Acknowledged(Err(AcknowledgeError::UnknownBatch))),
                }
            }
        }
    }

    /// Returns the members that share subscriptions with this node. Those of a restricted member stay there.
    fn partners(&self) -> Vec<NodeId> {
        if self.feeds.queries.members.is_restricted() { Vec::new() } else { self.calls.connected_full_members() }
    }

    async fn call(&self, member: NodeId, request: &Request) -> Result<Reply, CallError> {
        let reply: String = self.calls.exchange(member, CALL, &to_json(request), ANSWER_TIME_LIMIT).await?;
        serde_json::from_str(&reply).map_err(|error| CallError::Malformed(error.to_string()))
    }

    /// Brings this node's copy of a subscription up to date with those of the connected members.
    pub(super) async fn fetch(&self, name: &str) {
        let request = Request::Ask { name: name.to_owned() };
        let partners = self.partners();
        let replies = join_all(partners.iter().map(|member| self.call(*member, &request))).await;
        for (member, reply) in partners.into_iter().zip(replies) {
            let Ok(Reply::News(news)) = reply else { continue };
            let service = self.clone();
            if let Ok(Err(error)) = blocking(move || service.take_in(member, *news)).await {
                tracing::warn!(subscription = name, %error, "cannot keep the copy of a subscription");
            }
        }
    }

    /// Tells the connected members what has changed since they were last told.
    pub(super) async fn tell(&self) {
        let partners = self.partners();
        self.told.lock().0.retain(|member, told| partners.contains(member) && told.since.elapsed() < REPEAT_EVERY);
        join_all(partners.into_iter().map(|member| self.tell_member(member))).await;
    }

    async fn tell_member(&self, member: NodeId) {
        let nothing =
            || ToldMember { since: Instant::now(), deletions: Deletions::default(), revisions: BTreeMap::new() };
        let mut told = self.told.lock().0.get(&member).cloned().unwrap_or_else(nothing);
        if let Err(error) = self.tell_changes(member, &mut told).await {
            tracing::debug!(%member, %error, "a member was not told of subscriptions");
        }
        self.told.lock().0.insert(member, told);
    }

    /// Deletions go first, because a name may have been created again.
    async fn tell_changes(&self, member: NodeId, told: &mut ToldMember) -> Result<(), CallError> {
        let deletions = self.deletions();
        if !deletions.is_empty() && deletions != told.deletions {
            self.send(member, News { deletions: deletions.clone(), subscription: None }).await?;
            told.deletions = deletions;
        }
        let subscriptions = self.sound();
        told.revisions.retain(|name, _| subscriptions.contains_key(name));
        for (name, named) in subscriptions {
            let revision = named.revision();
            if told.revisions.get(&name) != Some(&revision) {
                let news = News { subscription: Some((name.clone(), named.stored())), ..News::default() };
                match self.send(member, news).await {
                    // A refusal concerns this subscription alone, and must not hold up the others.
                    Err(error @ (CallError::Failed(_) | CallError::RequestTooLarge(_))) => {
                        if !told.revisions.contains_key(&name) {
                            tracing::warn!(subscription = name, %member, %error, "a member keeps no copy of a subscription");
                        }
                    }
                    outcome => outcome?,
                }
                told.revisions.insert(name, revision);
            }
        }
        Ok(())
    }

    async fn send(&self, member: NodeId, news: News) -> Result<(), CallError> {
        self.call(member, &Request::Tell(Box::new(news))).await.map(drop)
    }

    /// Returns the connected member that has lent a batch, unless that was this node.
    pub(super) fn lender_of(&self, batch: &str) -> Option<NodeId> {
        let (lender, _) = batch.split_once('.')?;
        self.partners().into_iter().find(|member| short_id(member) == lender)
    }

    /// Passes an acknowledgement on to the member that has lent its batch. If that one is gone, the events come again.
    pub(super) async fn acknowledge_at(
        &self,
        lender: NodeId,
        name: String,
        origins: Origins,
        request: AcknowledgeRequest,
    ) -> Result<usize, FeedError> {
        match self.call(lender, &Request::Acknowledge { name, origins, request }).await {
            Ok(Reply::Acknowledged(outcome)) => Ok(outcome?),
            Ok(Reply::Done | Reply::News(_)) | Err(_) => Err(AcknowledgeError::UnknownBatch.into()),
        }
    }
}
