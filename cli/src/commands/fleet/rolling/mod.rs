//! `vigil fleet upgrade` and `restart`: take the members of a group through a restart, one at a time.
//!
//! The command drives this through routes that `375b0c6` has, and keeps no state: versions, logs and actions in the
//! cluster say how far an earlier run has come. A member's action is requested only at its turn, so none lies in wait.

mod claim;
mod goal;
mod progress;
mod roster;
mod safety;
#[cfg(test)]
mod tests;
mod turn;
mod view;

use std::time::{Duration, Instant};

use clap::Args;
use vigil_actions::Level;
use vigil_backend::ActionPreview;
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_model::units::parse_duration;

use self::goal::{Goal, Release};
use self::roster::{Roster, Row, Standing, names};
use self::turn::{Driver, Outcome, POLL_INTERVAL};
use self::view::View;
use crate::Context;
use crate::output::one_line;
use crate::prompt::confirm;

/// A node waits only briefly for another member's plan.
const PLAN_ATTEMPTS: usize = 3;

#[derive(Debug, Args)]
pub(super) struct UpgradeArgs {
    #[command(flatten)]
    group: GroupArgs,
    /// The version that the members must then run, as `vigil peers` shows it
    #[arg(long, value_name = "VERSION", default_value = vigil_runtime::VERSION)]
    to: Release,
}

#[derive(Debug, Args)]
pub(super) struct GroupArgs {
    /// Names of members, which may end with * [default: all]
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Only the members with this label
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = parse_label)]
    labels: Vec<(String, String)>,
    /// Leave this member out, and go on although it has not recovered from its restart
    #[arg(long, value_name = "NAME")]
    skip: Vec<String>,
    /// How long to wait until a member may go, and then until it is back
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = parse_duration)]
    within: Duration,
    /// How long to wait for offline members once the others are done
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = parse_duration)]
    wait_offline: Duration,
    /// Show the order, and what each host allows; restart nothing
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

#[derive(Debug, thiserror::Error)]
#[error("expected NAME=VALUE")]
struct InvalidLabel;

fn parse_label(text: &str) -> Result<(String, String), InvalidLabel> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or(InvalidLabel)
}

pub(super) fn upgrade(context: &Context, args: UpgradeArgs) -> Result<Exit, Failure> {
    run(context, &args.group, &Goal::Upgrade(args.to))
}

pub(super) fn restart(context: &Context, args: &GroupArgs) -> Result<Exit, Failure> {
    run(context, args, &Goal::Restart)
}

fn run(context: &Context, args: &GroupArgs, goal: &Goal) -> Result<Exit, Failure> {
    let client = context.client()?;
    let mut driver = Driver::new(context, client.clone(), goal, &args.skip, args.within);
    let mut view = driver.observer.observe()?;
    let mut roster = Roster::new(args, goal, &view)?;
    let mut rows = roster.rows(&view);
    for row in rows.iter_mut().filter(|row| row.state == Standing::Due) {
        row.detail = check_host(&client, goal, &row.name)?;
    }
    if args.dry_run {
        note_obstacles(&mut rows, &driver.observe()?, &args.skip);
        roster::print(context, &rows)?;
        context.style.note("nothing was changed");
        return Ok(Exit::Ok);
    }
    let affected = names(&rows, |state| matches!(state, Standing::Due | Standing::Offline));
    if !affected.is_empty() {
        confirm(&format!("Run `{}` on {}, one at a time?", goal.program(), affected.join(", ")), args.yes)?;
    }
    // Nobody watches over a skipped member, so it must not find an action when it returns.
    for action in view.restarts.iter().filter(|it| turn::is_waiting(it) && args.skip.contains(&it.node)) {
        turn::withdraw(&client, &action.id, "its member is skipped")?;
    }

    driver.handle_interrupt();
    let result = take_turns(&mut driver, &mut roster, &mut view, args.wait_offline);
    let rows = roster.rows(&view);
    let printed = roster::print(context, &rows);
    conclude(goal, &rows, result)?;
    printed.map(|()| Exit::Ok)
}

/// Asks a host for its plan, so that a missing entry stops the command before any member goes. Says what it allows.
fn check_host(client: &Client, goal: &Goal, name: &str) -> Result<String, Failure> {
    let program = goal.program();
    let refusal = |why: &str| {
        let hint = format!("allow it under `actions.run` in the executor's file there, or pass `--skip {name}`");
        Failure::new(Exit::No, one_line(&format!("{name} cannot run `{program}`, so nothing was changed: {why}")))
            .hint(hint)
    };
    let ask = || client.post_json("/v1/actions/plan", &[], &goal.request(name));
    let mut answer = ask();
    for _ in 1..PLAN_ATTEMPTS {
        if answer.as_ref().is_err_and(|failure| failure.exit == Exit::Unreachable) {
            answer = ask();
        }
    }
    let ActionPreview { plan, caveat } = match answer {
        Err(failure) if failure.exit == Exit::Denied => return Err(failure),
        answer => read_json(&answer.map_err(|failure| refusal(&failure.message))?)?,
    };
    match plan.level {
        _ if !caveat.is_empty() => Err(refusal(&caveat)),
        Level::Automatic => Ok("needs no approval".to_owned()),
        Level::Approve if plan.approvers.len() < plan.approvals_required as usize => {
            Err(refusal("it lists too few approvers besides you"))
        }
        Level::Approve => Ok(format!("needs {} of {}", plan.approvals_required, plan.approvers.join(", "))),
        level => Err(refusal(&format!("its level is `{level}`"))),
    }
}

fn note_obstacles(rows: &mut [Row], view: &View, skipped: &[String]) {
    for row in rows.iter_mut().filter(|row| row.state == Standing::Due) {
        if let Some(Err(obstacle)) = view.member(&row.name).map(|member| view.check_may_go(member, skipped, None)) {
            row.detail += &one_line(&format!("; it would wait, because {obstacle}"));
        }
    }
}

/// Goes on until no member is due, or one fails. `view` is then the latest one.
fn take_turns(
    driver: &mut Driver<'_>,
    roster: &mut Roster<'_>,
    view: &mut View,
    wait_offline: Duration,
) -> Result<(), Failure> {
    let mut idle_since = Instant::now();
    loop {
        *view = driver.observe()?;
        let rows = roster.rows(view);
        let Some(&name) = names(&rows, |state| state == Standing::Due).first() else {
            let offline = names(&rows, |state| state == Standing::Offline);
            if offline.is_empty() || idle_since.elapsed() >= wait_offline {
                return Ok(());
            }
            driver.note(&format!("waiting for {} to come online", offline.join(", ")));
            std::thread::sleep(POLL_INTERVAL);
            continue;
        };
        match driver.take_turn(name) {
            Ok(Outcome::Back) => {
                driver.note(&format!("{name}: restarted, healthy and in sync"));
                roster.done.insert(name.to_owned());
            }
            Ok(Outcome::Postponed) => {}
            Err(failure) => {
                roster.stopped_at = Some(name.to_owned());
                if let Ok(latest) = driver.observer.observe() {
                    *view = latest;
                }
                return Err(failure);
            }
        }
        idle_since = Instant::now();
    }
}

/// Fails unless the whole group is done, and says how to go on.
fn conclude(goal: &Goal, rows: &[Row], result: Result<(), Failure>) -> Result<(), Failure> {
    let left = names(rows, Standing::is_unfinished);
    let resume = match goal {
        Goal::Upgrade(_) => "run this command again".to_owned(),
        Goal::Restart => format!("run: vigil fleet restart {}", left.join(" ")),
    };
    match result {
        Ok(()) if left.is_empty() => Ok(()),
        Ok(()) => {
            let hint = format!("do those that are `manual` by hand; once the others are online and healthy, {resume}");
            Err(Failure::new(Exit::Partial, format!("not done yet: {}", left.join(", "))).hint(hint))
        }
        Err(mut failure) => {
            let remedy = failure.hint.take().unwrap_or_else(|| "remove the cause".to_owned());
            Err(failure.hint(format!("{remedy}; then {resume}")))
        }
    }
}
