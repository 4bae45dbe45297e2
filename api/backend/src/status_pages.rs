//! Status pages: what the public is served, and the requests and responses of those who run them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::{Hash, RequestId};
use vigil_status_page::{Draft, Impact, Moment, NoticeView, Page, Stage, View};

use crate::{Boxed, ClusterFailure};

type Answer<'a, T> = Boxed<'a, Result<T, ClusterFailure>>;

/// The status pages of a node.
pub trait StatusPageBackend: Send + Sync {
    /// Returns the published pages by id. They are rendered once for all requests of a few seconds.
    fn published(&self) -> Answer<'_, Arc<BTreeMap<String, PublishedPage>>>;

    /// Describes the published pages for those who run them.
    fn overview(&self) -> Answer<'_, StatusPageList>;

    /// Opens or updates a notice.
    fn post(&self, page: String, draft: Draft) -> Answer<'_, NoticeView>;

    /// Erases a notice with all its updates.
    fn retract(&self, page: String, notice: String) -> Answer<'_, StatusPageErasure>;

    /// Lists the addresses that are stored for a page, whether it is published or not.
    fn subscribers(&self, page: String) -> Answer<'_, SubscriberList>;

    /// Finds the subscriptions of these addresses, on all pages.
    fn subscriptions_of(&self, addresses: Vec<String>) -> Answer<'_, SubscriberList>;

    /// Ends subscriptions and erases their addresses. Returns the erasure, if there was anything to erase.
    fn erase_subscriptions(&self, ids: Vec<String>) -> Answer<'_, Option<RequestId>>;

    /// Stores a request to subscribe. The result does not depend on whether the address is subscribed.
    fn subscribe(&self, page: String, address: String) -> Answer<'_, ()>;

    /// Confirms the request with this token.
    fn confirm(&self, token: String) -> Answer<'_, ()>;

    /// Ends the subscription with this token. It also succeeds if that has ended already.
    fn unsubscribe(&self, token: String) -> Answer<'_, ()>;
}

/// A page in all its forms.
#[derive(Clone, Debug)]
pub struct PublishedPage {
    pub page: Page,
    pub html: Arc<Rendition>,
    pub json: Arc<Rendition>,
    pub feed: Arc<Rendition>,
}

/// The body of a response, ready to be sent.
#[derive(Debug)]
pub struct Rendition {
    pub bytes: Arc<[u8]>,
    /// The hash of the bytes, for the `ETag`.
    pub tag: String,
    /// Set by the first request that accepts gzip.
    pub gzip: OnceLock<Arc<[u8]>>,
}

impl Rendition {
    pub fn new(text: &str) -> Arc<Rendition> {
        let tag = Hash::of("vigil status page v1", text.as_bytes()).to_hex()[..32].to_owned();
        Arc::new(Rendition { bytes: text.as_bytes().into(), tag, gzip: OnceLock::new() })
    }
}

/// Response of `GET /v1/status-pages`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusPageList {
    pub pages: Vec<StatusPageOverview>,
}

/// A published page.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusPageOverview {
    pub id: String,
    /// What the public sees.
    pub view: View,
    /// Whether the page offers subscriptions by e-mail.
    pub has_mail: bool,
    /// The number of confirmed subscribers.
    pub subscribers: usize,
    /// The number of mails that no member has sent yet.
    pub mails_waiting: usize,
    /// What needs attention, as this node sees it.
    pub problems: Vec<String>,
}

/// Request of `POST /v1/status-pages/{page}/updates`. An update of a notice keeps whatever it leaves out.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StatusUpdateRequest {
    /// The id of the notice to update, or a prefix of it. Without it, a new notice is opened.
    pub notice: Option<String>,
    /// Required for a new notice.
    pub title: Option<String>,
    /// A new incident is `investigating`, and new maintenance is `scheduled`.
    pub stage: Option<Stage>,
    /// Plain text for the public.
    pub text: String,
    /// The names of the affected components. Maintenance without any affects all.
    pub components: Option<Vec<String>>,
    /// Only for incidents; `partial_outage` for a new one.
    pub impact: Option<Impact>,
    /// The start of maintenance, as RFC 3339 or like `now+2h`; now for a new notice.
    pub from: Option<String>,
    /// The end of maintenance. It makes a new notice one of maintenance.
    pub until: Option<String>,
    /// After how many days maintenance repeats, like `7d`, until it is completed or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every: Option<String>,
    /// Send no mail about this update.
    pub quiet: bool,
}

/// Response of `GET /v1/status-pages/{page}/subscribers`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct SubscriberList {
    pub subscribers: Vec<Subscriber>,
    /// The number of subscriptions, to any page, that this node cannot read.
    pub unreadable: usize,
}

/// An address that is stored for a status page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Subscriber {
    pub id: String,
    pub page: String,
    pub address: String,
    pub confirmed: bool,
    /// When it was confirmed, or else requested.
    pub since: Moment,
}

/// Response of the routes that remove a notice or a subscriber.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct StatusPageErasure {
    /// The id of the erasure that destroys it on every member; null if an earlier one does.
    pub request: Option<String>,
}
