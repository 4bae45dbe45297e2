//! Sends one site's sample data to its node: first the history, then each second as it passes.

use std::ops::Range;
use std::time::Duration;

use vigil_client::{Exit, Failure};

use super::cluster::Member;
use super::samples::SAMPLES;
use super::world::{Second, World};
use crate::output::OutputStyle;

/// The most seconds of data in one request.
const BATCH_SECONDS: Second = 600;
const TICK: Duration = Duration::from_secs(1);

/// A site's position in the sample data.
pub(super) struct Feed<'m> {
    world: World,
    member: &'m Member,
    /// The batch to send next, or an empty range at its start. A failed batch is repeated unchanged.
    batch: Range<Second>,
}

impl<'m> Feed<'m> {
    pub(super) fn new(world: World, member: &'m Member, history: Duration) -> Feed<'m> {
        let first = world.start - history.as_secs() as Second;
        Feed { world, member, batch: first..first }
    }

    /// Sends everything up to the present.
    pub(super) fn catch_up(&mut self) -> Result<(), Failure> {
        let now = World::second_of(vigil_runtime::now());
        while self.batch.start < now {
            if self.batch.is_empty() {
                self.batch.end = now.min(self.batch.start + BATCH_SECONDS);
            }
            self.send_batch()?;
            self.batch.start = self.batch.end;
        }
        Ok(())
    }

    /// Keeps up with the present until the node demands a token. A node that was unavailable gets what it has missed.
    pub(super) fn keep_going(mut self, style: OutputStyle) {
        let site = self.member.site.name;
        let mut was_failing = false;
        loop {
            let sent = self.catch_up();
            // Reported one tick later, so that the end of the demo does not look like a failure.
            std::thread::sleep(TICK);
            match (&sent, was_failing) {
                (Err(failure), _) if failure.exit == Exit::Denied => {
                    return style.note(&format!("{site} gets no more sample data, since it now requires a token"));
                }
                (Err(failure), false) => style.note(&format!("{site}: {}", failure.message)),
                (Ok(()), true) => style.note(&format!("{site} takes events again")),
                _ => {}
            }
            was_failing = sent.is_err();
        }
    }

    fn send_batch(&self) -> Result<(), Failure> {
        let client = &self.member.client;
        for sample in &SAMPLES {
            let body = (sample.generate)(self.world, self.member.site, self.batch.clone());
            if body.is_empty() {
                continue;
            }
            // The key keeps a repeated batch from being stored twice.
            let key = format!("demo-{}-{}", sample.name, self.batch.start);
            let headers = [("content-type", sample.content_type), ("idempotency-key", &key)];
            let reply = client.post(sample.endpoint, &[], &headers, &body).map_err(|why| client.failure(&why))?;
            if !(200..300).contains(&reply.status) {
                return Err(reply.refused());
            }
        }
        Ok(())
    }
}
