//! Acts on one request of a machine: lists its subscriptions, or stores what it has sent.

use std::net::SocketAddr;

use vigil_ingest::protocols::wef::{Forwarded, Notice};
use vigil_model::Timestamp;
use vigil_wef::{Bookmark, Item, Message, Offer, Origin, Request, Settings, Skip, Start, Subscription};

use super::Failure;
use super::bookmarks::{BookmarkFile, Found, Saved};
use super::machine::Machine;
use crate::batcher::Batcher;
use crate::control::Job;
use crate::stream::decoder_config;

pub(super) struct Exchange<'a> {
    pub(super) request: &'a Request<'a>,
    pub(super) machine: &'a Machine,
    pub(super) peer: SocketAddr,
    pub(super) settings: &'a Settings,
    pub(super) job: &'a Job,
}

impl Exchange<'_> {
    /// Returns the list of subscriptions, for a machine that knows the node as `authority`.
    pub(super) async fn enumerate(&self, authority: &str) -> Result<Vec<u8>, Failure> {
        let mut offers = Vec::new();
        for subscription in &self.settings.subscriptions {
            offers.push(Offer { subscription, start: self.start(subscription).await? });
        }
        tracing::debug!(subscriptions = offers.len(), "a Windows machine has asked for its subscriptions");
        Ok(self.request.enumeration(self.settings, Origin { authority, issuer: &self.machine.issuer }, &offers))
    }

    async fn start(&self, subscription: &Subscription) -> Result<Start, Failure> {
        Ok(match self.file(subscription).read().await? {
            Found::Saved(saved) => Start::After(Bookmark(saved.bookmark)),
            Found::Nothing if self.settings.from_end => Start::Next,
            Found::Nothing => Start::Oldest,
            Found::Damaged => {
                let machine = &self.machine.name;
                self.job.note(&format!("{machine}: its bookmark is damaged, so it may send all of its events again"));
                Start::Oldest
            }
        })
    }

    /// Stores the events and notices of the request, and then its bookmark.
    pub(super) async fn store(&self, subscription: &Subscription) -> Result<(), Failure> {
        let file = self.file(subscription);
        let before = match file.read().await? {
            Found::Saved(saved) => Some(saved),
            Found::Nothing | Found::Damaged => None,
        };
        let now = self.job.now();
        let last_heartbeat = Timestamp(before.as_ref().map_or(0, |saved| saved.heartbeat_ns));
        let beats = self.is_heartbeat_due(last_heartbeat, now);
        let skips = before.map(|saved| self.skips(subscription, &Bookmark(saved.bookmark))).unwrap_or_default();
        let mut notices: Vec<Notice> = skips.into_iter().map(Notice::Skipped).collect();
        notices.extend(beats.then_some(Notice::Heartbeat));

        let mut batcher = Batcher::new(self.job);
        self.write(subscription, notices, &mut batcher);
        batcher.flush(&mut self.job.clone()).await?;

        if let Some(Bookmark(bookmark)) = self.request.bookmark.clone() {
            self.job.intake.sync().await?;
            let heartbeat = if beats { now } else { last_heartbeat };
            file.write(Saved { machine: self.machine.name.clone(), bookmark, heartbeat_ns: heartbeat.0 }).await?;
        }
        Ok(())
    }

    /// A busy machine sends no heartbeats, and its events may be old or dropped by a stage. So its batches stand in.
    fn is_heartbeat_due(&self, last: Timestamp, now: Timestamp) -> bool {
        match self.request.message {
            Message::Heartbeat => true,
            Message::Events(_) => u128::from(now.0.abs_diff(last.0)) >= self.settings.heartbeat.as_nanos(),
            Message::Enumerate | Message::SubscriptionEnd(_) | Message::End => false,
        }
    }

    /// A full log overwrites events that were not sent. Machines have also been seen to disregard their bookmark, and to
    /// start at the end of their channels.
    fn skips(&self, subscription: &Subscription, before: &Bookmark) -> Vec<Skip> {
        let Some(bookmark) = &self.request.bookmark else { return Vec::new() };
        match self.items() {
            [only] if only.is_fresh_start() => bookmark.skips_since(before),
            _ if subscription.is_filtered => Vec::new(),
            items => bookmark.gaps_in(items, before),
        }
    }

    fn write(&self, subscription: &Subscription, mut notices: Vec<Notice>, batcher: &mut Batcher) {
        let now = batcher.now();
        let decoder_config = decoder_config(self.job, Some(self.peer));
        let mut forwarded = Forwarded::new(decoder_config, &self.machine.name, &subscription.name);
        for item in self.items() {
            match item {
                Item::Event(xml) => forwarded.event(xml, now, &mut batcher.batch),
                Item::Dropped(count) => notices.push(Notice::Dropped(*count)),
            }
        }
        if let Message::SubscriptionEnd(reason) = &self.request.message {
            notices.push(Notice::Ended(reason.clone()));
        }
        for notice in &notices {
            forwarded.notice(notice, now, &mut batcher.batch);
        }
    }

    fn items(&self) -> &[Item<'_>] {
        match &self.request.message {
            Message::Events(items) => items,
            _ => &[],
        }
    }

    fn file(&self, subscription: &Subscription) -> BookmarkFile {
        self.job.bookmarks.file(&self.job.source().spec.name, self.machine, &subscription.name)
    }
}
