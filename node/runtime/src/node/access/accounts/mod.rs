//! User accounts on this node: the directory built from control records, the personal data store, and the session
//! signing key.

mod local_marks;
mod maintenance;
mod purge;
mod restate;
mod store;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_accounts::personal::{self, Topic};
use vigil_accounts::{
    Directory, FACTS_KIND, MARKS_KIND, Mark, PROFILE_TOPIC, PersonId, Profile, SESSION_IDLE, SESSION_MAX, Session,
    StoredPerson,
};
use vigil_backend::{AccountStore, Boxed, ClusterFailure, SessionStatus};
use vigil_crdt::control::{Change, Control, DocumentsOfKind, Erasures};
use vigil_model::{ClusterId, EventId, Hash, NodeId, RequestId, Timestamp};

use self::local_marks::LocalMarks;
use self::store::{Entry, Store};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::task::{blocking, flat, spawned};
use crate::crdt::retention::RetentionTracker;
use crate::node::briefing::{Briefing, Held, topics};

/// Retry interval for an unreadable profile, whose key or event may not have replicated yet.
const REREAD: Duration = Duration::from_millis(500);

/// This node's implementation of `AccountStore`.
pub(crate) struct Accounts {
    store: Arc<Store>,
    rows: Arc<PeerRows>,
    cache: Mutex<Cache>,
    local_marks: Arc<LocalMarks>,
}

/// The cached directory and the inputs it was built from.
#[derive(Default)]
struct Cache {
    directory: Arc<Directory>,
    facts: Arc<DocumentsOfKind>,
    pointers: Arc<DocumentsOfKind>,
    erasures: Erasures,
    profiles: BTreeMap<EventId, Profile>,
    reread_at: Option<Instant>,
    /// What the profiles were read from, on a restricted member.
    briefing: Option<Arc<Held>>,
}

impl Cache {
    fn is_of(&self, control: &Control, store: &Store) -> bool {
        let is_same = |known: &Arc<DocumentsOfKind>, kind| {
            let now = control.documents().of_kind(kind);
            Arc::ptr_eq(known, &now) || (known.is_empty() && now.is_empty())
        };
        is_same(&self.facts, FACTS_KIND)
            && is_same(&self.pointers, personal::KIND)
            && self.briefing.as_ref().map(Arc::as_ptr) == store.held_briefing(control).as_ref().map(Arc::as_ptr)
            && self.erasures.is_same(control.erasures())
            && self.reread_at.is_none_or(|at| Instant::now() < at)
    }

    /// Rebuilds the cache. Only changed profiles are read from the log.
    fn next(&self, control: &Control, store: &Store) -> Cache {
        let facts = control.documents().of_kind(FACTS_KIND);
        let pointers = control.documents().of_kind(personal::KIND);
        let mut profiles = BTreeMap::new();
        let briefing = store.held_briefing(control);
        let mut stored = |topic: Topic<'_>| {
            let location = topic.location().filter(|at| !control.erasures().contains(&at.event));
            let read = |at| serde_json::from_slice(&store.decrypt(control, &topic, &at)?).ok();
            // A briefing may lose a profile whose event remains.
            let known = |event| if briefing.is_some() { None } else { self.profiles.get(&event).cloned() };
            let profile = location.and_then(|at| known(at.event).or_else(|| read(at)));
            profiles.extend(location.map(|at| at.event).zip(profile.clone()));
            let created = topic.versions().map(|version| version.order).min().unwrap_or(Timestamp::MIN);
            StoredPerson { id: topic.owner, created, profile, erased: location.is_none() }
        };
        let people: Vec<StoredPerson> =
            personal::topics(&pointers).filter(|topic| topic.name == PROFILE_TOPIC).map(&mut stored).collect();
        let is_incomplete =
            briefing.is_none() && people.iter().any(|person| person.profile.is_none() && !person.erased);
        let changes =
            facts.iter().flat_map(|(name, written)| written.changes().map(move |(_, bytes)| (name.as_str(), bytes)));
        let directory = Arc::new(Directory::new(people, changes));
        let reread_at = is_incomplete.then(|| Instant::now() + REREAD);
        Cache { directory, facts, pointers, erasures: control.erasures().clone(), profiles, reread_at, briefing }
    }
}

impl Accounts {
    /// Creates the account store. Call it before the core thread runs, so that no change of rights goes unseen.
    pub(crate) fn new(
        foundation: &Foundation,
        retention: Arc<RetentionTracker>,
        briefing: Arc<Briefing>,
    ) -> Arc<Accounts> {
        let accounts = Arc::new(Accounts {
            store: Arc::new(Store::new(foundation, retention, briefing)),
            rows: foundation.rows.clone(),
            cache: Mutex::default(),
            local_marks: Arc::new(LocalMarks::open(&foundation.settings.data_dir)),
        });
        restate::start(accounts.store.clone(), &Tasks::new(foundation, Vec::new()));
        accounts
    }

    /// Starts the upkeep of keys and personal data.
    pub(crate) fn start(&self, tasks: &Tasks) {
        maintenance::start(self.store.clone(), tasks);
    }

    /// Returns the value to which a topic points in one state of the control log.
    pub(crate) fn read_as_of(&self, control: &Control, owner: PersonId, topic: &str) -> Option<Vec<u8>> {
        let pointers = control.documents().of_kind(personal::kind_of(owner));
        let topic = personal::topic(&pointers, owner, topic)?;
        self.store.decrypt(control, &topic, &topic.location()?)
    }

    /// Returns what sessions are signed for. Those of a restricted member must not become valid by its promotion: no
    /// other member knows which of them were signed out.
    fn realm(&self) -> ClusterId {
        let cluster = self.store.identity.home.cluster;
        match self.store.members.is_restricted() {
            true => ClusterId(Hash::of("vigil restricted sessions v1", &cluster.0).0),
            false => cluster,
        }
    }

    /// Reports how long this node may accept a session that was revoked elsewhere; `None` while there are no users.
    pub(crate) fn status(&self) -> Option<SessionStatus> {
        if !exist(&self.store.members.snapshot()) {
            return None;
        }
        let unheard: Vec<_> = self.rows.missing(None).into_iter().filter(vigil_backend::Missing::is_offline).collect();
        let since = unheard.iter().map(|member| member.last_heard.clone()).min().flatten();
        Some(SessionStatus {
            idle_s: SESSION_IDLE.as_secs(),
            max_s: SESSION_MAX.as_secs(),
            exposure_s: if unheard.is_empty() { 0 } else { SESSION_MAX.as_secs() },
            unheard: unheard.into_iter().map(|member| member.node).collect(),
            unheard_since: since,
        })
    }
}

/// Returns whether a user was ever created.
pub(crate) fn exist(control: &Control) -> bool {
    !control.documents().of_kind(personal::KIND).is_empty()
}

/// Returns the audit events that hold current values, of users or shared.
pub(crate) fn events(control: &Control) -> BTreeSet<EventId> {
    let pointers = personal::KINDS.map(|kind| control.documents().of_kind(kind));
    pointers.iter().flat_map(|pointers| personal::current_events(pointers)).collect()
}

// Writes are spawned so that a client disconnect does not leave them half done.
impl AccountStore for Accounts {
    fn directory(&self) -> Arc<Directory> {
        let mut cache = self.cache.lock();
        let control = self.store.members.snapshot();
        if !cache.is_of(&control, &self.store) {
            *cache = cache.next(&control, &self.store);
        }
        cache.directory.clone()
    }

    fn change(&self, kind: &'static str, changes: Vec<Change>) -> Boxed<'static, Result<(), ClusterFailure>> {
        if kind == MARKS_KIND && self.store.members.is_restricted() {
            let marks = self.local_marks.clone();
            return Box::pin(async move { flat(blocking(move || marks.add(changes)).await) });
        }
        let store = self.store.clone();
        Box::pin(async move { flat(spawned(async move { store.change(kind, changes).await }).await) })
    }

    fn is_set(&self, mark: &Mark) -> bool {
        mark.is_set(self.store.members.snapshot().documents()) || self.local_marks.has(mark)
    }

    fn topics(&self, owner: PersonId) -> Vec<String> {
        let documents = self.store.members.snapshot().documents().of_kind(personal::kind_of(owner));
        let own = personal::topics_starting_with(&documents, owner, "").filter(|topic| topic.location().is_some());
        own.map(|topic| topic.name.to_owned()).collect()
    }

    fn read(&self, owner: PersonId, topic: &str) -> Result<Option<Vec<u8>>, ClusterFailure> {
        self.store.read(owner, topic)
    }

    fn write(&self, owner: PersonId, entries: Vec<Entry>) -> Boxed<'static, Result<(), ClusterFailure>> {
        let store = self.store.clone();
        Box::pin(async move { flat(spawned(async move { store.write(owner, entries).await }).await) })
    }

    fn erase(&self, owner: PersonId, reason: String) -> Boxed<'static, Result<Option<RequestId>, ClusterFailure>> {
        let store = self.store.clone();
        Box::pin(async move { flat(spawned(async move { store.erase(owner, &reason).await }).await) })
    }

    fn events(&self) -> BTreeSet<EventId> {
        events(&self.store.members.snapshot())
    }

    fn may_sign_in(&self, person: PersonId) -> bool {
        let members = &self.store.members;
        members.snapshot().grants(&members.me()).is_none_or(|grants| topics::signs_in(grants, person))
    }

    fn sign(&self, session: &Session) -> String {
        let identity = &self.store.identity;
        session.sign(&self.realm(), &identity.key)
    }

    fn verify(&self, text: &str) -> Option<Session> {
        let control = self.store.members.snapshot();
        let me = self.store.members.me();
        let is_accepted = |signer: &NodeId| match control.is_restricted(&me) {
            // Nobody should get used to showing it a session that is valid elsewhere, and it could not end one.
            true => *signer == me && control.active(signer),
            false => control.is_full(signer),
        };
        let session = Session::verify(text, &self.realm(), is_accepted, clock::now())?;
        self.may_sign_in(session.person).then_some(session)
    }
}
