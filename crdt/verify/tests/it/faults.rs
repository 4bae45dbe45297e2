//! Tests each way to forge a bundle, and the resulting error.

use vigil_crdt::control::Op;
use vigil_crdt::testing::Author;
use vigil_model::{ClusterId, Hash, NodeId, Timestamp};
use vigil_verify::{Bundle, CheckpointFile, ExportedLog, Fault};

use crate::made::{Made, proved_record, resigned};

fn fault(bundle: &Bundle) -> String {
    bundle.check().expect_err("forged").to_string()
}

fn sound() -> (Made, Bundle) {
    let mut made = Made::new(9, 5);
    let bundle = made.vouched(4, 2, &mut [Author::new(2, 1), Author::new(3, 1)]);
    (made, bundle)
}

#[test]
fn an_event_of_another_place_or_text_is_refused() {
    let (made, bundle) = sound();
    let mut other = bundle.clone();
    other.event.record = made.alone(4, 3).event.record;
    assert_eq!(fault(&other), "event: body logs: the proof of offset 2 does not hold");
    let mut moved = bundle.clone();
    moved.event.proof.offset = 3;
    assert_eq!(fault(&moved), "event: body logs: the proof of offset 3 does not hold");
    let mut noise = bundle.clone();
    noise.event.record = vec![9; 30];
    assert!(fault(&noise).starts_with("event: record version 9 is not known here"));
    let mut class = bundle;
    class.event.class = vigil_model::Class::Audit;
    assert_eq!(fault(&class), "event: the block has no body of class audit");
}

#[test]
fn a_block_that_its_author_signed_apart_is_not_in_the_log() {
    let (made, mut bundle) = sound();
    bundle.event.header = resigned(&made.author, &bundle.event.header, |header| header.frontier = Hash([9; 32]));
    assert_eq!(bundle.check().expect_err("another branch"), Fault::Tree);
    bundle.vouched = None;
    assert!(bundle.check().is_ok(), "nobody but the author says which branch counts");
}

#[test]
fn a_block_beyond_the_checkpoint_is_not_covered() {
    let (mut made, bundle) = sound();
    let late = made.author.seal(vigil_model::Class::Logs, &vigil_crdt::testing::records(0..3));
    let event = crate::made::proved(&late, vigil_model::Class::Logs, 0);
    assert_eq!(Bundle { event, ..bundle }.check().expect_err("later"), Fault::Tree);
}

#[test]
fn statements_must_say_what_they_should() {
    let (mut made, bundle) = sound();
    let node = made.author.log().node;
    let positions = vec![made.standpoint()];
    let with_checkpoint = |proved| {
        let mut forged = bundle.clone();
        forged.vouched.as_mut().expect("vouched").checkpoint = proved;
        fault(&forged)
    };
    let of_other = proved_record(&mut Author::new(2, 1), Op::Checkpoint { positions: positions.clone() });
    assert_eq!(with_checkpoint(of_other), "checkpoint: it is not signed by the author of the log");
    let kind = proved_record(&mut made.author, Op::Addresses { addresses: vec!["a:1".to_owned()] });
    assert_eq!(with_checkpoint(kind), "checkpoint: it is a control record of another kind");
    let elsewhere = vec![(Author::new(7, 1).log(), 3, Hash([1; 32]))];
    let elsewhere = proved_record(&mut made.author, Op::Checkpoint { positions: elsewhere });
    assert_eq!(with_checkpoint(elsewhere), "checkpoint: it does not name the log");
    let root = vec![(made.author.log(), 9, Hash([1; 32]))];
    let root = proved_record(&mut made.author, Op::Checkpoint { positions: root });
    assert_eq!(with_checkpoint(root), Fault::Tree.to_string());
    let with_witness = |proved| {
        let mut forged = bundle.clone();
        forged.vouched.as_mut().expect("vouched").witnesses = vec![proved];
        fault(&forged)
    };
    let own = proved_record(&mut made.author, Op::Witness { node, positions: positions.clone() });
    assert_eq!(with_witness(own), "witness 1: a node cannot be its own witness");
    let of_third =
        proved_record(&mut Author::new(2, 1), Op::Witness { node: NodeId([7; 32]), positions: positions.clone() });
    assert_eq!(with_witness(of_third), "witness 1: it is not a witness of the author's checkpoint");
    let other = vec![(made.author.log(), 9, Hash([1; 32]))];
    let other = proved_record(&mut Author::new(2, 1), Op::Witness { node, positions: other });
    assert_eq!(with_witness(other), "witness 1: it does not repeat what the checkpoint says");
    let mut foreign = Author::new(2, 1);
    let mut apart = proved_record(&mut foreign, Op::Witness { node, positions });
    apart.header = resigned(&foreign, &apart.header, |header| header.cluster = ClusterId([9; 32]));
    assert_eq!(with_witness(apart), "witness 1: it belongs to another cluster than the checkpoint");
}

#[test]
fn one_witness_is_not_counted_twice() {
    let (_, mut bundle) = sound();
    let witnesses = &mut bundle.vouched.as_mut().expect("vouched").witnesses;
    witnesses.push(witnesses[1].clone());
    assert_eq!(fault(&bundle), "no bundle: the witnesses are not sorted; ask for it again with `vigil audit prove`");
}

/// Replaces a word in the readable part and recomputes the checksum.
fn forge(text: &str, from: &str, to: &str) -> String {
    let (before, _) = text.rsplit_once("\",\n\"sum\":\"").expect("a bundle");
    let before = before.replacen(from, to, 1);
    let sum = Hash::of("vigil bundle sum v1", before.as_bytes()).to_hex();
    format!("{before}\",\n\"sum\":\"{}\"}}\n", &sum[..16])
}

#[test]
fn a_summary_that_contradicts_the_proof_is_refused() {
    let (_, bundle) = sound();
    let text = bundle.write().expect("readable");
    let lie = forge(&text, "beta", "zeta");
    assert_ne!(lie, text, "the word stands in it");
    assert!(matches!(Bundle::parse(&lie).expect_err("a lie"), Fault::Readable | Fault::Form(_)));
}

#[test]
fn the_exported_checkpoint_decides() {
    let (made, bundle) = sound();
    let verdict = bundle.check().expect("sound");
    let (log, blocks, root) = made.standpoint();
    let exported = |blocks, root| CheckpointFile {
        logs: vec![ExportedLog { log, blocks, root, witnesses: 0 }],
        ..CheckpointFile::default()
    };
    assert_eq!(verdict.under(&exported(blocks, root)), Ok(()));
    assert!(matches!(verdict.under(&exported(blocks, Hash([1; 32]))), Err(Fault::Rewritten { blocks: 9, .. })));
    assert!(matches!(verdict.under(&exported(blocks + 1, root)), Err(Fault::Outside(_))));
    assert!(matches!(verdict.under(&CheckpointFile::default()), Err(Fault::Outside(_))));
    assert_eq!(verdict.of_author(&log.node), Ok(()));
    assert!(matches!(verdict.of_author(&NodeId([1; 32])), Err(Fault::Author { .. })));
    assert_eq!(verdict.time, Timestamp::from_millis(22_000));
}

#[test]
fn the_released_names_of_the_library_still_work() {
    use vigil_verify::{Difference, Kept, KeptError, KeptLog, What};

    let file = Kept { logs: Vec::<KeptLog>::new(), ..Kept::default() };
    assert_eq!(Kept::parse(&file.write()).expect("own text"), file);
    assert!(matches!(Kept::parse(""), Err(KeptError::Form(_))));
    let log = vigil_crdt::testing::Author::new(1, 1).log();
    assert!(Difference { log, kept: 3, what: What::Rewritten }.to_string().contains("was rewritten"));
}
