//! Which mails are owed to subscribers.
//!
//! Nothing is queued. What is owed derives from the posts, the subscriptions and the [records](Record) of what was
//! sent, all of which every member has. Any member with the mail settings can therefore finish another's work.

mod turns;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{Backoff, NodeId, Timestamp};

use self::turns::Claims;
pub use self::turns::{Members, RENEW_MS, Step, Turn};
use crate::limits::MAIL_LIFE_MS;
use crate::{Catalog, Post, Subscription};

/// What stands in the id of a confirmation mail instead of the id of a post.
const CONFIRMATION: &str = "confirm";

/// The pauses before a mail that has failed is tried again.
const RETRY: Backoff = Backoff::doubling_ms(60_000, 3_600_000);

/// One mail to one address.
#[derive(Clone, Debug)]
pub struct Owed {
    subscriber: String,
    pub subscription: Subscription,
    /// `None` for the mail that asks for confirmation.
    pub post: Option<Arc<Post>>,
}

impl Owed {
    /// Returns the id of the mail, which is the same on every member.
    pub fn id(&self) -> String {
        format!("{}.{}", self.subject(), self.subscriber)
    }

    /// Returns since when it is owed.
    pub fn since(&self) -> Timestamp {
        self.post.as_ref().map_or(self.subscription.at, |post| post.at)
    }

    fn subject(&self) -> &str {
        self.post.as_ref().map_or(CONFIRMATION, |post| &post.id)
    }
}

/// A member's record that it sends the mail of a page. Without any ids, it only claims the turn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    pub page: String,
    /// The mails that the mail server has accepted.
    pub sent: Vec<String>,
    /// The mails whose recipients it has refused for good.
    pub refused: Vec<String>,
}

/// What the members have recorded.
#[derive(Debug, Default)]
pub struct Outbox {
    /// The subscribers that are dealt with, by the id of the post.
    done: BTreeMap<String, BTreeSet<String>>,
    /// The number of refused mails, by page.
    refused: BTreeMap<String, usize>,
    claims: BTreeMap<String, Claims>,
}

impl Outbox {
    /// Takes in a record that `author` wrote at `written`, by its own clock.
    pub fn apply(&mut self, record: &Record, author: NodeId, written: Timestamp, me: NodeId, now: Timestamp) {
        for (subject, subscriber) in record.sent.iter().chain(&record.refused).filter_map(|id| id.split_once('.')) {
            self.done.entry(subject.to_owned()).or_default().insert(subscriber.to_owned());
        }
        *self.refused.entry(record.page.clone()).or_default() += record.refused.len();
        self.claims.entry(record.page.clone()).or_default().note(author, written, me, now);
    }

    /// Returns how many recent mails of a page were refused.
    pub fn refused(&self, page: &str) -> usize {
        self.refused.get(page).copied().unwrap_or_default()
    }

    /// Returns the mails that a page owes: confirmations, and then updates in the order in which they were posted.
    pub fn owed(&self, catalog: &Catalog, page: &str, now: Timestamp) -> Vec<Owed> {
        let mut owed = Vec::new();
        for (id, request) in catalog.subscribers.waiting(page, now) {
            if request.address.is_some() && !self.is_done(CONFIRMATION, id) {
                owed.push(Owed { subscriber: id.clone(), subscription: request.clone(), post: None });
            }
        }
        let all_posts = catalog.notices(page).iter().flat_map(|notice| notice.posts());
        let mut posts: Vec<&Post> =
            all_posts.filter(|it| !it.is_quiet && now < it.at.plus_millis(MAIL_LIFE_MS)).collect();
        posts.sort_by_key(|post| post.at);
        let subscribers = catalog.subscribers.of_page(page);
        for post in posts {
            let shared = Arc::new(post.clone());
            for &(id, subscription) in &subscribers {
                if subscription.at <= post.at && !self.is_done(&post.id, id) {
                    let post = Some(shared.clone());
                    owed.push(Owed { subscriber: id.clone(), subscription: subscription.clone(), post });
                }
            }
        }
        owed
    }

    /// Brings a result of [`Outbox::owed`] up to date, which is cheaper than a new one while the catalog is the same.
    pub fn drop_settled(&self, owed: &mut Vec<Owed>, now: Timestamp) {
        owed.retain(|it| now < it.since().plus_millis(MAIL_LIFE_MS) && !self.is_done(it.subject(), &it.subscriber));
    }

    fn is_done(&self, subject: &str, subscriber: &str) -> bool {
        self.done.get(subject).is_some_and(|done| done.contains(subscriber))
    }
}

/// The mails that have failed on one member, by id: the pauses, and when the last one ends.
#[derive(Debug, Default)]
pub struct Retries(BTreeMap<String, (Backoff, Timestamp)>);

impl Retries {
    /// Puts a mail aside, each time for twice as long.
    pub fn defer(&mut self, mail: String, now: Timestamp) {
        let (backoff, until) = self.0.entry(mail).or_insert((RETRY, now));
        *until = now.plus(backoff.fail());
    }

    /// Picks at most `most` mails to send. An address gets only its oldest, so that updates arrive in order. Strangers
    /// choose who is owed a confirmation, so those fill only a third of a batch.
    pub fn next_batch(&self, owed: &[Owed], most: usize, now: Timestamp) -> Vec<Owed> {
        let is_due = |mail: &&Owed| self.0.get(&mail.id()).is_none_or(|(_, until)| now >= *until);
        let confirmations = owed.iter().take_while(|mail| mail.post.is_none()).filter(is_due).take(most.div_ceil(3));
        let mut seen = BTreeSet::new();
        let updates = owed.iter().filter(|&mail| mail.post.is_some() && seen.insert(&mail.subscriber)).filter(is_due);
        confirmations.chain(updates).take(most).cloned().collect()
    }
}
