//! Writes and parses the bytes of an index.
//!
//! ```text
//! "VIGILIDX" │ version u8 │ version of the terms u8 │ length u32 │ head │ signature 64 │ dictionary │ pages of the filter
//! ```
//! The signed head has a hash of each later part, so that any part can be fetched and checked alone.

use std::ops::Range;

use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use vigil_crdt::archive::INDEX_MAGIC as MAGIC;
use vigil_crdt::stored::Codec;
use vigil_crdt_rocksdb::ZstdCodec;
use vigil_index::{TERMS_VERSION, UNDECODED_TERMS_VERSION, WORDS_END};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Hash, NodeId, Reader, Timestamp};
use vigil_query::TimeRange;

use super::filter::BLOCK_BYTES;
use crate::limits::{COLD_DICTIONARY_BYTES_MAX, COLD_FILTER_BYTES_MAX};

const VERSION: u8 = 1;
const SIGNATURE_DOMAIN: &str = "vigil cold storage index v1";
/// Offset of the version of the terms.
const TERMS_VERSION_AT: usize = 9;
/// Size of the fields before the head.
const FRONT_BYTES: usize = 14;
const SIGNATURE_BYTES: usize = 64;
const HEAD_BYTES_MAX: usize = 128 * 1024;
/// Size of a page of the filter, unless the whole filter is smaller.
pub(super) const PAGE_BYTES: usize = 8 * 1024;
const MINUTE_NS: i64 = 60_000_000_000;
/// Added to the minutes since 1970, so that none is negative.
const MINUTE_BIAS: i64 = 1 << 28;

pub(super) type PartHash = [u8; 16];

/// The reason why an index is not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnusableIndex {
    #[error("there is none")]
    Absent,
    #[error("it is of another version")]
    Version,
    #[error("it is damaged")]
    Damaged,
    #[error("it belongs to another object, or was not signed by a member")]
    Foreign,
}

/// What an index says about its object.
pub(super) struct Contents {
    /// The hash of the object.
    pub(super) object: Hash,
    /// The minutes that may have events; see [`minute_of`].
    pub(super) minutes: Ranges,
    /// The listed terms in ascending order, each after its length. Empty if there are too many.
    pub(super) dictionary: Vec<u8>,
    pub(super) filter: Vec<u8>,
}

pub(super) fn minute_of(time: Timestamp) -> u64 {
    (time.0.div_euclid(MINUTE_NS) + MINUTE_BIAS).unsigned_abs()
}

impl Contents {
    /// Encodes and signs the index.
    pub(super) fn write(&self, key: &SigningKey) -> Vec<u8> {
        let mut dictionary = Vec::new();
        let is_compressed = ZstdCodec.compress(&self.dictionary, &mut dictionary);
        let plain_bytes = if is_compressed { self.dictionary.len() } else { 0 };

        let mut head = [self.object.0, key.verifying_key().to_bytes()].concat();
        for length in [plain_bytes, dictionary.len(), self.filter.len()] {
            head.extend_from_slice(&(length as u32).to_le_bytes());
        }
        for part in [dictionary.as_slice()].into_iter().chain(self.filter.chunks(PAGE_BYTES)) {
            head.extend_from_slice(&part_hash(part));
        }
        ranges::encode(&self.minutes, &mut head);

        let length = (head.len() as u32).to_le_bytes();
        let signed = [&MAGIC[..], &[VERSION, TERMS_VERSION], &length, &head].concat();
        let signature = key.sign(&Hash::of(SIGNATURE_DOMAIN, &signed).0).to_bytes();
        [&signed[..], &signature, &dictionary, &self.filter].concat()
    }
}

fn part_hash(part: &[u8]) -> PartHash {
    *blake3::hash(part).as_bytes().first_chunk().expect("a hash has 32 bytes")
}

/// A head whose signature is correct. Whether its signer is trusted is for the caller to decide.
pub(super) struct Head {
    pub(super) object: Hash,
    pub(super) signer: NodeId,
    pub(super) terms_version: u8,
    minutes: Ranges,
    dictionary_plain_bytes: usize,
    dictionary: Range<usize>,
    filter: Range<usize>,
    /// That of the dictionary, then those of the pages.
    hashes: Vec<PartHash>,
}

/// The place of a part in its index.
pub(super) struct Part {
    /// 0 for the dictionary; the pages follow.
    pub(super) number: usize,
    pub(super) bytes: Range<usize>,
    pub(super) hash: PartHash,
}

impl Part {
    pub(super) fn check(&self, bytes: &[u8]) -> Result<(), UnusableIndex> {
        let is_intact = bytes.len() == self.bytes.len() && part_hash(bytes) == self.hash;
        is_intact.then_some(()).ok_or(UnusableIndex::Damaged)
    }
}

impl Head {
    /// Returns the offset after the signature, given the first bytes of an index.
    pub(super) fn end(first: &[u8]) -> Result<usize, UnusableIndex> {
        let mut reader = Reader(first);
        let mut read = || Some((reader.array::<8>()?, reader.array::<2>()?, reader.u32()? as usize));
        let (magic, versions, length) = read().ok_or(UnusableIndex::Damaged)?;
        if magic == *MAGIC && !matches!(versions, [VERSION, TERMS_VERSION | UNDECODED_TERMS_VERSION]) {
            return Err(UnusableIndex::Version);
        }
        let is_plausible = magic == *MAGIC && length <= HEAD_BYTES_MAX;
        is_plausible.then_some(FRONT_BYTES + length + SIGNATURE_BYTES).ok_or(UnusableIndex::Damaged)
    }

    /// Parses the first bytes of an index, which reach at least to [`Head::end`].
    pub(super) fn parse(first: &[u8]) -> Result<Head, UnusableIndex> {
        let end = Head::end(first)?;
        let signed = first.get(..end).and_then(<[u8]>::split_last_chunk::<SIGNATURE_BYTES>);
        let (signed, signature) = signed.ok_or(UnusableIndex::Damaged)?;
        let head = Head::read(&mut Reader(&signed[FRONT_BYTES..]), signed[TERMS_VERSION_AT], end);
        let head = head.ok_or(UnusableIndex::Damaged)?;
        let message = Hash::of(SIGNATURE_DOMAIN, signed).0;
        let key = VerifyingKey::from_bytes(&head.signer.0);
        let verified = key.and_then(|key| key.verify_strict(&message, &Signature::from_bytes(signature)));
        verified.map(|()| head).map_err(|_| UnusableIndex::Damaged)
    }

    fn read(reader: &mut Reader<'_>, terms_version: u8, parts_start: usize) -> Option<Head> {
        let object = Hash(reader.array()?);
        let signer = NodeId(reader.array()?);
        let mut length = |most: usize| Some(reader.u32()? as usize).filter(|length| *length <= most);
        let dictionary_plain_bytes = length(COLD_DICTIONARY_BYTES_MAX)?;
        let dictionary = parts_start..parts_start + length(2 * COLD_DICTIONARY_BYTES_MAX)?;
        let filter_bytes = length(COLD_FILTER_BYTES_MAX).filter(|it| it.is_power_of_two() && *it >= BLOCK_BYTES)?;
        let filter = dictionary.end..dictionary.end + filter_bytes;
        let hashes = (0..=filter_bytes.div_ceil(PAGE_BYTES)).map(|_| reader.array()).collect::<Option<_>>()?;
        let minutes = ranges::decode(reader)?;
        Some(Head { object, signer, terms_version, minutes, dictionary_plain_bytes, dictionary, filter, hashes })
    }

    /// Whether the object may have events of this time.
    pub(super) fn overlaps(&self, time: &TimeRange) -> bool {
        ranges::touches(&self.minutes, &(minute_of(time.from)..minute_of(time.to) + 1))
    }

    /// Returns `None` if the object has too many terms to list them.
    pub(super) fn dictionary(&self) -> Option<Part> {
        (self.dictionary_plain_bytes > 0).then(|| Part {
            number: 0,
            bytes: self.dictionary.clone(),
            hash: self.hashes[0],
        })
    }

    pub(super) fn filter_bytes(&self) -> usize {
        self.filter.len()
    }

    /// Returns the page that has this offset of the filter.
    pub(super) fn page_at(&self, offset: usize) -> Part {
        let page = offset / PAGE_BYTES;
        let start = self.filter.start + page * PAGE_BYTES;
        Part { number: page + 1, bytes: start..self.filter.end.min(start + PAGE_BYTES), hash: self.hashes[page + 1] }
    }
}

/// The listed terms of an object, in ascending order.
pub(super) struct Dictionary {
    bytes: Vec<u8>,
    terms: Vec<Range<u32>>,
}

impl Dictionary {
    pub(super) fn parse(head: &Head, stored: &[u8]) -> Result<Dictionary, UnusableIndex> {
        let mut bytes = Vec::new();
        ZstdCodec.decompress(stored, head.dictionary_plain_bytes, &mut bytes).map_err(|_| UnusableIndex::Damaged)?;
        let mut terms = Vec::new();
        let mut at = 0;
        while let Some(length) = bytes.get(at as usize) {
            terms.push(at + 1..at + 1 + u32::from(*length));
            at += 1 + u32::from(*length);
        }
        if at as usize == bytes.len() { Ok(Dictionary { bytes, terms }) } else { Err(UnusableIndex::Damaged) }
    }

    pub(super) fn memory(&self) -> usize {
        self.bytes.len() + size_of_val(self.terms.as_slice())
    }

    fn term(&self, place: &Range<u32>) -> &[u8] {
        &self.bytes[place.start as usize..place.end as usize]
    }

    /// Returns the first term that does not sort before `bound`.
    pub(super) fn first_from(&self, bound: &[u8]) -> Option<&[u8]> {
        let before = self.terms.partition_point(|place| self.term(place) < bound);
        self.terms.get(before).map(|place| self.term(place))
    }

    pub(super) fn words(&self) -> impl Iterator<Item = &[u8]> {
        self.terms.iter().map(|place| self.term(place)).take_while(|term| *term < WORDS_END)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// A member can sign anything, so the signature is passed over.
        #[test]
        fn fuzz_a_head_names_only_parts_that_it_describes(
            dictionary in prop::collection::vec(0..4_u8, 1..12),
            changes in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 0..4),
        ) {
            let contents =
                Contents { object: Hash::ZERO, minutes: vec![1..3, 7..900], dictionary, filter: vec![0; BLOCK_BYTES] };
            let mut stored = contents.write(&SigningKey::from_bytes(&[7; 32]));
            for (at, byte) in changes {
                *at.get_mut(&mut stored) = byte;
            }
            let Ok(end) = Head::end(&stored) else { return Ok(()) };
            let Some(head) = Head::read(&mut Reader(&stored[FRONT_BYTES..]), TERMS_VERSION, end) else { return Ok(()) };
            prop_assert_eq!(head.page_at(head.filter_bytes() - 1).bytes.end, head.filter.end);
            let part = head.dictionary().and_then(|part| stored.get(part.bytes));
            if let Some(Ok(dictionary)) = part.map(|part| Dictionary::parse(&head, part)) {
                let listed: usize = dictionary.terms.iter().map(|place| 1 + dictionary.term(place).len()).sum();
                prop_assert_eq!(listed, head.dictionary_plain_bytes);
            }
        }
    }
}
