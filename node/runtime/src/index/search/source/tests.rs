//! Tests that an interrupted live tail resumes from the log and the in-memory buffer.

use vigil_crdt::Commit;
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::testing::{Author, records};
use vigil_model::{Class, Timestamp};

use super::*;
use crate::base::writing::memory_buffer::MemoryBuffer;

/// Builds blocks of ten records each; the last one is also in the in-memory buffer.
fn source(blocks: u64) -> Source {
    let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
    let mut author = Author::new(1, 1);
    let buffer = MemoryBuffer::new(blocks - 1);
    for local_seq in 1..=blocks {
        let records = records(local_seq * 10..local_seq * 10 + 10);
        let block = author.seal(Class::Logs, &records).pack(&store, local_seq);
        let at = block.header.header.seq;
        store.commit(&Commit { blocks: vec![block], ..Commit::default() }, true).expect("there is room");
        if local_seq == blocks {
            let block = BlockRef { log: LogNumber(0), seq: at };
            let bodies = vec![BufferedBody::new(Class::Logs, records)];
            buffer.push(BufferedBlock { local_seq, block, sealed: Timestamp(0), bodies, bytes: 1_000 });
        }
    }
    Source { buffer: buffer.view(), store: Arc::new(store), hidden: Arc::default(), cold: None }
}

fn local_seqs(source: &Source, after: u64, bytes: usize) -> Vec<u64> {
    let batches = source.batches_after(after, bytes).expect("the store is sound");
    assert!(batches.iter().all(|batch| batch.records.len() == 10 && batch.class == Class::Logs));
    batches.iter().map(|batch| batch.local_seq).collect()
}

#[test]
fn later_batches_come_in_local_sequence_order() {
    let source = source(40);
    assert_eq!(local_seqs(&source, 0, usize::MAX), (1..=40).collect::<Vec<_>>());
    assert_eq!(local_seqs(&source, 37, usize::MAX), [38, 39, 40]);
    assert_eq!(local_seqs(&source, 39, usize::MAX), [40], "from the in-memory buffer alone");
    assert!(local_seqs(&source, 40, usize::MAX).is_empty());
}

#[test]
fn a_byte_limit_ends_a_call_and_the_next_resumes() {
    let source = source(40);
    let mut seen = Vec::new();
    let mut after = 0;
    loop {
        let found = local_seqs(&source, after, 1);
        let Some(last) = found.last() else { break };
        assert_eq!(found.len(), 1, "one block is more than a byte");
        after = *last;
        seen.extend(found);
    }
    assert_eq!(seen, (1..=40).collect::<Vec<_>>());
}
