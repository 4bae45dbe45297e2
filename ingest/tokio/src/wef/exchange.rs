//! Acts on one request of a machine: lists its subscriptions, or stores what it has sent.

use std::net::SocketAddr;

use vigil_ingest::protocols::wef::{Forwarded, Notice};
use vigil_model::Timestamp;
use vigil_wef::{Bookmark, Item, Message, Offer, Origin, Positions, Request, Settings, Skip, Start, Subscription};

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
        self.record_offers().await;
        tracing::debug!(subscriptions = offers.len(), "a Windows machine has asked for its subscriptions");
        Ok(self.request.enumeration(self.settings, Origin { authority, issuer: &self.machine.issuer }, &offers))
    }

    async fn record_offers(&self) {
        let new = self.job.counts().roster().offer(&self.machine.key, &self.settings.subscriptions, self.job.now());
        let mut batcher = Batcher::new(self.job);
        for subscription in new {
            self.write(subscription, vec![Notice::Offered(subscription.coverage(None))], &mut batcher);
        }
        // The batcher has counted and reported a failure. The machine needs its subscriptions all the same.
        let _ = batcher.flush(&mut self.job.clone()).await;
    }

    async fn start(&self, subscription: &Subscription) -> Result<Start, Failure> {
        let bookmark = match self.file(subscription).read().await? {
            Found::Nothing if self.settings.from_end => return Ok(Start::Next),
            Found::Nothing => return Ok(Start::Oldest),
            Found::Saved(saved) => Some(Bookmark(saved.bookmark)),
            Found::Damaged => None,
        };
        match bookmark {
            // A malformed one would spoil the list of all subscriptions.
            Some(bookmark) if bookmark.positions().is_ok() => Ok(Start::After(bookmark)),
            _ => {
                self.note("its bookmark is damaged, so it may send all of its events again");
                Ok(Start::Oldest)
            }
        }
    }

    /// Stores the events and notices of the request, and then its bookmark. The caller holds the lock of its file.
    pub(super) async fn store(&self, subscription: &Subscription) -> Result<(), Failure> {
        let file = self.file(subscription);
        let before = match file.read().await? {
            Found::Saved(saved) => Some(saved),
            Found::Nothing | Found::Damaged => None,
        };
        let last_batch = before.as_ref().and_then(|saved| saved.batch.clone());
        let batch = self.request.fingerprint();
        if batch.is_some() && batch == last_batch {
            return Ok(());
        }
        let now = self.job.now();
        let last_heartbeat = Timestamp(before.as_ref().map_or(0, |saved| saved.heartbeat_ns));
        let beats = self.is_heartbeat_due(last_heartbeat, now);
        let earlier = Bookmark(before.map(|saved| saved.bookmark).unwrap_or_default());
        let positions = self.positions(self.request.bookmark.as_ref().unwrap_or(&earlier));
        let coverage = subscription.coverage(positions.as_ref());
        match &self.request.message {
            Message::SubscriptionEnd(ending) => {
                self.job.counts().roster().end(&self.machine.key, subscription, ending, now)
            }
            _ => self.job.counts().roster().hear(&self.machine.key, subscription, positions.as_ref(), now),
        }
        let mut notices = Vec::new();
        if let (Some(positions), Some(earlier)) = (positions, self.positions(&earlier)) {
            notices.extend(self.skips(subscription, &positions, &earlier).into_iter().map(Notice::Skipped));
        }
        notices.extend(beats.then_some(Notice::Heartbeat(coverage)));

        let mut batcher = Batcher::new(self.job);
        self.write(subscription, notices, &mut batcher);
        batcher.flush(&mut self.job.clone()).await?;

        if let Some(Bookmark(bookmark)) = self.request.bookmark.clone() {
            self.job.intake.sync().await?;
            let machine = self.machine.key.name.clone();
            let heartbeat = if beats { now } else { last_heartbeat };
            file.write(Saved { machine, bookmark, heartbeat_ns: heartbeat.0, batch: batch.or(last_batch) }).await?;
        }
        Ok(())
    }

    /// A malformed bookmark is only reported. If its batch were refused, the machine would repeat it for ever.
    fn positions(&self, bookmark: &Bookmark) -> Option<Positions> {
        match bookmark.positions() {
            Ok(positions) => Some(positions),
            Err(why) => {
                self.note(&format!("its bookmark cannot be read, so lost events would go unnoticed: {why}"));
                None
            }
        }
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
    fn skips(&self, subscription: &Subscription, positions: &Positions, earlier: &Positions) -> Vec<Skip> {
        match self.items() {
            [only] if only.is_fresh_start() => positions.skips_since(earlier),
            _ if subscription.is_filtered => Vec::new(),
            items => positions.gaps_in(items, earlier),
        }
    }

    fn write(&self, subscription: &Subscription, mut notices: Vec<Notice>, batcher: &mut Batcher) {
        let now = batcher.now();
        let decoder_config = decoder_config(self.job, Some(self.peer));
        let mut forwarded = Forwarded::new(decoder_config, &self.machine.key.name, &subscription.name);
        for item in self.items() {
            match item {
                Item::Event(xml) => forwarded.event(xml, now, &mut batcher.batch),
                Item::Dropped(count) => notices.push(Notice::Dropped(*count)),
            }
        }
        if let Message::SubscriptionEnd(ending) = &self.request.message {
            notices.push(Notice::Ended(ending.clone()));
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
        self.job.bookmarks.file(&self.job.source().spec.name, &self.machine.key, &subscription.name)
    }

    fn note(&self, problem: &str) {
        self.job.note(&format!("{}: {problem}", self.machine.key.name));
    }
}
