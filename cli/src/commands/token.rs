//! `vigil token`: manages the access tokens of programs and people, and their permissions.

use std::io::Write;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use vigil_backend::{TokenRequest, TokenState, TokenStatus};
use vigil_client::{Client, Exit, Failure, read_json, read_list, segment};
use vigil_model::units::parse_duration;
use vigil_model::{Class, Timestamp};

use crate::Context;
use crate::args::template;
use crate::args::value_error::ValueError;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, relative_time, stdout};

/// Arguments of `vigil token`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil token create me --role admin > ~/.vigil-token\n  \
        vigil token create grafana --role reader --for 90d --filter 'service:=shop'\n  \
        vigil token list\n  \
        vigil token revoke grafana\n",
    help_template = template()
)]
pub(crate) struct TokenArgs {
    #[command(subcommand)]
    action: TokenCommand,
}

#[derive(Debug, Subcommand)]
enum TokenCommand {
    /// Create a token and print its secret, which is shown only once
    Create(CreateArgs),
    /// List all tokens, without secrets
    List,
    /// Revoke a token on every node
    Revoke {
        /// Name or id of the token, or its secret if that is all you know
        token: String,
    },
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// Name of the token
    name: String,
    /// Role granted to its bearer
    #[arg(long, value_enum)]
    role: Role,
    /// How long it is valid: 90d [default: for ever]
    #[arg(long = "for", value_parser = parse_duration, value_name = "DURATION")]
    duration: Option<Duration>,
    /// Limit queries and ingest to events that match this filter: log events, unless --class names others
    #[arg(long, value_parser = filter, value_name = "VQL")]
    filter: Option<String>,
    /// Limit queries and ingest to these classes: logs, metrics, traces, audit, findings, control [default: those of
    /// the role; with --filter, queries see logs]
    #[arg(long = "class", value_delimiter = ',', value_parser = class, value_name = "CLASS,…")]
    classes: Option<Vec<Class>>,
}

/// What the bearer of a token may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Role {
    /// Run queries
    Reader,
    /// Ingest events, but not query
    Writer,
    /// Query, ingest, view peers, start a sync
    Operator,
    /// Everything, including members and tokens
    Admin,
}

impl Role {
    fn name(self) -> &'static str {
        match self {
            Role::Reader => "reader",
            Role::Writer => "writer",
            Role::Operator => "operator",
            Role::Admin => "admin",
        }
    }
}

/// Rejects an empty filter, which typically comes from an unset script variable and would match everything.
pub(super) fn filter(text: &str) -> Result<String, ValueError> {
    if text.trim().is_empty() {
        return Err(ValueError::EmptyFilter);
    }
    Ok(text.to_owned())
}

pub(super) fn class(text: &str) -> Result<Class, ValueError> {
    let known: Vec<&str> = Class::ALL.iter().map(|class| class.name()).collect();
    text.parse().map_err(|_| ValueError::UnknownClass { text: text.to_owned(), known: known.join(", ") })
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: TokenArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    match args.action {
        TokenCommand::Create(args) => create(context, &client, args),
        TokenCommand::List => list(context, &client),
        TokenCommand::Revoke { token } => revoke(context, &client, &token),
    }
}

fn create(context: &Context, client: &Client, args: CreateArgs) -> Result<Exit, Failure> {
    let request = TokenRequest {
        name: args.name,
        role: args.role.name().into(),
        for_s: args.duration.map(|duration| duration.as_secs()),
        classes: args.classes.map(|classes| classes.iter().map(Class::to_string).collect()),
        filter: args.filter.unwrap_or_default(),
    };
    let bytes = client.post_json("/v1/tokens", &[], &request)?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let token: TokenStatus = read_json(&bytes)?;
    let Some(secret) = token.secret else {
        return Err(Failure::new(Exit::No, "the node created the token but did not return its secret")
            .hint("revoke it and make another; are node and program of the same version?"));
    };
    let mut out = stdout();
    writeln!(out, "{secret}")?;
    out.flush()?;
    context.style.note(&advice(&request, token.expires.as_deref()));
    super::match_count::note(context, &token.filter, request.classes.as_deref());
    if let Some(warning) = token.warning {
        context.style.note(&format!("{} {warning}", context.style.paint_error(Paint::Yellow, "warning:")));
    }
    Ok(Exit::Ok)
}

fn advice(made: &TokenRequest, expires: Option<&str>) -> String {
    let until = expires.map_or_else(|| "for ever".to_owned(), |time| format!("until {time}"));
    format!(
        "The secret of `{}` ({}), valid {until} on every node. It is shown this once: keep it in a file that only you \
         read.\nUse it:  vigil --token-file FILE …   or   curl -H 'Authorization: Bearer SECRET' …",
        made.name, made.role
    )
}

fn list(context: &Context, client: &Client) -> Result<Exit, Failure> {
    let bytes = client.fetch("/v1/tokens", &[])?;
    if context.style.json {
        print_json(&bytes)?;
        return Ok(Exit::Ok);
    }
    let tokens: Vec<TokenStatus> = read_list(&bytes, "tokens")?;
    if tokens.is_empty() {
        context.style.note("no tokens: local programs have full access, and remote ones none");
        return Ok(Exit::Ok);
    }
    table(&tokens, relative_time::now()).print(&context.style)?;
    Ok(Exit::Ok)
}

fn table(tokens: &[TokenStatus], now: Timestamp) -> Table {
    let mut table =
        Table::new(["NAME", "ROLE", "STATE", "EXPIRES IN", "LAST USED", "CLASSES", "FILTER", "ID", "WRITES"]);
    for token in tokens {
        let expires = token.expires.as_deref();
        let left = expires
            .map_or_else(|| "never".into(), |time| relative_time::until(time, now).unwrap_or_else(|| "-".into()));
        let used = token.last_used.as_deref().and_then(|time| relative_time::age(time, now));
        let paint = if token.state == TokenState::Good { Paint::Green } else { Paint::Dim };
        let writes = match token.writable.as_deref() {
            None => "?".to_owned(),
            Some([]) => "-".to_owned(),
            Some(classes) => classes.join(","),
        };
        table.push(vec![
            Cell::text(&token.name).paint(Paint::Bold),
            Cell::text(token.role.as_str()),
            Cell::text(token.state.as_str()).paint(paint),
            Cell::text(&left),
            Cell::text(&used.map_or_else(|| "not here".into(), |age| format!("{age} ago"))),
            Cell::text(&token.classes.join(",")),
            Cell::text(if token.filter.is_empty() { "-" } else { &token.filter }),
            Cell::text(&token.id).paint(Paint::Dim),
            Cell::text(&writes),
        ]);
    }
    table
}

fn revoke(context: &Context, client: &Client, token: &str) -> Result<Exit, Failure> {
    let bytes = client.delete(&format!("/v1/tokens/{}", segment(token)), &[])?;
    if context.style.json {
        print_json(&bytes)?;
    } else {
        // If the token was given by its secret, report its name.
        let revoked = read_json::<TokenStatus>(&bytes).map_or_else(|_| token.to_owned(), |revoked| revoked.name);
        context.style.note(&format!("`{revoked}` is revoked here now, and on other nodes once it replicates"));
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::OutputStyle;
    use expect_test::expect;

    #[test]
    fn tokens_are_listed_without_secrets() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().expect("a time");
        let good = TokenStatus {
            id: "aeaq".into(),
            name: "grafana".into(),
            role: "reader".into(),
            classes: vec!["logs".into(), "metrics".into()],
            writable: Some(Vec::new()),
            filter: "service:shop".into(),
            expires: Some("2026-05-30T12:00:00Z".into()),
            last_used: Some("2026-03-01T11:59:00Z".into()),
            state: "good".into(),
            secret: Some("never shown".into()),
            ..TokenStatus::default()
        };
        let old = TokenStatus {
            name: "me".into(),
            role: "admin".into(),
            writable: Some(vec!["logs".into()]),
            state: "revoked".into(),
            secret: None,
            expires: None,
            last_used: None,
            ..good.clone()
        };
        expect![[r#"
            NAME     ROLE    STATE    EXPIRES IN  LAST USED    CLASSES       FILTER        ID    WRITES
            grafana  reader  good     90 d 0 h    1 m 0 s ago  logs,metrics  service:shop  aeaq  -
            me       admin   revoked  never       not here     logs,metrics  service:shop  aeaq  logs
        "#]]
        .assert_eq(&table(&[good, old], now).render(&OutputStyle::default()).0);
    }

    #[test]
    fn classes_are_validated_before_the_request() {
        assert_eq!(class("audit").ok(), Some(Class::Audit));
        assert!(class("log").is_err_and(|why| why.to_string().contains("logs")));
    }
}
