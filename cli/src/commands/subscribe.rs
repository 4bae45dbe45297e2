//! `vigil subscribe`: prints the events of a subscription, and acknowledges each batch once it is written.

use std::io::{BufRead, Read, Write};
use std::time::Duration;

use clap::Args;
use serde::Deserialize;
use serde_json::value::RawValue;
use vigil_backend::ClusterFailure;
use vigil_backend::subscriptions::{AcknowledgeRequest, Gap, Subscription, SubscriptionRequest};
use vigil_client::{Client, Exit, Failure, Stream, StreamError, read_json, segment};
use vigil_model::units::events_text;

use crate::args::template;
use crate::output::log_line::log_line;
use crate::output::{OutputStyle, Paint, one_line, print_stderr, stdout};
use crate::{Context, interrupt};

/// More than the largest batch, each byte of which JSON may escape to six.
const LINE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Long, because a slow program behind a pipe holds up the output. A disconnect ends the lease at once.
const LEASE: &str = "10m";
/// Pause before a failed request is repeated.
const RETRY: Duration = Duration::from_millis(500);
/// How often the node is asked whether events are delayed.
const PROBLEM_INTERVAL: Duration = Duration::from_secs(3);

/// Arguments of `vigil subscribe`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil subscribe errors level:error --json\n  \
        vigil subscribe backfill --from-start --limit 1000 --json\n  \
        vigil subscribe tickets --class incidents --json\n",
    after_help = "A subscription exists on every full member, until `vigil subscriptions delete`. Several \
        readers of a name share its events. Events that were deleted before they were read are reported on stderr.",
    help_template = template()
)]
pub(crate) struct SubscribeArgs {
    /// Name of the subscription; it is created if it is new
    name: String,
    /// VQL filter; defaults to the stored one, or to all events. Several words are joined into one query
    #[arg(value_name = "QUERY")]
    query: Vec<String>,
    /// Start a new subscription with the oldest event instead of the present
    #[arg(long)]
    from_start: bool,
    /// Exit after this many events; 0 only creates the subscription
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    /// What to follow: logs (the default), traces, metrics, incidents, findings, audit or control
    #[arg(long)]
    class: Option<String>,
    /// Set an event aside once readers have failed on it N times; 0 for never. It is kept with the subscription
    #[arg(long, value_name = "N")]
    set_aside_after: Option<u32>,
}

/// A batch, or the reason why the stream ends.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Line {
    batch: String,
    events: Vec<Box<RawValue>>,
    gaps: Vec<Gap>,
    error: Option<ClusterFailure>,
}

struct Subscriber {
    client: Client,
    style: OutputStyle,
    path: String,
    /// `None` without a limit.
    events_left: Option<usize>,
    exit: Exit,
}

/// Runs until the limit is reached or it is interrupted.
pub(crate) fn run(context: &Context, args: SubscribeArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    interrupt::watch(|| {});
    let path = format!("/v1/subscriptions/{}", segment(&args.name));
    let query = Some(args.query.join(" ")).filter(|query| !query.trim().is_empty());
    let SubscribeArgs { class, from_start, set_aside_after, .. } = args;
    let request = SubscriptionRequest { query, class, from_start, set_aside_after };
    client.put(&path, &request)?;
    let classes = request.class.as_ref().map(std::slice::from_ref);
    super::match_count::note(context, request.query.as_deref().unwrap_or_default(), classes);
    watch_problems(context.client()?, path.clone(), context.style);
    let mut subscriber = Subscriber { client, style: context.style, path, events_left: args.limit, exit: Exit::Ok };
    while !subscriber.is_done() {
        let stream = subscriber.persist(|| subscriber.connect())?;
        subscriber.consume(stream)?;
    }
    Ok(subscriber.exit)
}

/// Warns of each new problem until the process ends. In the stream, delayed events look the same as none.
fn watch_problems(client: Client, path: String, style: OutputStyle) {
    std::thread::spawn(move || {
        let mut reported = None;
        loop {
            std::thread::sleep(PROBLEM_INTERVAL);
            // The reader of the stream reports a node that is away.
            let Ok(subscription) = client.fetch_json::<Subscription>(&path, &[]) else { continue };
            let problem = subscription.problem.clone().or_else(|| super::subscriptions::set_aside_text(&subscription));
            if let Some(text) = problem.as_ref().filter(|_| problem != reported) {
                warn(&style, text);
            }
            reported = problem;
        }
    });
}

fn warn(style: &OutputStyle, text: &str) {
    print_stderr(&style.paint_error(Paint::Yellow, &format!("warning: {}", one_line(text))));
}

impl Subscriber {
    fn is_done(&self) -> bool {
        self.events_left == Some(0)
    }

    fn connect(&self) -> Result<Stream, Failure> {
        let mut query = vec![("lease", LEASE.to_owned())];
        query.extend(self.events_left.map(|left| ("limit", left.to_string())));
        self.client.follow(&format!("{}/events", self.path), &query).map_err(|why| match why {
            StreamError::NoAnswer(why) => self.client.failure(&why),
            StreamError::Refused(reply) => reply.refused(),
        })
    }

    /// Repeats a request while the node is away or busy.
    fn persist<T>(&self, request: impl Fn() -> Result<T, Failure>) -> Result<T, Failure> {
        let mut has_warned = false;
        loop {
            match request() {
                Err(failure) if matches!(failure.exit, Exit::Unreachable | Exit::Partial) => {
                    if !std::mem::replace(&mut has_warned, true) {
                        warn(&self.style, &format!("{}; waiting for the node", failure.message));
                    }
                    std::thread::sleep(RETRY);
                }
                outcome => return outcome,
            }
        }
    }

    /// Handles batches until the limit or the end of the stream.
    fn consume(&mut self, mut stream: Stream) -> Result<(), Failure> {
        let mut text = Vec::new();
        while !self.is_done() {
            text.clear();
            if stream.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut text).is_err() || !text.ends_with(b"\n") {
                self.style.note(&format!("-- the connection to {} ended --", self.client.base()));
                std::thread::sleep(RETRY);
                break;
            }
            if !text.trim_ascii().is_empty() {
                self.handle(read_json(&text)?)?;
            }
        }
        Ok(())
    }

    fn handle(&mut self, line: Line) -> Result<(), Failure> {
        if let Some(ClusterFailure { code, message, .. }) = line.error {
            return Err(Failure { code, ..Failure::new(Exit::No, message) });
        }
        for gap in &line.gaps {
            let size = gap.events.map(|events| format!(" of up to {}", events_text(events))).unwrap_or_default();
            warn(&self.style, &format!("a gap{size}: {}", gap.message));
            self.exit = Exit::Partial;
        }
        self.print(&line.events)?;
        self.events_left = self.events_left.map(|left| left.saturating_sub(line.events.len()));
        let request = AcknowledgeRequest { batch: line.batch, count: None };
        match self.persist(|| self.client.post_json(&format!("{}/ack", self.path), &[], &request)) {
            Err(failure) if failure.code == "unknown_batch" => {
                warn(&self.style, "the node no longer knows the last batch, and may deliver its events again");
                Ok(())
            }
            outcome => outcome.map(drop),
        }
    }

    fn print(&self, events: &[Box<RawValue>]) -> Result<(), Failure> {
        let mut out = stdout();
        for event in events {
            match self.style.json {
                true => writeln!(out, "{}", event.get())?,
                false => writeln!(out, "{}", log_line(&read_json(event.get().as_bytes())?, false, &self.style))?,
            }
        }
        Ok(out.flush()?)
    }
}
