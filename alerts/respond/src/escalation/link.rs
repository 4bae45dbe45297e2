//! Acknowledgement links: signed by the node that sends a notification, and verified by any member on its own.
//!
//! A token is unpadded base64url of: signature 64 ‖ the first 4 bytes of the signer's id ‖ claims. The Ed25519 signature
//! covers `vigil acknowledge v1` ‖ 0 ‖ cluster 32 ‖ claims. The claims are: expiry in Unix seconds u32 ‖ thread 16 ‖
//! repeat u32 ‖ count u16 ‖ incident 16 ‖ channel id, with little-endian numbers. It is kept short for text messages.

use data_encoding::BASE64URL_NOPAD;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use vigil_model::{ClusterId, IncidentId, NodeId, NoticeId, Timestamp};

use crate::limits::LINK_VALID_MS;
use crate::notice::{Notice, Status};

/// Distinguishes these signatures from all others by a node's key.
const DOMAIN: &[u8] = b"vigil acknowledge v1\0";
const SIGNER_BYTES: usize = 4;
const SECOND: i64 = 1_000_000_000;

/// The right to acknowledge the incidents of one notification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// In Unix seconds.
    expires: u32,
    /// The records of this thread, up to number `repeat`, list the incidents.
    pub thread: NoticeId,
    pub repeat: u32,
    /// The number of incidents in the notification.
    pub count: u16,
    /// The most severe of them, for a node that is cut off from those records.
    pub incident: IncidentId,
    /// The channel that it was sent to.
    pub channel: String,
}

/// Why a token is not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    #[error("this link is incomplete, or no member of this cluster has signed it")]
    Invalid,
    #[error("this link has expired")]
    Expired,
}

impl Link {
    /// Returns the link for a notification, unless there is nothing to acknowledge.
    pub fn of(notice: &Notice, channel: &str, now: Timestamp) -> Option<Link> {
        if notice.status != Status::Firing {
            return None;
        }
        Some(Link {
            expires: u32::try_from(now.plus_millis(LINK_VALID_MS).0 / SECOND).ok()?,
            thread: NoticeId::parse(&notice.thread)?,
            repeat: notice.repeat,
            count: u16::try_from(notice.incidents.len()).unwrap_or(u16::MAX),
            incident: *notice.incidents.first()?,
            channel: channel.to_owned(),
        })
    }

    /// Returns the token, which is a secret.
    pub fn sign(&self, cluster: &ClusterId, key: &SigningKey) -> String {
        let claims = self.encode();
        let signature = key.sign(&[DOMAIN, &cluster.0, &claims].concat()).to_bytes();
        let signer = key.verifying_key().to_bytes();
        BASE64URL_NOPAD.encode(&[&signature[..], &signer[..SIGNER_BYTES], &claims].concat())
    }

    /// Returns the link if one of `members` has signed the token for this cluster, and it has not expired.
    pub fn verify<'m>(
        token: &str,
        cluster: &ClusterId,
        members: impl Iterator<Item = &'m NodeId>,
        now: Timestamp,
    ) -> Result<Link, LinkError> {
        let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).map_err(|_| LinkError::Invalid)?;
        let (signature, rest) = bytes.split_first_chunk().ok_or(LinkError::Invalid)?;
        let (signer, claims) = rest.split_at_checked(SIGNER_BYTES).ok_or(LinkError::Invalid)?;
        let signature = Signature::from_bytes(signature);
        let signed = [DOMAIN, &cluster.0, claims].concat();
        let candidates = members.filter(|member| member.0.starts_with(signer));
        let mut keys = candidates.filter_map(|member| VerifyingKey::from_bytes(&member.0).ok());
        if !keys.any(|key| key.verify_strict(&signed, &signature).is_ok()) {
            return Err(LinkError::Invalid);
        }
        let link = Link::decode(claims).ok_or(LinkError::Invalid)?;
        if now.0 / SECOND >= i64::from(link.expires) {
            return Err(LinkError::Expired);
        }
        Ok(link)
    }

    fn encode(&self) -> Vec<u8> {
        let mut claims = self.expires.to_le_bytes().to_vec();
        claims.extend(self.thread.0);
        claims.extend(self.repeat.to_le_bytes());
        claims.extend(self.count.to_le_bytes());
        claims.extend(self.incident.0);
        claims.extend(self.channel.bytes());
        claims
    }

    fn decode(claims: &[u8]) -> Option<Link> {
        let (expires, rest) = claims.split_first_chunk()?;
        let (thread, rest) = rest.split_first_chunk()?;
        let (repeat, rest) = rest.split_first_chunk()?;
        let (count, rest) = rest.split_first_chunk()?;
        let (incident, channel) = rest.split_first_chunk()?;
        Some(Link {
            expires: u32::from_le_bytes(*expires),
            thread: NoticeId(*thread),
            repeat: u32::from_le_bytes(*repeat),
            count: u16::from_le_bytes(*count),
            incident: IncidentId(*incident),
            channel: String::from_utf8(channel.to_vec()).ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unchanged_recent_link_of_a_member_of_this_cluster_is_accepted() {
        let key = SigningKey::from_bytes(&[1; 32]);
        let members = [NodeId([9; 32]), NodeId(key.verifying_key().to_bytes())];
        let cluster = ClusterId([2; 32]);
        let now = Timestamp(1_000 * SECOND);
        let notice = Notice { thread: NoticeId([3; 16]).to_string(), ..crate::channel::testing::notice() };
        let link = Link::of(&notice, "ops", now).expect("it is firing");
        let token = link.sign(&cluster, &key);
        let verify = |token: &str, at| Link::verify(token, &cluster, members.iter(), at);

        assert_eq!(verify(&token, now), Ok(link));
        assert_eq!(verify(&token, now.plus_millis(LINK_VALID_MS)), Err(LinkError::Expired));
        assert_eq!(Link::verify(&token, &cluster, members[..1].iter(), now), Err(LinkError::Invalid));
        assert_eq!(Link::verify(&token, &ClusterId([4; 32]), members.iter(), now), Err(LinkError::Invalid));
        for at in 0..token.len() {
            let mut changed = token.clone();
            changed.replace_range(at..=at, if &token[at..=at] == "A" { "B" } else { "A" });
            assert_eq!(verify(&changed, now), Err(LinkError::Invalid), "{at}");
            assert_eq!(verify(&token[..at], now), Err(LinkError::Invalid), "{at}");
        }
    }
}
