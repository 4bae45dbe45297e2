//! `vigil join`: makes this node a member of a cluster.

use std::io::{Read, Write};
use std::time::{Duration, Instant};

use clap::Args;
use vigil_backend::{ClusterStatus, JoinRequest, JoinState, JoinStatus};
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_model::units::parse_duration;

use crate::args::template;
use crate::commands::documents::left_behind::LeftBehind;
use crate::commands::sync;
use crate::output::{print_json, stdout};
use crate::{Context, interrupt};

/// Maximum size of a ticket read from stdin.
const TICKET_BYTES_MAX: u64 = 4 * 1024;
/// Interval between polls for approval.
const ASK_EVERY: Duration = Duration::from_secs(2);
/// How long a node that joined may take to learn that it is a member. Until then it requires a token from every client.
const INTRODUCED_WITHIN: Duration = Duration::from_secs(10);
/// Timeout for the node to restart in its new cluster.
const RESTART_TIMEOUT: Duration = Duration::from_secs(60);
/// Interval between polls for the restarted node.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Arguments of `vigil join`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil join vigil1aeaq…\n  \
        vigil join - --wait < ticket\n  \
        vigil join site-a.example:7701 --wait     no ticket: an operator approves there\n",
    help_template = template()
)]
pub(crate) struct JoinArgs {
    /// Ticket from `vigil invite` (- reads it from stdin), or the peer address of a member as HOST:PORT
    #[arg(value_name = "TICKET|HOST:PORT")]
    target: String,
    /// Wait until the node is approved and in sync, or until the timeout
    #[arg(long, value_parser = parse_duration, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "10m")]
    wait: Option<Duration>,
}

/// Runs `vigil join`.
pub(crate) fn run(context: &Context, args: &JoinArgs) -> Result<Exit, Failure> {
    let target = target(&args.target)?;
    let client = context.client()?;
    interrupt::watch(|| {});
    let until = args.wait.map(|wait| Instant::now() + wait);
    let left_behind = LeftBehind::export(&client);
    let outcome = match admitted(context, &client, &target, until) {
        Err(token_error) if token_error.code == "wrong_token" => {
            // A node only learns the cluster's tokens after joining. Until then it has none and accepts local requests
            // without one.
            let without = admitted(context, &client.clone().anonymous(), &target, until);
            without.map_err(|failure| if failure.exit == Exit::Denied { token_error } else { failure })
        }
        result => result,
    };
    left_behind.report(&outcome, |status| status.state == JoinState::Joined);
    let mut status = outcome?;
    // Taken out, so that it is not printed.
    let pass = status.pass.take();
    if status.state != JoinState::Joined {
        show(context, &status, &waiting(&status))?;
        return Ok(Exit::Partial);
    }
    show(context, &status, &joined(&status))?;
    let Some(until) = until else { return Ok(Exit::Ok) };
    let back_by = until.max(Instant::now() + RESTART_TIMEOUT);
    // The caller may have no credentials of the new cluster. A node of an earlier release gives no pass.
    let (client, introduced_by) = match pass {
        Some(pass) => {
            let client = client.anonymous();
            client.present(&pass);
            (client, None)
        }
        None => (client, Some(Instant::now() + INTRODUCED_WITHIN)),
    };
    come_back(&client, &status.cluster, introduced_by, back_by)?;
    Ok(match sync::until(context, client, None, until)? {
        sync::Progress::InSync | sync::Progress::WithoutHolder => Exit::Ok,
        sync::Progress::Behind => Exit::Partial,
    })
}

fn target(text: &str) -> Result<String, Failure> {
    let mut read = String::new();
    let text = if text == "-" {
        std::io::stdin().take(TICKET_BYTES_MAX).read_to_string(&mut read)?;
        read.trim()
    } else {
        text.trim()
    };
    let fault = |message: &str| {
        Failure::new(Exit::Usage, message)
            .hint("paste the whole line that `vigil invite` printed, or write HOST:PORT of a member's peer port")
    };
    if text.is_empty() || text.contains(char::is_whitespace) {
        return Err(fault("expected a ticket or an address"));
    }
    if !text.starts_with("vigil") && !text.contains(':') {
        return Err(fault(&format!("`{text}` is neither a ticket nor an address")));
    }
    Ok(text.to_owned())
}

/// Sends the join request and repeats it while it is pending and time remains.
fn admitted(context: &Context, client: &Client, target: &str, until: Option<Instant>) -> Result<JoinStatus, Failure> {
    let mut instructions_shown = false;
    loop {
        let bytes = client.post_json("/v1/join", &[], &JoinRequest { target: target.to_owned() })?;
        let status: JoinStatus = read_json(&bytes)?;
        if let Some(warning) = &status.warning {
            crate::output::print_stderr(&format!("warning: {warning}"));
        }
        if status.state == JoinState::Joined || until.is_none_or(|until| Instant::now() + ASK_EVERY >= until) {
            return Ok(status);
        }
        if !instructions_shown {
            context.style.note(&waiting(&status));
            instructions_shown = true;
        }
        std::thread::sleep(ASK_EVERY);
    }
}

fn show(context: &Context, status: &JoinStatus, text: &str) -> Result<(), Failure> {
    if context.style.json {
        return print_json(&serde_json::to_vec(status).expect("plain fields have a JSON form"));
    }
    let mut out = stdout();
    writeln!(out, "{text}")?;
    Ok(out.flush()?)
}

fn joined(status: &JoinStatus) -> String {
    format!("joined cluster {}, let in by {}", status.cluster, status.by)
}

fn waiting(status: &JoinStatus) -> String {
    format!(
        "{} must let this node in, if both show the same words\n  words    {}\n  there    vigil peers\n           vigil \
         peers approve THIS-NODE",
        status.by, status.words
    )
}

/// Waits until the node has restarted in the new cluster and connected to a member. The join response is sent before
/// the old instance stops.
///
/// The node refuses every client until it has learned that it is a member. After `introduced_by`, a refusal is blamed
/// on the client's credentials.
fn come_back(client: &Client, cluster: &str, introduced_by: Option<Instant>, until: Instant) -> Result<(), Failure> {
    loop {
        std::thread::sleep(POLL_INTERVAL);
        let found: Result<ClusterStatus, Failure> = client.fetch_json("/v1/cluster", &[]);
        let late = Instant::now() >= until;
        match found {
            Ok(found) if found.cluster == cluster && found.connected > 0 => return Ok(()),
            Err(failure) if failure.exit == Exit::Denied && introduced_by.is_some_and(|by| Instant::now() >= by) => {
                let message = format!("the node joined; whether it is in sync cannot be checked: {}", failure.message);
                let hint = "vigil sync --wait --token-file FILE, with a token of the cluster";
                return Err(Failure { code: failure.code, ..Failure::new(Exit::Denied, message).hint(hint) });
            }
            Err(failure) if late && failure.exit != Exit::Denied => return Err(failure),
            _ if late => {
                let failure = Failure::new(Exit::Partial, "the node joined, but has not reached any member since");
                return Err(failure.hint("`vigil peers` says why"));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_are_tickets_or_addresses() {
        assert_eq!(target(" vigil1abc\n").ok().as_deref(), Some("vigil1abc"));
        assert_eq!(target("site-a:7701").ok().as_deref(), Some("site-a:7701"));
        for wrong in ["", "site-a", "vigil1abc def"] {
            assert_eq!(target(wrong).map_err(|failure| failure.exit), Err(Exit::Usage), "{wrong}");
        }
    }

    #[test]
    fn join_messages_are_readable() {
        let status = JoinStatus {
            by: "site-a".into(),
            cluster: "7f3a".into(),
            words: "copper lantern orbit tidy".into(),
            ..JoinStatus::default()
        };
        assert_eq!(joined(&status), "joined cluster 7f3a, let in by site-a");
        assert!(waiting(&status).contains("words    copper lantern orbit tidy"));
    }
}
