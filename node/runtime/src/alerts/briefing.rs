//! The full member's side: works out what a caller may have from the control log, and from nothing that the caller says.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_accounts::PersonId;
use vigil_accounts::personal::{self, CLUSTER};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, Grants};
use vigil_model::{EventId, NodeId, RequestId};

use crate::alerts::notifying::{IncidentService, action_for_site};
use crate::base::calls::{Call, CallRefusal};
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::limits::{BRIEFING_ITEMS_PER_CALL_MAX, BRIEFING_REPLY_BYTES};
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::task::blocking;
use crate::crdt::erased::search_filter;
use crate::index::remote::failed;
use crate::node::access::accounts::Accounts;
use crate::node::briefing::{Contents, KIND, PAUSE_MIN, Reply, Request, topics};

struct Server {
    members: Arc<Members>,
    store: Arc<dyn LogStore>,
    shared: Arc<Shared>,
    accounts: Arc<Accounts>,
    incidents: Arc<IncidentService>,
    last_calls: Mutex<BTreeMap<NodeId, Instant>>,
}

/// What an event holds.
enum Item {
    Value { owner: PersonId, topic: String },
    ErasureFilter(RequestId),
    Action,
}

/// Answers restricted members from now on.
pub(crate) fn serve(foundation: &Foundation, accounts: Arc<Accounts>, incidents: Arc<IncidentService>) {
    let server = Arc::new(Server {
        members: foundation.members.clone(),
        store: foundation.store.clone(),
        shared: foundation.shared.clone(),
        accounts,
        incidents,
        last_calls: Mutex::default(),
    });
    foundation.calls.register_for_all(KIND, move |call| server.clone().answer(call));
}

impl Server {
    async fn answer(self: Arc<Server>, call: Call) -> Result<(), CallRefusal> {
        let caller = call.caller;
        let previous = self.last_calls.lock().insert(caller, Instant::now());
        if previous.is_some_and(|at| at.elapsed() < PAUSE_MIN) {
            return Err(CallRefusal::Busy);
        }
        let request: Request = postcard::from_bytes(&call.request).map_err(|_| failed("a malformed request"))?;
        self.shared.startup_barrier.wait().await;
        let of_alerting = self.incidents.contents_for(caller).await.map_err(failed)?;
        let reply = blocking(move || self.reply(caller, &request, of_alerting)).await.map_err(failed)??;
        call.replies.send(postcard::to_vec(&reply).map_err(failed)?).await
    }

    fn reply(&self, caller: NodeId, request: &Request, of_alerting: Contents) -> Result<Reply, CallRefusal> {
        let control = self.members.snapshot();
        if !control.is_full(&self.members.me()) || !control.active(&caller) {
            return Err(failed("it is not a full member of this node's cluster"));
        }
        let grants = control.grants(&caller).ok_or_else(|| failed("it does not know this node as restricted"))?;
        let mut allowed = self.values(&control, grants);
        allowed.extend(of_alerting.items.iter().map(|id| (*id, Item::Action)));
        for (request, search) in control.open_searches() {
            allowed.extend(search_filter::event(search).map(|id| (id, Item::ErasureFilter(*request))));
        }
        allowed.retain(|id, _| !control.erasures().contains(id));

        let mut items = Vec::new();
        let mut size = 0;
        for id in request.wanted.iter().take(BRIEFING_ITEMS_PER_CALL_MAX) {
            let Some(bytes) = allowed.get(id).and_then(|item| self.read(&control, *id, item)) else { continue };
            size += bytes.len();
            items.push((*id, bytes));
            if size >= BRIEFING_REPLY_BYTES {
                break;
            }
        }
        let contents = Contents { items: allowed.into_keys().collect(), ..of_alerting };
        Ok(Reply { contents: (contents.hash() != request.known).then_some(contents), items })
    }

    /// Returns the on-call documents, and the topics of the users who are granted or whom a route can page.
    fn values(&self, control: &Control, grants: &Grants) -> BTreeMap<EventId, Item> {
        let routed = self.incidents.state.alerting.routing().settings.routed_people();
        let people: BTreeSet<PersonId> = routed.iter().chain(&grants.users).filter_map(|id| id.parse().ok()).collect();
        let of_people = control.documents().of_kind(personal::KIND);
        let of_cluster = control.documents().of_kind(personal::SHARED_KIND);
        let mut found = Vec::new();
        for person in people {
            let all = personal::topics_starting_with(&of_people, person, "");
            found.extend(all.filter(|topic| topics::is_allowed(grants, person, topic.name)));
        }
        for prefix in topics::shared_prefixes() {
            found.extend(personal::topics_starting_with(&of_cluster, CLUSTER, &prefix));
        }
        let located = found.iter().filter_map(|topic| Some((topic.location()?.event, topic)));
        located.map(|(id, topic)| (id, Item::Value { owner: topic.owner, topic: topic.name.to_owned() })).collect()
    }

    fn read(&self, control: &Control, id: EventId, item: &Item) -> Option<Vec<u8>> {
        match item {
            Item::Value { owner, topic } => self.accounts.read_as_of(control, *owner, topic),
            Item::ErasureFilter(request) => {
                search_filter::ciphertext(request, control.open_search(request)?, &*self.store)
            }
            Item::Action => action_for_site(&*self.store, id),
        }
    }
}
