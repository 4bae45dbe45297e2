//! `vigil peers role`: changes the role and the grants of a member.

use clap::{Args, ValueEnum};
use vigil_backend::{MemberGrants, MemberRoleName, MemberRoleRequest, PeerStatus, RequestedGrants};
use vigil_client::{Client, Exit, Failure, read_json};

use super::{fetch, find, path, print_outcome};
use crate::Context;
use crate::args::template;
use crate::commands::secrets::warn_of_rotation;
use crate::prompt::confirm;

/// Arguments of `vigil peers role`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil peers role shop-1 restricted --users ana,ben\n  \
        vigil peers role shop-1 restricted --classes logs,metrics --members shop-2\n  \
        vigil peers role shop-1 full\n",
    help_template = template()
)]
pub(super) struct RoleArgs {
    /// Name or id prefix of the peer
    peer: String,
    /// Its new role
    #[arg(value_enum)]
    role: Role,
    /// Users who may sign in there. It receives their password hashes and second factors [default: none]
    #[arg(long, value_delimiter = ',', value_name = "USER,…")]
    users: Vec<String>,
    /// Classes of other members' events that it may read [default: none]
    #[arg(long, value_delimiter = ',', value_name = "CLASS,…")]
    classes: Vec<String>,
    /// Limit --classes to the events of these members [default: all members]
    #[arg(long, alias = "sites", value_delimiter = ',', value_name = "PEER,…", requires = "classes")]
    members: Option<Vec<String>>,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Role {
    /// May read and change everything
    Full,
    /// Writes its own events, and receives only what it needs or is granted
    Restricted,
}

pub(super) fn run(context: &Context, client: &Client, args: RoleArgs) -> Result<Exit, Failure> {
    let RoleArgs { peer, role, users, classes, members, yes } = args;
    let before = find(fetch(client)?, &peer)?;
    let (role, consequence) = match role {
        Role::Full => (MemberRoleName::Full, "It can then read all events and accounts, and control the cluster."),
        Role::Restricted => (MemberRoleName::Restricted, "It keeps the events and account secrets that it has."),
    };
    if role != before.role {
        confirm(&format!("Make {} a {role} member? {consequence}", before.name), yes)?;
    }
    let request = MemberRoleRequest { role, grants: RequestedGrants { classes, sites: members, users } };
    let answer = client.put(&path(&before.node, "/role"), &request)?;
    let after: PeerStatus = read_json(&answer)?;
    let mut sentence = format!("{} is a {} member", after.name, after.role);
    if let Some(grants) = &after.grants {
        sentence.push_str(&format!("; it reads {}; users who may sign in: {}", readable(grants), grants.users.len()));
    }
    let exit = print_outcome(context, &answer, &sentence)?;
    warn_of_rotation(context, &answer)?;
    Ok(exit)
}

/// Describes the events that a restricted member may read.
pub(super) fn readable(grants: &MemberGrants) -> String {
    if grants.classes.is_empty() {
        return "only its own events".to_owned();
    }
    let sites = grants.sites.as_ref().map_or_else(|| "all members".to_owned(), |sites| sites.join(", "));
    format!("its own events, and {} of {sites}", grants.classes.join(", "))
}
