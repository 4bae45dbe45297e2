//! Compares the ledger with plain sets of events, while readers acknowledge, stall and leave, and bodies are late.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_model::{Class, EventId, LogId, NodeId};

use super::*;

const BLOCKS: u64 = 4;
const BLOCK_EVENTS: u32 = 6;
const LEASE: Duration = Duration::from_secs(30);

fn logs() -> [LogId; 2] {
    [1, 2].map(|node| LogId { node: NodeId([node; 32]), ..LogId::default() })
}

/// Reads a batch as a node does. The filter rejects every third event, and the blocks at `late_seq` are not here.
fn read(taken: &Position, size: usize, late_seq: Option<u64>) -> (Claim, Vec<EventId>) {
    let mut claim = Claim::default();
    let mut events = Vec::new();
    'logs: for log in logs() {
        for seq in taken.remaining_blocks(&log, 0..BLOCKS).into_iter().flatten().filter(|seq| Some(*seq) != late_seq) {
            let ids = (0..BLOCK_EVENTS).map(|offset| EventId { log, seq, class: Class::Logs, offset });
            for id in ids.filter(|id| !taken.contains(id) && id.offset % 3 != 1) {
                if events.len() == size {
                    claim.examine_before(&id);
                    break 'logs;
                }
                claim.deliver_event(&id);
                events.push(id);
            }
            claim.examine_block(log, seq);
        }
    }
    claim.leave_out(taken);
    (claim, events)
}

fn remaining(position: &Position) -> BTreeSet<EventId> {
    read(position, usize::MAX, None).1.into_iter().collect()
}

#[derive(Clone, Debug)]
enum Step {
    Read { reader: usize, size: usize, late_seq: Option<u64> },
    Acknowledge { batch: prop::sample::Index, count: usize },
    Reconnect { reader: usize },
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let read = (0..2usize, 1..9usize, prop::option::of(0..BLOCKS));
    let step = prop_oneof![
        read.prop_map(|(reader, size, late_seq)| Step::Read { reader, size, late_seq }),
        (any::<prop::sample::Index>(), 0..9usize).prop_map(|(batch, count)| Step::Acknowledge { batch, count }),
        (0..2usize).prop_map(|reader| Step::Reconnect { reader }),
    ];
    prop::collection::vec(step, 0..ENDED_LEASES_MAX)
}

proptest! {
    #[test]
    fn exactly_the_events_that_are_neither_acknowledged_nor_lent_are_offered(steps in steps()) {
        let now = Duration::ZERO;
        let mut ledger = Ledger::default();
        let mut readers = [ledger.join(LEASE), ledger.join(LEASE)];
        let mut owed = remaining(&Position::default());
        let mut batches: Vec<(BatchId, Option<usize>, Vec<EventId>)> = Vec::new();
        for step in steps {
            match step {
                Step::Read { reader, size, late_seq } => {
                    let (claim, events) = read(&ledger.taken(), size, late_seq);
                    batches.push((ledger.lend(readers[reader], claim, 0, now).unwrap(), Some(reader), events));
                }
                Step::Acknowledge { .. } if batches.is_empty() => {}
                Step::Acknowledge { batch, count } => {
                    let (id, holder, events) = batch.get_mut(&mut batches);
                    let count = ledger.acknowledge(*id, Some(count.min(events.len())), now).unwrap();
                    owed.retain(|id| !events[..count].contains(id));
                    *holder = None;
                }
                Step::Reconnect { reader } => {
                    ledger.leave(readers[reader]);
                    readers[reader] = ledger.join(LEASE);
                    batches.iter_mut().for_each(|(_, holder, _)| *holder = holder.filter(|it| *it != reader));
                }
            }
            let lent = batches.iter().filter(|(_, holder, _)| holder.is_some()).flat_map(|(_, _, ids)| ids.clone());
            prop_assert_eq!(remaining(&ledger.taken()), &owed - &lent.collect());
        }

        let mut restarted: Progress = serde_json::from_str(&serde_json::to_string(&ledger.progress).unwrap()).unwrap();
        prop_assert_eq!(remaining(&restarted.position), owed);
        let (rest, _) = read(&restarted.position, usize::MAX, None);
        restarted.position.merge(rest.whole());
        prop_assert!(logs().iter().all(|log| restarted.position.places(log).len() == 1), "all holes close");
    }
}

#[test]
fn a_reader_keeps_its_batches_while_it_acknowledges() {
    let at = Duration::from_secs;
    let mut ledger = Ledger::default();
    let reader = ledger.join(LEASE);
    let mut batches = Vec::new();
    while ledger.has_room(reader) {
        let (claim, _) = read(&ledger.taken(), 2, None);
        batches.extend(ledger.lend(reader, claim, 1, at(100)));
    }
    assert_eq!(ledger.acknowledge(batches[0], Some(3), at(120)), Err(AcknowledgeError::TooMany(2)));
    for _repeated in 0..2 {
        assert_eq!(ledger.acknowledge(batches[0], None, at(120)), Ok(2));
        assert_eq!((ledger.progress.events, ledger.progress.gaps), (2, 1));
    }
    ledger.expire(at(149));
    assert_eq!(ledger.in_flight(), 6);
    ledger.expire(at(150));
    assert_eq!(ledger.in_flight(), 0);
    ledger.leave(reader);
    assert_eq!(ledger.lend(reader, Claim::default(), 0, at(150)), None);
}

/// Returns how many batches of one event the readers process until all are acknowledged; `None` if that never happens.
/// Each takes the given seconds for a batch, and the first is served first.
fn batches_processed(paces: &[u64]) -> Option<usize> {
    let mut ledger = Ledger::default();
    let mut readers: Vec<_> = paces.iter().map(|pace| (ledger.join(LEASE), pace, VecDeque::new())).collect();
    let mut processed = 0;
    for second in 1..40_000 {
        let now = Duration::from_secs(second);
        ledger.expire(now);
        for (reader, pace, received) in &mut readers {
            if second.is_multiple_of(**pace)
                && let Some(batch) = received.pop_front()
            {
                processed += 1;
                if ledger.acknowledge(batch, None, now).is_ok() && remaining(&ledger.progress.position).is_empty() {
                    return Some(processed);
                }
            }
            if ledger.has_room(*reader) && !remaining(&ledger.taken()).is_empty() {
                let (claim, _) = read(&ledger.taken(), 1, None);
                received.extend(ledger.lend(*reader, claim, 0, now));
            }
        }
    }
    None
}

#[test]
fn the_batches_of_a_reader_that_hangs_go_to_another() {
    assert_eq!(batches_processed(&[u64::MAX, 1]), Some(remaining(&Position::default()).len()));
}

#[test]
fn a_reader_that_is_slower_than_its_lease_gets_few_copies() {
    let events = remaining(&Position::default()).len();
    for pace in [50, 400] {
        let processed = batches_processed(&[pace]);
        assert!(processed.is_some_and(|processed| processed < 2 * events), "{pace} s: {processed:?}");
    }
}
