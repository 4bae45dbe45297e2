//! `vigil user`: manages user accounts and their permissions.

mod passwords;
mod recover;
pub(super) mod sessions;

use std::io::Write;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use vigil_backend::{AccountReport, GrantStatus, ProfileRequest, RoleRequest, UserRequest, UserState, UserStatus};
use vigil_client::{Exit, Failure, read_json, read_list, segment};
use vigil_model::Class;

use crate::Context;
use crate::args::template;
use crate::commands::token;
use crate::output::table::{Cell, Table};
use crate::output::{OutputStyle, Paint, one_line, print_json, print_stderr, stdout};
use crate::prompt::confirm;

/// Arguments of `vigil user`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil user setup ada\n  \
        vigil user invite ben --email ben@x.example --role reader --filter 'team:=blue'\n  \
        vigil user list\n  \
        vigil user disable ben\n",
    after_help = "A USER is a login name, an e-mail address or an id.",
    help_template = template()
)]
pub(crate) struct UserArgs {
    #[command(subcommand)]
    action: UserCommand,
}

#[derive(Debug, Subcommand)]
enum UserCommand {
    #[command(flatten)]
    Local(passwords::Admin),
    /// Reset a locked-out administrator from the node's own machine, without credentials
    Recover(recover::RecoverArgs),
    /// Add a local account without inviting yet
    Add(AddArgs),
    /// List all users
    List,
    /// Show everything stored about a user, without secrets
    Show(Which),
    /// Change the names or the address of a local account
    Edit {
        #[command(flatten)]
        which: Which,
        /// The new login name
        #[arg(long)]
        name: Option<String>,
        /// The new full name
        #[arg(long, value_name = "TEXT")]
        full_name: Option<String>,
        /// The new e-mail address
        #[arg(long, value_name = "ADDRESS")]
        email: Option<String>,
    },
    /// Set a user's own role; roles from groups apply in addition
    Role {
        #[command(flatten)]
        which: Which,
        /// Role of the user
        #[arg(value_parser = ROLES)]
        role: String,
        #[command(flatten)]
        scope: ScopeArgs,
    },
    /// End a user's sessions and refuse new ones, on every node
    Disable(Which),
    /// Let a disabled user sign in again
    Enable(Which),
    /// List the sessions of a user, or end one
    Sessions {
        #[command(flatten)]
        which: Which,
        #[command(flatten)]
        args: sessions::SessionsArgs,
    },
    /// End all sessions of a user, on every node
    Logout(Which),
    /// Permanently destroy a user's names, address and credentials on every node
    Erase {
        #[command(flatten)]
        which: Which,
        /// Do not ask for confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

pub(super) const ROLES: [&str; 5] = ["reader", "writer", "operator", "admin", "none"];

#[derive(Debug, Args)]
struct Which {
    /// A login name, an e-mail address or an id
    user: String,
}

impl Which {
    fn path(&self, rest: &str) -> String {
        format!("/v1/users/{}{rest}", segment(&self.user))
    }
}

/// Options that restrict a role.
#[derive(Debug, Args)]
pub(super) struct ScopeArgs {
    /// Limit queries to events that match this filter. It is stored forever, so do not name anyone in it
    #[arg(long, value_parser = token::filter, value_name = "VQL")]
    filter: Option<String>,
    /// Limit queries to these classes [default: those of the role; with --filter, logs]
    #[arg(long = "class", value_delimiter = ',', value_parser = token::class, value_name = "CLASS,…")]
    classes: Option<Vec<Class>>,
}

impl ScopeArgs {
    /// Returns the classes and the filter in request form.
    pub(super) fn parts(self) -> (Option<Vec<String>>, String) {
        (self.classes.map(|classes| classes.iter().map(Class::to_string).collect()), self.filter.unwrap_or_default())
    }
}

/// A new local account.
#[derive(Debug, Args)]
pub(super) struct AddArgs {
    /// The login name
    name: String,
    /// The full name
    #[arg(long, value_name = "TEXT")]
    full_name: Option<String>,
    /// The e-mail address
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Role of the user, in addition to those from groups
    #[arg(long, value_parser = ROLES)]
    role: Option<String>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// Groups to add the user to
    #[arg(long = "group", value_delimiter = ',', value_name = "GROUP,…")]
    groups: Vec<String>,
}

/// Creates the account.
pub(super) fn add(context: &Context, args: AddArgs) -> Result<UserStatus, Failure> {
    let AddArgs { name, full_name, email, role, scope, groups } = args;
    let (classes, filter) = scope.parts();
    let full_name = full_name.unwrap_or_default();
    let email = email.unwrap_or_default();
    let request = UserRequest { name, full_name, email, role, classes, filter, groups };
    let user = read_json(&context.client()?.post_json("/v1/users", &[], &request)?)?;
    super::match_count::note(context, &request.filter, request.classes.as_deref());
    Ok(user)
}

/// Runs the subcommand.
pub(crate) fn run(context: &Context, args: UserArgs) -> Result<Exit, Failure> {
    let post = |which: Which, rest| context.client()?.post_json(&which.path(rest), &[], &json!({}));
    let bytes = match args.action {
        UserCommand::Local(action) => return passwords::run(context, action),
        UserCommand::Recover(args) => return recover::run(context, args),
        UserCommand::Sessions { which, args } => return sessions::run(context, &which.path("/sessions"), &args),
        UserCommand::List => return list(context),
        UserCommand::Show(which) => return show(context, &which),
        UserCommand::Erase { which, yes } => return erase(context, &which, yes),
        UserCommand::Add(args) => json!(add(context, args)?).to_string().into_bytes(),
        UserCommand::Edit { which, name, full_name, email } => {
            context.client()?.post_json(&which.path("/profile"), &[], &ProfileRequest { name, full_name, email })?
        }
        UserCommand::Role { which, role, scope } => {
            let (classes, filter) = scope.parts();
            let request = RoleRequest { role, classes, filter };
            let bytes = context.client()?.post_json(&which.path("/role"), &[], &request)?;
            super::match_count::note(context, &request.filter, request.classes.as_deref());
            bytes
        }
        UserCommand::Disable(which) => post(which, "/disable")?,
        UserCommand::Enable(which) => post(which, "/enable")?,
        UserCommand::Logout(which) => post(which, "/logout")?,
    };
    changed(context, &bytes)
}

/// Prints the user returned by a change.
pub(super) fn changed(context: &Context, bytes: &[u8]) -> Result<Exit, Failure> {
    if context.style.json {
        return print_json(bytes).map(|()| Exit::Ok);
    }
    let user: UserStatus = read_json(bytes)?;
    table(std::slice::from_ref(&user)).print(&context.style)?;
    note_change(&context.style, user.grant.as_ref());
    if let Some(warning) = &user.warning {
        context.style.note(&format!("{} {warning}", context.style.paint_error(Paint::Yellow, "warning:")));
    }
    Ok(Exit::Ok)
}

pub(super) fn note_change(style: &OutputStyle, grant: Option<&GrantStatus>) {
    style.note("in force here now, and on other nodes once it replicates");
    if let Some(warning) = grant.and_then(|grant| grant.warning.as_ref()) {
        style.note(&format!("{} {warning}", style.paint_error(Paint::Yellow, "warning:")));
    }
}

fn list(context: &Context) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch("/v1/users", &[])?;
    if context.style.json {
        return print_json(&bytes).map(|()| Exit::Ok);
    }
    match read_list::<UserStatus>(&bytes, "users")?.as_slice() {
        [] => context.style.note("no users: `vigil user setup NAME` makes the first"),
        users => table(users).print(&context.style)?,
    }
    Ok(Exit::Ok)
}

fn show(context: &Context, which: &Which) -> Result<Exit, Failure> {
    let bytes = context.client()?.fetch(&which.path(""), &[])?;
    if context.style.json {
        return print_json(&bytes).map(|()| Exit::Ok);
    }
    let mut out = stdout();
    out.write_all(report(&read_json(&bytes)?, &context.style).as_bytes())?;
    out.flush()?;
    Ok(Exit::Ok)
}

/// Renders an account with one line per stored item.
pub(super) fn report(account: &AccountReport, style: &OutputStyle) -> String {
    let user = &account.user;
    let mut table = Table::default();
    let mut line =
        |name: &str, text: &str| table.push(vec![Cell::text(name).paint(Paint::Dim), Cell::text(or_dash(text))]);
    line("account", &user.id);
    line("name", &user.name);
    line("full name", &user.full_name);
    line("e-mail", &user.email);
    line("provider", &user.provider);
    line("state", user.state.as_str());
    line("created", &user.created);
    line("role", &role(user.grant.as_ref()));
    line("groups", &user.groups.join(","));
    for (topic, value) in account.data.iter().filter(|(topic, _)| *topic != vigil_accounts::PROFILE_TOPIC) {
        line(topic, &if value.is_null() { "(not shown)".to_owned() } else { value.to_string() });
    }
    for warning in &account.warnings {
        line("warning", warning);
    }
    table.render(&style.uncut()).0
}

fn erase(context: &Context, which: &Which, yes: bool) -> Result<Exit, Failure> {
    let client = context.client()?;
    let user: UserStatus = client.fetch_json(&which.path(""), &[])?;
    confirm(
        &format!("The account `{}` ({}) will be permanently destroyed on every node. Erase?", user.name, user.id),
        yes,
    )?;
    let bytes = client.delete(&format!("/v1/users/{}", user.id), &[])?;
    if context.style.json {
        return print_json(&bytes).map(|()| Exit::Ok);
    }
    context.style.note(&format!(
        "erased here; which members have destroyed it: vigil privacy status\n\
         Audit events keep the id and IP addresses. To erase them too: vigil privacy erase --where 'user.id:={}' --reason TEXT\n\
         A company account is created again at the next sign-in, unless it is closed at the provider.",
        user.id
    ));
    let erased: Value = read_json(&bytes)?;
    for warning in erased["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        print_stderr(&format!("warning: {}", one_line(warning)));
    }
    Ok(Exit::Ok)
}

fn table(users: &[UserStatus]) -> Table {
    let mut table = Table::new(["NAME", "E-MAIL", "PROVIDER", "STATE", "ROLE", "GROUPS", "ID"]);
    for user in users {
        table.push(vec![
            Cell::text(or_dash(&user.name)).paint(Paint::Bold),
            Cell::text(or_dash(&user.email)),
            Cell::text(or_dash(&user.provider)),
            Cell::text(user.state.as_str()).paint(if user.state == UserState::Active {
                Paint::Green
            } else {
                Paint::Dim
            }),
            Cell::text(&role(user.grant.as_ref())),
            Cell::text(or_dash(&user.groups.join(","))),
            Cell::text(&user.id).paint(Paint::Dim),
        ]);
    }
    table
}

/// Formats a role and its scope.
pub(super) fn role(grant: Option<&GrantStatus>) -> String {
    let Some(GrantStatus { role, classes, filter, .. }) = grant else { return "-".to_owned() };
    let has_exactly = |set: vigil_model::ClassSet| classes.iter().map(String::as_str).eq(set.iter().map(Class::name));
    let is_plain_reader = *role == vigil_backend::RoleName::Reader && has_exactly(vigil_backend::READER_CLASSES);
    match (filter.is_empty(), is_plain_reader || has_exactly(vigil_accounts::Grant::admin().classes)) {
        (true, true) => role.to_string(),
        (true, false) => format!("{role} of {}", classes.join(",")),
        (false, _) => format!("{role} of {} where {filter}", classes.join(",")),
    }
}

pub(super) fn or_dash(text: &str) -> &str {
    if text.is_empty() { "-" } else { text }
}
