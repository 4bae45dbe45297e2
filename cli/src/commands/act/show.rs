//! `vigil act list` and `show`, and the texts of plans and results.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use vigil_actions::{Level, Plan};
use vigil_backend::{ActionList, ActionState, ActionView};
use vigil_client::{Exit, Failure, read_json};
use vigil_model::units::duration_text;

use super::{path_of, print, stop};
use crate::Context;
use crate::commands::alerts::front;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, one_line, print_json, print_stderr, relative_time};

const OPEN: [ActionState; 5] = [
    ActionState::Queued,
    ActionState::AwaitingApproval,
    ActionState::Running,
    ActionState::Active,
    ActionState::Reverting,
];

#[derive(Debug, Default, Args)]
pub(super) struct ListArgs {
    /// Include actions that have ended
    #[arg(short, long)]
    all: bool,
    /// Show at most this many, the newest first [default: 100]
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
}

pub(super) fn list(context: &Context, args: &ListArgs) -> Result<Exit, Failure> {
    let mut query = Vec::from_iter(args.limit.map(|limit| ("limit", limit.to_string())));
    if !args.all {
        query.extend(OPEN.map(|state| ("state", state.to_string())));
    }
    let bytes = context.client()?.fetch("/v1/actions", &query)?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let listed: ActionList = read_json(&bytes)?;
    if listed.actions.is_empty() {
        context.style.note(if args.all { "there is no action" } else { "no action waits or is in force" });
    } else {
        table(&listed.actions).print(&context.style)?;
    }
    if listed.more {
        print_stderr("there are more actions; raise --limit");
    }
    if listed.stop.since.is_some() {
        print_stderr(&stop::text(&listed.stop));
    }
    Ok(Exit::Ok)
}

fn table(actions: &[ActionView]) -> Table {
    let now = relative_time::now();
    let mut table = Table::new(["ID", "STATE", "LEFT", "NODE", "ACTION", "BY", "DETAIL"]);
    for action in actions {
        let left = action.until.as_ref().and_then(|until| relative_time::until(until, now));
        let paint = if OPEN.contains(&action.state) { Paint::Yellow } else { Paint::Dim };
        table.push(vec![
            Cell::text(front(&action.id)),
            Cell::text(&state_text(action)).paint(paint),
            Cell::text(left.as_deref().unwrap_or("-")),
            Cell::text(&action.node),
            Cell::text(&action.summary),
            Cell::text(&action.by),
            Cell::text(&detail(action)),
        ]);
    }
    table
}

pub(super) fn show(context: &Context, id: &str) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch(&path_of(id), &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let action: ActionView = read_json(&bytes)?;
    let mut history = Table::new(Vec::<String>::new());
    for entry in &action.history {
        let what = entry.about.strip_prefix(&format!("{}: ", action.summary)).unwrap_or(&entry.about);
        history.push(vec![
            Cell::text(&entry.at).paint(Paint::Dim),
            Cell::text(what),
            Cell::text(&entry.by),
            Cell::text(&entry.note),
        ]);
    }
    let plan = plan_of(&action)?.map(|plan| plan_text(&plan) + "\n").unwrap_or_default();
    print(&format!("{}\n\n{plan}{}", headline(&action), history.render(&context.style.uncut()).0))?;
    Ok(Exit::Ok)
}

pub(super) fn plan_of(action: &ActionView) -> Result<Option<Plan>, Failure> {
    action.plan.as_ref().map(|text| read_json(text.as_bytes())).transpose()
}

/// Formats a plan. No line is cut, because people sign what they read here.
pub(super) fn plan_text(plan: &Plan) -> String {
    let request = &plan.request;
    let duration = request.seconds.map(|seconds| format!(" for {}", duration_text(Duration::from_secs(seconds))));
    let meaning = match plan.level {
        Level::Off => "this host does not allow the action",
        Level::Observe => "the request is only recorded",
        Level::Simulate => "everything is checked, and nothing is changed",
        Level::Approve => "it starts once it is approved",
        Level::Automatic => "it starts without approval, within the host's rate limit",
    };
    let approvers = match &plan.approvers[..] {
        _ if plan.level < Level::Approve => String::new(),
        [] => "nobody".to_owned(),
        names => format!("{} of {}", plan.approvals_required, names.join(", ")),
    };
    let lines = [
        ("Action", format!("{}{}", request.action, duration.unwrap_or_default())),
        ("Host", plan.host.clone()),
        ("Effect", plan.effects.join(" ")),
        ("Risk", format!("{}. {}", plan.risk, plan.warning)),
        ("Mode", format!("{}: {meaning}", plan.level)),
        ("Approvers", approvers),
        ("Requester", request.requester.clone()),
        ("Workflow", request.policy.clone()),
        ("Reason", request.reason.clone()),
    ];
    let mut text = String::new();
    for (name, value) in lines.iter().filter(|(_, value)| !value.is_empty()) {
        text += &format!("{name:<11}{}\n", one_line(value));
    }
    text
}

/// Says what has become of a request or decision, and returns the exit code for that.
pub(super) fn report(context: &Context, action: &ActionView, has_failed: bool) -> Result<Exit, Failure> {
    let is_open = action.unanswered || matches!(action.state, ActionState::Queued | ActionState::Running);
    if context.style.json {
        print(&json!(action).to_string())?;
    } else if has_failed || is_open {
        print_stderr(&headline(action));
    } else {
        context.style.note(&headline(action));
        if action.state == ActionState::AwaitingApproval {
            context.style.note(&format!("approvers run: vigil act approve {} --key FILE", front(&action.id)));
        }
    }
    if has_failed {
        return Ok(Exit::No);
    }
    Ok(if is_open { Exit::Partial } else { Exit::Ok })
}

fn headline(action: &ActionView) -> String {
    let line = format!("{} on {}: {}", action.summary, action.node, state_text(action));
    let detail = detail(action);
    one_line(&if detail.is_empty() { line } else { format!("{line} ({detail})") })
}

fn state_text(action: &ActionView) -> String {
    action.state.as_str().replace('_', " ")
}

fn detail(action: &ActionView) -> String {
    let node = &action.node;
    match (action.unanswered, action.reachable) {
        (true, true) => format!("recorded, but {node} has not answered yet"),
        (true, false) => format!("recorded, but {node} is unreachable"),
        (false, false) if OPEN.contains(&action.state) => format!("as last reported; {node} is unreachable"),
        (false, _) => action.detail.clone(),
    }
}
