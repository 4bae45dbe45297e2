//! Property tests: any change to a bundle invalidates it.

use proptest::prelude::*;
use vigil_crdt::body;
use vigil_crdt::testing::Author;
use vigil_model::Class;
use vigil_verify::{Bundle, Proved};

use crate::made::Made;

fn holds(text: &str) -> bool {
    Bundle::parse(text).and_then(|bundle| bundle.check()).is_ok()
}

proptest! {
    #[test]
    fn a_bundle_round_trips_and_verifies(blocks in 1u64..40, each in 1u64..20, pick in 0usize..800, witnesses in 0u8..4) {
        let mut made = Made::new(blocks, each);
        let mut others: Vec<Author> = (2..2 + witnesses).map(|key| Author::new(key, 1)).collect();
        let block = pick % blocks as usize;
        let offset = (pick as u64 % each) as u32;
        let bundle = made.vouched(block, offset, &mut others);
        let text = bundle.write().expect("readable");
        let read = Bundle::parse(&text).expect("own text");
        prop_assert_eq!(&read, &bundle);
        let verdict = read.check().expect("sound");
        prop_assert_eq!(verdict.event, bundle.event.id());
        let vouched = verdict.vouched.expect("there is a checkpoint");
        prop_assert_eq!(vouched.blocks, blocks);
        prop_assert_eq!(vouched.witnesses.len(), usize::from(witnesses));
        let alone = made.alone(block, offset).write().expect("readable");
        prop_assert!(holds(&alone));
    }

    #[test]
    fn any_text_is_refused_and_never_panics(text in ".{0,300}", at in 0usize..4_000) {
        prop_assert!(!holds(&text));
        let mut good = Made::new(3, 3).vouched(1, 1, &mut [Author::new(2, 1)]).write().expect("readable");
        let at = at.min(good.len());
        good.insert_str(at, &text);
        prop_assert!(text.is_empty() || !holds(&good));
    }
}

proptest! {
    /// Erasing events leaves the proofs of their neighbours intact, and an erased event can no longer be proved.
    #[test]
    fn neighbours_of_what_was_erased_are_proved_as_before(each in 2u32..40, picks in prop::collection::btree_set(0u32..40, 1..10)) {
        let made = Made::new(1, u64::from(each));
        let header = &made.blocks[0].header;
        let (_, records, salts) = &made.blocks[0].bodies[0];
        let gone: Vec<u32> = picks.into_iter().filter(|pick| *pick < each).collect();
        let (left, salts) = body::erase(records, salts, &gone);
        for offset in 0..each {
            let proof = body::prove(&left, &salts, offset);
            prop_assert_eq!(proof.is_none(), gone.contains(&offset));
            let Some(proof) = proof else { continue };
            let record = left.raw(offset as usize).expect("it stays").to_vec();
            let event = Proved { header: header.clone(), class: Class::Logs, proof, record };
            let bundle = Bundle { event, vouched: None };
            prop_assert_eq!(&bundle, &made.alone(0, offset));
            prop_assert!(bundle.check().is_ok());
        }
    }
}

#[test]
fn no_changed_byte_passes() {
    let text = Made::new(20, 20).vouched(7, 3, &mut [Author::new(2, 1), Author::new(3, 1)]).write().expect("readable");
    for at in 0..text.len() {
        for bit in 0..7 {
            let mut bytes = text.clone().into_bytes();
            bytes[at] ^= 1 << bit;
            let changed = String::from_utf8(bytes).expect("ASCII stays ASCII");
            assert!(!holds(&changed), "byte {at} bit {bit}");
        }
        assert!(!holds(&text[..at]), "cut at {at}");
    }
}

/// Even without the checksum, no byte of the proof itself may change.
#[test]
fn no_changed_byte_of_the_proof_passes() {
    let bundle = Made::new(20, 20).vouched(7, 3, &mut [Author::new(2, 1), Author::new(3, 1)]);
    let bytes = bundle.to_bytes();
    let mut changed_forms = 0;
    for at in 0..bytes.len() {
        for bit in 0..8 {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1 << bit;
            changed_forms += usize::from(Bundle::from_bytes(&damaged).is_ok());
            assert!(Bundle::from_bytes(&damaged).and_then(|bundle| bundle.check()).is_err(), "byte {at} bit {bit}");
        }
        assert!(Bundle::from_bytes(&bytes[..at]).is_err(), "cut at {at}");
    }
    assert!(changed_forms > bytes.len() * 4, "most of these are caught by hashes and signatures, not by form");
}
