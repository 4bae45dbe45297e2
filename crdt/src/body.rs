//! The digest that a header commits to for a body, and inclusion proofs for single events.
//!
//! `root` is the Merkle root over leaves `H(0x00 ‖ salt ‖ record)`. The salts hide the records from anyone who sees
//! only hashes. When a record is erased its leaf remains, so the root still verifies and all other records remain
//! provable.

use vigil_model::{BodyDigest, Class, Hash, Record, Records, SaltSeed, Timestamp};

use crate::error::BlockError;
use crate::merkle;

mod erase;
mod salts;

pub use erase::{NotAdmitted, admit, erase};
pub use salts::{Salt, Salts, Slot, salt, salts};

/// Returns the leaf hash of a record.
pub fn leaf(salt: &Salt, record: &[u8]) -> Hash {
    merkle::salted_leaves(&[(salt, record)])[0]
}

/// Computes the header's digest of these records. There must be at least one, all valid and none erased.
pub fn digest(class: Class, records: &Records, seed: &SaltSeed) -> BodyDigest {
    assert!(!records.is_empty(), "a body holds at least one record");
    let (first, last) = records.time_span().expect("records that were made here have a time");
    BodyDigest {
        class,
        count: records.len() as u32,
        raw_len: records.bytes().len() as u32,
        root: root(records, &Salts::Seed(*seed)),
        first,
        last,
    }
}

fn root(records: &Records, salts: &Salts) -> Hash {
    merkle::root(&salts.leaves(records))
}

/// Checks that these are exactly the records that the header commits to. For erased records, leaves and lengths must
/// match; the times of the others must lie within the header's range.
pub fn verify(claimed: &BodyDigest, records: &Records, salts: &Salts) -> Result<(), BlockError> {
    let wrong = |why: String| Err(BlockError::Body { class: claimed.class, why });
    if records.len() != claimed.count as usize {
        return wrong(format!("{} records where the header has {}", records.len(), claimed.count));
    }
    if !salts.fit(records) {
        return wrong("the salts are not those of the records".to_owned());
    }
    let is_none = |n: &usize| records.get(*n).is_none() && !records.is_erased(*n);
    if let Some(n) = (0..records.len()).find(is_none) {
        return wrong(format!("offset {n} is not a record"));
    }
    if root(records, salts) != claimed.root {
        return wrong("the records do not match the root".to_owned());
    }
    if records.raw_len() != u64::from(claimed.raw_len) || !times_fit(claimed, records) {
        return wrong("length or times are not those of the records".to_owned());
    }
    Ok(())
}

fn times_fit(claimed: &BodyDigest, records: &Records) -> bool {
    let within = |(first, last): (Timestamp, Timestamp)| claimed.first <= first && last <= claimed.last;
    match records.time_span() {
        span if records.holes().is_empty() => span == Some((claimed.first, claimed.last)),
        span => span.is_none_or(within),
    }
}

/// Proves one event to anyone who trusts the header, without the rest of the body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventProof {
    /// The record's index in the body.
    pub offset: u32,
    /// The record's salt. It reveals nothing about the other salts.
    pub salt: Salt,
    /// The hashes from the leaf to the root.
    pub path: Vec<Hash>,
}

/// Returns the proof for record `offset`, or `None` if it does not exist or was erased.
pub fn prove(records: &Records, salts: &Salts, offset: u32) -> Option<EventProof> {
    let salt = salts.salt(offset)?;
    let path = merkle::inclusion_path(&salts.leaves(records), offset as usize)?;
    Some(EventProof { offset, salt, path })
}

/// Checks that `record` is in the body at the proof's offset.
pub fn verify_event(body: &BodyDigest, record: &[u8], proof: &EventProof) -> Result<(), BlockError> {
    let leaf = leaf(&proof.salt, record);
    let proved =
        merkle::verify_inclusion(&leaf, u64::from(proof.offset), u64::from(body.count), &proof.path, &body.root);
    if proved && Record::view(record).is_some() {
        return Ok(());
    }
    Err(BlockError::Body { class: body.class, why: format!("the proof of offset {} does not hold", proof.offset) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;
    use proptest::prelude::*;

    const SEED: SaltSeed = SaltSeed([7; 32]);
    const SALTS: Salts = Salts::Seed(SEED);

    #[test]
    fn a_digest_holds_for_its_records_only() {
        let records = testing::records(0..10);
        let digest = digest(Class::Logs, &records, &SEED);
        assert_eq!(verify(&digest, &records, &SALTS), Ok(()));
        assert!(verify(&digest, &records, &Salts::Seed(SaltSeed([8; 32]))).is_err());
        assert!(verify(&digest, &records.slice(0..9), &SALTS).is_err());
        assert!(verify(&digest, &testing::records(1..11), &SALTS).is_err());
        let late = BodyDigest { last: Timestamp::MAX, ..digest };
        assert!(verify(&late, &records, &SALTS).is_err());
    }

    #[test]
    fn invalid_record_bytes_are_refused() {
        let digest = BodyDigest { count: 1, ..digest(Class::Logs, &testing::records(0..1), &SEED) };
        let noise = Records::from_parts(vec![9; 5], vec![5]).expect("one boundary");
        let error = verify(&digest, &noise, &SALTS).expect_err("noise");
        assert_eq!(error.to_string(), "body logs: offset 0 is not a record");
    }

    proptest! {
        #[test]
        fn one_event_is_proved(count in 1usize..70, pick in 0usize..70) {
            let records = testing::records(0..count as u64);
            let digest = digest(Class::Audit, &records, &SEED);
            let at = (pick % count) as u32;
            let proof = prove(&records, &SALTS, at).expect("it exists");
            let raw = records.raw(at as usize).expect("it exists");
            prop_assert_eq!(verify_event(&digest, raw, &proof), Ok(()));
            let mut changed = raw.to_vec();
            *changed.last_mut().expect("not empty") ^= 1;
            prop_assert!(verify_event(&digest, &changed, &proof).is_err());
            prop_assert!(prove(&records, &SALTS, count as u32).is_none());
        }
    }
}
