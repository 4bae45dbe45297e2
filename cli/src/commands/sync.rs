//! `vigil sync`: starts a sync round with the peers and reports whether the node has everything.

use std::time::{Duration, Instant};

use clap::Args;
use serde::Deserialize;
use serde_json::json;
use vigil_backend::{HolderCheck, Missing, MissingKind};
use vigil_client::{Client, Exit, Failure, read_json};

use crate::args::template;
use crate::output::missing_data::sentence;
use crate::output::{Paint, print_json, print_stderr, relative_time};
use crate::{Context, interrupt};

/// How much longer the command waits for a response than the node waits for the sync.
const MARGIN: Duration = Duration::from_secs(10);
/// Maximum wait per request. Longer waits use several requests.
const REQUEST_MOST: Duration = Duration::from_secs(30);
/// Delay before retrying an interrupted request, for example while the node restarts.
const PAUSE: Duration = Duration::from_millis(200);

/// Arguments of `vigil sync`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil sync\n  \
        vigil sync --wait --timeout 5m && vigil query …\n  \
        vigil sync site-b --wait\n",
    help_template = template()
)]
pub(crate) struct SyncArgs {
    /// Only sync with this peer, given by name or id prefix
    peer: Option<String>,
    /// Wait until in sync with all connected peers, or until --timeout
    #[arg(long)]
    wait: bool,
}

/// How far a node has got.
pub(super) enum Progress {
    InSync,
    Behind,
    /// There is nothing left to fetch, but no member answers for some of the events that the node lacks.
    WithoutHolder,
}

/// Starts a round. With `--wait`, exits with 0 only when in sync, and when a member answers for every event.
pub(crate) fn run(context: &Context, args: &SyncArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    interrupt::watch(|| {});
    match args.wait {
        true => {
            let deadline = Instant::now() + context.global.timeout;
            Ok(match until(context, client, args.peer.as_deref(), deadline)? {
                Progress::InSync => Exit::Ok,
                Progress::Behind | Progress::WithoutHolder => Exit::Partial,
            })
        }
        false => {
            let bytes = ask(&client, args.peer.as_deref(), Duration::ZERO)?;
            report(context, &bytes, &read_json(&bytes)?)?;
            Ok(Exit::Ok)
        }
    }
}

/// Waits until in sync or until the deadline, then reports what is still missing.
pub(super) fn until(
    context: &Context,
    client: Client,
    peer: Option<&str>,
    until: Instant,
) -> Result<Progress, Failure> {
    let client = client.with_timeout(REQUEST_MOST + MARGIN);
    loop {
        let left = until.saturating_duration_since(Instant::now());
        match ask(&client, peer, left.min(REQUEST_MOST)) {
            Ok(bytes) => {
                let synced = read_json::<Synced>(&bytes)?;
                let done = synced.is_done(peer.is_some());
                if done || left <= REQUEST_MOST {
                    report(context, &bytes, &synced)?;
                    return Ok(if done { synced.when_done() } else { Progress::Behind });
                }
            }
            Err(failure) if left <= PAUSE || !passes(&failure) => return Err(failure),
            Err(_) => std::thread::sleep(PAUSE),
        }
    }
}

/// Runs a round of at most `time_limit`, and returns whether the node then has all that its connected peers have.
pub(super) fn is_in_step(client: &Client, time_limit: Duration) -> Result<bool, Failure> {
    Ok(read_json::<Synced>(&ask(client, None, time_limit)?)?.is_done(false))
}

/// Returns whether the node knows of events that it must ask other members for.
pub(super) fn relies_on_holders(client: &Client) -> Result<bool, Failure> {
    Ok(read_json::<Synced>(&ask(client, None, Duration::ZERO)?)?.holders.is_some())
}

/// Returns whether a failure is transient: the node is unreachable, busy, starting or stopping.
fn passes(failure: &Failure) -> bool {
    matches!(failure.exit, Exit::Unreachable | Exit::Partial)
}

fn ask(client: &Client, peer: Option<&str>, time_limit: Duration) -> Result<Vec<u8>, Failure> {
    let mut query = vec![("timeout", format!("{}ms", time_limit.as_millis()))];
    query.extend(peer.map(|peer| ("peer", peer.to_owned())));
    client.post_json("/v1/sync", &query, &json!({}))
}

/// Prints the sync state.
fn report(context: &Context, bytes: &[u8], synced: &Synced) -> Result<(), Failure> {
    // While the node catches up, the members that it waits for are the better explanation.
    let holders = synced.holders.as_ref().filter(|_| synced.is_done(false));
    let unanswered = holders.map_or(&[][..], |holders| &holders.missing);
    if context.style.json {
        print_json(bytes)?;
    } else if !unanswered.is_empty() {
        context.style.note("there is nothing more to fetch, but no member answers for some events");
    } else if synced.missing.is_empty() {
        context.style.note("in step");
    } else if synced.is_done(false) {
        context.style.note("in step with all members that are connected");
    }
    let now = relative_time::now();
    for one in synced.missing.iter().chain(unanswered) {
        print_stderr(&context.style.paint_error(Paint::Yellow, &format!("incomplete: {}", sentence(one, now))));
    }
    Ok(())
}

/// Response to `POST /v1/sync`.
#[derive(Deserialize)]
struct Synced {
    #[serde(default)]
    connected: usize,
    missing: Vec<Missing>,
    holders: Option<HolderCheck>,
}

impl Synced {
    fn when_done(&self) -> Progress {
        let mut unanswered = self.holders.iter().flat_map(|holders| &holders.missing);
        if unanswered.any(|it| it.kind == MissingKind::NoHolder) { Progress::WithoutHolder } else { Progress::InSync }
    }

    /// Returns whether nothing is missing that a connected member has. A member requested by name must be connected.
    fn is_done(&self, named: bool) -> bool {
        self.missing.is_empty() || (!named && self.connected > 0 && self.missing.iter().all(Missing::is_offline))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_that_are_away_are_not_waited_for() {
        let missing = |reasons: &[&str]| {
            let of = |reason: &&str| Missing { reason: (*reason).to_owned(), ..Missing::default() };
            reasons.iter().map(of).collect::<Vec<_>>()
        };
        let done = |connected, reasons: &[&str], named| {
            Synced { connected, missing: missing(reasons), holders: None }.is_done(named)
        };
        assert!(done(1, &[], false) && done(0, &[], false));
        assert!(done(1, &["offline: connection refused"], false));
        assert!(!done(1, &["offline: connection refused"], true), "it was asked for by name");
        assert!(!done(0, &["offline: connection refused"], false), "no peer was reached");
        assert!(!done(
            1,
            &["offline: no connection yet", "catching up: this node is still downloading events from it"],
            false
        ));
    }
}
