//! Encryption keys of the personal data store and their distribution to the full members.
//!
//! A key is stored in the control log once per member, encrypted to that member's node key (X25519), so reading all
//! logs through a query or an export does not reveal it.
//!
//! A store key is 32 random bytes; its id is its hash (`vigil personal key id v1`) in hexadecimal. The document
//! `KEY-ID.NODE`, of kind `personal-key`, holds an ephemeral Ed25519 public key ‖ the store key encrypted with
//! AES-256-GCM, with a zero nonce and the node's id as associated data. The wrapping key is *derive*(hash
//! (`vigil personal key wrap v1`) of the X25519 secret shared by the ephemeral key and the node's key, the ephemeral
//! public key). Every member gives its keys to the full members that lack them. After a demotion or removal, values are
//! written under a new key.
//!
//! *derive* is defined in `node/accounts/src/personal.rs`.

use std::collections::BTreeMap;

use ed25519_dalek::{SigningKey, VerifyingKey};
use vigil_crdt::control::{Change, Control};
use vigil_model::cipher::{Key, Note};
use vigil_model::{Hash, NodeId};

use crate::base::encryption::OneKey;
use crate::crdt::personal::KEY_KIND;

/// Keys by id.
pub(super) type Keys = BTreeMap<Hash, [u8; 32]>;

pub(super) fn id_of(key: &[u8; 32]) -> Hash {
    Hash::of("vigil personal key id v1", key)
}

pub(super) fn document(id: &Hash, member: &NodeId) -> String {
    format!("{}.{member}", id.to_hex())
}

/// Derives the cipher for a single message.
pub(super) fn cipher(key: &[u8; 32], salt: &[u8]) -> OneKey {
    OneKey::of(blake3::keyed_hash(key, salt).as_bytes(), &Note::default())
}

/// Derives the cipher shared by the owners of the two keys.
fn agree(own: &SigningKey, other: &[u8; 32], ephemeral: &[u8; 32]) -> Option<OneKey> {
    let other = VerifyingKey::from_bytes(other).ok().filter(|key| !key.is_weak())?;
    let shared = other.to_montgomery().mul_clamped(own.to_scalar_bytes());
    Some(cipher(&Hash::of("vigil personal key wrap v1", shared.as_bytes()).0, ephemeral))
}

/// Returns the change that gives a key to a member. `seed` must be random.
pub(super) fn wrap(key: &[u8; 32], member: &NodeId, seed: &[u8; 32]) -> Option<Change> {
    let ephemeral = SigningKey::from_bytes(seed);
    let public = ephemeral.verifying_key().to_bytes();
    let mut bytes = public.to_vec();
    agree(&ephemeral, &member.0, &public)?.encrypt(0, &member.0, key, &mut bytes);
    Some(Change { document: document(&id_of(key), member), bytes: bytes.into() })
}

fn unwrap(bytes: &[u8], own: &SigningKey) -> Option<[u8; 32]> {
    let (ephemeral, encrypted) = bytes.split_first_chunk()?;
    let mut key = Vec::new();
    agree(own, ephemeral, ephemeral)?.decrypt(0, own.verifying_key().as_bytes(), encrypted, &mut key).then_some(())?;
    key.try_into().ok()
}

/// Returns the keys that were shared with this node.
pub(super) fn given(control: &Control, own: &SigningKey) -> Keys {
    let documents = control.documents().of_kind(KEY_KIND);
    let suffix = format!(".{}", NodeId(own.verifying_key().to_bytes()));
    let mine = documents.iter().filter(|(name, _)| name.ends_with(&suffix));
    let keys = mine.filter_map(|(_, written)| written.changes().find_map(|(_, bytes)| unwrap(bytes, own)));
    keys.map(|key| (id_of(&key), key)).collect()
}

/// Returns each pair of one of `keys` and a full member that lacks it.
pub(super) fn lacking(control: &Control, keys: &Keys) -> Vec<([u8; 32], NodeId)> {
    let documents = control.documents().of_kind(KEY_KIND);
    let pairs = keys.iter().flat_map(|key| control.full_members().map(move |member| (key, *member)));
    let lacks = pairs.filter(|((id, _), member)| !documents.contains_key(&document(id, member)));
    lacks.map(|((_, key), member)| (*key, member)).collect()
}

/// Whether a key was given to a member that has been restricted or removed since.
pub(super) fn is_exposed(control: &Control, id: &Hash) -> bool {
    let documents = control.documents().of_kind(KEY_KIND);
    control.members().keys().any(|member| !control.is_full(member) && documents.contains_key(&document(id, member)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_member_unwraps_a_key() {
        let [member, other] = [1, 2].map(|seed| SigningKey::from_bytes(&[seed; 32]));
        let wrapped = wrap(&[7; 32], &NodeId(member.verifying_key().to_bytes()), &[3; 32]).expect("a good key");
        assert!(vigil_crdt::control::is_document(&wrapped.document));
        assert_eq!(unwrap(&wrapped.bytes, &member), Some([7; 32]));
        assert_eq!(unwrap(&wrapped.bytes, &other), None);
        assert_eq!(unwrap(&wrapped.bytes[..40], &member), None);
    }
}
