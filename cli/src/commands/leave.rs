//! `vigil leave`: removes this node from its cluster. Its data is kept.

use clap::Args;
use serde_json::json;
use vigil_backend::{ClusterStatus, PeerStatus};
use vigil_client::{Exit, Failure};

use super::documents::left_behind::LeftBehind;
use super::peers::departure;
use crate::Context;
use crate::args::template;
use crate::prompt::confirm;

/// Arguments of `vigil leave`.
#[derive(Debug, Args)]
#[command(before_help = "Examples:\n  vigil leave\n  vigil leave -y\n", help_template = template())]
pub(crate) struct LeaveArgs {
    /// Leave at once, even if other members lack events that only this node holds
    #[arg(long)]
    now: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

/// Runs `vigil leave`.
pub(crate) fn run(context: &Context, args: &LeaveArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let cluster: ClusterStatus = client.fetch_json("/v1/cluster", &[])?;
    let question = format!(
        "{} leaves cluster {} for good, and restarts with a new key in a cluster of its own. Its events stay here and \
         there; rules, dashboards and accounts stay only there. Leave?",
        cluster.name, cluster.cluster
    );
    confirm(&question, args.yes)?;
    let left_behind = LeftBehind::export(&client);
    let left = |peers: &[PeerStatus]| peers.iter().filter_map(|peer| peer.ahead_events).min();
    let query = departure::query(args.now);
    let outcome = departure::wait(context, client, left, |client| client.post_json("/v1/leave", &query, &json!({})));
    left_behind.report(&outcome, |_| true);
    departure::report(context, &outcome?, "left: the node restarts alone with its data")
}
