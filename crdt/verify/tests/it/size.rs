//! Tests of a bundle's size and of its human-readable part.

use expect_test::expect;
use vigil_crdt::merkle::leaf;
use vigil_crdt::testing::Author;
use vigil_model::{Class, RecordBuilder, Records, SignedHeader, Value};
use vigil_verify::Bundle;

use crate::made::{AT, Made};

/// The size that the format promises for an ordinary event and two witnesses.
const BYTES_MAX: usize = 4 * 1024;

/// An event of about 300 bytes among 64, in a log of 100,000 blocks, with no more repetition than real data has.
#[test]
fn an_ordinary_bundle_is_short() {
    let mut made = Made::new(0, 0);
    made.push(&ordinary(64));
    let mut second = Author::new(2, 1);
    let mut third = Author::new(3, 1);
    let mut bundle = made.vouched(0, 17, &mut [Author::new(2, 1), Author::new(3, 1)]);
    bundle.event.header = lived(&made.author, &bundle.event.header, 1);
    let vouchers = bundle.vouched.as_mut().expect("vouched");
    vouchers.path = (0..17).map(|n| leaf(&[n])).collect();
    vouchers.checkpoint.header = lived(&made.author, &vouchers.checkpoint.header, 2);
    vouchers.witnesses.sort_by_key(|witness| witness.header.header.log.node != second.log().node);
    for (n, author) in [&mut second, &mut third].into_iter().enumerate() {
        vouchers.witnesses[n].header = lived(author, &vouchers.witnesses[n].header, 3 + n as u8);
    }
    let text = bundle.write().expect("readable");
    println!("record {} bytes, proof {}, file {}", bundle.event.record.len(), bundle.to_bytes().len(), text.len());
    assert!(text.len() <= BYTES_MAX, "{} bytes", text.len());
    assert_eq!(Bundle::parse(&text).expect("own text"), bundle);
}

/// Returns a header as it would look in a long log.
fn lived(author: &Author, header: &SignedHeader, salt: u8) -> SignedHeader {
    let mut header = header.header.clone();
    header.seq += 90_000;
    header.previous = leaf(&[salt, 1]);
    header.tree_head = leaf(&[salt, 2]);
    header.frontier = leaf(&[salt, 3]);
    header.sign(author.key())
}

fn ordinary(count: i64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        builder.push("host.name", Value::Str("web-3.example.org"));
        builder.push("level", Value::Str("warning"));
        builder.push("message", Value::Str("Failed password for invalid user admin from 203.0.113.77 port 50312 ssh2"));
        builder.push("process.name", Value::Str("sshd"));
        builder.push("process.pid", Value::Int(20_417 + n));
        builder.push("source.ip", Value::Str("203.0.113.77"));
        builder.push("user.name", Value::Str("admin"));
        builder.push("event.outcome", Value::Str("failure"));
        builder.push("event.category", Value::Str("authentication"));
        records.push(&mut builder, AT.plus_millis(n), false).expect("small");
    }
    records
}

#[test]
fn the_event_and_the_result_are_human_readable() {
    let mut made = Made::new(9, 5);
    let bundle = made.vouched(4, 2, &mut [Author::new(2, 1)]);
    let text = bundle.write().expect("readable");
    let readable: String =
        text.lines().take_while(|line| !line.starts_with("\"proof\"")).collect::<Vec<_>>().join("\n");
    expect![[r#"
        {"vigil_bundle":1,
        "event":{"id":"rkeohxlubhyzl7ks3mwtzos5olfgocn7dwkbeg7toseadnapn5oa.aeaqcaibaeaqcaibaeaqcaibae.4.logs.2","time":"1970-01-01T00:00:22Z","fields":{"host":"beta","message":"request 22 took 154 ms","n":22}},
        "checkpoint":"2026-01-31T12:00:00.123Z","witnesses":["qe4xodvipulv6vvdkrtmgtd6ztfy3curwtxdpis56yhvxd6jwoka"],"#]].assert_eq(&readable);
    expect![[r#"
        sound: rkeohxlubhyzl7ks3mwtzos5olfgocn7dwkbeg7toseadnapn5oa.aeaqcaibaeaqcaibaeaqcaibae.4.logs.2
          author     rkeohxlubhyzl7ks3mwtzos5olfgocn7dwkbeg7toseadnapn5oa signed it (cluster yha4dqobyha4dqobyha4dqobyha4dqobyha4dqobyha4dqobyhaq)
          place      record 2 of class logs in block 4 of its log
          time       1970-01-01T00:00:22Z as claimed; sealed 1970-01-01T00:00:00Z by the author's clock
          checkpoint it is one of the first 9 blocks, root 60f85bb3beb5ebcb5186115cde4a0245fd1f84893616de1affe28e00b9acd4b9
                     said by the author at 2026-01-31T12:00:00.123Z
          witness    qe4xodvipulv6vvdkrtmgtd6ztfy3curwtxdpis56yhvxd6jwoka found the same in its own copy at 2026-01-31T12:00:00.123Z
          not proved that what it says is true, that no clock was wrong, or whom a key belongs to"#]].assert_eq(&bundle.check().expect("sound").to_string());
    expect![[r#"
        sound: rkeohxlubhyzl7ks3mwtzos5olfgocn7dwkbeg7toseadnapn5oa.aeaqcaibaeaqcaibaeaqcaibae.0.logs.0
          author     rkeohxlubhyzl7ks3mwtzos5olfgocn7dwkbeg7toseadnapn5oa signed it (cluster yha4dqobyha4dqobyha4dqobyha4dqobyha4dqobyha4dqobyhaq)
          place      record 0 of class logs in block 0 of its log
          time       1970-01-01T00:00:00Z as claimed; sealed 1970-01-01T00:00:00Z by the author's clock
          checkpoint none covers it yet: only the author's key speaks for it
          not proved that what it says is true, that no clock was wrong, or whom a key belongs to"#]].assert_eq(&made.alone(0, 0).check().expect("sound").to_string());
    assert_eq!(bundle.event.class, Class::Logs);
}
