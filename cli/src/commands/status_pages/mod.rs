//! `vigil status-pages`: publishes status pages, posts their updates and manages their subscribers.

mod post;
mod show;

use clap::{Args, Subcommand};
use vigil_backend::status_pages::{StatusPageErasure, SubscriberList};
use vigil_client::{Exit, Failure, segment};

use super::documents::{Collection, DocumentCommand, report};
use crate::Context;
use crate::args::template;

const PAGES: &str = "/v1/status-pages";

/// Arguments of `vigil status-pages`.
#[derive(Debug, Args)]
#[command(
    before_help = "Examples:\n  \
        vigil status-pages                                    the published ones, and their problems\n  \
        vigil status-pages save main status.yaml --activate   publishes a page\n  \
        vigil status-pages announce main 'Payments fail' -c Checkout -m 'We are looking into it.'\n  \
        vigil status-pages update main 4f2a --stage resolved -m 'Payments work again.'\n  \
        vigil status-pages maintenance main 'Database upgrade' --from now+2d --for 1h -m 'Orders pause.'\n",
    after_help = "Titles and messages are public. A notice is given by a prefix of its id.",
    help_template = template()
)]
pub(crate) struct StatusPagesArgs {
    #[command(subcommand)]
    command: Option<StatusPagesCommand>,
}

#[derive(Debug, Subcommand)]
enum StatusPagesCommand {
    /// Show the components and notices of a published page
    Show {
        /// Id of the page
        page: String,
    },
    /// Announce a disruption; prints the id of the notice
    #[command(alias = "incident")]
    Announce(post::AnnounceArgs),
    /// Announce maintenance, during which the checks of its components open no incident
    Maintenance(post::MaintenanceArgs),
    /// Add an update to a notice
    Update(post::UpdateArgs),
    /// Erase a notice with all its updates
    Retract {
        /// Id of the page
        page: String,
        /// Id of the notice
        notice: String,
    },
    /// List the e-mail addresses of a page
    Subscribers {
        /// Id of the page
        page: String,
    },
    /// End a subscription, and erase its address
    Unsubscribe {
        /// Id of the page
        page: String,
        /// The e-mail address
        address: String,
    },
    #[command(flatten)]
    Document(DocumentCommand),
}

/// Runs `vigil status-pages`.
pub(crate) fn run(context: &Context, args: StatusPagesArgs) -> Result<Exit, Failure> {
    let Some(command) = args.command else { return show::overview(context) };
    match command {
        StatusPagesCommand::Show { page } => show::page(context, &page),
        StatusPagesCommand::Announce(args) => post::announce(context, args),
        StatusPagesCommand::Maintenance(args) => post::maintenance(context, args),
        StatusPagesCommand::Update(args) => post::update(context, args),
        StatusPagesCommand::Retract { page, notice } => {
            erase(context, &path(&page, &format!("notices/{}", segment(&notice))), "the notice is retracted")
        }
        StatusPagesCommand::Subscribers { page } => show::subscribers(context, &page),
        StatusPagesCommand::Unsubscribe { page, address } => unsubscribe(context, &page, &address),
        StatusPagesCommand::Document(command) => Collection::new(context, "status-pages").run(command),
    }
}

fn path(page: &str, rest: &str) -> String {
    format!("{PAGES}/{}/{rest}", segment(page))
}

/// Looks the address up here, so that it stands in no path that a log could keep.
fn unsubscribe(context: &Context, page: &str, address: &str) -> Result<Exit, Failure> {
    let list: SubscriberList = context.client()?.fetch_json(&path(page, "subscribers"), &[])?;
    let Some(subscriber) = list.subscribers.iter().find(|it| it.address.eq_ignore_ascii_case(address)) else {
        let failure = Failure::new(Exit::No, "this node knows no such subscriber of the page");
        return Err(failure.hint(format!("list them: vigil status-pages subscribers {page}")));
    };
    erase(context, &path(page, &format!("subscribers/{}", subscriber.id)), "the subscription has ended")
}

fn erase(context: &Context, path: &str, done: &str) -> Result<Exit, Failure> {
    report(context, &context.client()?.delete(path, &[])?, |_: StatusPageErasure| {
        context.style.note(&format!("{done}; to follow its erasure: vigil privacy status"));
        Ok(())
    })
}
