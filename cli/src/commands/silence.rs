//! `vigil silence`: lists, adds and expires silences.

use std::io::Write;
use std::time::Duration;

use clap::{Args, Subcommand};
use vigil_backend::{MuteStatus, RuleDetails, SilenceRequest, SilenceState, SilenceStatus, WorkflowList};
use vigil_client::{Client, Exit, Failure, read_json, read_list, segment};
use vigil_model::Timestamp;
use vigil_model::units::parse_duration;

use crate::Context;
use crate::args::template;
use crate::commands::alerts::{covered, front, is_uuid, me};
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, relative_time, stdout};

/// Arguments of `vigil silence`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil silence                                         active and pending silences\n  \
        vigil silence add host=web1 --for 2h -m 'new disk'\n  \
        vigil silence add 'host=~\"web.*\"' severity=low --for 1d -m 'known, see ticket 17'\n  \
        vigil silence add host=db1 --from 2026-02-01T22:00:00Z --for 4h -m 'upgrade'\n  \
        vigil silence expire dcgxa3yl\n",
    help_template = template()
)]
pub(crate) struct SilenceArgs {
    #[command(subcommand)]
    action: Option<SilenceCommand>,
}

#[derive(Debug, Subcommand)]
enum SilenceCommand {
    /// List active and pending silences, and whatever else mutes
    List {
        /// Include expired silences
        #[arg(short, long)]
        all: bool,
    },
    /// Suppress notifications for incidents that match all tests; prints the id
    Add(AddArgs),
    /// End silences now, permanently
    Expire {
        /// Ids or id prefixes of the silences
        #[arg(required = true, value_name = "ID")]
        silences: Vec<String>,
    },
}

#[derive(Debug, Args)]
struct AddArgs {
    /// Label matchers: host=web1, host!=web1, host=~"web.*", host!~"web.*"
    #[arg(required = true, value_name = "TEST")]
    tests: Vec<String>,
    /// Duration: 30m, 2h, 7d
    #[arg(long = "for", value_parser = parse_duration, value_name = "DURATION")]
    duration: Duration,
    /// Reason for the silence, shown to others
    #[arg(short = 'm', long = "comment", value_name = "TEXT")]
    comment: String,
    /// Start time, RFC 3339 [default: now]
    #[arg(long, value_name = "TIME")]
    from: Option<Timestamp>,
    /// Let workflows start for the silenced incidents, so that attackers are still blocked
    #[arg(long)]
    run_workflows: bool,
    /// Only show what it would cover
    #[arg(short = 'n', long)]
    dry_run: bool,
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: SilenceArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    match args.action {
        None => list(context, &client, false),
        Some(SilenceCommand::List { all }) => list(context, &client, all),
        Some(SilenceCommand::Add(args)) => add(context, &client, args),
        Some(SilenceCommand::Expire { silences }) => expire(context, &client, &silences),
    }
}

fn list(context: &Context, client: &Client, all: bool) -> Result<Exit, Failure> {
    let bytes = client.fetch("/v1/silences", &[])?;
    let mut silences: Vec<SilenceStatus> = read_list(&bytes, "silences")?;
    silences.retain(|silence| all || silence.state != SilenceState::Expired);
    // An earlier release has no such list.
    let mutes: Vec<MuteStatus> = read_list(&bytes, "mutes").unwrap_or_default();
    let mut out = stdout();
    if context.style.json {
        let answer = serde_json::json!({ "silences": silences, "mutes": mutes });
        writeln!(out, "{answer}")?;
    } else if silences.is_empty() {
        context.style.note("there is no silence");
    } else {
        for silence in &mut silences {
            name_rules(client, silence);
        }
        out.write_all(table(&silences, relative_time::now()).render(&context.style).0.as_bytes())?;
    }
    if !context.style.json && !mutes.is_empty() {
        write!(out, "\n{}", mutes_table(&mutes, relative_time::now()).render(&context.style).0)?;
    }
    out.flush()?;
    Ok(Exit::Ok)
}

fn add(context: &Context, client: &Client, args: AddArgs) -> Result<Exit, Failure> {
    covered(context, client, &args.tests)?;
    note_effect_on_workflows(context, client, args.run_workflows);
    if args.dry_run {
        return Ok(Exit::Ok);
    }
    let bytes = client.post_json("/v1/silences", &[], &args.request())?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let silence: SilenceStatus = read_json(&bytes)?;
    let mut out = stdout();
    writeln!(out, "{}", silence.id)?;
    out.flush()?;
    if let Some(warning) = &silence.warning {
        context.style.note(&format!("warning: {warning}"));
    }
    context.style.note(&format!(
        "quiet until {}; end it early: vigil silence expire {}",
        silence.until,
        front(&silence.id)
    ));
    Ok(Exit::Ok)
}

fn note_effect_on_workflows(context: &Context, client: &Client, run_workflows: bool) {
    let has_workflows =
        || client.fetch_json("/v1/workflows", &[]).is_ok_and(|list: WorkflowList| !list.workflows.is_empty());
    if run_workflows {
        context.style.note("workflows still start for the silenced incidents");
    } else if has_workflows() {
        context
            .style
            .note("no workflow starts for the silenced incidents, so nothing is blocked; --run-workflows changes that");
    }
}

impl AddArgs {
    fn request(self) -> SilenceRequest {
        let seconds = self.duration.as_secs();
        let until = match self.from {
            Some(from) => from.plus_millis(i64::try_from(self.duration.as_millis()).unwrap_or(i64::MAX)).to_string(),
            // The node's clock is authoritative, so let the node compute the end.
            None => format!("now+{seconds}s"),
        };
        let from = self.from.map(|from| from.to_string());
        SilenceRequest {
            tests: self.tests,
            from,
            until,
            comment: self.comment,
            by: me(),
            run_workflows: self.run_workflows,
        }
    }
}

fn expire(context: &Context, client: &Client, silences: &[String]) -> Result<Exit, Failure> {
    let by: Vec<_> = me().map(|name| ("by", name)).into_iter().collect();
    for silence in silences {
        let bytes = client.delete(&format!("/v1/silences/{}", segment(silence)), &by)?;
        if context.style.json {
            print_json(&bytes)?;
        } else {
            let mut silence: SilenceStatus = read_json(&bytes)?;
            name_rules(client, &mut silence);
            context.style.note(&format!("silence {} is over: {}", front(&silence.id), silence.tests.join(" ")));
        }
    }
    Ok(Exit::Ok)
}

/// Shows rules by their titles. The id stays if the rule is gone, or if the caller may not read it.
fn name_rules(client: &Client, silence: &mut SilenceStatus) {
    let title_of = |id: &str| {
        let bytes = client.fetch(&format!("/v1/rules/{id}"), &[]).ok()?;
        let rule: RuleDetails = read_json(&bytes).ok()?;
        Some(rule.status.title)
    };
    for test in &mut silence.tests {
        if let Some(named) = with_title(test, title_of) {
            *test = named;
        }
    }
}

/// Describes a test of a rule's UUID. The result is not a matcher, since a title would match nothing.
fn with_title(test: &str, title_of: impl Fn(&str) -> Option<String>) -> Option<String> {
    let (subject, id) = match test.strip_suffix('"')?.split_once('"')? {
        ("rule=", id) if is_uuid(id) => ("rule", id),
        ("rule!=", id) if is_uuid(id) => ("not rule", id),
        _ => return None,
    };
    Some(format!("{subject} {:?}", title_of(id)?))
}

fn table(silences: &[SilenceStatus], now: Timestamp) -> Table {
    let mut table = Table::new(["ID", "STATE", "TIME", "BY", "TESTS", "WHY"]);
    for silence in silences {
        let paint = match silence.state {
            SilenceState::Active => Paint::Yellow,
            _ => Paint::Dim,
        };
        let effect = if silence.run_workflows { ", workflows run" } else { "" };
        table.push(vec![
            Cell::text(front(&silence.id)),
            Cell::text(&format!("{}{effect}", silence.state)).paint(paint),
            Cell::text(&when(silence, now)),
            Cell::text(&silence.by),
            Cell::text(&silence.tests.join(" ")),
            Cell::text(&silence.comment),
        ]);
    }
    table
}

fn mutes_table(mutes: &[MuteStatus], now: Timestamp) -> Table {
    let mut table = Table::new(["ALSO MUTED BY", "WHEN", "NAME", "WHAT"]);
    for mute in mutes {
        let until = |time: &Option<String>| relative_time::until(time.as_ref()?, now);
        let (when, paint) = match mute.active {
            true => (until(&mute.until).map_or("now".to_owned(), |span| format!("{span} left")), Paint::Yellow),
            false => (until(&mute.from).map_or("not now".to_owned(), |span| format!("in {span}")), Paint::Dim),
        };
        let kind = mute.kind.as_str().replace('_', " ");
        table.push(vec![
            Cell::text(&kind),
            Cell::text(&when).paint(paint),
            Cell::text(&mute.name),
            Cell::text(&mute.covers),
        ]);
    }
    table
}

/// Formats the time until a silence starts or ends, or since it ended.
fn when(silence: &SilenceStatus, now: Timestamp) -> String {
    let relative = match silence.state {
        SilenceState::Pending => relative_time::until(&silence.from, now).map(|span| format!("in {span}")),
        SilenceState::Active => relative_time::until(&silence.until, now).map(|span| format!("{span} left")),
        _ => relative_time::age(&silence.until, now).map(|span| format!("{span} ago")),
    };
    relative.unwrap_or_else(|| "-".to_owned())
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::output::OutputStyle;

    #[test]
    fn only_the_uuid_of_a_rule_becomes_its_title() {
        let id = "0b1c2d3e-1111-4222-8333-444455556666";
        let named = |test: &str| with_title(test, |_| Some("Who am I".to_owned()));
        assert_eq!(named(&format!("rule={id:?}")).as_deref(), Some("rule \"Who am I\""));
        assert_eq!(named(&format!("rule!={id:?}")).as_deref(), Some("not rule \"Who am I\""));
        assert_eq!(named(&format!("pod={id:?}")), None);
        assert_eq!(named("rule=\"ssh\""), None);
    }

    #[test]
    fn silences_fit_a_terminal() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().expect("a time");
        let silence = |state: &str, tests: &[&str], from: &str, until: &str| SilenceStatus {
            id: "dcgxa3ylmvzxiylcnrsw4zlsme".into(),
            state: state.into(),
            tests: tests.iter().map(|test| (*test).to_owned()).collect(),
            from: from.into(),
            until: until.into(),
            by: "anna".into(),
            comment: "new disk, see ticket 17".into(),
            ..SilenceStatus::default()
        };
        let silences = [
            silence("active", &["host=\"web1\""], "2026-03-01T11:00:00Z", "2026-03-01T13:30:00Z"),
            silence(
                "pending",
                &["host=~\"web.*\"", "severity=\"low\""],
                "2026-03-02T11:00:00Z",
                "2026-03-03T11:00:00Z",
            ),
            silence("expired", &["host=\"db1\""], "2026-03-01T10:00:00Z", "2026-03-01T11:00:00Z"),
        ];
        let text = table(&silences, now).render(&OutputStyle { width: Some(80), ..OutputStyle::default() }).0;
        expect![[r#"
            ID        STATE    TIME           BY    TESTS                    WHY
            dcgxa3yl  active   1 h 30 m left  anna  host="web1"              new disk, see …
            dcgxa3yl  pending  in 23 h 0 m    anna  host=~"web.*" severity…  new disk, see …
            dcgxa3yl  expired  1 h 0 m ago    anna  host="db1"               new disk, see …
        "#]]
        .assert_eq(&text);
    }
}
