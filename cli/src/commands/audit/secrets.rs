//! `vigil audit secrets`: finds token secrets in events, and erases those events on request.

use std::collections::BTreeSet;

use clap::Args;
use vigil_backend::limits::ERASURE_EVENTS_MAX;
use vigil_backend::{ErasureRequest, ErasureStarted, LeakedSecret, LeakedSecrets, LeakedTokenState};
use vigil_client::{Client, Exit, Failure, read_json};
use vigil_model::Class;
use vigil_model::units::count_text;

use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};
use crate::prompt::confirm;

/// Arguments of `vigil audit secrets`.
#[derive(Debug, Args)]
#[command(
    before_help = "Exits with 1 while any are found.\n\n\
        Examples:\n  vigil audit secrets\n  vigil audit secrets --erase\n  vigil audit secrets --class logs\n",
    help_template = template()
)]
pub(super) struct SecretsArgs {
    /// Search events of this class: audit, logs, findings
    #[arg(long, default_value = "audit", value_name = "CLASS")]
    class: Class,
    /// Erase these events on every node
    #[arg(long)]
    erase: bool,
    /// Do not ask for confirmation
    #[arg(short, long, requires = "erase")]
    yes: bool,
}

/// Runs `vigil audit secrets`.
pub(super) fn run(context: &Context, args: &SecretsArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let bytes = client.fetch("/v1/audit/secrets", &[("class", args.class.name().to_owned())])?;
    let found: LeakedSecrets = read_json(&bytes)?;
    if context.style.json && !args.erase {
        print_json(&bytes)?;
    } else if found.secrets.is_empty() {
        context.style.note(&format!("no event of the class {} holds the secret of a token", args.class));
    } else if !context.style.json {
        table(&found.secrets).print(&context.style)?;
        advice(&found.secrets, args).iter().for_each(|line| context.style.note(line));
    }
    if let Some(reason) = &found.partial_reason {
        context.style.note(&format!("there may be more: {reason}"));
    }
    match (found.secrets.is_empty(), args.erase) {
        (true, _) => Ok(Exit::Ok),
        (false, false) => Ok(Exit::No),
        (false, true) => erase(context, &client, &found.secrets, args.yes),
    }
}

fn table(secrets: &[LeakedSecret]) -> Table {
    let mut table = Table::new(["TIME", "FIELD", "TOKEN", "STATE", "EVENT"]);
    for secret in secrets {
        let paint = if secret.state == LeakedTokenState::Good { Paint::Red } else { Paint::Plain };
        table.push(vec![
            Cell::text(&secret.time),
            Cell::text(&secret.field),
            Cell::text(if secret.token.is_empty() { "-" } else { &secret.token }).paint(Paint::Bold),
            Cell::text(secret.state.as_str()).paint(paint),
            Cell::text(&secret.event).paint(Paint::Dim),
        ]);
    }
    table
}

/// Returns the next steps, starting with revoking the tokens that are still valid.
fn advice(secrets: &[LeakedSecret], args: &SecretsArgs) -> Vec<String> {
    let good: BTreeSet<&str> =
        secrets.iter().filter(|it| it.state == LeakedTokenState::Good).map(|it| it.token.as_str()).collect();
    let mut lines: Vec<String> = good.iter().map(|name| format!("still valid: vigil token revoke {name}")).collect();
    if !args.erase {
        lines.push(format!("erase these events: vigil audit secrets --class {} --erase", args.class));
    }
    lines
}

fn erase(context: &Context, client: &Client, secrets: &[LeakedSecret], yes: bool) -> Result<Exit, Failure> {
    let events: BTreeSet<&str> = secrets.iter().map(|secret| secret.event.as_str()).collect();
    let events: Vec<String> = events.into_iter().map(str::to_owned).collect();
    let count = count_text(events.len() as u64);
    confirm(&format!("{count} events will be permanently destroyed on every node. Erase?"), yes)?;
    for ids in events.chunks(ERASURE_EVENTS_MAX) {
        let reason = "they hold secrets of tokens".to_owned();
        let request = ErasureRequest { ids: ids.to_vec(), reason, ..ErasureRequest::default() };
        let bytes = client.post_json("/v1/privacy/erase", &[], &request)?;
        if context.style.json {
            print_json(&bytes)?;
        }
        let started: ErasureStarted = read_json(&bytes)?;
        if let Some(request) = started.request {
            context.style.note(&format!(
                "request {request}: no query finds them any more; to follow the progress: vigil privacy status"
            ));
        }
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::output::OutputStyle;

    #[test]
    fn valid_tokens_are_listed_first() {
        let leak = |token: &str, state: &str| LeakedSecret {
            event: "id".into(),
            time: "2026-03-01T12:00:00Z".into(),
            field: "url.path".into(),
            token: token.into(),
            state: state.into(),
        };
        let secrets = [leak("me", "good"), leak("", "unknown"), leak("me", "good")];
        expect![[r#"
            TIME                  FIELD     TOKEN  STATE    EVENT
            2026-03-01T12:00:00Z  url.path  me     good     id
            2026-03-01T12:00:00Z  url.path  -      unknown  id
            2026-03-01T12:00:00Z  url.path  me     good     id
        "#]]
        .assert_eq(&table(&secrets).render(&OutputStyle::default()).0);
        let mut args = SecretsArgs { class: Class::Logs, erase: false, yes: false };
        let erase = "erase these events: vigil audit secrets --class logs --erase";
        assert_eq!(advice(&secrets, &args), ["still valid: vigil token revoke me", erase]);
        args.erase = true;
        assert_eq!(advice(&secrets, &args), ["still valid: vigil token revoke me"]);
    }
}
