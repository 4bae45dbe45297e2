//! `vigil privacy erase`: counts the events, asks for confirmation, erases them and waits for all members.

use std::collections::BTreeSet;
use std::io::Write;
use std::time::{Duration, Instant};

use clap::Args;
use vigil_backend::{
    ErasureRequest, ErasureStarted, ErasureState, ErasureStatus, MemberErasure, MemberErasureState, PeerState,
    PeerStatus,
};
use vigil_client::{Client, Exit, Failure, read_json, read_list};
use vigil_model::units::count_text;

use super::{event_counts, status};
use crate::Context;
use crate::args::template;
use crate::output::{Paint, one_line, print_json, print_stderr, stdout};
use crate::prompt::confirm;

/// Timeout for finding the events.
const TIME_LIMIT: Duration = Duration::from_secs(700);
/// Interval between progress polls.
const EVERY: Duration = Duration::from_millis(500);

/// Arguments of `vigil privacy erase`.
#[derive(Debug, Default, Args)]
#[command(
    before_help = "Shows the counts and asks for confirmation before erasing. Exit codes: 0 done (with --wait: on \
        every member that can be reached), 1 not confirmed, or a legal hold keeps some, \
        6 a member has not finished yet, or this node could not search all events.\n\n\
        Examples:\n  \
        vigil privacy erase --where 'user.email:\"anna@x.example\"' --dry-run\n  \
        vigil privacy erase --where 'user.email:\"anna@x.example\"' --reason 'request 17' --wait\n  \
        vigil privacy erase --series 'logins_total{user=\"anna\"}' --reason 'request 17' --wait\n  \
        vigil privacy erase --event ID --event ID --reason 'leaked key' -y\n",
    help_template = template()
)]
pub(super) struct EraseArgs {
    /// Erase the event with this _id; repeatable
    #[arg(long = "event", value_name = "ID", conflicts_with = "search", required_unless_present = "search")]
    events: Vec<String>,
    /// Erase the events that match this filter. The filter is never stored in clear text in a log
    #[arg(long = "where", value_name = "VQL", group = "search")]
    filter: Option<String>,
    /// Erase the metric series that match this PromQL selector. It is kept as secret as a filter
    #[arg(long, value_name = "SELECTOR", group = "search")]
    series: Option<String>,
    /// Only events from this time on: 2026-01-31T12:00:00Z, 2026-01-31, -15d
    #[arg(long, allow_hyphen_values = true, requires = "search", value_name = "TIME")]
    from: Option<String>,
    /// Only events before this time
    #[arg(long, allow_hyphen_values = true, requires = "search", value_name = "TIME")]
    to: Option<String>,
    /// Only events of these classes [default: all but control]
    #[arg(long = "class", value_delimiter = ',', requires = "filter", value_name = "CLASS,…")]
    classes: Vec<String>,
    /// Reason; it stays in the log of every node forever, so do not name anyone in it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    reason: String,
    /// Only count the events
    #[arg(long)]
    dry_run: bool,
    /// Do not keep the filter: matching events that arrive later are not erased
    #[arg(long)]
    no_late: bool,
    /// Wait up to --timeout for the receipts of all reachable members
    #[arg(long)]
    wait: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

impl EraseArgs {
    fn request(&self, dry_run: bool) -> ErasureRequest {
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        ErasureRequest {
            ids: self.events.clone(),
            filter: text(&self.filter),
            series: text(&self.series),
            from: text(&self.from),
            to: text(&self.to),
            classes: self.classes.clone(),
            reason: self.reason.clone(),
            dry_run,
            no_late: self.no_late,
        }
    }
}

/// Erases events that another command found, as `--event` does.
pub(crate) fn erase_events(context: &Context, events: Vec<String>, reason: String, yes: bool) -> Result<Exit, Failure> {
    run(context, EraseArgs { events, reason, yes, ..EraseArgs::default() })
}

/// Runs `vigil privacy erase`.
pub(super) fn run(context: &Context, args: EraseArgs) -> Result<Exit, Failure> {
    if !args.dry_run && args.reason.trim().is_empty() {
        return Err(Failure::new(Exit::Usage, "an erasure needs --reason")
            .hint("such as --reason 'request 17'; it stays in the log forever, so do not name anyone in it"));
    }
    let client = context.client()?.with_timeout(TIME_LIMIT.max(context.global.timeout));
    let bytes = client.post_json("/v1/privacy/erase", &[], &args.request(true))?;
    let counted: ErasureStarted = read_json(&bytes)?;
    if args.dry_run && context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    if !context.style.json {
        show(context, &counted)?;
    }
    print_warnings(context, &counted);
    if args.dry_run {
        return Ok(Exit::Ok);
    }
    let number = counted.found.events + counted.found.unknown;
    if number == 0
        && counted.found.accounts.is_empty()
        && counted.found.subscriptions.is_empty()
        && counted.found.assets.is_none()
        && !counted.members_search
        && (!args.events.is_empty() || args.no_late)
    {
        context.style.note("nothing to erase");
        return Ok(warn_if_incomplete(context, &args, &counted, Exit::Ok));
    }
    confirm(&question(&args, number, &counted), args.yes)?;
    let bytes = client.post_json("/v1/privacy/erase", &[], &args.request(false))?;
    let started: ErasureStarted = read_json(&bytes)?;
    if context.style.json && !args.wait {
        print_json(&bytes)?;
    }
    print_started(context, &started);
    let mut exit = Exit::Ok;
    let mut requests: Vec<_> = started.account_requests.iter().collect();
    if started.records > 0 {
        requests.extend(&started.request);
    }
    if args.wait {
        for request in requests {
            let waited = wait(context, &client, request)?;
            exit = if matches!(exit, Exit::Ok) { waited } else { exit };
        }
    }
    Ok(warn_if_incomplete(context, &args, &started, exit))
}

/// Warns of events that this node could not search. A node of an earlier release does not have its members search them.
fn warn_if_incomplete(context: &Context, args: &EraseArgs, started: &ErasureStarted, exit: Exit) -> Exit {
    if started.members_search {
        // With `--wait`, the exit code already tells whether they have.
        return if args.wait || event_counts::doubts(&started.found, &context.style).is_empty() {
            exit
        } else {
            Exit::Partial
        };
    }
    let doubts = event_counts::doubts(&started.found, &context.style);
    if !args.events.is_empty() || doubts.is_empty() {
        return exit;
    }
    doubts.iter().for_each(|line| context.style.note(line));
    let line = "matching events may remain: this node could not search all events; \
        repeat the command on a node that holds them all, with its members connected and its cold storage available";
    context.style.note(&context.style.paint_error(Paint::Yellow, line));
    if matches!(exit, Exit::Ok) { Exit::Partial } else { exit }
}

fn show(context: &Context, counted: &ErasureStarted) -> Result<(), Failure> {
    let mut out = stdout();
    out.write_all(event_counts::text(&counted.found, &context.style).as_bytes())?;
    out.flush()?;
    event_counts::doubts(&counted.found, &context.style).iter().for_each(|line| context.style.note(line));
    if counted.members_search {
        context.style.note("other members may hold more: each searches its own events when the erasure is requested");
    }
    Ok(())
}

/// Says what the erasure leaves, even with `--quiet`: the receipt repeats it without the ids.
fn print_warnings(context: &Context, counted: &ErasureStarted) {
    // Without `--json`, the report of each account has shown its own.
    let of_accounts =
        counted.found.accounts.iter().filter(|_| context.style.json).flat_map(|account| &account.warnings);
    for warning in of_accounts.chain(&counted.warnings) {
        print_stderr(&context.style.paint_error(Paint::Yellow, &one_line(warning)));
    }
}

fn question(args: &EraseArgs, events: u64, counted: &ErasureStarted) -> String {
    let accounts = counted.found.accounts.len();
    let elsewhere = if counted.members_search { ", those that other members find" } else { "" };
    let late = if args.events.is_empty() && !args.no_late { ", and those that match and arrive late" } else { "" };
    let accounts = if accounts > 0 { format!("{accounts} user accounts and ") } else { String::new() };
    let subscriptions = counted.found.subscriptions.len();
    let accounts = if subscriptions > 0 { format!("{accounts}{subscriptions} subscriptions and ") } else { accounts };
    let series = counted.found.series.as_ref().map(|found| format!("{} series and ", count_text(found.series)));
    let series = series.unwrap_or_default();
    let assets = if counted.found.assets.is_some() { "the person's entries among the assets and " } else { "" };
    format!(
        "{accounts}{assets}{series}{} events{elsewhere}{late} will be permanently destroyed on every node. Erase?",
        count_text(events)
    )
}

fn print_started(context: &Context, started: &ErasureStarted) {
    for request in &started.account_requests {
        context.style.note(&format!("request {request}: an account, assets or subscriptions"));
    }
    let Some(request) = &started.request else { return };
    let except = match started.found.held {
        0 => String::new(),
        held => format!(", except the {} under a legal hold", count_text(held)),
    };
    let outcome = if started.found.events + started.found.unknown > 0 {
        "no query of this node finds them any more"
    } else {
        if started.members_search { "no events found here" } else { "no events found" }
    };
    context.style.note(&format!("request {request}: {outcome}{except}"));
    if let Some(until) = &started.late_until {
        context.style.note(&format!("the filter is kept on this node until {until}, for events that arrive late"));
    }
    if started.records > 0 || !started.account_requests.is_empty() {
        context.style.note("to follow the progress: vigil privacy status");
    }
}

/// Waits until every reachable member has a receipt, or until the timeout.
fn wait(context: &Context, client: &Client, request: &str) -> Result<Exit, Failure> {
    let until = Instant::now() + context.global.timeout;
    let mut reported = BTreeSet::new();
    loop {
        let bytes = client.fetch("/v1/privacy/erasures", &[("request", request.to_owned())])?;
        let erasures: Vec<ErasureStatus> = read_list(&bytes, "erasures")?;
        let Some(erasure) = erasures.into_iter().next() else {
            return Err(Failure::new(Exit::No, format!("the node does not know the request {request}")));
        };
        let (waiting, finished): (Vec<_>, Vec<_>) =
            erasure.members.iter().partition(|member| member.state == MemberErasureState::Waiting);
        // A member reports again when others add events to the request.
        for line in finished.iter().map(|member| format!("{}: {}", status::name(member), status::outcome(member))) {
            if reported.insert(line.clone()) {
                context.style.note(&line);
            }
        }
        let offline = offline_members(client)?;
        let is_stuck = |member: &&MemberErasure| {
            !member.removed && (offline.contains(&member.node) || !member.unreached.is_empty())
        };
        if Instant::now() >= until || waiting.iter().all(is_stuck) {
            return end(context, &bytes, &erasure, &waiting);
        }
        std::thread::sleep(EVERY);
    }
}

/// Returns the members that are currently unreachable.
fn offline_members(client: &Client) -> Result<Vec<String>, Failure> {
    let peers: Vec<PeerStatus> = read_list(&client.fetch("/v1/peers", &[])?, "peers")?;
    let is_away = |peer: &PeerStatus| matches!(peer.state, PeerState::Offline | PeerState::Connecting);
    Ok(peers.into_iter().filter(is_away).map(|peer| peer.name).collect())
}

fn end(context: &Context, bytes: &[u8], erasure: &ErasureStatus, waiting: &[&MemberErasure]) -> Result<Exit, Failure> {
    if context.style.json {
        print_json(bytes)?;
    } else {
        status::print(std::slice::from_ref(erasure), &context.style)?;
    }
    if !waiting.is_empty() {
        status::obstacles(erasure).for_each(|line| context.style.note(&line));
        let names: Vec<String> = waiting.iter().map(|member| status::name(member)).collect();
        let line = format!("not yet: {}; the request waits for them and finishes by itself", names.join(", "));
        context.style.note(&context.style.paint_error(Paint::Yellow, &line));
        return Ok(Exit::Partial);
    }
    Ok(if erasure.state == ErasureState::Held { Exit::No } else { Exit::Ok })
}
