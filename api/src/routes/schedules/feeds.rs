//! Calendar feeds: URLs with a key that shows one person's shifts and grants nothing else.
//!
//! A feed is kept in the erasable store, under the user who made it or else under the cluster. So it works on every
//! node, and ends with the account or token of its maker.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use vigil_accounts::{ExternalGroup, PersonId, personal};
use vigil_backend::schedules::{CalendarFeed, CalendarFeedRequest, CalendarFeedsRevoked};
use vigil_backend::{Access, AccountStore, Collection, DocumentBackend, FailureKind, TokenState, run_blocking};
use vigil_crdt::control::Role;
use vigil_documents::kinds::schedules::KIND;
use vigil_model::Hash;
use vigil_oncall::{Schedule, feed, same_person};
use vigil_signin::random;

use super::{account, invalid, now, schedule_of};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::auth::{access, session};
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, public_url, reply};
use crate::routes::documents::{Intent, open};
use crate::schemas::json_text;

pub(super) const CALENDAR_PATH: &str = "/v1/oncall/calendar.ics";
/// The report on an account leaves out topics that begin with `secret-`.
const TOPIC_PREFIX: &str = "secret-calendar.";
const TOPIC_DOMAIN: &str = "vigil calendar feed v1";
const TOPIC_HASH_CHARS: usize = 32;
/// For each user or token.
const FEEDS_MAX: usize = 1_000;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/oncall/feeds", Need::Read, create, |op| {
        op.id("createCalendarFeed").summary("Get the URL of a person's calendar feed");
        op.details("A caller gets the same URL until it is revoked.");
        op.body().json::<CalendarFeedRequest>().example(json_text!({ "person": "ana" }));
        op.response(200).json::<CalendarFeed>().about("The feed").example(json_text!({
            "person": "ana", "url": "https://vigil.example.com/v1/oncall/calendar.ics?key=KEY"
        }));
        op.default_error();
    });
    api.delete("/v1/oncall/feeds", Need::Read, revoke, |op| {
        op.id("revokeCalendarFeeds").summary("Revoke a person's calendar feed");
        op.details("An admin also revokes the feeds that others have made for this person.");
        op.query("person").about("The default is the signed-in user.");
        op.response(200)
            .json::<CalendarFeedsRevoked>()
            .about("How many were revoked")
            .example(json_text!({ "revoked": 1 }));
        op.default_error();
    });
    // Calendar apps cannot sign in, so the URL has a key.
    api.get(CALENDAR_PATH, Need::Nothing, calendar, |op| {
        op.id("calendarFeed").summary("Read a person's shifts as iCalendar");
        op.query("key").required().about("From `POST /v1/oncall/feeds`");
        op.response(200)
            .about("The calendar")
            .media("text/calendar")
            .text_example("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nEND:VCALENDAR\r\n");
        op.default_error();
    });
}

#[derive(Serialize, Deserialize)]
struct Feed {
    person: String,
    secret: String,
    /// The id of the token that made it.
    token: Option<String>,
    /// The groups that its maker had at the identity provider, which only a session knows.
    groups: BTreeSet<ExternalGroup>,
}

/// The control log shows topics, so one has only a hash of the secret.
fn topic_of(secret: &str) -> String {
    format!("{TOPIC_PREFIX}{}", &Hash::of(TOPIC_DOMAIN, secret.as_bytes()).to_hex()[..TOPIC_HASH_CHARS])
}

/// The feeds that are stored under one owner.
#[derive(Clone)]
struct Feeds {
    store: Arc<dyn AccountStore>,
    owner: PersonId,
}

impl Feeds {
    fn of(app: &App, owner: PersonId) -> Result<Feeds, Failure> {
        Ok(Feeds { store: app.backend.accounts().ok_or_else(unknown)?, owner })
    }

    fn of_caller(app: &App, caller: &Access) -> Result<Feeds, Failure> {
        Feeds::of(app, caller.session.as_ref().map_or(personal::CLUSTER, |session| session.person))
    }

    fn read(&self, topic: &str) -> Result<Option<Feed>, Failure> {
        Ok(self.store.read(self.owner, topic)?.and_then(|value| serde_json::from_slice(&value).ok()))
    }

    async fn all(&self) -> Result<Vec<Feed>, Failure> {
        let feeds = self.clone();
        let topics = self.store.topics(self.owner).into_iter().filter(|topic| topic.starts_with(TOPIC_PREFIX));
        run_blocking(move || topics.filter_map(|topic| feeds.read(&topic).transpose()).collect()).await?
    }

    /// Returns the person whom a request names, or else the owner.
    fn person(&self, named: Option<String>) -> Result<String, Failure> {
        let own_name = || Some(self.store.directory().person(&self.owner)?.profile.as_ref()?.name.clone());
        named.or_else(own_name).ok_or_else(|| invalid("no_user", "name a person, or sign in"))
    }

    /// Returns whether the account or token that made a feed may still read schedules.
    fn is_backed(&self, app: &App, feed: &Feed) -> bool {
        match &feed.token {
            Some(id) => {
                app.backend.token_store().tokens().iter().any(|it| it.id == *id && it.state == TokenState::Good)
            }
            None if self.owner == personal::CLUSTER => true,
            None => {
                let directory = self.store.directory();
                let Some(maker) = directory.person(&self.owner).filter(|maker| maker.is_active()) else { return false };
                !session::access_by(&*app.backend, maker.id, directory.grants(maker, &feed.groups), Need::Read)
                    .is_scoped()
            }
        }
    }
}

/// `POST /v1/oncall/feeds`
async fn create(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (service, _) = open(&app, &request, &KIND, Intent::Read)?;
    let audit = AuditedAction::of("oncall.feed.create", &request).without_message();
    let feeds = Feeds::of_caller(&app, access::of(&request))?;
    let token = access::of(&request).token.map(|id| id.to_string());
    let groups = access::of(&request).session.as_ref().map(|session| session.groups.clone()).unwrap_or_default();
    let calendar_url = public_url::link(&app, &request, CALENDAR_PATH);
    let CalendarFeedRequest { person } = json_body::read(&app, request).await?;
    let person = feeds.person(person)?;
    require_known(&app, &*service, &person).await?;

    let mut own = feeds.all().await?;
    own.retain(|feed| feed.token == token);
    let secret = match own.iter().find(|feed| same_person(&feed.person, &person)) {
        Some(feed) if feed.groups == groups => feed.secret.clone(),
        None if own.len() >= FEEDS_MAX => {
            let message = format!("a user or token may have at most {FEEDS_MAX} calendar feeds");
            return Err(refusal(FailureKind::Conflict, "too_many", &message, "revoke one first"));
        }
        earlier => {
            let secret = match earlier {
                Some(feed) => feed.secret.clone(),
                None => Hash(random()?).to_hex(),
            };
            let feed = Feed { person: person.clone(), secret, token, groups };
            let value = serde_json::json!(feed).to_string().into_bytes();
            let written = feeds.store.write(feeds.owner, vec![(topic_of(&feed.secret), Some(value))]).await;
            audit.end(&app, written.map_err(Failure::Cluster)).await?;
            feed.secret
        }
    };
    let url = format!("{calendar_url}?key={}.{secret}", feeds.owner);
    Ok(reply::json(StatusCode::OK, &CalendarFeed { person, url }))
}

/// `DELETE /v1/oncall/feeds`
async fn revoke(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let audit = AuditedAction::of("oncall.feed.revoke", &request).without_message();
    let caller = access::of(&request).clone();
    let own = Feeds::of_caller(&app, &caller)?;
    let mut params = Params::of_uri(request.uri());
    let person = own.person(params.take("person")?)?;
    params.finish(&["person"])?;

    let is_admin = caller.role == Role::Admin;
    let token = caller.token.map(|id| id.to_string());
    let owners: Vec<PersonId> = if is_admin {
        own.store.directory().people().map(|person| person.id).chain([personal::CLUSTER]).collect()
    } else {
        vec![own.owner]
    };
    let aliases = aliases(&app, &person);
    let mut revoked = 0;
    for owner in owners {
        let mut feeds = Feeds::of(&app, owner)?.all().await?;
        feeds.retain(|feed| is_admin || feed.token == token);
        feeds.retain(|feed| aliases.iter().chain([&person]).any(|name| same_person(name, &feed.person)));
        if !feeds.is_empty() {
            let written =
                own.store.write(owner, feeds.iter().map(|feed| (topic_of(&feed.secret), None)).collect()).await;
            audit.end(&app, written.map_err(Failure::Cluster)).await?;
            revoked += feeds.len();
        }
    }
    if revoked == 0 { Err(unknown()) } else { Ok(reply::json(StatusCode::OK, &CalendarFeedsRevoked { revoked })) }
}

/// `GET /v1/oncall/calendar.ics`
async fn calendar(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    // The guard leaves this out for routes without credentials, but such a node may not know of a revocation.
    app.backend.serving().map_err(Failure::NotServing)?;
    let key = Params::of_uri(request.uri()).take("key")?.unwrap_or_default();
    let (owner, secret) = key.split_once('.').ok_or_else(unknown)?;
    let feeds = Feeds::of(&app, owner.parse().map_err(|_| unknown())?)?;
    let found = feeds.read(&topic_of(secret))?.filter(|feed| feeds.is_backed(&app, feed));
    let Feed { person, .. } = found.ok_or_else(unknown)?;

    // After an error, an app keeps what it has, which is better than a calendar that lacks shifts. The cause may name
    // other people, so it is not passed on.
    let unusable = |_| Failure::Internal("this node cannot read all schedules; see: vigil doctor".to_owned());
    let schedules = schedules(&*app.backend.documents().ok_or_else(unknown)?).await.map_err(unusable)?;
    let text = run_blocking(move || feed::calendar(&person, &aliases(&app, &person), &schedules, now(&app))).await?;
    let headers =
        [(header::CONTENT_TYPE, "text/calendar; charset=utf-8"), (header::CACHE_CONTROL, "private, no-cache")];
    Ok((headers, text).into_response())
}

/// Refuses a mistyped name, whose feed would stay empty.
async fn require_known(app: &App, service: &dyn DocumentBackend, person: &str) -> Result<(), Failure> {
    let has_person =
        |(_, schedule): &(String, Schedule)| schedule.people().iter().any(|name| same_person(name, person));
    if account(app, person).is_some() || schedules(service).await?.iter().any(has_person) {
        return Ok(());
    }
    let message = format!("`{person:.64}` has no account and is in no schedule");
    Err(refusal(FailureKind::NotFound, "unknown_person", &message, ""))
}

async fn schedules(service: &dyn DocumentBackend) -> Result<Vec<(String, Schedule)>, Failure> {
    let documents = service.list(Collection { kind: &KIND, owner: None }).await?;
    run_blocking(move || documents.iter().map(|it| Ok((it.status.id.clone(), schedule_of(it)?))).collect()).await?
}

fn aliases(app: &App, person: &str) -> Vec<String> {
    account(app, person).map(|profile| vec![profile.name, profile.email]).unwrap_or_default()
}

fn unknown() -> Failure {
    refusal(FailureKind::NotFound, "unknown_feed", "there is no such calendar feed", "make one with: vigil oncall feed")
}
