//! Builds bundles for tests: a log, a checkpoint of it, and two witnesses.

use vigil_crdt::body;
use vigil_crdt::control::{self, ControlRecord, LogPrefix, Op};
use vigil_crdt::merkle;
use vigil_crdt::testing::{Author, TestBlock, records};
use vigil_model::{Class, Hash, Records, SignedHeader, Timestamp};
use vigil_verify::{Bundle, Proved, Vouchers};

/// A fixed time, in milliseconds since 1970.
pub(crate) const AT: Timestamp = Timestamp::from_millis(1_769_860_800_123);

/// A test log with some blocks of class logs.
pub(crate) struct Made {
    pub(crate) author: Author,
    pub(crate) blocks: Vec<TestBlock>,
    hashes: Vec<Hash>,
}

impl Made {
    /// Creates a log of `blocks` blocks with `each` records each.
    pub(crate) fn new(blocks: u64, each: u64) -> Made {
        let mut made = Made { author: Author::new(1, 1), blocks: Vec::new(), hashes: Vec::new() };
        for n in 0..blocks {
            made.push(&records(n * each..(n + 1) * each));
        }
        made
    }

    /// Appends a block.
    pub(crate) fn push(&mut self, records: &Records) {
        let block = self.author.seal(Class::Logs, records);
        self.hashes.push(merkle::leaf(&block.header.hash.0));
        self.blocks.push(block);
    }

    /// Returns what a checkpoint of the log would state now.
    pub(crate) fn standpoint(&self) -> LogPrefix {
        (self.author.log(), self.hashes.len() as u64, merkle::root(&self.hashes))
    }

    /// Returns the proof of one record, without a checkpoint.
    pub(crate) fn alone(&self, block: usize, offset: u32) -> Bundle {
        Bundle { event: proved(&self.blocks[block], Class::Logs, offset), vouched: None }
    }

    /// Returns the proof of one record, with a checkpoint that these authors witness.
    pub(crate) fn vouched(&mut self, block: usize, offset: u32, witnesses: &mut [Author]) -> Bundle {
        let positions = vec![self.standpoint()];
        let checkpoint = proved_record(&mut self.author, Op::Checkpoint { positions: positions.clone() });
        let node = self.author.log().node;
        let mut witnesses: Vec<Proved> = witnesses
            .iter_mut()
            .map(|by| proved_record(by, Op::Witness { node, positions: positions.clone() }))
            .collect();
        witnesses.sort_by_key(|witness| witness.header.header.log.node);
        let path = merkle::inclusion_path(&self.hashes, block).expect("the block exists");
        Bundle { vouched: Some(Vouchers { path, checkpoint, witnesses }), ..self.alone(block, offset) }
    }
}

/// Writes a control record as this author, and returns its proof.
pub(crate) fn proved_record(author: &mut Author, op: Op) -> Proved {
    let mut records = Records::new();
    let seen = vec![(author.log(), 3)];
    control::write(&ControlRecord { seen, at: AT, op }, &mut records).expect("well formed");
    proved(&author.seal(Class::Control, &records), Class::Control, 0)
}

pub(crate) fn proved(block: &TestBlock, class: Class, offset: u32) -> Proved {
    let (_, records, salts) = block.bodies.iter().find(|(of, _, _)| *of == class).expect("it has this body");
    let proof = body::prove(records, salts, offset).expect("the record exists");
    let record = records.raw(offset as usize).expect("the record exists").to_vec();
    Proved { header: block.header.clone(), class, proof, record }
}

/// The same header with one field changed, signed by its author.
pub(crate) fn resigned(author: &Author, header: &SignedHeader, change: fn(&mut vigil_model::Header)) -> SignedHeader {
    let mut header = header.header.clone();
    change(&mut header);
    header.sign(author.key())
}
