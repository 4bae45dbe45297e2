//! The loop that sends the mails that pages owe, whenever it is this node's turn.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::StreamExt;
use vigil_backend::run_blocking;
use vigil_crdt::StoreError;
use vigil_model::Timestamp;
use vigil_node::Refusal;
use vigil_respond::channel::Letter;
use vigil_status_page::mail::{Members, Owed, RENEW_MS, Record, Retries, Step, Turn};
use vigil_status_page::{Page, render};

use super::StatusPages;
use super::store::Stored;
use crate::alerts::notifying::delivery::letter::{self, Posted};
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::worker::{self, Next, Plan, Worker};

const PAUSE: Duration = Duration::from_millis(500);
/// The pause while there are no subscribers. Unreadable ones may return without a change of the control records.
const IDLE_PAUSE: Duration = Duration::from_secs(10);
/// Mails between two records. A crash can repeat this many.
const BATCH_MAX: usize = 15;
/// Connections to the mail server at once. Providers allow few.
const CONNECTIONS_MAX: usize = 3;

#[derive(Debug, thiserror::Error)]
enum RoundError {
    #[error("cannot read what was sent: {0}")]
    Read(#[from] StoreError),
    #[error("cannot record what is sent: {0}")]
    Write(#[from] Refusal),
}

/// How the mail of one page is doing.
#[derive(Clone, Debug, Default)]
pub(super) struct MailReport {
    pub(super) waiting: usize,
    /// Since when the oldest of them is owed.
    pub(super) oldest: Option<Timestamp>,
    pub(super) refused: usize,
    /// The latest failure on this node, for as long as mail waits.
    pub(super) failure: Option<String>,
}

pub(super) struct Mailer {
    pages: StatusPages,
    watermarks: PeerWatermarks,
    /// By page, while it owes mail.
    queues: BTreeMap<String, Queue>,
    /// The state at which nothing was owed. Only a new post or request can end that.
    settled: Option<Arc<Stored>>,
}

#[derive(Default)]
struct Queue {
    turn: Turn,
    owed: Vec<Owed>,
    /// The state from which `owed` was derived.
    derived_from: Weak<Stored>,
    retries: Retries,
    /// What was sent, but could not be recorded yet. It must not be sent again.
    unrecorded: Option<Record>,
    failure: Option<String>,
}

impl Worker for Mailer {
    async fn round(&mut self) -> worker::Outcome {
        let stored = self.pages.store.read();
        if stored.catalog.subscribers.all().next().is_none() {
            self.queues.clear();
            self.pages.mail_reports.lock().clear();
            return Ok(Next::Poll(IDLE_PAUSE));
        }
        if self.settled.as_ref().is_some_and(|settled| Arc::ptr_eq(settled, &stored)) {
            // Keeping up with the log spares the next update a long read. A failure shows when that is due.
            let _ = self.pages.with_outbox(|_| ());
            return Ok(Next::After(PAUSE));
        }
        let has_sent = self.step_all(&stored).await;
        self.settled = if self.queues.is_empty() { Some(stored) } else { None };
        Ok(if has_sent { Next::Now } else { Next::After(PAUSE) })
    }
}

impl Mailer {
    pub(super) fn start(pages: StatusPages, tasks: &Tasks) {
        let plan = Plan::new("status-mail")
            .start_when(&tasks.shared.startup_barrier)
            .wake_on(tasks.control_changes())
            .debounce(PAUSE)
            .long_rounds();
        tasks.worker(plan, Mailer { pages, watermarks: PeerWatermarks::new(), queues: BTreeMap::new(), settled: None });
    }

    /// Takes one step for each page, and returns whether any mail was attempted.
    async fn step_all(&mut self, stored: &Arc<Stored>) -> bool {
        self.queues.retain(|id, _| stored.catalog.pages.contains_key(id));
        let mut reports = BTreeMap::new();
        let mut has_sent = false;
        for (id, page) in &stored.catalog.pages {
            let Some(receiver) = &page.mail else { continue };
            let mut queue = self.queues.remove(id).unwrap_or_default();
            let mut report = MailReport::default();
            let stepped = self.step(stored, (id, page, receiver), &mut queue, &mut report).await;
            if let Err(error) = &stepped {
                queue.fail(error.to_string());
            }
            has_sent |= matches!(stepped, Ok(Step::Send));
            if report.waiting > 0 || stepped.is_err() {
                report.failure.clone_from(&queue.failure);
                self.queues.insert(id.clone(), queue);
            }
            reports.insert(id.clone(), report);
        }
        *self.pages.mail_reports.lock() = reports;
        has_sent
    }

    async fn step(
        &mut self,
        stored: &Arc<Stored>,
        (id, page, receiver): (&str, &Page, &str),
        queue: &mut Queue,
        report: &mut MailReport,
    ) -> Result<Step, RoundError> {
        queue.record(&self.pages).await?;
        let now = clock::now();
        let members = self.members(id, now);
        let can_send = self.pages.alerts.alerting.receivers().mailer(receiver).is_some();
        let (step, batch) = self.pages.with_outbox(|outbox| {
            if queue.derived_from.ptr_eq(&Arc::downgrade(stored)) {
                outbox.drop_settled(&mut queue.owed, now);
            } else {
                queue.owed = outbox.owed(&stored.catalog, id, now);
                queue.derived_from = Arc::downgrade(stored);
            }
            report.waiting = queue.owed.len();
            report.oldest = queue.owed.iter().map(Owed::since).min();
            report.refused = outbox.refused(id);
            let batch = queue.retries.next_batch(&queue.owed, BATCH_MAX, now);
            let has_work = can_send && !batch.is_empty();
            (if has_work { queue.turn.step(outbox, id, &members, now) } else { Step::Wait }, batch)
        })?;
        match step {
            Step::Wait => {}
            Step::Claim => self.pages.append(&claim(id)).await?,
            Step::Send => {
                self.pages.is_sending.store(true, Ordering::Release);
                let letters = batch.iter().map(|mail| letter_of(page, mail)).collect();
                let results = self.send(id, receiver, letters).await;
                queue.take_in(id, results);
                let sent = queue.unrecorded.as_ref().map_or(0, |record| record.sent.len());
                self.pages.mails_sent.fetch_add(sent as u64, Ordering::Relaxed);
                let recorded = queue.record(&self.pages).await;
                self.pages.is_sending.store(false, Ordering::Release);
                recorded?;
            }
        }
        Ok(step)
    }

    fn members(&mut self, page: &str, now: Timestamp) -> Members {
        let peers = roster::build(&self.pages.rows, now, &mut self.watermarks);
        Members::of_page(page, self.pages.rows.members.me(), &peers)
    }

    /// Returns the results by the ids of the letters. The claim is renewed for as long as the server takes.
    async fn send(&self, page: &str, receiver: &str, letters: Vec<Letter>) -> Vec<(String, Posted)> {
        let attempts = letters.into_iter().map(|letter| attempt(self.pages.clone(), receiver.to_owned(), letter));
        let attempts: Vec<_> = attempts.collect();
        let mut sending = std::pin::pin!(futures::stream::iter(attempts).buffer_unordered(CONNECTIONS_MAX).collect());
        loop {
            match tokio::time::timeout(Duration::from_millis(RENEW_MS.unsigned_abs()), &mut sending).await {
                Ok(results) => return results,
                // If the log takes no records, the one after the batch reports that.
                Err(_) => drop(self.pages.append(&claim(page)).await),
            }
        }
    }
}

impl Queue {
    fn take_in(&mut self, page: &str, results: Vec<(String, Posted)>) {
        let mut record = claim(page);
        let mut has_failed = false;
        let mut problem = None;
        for (id, posted) in results {
            has_failed |= matches!(posted, Posted::Failed(_));
            match posted {
                Posted::Accepted => record.sent.push(id),
                Posted::Refused => record.refused.push(id),
                Posted::Deferred(why) | Posted::Failed(why) => {
                    self.retries.defer(id, clock::now());
                    problem = Some(why);
                }
            }
        }
        tracing::debug!(page, sent = record.sent.len(), refused = record.refused.len(), "mailed subscribers");
        // A server that takes some mails is working, and one letter that it dislikes must not hold up the others.
        match problem {
            Some(why) if has_failed && record.sent.is_empty() => self.fail(why),
            Some(why) => self.failure = Some(why),
            None => {}
        }
        if record != claim(page) {
            self.unrecorded = Some(record);
        }
    }

    async fn record(&mut self, pages: &StatusPages) -> Result<(), Refusal> {
        if let Some(record) = &self.unrecorded {
            pages.append(record).await?;
        }
        self.unrecorded = None;
        Ok(())
    }

    fn fail(&mut self, why: String) {
        if self.failure.is_none() {
            tracing::warn!("cannot mail the subscribers of a status page; see: vigil status-pages");
        }
        self.turn.fail(clock::now());
        self.failure = Some(why);
    }
}

fn claim(page: &str) -> Record {
    Record { page: page.to_owned(), ..Record::default() }
}

fn letter_of(page: &Page, mail: &Owed) -> Letter {
    let render::Content { subject, text, html, unsubscribe } = render::letter(page, mail);
    let to = mail.subscription.address.clone().unwrap_or_default();
    Letter { id: mail.id(), sender: page.title.clone(), to, subject, text, html, unsubscribe }
}

async fn attempt(pages: StatusPages, receiver: String, letter: Letter) -> (String, Posted) {
    let id = letter.id.clone();
    let posting = run_blocking(move || match pages.alerts.alerting.receivers().mailer(&receiver) {
        Some(mailer) if !pages.shared.is_stopping() => letter::post(mailer, &letter, &pages.alerts.outbound),
        _ => Posted::Deferred("the node is stopping, or the receiver is gone".to_owned()),
    });
    (id, posting.await.unwrap_or_else(|error| Posted::Failed(error.to_string())))
}
