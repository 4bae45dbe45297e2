//! `vigil group`: manages user groups and the role that each grants its members.

use clap::{Args, Subcommand};
use vigil_backend::{GroupRequest, GroupStatus};
use vigil_client::{Exit, Failure, read_json, read_list, segment};

use crate::Context;
use crate::args::template;
use crate::commands::user::{self, ROLES, ScopeArgs};
use crate::output::table::{Cell, Table};
use crate::output::{Paint, print_json};

/// Arguments of `vigil group`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil group set blue --role reader --filter 'team:=blue' --external team-blue\n  \
        vigil group add blue ben\n  \
        vigil group list\n",
    help_template = template()
)]
pub(crate) struct GroupArgs {
    #[command(subcommand)]
    action: GroupCommand,
}

#[derive(Debug, Subcommand)]
enum GroupCommand {
    /// Create a group, or replace everything except its members
    Set {
        /// Name of the group
        group: String,
        /// Role of its members
        #[arg(long, value_parser = ROLES)]
        role: String,
        #[command(flatten)]
        scope: ScopeArgs,
        /// Identity provider group whose members belong to this group; repeatable
        #[arg(long, value_name = "NAME")]
        external: Vec<String>,
    },
    /// List all groups
    List,
    /// Delete a group; its members lose its role
    Delete {
        /// Name or id of the group
        group: String,
    },
    /// Add a user to a group
    Add(Member),
    /// Remove a user from a group
    Remove(Member),
}

#[derive(Debug, Args)]
struct Member {
    /// Name or id of the group
    group: String,
    /// A login name, an e-mail address or an id
    user: String,
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: GroupArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let path = |group: &str| format!("/v1/groups/{}", segment(group));
    let member = |member: Member| format!("{}/members/{}", path(&member.group), segment(&member.user));
    let is_list = matches!(args.action, GroupCommand::List);
    let bytes = match args.action {
        GroupCommand::Add(which) => {
            return user::changed(context, &client.put(&member(which), &serde_json::json!({}))?);
        }
        GroupCommand::Remove(which) => return user::changed(context, &client.delete(&member(which), &[])?),
        GroupCommand::List => client.fetch("/v1/groups", &[])?,
        GroupCommand::Delete { group } => client.delete(&path(&group), &[])?,
        GroupCommand::Set { group, role, scope, external } => {
            let (classes, filter) = scope.parts();
            let groups: Vec<GroupStatus> = read_list(&client.fetch("/v1/groups", &[])?, "groups")?;
            let before = groups.into_iter().find(|it| it.name == group || it.id == group);
            let request = GroupRequest { role: Some(role), classes, filter, external };
            let bytes = client.put(&path(&group), &request)?;
            super::match_count::note(context, &request.filter, request.classes.as_deref());
            if let Some(before) = before {
                note_replaced(context, &before, &read_json(&bytes)?);
            }
            bytes
        }
    };
    if context.style.json {
        print_json(&bytes)?;
    } else if is_list {
        table(&read_list(&bytes, "groups")?).print(&context.style)?;
    } else {
        let group: GroupStatus = read_json(&bytes)?;
        table(std::slice::from_ref(&group)).print(&context.style)?;
        user::note_change(&context.style, group.grant.as_ref());
    }
    Ok(Exit::Ok)
}

/// Reports a changed role: a filter omitted from `set` is dropped, and the members then see more.
fn note_replaced(context: &Context, before: &GroupStatus, after: &GroupStatus) {
    let [before, after] = [before, after].map(|group| user::role(group.grant.as_ref()));
    if before != after {
        context.style.note(&format!("the role of its members was `{before}` and is now `{after}`"));
    }
}

fn table(groups: &[GroupStatus]) -> Table {
    let mut table = Table::new(["NAME", "ROLE", "EXTERNAL", "MEMBERS", "ID"]);
    for group in groups {
        table.push(vec![
            Cell::text(&group.name).paint(Paint::Bold),
            Cell::text(&user::role(group.grant.as_ref())),
            Cell::text(user::or_dash(&group.external.join("; "))),
            Cell::number(&group.members.len().to_string()),
            Cell::text(&group.id).paint(Paint::Dim),
        ]);
    }
    table
}
