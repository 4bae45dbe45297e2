//! `vigil doctor`: checks for problems and suggests a fix for each.

mod bundle;
mod encryption;
mod fleet;
pub(super) mod health;
mod holders;
mod host;
mod lake;
mod local;
mod peers;
mod redundancy;
mod remote;
mod schedules;
mod security;
mod series;
mod subscriptions;
mod tokens;
mod traces;
mod unparsed_lines;

use std::io::Write;
use std::path::PathBuf;

use clap::Args;
use serde::Serialize;
use vigil_backend::Status;
use vigil_client::{Client, Exit, Failure};
use vigil_settings::{Layers, Loaded, load};

use crate::Context;
use crate::args::{ConfigFlag, template};
use crate::commands::status;
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, stdout};
use bundle::{Bundle, Collector};

/// Arguments of `vigil doctor`.
#[derive(Debug, Args)]
#[command(before_help = "Examples:\n  vigil doctor\n  vigil doctor --cluster\n  vigil doctor --json\n  \
        vigil doctor --security\n  vigil doctor --bundle\n  \
        journalctl -u vigil -n 5000 | vigil doctor --bundle support.tar.gz --log -\n", help_template = template())]
pub(crate) struct DoctorArgs {
    /// Also ask every member for its problems
    #[arg(long, conflicts_with = "bundle")]
    cluster: bool,
    /// Judge the cluster against the hardening checklist instead
    #[arg(long, conflicts_with_all = ["bundle", "cluster"])]
    security: bool,
    /// Write a support archive without secrets or events [default: vigil-support-TIME.tar.gz]
    #[arg(long, value_name = "FILE")]
    bundle: Option<Option<PathBuf>>,
    /// Add the end of this log of the node to the archive; - reads stdin
    #[arg(long, value_name = "FILE", requires = "bundle")]
    log: Option<PathBuf>,
    #[command(flatten)]
    config: ConfigFlag,
}

/// Outcome of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum CheckOutcome {
    Ok,
    Warning,
    Failed,
    /// The check could not be run.
    Skipped,
    /// An item of the hardening checklist that a person has to check.
    Unchecked,
}

/// A check and its result.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Finding {
    check: &'static str,
    #[serde(rename = "verdict")]
    outcome: CheckOutcome,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    fix: Option<String>,
}

impl Finding {
    fn ok(check: &'static str, detail: impl Into<String>) -> Finding {
        Finding { check, outcome: CheckOutcome::Ok, detail: detail.into(), fix: None }
    }

    fn skipped(check: &'static str, detail: impl Into<String>) -> Finding {
        Finding { check, outcome: CheckOutcome::Skipped, detail: detail.into(), fix: None }
    }

    fn unchecked(check: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Finding {
        Finding { check, outcome: CheckOutcome::Unchecked, detail: detail.into(), fix: Some(fix.into()) }
    }

    fn warning(check: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Finding {
        Finding { check, outcome: CheckOutcome::Warning, detail: detail.into(), fix: Some(fix.into()) }
    }

    fn failed(check: &'static str, detail: impl Into<String>, fix: impl Into<String>) -> Finding {
        Finding { check, outcome: CheckOutcome::Failed, detail: detail.into(), fix: Some(fix.into()) }
    }
}

/// Runs all checks, and prints the results or writes them into a support bundle.
pub(crate) fn run(context: &Context, args: DoctorArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    if args.security {
        return conclude(&security::check(&client)?, &context.style);
    }
    let bundle = args.bundle.map(Bundle::create).transpose()?;
    let status = client.fetch("/v1/status", &[]).and_then(|bytes| status::parse(&bytes));
    let local_status = if client.is_local() { status.as_ref().ok() } else { None };

    let mut config = args.config.config;
    if bundle.is_some() && config.is_none() {
        // The bundle describes the node, which may have been started with a file in another place.
        config = local_status
            .and_then(|status| status.config_file.as_ref())
            .map(PathBuf::from)
            .filter(|file| file.is_file());
    }
    let loaded = load(&Layers::of_process(config, Vec::new()));

    let mut findings = vec![configuration(&loaded)];
    findings.extend(status.as_ref().ok().and_then(fleet::check_delegation));
    findings.extend(match &status {
        Ok(status) => check_running_node(&client, status),
        Err(failure) => remote::unreachable(failure),
    });
    findings.extend(local::check(&loaded, local_status));
    if status.is_ok() {
        findings.extend(if args.cluster { fleet::check_cluster(&client) } else { fleet::check_rollouts(&client) });
    }

    if let Some(bundle) = bundle {
        let log = args.log.as_deref();
        let parts = Collector { client: &client, status: &status, loaded: &loaded, findings: &findings, log }.collect();
        return bundle.finish(&parts, &context.style);
    }
    // These findings quote events, so they are no part of a bundle.
    findings.extend(status.iter().flat_map(|status| unparsed_lines::check(&client, &status.ingest.sources)));
    conclude(&findings, &context.style)
}

fn conclude(findings: &[Finding], style: &OutputStyle) -> Result<Exit, Failure> {
    show(findings, style)?;
    let failed = findings.iter().any(|finding| finding.outcome == CheckOutcome::Failed);
    Ok(if failed { Exit::No } else { Exit::Ok })
}

fn check_running_node(client: &Client, status: &Status) -> Vec<Finding> {
    let mut findings = remote::check(client, &health::without_problems(status));
    findings.extend(health::check(status));
    findings.extend(status.host.iter().flat_map(host::check));
    findings.extend(status.series.as_ref().map(series::check));
    findings.extend(status.traces.as_ref().map(traces::check));
    findings.extend(peers::check(client));
    findings.extend(holders::check(client));
    findings.extend(tokens::check(client));
    findings.extend(schedules::check(client));
    findings.extend(lake::check(client));
    findings.extend(encryption::check(client, status));
    findings.extend(subscriptions::check(client));
    findings.push(redundancy::check(client));
    findings
}

fn configuration(loaded: &Loaded) -> Finding {
    let files: Vec<String> = loaded.files.iter().map(|file| file.display().to_string()).collect();
    let read = if files.is_empty() { "defaults, variables".to_owned() } else { files.join(", ") };
    let fix = "`vigil config check` lists every problem with its location";
    match (loaded.problems.first(), loaded.has_errors()) {
        (None, _) => Finding::ok("configuration", read),
        (Some(problem), true) => Finding::failed("configuration", problem.to_string(), fix),
        (Some(problem), false) => Finding::warning("configuration", problem.to_string(), fix),
    }
}

fn show(findings: &[Finding], style: &OutputStyle) -> Result<(), Failure> {
    let mut out = stdout();
    if style.json {
        let json = serde_json::to_string(findings).expect("plain fields have a JSON form");
        writeln!(out, "{json}")?;
    } else {
        out.write_all(table(findings).render(&style.uncut()).0.as_bytes())?;
    }
    Ok(out.flush()?)
}

fn table(findings: &[Finding]) -> Table {
    let mut table = Table::default();
    for finding in findings {
        let (word, paint) = match finding.outcome {
            CheckOutcome::Ok => ("ok", Paint::Green),
            CheckOutcome::Warning => ("warning", Paint::Yellow),
            CheckOutcome::Failed => ("FAILED", Paint::Red),
            CheckOutcome::Skipped => ("skipped", Paint::Dim),
            CheckOutcome::Unchecked => ("unchecked", Paint::Dim),
        };
        table.push(vec![Cell::text(word).paint(paint), Cell::text(finding.check), Cell::text(&finding.detail)]);
        if let Some(fix) = &finding.fix {
            table.push(vec![Cell::default(), Cell::text("fix").paint(Paint::Dim), Cell::text(fix).paint(Paint::Cyan)]);
        }
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    #[test]
    fn each_fault_has_a_fix_below_it() {
        let findings = [
            Finding::ok("node", "site-a answers"),
            Finding::failed("disk", "3.0 MB free", "make room, or move the data directory"),
            Finding::skipped("clock", "no node to compare with"),
        ];
        expect![[r#"
            ok       node   site-a answers
            FAILED   disk   3.0 MB free
                     fix    make room, or move the data directory
            skipped  clock  no node to compare with
        "#]]
        .assert_eq(&table(&findings).render(&OutputStyle::default()).0);
    }
}
