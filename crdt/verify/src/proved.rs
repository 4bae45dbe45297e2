//! The proof of one record: its position in a body, and the signed header that commits to it.

use vigil_crdt::body::{EventProof, verify_event};
use vigil_model::{Class, EventId, Hash, Reader, Record, SignedHeader, Timestamp, put_varint};

use crate::fault::{Fault, Part};

/// Maximum length of a Merkle path, enough for a tree of 2⁶⁴ leaves.
const PATH_MAX: u8 = 64;

/// A record with everything needed to verify it, given its author's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proved {
    /// The header of its block.
    pub header: SignedHeader,
    /// The class of the body that contains it.
    pub class: Class,
    /// Its position in the body, its salt, and the Merkle path to the body's root.
    pub proof: EventProof,
    /// The record's bytes.
    pub record: Vec<u8>,
}

impl Proved {
    /// Returns the record's event id.
    pub fn id(&self) -> EventId {
        let header = &self.header.header;
        EventId { log: header.log, seq: header.seq, class: self.class, offset: self.proof.offset }
    }

    /// When its block was sealed, by its author's clock.
    pub fn sealed(&self) -> Timestamp {
        Timestamp::from_millis(i64::try_from(self.header.header.sealed.millis()).unwrap_or(i64::MAX))
    }

    /// Returns the record, which is readable once [`Proved::check`] has passed.
    pub(crate) fn record(&self, part: Part) -> Result<Record<'_>, Fault> {
        Record::validate(&self.record).map_err(|error| Fault::Record { part, why: error.to_string() })
    }

    /// Verifies that the author signed the header, and that the header commits to the record at its position.
    pub fn check(&self, part: Part) -> Result<(), Fault> {
        self.record(part)?;
        self.header.verify().map_err(|source| Fault::Header { part, source })?;
        let missing = || Fault::Record { part, why: format!("the block has no body of class {}", self.class) };
        let body = self.header.header.body(self.class).ok_or_else(missing)?;
        verify_event(body, &self.record, &self.proof).map_err(|error| Fault::Record { part, why: error.to_string() })
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        put_sized(out, self.header.bytes());
        out.push(self.class.number());
        put_varint(out, u64::from(self.proof.offset));
        out.extend_from_slice(&self.proof.salt);
        put_path(out, &self.proof.path);
        put_sized(out, &self.record);
    }

    pub(crate) fn decode(reader: &mut Reader<'_>, part: Part) -> Result<Proved, Fault> {
        let cut = || Fault::Form("the proof is cut off");
        let header = reader.sized().ok_or_else(cut)?;
        let header = SignedHeader::decode(header).map_err(|source| Fault::Header { part, source })?;
        let rest = (|| {
            let class = Class::from_number(reader.u8()?)?;
            let offset = u32::try_from(reader.varint()?).ok()?;
            let salt = reader.array()?;
            let path = read_path(reader)?;
            Some((class, EventProof { offset, salt, path }, reader.sized()?.to_vec()))
        })();
        let (class, proof, record) = rest.ok_or_else(cut)?;
        Ok(Proved { header, class, proof, record })
    }
}

pub(crate) fn put_path(out: &mut Vec<u8>, path: &[Hash]) {
    let hashes = u8::try_from(path.len()).expect("a path is not longer than a tree is high");
    out.push(hashes);
    path.iter().for_each(|hash| out.extend_from_slice(&hash.0));
}

pub(crate) fn read_path(reader: &mut Reader<'_>) -> Option<Vec<Hash>> {
    let hashes = reader.u8().filter(|hashes| *hashes <= PATH_MAX)?;
    (0..hashes).map(|_| reader.array().map(Hash)).collect()
}

fn put_sized(out: &mut Vec<u8>, bytes: &[u8]) {
    put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}
