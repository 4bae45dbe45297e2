//! The briefing that a restricted member holds, in memory and in one file of its data directory.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use vigil_backend::RestrictedStatus;
use vigil_data_dir::BRIEFING_DIR;
use vigil_encryption::Notes;
use vigil_model::cipher::Cipher;
use vigil_model::{EventId, NodeId, Timestamp};

use super::{Contents, Reply};
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::subsystem::Foundation;

/// How long a full member's promise to notify is relied on, while that member can be reached.
const COVER_LASTS: Duration = Duration::from_secs(20);
/// How long after the start the stored promise is relied on, so that the links can come up.
const COVER_AT_START: Duration = Duration::from_secs(5);
/// How long a briefing may be incomplete or unconfirmed before the status warns.
const WARN_AFTER: Duration = Duration::from_secs(60);

/// Empty on a full member.
pub(crate) struct Briefing {
    pub(super) members: Arc<Members>,
    pub(super) rows: Arc<PeerRows>,
    pub(super) calls: Calls,
    notes: Notes,
    held: Mutex<Arc<Held>>,
    /// Held from reading `held` until the file has the change.
    changing: Mutex<()>,
    is_unsaved: Mutex<bool>,
    started: Instant,
    last_answer: Mutex<Option<Contact>>,
    /// The last answer after which no item was lacking.
    last_complete: Mutex<Option<Contact>>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Held {
    pub(crate) contents: Contents,
    pub(crate) items: BTreeMap<EventId, Vec<u8>>,
}

#[derive(Clone, Copy)]
struct Contact {
    member: NodeId,
    instant: Instant,
    time: Timestamp,
}

impl Briefing {
    pub(crate) fn open(foundation: &Foundation, cipher: Option<Arc<dyn Cipher>>) -> Arc<Briefing> {
        let notes = Notes::new(foundation.settings.data_dir.join(BRIEFING_DIR), cipher);
        // A file that cannot be read is fetched again.
        let bytes = notes.read(&path(&notes)).and_then(|text| BASE64.decode(text.as_bytes()).ok());
        let held: Held = bytes.and_then(|bytes| postcard::from_bytes(&bytes).ok()).unwrap_or_default();
        Arc::new(Briefing {
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            calls: foundation.calls.clone(),
            notes,
            held: Mutex::new(Arc::new(held)),
            changing: Mutex::default(),
            is_unsaved: Mutex::default(),
            started: Instant::now(),
            last_answer: Mutex::default(),
            last_complete: Mutex::default(),
        })
    }

    /// Returns the same `Arc` until something changes.
    pub(crate) fn held(&self) -> Arc<Held> {
        self.held.lock().clone()
    }

    pub(crate) fn item(&self, id: &EventId) -> Option<Vec<u8>> {
        self.held().items.get(id).cloned()
    }

    /// Whether a full member sends the notifications of [`Contents::cover`] now.
    pub(crate) fn stands_by(&self) -> bool {
        let last_answer = *self.last_answer.lock();
        let is_in_contact = match last_answer {
            Some(answer) => answer.instant.elapsed() < COVER_LASTS && self.rows.is_reachable(&answer.member),
            None => self.started.elapsed() < COVER_AT_START,
        };
        is_in_contact && self.held().contents.cover.is_some()
    }

    /// Returns the items that are still to be fetched.
    pub(super) fn lacking(&self) -> Vec<EventId> {
        let held = self.held();
        held.contents.items.iter().filter(|id| !held.items.contains_key(id)).copied().collect()
    }

    /// Takes in a full member's reply. It may block.
    pub(super) fn take(&self, member: NodeId, reply: Reply) {
        let is_unsaved = *self.is_unsaved.lock();
        if reply.contents.is_some() || !reply.items.is_empty() || is_unsaved {
            self.change(|held| {
                held.items.extend(reply.items);
                if let Some(contents) = reply.contents {
                    held.contents = contents;
                }
            });
        }
        let contact = Some(Contact { member, instant: Instant::now(), time: clock::now() });
        *self.last_answer.lock() = contact;
        if self.lacking().is_empty() {
            *self.last_complete.lock() = contact;
        }
    }

    /// Destroys the items that are erased, and everything after a promotion. It may block.
    pub(super) fn drop_erased(&self) {
        let control = self.members.snapshot();
        if control.is_full(&self.members.me()) {
            self.change(|held| *held = Held::default());
        } else if self.held().items.keys().any(|id| control.erasures().contains(id)) {
            self.change(|_| {});
        }
    }

    /// Returns once no file holds an erased item, so that the erasure can be confirmed.
    pub(crate) fn purge(&self) -> std::io::Result<()> {
        if !self.held().items.is_empty() {
            self.drop_erased();
        }
        let _changing = self.changing.lock();
        // An outdated file may hold items that are no longer known.
        if *self.is_unsaved.lock() { self.delete_files() } else { Ok(()) }
    }

    fn delete_files(&self) -> std::io::Result<()> {
        self.notes.files().iter().try_for_each(std::fs::remove_file)
    }

    fn change(&self, change: impl FnOnce(&mut Held)) {
        let _changing = self.changing.lock();
        let mut held = Held::clone(&self.held());
        change(&mut held);
        let control = self.members.snapshot();
        let count = held.items.len();
        held.items.retain(|id, _| held.contents.items.contains(id) && !control.erasures().contains(id));
        let text = BASE64.encode(&postcard::to_vec(&held).expect("a vector takes everything"));
        let saved = self.notes.write(&path(&self.notes), &text);
        if let Err(error) = &saved {
            tracing::debug!(%error, "cannot save the briefing; retrying");
            // An erasure must not wait for disk space.
            if held.items.len() < count
                && let Err(error) = self.delete_files()
            {
                tracing::error!(path = %self.notes.dir.display(), %error, "empty this directory: it holds erased data");
            }
        }
        *self.is_unsaved.lock() = saved.is_err();
        *self.held.lock() = Arc::new(held);
    }

    pub(super) fn restricted_status(&self) -> RestrictedStatus {
        let last = *self.last_complete.lock();
        RestrictedStatus {
            briefed_at: last.map(|contact| contact.time.to_string()),
            briefed_by: last.map(|contact| self.members.name(&contact.member)),
            stands_by: self.stands_by(),
        }
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.last_complete.lock().map_or(self.started, |contact| contact.instant).elapsed() > WARN_AFTER {
            warnings
                .push("routes, silences and users may be outdated: no full member has sent them all for over a minute");
        }
        if *self.is_unsaved.lock() {
            warnings.push("routes, silences and users cannot be saved, and a restart would lose them; check the disk");
        }
        warnings.into_iter().map(str::to_owned).collect()
    }
}

fn path(notes: &Notes) -> PathBuf {
    notes.dir.join("held")
}
