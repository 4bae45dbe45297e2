//! Stores the tickets that this node issued and which of them were used or revoked. Only this node knows their secrets.

use std::path::{Path, PathBuf};

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use serde::{Deserialize, Serialize};
use vigil_backend::{ClusterFailure, FailureKind, InviteRequest, InviteState, InviteStatus, ProfileName, Uses, fail};
use vigil_data_dir::{INVITES_FILE, write_private};
use vigil_encryption::EncryptionError;
use vigil_model::ticket::ticket_id;
use vigil_model::{Hash, NodeId, Timestamp};

use super::messages::Refused;
use crate::base::error::RunError;

/// Maximum number of stored tickets, including used and expired ones.
const INVITES_MAX: usize = 1_000;
/// How long an expired ticket is stored, so that a refusal can give the reason.
const REMEMBER_MS: i64 = 30 * 24 * 3_600_000;
/// How many earlier users of a ticket are stored, so that their retries do not count as further uses.
const EARLIER_NODES_MAX: usize = 256;
/// Length of an id as it is shown.
const SHOWN_ID_CHARS: usize = 16;
/// Minimum length of a prefix that names a ticket.
const ID_PREFIX_CHARS_MIN: usize = 4;

/// Why no ticket was issued.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InviteError {
    #[error("{INVITES_MAX} tickets are remembered; wait until some have expired")]
    TooMany,
    /// Its secret could not be drawn or written.
    #[error(transparent)]
    NotStored(#[from] RunError),
    #[error(transparent)]
    NoSecret(#[from] EncryptionError),
}

/// A stored ticket.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Invite {
    id: String,
    secret: String,
    /// Milliseconds since 1970.
    pub(super) expires_ms: i64,
    pub(super) profile: ProfileName,
    /// Whether it admits restricted members. The ticket's text does not say so, so its holder has nothing to alter.
    #[serde(default)]
    pub(super) restricted: bool,
    /// The name for the new node; empty lets it keep its own.
    pub(super) name: String,
    /// The latest use.
    used: Option<Used>,
    #[serde(default)]
    uses: Uses,
    /// Number of uses before the latest.
    #[serde(default)]
    earlier_uses: u64,
    /// The keys of the nodes that made the last of those.
    #[serde(default)]
    earlier_nodes: Vec<String>,
    /// When it was revoked, in milliseconds since 1970.
    #[serde(default)]
    revoked_ms: Option<i64>,
}

/// Which node used a ticket, and when.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Used {
    node: String,
    name: String,
    at_ms: i64,
}

/// Whether a further node may use a ticket.
enum State<'a> {
    Good,
    /// With its last use.
    UsedUp(&'a Used),
    Expired,
    Revoked(Timestamp),
}

/// All tickets of this node.
#[derive(Debug)]
pub(crate) struct Invites {
    path: PathBuf,
    invites: Vec<Invite>,
}

impl Invite {
    /// Returns the secret; `None` if the file was edited and it is invalid.
    pub(super) fn secret(&self) -> Option<[u8; 16]> {
        HEXLOWER_PERMISSIVE.decode(self.secret.as_bytes()).ok()?.try_into().ok()
    }

    fn use_count(&self) -> u64 {
        self.earlier_uses + u64::from(self.used.is_some())
    }

    fn was_used_by(&self, node: &NodeId) -> bool {
        let node = node.to_string();
        self.used.iter().map(|used| &used.node).chain(&self.earlier_nodes).any(|user| *user == node)
    }

    fn add_use(&mut self, used: Used) {
        let Some(earlier) = self.used.replace(used) else { return };
        self.earlier_uses += 1;
        self.earlier_nodes.push(earlier.node);
        if self.earlier_nodes.len() > EARLIER_NODES_MAX {
            self.earlier_nodes.remove(0);
        }
    }

    fn state(&self, now: Timestamp) -> State<'_> {
        match (self.revoked_ms, &self.used) {
            (Some(at_ms), _) => State::Revoked(Timestamp::from_millis(at_ms)),
            (None, Some(last)) if !self.uses.allows_more_than(self.use_count()) => State::UsedUp(last),
            _ if self.expires_ms <= now.millis() => State::Expired,
            _ => State::Good,
        }
    }

    fn status(&self, now: Timestamp) -> InviteStatus {
        let state = match self.state(now) {
            State::Good => InviteState::Good,
            State::UsedUp(_) => InviteState::Used,
            State::Expired => InviteState::Expired,
            State::Revoked(_) => InviteState::Revoked,
        };
        InviteStatus {
            id: shown_id(&self.id),
            state,
            uses: self.uses,
            used: self.use_count(),
            last_used_by: self.used.as_ref().map(|used| used.name.clone()),
            expires: Timestamp::from_millis(self.expires_ms).to_string(),
            profile: self.profile.clone(),
            restricted: self.restricted,
            name: self.name.clone(),
        }
    }
}

impl Invites {
    /// Loads the tickets stored in `dir`.
    pub(crate) fn load(dir: &Path) -> Result<Invites, RunError> {
        let path = dir.join(INVITES_FILE);
        let invites = match std::fs::read_to_string(&path) {
            Ok(text) => serde_json::from_str(&text).map_err(|error| RunError::Invites(path.clone(), error))?,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(RunError::file("read", &path, error)),
        };
        Ok(Invites { path, invites })
    }

    /// Stores a new ticket, durable on return.
    pub(super) fn add(
        &mut self,
        secret: &[u8; 16],
        expires: Timestamp,
        request: &InviteRequest,
        now: Timestamp,
    ) -> Result<(), InviteError> {
        self.invites.retain(|invite| invite.expires_ms + REMEMBER_MS > now.millis());
        if self.invites.len() >= INVITES_MAX {
            return Err(InviteError::TooMany);
        }
        self.invites.push(Invite {
            id: ticket_id(secret).to_hex(),
            secret: HEXLOWER.encode(secret),
            expires_ms: expires.millis(),
            profile: request.profile.clone(),
            restricted: request.restricted,
            name: request.name.clone(),
            used: None,
            uses: request.uses,
            earlier_uses: 0,
            earlier_nodes: Vec::new(),
            revoked_ms: None,
        });
        self.save().inspect_err(|_| {
            self.invites.pop();
        })?;
        Ok(())
    }

    /// Returns the ticket if `peer` may use it now, otherwise the reason for refusal.
    pub(super) fn valid(&self, id: &Hash, peer: &NodeId, now: Timestamp) -> Result<&Invite, Refused> {
        let unknown = || {
            Refused::new(
                "ticket_unknown",
                "this node did not make that ticket, or no longer knows it",
                "a ticket is valid only at the node that issued it; ask for a new one: vigil invite",
            )
        };
        let id = id.to_hex();
        let invite = self.invites.iter().find(|invite| invite.id == id).ok_or_else(unknown)?;
        match invite.state(now) {
            State::Revoked(at) => Err(revoked(at)),
            State::Good => Ok(invite),
            // The response to its admission may have been lost.
            _ if invite.was_used_by(peer) => Ok(invite),
            State::UsedUp(last) => Err(last.refusal(invite.uses)),
            State::Expired => Err(expired(invite.expires_ms, now)),
        }
    }

    /// Marks a ticket as used by `peer`, durable on return, and returns it. Validates it again, because it may
    /// have been used in the meantime.
    pub(super) fn redeem(&mut self, id: &Hash, peer: &NodeId, name: &str, now: Timestamp) -> Result<&Invite, Refused> {
        self.valid(id, peer, now)?;
        let id = id.to_hex();
        let at = self.invites.iter().position(|invite| invite.id == id).expect("it was just found");
        if !self.invites[at].was_used_by(peer) {
            let used = Used { node: peer.to_string(), name: name.to_owned(), at_ms: now.millis() };
            self.change(at, |invite| invite.add_use(used)).map_err(|why| {
                Refused::new("not_written", why.to_string(), "free some space on the node that invited, then try again")
            })?;
        }
        Ok(&self.invites[at])
    }

    /// Returns all tickets, oldest first.
    pub(crate) fn list(&self, now: Timestamp) -> Vec<InviteStatus> {
        self.invites.iter().map(|invite| invite.status(now)).collect()
    }

    /// Revokes the ticket whose id begins with `prefix`, durable on return.
    pub(crate) fn revoke(&mut self, prefix: &str, now: Timestamp) -> Result<InviteStatus, ClusterFailure> {
        let fits = |at: &usize| prefix.len() >= ID_PREFIX_CHARS_MIN && self.invites[*at].id.starts_with(prefix);
        let found: Vec<usize> = (0..self.invites.len()).filter(fits).collect();
        let at = match found[..] {
            [at] => at,
            [] => {
                let hint = "a ticket is revoked on the node that issued it: vigil invite list";
                return Err(fail(
                    FailureKind::NotFound,
                    "ticket_unknown",
                    "this node has issued no ticket with this id",
                    hint,
                ));
            }
            _ => {
                return Err(fail(
                    FailureKind::Conflict,
                    "ambiguous",
                    "several ids begin like this",
                    "give the whole id",
                ));
            }
        };
        if self.invites[at].revoked_ms.is_none() {
            self.change(at, |invite| invite.revoked_ms = Some(now.millis())).map_err(|why| {
                fail(
                    FailureKind::NoSpace,
                    "not_written",
                    &why.to_string(),
                    "the ticket is still valid; free some space, then try again",
                )
            })?;
        }
        Ok(self.invites[at].status(now))
    }

    /// Changes one ticket durably, or not at all.
    fn change(&mut self, at: usize, change: impl FnOnce(&mut Invite)) -> Result<(), RunError> {
        let before = self.invites[at].clone();
        change(&mut self.invites[at]);
        self.save().inspect_err(|_| self.invites[at] = before)
    }

    fn save(&self) -> Result<(), RunError> {
        let text = serde_json::to_string_pretty(&self.invites).expect("plain data");
        Ok(write_private(&self.path, &format!("{text}\n"))?)
    }
}

impl Used {
    fn refusal(&self, uses: Uses) -> Refused {
        let at = Timestamp::from_millis(self.at_ms);
        if !uses.is_once() {
            let message = format!("the ticket was already used {uses} times, last by {} at {at}", self.name);
            return Refused::new("ticket_used", message, "ask for a new one: vigil invite");
        }
        let message = format!("the ticket was already used by {} at {at}", self.name);
        Refused::new("ticket_used", message, "a ticket can be used only once; ask for a new one: vigil invite")
    }
}

/// Shortens the id of a ticket for people.
pub(crate) fn shown_id(id: &str) -> String {
    id.chars().take(SHOWN_ID_CHARS).collect()
}

fn revoked(at: Timestamp) -> Refused {
    Refused::new("ticket_revoked", format!("the ticket was revoked at {at}"), "ask for a new one: vigil invite")
}

/// Returns the refusal for an expired ticket.
pub(super) fn expired(expires_ms: i64, now: Timestamp) -> Refused {
    let ago = (now.millis() - expires_ms).max(0) / 1_000;
    let ago = match ago {
        0..=119 => format!("{ago} s"),
        120..=7_199 => format!("{} min", ago / 60),
        7_200..=172_799 => format!("{} h", ago / 3_600),
        _ => format!("{} days", ago / 86_400),
    };
    Refused::new("ticket_expired", format!("the ticket expired {ago} ago"), "ask for a new one: vigil invite")
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: [u8; 16] = [5; 16];

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_millis(seconds * 1_000)
    }

    fn code(result: Result<&Invite, Refused>) -> String {
        result.err().map(|refused| refused.code).unwrap_or_default()
    }

    #[test]
    fn a_ticket_is_valid_once_until_it_expires_and_survives_a_restart() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let mut invites = Invites::load(dir.path()).expect("none yet");
        invites.add(&SECRET, at(100), &InviteRequest::default(), at(0)).expect("room");
        let id = ticket_id(&SECRET);
        let one = NodeId([1; 32]);
        let other = NodeId([2; 32]);
        assert_eq!(code(invites.valid(&id, &one, at(99))), "");
        assert_eq!(code(invites.valid(&id, &one, at(100))), "ticket_expired");
        assert_eq!(code(invites.valid(&ticket_id(&[6; 16]), &one, at(0))), "ticket_unknown");
        invites.redeem(&id, &one, "site-b", at(50)).expect("room");
        assert_eq!(invites.redeem(&id, &other, "site-c", at(55)).expect_err("used").code, "ticket_used");
        let mut again = Invites::load(dir.path()).expect("written");
        assert_eq!(code(again.valid(&id, &other, at(60))), "ticket_used");
        assert_eq!(code(again.valid(&id, &one, at(60))), "", "who used it may ask again");
        assert_eq!(again.valid(&id, &one, at(60)).expect("good").secret(), Some(SECRET));
        again.add(&[7; 16], at(200), &InviteRequest::default(), at(100 + REMEMBER_MS / 1_000)).expect("room");
        assert_eq!(code(again.valid(&id, &one, at(60))), "ticket_unknown");
    }

    #[test]
    fn the_time_since_expiry_uses_fitting_units() {
        let message = |seconds| expired(0, at(seconds)).message;
        assert_eq!(message(5), "the ticket expired 5 s ago");
        assert_eq!(message(10_800), "the ticket expired 3 h ago");
        assert_eq!(message(600_000), "the ticket expired 6 days ago");
    }
}
