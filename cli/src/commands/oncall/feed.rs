//! `vigil oncall feed`.

use clap::Args;
use vigil_backend::schedules::{CalendarFeed, CalendarFeedRequest, CalendarFeedsRevoked};
use vigil_client::{Exit, Failure};

use crate::Context;
use crate::commands::documents::{print_text, report};
use crate::output::one_line;

const PATH: &str = "/v1/oncall/feeds";

#[derive(Debug, Args)]
pub(super) struct FeedArgs {
    /// Whose shifts the feed has [default: the signed-in user]
    person: Option<String>,
    /// End your feed for this person; an admin ends everybody's
    #[arg(long)]
    revoke: bool,
}

pub(super) fn run(context: &Context, FeedArgs { person, revoke }: FeedArgs) -> Result<Exit, Failure> {
    let client = context.client()?;
    if revoke {
        let response = client.delete(PATH, person.map(|person| ("person", person)).as_slice())?;
        return report(context, &response, |CalendarFeedsRevoked { revoked }| {
            context.style.note(&format!("feeds revoked: {revoked}"));
            Ok(())
        });
    }
    report(context, &client.post_json(PATH, &[], &CalendarFeedRequest { person })?, |feed: CalendarFeed| {
        print_text(&format!("{}\n", one_line(&feed.url)))?;
        context.style.note(&format!("anybody with this URL can see the shifts of {}", one_line(&feed.person)));
        Ok(())
    })
}
