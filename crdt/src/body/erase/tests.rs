//! Tests that erasure removes every trace of the erased records and preserves everything else.

use proptest::prelude::*;
use vigil_model::{Class, Hash, RecordBuilder, SaltSeed, Timestamp, Value};

use super::*;
use crate::body::{digest, prove, salts, verify_event};
use crate::stored::{Layout, RawCodec, decode, encode};
use crate::testing::secret;

const SEED: SaltSeed = SaltSeed([7; 32]);

/// Returns records of which every fifth is long, so that frames also reach their byte limit.
fn secrets(count: u32, long: usize) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        builder.push("secret", Value::Bytes(&secret(n.into())[..16]));
        if n.is_multiple_of(5) {
            builder.push("padding", Value::Str(&"x".repeat(long)));
        }
        records.push(&mut builder, Timestamp(i64::from(n % 7)), false).expect("small");
    }
    records
}

fn sealed(count: u32) -> (BodyDigest, Records) {
    let records = secrets(count, 200_000 / count as usize);
    (digest(Class::Logs, &records, &SEED), records)
}

fn holds(bytes: &[u8], needle: &[u8]) -> bool {
    bytes.windows(needle.len()).any(|window| window == needle)
}

proptest! {
    #[test]
    fn erasure_removes_the_named_records_and_keeps_the_others(
        count in 1u32..200, picks in prop::collection::vec((0u32..220, 0usize..3), 1..40), frames: bool,
    ) {
        let (claimed, whole) = sealed(count);
        let mut records = whole.clone();
        let mut kept = Salts::Seed(SEED);
        for step in 0..3 {
            let offsets: Vec<u32> = picks.iter().filter(|(_, at)| *at == step).map(|(offset, _)| *offset).collect();
            (records, kept) = erase(&records, &kept, &offsets);
        }
        let all: Vec<u32> = picks.iter().map(|(offset, _)| *offset).collect();
        prop_assert_eq!((&records, &kept), (&erase(&whole, &Salts::Seed(SEED), &all).0, &erase(&whole, &Salts::Seed(SEED), &all).1));
        prop_assert_eq!(erase(&records, &kept, &all), (records.clone(), kept.clone()), "twice is once");
        prop_assert_eq!(verify(&claimed, &records, &kept), Ok(()));

        let layout = if frames { Layout::Frames } else { Layout::Any };
        let packed = encode(Class::Logs, &records, &kept, layout, &RawCodec).0;
        prop_assert_eq!(decode(Class::Logs, &packed, &RawCodec), Ok((kept.clone(), records.clone())));
        let gone: Vec<u32> = (0..count).filter(|offset| all.contains(offset)).collect();
        prop_assert_eq!(kept.holes(), gone.clone());
        prop_assert_eq!(holds(&packed, &SEED.0), gone.is_empty(), "the seed goes with the first");
        for n in 0..count {
            let here = !gone.contains(&n);
            prop_assert_eq!(holds(&packed, &secret(n.into())[..16]), here);
            prop_assert_eq!(holds(&packed, &crate::body::salt(&SEED, n)), here && !gone.is_empty());
            let proof = prove(&records, &kept, n);
            prop_assert_eq!(proof.is_some(), here);
            if let Some(proof) = proof {
                prop_assert_eq!(verify_event(&claimed, whole.raw(n as usize).expect("it was"), &proof), Ok(()));
            }
        }
    }

    #[test]
    fn a_body_is_admitted_with_known_holes_only(
        count in 1u32..80, holes in prop::collection::btree_set(0u32..80, 0..20), known in prop::collection::btree_set(0u32..90, 0..40),
    ) {
        let (claimed, whole) = sealed(count);
        let holes: Vec<u32> = holes.into_iter().collect();
        let known: Vec<u32> = known.into_iter().collect();
        let (records, kept) = erase(&whole, &Salts::Seed(SEED), &holes);
        let unknown: Vec<u32> = holes.iter().copied().filter(|at| *at < count && !known.contains(at)).collect();
        let admitted = admit(&claimed, kept, records, &known);
        match unknown.is_empty() {
            true => prop_assert_eq!(admitted, Ok(erase(&whole, &Salts::Seed(SEED), &known))),
            false => prop_assert_eq!(admitted, Err(NotAdmitted::UnknownHoles(unknown))),
        }
    }
}

#[test]
fn records_that_were_never_in_the_body_are_refused() {
    let (claimed, whole) = sealed(20);
    let (records, kept) = erase(&whole, &Salts::Seed(SEED), &[3, 5]);
    let wrong = |records: Records, kept: Salts| match admit(&claimed, kept, records, &[3, 5]) {
        Err(NotAdmitted::Wrong(error)) => error.to_string(),
        other => panic!("{other:?} is not wrong"),
    };
    let Salts::Each(mut slots) = kept.clone() else { panic!("something was erased") };
    slots[3] = Slot::Erased(Hash([1; 32]));
    assert_eq!(wrong(records.clone(), Salts::Each(slots.clone())), "body logs: the records do not match the root");
    slots.pop();
    assert_eq!(wrong(records.clone(), Salts::Each(slots)), "body logs: the salts are not those of the records");
    assert_eq!(wrong(records.clone(), Salts::Seed(SEED)), "body logs: the salts are not those of the records");
    let mut holes = records.holes().to_vec();
    holes[0].length += 1;
    let longer = Records::with_holes(records.bytes().to_vec(), records.ends().to_vec(), holes).expect("still fits");
    assert_eq!(wrong(longer, kept), "body logs: length or times are not those of the records");
}

#[test]
fn everything_may_be_erased() {
    let (claimed, whole) = sealed(65);
    let (records, kept) = erase(&whole, &Salts::Seed(SEED), &(0..65).collect::<Vec<_>>());
    assert_eq!((records.live(), records.len(), records.bytes().len(), records.time_span()), (0, 65, 0, None));
    assert_eq!(verify(&claimed, &records, &kept), Ok(()));
    let packed = encode(Class::Logs, &records, &kept, Layout::Any, &RawCodec).0;
    assert_eq!(decode(Class::Logs, &packed, &RawCodec), Ok((kept, records)));
    assert!(salts(&SEED, 65).iter().all(|salt| !holds(&packed, salt)));
}
