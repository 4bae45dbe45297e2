//! `vigil peers lag`: shows the lag between this node and a peer per log, and why replication is stalled.

use std::io::Write;

use clap::Args;
use vigil_backend::LogLag;
use vigil_client::{Client, Exit, Failure, read_list};
use vigil_model::units::count_text;

use super::path;
use crate::Context;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, stdout};

/// Arguments of `vigil peers lag`.
#[derive(Debug, Args)]
pub(super) struct LagArgs {
    /// Name or id prefix of the peer
    peer: String,
    /// Show what is being done for each log, or why it is stalled
    #[arg(long)]
    explain: bool,
    /// Include logs that are in sync
    #[arg(long)]
    all: bool,
}

/// Fetches and prints the lag.
pub(super) fn run(context: &Context, client: &Client, args: &LagArgs) -> Result<Exit, Failure> {
    let bytes = client.fetch(&path(&args.peer, "/lag"), &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let logs: Vec<LogLag> = read_list(&bytes, "logs")?;
    let apart: Vec<&LogLag> = logs.iter().filter(|log| args.all || differs(log)).collect();
    let mut out = stdout();
    if !apart.is_empty() {
        out.write_all(table(&apart, args.explain).render(&context.style.uncut()).0.as_bytes())?;
    }
    out.flush()?;
    context.style.note(&summary(&logs, &args.peer));
    Ok(Exit::Ok)
}

fn differs(log: &LogLag) -> bool {
    log.theirs != Some(log.ours) || log.missing_bodies > 0
}

fn table(logs: &[&LogLag], explain: bool) -> Table {
    let heads = ["AUTHOR", "EPOCH", "OURS", "THEIRS", "WE LACK", "IT LACKS", "BODIES MISSING", "WHY"];
    let columns = if explain { heads.len() } else { heads.len() - 1 };
    let mut table = Table::new(heads.into_iter().take(columns));
    for log in logs {
        table.push(row(log).into_iter().take(columns).collect());
    }
    table
}

fn row(log: &LogLag) -> Vec<Cell> {
    let number = |n: u64| Cell::number(&if n == 0 { "-".into() } else { count_text(n) });
    vec![
        Cell::text(&log.author).paint(Paint::Bold),
        Cell::text(epoch(&log.log)).paint(Paint::Dim),
        Cell::number(&count_text(log.ours)),
        Cell::number(&log.theirs.map_or_else(|| "?".into(), count_text)),
        number(log.theirs.map_or(0, |theirs| theirs.saturating_sub(log.ours))),
        number(log.theirs.map_or(0, |theirs| log.ours.saturating_sub(theirs))),
        number(log.missing_bodies),
        Cell::text(&log.explanation),
    ]
}

/// Returns a prefix of a log's epoch. Together with the author it is enough to tell logs apart.
pub(crate) fn epoch(log: &str) -> &str {
    let epoch = log.split_once('.').map_or(log, |(_, epoch)| epoch);
    epoch.get(..8).unwrap_or(epoch)
}

fn summary(logs: &[LogLag], peer: &str) -> String {
    match logs.iter().filter(|log| differs(log)).count() {
        0 => format!("-- no log differs between this node and {peer} --"),
        1 => format!("-- 1 log differs between this node and {peer}, counted in blocks --"),
        apart => format!("-- {apart} logs differ between this node and {peer}, counted in blocks --"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::OutputStyle;
    use expect_test::expect;

    #[test]
    fn lag_is_shown_in_both_directions_with_its_reason() {
        let log = |author: &str, ours, theirs, missing_bodies, explanation: &str| LogLag {
            author: author.into(),
            log: "k3xq.aibqcdefghij".into(),
            ours,
            theirs,
            missing_bodies,
            explanation: explanation.into(),
        };
        let logs = [
            log("site-a", 10, Some(10), 0, ""),
            log("site-b", 10, Some(1_210), 0, "asked for 11 to 75"),
            log("site-c", 12, Some(7), 3, "their disk is full"),
            log("site-d", 4, None, 0, "has not reported this log"),
        ];
        let apart: Vec<&LogLag> = logs.iter().filter(|log| differs(log)).collect();
        expect![[r#"
            AUTHOR  EPOCH     OURS  THEIRS  WE LACK  IT LACKS  BODIES MISSING  WHY
            site-b  aibqcdef    10   1 210    1 200         -               -  asked for 11 to 75
            site-c  aibqcdef    12       7        -         5               3  their disk is full
            site-d  aibqcdef     4       ?        -         -               -  has not reported this log
        "#]]
        .assert_eq(&table(&apart, true).render(&OutputStyle::default()).0);
        assert!(!table(&apart, false).render(&OutputStyle::default()).0.contains("disk"));
        assert_eq!(summary(&logs, "x"), "-- 3 logs differ between this node and x, counted in blocks --");
        assert_eq!(summary(&logs[..1], "x"), "-- no log differs between this node and x --");
    }
}
