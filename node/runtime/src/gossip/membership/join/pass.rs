//! The pass that the caller of a join gets, to watch the node catch up without credentials of the new cluster.
//!
//! It is an expiry time and a hash of that time and the cluster, keyed with the node's secret key. Nothing is stored, so
//! it survives the restart.

use vigil_backend::JOIN_PASS_PREFIX;
use vigil_model::{ClusterId, Hash, Timestamp, ticket};

use crate::base::cluster::identity::Identity;

/// Long enough for the first sync of a large cluster.
const VALID_MS: i64 = 24 * 3_600_000;
const DOMAIN: &str = "vigil join pass v1";
/// Length of the expiry time, in hexadecimal.
const EXPIRY_CHARS: usize = 16;

/// Returns a pass that is valid once this node runs in `cluster`.
pub(super) fn issue(identity: &Identity, cluster: &ClusterId, now: Timestamp) -> String {
    let expires_ms = now.millis() + VALID_MS;
    format!("{JOIN_PASS_PREFIX}{expires_ms:0EXPIRY_CHARS$x}{}", proof(identity, cluster, expires_ms).to_hex())
}

/// Returns whether this node issued the pass for its present cluster, and it has not expired.
pub(crate) fn is_valid(identity: &Identity, text: &str, now: Timestamp) -> bool {
    parse(text).is_some_and(|(expires_ms, given)| {
        now.millis() < expires_ms && ticket::same(&given, &proof(identity, &identity.home.cluster, expires_ms))
    })
}

fn parse(text: &str) -> Option<(i64, Hash)> {
    let (expiry, proof) = text.strip_prefix(JOIN_PASS_PREFIX)?.split_at_checked(EXPIRY_CHARS)?;
    Some((i64::from_str_radix(expiry, 16).ok()?, Hash::from_hex(proof)?))
}

fn proof(identity: &Identity, cluster: &ClusterId, expires_ms: i64) -> Hash {
    let key = Hash::of(DOMAIN, identity.key.as_bytes());
    let content = [&cluster.0[..], &expires_ms.to_le_bytes()].concat();
    Hash(*blake3::keyed_hash(&key.0, &content).as_bytes())
}
