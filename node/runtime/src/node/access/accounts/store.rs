//! The replicated store for personal data: values by owner and topic, encrypted into audit events so that they can be
//! erased.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use futures::{StreamExt, TryStreamExt};
use parking_lot::Mutex;
use vigil_accounts::PersonId;
use vigil_accounts::personal::{self, Location, Topic, VALUE_BYTES_MAX};
use vigil_backend::{ClusterFailure, FailureKind, fail, restricted_member};
use vigil_crdt::control::{Change, Control, Op};
use vigil_crdt::{LogStore, StoreError};
use vigil_encryption::EncryptionError;
use vigil_encryption::shared_keys::{self, Keys};
use vigil_model::cipher::Key;
use vigil_model::{BlockRef, Class, EventId, Hash, RecordBuilder, Records, RequestId, Value};

use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Foundation;
use crate::base::writing::admin::{Admin, not_written};
use crate::crdt::personal::{CIPHERTEXT, KEYS};
use crate::crdt::retention::RetentionTracker;
use crate::node::briefing::{Briefing, Held, topics};

/// Values that are written at once. They share blocks and syncs, so that an import of many documents is quick.
const PUTS_AT_ONCE_MAX: usize = 32;

/// How long a durable record may take to appear in the snapshot of the control records.
const SHOW_TIMEOUT: Duration = Duration::from_secs(30);

/// A topic with its new value; `None` removes it.
pub(super) type Entry = (String, Option<Vec<u8>>);

/// Reads, writes and erases personal data.
pub(super) struct Store {
    pub(super) identity: Arc<Identity>,
    pub(super) members: Arc<Members>,
    pub(super) retention: Arc<RetentionTracker>,
    briefing: Arc<Briefing>,
    logs: Arc<dyn LogStore>,
    admin: Admin,
    /// The cached keys, and the number of key documents when they were read.
    keys: Mutex<(usize, Keys)>,
    /// Held while keys are created or shared, so that each is written once.
    sharing: tokio::sync::Mutex<()>,
}

impl Store {
    pub(super) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>, briefing: Arc<Briefing>) -> Store {
        Store {
            identity: foundation.identity.clone(),
            members: foundation.members.clone(),
            retention,
            briefing,
            logs: foundation.store.clone(),
            admin: foundation.admin.clone(),
            keys: Mutex::default(),
            sharing: tokio::sync::Mutex::default(),
        }
    }

    pub(super) fn keys(&self, control: &Control) -> Keys {
        let count = control.documents().of_kind(KEYS.kind).len();
        let mut known = self.keys.lock();
        if known.0 != count {
            known.0 = count;
            KEYS.receive(control, &self.identity.key, &mut known.1);
        }
        known.1.clone()
    }

    /// Returns what takes the place of the keys and the events on a restricted member.
    pub(super) fn held_briefing(&self, control: &Control) -> Option<Arc<Held>> {
        control.is_restricted(&self.members.me()).then(|| self.briefing.held())
    }

    /// Returns the current value of a topic.
    pub(super) fn read(&self, owner: PersonId, topic: &str) -> Result<Option<Vec<u8>>, ClusterFailure> {
        let control = self.members.snapshot();
        if control.grants(&self.members.me()).is_some_and(|grants| !topics::is_allowed(grants, owner, topic)) {
            return Ok(None);
        }
        let documents = control.documents().of_kind(personal::kind_of(owner));
        let Some(topic) = personal::topic(&documents, owner, topic) else { return Ok(None) };
        topic.location().map(|at| self.decrypt(&control, &topic, &at).ok_or_else(unreadable)).transpose()
    }

    /// Returns `None` if the event or the key is missing locally, or the event is erased or damaged.
    pub(super) fn decrypt(&self, control: &Control, topic: &Topic<'_>, at: &Location) -> Option<Vec<u8>> {
        if control.erasures().contains(&at.event) {
            return None;
        }
        if control.is_restricted(&self.members.me()) {
            return self.briefing.item(&at.event);
        }
        let key = *self.keys(control).get(&at.key)?;
        let report = |error: &StoreError| tracing::warn!(%error, "cannot read the data of an account");
        let encrypted = self.ciphertext(&at.event).inspect_err(report).unwrap_or_default()?;
        let mut value = Vec::new();
        let context = context(topic.owner, topic.name);
        shared_keys::cipher(&key, &at.salt.0).decrypt(0, &context, &encrypted, &mut value).then_some(value)
    }

    #[expect(clippy::disallowed_methods, reason = "audit events stay on every full member")]
    fn ciphertext(&self, event: &EventId) -> Result<Option<Vec<u8>>, StoreError> {
        let Some(log) = self.logs.log_number(&event.log) else { return Ok(None) };
        let body = self.logs.body(BlockRef { log, seq: event.seq }, Class::Audit)?;
        Ok(body.and_then(|(_, records)| {
            let record = records.get(event.offset as usize)?;
            BASE64.decode(record.get(CIPHERTEXT)?.as_str()?.as_bytes()).ok()
        }))
    }

    /// Writes new values of one owner. They become visible together.
    pub(super) async fn write(&self, owner: PersonId, entries: Vec<Entry>) -> Result<(), ClusterFailure> {
        let documents = self.members.snapshot().documents().of_kind(personal::kind_of(owner));
        let documents = &documents;
        let changes = futures::stream::iter(entries).map(|(topic, value): Entry| async move {
            let now = clock::now();
            let location = match value {
                Some(value) => Some(self.put(owner, &topic, &value).await?),
                None => None,
            };
            Ok::<_, ClusterFailure>(personal::edit(documents, owner, &topic, now, location))
        });
        let changes = changes.buffered(PUTS_AT_ONCE_MAX).try_collect().await?;
        self.change(personal::kind_of(owner), changes).await
    }

    /// Writes the event that holds a value; nothing points to it yet.
    pub(super) async fn put(&self, owner: PersonId, topic: &str, value: &[u8]) -> Result<Location, ClusterFailure> {
        if self.members.is_restricted() {
            return Err(restricted_member("cannot change accounts or documents"));
        }
        let limit = if owner == personal::CLUSTER { personal::SHARED_VALUE_BYTES_MAX } else { VALUE_BYTES_MAX };
        if value.len() > limit {
            let message = format!("the data to store has more than {limit} bytes");
            return Err(fail(FailureKind::Invalid, "too_large", &message, "nothing was changed"));
        }
        let key = self.key_to_write().await?;
        let salt = Hash(random()?);
        let mut encrypted = Vec::new();
        shared_keys::cipher(&key, &salt.0).encrypt(0, &context(owner, topic), value, &mut encrypted);
        let mut fields = RecordBuilder::new();
        let mut records = Records::new();
        fields.push("event.action", Value::Str("personal.store"));
        fields.push(CIPHERTEXT, Value::Str(&BASE64.encode(&encrypted)));
        records.push(&mut fields, clock::now(), false).expect("a value is shorter than a record may be");
        let receipt = self.admin.append(Class::Audit, records).await.map_err(|refusal| not_written(&refusal))?;
        let event =
            EventId { log: receipt.log, seq: receipt.placed.seq, class: Class::Audit, offset: receipt.placed.first };
        Ok(Location { event, key: shared_keys::id_of(&key), salt })
    }

    /// Erases all data of a person on every member. Returns the request id, or `None` if nothing was left to erase.
    pub(super) async fn erase(&self, owner: PersonId, reason: &str) -> Result<Option<RequestId>, ClusterFailure> {
        self.change(personal::KIND, vec![personal::erased(owner)]).await?;
        let documents = self.members.snapshot().documents().of_kind(personal::KIND);
        let versions = personal::topics(&documents).filter(|topic| topic.owner == owner);
        let events = versions.flat_map(|topic| topic.versions().collect::<Vec<_>>()).filter_map(|it| it.location);
        let orphans = self.orphans_of_erased_users(&self.members.snapshot());
        self.destroy(events.map(|location| location.event).chain(orphans).collect(), reason).await
    }

    /// Returns the values of erased users whose pointers a member's removal has undone. Such a pointer still has the
    /// salt, so a member that holds it can decrypt the value.
    pub(super) fn orphans_of_erased_users(&self, control: &Control) -> Vec<EventId> {
        let documents = control.documents().of_kind(personal::KIND);
        let mut orphans = Vec::new();
        for removed in control.members().values().map(|member| member.node).filter(|node| !control.active(node)) {
            for op in control.voided_changes(&removed) {
                if let Op::Change { kind, changes } = op
                    && kind == personal::KIND
                {
                    let events =
                        changes.iter().filter_map(|change| personal::event_of_erased_owner(&documents, change));
                    orphans.extend(events.filter(|event| event.log.node == removed));
                }
            }
        }
        // The author is no longer trusted, so its pointers must not take other audit events, or values in use.
        let in_use = super::events(control);
        orphans.retain(|event| !in_use.contains(event) && !control.erasures().contains(event));
        orphans.retain(|event| match self.ciphertext(event) {
            Ok(value) => value.is_some(),
            Err(error) => {
                tracing::warn!(%error, "old data of an erased user is damaged; it is erased within a day of its repair");
                false
            }
        });
        orphans
    }

    /// Requests erasure of those `events` that no request covers yet.
    pub(super) async fn destroy(
        &self,
        mut events: Vec<EventId>,
        reason: &str,
    ) -> Result<Option<RequestId>, ClusterFailure> {
        let erasures = self.members.snapshot().erasures().clone();
        events.retain(|event| !erasures.contains(event));
        let Some(last) = events.iter().max().copied() else { return Ok(None) };
        let request = RequestId(random()?);
        for op in Op::erase(request, events, reason) {
            self.admin.change(op).await?;
        }
        self.until(|control| control.erasures().contains(&last)).await?;
        Ok(Some(request))
    }

    /// Writes document changes. Resolves when they are durable and in effect locally.
    pub(super) async fn change(&self, kind: &str, changes: Vec<Change>) -> Result<(), ClusterFailure> {
        let Some(last) = changes.last().cloned() else { return Ok(()) };
        for op in Op::change(kind, changes) {
            self.admin.change(op).await?;
        }
        self.until(|control| {
            let documents = control.documents().of_kind(kind);
            documents.get(&last.document).is_some_and(|written| written.changes().any(|(_, it)| *it == *last.bytes))
        })
        .await
    }

    async fn until(&self, shows: impl Fn(&Control) -> bool) -> Result<(), ClusterFailure> {
        let mut changes = self.members.changes();
        let waiting = async { while !shows(&self.members.snapshot()) && changes.changed().await.is_ok() {} };
        let slow = |_| {
            fail(FailureKind::Timeout, "slow", "the change is written but not yet in effect", "check again in a moment")
        };
        tokio::time::timeout(SHOW_TIMEOUT, waiting).await.map_err(slow)
    }

    /// Returns a key that exactly the full members have, creating it if needed. Nodes that create one concurrently each
    /// share theirs.
    async fn key_to_write(&self) -> Result<[u8; 32], ClusterFailure> {
        let _sharing = self.sharing.lock().await;
        let control = self.members.snapshot();
        let mut all = self.keys(&control);
        let key = KEYS.current(&control, &all).map_or_else(random, Ok)?;
        all.insert(shared_keys::id_of(&key), key);
        self.give(&all).await?;
        Ok(key)
    }

    /// Shares this node's keys with the members that lack them.
    pub(super) async fn share(&self) -> Result<(), ClusterFailure> {
        let _sharing = self.sharing.lock().await;
        self.give(&self.keys(&self.members.snapshot())).await
    }

    async fn give(&self, all: &Keys) -> Result<(), ClusterFailure> {
        let changes = KEYS.give(&self.members.snapshot(), all).map_err(internal)?;
        self.change(KEYS.kind, changes).await
    }
}

/// Binds a value to its owner and topic, so that no pointer can assign it to another person.
fn context(owner: PersonId, topic: &str) -> Vec<u8> {
    [&owner.0, topic.as_bytes()].concat()
}

fn random<const N: usize>() -> Result<[u8; N], ClusterFailure> {
    vigil_encryption::random().map_err(internal)
}

fn internal(error: EncryptionError) -> ClusterFailure {
    fail(FailureKind::Internal, "internal", &error.to_string(), "try again")
}

fn unreadable() -> ClusterFailure {
    let hint =
        "a new member can read it once it is in sync; if that does not help, an administrator resets the account";
    fail(FailureKind::Unavailable, "account_unreadable", "this node cannot read the data of the account", hint)
}
