//! `GET /v1/subscriptions/{name}/events`: streams batches, one on each line.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde_json::json;
use tokio::time::Instant;
use vigil_backend::subscriptions::{Delivery, SubscriptionReader};
use vigil_backend::{FailureKind, Portion};
use vigil_model::units::parse_duration;
use vigil_subscriptions::limits::{BATCH_EVENTS_MAX, LEASE_MAX};

use crate::Stop;
use crate::app::App;
use crate::audit::searches::Exported;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::tail::streamed;
use crate::schemas::rows::SubscriptionBatch;

const BATCH_DEFAULT: usize = 1_000;
const LEASE_DEFAULT: Duration = Duration::from_secs(30);
const LEASES: RangeInclusive<Duration> = Duration::from_secs(1)..=LEASE_MAX;
/// The heartbeat of a reader that holds batches. Only a write reveals soon that it is gone.
const HOLDING_HEARTBEAT: Duration = Duration::from_millis(100);

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/subscriptions/{name}/events", Need::Read, events, |op| {
        op.id("readSubscription").summary("Stream the unacknowledged events of a subscription");
        op.details(
            "Empty lines are heartbeats. A reader holds up to four batches, which are delivered again if it \
             disconnects. A last line with `error` ends the stream for good; after any other end, connect again.",
        );
        op.path("name").about("Name of the subscription");
        op.query("batch").integer().min(1).max(10_000).default(1_000).about("Maximum number of events in a batch");
        op.query("lease")
            .default("30s")
            .about("The reader loses its batches if it acknowledges none for this long, from 1s to 1h");
        op.query("limit")
            .integer()
            .min(0)
            .about("Sends this many events, and ends once they are acknowledged or their lease is over");
        op.response(200).about("One batch on each line").media("application/x-ndjson").of::<SubscriptionBatch>();
        op.errors(&[400, 403, 404]);
    });
}

struct Options {
    batch: usize,
    lease: Duration,
    limit: usize,
}

impl Options {
    fn read(mut params: Params) -> Result<Options, Failure> {
        let batch = params.read("batch")?.unwrap_or(BATCH_DEFAULT);
        if !(1..=BATCH_EVENTS_MAX).contains(&batch) {
            return Err(Failure::parameter("batch", format!("must be from 1 to {BATCH_EVENTS_MAX}")));
        }
        let lease = params.take("lease")?.map_or(Some(LEASE_DEFAULT), |text| parse_duration(&text).ok());
        let lease = lease.filter(|lease| LEASES.contains(lease));
        let lease = lease.ok_or_else(|| Failure::parameter("lease", "must be a time from 1s to 1h"))?;
        let limit = params.read("limit")?.unwrap_or(usize::MAX);
        params.finish(&["batch", "lease", "limit"])?;
        Ok(Options { batch, lease, limit })
    }
}

async fn events(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Result<Response, Failure> {
    let Options { batch, lease, limit } = Options::read(Params::of_uri(request.uri()))?;
    let consumer = super::consumer(&app, &request)?;
    let recheck = AccessRecheck::of(&app, &request);
    let lines = Lines {
        _place: app.tail_place()?,
        reader: Some(super::backend(&app)?.join(name, lease, consumer).await?),
        batch,
        events_left: limit,
        heartbeat: app.options.heartbeat,
        stop: app.options.stop.clone(),
        recheck,
    };
    let lines = futures::stream::unfold(lines, |mut lines| async move { Some((lines.next().await?, lines)) });
    let mut response = streamed(lines, "application/x-ndjson");
    response.extensions_mut().insert(Exported);
    Ok(response)
}

struct Lines {
    /// `None` after an error.
    reader: Option<Box<dyn SubscriptionReader>>,
    batch: usize,
    events_left: usize,
    heartbeat: Duration,
    stop: Stop,
    recheck: AccessRecheck,
    _place: Portion,
}

impl Lines {
    /// Returns a batch, a heartbeat or a last error. Where connecting again may help, the stream just ends.
    async fn next(&mut self) -> Option<Bytes> {
        let begun = Instant::now();
        let reader = self.reader.as_mut()?;
        // Ending before the last acknowledgement would hand that batch to another reader.
        while self.events_left > 0 || reader.holds_batches() {
            if begun.elapsed() >= if reader.holds_batches() { HOLDING_HEARTBEAT } else { self.heartbeat } {
                return Some(Bytes::from_static(b"\n"));
            }
            let next = tokio::select! {
                biased;
                () = self.stop.stopped() => return None,
                next = reader.next(self.batch.min(self.events_left)) => next,
            };
            if !self.recheck.holds() {
                return None;
            }
            match next {
                Ok(None) => {}
                Ok(Some(delivery)) => {
                    self.events_left -= delivery.events.len();
                    return Some(batch_line(&delivery));
                }
                Err(failure) if failure.kind == FailureKind::Unavailable => {
                    tracing::warn!(%failure, "cannot continue to read a subscription");
                    return None;
                }
                Err(failure) => {
                    self.reader = None;
                    return Some(Bytes::from(format!("{}\n", json!({ "error": failure }))));
                }
            }
        }
        None
    }
}

fn batch_line(delivery: &Delivery) -> Bytes {
    let mut line = format!("{{\"batch\":{},\"events\":[", json!(delivery.batch)).into_bytes();
    for (number, row) in delivery.events.iter().enumerate() {
        if number > 0 {
            line.push(b',');
        }
        row.write_json(&mut line);
    }
    line.extend_from_slice(format!("],\"gaps\":{}}}\n", json!(delivery.gaps)).as_bytes());
    Bytes::from(line)
}
