//! `vigil act plan` and `request`.

use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use vigil_actions::Verb;
use vigil_backend::{ActionPreview, ActionRequest, ActionState, ActionView};
use vigil_client::{Exit, Failure, read_json, read_list};
use vigil_model::units::parse_duration;

use super::show::{plan_text, report};
use super::{path_of, print, worst};
use crate::Context;
use crate::commands::alerts::me;
use crate::output::{print_json, print_stderr};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Args)]
pub(super) struct ActionArgs {
    /// block, block-domain, quarantine, disable-user, restart, kill, run or isolate
    #[arg(value_name = "ACTION")]
    verb: Verb,
    /// Addresses, domains, paths, users, services or process ids; for run, a program and its arguments
    #[arg(value_name = "TARGET")]
    targets: Vec<String>,
    /// How long the effect lasts: 30m, 2h, 7d [default: as in the executor's file]
    #[arg(long = "for", value_name = "DURATION")]
    duration: Option<String>,
    /// The member on whose host it runs [default: the node that is asked]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Go no further than this mode, even if the host allows more
    #[arg(long, alias = "level", value_parser = ["observe", "simulate", "approve", "automatic"])]
    mode: Option<String>,
    /// Why it is needed, shown to the approvers
    #[arg(short = 'm', long, value_name = "TEXT")]
    reason: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct RequestArgs {
    #[command(flatten)]
    action: ActionArgs,
    /// Show it in the timeline of this incident
    #[arg(long, value_name = "ID")]
    incident: Option<String>,
    /// Start after this action, and revert that one on failure
    #[arg(long, value_name = "ID")]
    after: Vec<String>,
    /// Actions with a higher priority start first
    #[arg(long, default_value_t = 0, allow_negative_numbers = true, value_name = "N")]
    priority: i32,
    /// Repeat a failed attempt this often
    #[arg(long, default_value_t = 0, value_name = "N")]
    retries: u32,
    /// How long to wait for the host's answer
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    wait: Duration,
}

impl ActionArgs {
    /// Returns one request for each target, with the other fields of `common`.
    fn requests(mut self, common: ActionRequest) -> Result<Vec<ActionRequest>, Failure> {
        if self.targets.is_empty() {
            if self.verb != Verb::Isolate {
                return Err(Failure::new(Exit::Usage, format!("`{}` needs a target", self.verb)));
            }
            self.targets.push(String::new());
        }
        let common = ActionRequest {
            verb: self.verb.name().to_owned(),
            arguments: if self.verb == Verb::Run { self.targets.split_off(1) } else { Vec::new() },
            duration: self.duration,
            node: self.node,
            level: self.mode,
            reason: self.reason.unwrap_or_default(),
            by: me(),
            ..common
        };
        Ok(self.targets.into_iter().map(|target| ActionRequest { target, ..common.clone() }).collect())
    }
}

pub(super) fn plan(context: &Context, args: ActionArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    for request in args.requests(ActionRequest::default())? {
        let bytes = client.post_json("/v1/actions/plan", &[], &request)?;
        if context.style.json {
            print_json(&bytes)?;
            continue;
        }
        let preview: ActionPreview = read_json(&bytes)?;
        print(&plan_text(&preview.plan))?;
        if !preview.caveat.is_empty() {
            print_stderr(&format!("warning: {}", preview.caveat));
        }
    }
    context.style.note("nothing was changed");
    Ok(Exit::Ok)
}

pub(super) fn request(context: &Context, args: RequestArgs) -> Result<Exit, Failure> {
    let common = ActionRequest {
        incident: args.incident.unwrap_or_default(),
        after: args.after,
        priority: args.priority,
        retries: args.retries,
        ..ActionRequest::default()
    };
    let client = context.client()?;
    let bytes = client.post_json("/v1/actions", &[], &json!({ "actions": args.action.requests(common)? }))?;
    let begun = Instant::now();
    let mut exit = Exit::Ok;
    for mut action in read_list::<ActionView>(&bytes, "actions")? {
        if !context.style.json {
            print(&action.id)?;
        }
        while is_in_progress(&action, args.retries) && begun.elapsed() < args.wait {
            action = client.fetch_json(&path_of(&action.id), &[])?;
            if is_in_progress(&action, args.retries) {
                std::thread::sleep(POLL_INTERVAL);
            }
        }
        exit = worst(exit, report(context, &action, action.state.succeeded() == Some(false))?);
    }
    Ok(exit)
}

fn is_in_progress(action: &ActionView, retries: u32) -> bool {
    let may_retry = retries > 0 && action.state == ActionState::Queued;
    action.reachable && (action.unanswered || may_retry || action.state == ActionState::Running)
}
