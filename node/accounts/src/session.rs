//! Sessions: signed by the node that started or renewed them, and verified by any member on its own.
//!
//! A session token is `vigil_session_` followed by lower-case base32 of: signature 64 ‖ signing node 32 ‖ claims. The
//! Ed25519 signature covers `vigil session v1` ‖ 0 ‖ cluster 32 ‖ claims. The claims are the postcard encoding of:
//! session id and person id as text, method, the times `started`, `expires` and `ends`, generation, and up to 100
//! identity provider groups. Each group is the first 16 bytes of the hash (`vigil external group v1`) of its lower-case
//! name.
//!
//! A session is accepted before `expires` if:
//!
//! - neither that time nor `ends` exceeds its limit by more than 10 minutes;
//! - the signer is an active member;
//! - the person is neither disabled nor erased;
//! - the session is not signed out, and its generation is not below the person's.

use std::collections::BTreeSet;
use std::time::Duration;

use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use serde::{Deserialize, Serialize};
use vigil_model::{ClusterId, Hash, NodeId, Timestamp};

use crate::id::{decode, encode};
use crate::{Person, PersonId, SessionId};

/// The prefix of a session token, by which secret scanners recognize it.
pub const SESSION_PREFIX: &str = "vigil_session_";
/// How long a session is valid without renewal.
pub const SESSION_IDLE: Duration = Duration::from_secs(60 * 60);
/// Maximum lifetime of a session after sign-in.
pub const SESSION_MAX: Duration = Duration::from_secs(12 * 60 * 60);

/// How far the signer's clock may be ahead.
const CLOCK_SKEW: Duration = Duration::from_secs(10 * 60);
/// Domain separator that distinguishes these signatures from all others by a node's key.
const DOMAIN: &[u8] = b"vigil session v1\0";
/// Maximum number of provider groups in a session, so that it fits in a cookie.
const GROUPS_MAX: usize = 100;

/// How a user signed in. Sessions store the variant's index: add new ones at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Method {
    /// A password alone.
    Password,
    /// A password and a time-based code.
    Totp,
    /// A password and a recovery code.
    RecoveryCode,
    /// A passkey.
    Passkey,
    /// An invitation.
    Invitation,
    /// OpenID Connect.
    Oidc,
    /// The password of an LDAP directory.
    Ldap,
    /// A client certificate.
    Certificate,
}

impl Method {
    /// Returns the name used in audit events.
    pub fn name(self) -> &'static str {
        match self {
            Method::Password => "password",
            Method::Totp => "totp",
            Method::RecoveryCode => "recovery_code",
            Method::Passkey => "passkey",
            Method::Invitation => "invitation",
            Method::Oidc => "oidc",
            Method::Ldap => "ldap",
            Method::Certificate => "certificate",
        }
    }
}

/// An identity provider's group, as a hash of its name, since names may be long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ExternalGroup([u8; 16]);

impl ExternalGroup {
    pub(crate) fn of(name: &str) -> ExternalGroup {
        let hash = Hash::of("vigil external group v1", name.to_ascii_lowercase().as_bytes());
        ExternalGroup(*hash.0.first_chunk().expect("a hash has 32 bytes"))
    }
}

/// The claims of a session. They include no role: that is looked up on each request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    pub id: SessionId,
    pub person: PersonId,
    /// How the user signed in.
    pub method: Method,
    /// When the user signed in.
    #[serde(with = "Nanos")]
    pub started: Timestamp,
    /// When this token expires, unless renewed.
    #[serde(with = "Nanos")]
    pub expires: Timestamp,
    /// When the session ends, regardless of renewal.
    #[serde(with = "Nanos")]
    pub ends: Timestamp,
    /// [`Person::generation`] at sign-in.
    pub generation: u64,
    /// The user's groups according to the provider.
    pub groups: BTreeSet<ExternalGroup>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Timestamp")]
struct Nanos(i64);

impl Session {
    /// Starts a session at `now`.
    pub fn begin(
        id: SessionId,
        person: &Person,
        method: Method,
        groups: BTreeSet<ExternalGroup>,
        now: Timestamp,
    ) -> Session {
        Session {
            id,
            person: person.id,
            method,
            started: now,
            expires: after(now, SESSION_IDLE),
            ends: after(now, SESSION_MAX),
            generation: person.generation,
            groups: groups.into_iter().take(GROUPS_MAX).collect(),
        }
    }

    /// Returns the session, limited to end by `end`.
    #[must_use]
    pub fn not_after(self, end: Timestamp) -> Session {
        Session { expires: self.expires.min(end), ends: self.ends.min(end), ..self }
    }

    /// Returns the session extended by [`SESSION_IDLE`], but not beyond its end. A node never signs a generation that
    /// it does not know.
    #[must_use]
    pub fn renewed(&self, holder: &Person, now: Timestamp) -> Session {
        let generation = self.generation.min(holder.generation);
        Session { expires: after(now, SESSION_IDLE).min(self.ends), generation, ..self.clone() }
    }

    /// Returns the signed token, which is a secret.
    pub fn sign(&self, cluster: &ClusterId, key: &SigningKey) -> String {
        let claims = postcard::to_vec(self).expect("ids and numbers can be written");
        let signature = key.sign(&[DOMAIN, &cluster.0, &claims].concat()).to_bytes();
        format!("{SESSION_PREFIX}{}", encode(&[&signature[..], key.verifying_key().as_bytes(), &claims].concat()))
    }

    /// Returns the token's session if a member signed it for this cluster and it has not expired.
    pub fn verify(
        text: &str,
        cluster: &ClusterId,
        is_member: impl FnOnce(&NodeId) -> bool,
        now: Timestamp,
    ) -> Option<Session> {
        let bytes = decode(text.strip_prefix(SESSION_PREFIX)?)?;
        let (signature, rest) = bytes.split_first_chunk()?;
        let (signer, claims) = rest.split_first_chunk().filter(|(signer, _)| is_member(&NodeId(**signer)))?;
        let signed = [DOMAIN, &cluster.0, claims].concat();
        VerifyingKey::from_bytes(signer).ok()?.verify_strict(&signed, &Signature::from_bytes(signature)).ok()?;
        // Enforce the lifetime limits by this node's clock, whatever the signer's clock showed.
        let is_within = |time, limit| time <= after(now, limit + CLOCK_SKEW);
        let is_short =
            |session: &Session| is_within(session.expires, SESSION_IDLE) && is_within(session.ends, SESSION_MAX);
        postcard::from_bytes::<Session>(claims).ok().filter(|session| now < session.expires && is_short(session))
    }
}

fn after(now: Timestamp, time: Duration) -> Timestamp {
    Timestamp(now.0.saturating_add(i64::try_from(time.as_nanos()).unwrap_or(i64::MAX)))
}
