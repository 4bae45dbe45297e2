//! `vigil user setup`, `invite` and `reset`: set up the passwords of local accounts.

use std::io::Write;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use vigil_client::{Client, Exit, Failure, read_json, segment};
use vigil_model::units::parse_duration;

use crate::commands::login::{warn_if_plain, with_password};
use crate::commands::user;
use crate::output::{print_json, relative_time, stdout};
use crate::{Context, prompt};

/// Subcommands of `vigil user`.
#[derive(Debug, Subcommand)]
pub(crate) enum Admin {
    /// Create the first administrator, and sign in
    Setup {
        /// The user name
        name: String,
    },
    /// Add a local account, and print an invitation to choose its password
    Invite {
        #[command(flatten)]
        person: user::AddArgs,
        #[command(flatten)]
        validity: Validity,
    },
    /// Invalidate the password and sessions of a local account, and print a new invitation
    Reset {
        /// The user name, e-mail address or id
        user: String,
        /// Also remove TOTP, passkeys and recovery codes
        #[arg(long)]
        second_factors: bool,
        #[command(flatten)]
        validity: Validity,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Validity {
    /// How long the invitation is valid, at most 14d [default: 3d]
    #[arg(long = "for", value_parser = parse_duration, value_name = "DURATION")]
    duration: Option<Duration>,
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, action: Admin) -> Result<Exit, Failure> {
    match action {
        Admin::Setup { name } => {
            let client = context.client_without_session()?;
            warn_if_plain(context, &client);
            let password = prompt::new_password()?;
            client.post_json("/v1/auth/setup", &[], &json!({"name": name, "password": password}))?;
            context.style.note(
                "The administrator is created. From now on every request needs a session or a token, also on this machine.\n\
                 If the password is lost, run `vigil user recover` on the node's machine.",
            );
            with_password(context, &client.anonymous(), &name, &password)
        }
        Admin::Invite { person, validity } => {
            let client = context.client()?;
            let id = user::add(context, person)?.id.to_string();
            invite(context, &client, &id, false, &validity)
                .map_err(|failure| failure.hint("the account exists; `vigil user reset NAME` creates its invitation"))
        }
        Admin::Reset { user, second_factors, validity } => {
            invite(context, &context.client()?, &user, second_factors, &validity)
        }
    }
}

fn invite(context: &Context, client: &Client, user: &str, remove: bool, validity: &Validity) -> Result<Exit, Failure> {
    let request = json!({"for_s": validity.duration.map(|valid| valid.as_secs()), "remove_second_factors": remove});
    let bytes = client.post_json(&format!("/v1/users/{}/invitation", segment(user)), &[], &request)?;
    if context.style.json {
        return print_json(&bytes).map(|()| Exit::Ok);
    }
    let answer: Value = read_json(&bytes)?;
    let [invitation, expires, url] =
        ["invitation", "expires", "url"].map(|name| answer[name].as_str().unwrap_or_default());
    let left = relative_time::until(expires, relative_time::now()).map(|span| format!(" ({span})")).unwrap_or_default();
    let mut out = stdout();
    writeln!(out, "{invitation}")?;
    out.flush()?;
    context.style.note(&format!(
        "It works once, until {expires}{left}. It is a secret: whoever has it chooses the password.\n\
         To accept it:  vigil login --invitation --url {url}"
    ));
    Ok(Exit::Ok)
}
