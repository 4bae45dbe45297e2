//! Posts disruptions, maintenance and their updates.

use std::time::Duration;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde::de::DeserializeOwned;
use vigil_backend::read_time;
use vigil_backend::status_pages::StatusUpdateRequest;
use vigil_client::{Exit, Failure};
use vigil_model::Timestamp;
use vigil_model::units::parse_duration;
use vigil_status_page::{Impact, NoticeView, Stage};

use crate::Context;
use crate::commands::documents::{print_text, report};
use crate::output::{one_line, relative_time};

const IMPACTS: [&str; 3] = ["degraded", "partial_outage", "major_outage"];
const STAGES: [&str; 7] =
    ["investigating", "identified", "monitoring", "resolved", "scheduled", "completed", "cancelled"];

/// What every post has.
#[derive(Debug, Args)]
struct PostArgs {
    /// Text for the public
    #[arg(short, long, value_name = "TEXT")]
    message: String,
    /// An affected component; may be repeated
    #[arg(short, long = "component", value_name = "NAME")]
    components: Vec<String>,
    /// Send no mail to the subscribers
    #[arg(long)]
    no_mail: bool,
}

/// Arguments of `vigil status-pages announce`.
#[derive(Debug, Args)]
pub(super) struct AnnounceArgs {
    /// Id of the page
    page: String,
    /// What is wrong, in a few words
    title: String,
    /// How badly the components are affected
    #[arg(long, value_parser = one_of::<Impact>(&IMPACTS), default_value = "partial_outage")]
    impact: Impact,
    /// How far the work has come
    #[arg(long, value_parser = one_of::<Stage>(&STAGES[..4]), default_value = "investigating")]
    stage: Stage,
    #[command(flatten)]
    post: PostArgs,
}

/// Arguments of `vigil status-pages maintenance`.
#[derive(Debug, Args)]
#[command(after_help = "Without --component, it affects all components.")]
pub(super) struct MaintenanceArgs {
    /// Id of the page
    page: String,
    /// What is done, in a few words
    title: String,
    /// Start, as RFC 3339 or like now+2h [default: now]
    #[arg(long, value_name = "TIME", value_parser = time)]
    from: Option<Timestamp>,
    /// Duration: 30m, 2h, 1d
    #[arg(long = "for", value_parser = parse_duration, value_name = "DURATION")]
    duration: Duration,
    /// Repeat it at the same time of day in the page's time zone: 1d, 7d
    #[arg(long, value_name = "DAYS")]
    every: Option<String>,
    #[command(flatten)]
    post: PostArgs,
}

/// Arguments of `vigil status-pages update`.
#[derive(Debug, Args)]
#[command(after_help = "What is not given stays as it is.")]
pub(super) struct UpdateArgs {
    /// Id of the page
    page: String,
    /// Id of the notice
    notice: String,
    /// How far the work has come; the last three are for maintenance
    #[arg(long, value_parser = one_of::<Stage>(&STAGES))]
    stage: Option<Stage>,
    /// How badly a disruption affects the components
    #[arg(long, value_parser = one_of::<Impact>(&IMPACTS))]
    impact: Option<Impact>,
    /// A new title
    #[arg(long)]
    title: Option<String>,
    /// A new start of maintenance
    #[arg(long, value_name = "TIME", value_parser = time)]
    from: Option<Timestamp>,
    /// A new end of maintenance
    #[arg(long, value_name = "TIME", value_parser = time)]
    until: Option<Timestamp>,
    #[command(flatten)]
    post: PostArgs,
}

/// Accepts these names of an enum, as its JSON spells them.
fn one_of<T: DeserializeOwned + Clone + Send + Sync + 'static>(
    names: &[&'static str],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(names.to_vec()).try_map(|name| serde_json::from_value::<T>(name.into()))
}

fn time(text: &str) -> Result<Timestamp, String> {
    read_time(text, relative_time::now()).map_err(|error| error.to_string())
}

impl PostArgs {
    fn request(self) -> StatusUpdateRequest {
        let components = if self.components.is_empty() { None } else { Some(self.components) };
        StatusUpdateRequest { text: self.message, components, quiet: self.no_mail, ..StatusUpdateRequest::default() }
    }
}

pub(super) fn announce(context: &Context, args: AnnounceArgs) -> Result<Exit, Failure> {
    let request = StatusUpdateRequest {
        title: Some(args.title),
        impact: Some(args.impact),
        stage: Some(args.stage),
        ..args.post.request()
    };
    send(context, &args.page, &request)
}

pub(super) fn maintenance(context: &Context, args: MaintenanceArgs) -> Result<Exit, Failure> {
    // Without a start, the node's clock decides.
    let until = match args.from {
        Some(from) => from.plus(args.duration).to_string(),
        None => format!("now+{}s", args.duration.as_secs()),
    };
    let request = StatusUpdateRequest {
        title: Some(args.title),
        from: args.from.map(|from| from.to_string()),
        until: Some(until),
        every: args.every,
        ..args.post.request()
    };
    send(context, &args.page, &request)
}

pub(super) fn update(context: &Context, args: UpdateArgs) -> Result<Exit, Failure> {
    let request = StatusUpdateRequest {
        notice: Some(args.notice),
        title: args.title,
        stage: args.stage,
        impact: args.impact,
        from: args.from.map(|from| from.to_string()),
        until: args.until.map(|until| until.to_string()),
        ..args.post.request()
    };
    send(context, &args.page, &request)
}

fn send(context: &Context, page: &str, request: &StatusUpdateRequest) -> Result<Exit, Failure> {
    let response = context.client()?.post_json(&super::path(page, "updates"), &[], request)?;
    report(context, &response, |notice: NoticeView| {
        print_text(&(one_line(&notice.id) + "\n"))?;
        context.style.note(&one_line(&format!("posted: {} ({})", notice.title, notice.stage.label().to_lowercase())));
        Ok(())
    })
}
