//! Keys that the full members share through the control log: those of personal data and of cold storage.
//!
//! A key is stored there once per member, encrypted to that member's node key (X25519), so reading all logs through a
//! query or an export does not reveal it. Every member gives its keys to the full members that lack them. After a
//! demotion or removal, data is written under a new key.
//!
//! A key is 32 random bytes; its id is its hash (`vigil personal key id v1`) in hexadecimal. The document `KEY-ID.NODE`
//! holds it wrapped for that node, as `docs/internals/formats/encrypted-object.md` specifies. The domains of the hashes
//! are named after their first use.

use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::{SigningKey, VerifyingKey};
use vigil_crdt::control::{Change, Control};
use vigil_model::cipher::{Key, Note, TAG_BYTES};
use vigil_model::{Hash, NodeId};

use crate::{EncryptionError, OneKey, random};

/// Keys by id.
pub type Keys = BTreeMap<Hash, [u8; 32]>;

/// Size of a wrapped key: an ephemeral public key, and the encrypted key.
pub(crate) const WRAPPED_BYTES: usize = 32 + 32 + TAG_BYTES;

pub fn id_of(key: &[u8; 32]) -> Hash {
    Hash::of("vigil personal key id v1", key)
}

fn document(id: &Hash, member: &NodeId) -> String {
    format!("{}.{member}", id.to_hex())
}

/// Derives the cipher for a single message.
pub fn cipher(key: &[u8; 32], salt: &[u8]) -> OneKey {
    OneKey::of(blake3::keyed_hash(key, salt).as_bytes(), &Note::default())
}

/// Parses a public key, unless anybody could unwrap what is wrapped for it.
pub fn public_key(bytes: &[u8; 32]) -> Option<VerifyingKey> {
    VerifyingKey::from_bytes(bytes).ok().filter(|key| !key.is_weak())
}

/// Derives the cipher shared by the owners of the two keys.
fn agree(own: &SigningKey, other: &VerifyingKey, ephemeral: &[u8; 32]) -> OneKey {
    let shared = other.to_montgomery().mul_clamped(own.to_scalar_bytes());
    cipher(&Hash::of("vigil personal key wrap v1", shared.as_bytes()).0, ephemeral)
}

/// Encrypts a key so that only `recipient` can read it.
pub(crate) fn wrap(key: &[u8; 32], recipient: &VerifyingKey) -> Result<Vec<u8>, EncryptionError> {
    let ephemeral = SigningKey::from_bytes(&random()?);
    let public = ephemeral.verifying_key().to_bytes();
    let mut bytes = public.to_vec();
    agree(&ephemeral, recipient, &public).encrypt(0, recipient.as_bytes(), key, &mut bytes);
    Ok(bytes)
}

pub(crate) fn unwrap(bytes: &[u8], own: &SigningKey) -> Option<[u8; 32]> {
    let (ephemeral, encrypted) = bytes.split_first_chunk()?;
    let cipher = agree(own, &public_key(ephemeral)?, ephemeral);
    let mut key = Vec::new();
    if !cipher.decrypt(0, own.verifying_key().as_bytes(), encrypted, &mut key) {
        return None;
    }
    key.try_into().ok()
}

/// The keys in the documents of one kind.
#[derive(Clone, Copy)]
pub struct SharedKeys {
    pub kind: &'static str,
}

impl SharedKeys {
    /// Adds the keys that were given to this node to those that it knows.
    pub fn receive(self, control: &Control, own: &SigningKey, known: &mut Keys) {
        let suffix = format!(".{}", NodeId(own.verifying_key().to_bytes()));
        for (name, written) in control.documents().of_kind(self.kind).iter() {
            let Some(id) = name.strip_suffix(&suffix).and_then(Hash::from_hex) else { continue };
            if !known.contains_key(&id) {
                let key = written.changes().filter_map(|(_, bytes)| unwrap(bytes, own)).find(|key| id_of(key) == id);
                known.extend(key.map(|key| (id, key)));
            }
        }
    }

    pub fn is_given(self, control: &Control, id: &Hash, member: &NodeId) -> bool {
        control.documents().of_kind(self.kind).contains_key(&document(id, member))
    }

    /// Whether a full member has given the key to itself, as its maker does.
    pub fn has_maker(self, control: &Control, id: &Hash) -> bool {
        let documents = control.documents().of_kind(self.kind);
        control.full_members().any(|member| {
            let written = documents.get(&document(id, member));
            written.is_some_and(|written| written.changes().any(|(authorship, _)| authorship.by == *member))
        })
    }

    /// Returns each pair of one of `keys` and a full member that lacks it.
    pub fn lacking(self, control: &Control, keys: &Keys) -> Vec<([u8; 32], NodeId)> {
        let pairs = keys.iter().flat_map(|key| control.full_members().map(move |member| (key, *member)));
        let lacks = pairs.filter(|((id, _), member)| !self.is_given(control, id, member));
        lacks.map(|((_, key), member)| (*key, member)).collect()
    }

    /// Returns the changes that give `keys` to the full members that lack them.
    pub fn give(self, control: &Control, keys: &Keys) -> Result<Vec<Change>, EncryptionError> {
        let mut changes = Vec::new();
        for (key, member) in self.lacking(control, keys) {
            let Some(recipient) = public_key(&member.0) else { continue };
            changes.push(Change { document: document(&id_of(&key), &member), bytes: wrap(&key, &recipient)?.into() });
        }
        Ok(changes)
    }

    /// Returns one of `keys` that only full members have. It is that with the lowest id, so members that have each made
    /// one at the same time soon use the same.
    pub fn current(self, control: &Control, keys: &Keys) -> Option<[u8; 32]> {
        keys.iter().find(|(id, _)| !self.is_exposed(control, id)).map(|(_, key)| *key)
    }

    /// Whether a node that is no full member now holds a key.
    fn is_exposed(self, control: &Control, id: &Hash) -> bool {
        self.holders(control, id).iter().any(|node| !control.is_full(node))
    }

    /// Returns the nodes that have got or given a key. Givers count, because a member that foresees its removal could
    /// hand out a key without a document for itself.
    pub fn holders(self, control: &Control, id: &Hash) -> BTreeSet<NodeId> {
        let prefix = format!("{}.", id.to_hex());
        let documents = control.documents().of_kind(self.kind);
        let mut holders = BTreeSet::new();
        for (name, written) in documents.range(prefix.clone()..).take_while(|(name, _)| name.starts_with(&prefix)) {
            holders.extend(name.strip_prefix(&prefix).and_then(NodeId::parse));
            holders.extend(written.changes().map(|(authorship, _)| authorship.by));
        }
        holders
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_member_unwraps_a_key() {
        let [member, other] = [1, 2].map(|seed| SigningKey::from_bytes(&[seed; 32]));
        let wrapped = wrap(&[7; 32], &member.verifying_key()).expect("random bytes");
        assert!(vigil_crdt::control::is_document(&document(&id_of(&[7; 32]), &NodeId([1; 32]))));
        assert_eq!(unwrap(&wrapped, &member), Some([7; 32]));
        assert_eq!(unwrap(&wrapped, &other), None);
        assert_eq!(unwrap(&wrapped[..40], &member), None);
    }
}
