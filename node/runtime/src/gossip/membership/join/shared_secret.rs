//! The secrets of `join.secret_file` and `join.restricted_secret_file`, which work like tickets of every member.
//!
//! ```text
//! joiner                                                     member
//! POST /v1/join/offer { nonce, proof }                  ──►
//!                                                       ◄──  { cluster, node, addresses, members, proof }
//! the join protocol, with a ticket made of the offer    ──►  (on the peer port)
//! ```
//!
//! The secret is never sent. Both proofs are hashes keyed with it, and the second covers the nonce and the whole offer,
//! so HTTP needs no other protection. The ticket's secret derives from the shared one, the member and the profile.

use std::path::Path;

use vigil_backend::{JoinOffer, JoinOfferRequest};
use vigil_crdt::control::Profile;
use vigil_model::ticket::{self, Ticket, ticket_id};
use vigil_model::{ClusterId, Hash, NodeId, Timestamp};
use vigil_settings::JoinSettings;

use super::messages::encode;
use crate::base::error::RunError;
use crate::base::os::files::read_secrets;

const SECRET_CHARS_MIN: usize = 32;
const KEY_DOMAIN: &str = "vigil shared join secret v1";
/// With its own domain, a node that expects to be restricted is never admitted as a full member.
const RESTRICTED_KEY_DOMAIN: &str = "vigil restricted join secret v1";

/// The key that derives from the secret.
#[derive(Clone)]
pub(crate) struct SharedSecret(Hash);

/// An authenticated statement of a member about where it admits nodes.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Offer {
    pub(super) cluster: ClusterId,
    pub(super) node: NodeId,
    pub(super) addresses: Vec<String>,
    /// Number of nodes that the cluster has ever admitted, including its founder.
    pub(super) members: u64,
}

/// The secrets of a node, by the kind of member that they admit.
#[derive(Default)]
pub(crate) struct SharedSecrets {
    pub(super) full: Option<SharedSecret>,
    pub(super) restricted: Option<SharedSecret>,
}

impl SharedSecrets {
    pub(crate) fn load(settings: &JoinSettings) -> Result<SharedSecrets, RunError> {
        let full = read(settings.secret_file.as_deref(), "read join.secret_file")?;
        let restricted = read(settings.restricted_secret_file.as_deref(), "read join.restricted_secret_file")?;
        if full.is_some() && full == restricted {
            return Err(RunError::Join(
                "join.secret_file and join.restricted_secret_file have the same secret, so a restricted member could \
                 join as a full one"
                    .to_owned(),
            ));
        }
        Ok(SharedSecrets {
            full: full.map(|secret| SharedSecret(Hash::of(KEY_DOMAIN, secret.as_bytes()))),
            restricted: restricted.map(|secret| SharedSecret(Hash::of(RESTRICTED_KEY_DOMAIN, secret.as_bytes()))),
        })
    }

    /// Yields the secrets that are set. The node itself joins with the first.
    pub(super) fn iter(&self) -> impl Iterator<Item = &SharedSecret> {
        self.full.iter().chain(&self.restricted)
    }
}

fn read(path: Option<&Path>, action: &'static str) -> Result<Option<String>, RunError> {
    let Some(path) = path else { return Ok(None) };
    let text = read_secrets(path).map_err(|error| RunError::file(action, path, error))?;
    let secret = text.trim();
    if secret.chars().count() < SECRET_CHARS_MIN {
        return Err(RunError::Join(format!(
            "the secret in {} has fewer than {SECRET_CHARS_MIN} characters; make one with `openssl rand -hex 32`",
            path.display()
        )));
    }
    Ok(Some(secret.to_owned()))
}

impl SharedSecret {
    /// Builds the request for an offer.
    pub(super) fn request(&self, nonce: [u8; 32]) -> JoinOfferRequest {
        let nonce = Hash(nonce).to_hex();
        JoinOfferRequest { proof: self.request_proof(&nonce).to_hex(), nonce }
    }

    /// Returns whether a holder of the secret made the request.
    pub(super) fn is_proved_by(&self, request: &JoinOfferRequest) -> bool {
        is_same(&request.proof, &self.request_proof(&request.nonce))
    }

    /// Builds the response to a request.
    pub(super) fn answer(&self, request: &JoinOfferRequest, offer: Offer) -> JoinOffer {
        JoinOffer {
            proof: self.offer_proof(request, &offer).to_hex(),
            cluster: offer.cluster.to_string(),
            node: offer.node.to_string(),
            addresses: offer.addresses,
            members: offer.members,
        }
    }

    /// Returns the offer if a holder of the secret made it in response to this request.
    pub(super) fn verify(&self, request: &JoinOfferRequest, answer: JoinOffer) -> Option<Offer> {
        let offer = Offer {
            cluster: ClusterId::parse(&answer.cluster)?,
            node: NodeId::parse(&answer.node)?,
            addresses: answer.addresses,
            members: answer.members,
        };
        is_same(&answer.proof, &self.offer_proof(request, &offer)).then_some(offer)
    }

    /// Returns the ticket with which the offering member admits a node.
    pub(super) fn ticket(&self, offer: &Offer, profile: Profile) -> Ticket {
        Ticket {
            cluster: offer.cluster,
            inviter: offer.node,
            addresses: offer.addresses.clone(),
            secret: self.ticket_secret(&offer.node, profile),
            expires: Timestamp(i64::MAX),
            edge: profile == Profile::Edge,
        }
    }

    /// Returns the secret and the profile of such a ticket of `member`, if `id` names one.
    pub(super) fn find_ticket(&self, member: &NodeId, id: &Hash) -> Option<([u8; 16], Profile)> {
        let tickets = [Profile::Full, Profile::Edge].map(|profile| (self.ticket_secret(member, profile), profile));
        tickets.into_iter().find(|(secret, _)| ticket::same(&ticket_id(secret), id))
    }

    fn ticket_secret(&self, member: &NodeId, profile: Profile) -> [u8; 16] {
        let hash = self.keyed_hash("ticket", &(member, profile == Profile::Edge));
        *hash.0.first_chunk().expect("a hash has 32 bytes")
    }

    fn request_proof(&self, nonce: &str) -> Hash {
        self.keyed_hash("request", &nonce)
    }

    fn offer_proof(&self, request: &JoinOfferRequest, offer: &Offer) -> Hash {
        self.keyed_hash("offer", &(&request.nonce, offer.cluster, offer.node, &offer.addresses, offer.members))
    }

    /// The encoding gives every text and list a length, so different contents never have the same bytes.
    fn keyed_hash(&self, purpose: &str, content: &impl serde::Serialize) -> Hash {
        Hash(*blake3::keyed_hash(&self.0.0, &encode(&(purpose, content))).as_bytes())
    }
}

fn is_same(hex: &str, expected: &Hash) -> bool {
    Hash::from_hex(hex).is_some_and(|given| ticket::same(&given, expected))
}
