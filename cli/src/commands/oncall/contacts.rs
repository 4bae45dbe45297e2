//! `vigil oncall contacts`: shows, changes and tests how users are reached.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use serde_json::Value;
use vigil_backend::ContactList;
use vigil_client::{Exit, Failure, segment};

use crate::Context;
use crate::args::template;
use crate::commands::alerts::report_deliveries;
use crate::commands::documents::{print_text, read, report};
use crate::output::Paint;
use crate::output::table::{Cell, Table};

const PATH: &str = "/v1/oncall/contacts";

/// Arguments of `vigil oncall contacts`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil oncall contacts                   who can be paged, and how\n  \
        vigil oncall contacts get > me.yaml\n  \
        vigil oncall contacts save me me.yaml   with, for example: methods: [{via: sms, address: \"+15550100\"}]\n  \
        vigil oncall contacts test ana --via sms\n",
    help_template = template()
)]
pub(super) struct ContactsArgs {
    #[command(subcommand)]
    action: Option<ContactsCommand>,
}

#[derive(Debug, Subcommand)]
enum ContactsCommand {
    /// List the users with their contact methods
    List,
    /// Print the contacts of a user as YAML
    Get {
        /// Login name, e-mail address or id
        #[arg(default_value = "me")]
        user: String,
    },
    /// Replace the contacts of a user
    Save {
        /// Login name, e-mail address, id or `me`
        user: String,
        /// A YAML file, or - for stdin
        file: PathBuf,
    },
    /// Send a test message to a user
    Test {
        /// Login name, e-mail address or id
        #[arg(default_value = "me")]
        user: String,
        /// Use only this contact method
        #[arg(long, value_name = "METHOD")]
        via: Option<String>,
    },
}

pub(super) fn run(context: &Context, args: ContactsArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    let path_of = |user: &str| format!("{PATH}/{}", segment(user));
    match args.action.unwrap_or(ContactsCommand::List) {
        ContactsCommand::List => report(context, &client.fetch(PATH, &[])?, |list| print_list(context, &list)),
        ContactsCommand::Get { user } => {
            let response = client.fetch(&path_of(&user), &[])?;
            report(context, &response, |contacts: Value| print_text(&vigil_documents::to_yaml(&contacts)))
        }
        ContactsCommand::Save { user, file } => {
            let text = read(&file)?;
            let contacts = vigil_documents::from_yaml(&text).map_err(|problem| {
                Failure::new(Exit::Usage, format!("{}:{}: {problem}", file.display(), problem.place(&text)))
            })?;
            report(context, &client.put(&path_of(&user), &contacts)?, |_: Value| {
                context.style.note(&format!("saved; send a test message with: vigil oncall contacts test {user}"));
                Ok(())
            })
        }
        ContactsCommand::Test { user, via } => {
            let query: Vec<_> = via.into_iter().map(|via| ("via", via)).collect();
            let path = format!("{}/test", path_of(&user));
            report_deliveries(context, &client.post_json(&path, &query, &serde_json::json!({}))?)
        }
    }
}

fn print_list(context: &Context, list: &ContactList) -> Result<(), Failure> {
    if list.people.is_empty() {
        context.style.note("there are no users whose contacts you may see");
        return Ok(());
    }
    let mut table = Table::new(["USER", "METHODS", "NOW"]);
    for person in &list.people {
        let now = match (person.methods.is_empty(), person.quiet) {
            (true, _) => Cell::text("cannot be paged").paint(Paint::Red),
            (false, true) => Cell::text("quiet hours").paint(Paint::Yellow),
            (false, false) => Cell::text("available"),
        };
        table.push(vec![Cell::text(&person.name).paint(Paint::Bold), Cell::text(&person.methods.join(", ")), now]);
    }
    table.print(&context.style)?;
    Ok(())
}
