//! Cold storage objects: archives of consecutive blocks with their bodies of one class. Covers naming, writing, and
//! reading them as untrusted input.

use vigil_crdt::LogStore;
use vigil_crdt::archive::{Decoder, Encoder, Item, Manifest, Verifier};
use vigil_crdt::control::ColdObject;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt_rocksdb::ZstdCodec;
use vigil_model::{BlockRef, BodyDigest, Class, Epoch, Hash, LogId, NodeId, SignedHeader, Timestamp};

use crate::InvalidObject;

/// Number of hash characters in a name.
const HASH_CHARS: usize = 32;

/// Returns the path of an object: `NODE/EPOCH/CLASS/FROM-UNTIL-HASH.vigil`.
pub fn name(object: &ColdObject) -> String {
    let hash = &object.hash.to_hex()[..HASH_CHARS];
    format!("{}/{:016x}-{:016x}-{hash}.vigil", directory(&object.log, object.class), object.from, object.until)
}

/// Returns the directory of all objects of a class of a log.
pub fn directory(log: &LogId, class: Class) -> String {
    let (node, epoch) = log.to_string().split_once('.').map(|(a, b)| (a.to_owned(), b.to_owned())).unwrap_or_default();
    format!("{node}/{epoch}/{class}")
}

/// The parsed name of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectName {
    pub log: LogId,
    pub class: Class,
    pub from: u64,
    pub until: u64,
}

impl ObjectName {
    pub fn of(object: &ColdObject) -> ObjectName {
        ObjectName { log: object.log, class: object.class, from: object.from, until: object.until }
    }

    /// Parses the name of an object or of its index; `None` for unrelated files.
    pub fn parse(name: &str) -> Option<ObjectName> {
        let parts: Vec<&str> = name.split('/').collect();
        let [node, epoch, class, file] = parts[..] else { return None };
        let mut numbers = file.strip_suffix(".vigil")?.split('-');
        let mut number = || u64::from_str_radix(numbers.next()?, 16).ok();
        let from = number()?;
        let until = number()?;
        let log = LogId { node: NodeId::parse(node)?, epoch: Epoch::parse(epoch)? };
        Some(ObjectName { log, class: class.parse().ok()?, from, until })
    }
}

/// Encodes an object.
pub fn write(manifest: &Manifest, frames: &[BlockFrame]) -> Vec<u8> {
    let (mut encoder, mut bytes) = Encoder::begin(manifest);
    frames.iter().for_each(|frame| bytes.extend(encoder.block(frame, 0)));
    bytes.extend(encoder.end());
    bytes
}

/// Returns the hash under which an object is listed.
pub fn hash(bytes: &[u8]) -> Hash {
    Hash(*blake3::hash(bytes).as_bytes())
}

/// A verified object.
pub struct Opened {
    pub manifest: Manifest,
    pub frames: Vec<BlockFrame>,
}

impl Opened {
    /// Returns the compressed bodies of a class, each with its seq and its digest from the header.
    pub fn bodies(&self, class: Class) -> impl Iterator<Item = (u64, &BodyDigest, &[u8])> {
        self.frames.iter().filter_map(move |frame| {
            let digest = frame.header.as_ref()?.header.body(class)?;
            let packed = frame.bodies.iter().find_map(|(of, body)| match body {
                WireBody::Encoded(packed) if *of == class => Some(&**packed),
                _ => None,
            });
            Some((frame.seq, digest, packed?))
        })
    }
}

/// Parses and verifies an object. Its bytes must match the listing exactly, and its blocks must match local data.
pub fn open(store: &dyn LogStore, listed: &ColdObject, bytes: &[u8]) -> Result<Opened, InvalidObject> {
    if bytes.len() as u64 != listed.bytes || hash(bytes) != listed.hash {
        return Err(InvalidObject::DiffersFromListing);
    }
    let opened = verified(bytes)?;
    check(store, listed, &opened)?;
    Ok(opened)
}

/// Verifies an unlisted object like a listed one, and returns its listing.
pub fn describe(store: &dyn LogStore, named: &ObjectName, bytes: &[u8]) -> Result<ColdObject, InvalidObject> {
    let opened = verified(bytes)?;
    let first = Timestamp::MAX;
    let last = Timestamp::MIN;
    let ObjectName { log, class, from, until } = *named;
    let hash = hash(bytes);
    let bytes = bytes.len() as u64;
    let mut listed = ColdObject { log, class, from, until, records: 0, erased: 0, first, last, bytes, hash };
    for (_, digest, packed) in opened.bodies(class) {
        let (_, records) = store.decode(class, packed)?;
        listed.records += records.live() as u64;
        listed.erased += records.holes().len() as u64;
        listed.first = listed.first.min(digest.first);
        listed.last = listed.last.max(digest.last);
    }
    check(store, &listed, &opened)?;
    if listed.first > listed.last { Err(InvalidObject::NoEvents) } else { Ok(listed) }
}

/// Checks that an object's blocks match the local headers and that no body is missing. Blocks without a local header
/// are authenticated by their author's signature.
fn check(store: &dyn LogStore, listed: &ColdObject, opened: &Opened) -> Result<(), InvalidObject> {
    let held = |seq| match store.log_number(&listed.log) {
        Some(log) => store.header(BlockRef { log, seq }),
        None => Ok(None),
    };
    let lists = |header: &SignedHeader| header.header.body(listed.class).is_some();
    let first = opened.frames.first().map_or(listed.until, |frame| frame.seq);
    let arrived = store.log_head(&listed.log).map_or(0, |head| head.seq + 1);
    for seq in listed.from..first.min(arrived) {
        if held(seq)?.is_some_and(|header| lists(&header)) {
            return Err(InvalidObject::MissingBodies);
        }
    }
    for frame in &opened.frames {
        let header = frame.header.as_ref().ok_or(InvalidObject::MissingHeader)?;
        if frame.log != listed.log || held(frame.seq)?.is_some_and(|held| held.hash != header.hash) {
            return Err(InvalidObject::ForeignBlock { seq: frame.seq });
        }
        if lists(header) && !frame.bodies.iter().any(|(class, _)| *class == listed.class) {
            return Err(InvalidObject::MissingBodies);
        }
    }
    let is_whole = opened.frames.last().is_some_and(|frame| frame.seq + 1 == listed.until) && listed.from <= first;
    if is_whole { Ok(()) } else { Err(InvalidObject::OtherBlocks) }
}

/// Decodes an object and verifies every signature, link and root.
fn verified(bytes: &[u8]) -> Result<Opened, InvalidObject> {
    let mut decoder = Decoder::default();
    let mut read = None;
    decoder.push(bytes);
    while let Some(item) = decoder.next_item()? {
        match item {
            Item::Manifest(manifest) => {
                let verifier = Verifier::new(&manifest, &ZstdCodec);
                read = Some((Opened { manifest: *manifest, frames: Vec::new() }, verifier));
            }
            Item::Block(frame) => {
                let (opened, verifier) = read.as_mut().expect("the decoder begins with a manifest");
                verifier.check(&frame)?;
                opened.frames.push(*frame);
            }
            Item::End(_) => {}
        }
    }
    decoder.finish()?;
    let (opened, verifier) = read.ok_or(InvalidObject::Empty)?;
    verifier.finish()?;
    Ok(opened)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_says_where_the_bodies_belong() {
        let log = LogId { node: NodeId([7; 32]), epoch: Epoch([9; 16]) };
        let first = Timestamp(1);
        let last = Timestamp(2);
        let hash = Hash([0xab; 32]);
        let object = ColdObject {
            log,
            class: Class::Logs,
            from: 16,
            until: 300,
            records: 1,
            erased: 0,
            first,
            last,
            bytes: 1,
            hash,
        };
        let name = name(&object);
        assert!(
            name.ends_with("/logs/0000000000000010-000000000000012c-abababababababababababababababab.vigil"),
            "{name}"
        );
        assert_eq!(ObjectName::parse(&name), Some(ObjectName { log, class: Class::Logs, from: 16, until: 300 }));
        assert!(name.starts_with(&directory(&log, Class::Logs)));
        assert_eq!(ObjectName::parse("notes.txt"), None);
    }
}
