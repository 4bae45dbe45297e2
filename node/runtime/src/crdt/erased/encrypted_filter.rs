//! Keeps a filter that names people out of the control log, which can never be erased.
//!
//! The filter is encrypted into an audit event. The control record holds that event's id and the key, in a text that no
//! release can parse as VQL. Erasing the event destroys the filter.
//!
//! That text is `) encrypted EVENT-ID KEY`. It names an audit event with two [`Fields`]: the id of the hold or request
//! that owns the filter, and Base64 of the filter encrypted with AES-256-GCM, with a zero nonce and that id as associated
//! data. The key is BLAKE3 keyed with the hexadecimal `KEY` over 28 zero bytes.

use data_encoding::BASE64;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_encryption::{OneKey, random};
use vigil_model::cipher::{Key, Note};
use vigil_model::{BlockRef, Class, EventId, Hash, RecordBuilder, Records, Value};

use crate::base::clock;
use crate::base::writing::admin::{Admin, not_written};

/// Prefix of a reference. The unmatched bracket makes it invalid VQL.
const PREFIX: &str = ") encrypted ";

/// The names in the audit event of one kind of filter.
pub(crate) struct Fields {
    /// The value of `event.action`.
    pub(crate) action: &'static str,
    pub(crate) owner: &'static str,
    pub(crate) ciphertext: &'static str,
}

/// The hold or request that a filter belongs to.
pub(crate) struct Owner {
    pub(crate) fields: &'static Fields,
    pub(crate) id: [u8; 16],
    /// The id as users see it.
    pub(crate) name: String,
}

/// Where an encrypted filter is, and its key.
pub(crate) struct Reference {
    pub(crate) event: EventId,
    key: Hash,
}

impl Reference {
    pub(crate) fn parse(text: &str) -> Option<Reference> {
        let (event, key) = text.strip_prefix(PREFIX)?.split_once(' ')?;
        let event = event.parse::<EventId>().ok().filter(|event| event.class == Class::Audit)?;
        Some(Reference { event, key: Hash::from_hex(key)? })
    }

    /// Returns the audit event's ciphertext, if it is stored locally and belongs to this owner.
    #[expect(clippy::disallowed_methods, reason = "audit events stay on every full member")]
    pub(crate) fn ciphertext(&self, owner: &Owner, store: &dyn LogStore) -> Option<Vec<u8>> {
        let block = BlockRef { log: store.log_number(&self.event.log)?, seq: self.event.seq };
        let (_, records) = store.body(block, Class::Audit).ok()??;
        let record = records.get(self.event.offset as usize)?;
        let text = |name| record.get(name).and_then(|value| value.as_str());
        if text(owner.fields.owner) != Some(&owner.name) {
            return None;
        }
        BASE64.decode(text(owner.fields.ciphertext)?.as_bytes()).ok()
    }

    /// Returns the filter; `None` if its event is erased, damaged or missing locally.
    pub(crate) fn read(&self, owner: &Owner, store: &dyn LogStore) -> Option<String> {
        self.decrypt(owner, &self.ciphertext(owner, store)?)
    }

    pub(crate) fn decrypt(&self, owner: &Owner, ciphertext: &[u8]) -> Option<String> {
        let mut filter = Vec::new();
        cipher(&self.key).decrypt(0, &owner.id, ciphertext, &mut filter).then_some(())?;
        String::from_utf8(filter).ok()
    }
}

/// Each key encrypts only one message.
fn cipher(key: &Hash) -> OneKey {
    OneKey::of(&key.0, &Note::default())
}

/// Writes the encrypted filter and returns the reference for the control record.
pub(crate) async fn write(admin: &Admin, owner: &Owner, filter: &str) -> Result<String, ClusterFailure> {
    let key = Hash(random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?);
    let mut ciphertext = Vec::new();
    cipher(&key).encrypt(0, &owner.id, filter.as_bytes(), &mut ciphertext);
    let mut fields = RecordBuilder::new();
    fields.push("event.action", Value::Str(owner.fields.action));
    fields.push(owner.fields.owner, Value::Str(&owner.name));
    fields.push(owner.fields.ciphertext, Value::Str(&BASE64.encode(&ciphertext)));
    let mut records = Records::new();
    let pushed = records.push(&mut fields, clock::now(), false);
    pushed.map_err(|_| {
        fail(FailureKind::Invalid, "too_large", "the filter is too long", "split it into several requests")
    })?;
    let receipt = admin.append(Class::Audit, records).await.map_err(|refusal| not_written(&refusal))?;
    let event =
        EventId { log: receipt.log, seq: receipt.placed.seq, class: Class::Audit, offset: receipt.placed.first };
    Ok(format!("{PREFIX}{event} {}", key.to_hex()))
}

#[cfg(test)]
mod tests {
    use vigil_model::{ClassSet, Timestamp};
    use vigil_query::Permission;

    use super::*;

    #[test]
    fn a_reference_is_not_a_valid_filter() {
        assert!(Permission::new(ClassSet::ALL, &format!("{PREFIX}a.b.0.audit.0 00"), Timestamp(0)).is_err());
    }
}
