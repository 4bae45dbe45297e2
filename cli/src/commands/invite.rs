//! `vigil invite`: creates, lists and revokes the tickets that let nodes join.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use qrcode::render::unicode::Dense1x2;
use qrcode::{EcLevel, QrCode};
use tempfile::NamedTempFile;
use vigil_backend::{Invite, InviteRequest, InviteState, InviteStatus, ProfileName, Uses};
use vigil_client::{Exit, Failure, read_json, read_list, segment};
use vigil_model::Ticket;
use vigil_model::units::parse_duration;

use crate::Context;
use crate::args::template;
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json, print_stderr, relative_time, stdout};

/// Arguments of `vigil invite`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil invite\n  \
        vigil invite --for 15m --name site-b > ticket\n  \
        vigil invite --uses 10 --for 7d --output ticket\n  \
        vigil invite --profile edge --restricted\n  \
        vigil invite --qr\n  \
        vigil invite list\n  \
        vigil invite revoke 5d1c09e2b7a34f60\n",
    help_template = template()
)]
pub(crate) struct InviteArgs {
    #[command(subcommand)]
    action: Option<InviteCommand>,
    #[command(flatten)]
    create: CreateArgs,
}

#[derive(Debug, Subcommand)]
enum InviteCommand {
    /// List the tickets that this node issued, without secrets
    List,
    /// Revoke a ticket that this node issued; nodes that joined with it stay members
    Revoke {
        /// Id of the ticket, or the ticket itself
        id: String,
    },
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// How long the ticket is valid: 15m, 1h, 7d
    #[arg(long = "for", default_value = "1h", value_parser = parse_duration, value_name = "DURATION")]
    duration: Duration,
    /// What the new node replicates
    #[arg(long, value_enum, default_value_t = Profile::Full)]
    profile: Profile,
    /// Admit a restricted member, which cannot read others' events or change the cluster. Recommended for edge nodes
    #[arg(long)]
    restricted: bool,
    /// Name of the new node [default: what it calls itself]
    #[arg(long, default_value = "", hide_default_value = true)]
    name: String,
    /// How many nodes may join with it
    #[arg(long, default_value = "1", value_name = "N|unlimited")]
    uses: Uses,
    /// Write the ticket to this file, which only you can read, instead of printing it
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Also print the ticket as a QR code
    #[arg(long)]
    qr: bool,
}

/// What a member replicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Profile {
    /// All data
    Full,
    /// Its own data, and the classes that every node replicates: control, audit, findings
    Edge,
}

/// Runs `vigil invite` or its subcommand.
pub(crate) fn run(context: &Context, args: &InviteArgs) -> Result<Exit, Failure> {
    match &args.action {
        None => create(context, &args.create),
        Some(InviteCommand::List) => list(context),
        Some(InviteCommand::Revoke { id }) => revoke(context, id),
    }?;
    Ok(Exit::Ok)
}

/// Requests a ticket, and prints it or writes it to a file.
fn create(context: &Context, args: &CreateArgs) -> Result<(), Failure> {
    // Opened first, so that a wrong path leaves no valid ticket behind.
    let file = args.output.as_deref().map(TicketFile::prepare).transpose()?;
    let profile = if args.profile == Profile::Full { ProfileName::Full } else { ProfileName::Edge };
    let request = InviteRequest {
        for_s: args.duration.as_secs(),
        profile,
        name: args.name.clone(),
        uses: args.uses,
        restricted: args.restricted,
    };
    let bytes = context.client()?.post_json("/v1/invites", &[], &request)?;
    let invite: Invite = read_json(&bytes)?;
    if args.restricted && !invite.restricted {
        return Err(Failure::new(Exit::No, "this node cannot admit restricted members").hint("upgrade all members"));
    }
    match (file, context.style.json) {
        (Some(file), false) => file.write(&invite.ticket)?,
        (Some(file), true) => {
            file.write(&invite.ticket)?;
            return print_json(serde_json::json!({"id": invite.id, "expires": invite.expires}).to_string().as_bytes());
        }
        (None, true) => return print_json(&bytes),
        (None, false) => {
            let mut out = stdout();
            writeln!(out, "{}", invite.ticket)?;
            out.flush()?;
        }
    }
    // A pipe or a file gets only the ticket.
    if args.qr {
        print_stderr(&code(&invite.ticket)?);
    }
    context.style.note(&advice(&invite, args.uses));
    if args.restricted {
        context.style.note("It admits a restricted member. To let users sign in there:  vigil peers role --help");
    } else if args.profile == Profile::Edge {
        context.style.note("It admits a full member, which controls the cluster. For edge nodes, prefer --restricted.");
    }
    Ok(())
}

/// The file of `--output`. It appears whole, and only its owner can read it.
struct TicketFile<'a> {
    path: &'a Path,
    draft: NamedTempFile,
}

impl TicketFile<'_> {
    fn prepare(path: &Path) -> Result<TicketFile<'_>, Failure> {
        // Renaming the draft would replace a link or a device instead of writing to it.
        if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
            return Err(unwritable(path, &"it is not a regular file"));
        }
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let draft = NamedTempFile::new_in(dir).map_err(|error| unwritable(path, &error.kind()))?;
        Ok(TicketFile { path, draft })
    }

    fn write(mut self, ticket: &str) -> Result<(), Failure> {
        writeln!(self.draft, "{ticket}").map_err(|error| unwritable(self.path, &error))?;
        self.draft.persist(self.path).map(drop).map_err(|error| unwritable(self.path, &error))
    }
}

fn unwritable(path: &Path, why: &dyn std::fmt::Display) -> Failure {
    Failure::new(Exit::No, format!("cannot write the ticket to {}: {why}", path.display()))
}

/// Returns the instructions shown below the ticket. They are not written to a pipe.
fn advice(invite: &Invite, uses: Uses) -> String {
    let left = relative_time::until(&invite.expires, relative_time::now())
        .map(|span| format!(" ({span})"))
        .unwrap_or_default();
    let (how_often, revoking) = match uses {
        Uses::Limited(_) if uses.is_once() => ("once".to_owned(), false),
        Uses::Limited(most) => (format!("for {most} nodes"), true),
        Uses::Unlimited => ("for any number of nodes".to_owned(), true),
    };
    let advice = format!(
        "Valid {how_often}, until {}{left}. Keep it secret: anyone who has it can join.\n\
         On the other machine, with its node up:  vigil join TICKET",
        invite.expires
    );
    if revoking { format!("{advice}\nTo revoke it:  vigil invite revoke {}", invite.id) } else { advice }
}

fn list(context: &Context) -> Result<(), Failure> {
    let bytes = context.client()?.fetch("/v1/invites", &[])?;
    if context.style.json {
        return print_json(&bytes);
    }
    let invites: Vec<InviteStatus> = read_list(&bytes, "invites")?;
    if invites.is_empty() {
        context.style.note("this node has issued no tickets; each member lists only its own");
        return Ok(());
    }
    let mut table = Table::new(["ID", "STATE", "USED", "EXPIRES IN", "PROFILE", "NAME", "LAST USED BY"]);
    for invite in &invites {
        let is_good = invite.state == InviteState::Good;
        let left = if is_good { relative_time::until(&invite.expires, relative_time::now()) } else { None };
        table.push(vec![
            Cell::text(&invite.id).paint(Paint::Bold),
            Cell::text(invite.state.as_str()).paint(if is_good { Paint::Green } else { Paint::Dim }),
            Cell::text(&format!("{} of {}", invite.used, invite.uses)),
            Cell::text(left.as_deref().unwrap_or("-")),
            Cell::text(&format!("{}{}", invite.profile, if invite.restricted { ", restricted" } else { "" })),
            Cell::text(if invite.name.is_empty() { "-" } else { &invite.name }),
            Cell::text(invite.last_used_by.as_deref().unwrap_or("-")),
        ]);
    }
    table.print(&context.style)?;
    Ok(())
}

fn revoke(context: &Context, text: &str) -> Result<(), Failure> {
    // A ticket is a secret, so only its id is sent.
    let id = match text.parse::<Ticket>() {
        Ok(ticket) => ticket.id().to_hex(),
        Err(_) if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit()) => text.to_ascii_lowercase(),
        Err(_) => {
            let failure = Failure::new(Exit::Usage, "this is neither the id of a ticket nor a whole ticket");
            return Err(failure.hint("`vigil invite list` shows the ids"));
        }
    };
    let bytes = context.client()?.delete(&format!("/v1/invites/{}", segment(&id)), &[])?;
    if context.style.json {
        return print_json(&bytes);
    }
    let revoked: InviteStatus = read_json(&bytes)?;
    context.style.note(&format!("ticket {} is revoked; nodes that joined with it stay members", revoked.id));
    Ok(())
}

/// Renders a QR code, light on dark to suit most terminals. Cameras read either polarity.
pub(super) fn code(ticket: &str) -> Result<String, Failure> {
    let fault = |error| Failure::new(Exit::No, format!("the ticket does not fit into a QR code: {error}"));
    let code = QrCode::with_error_correction_level(ticket, EcLevel::L).map_err(fault)?;
    let drawn = code.render::<Dense1x2>().dark_color(Dense1x2::Light).light_color(Dense1x2::Dark).build();
    Ok(drawn)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticket_of_two_addresses_fits_a_terminal() {
        let drawn = code(&format!("vigil1{}", "abcdefgh234567".repeat(13))).expect("it fits");
        assert!(drawn.lines().count() <= 32, "{}", drawn.lines().count());
        assert!(drawn.lines().all(|line| crate::output::width_of(line) <= 64));
    }
}
