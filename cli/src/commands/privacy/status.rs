//! `vigil privacy status`: shows which members have completed each erasure and which are pending.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use vigil_backend::{ErasureState, ErasureStatus, MemberErasure, MemberErasureState, OUT_OF_REACH};
use vigil_client::{Exit, Failure, read_list};
use vigil_model::Timestamp;
use vigil_model::units::count_text;

use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, one_line, print_json, relative_time, stdout};

/// A member's search that takes longer may have another cause than the number of its events.
const USUAL_SEARCH: Duration = Duration::from_secs(60);

/// Arguments of `vigil privacy status`.
#[derive(Debug, Args)]
#[command(
    before_help = "Exit codes: 0 everything is done or within its time, 1 a member is late.\n\n\
        Examples:\n  vigil privacy status\n  vigil privacy status --request aeaq\n  vigil privacy status --json\n",
    help_template = template()
)]
pub(super) struct StatusArgs {
    /// Only the request with this id prefix
    #[arg(long, value_name = "ID")]
    request: Option<String>,
}

/// Fetches and prints the erasures.
pub(super) fn run(context: &Context, args: &StatusArgs) -> Result<Exit, Failure> {
    let query: Vec<(&str, String)> = args.request.iter().map(|request| ("request", request.clone())).collect();
    let bytes = context.client()?.fetch("/v1/privacy/erasures", &query)?;
    let erasures: Vec<ErasureStatus> = read_list(&bytes, "erasures")?;
    if context.style.json {
        print_json(&bytes)?;
    } else if erasures.is_empty() {
        context.style.note("no erasure has been requested");
    } else {
        print(&erasures, &context.style)?;
        erasures.iter().flat_map(obstacles).for_each(|line| context.style.note(&line));
        erasures.iter().filter_map(kept).for_each(|line| context.style.note(&line));
        context.style.note(OUT_OF_REACH);
    }
    let late = erasures.iter().any(|erasure| erasure.state == ErasureState::Late);
    Ok(if late { Exit::No } else { Exit::Ok })
}

/// Prints a line for each request and each of its members, and then what the requests leave.
pub(super) fn print(erasures: &[ErasureStatus], style: &OutputStyle) -> Result<(), Failure> {
    let mut out = stdout();
    out.write_all(table(erasures, relative_time::now()).render(style).0.as_bytes())?;
    for erasure in erasures.iter().filter(|erasure| !erasure.remains.is_empty()) {
        writeln!(out, "{} does not reach:", erasure.request)?;
        erasure.remains.iter().try_for_each(|place| writeln!(out, "  {}", one_line(place)))?;
    }
    Ok(out.flush()?)
}

fn table(erasures: &[ErasureStatus], now: Timestamp) -> Table {
    let mut table = Table::new(["REQUEST", "STATE", "SINCE", "DESTROYED", "ABSENT", "HELD", "WHO", "REASON"]);
    let ago = |time: &str| relative_time::age(time, now).map_or_else(|| "-".to_owned(), |age| format!("{age} ago"));
    for erasure in erasures {
        table.push(vec![
            Cell::text(&erasure.request).paint(Paint::Bold),
            Cell::text(erasure.state.as_str()).paint(paint(&erasure.state)),
            Cell::text(&ago(&erasure.at)),
            Cell::number(&format!("of {}", number(erasure.events))),
            Cell::number(""),
            Cell::number(""),
            Cell::text(&format!("by {}", erasure.by)),
            Cell::text(&erasure.reason),
        ]);
        for member in &erasure.members {
            let waits = member.state == MemberErasureState::Waiting;
            let count = |count: u64| {
                Cell::number(&if waits || ((member.removed || member.table.is_some()) && count == 0) {
                    "-".to_owned()
                } else {
                    number(count)
                })
            };
            table.push(vec![
                Cell::text(""),
                Cell::text(member.state.as_str()).paint(member_paint(&member.state)),
                Cell::text(&ago(&member.since)),
                count(member.destroyed),
                count(member.absent),
                count(member.held),
                Cell::text(&name(member)),
                Cell::text(""),
            ]);
        }
    }
    table
}

/// Returns how a member is shown.
pub(super) fn name(member: &MemberErasure) -> String {
    if member.removed { format!("{} (removed)", member.node) } else { member.node.clone() }
}

/// Explains what a request has not reached, and what to do about it.
pub(super) fn obstacles(erasure: &ErasureStatus) -> impl Iterator<Item = String> {
    erasure.members.iter().flat_map(|member| {
        let mut lines = member.unreached.clone();
        if member.removed && !lines.is_empty() {
            lines.push("any member whose archive.to reaches these objects erases from them".to_owned());
        } else if member.searching && lines.is_empty() {
            let is_slow =
                member.since.parse().is_ok_and(|since: Timestamp| since.plus(USUAL_SEARCH) < relative_time::now());
            let advice = if is_slow { "; if it runs an earlier release, upgrade it" } else { "" };
            lines.push(format!("has not finished searching its own events{advice}"));
        }
        lines.into_iter().map(|line| format!("{}: {}: {line}", erasure.request, name(member)))
    })
}

/// Summarizes a member's result for a request: "32 destroyed, 15 kept by a legal hold".
pub(super) fn outcome(member: &MemberErasure) -> String {
    if member.table.is_some() {
        let held = format!(", except for {} that a legal hold keeps", number(member.held));
        return format!("erased from its files{}", if member.held > 0 { &held } else { "" });
    }
    if member.removed && member.held == 0 {
        return "erased from its cold storage".to_owned();
    }
    let counts =
        [(member.destroyed, "destroyed"), (member.held, "kept by a legal hold"), (member.absent, "not on this node")];
    let listed = counts.iter().enumerate().filter(|(n, (count, _))| *n == 0 || *count > 0);
    listed.map(|(_, (count, what))| format!("{} {what}", number(*count))).collect::<Vec<_>>().join(", ")
}

/// Explains that a legal hold keeps a request from completing.
fn kept(erasure: &ErasureStatus) -> Option<String> {
    let most = erasure.members.iter().max_by_key(|member| member.held).filter(|member| member.held > 0)?;
    let request = &erasure.request;
    let outcome = outcome(most);
    Some(format!("{request}: {outcome} ({}); the rest is destroyed when the hold is released", most.node))
}

fn number(count: u64) -> String {
    count_text(count)
}

fn member_paint(state: &MemberErasureState) -> Paint {
    if *state == MemberErasureState::Done { Paint::Green } else { Paint::Yellow }
}

fn paint(state: &ErasureState) -> Paint {
    match state {
        ErasureState::Done => Paint::Green,
        ErasureState::Late => Paint::Red,
        _ => Paint::Yellow,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    #[test]
    fn the_share_that_a_hold_keeps_is_named() {
        let member = |destroyed, held, absent| MemberErasure {
            node: "site-a".into(),
            destroyed,
            held,
            absent,
            ..MemberErasure::default()
        };
        assert_eq!(outcome(&member(32, 15, 0)), "32 destroyed, 15 kept by a legal hold");
        assert_eq!(outcome(&member(0, 0, 47)), "0 destroyed, 47 not on this node");
        let of = |members| ErasureStatus { request: "aeaq".into(), members, ..ErasureStatus::default() };
        assert_eq!(kept(&of(vec![member(47, 0, 0)])), None);
        let line = kept(&of(vec![member(0, 0, 47), member(32, 15, 0)])).expect("a hold keeps some");
        assert!(line.starts_with("aeaq: 32 destroyed, 15 kept by a legal hold (site-a)"), "{line}");
    }

    #[test]
    fn each_member_has_a_receipt_or_is_waited_for() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().expect("a time");
        let member = |node: &str, state: &str, destroyed| MemberErasure {
            node: node.into(),
            state: state.into(),
            since: "2026-03-01T11:59:00Z".into(),
            destroyed,
            ..MemberErasure::default()
        };
        let erasure = ErasureStatus {
            request: "aeaq".into(),
            by: "site-a".into(),
            at: "2026-03-01T11:00:00Z".into(),
            reason: "request 17".into(),
            events: 1_204,
            state: "under way".into(),
            members: vec![member("site-a", "done", 1_204), member("site-b", "waiting", 0)],
            ..ErasureStatus::default()
        };
        expect![[r#"
            REQUEST  STATE      SINCE        DESTROYED  ABSENT  HELD  WHO        REASON
            aeaq     under way  1 h 0 m ago   of 1 204                by site-a  request 17
                     done       1 m 0 s ago      1 204       0     0  site-a
                     waiting    1 m 0 s ago          -       -     -  site-b
        "#]]
        .assert_eq(&table(&[erasure], now).render(&OutputStyle::default()).0);
    }
}
