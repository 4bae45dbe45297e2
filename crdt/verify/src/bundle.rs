//! The proof bundle of one event, and its binary encoding.
//!
//! ```text
//! event: proved │ vouched u8 │ vouched × { path │ checkpoint: proved │ witnesses u8 │ witness: proved … }
//! proved: header sized │ class u8 │ offset varint │ salt 16 │ path │ record sized
//! path: hashes u8 │ hash 32 …
//! ```

use vigil_crdt::control::{self, LogPrefix, Op};
use vigil_crdt::merkle;
use vigil_model::{Class, Hash, LogId, NodeId, Reader, Records, Timestamp};

use crate::fault::{Fault, Part};
use crate::limits::PROOF_WITNESSES_MAX;
use crate::proved::{Proved, put_path, read_path};
use crate::verdict::{Verdict, Vouched, Witness};

/// A self-contained proof of one event. Checking it needs no node, no network and no key except the author's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bundle {
    /// The event with its inclusion proof.
    pub event: Proved,
    /// A later checkpoint of its log, with witnesses; `None` if no checkpoint covers the event yet.
    pub vouched: Option<Vouchers>,
}

/// A checkpoint that covers the block of an event, and the witnesses that confirmed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vouchers {
    /// The Merkle path from the header of the event's block to the checkpoint's root.
    pub path: Vec<Hash>,
    /// The author's control record that states the size and root of its log.
    pub checkpoint: Proved,
    /// The control records of the nodes that compared the checkpoint with their own copies.
    pub witnesses: Vec<Proved>,
}

impl Bundle {
    /// Verifies the whole bundle and returns what it proves.
    pub fn check(&self) -> Result<Verdict, Fault> {
        self.event.check(Part::Event)?;
        let record = self.event.record(Part::Event)?;
        Ok(Verdict {
            event: self.event.id(),
            time: record.time(),
            time_assumed: record.time_assumed(),
            cluster: self.event.header.header.cluster,
            sealed: self.event.sealed(),
            vouched: self.vouched.as_ref().map(|vouchers| self.check_vouchers(vouchers)).transpose()?,
        })
    }

    fn check_vouchers(&self, vouchers: &Vouchers) -> Result<Vouched, Fault> {
        let header = &self.event.header;
        let log = header.header.log;
        let stated = statement(&vouchers.checkpoint, Part::Checkpoint)?;
        let by = vouchers.checkpoint.header.header.log.node;
        let (_, blocks, root) =
            stated.about(&log).ok_or_else(|| wrong(Part::Checkpoint, "it does not name the log"))?;
        if stated.of.is_some() || by != log.node {
            return Err(wrong(Part::Checkpoint, "it is not signed by the author of the log"));
        }
        let leaf = merkle::leaf(&header.hash.0);
        if !merkle::verify_inclusion(&leaf, header.header.seq, blocks, &vouchers.path, &root) {
            return Err(Fault::Tree);
        }
        let witnesses = vouchers.witnesses.iter().enumerate();
        let witnesses = witnesses.map(|(n, witness)| check_witness(witness, Part::Witness(n + 1), vouchers, &stated));
        let witnesses = witnesses.collect::<Result<Vec<_>, _>>()?;
        if !witnesses.is_sorted_by(|a, b| a.node < b.node) {
            return Err(Fault::Form("the witnesses are not sorted"));
        }
        Ok(Vouched { log, blocks, root, at: stated.at, sealed: vouchers.checkpoint.sealed(), witnesses })
    }

    /// Encodes the bundle, without the human-readable part.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::new();
        self.event.encode(&mut out);
        out.push(u8::from(self.vouched.is_some()));
        if let Some(vouchers) = &self.vouched {
            put_path(&mut out, &vouchers.path);
            vouchers.checkpoint.encode(&mut out);
            assert!(vouchers.witnesses.len() <= PROOF_WITNESSES_MAX, "who makes a bundle takes no more");
            out.push(vouchers.witnesses.len() as u8);
            vouchers.witnesses.iter().for_each(|witness| witness.encode(&mut out));
        }
        out
    }

    /// Decodes what [`Bundle::to_bytes`] wrote and rejects trailing bytes. Nothing is verified yet.
    pub fn from_bytes(bytes: &[u8]) -> Result<Bundle, Fault> {
        let mut reader = Reader(bytes);
        let event = Proved::decode(&mut reader, Part::Event)?;
        let vouched = match reader.u8() {
            Some(0) => None,
            Some(1) => Some(read_vouchers(&mut reader)?),
            _ => return Err(Fault::Form("the proof is cut off")),
        };
        match reader.is_empty() {
            true => Ok(Bundle { event, vouched }),
            false => Err(Fault::Form("there are trailing bytes after the proof")),
        }
    }
}

fn read_vouchers(reader: &mut Reader<'_>) -> Result<Vouchers, Fault> {
    let cut = || Fault::Form("the proof is cut off");
    let path = read_path(reader).ok_or_else(cut)?;
    let checkpoint = Proved::decode(reader, Part::Checkpoint)?;
    let count = reader.u8().map(usize::from).ok_or_else(cut)?;
    if count > PROOF_WITNESSES_MAX {
        return Err(Fault::Form("it names more witnesses than a bundle may"));
    }
    let witnesses = (1..=count).map(|n| Proved::decode(reader, Part::Witness(n))).collect::<Result<_, _>>()?;
    Ok(Vouchers { path, checkpoint, witnesses })
}

/// The content of a checkpoint or witness record.
struct Statement {
    /// The node whose checkpoint a witness repeats; `None` for a checkpoint.
    of: Option<NodeId>,
    at: Timestamp,
    positions: Vec<LogPrefix>,
}

impl Statement {
    fn about(&self, log: &LogId) -> Option<LogPrefix> {
        self.positions.iter().find(|(named, _, _)| named == log).copied()
    }
}

fn statement(proved: &Proved, part: Part) -> Result<Statement, Fault> {
    proved.check(part)?;
    if proved.class != Class::Control {
        return Err(wrong(part, "it is not of class control"));
    }
    let bytes = proved.record.clone();
    let end = proved.record.len() as u32;
    let records = Records::from_parts(bytes, vec![end]).map_err(|_| wrong(part, "it is empty"))?;
    let entry =
        control::read(&records).pop().ok_or_else(|| wrong(part, "it is not a control record of a known kind"))?;
    let at = entry.record.at;
    match entry.record.op {
        Op::Checkpoint { positions } => Ok(Statement { of: None, at, positions }),
        Op::Witness { node, positions } => Ok(Statement { of: Some(node), at, positions }),
        _ => Err(wrong(part, "it is a control record of another kind")),
    }
}

fn check_witness(witness: &Proved, part: Part, vouchers: &Vouchers, checkpoint: &Statement) -> Result<Witness, Fault> {
    let stated = statement(witness, part)?;
    let of = &vouchers.checkpoint.header.header;
    let by = &witness.header.header;
    let faults = [
        (stated.of != Some(of.log.node), "it is not a witness of the author's checkpoint"),
        (by.log.node == of.log.node, "a node cannot be its own witness"),
        (by.cluster != of.cluster, "it belongs to another cluster than the checkpoint"),
        (stated.positions != checkpoint.positions, "it does not repeat what the checkpoint says"),
    ];
    match faults.iter().find(|(is_wrong, _)| *is_wrong) {
        Some((_, why)) => Err(wrong(part, why)),
        None => Ok(Witness { node: by.log.node, at: stated.at, sealed: witness.sealed() }),
    }
}

fn wrong(part: Part, why: &'static str) -> Fault {
    Fault::Statement { part, why }
}
