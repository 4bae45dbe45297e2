//! Members that take turns to mail the subscribers, on a virtual clock.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use vigil_model::NodeId;
use vigil_status_page::mail::{Members, Outbox, Record, Retries, Step, Turn};
use vigil_status_page::{Catalog, Draft, Subscription};

use super::{DAY, MINUTE, at, incident, post, update};

const TICK: i64 = 500;
const BATCH: usize = 2;

/// Two updates for the subscribers `a` to `e`.
fn catalog() -> Catalog {
    let mut catalog = Catalog::default();
    let opened = post(incident("API"), &[], -2);
    catalog.set_posts(vec![post(update(&opened), &[&opened], -1), opened]);
    for name in ["a", "b", "c", "d", "e"] {
        catalog.subscribers.confirmed.insert(name.into(), subscription(name, -DAY));
    }
    catalog
}

fn subscription(name: &str, since: i64) -> Subscription {
    Subscription {
        page: "main".into(),
        address: Some(format!("{name}@example.com")),
        token: name.into(),
        at: at(since),
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fate {
    Works,
    LacksSettings,
    CannotConnect,
    DiesAt(i64),
}

#[derive(Clone, Debug)]
struct Member {
    fate: Fate,
    /// When it learns of the posts.
    starts: i64,
    /// How long records take to reach it.
    delay: i64,
}

/// Returns the ids of the mails in the order in which they were sent.
fn simulate(cluster: &[Member]) -> Vec<String> {
    let catalog = catalog();
    let node = |index: usize| NodeId([index as u8; 32]);
    let is_alive = |member: &Member, now| !matches!(member.fate, Fate::DiesAt(death) if now >= death);
    let mut states: Vec<(Outbox, Turn)> = cluster.iter().map(|_| Default::default()).collect();
    let mut log: Vec<(usize, i64, Record)> = Vec::new();
    let mut sent = Vec::new();
    for now in (0..5 * MINUTE).step_by(TICK as usize) {
        for (index, (member, (outbox, turn))) in cluster.iter().zip(&mut states).enumerate() {
            for (author, written, record) in &log {
                if written + TICK + if *author == index { 0 } else { member.delay } == now {
                    outbox.apply(record, node(*author), at(*written), node(index), at(now));
                }
            }
            let batch = Retries::default().next_batch(&outbox.owed(&catalog, "main", at(now)), BATCH, at(now));
            if now < member.starts || !is_alive(member, now) || member.fate == Fate::LacksSettings || batch.is_empty() {
                continue;
            }
            let roster = cluster.iter().enumerate().map(|(index, it)| (node(index), is_alive(it, now))).collect();
            let members = Members { me: node(index), roster, spacing: 5_000, in_step: true };
            let mut record = Record { page: "main".into(), ..Record::default() };
            match turn.step(outbox, "main", &members, at(now)) {
                Step::Wait => continue,
                Step::Send if member.fate == Fate::CannotConnect => {
                    turn.fail(at(now));
                    continue;
                }
                Step::Send => record.sent = batch.iter().map(|mail| mail.id()).collect(),
                Step::Claim => {}
            }
            sent.extend(record.sent.clone());
            log.push((index, now, record));
        }
    }
    sent
}

fn member() -> impl Strategy<Value = Member> {
    let dies = (0..40_i64).prop_map(|ticks| Fate::DiesAt(ticks * TICK));
    let fate = prop_oneof![Just(Fate::Works), Just(Fate::LacksSettings), Just(Fate::CannotConnect), dies];
    (fate, 0..24_i64, 0..4_i64).prop_map(|(fate, starts, delay)| Member {
        fate,
        starts: starts * TICK,
        delay: delay * TICK,
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn one_working_member_is_enough_for_each_mail_to_go_once(
        mut cluster in prop::collection::vec(member(), 1..5),
        working in any::<prop::sample::Index>(),
    ) {
        let working = working.index(cluster.len());
        cluster[working].fate = Fate::Works;
        let sent = simulate(&cluster);
        prop_assert_eq!(sent.iter().collect::<BTreeSet<_>>().len(), 10);
        prop_assert_eq!(sent.len(), 10);
        let to_a: Vec<&String> = sent.iter().filter(|id| id.ends_with(".a")).collect();
        prop_assert!(to_a.is_sorted(), "updates arrive in order");
    }
}

#[test]
fn only_recent_updates_go_to_those_who_had_confirmed() {
    let mut catalog = Catalog::default();
    let quiet = post(Draft { is_quiet: true, ..incident("API") }, &[], -1);
    catalog.set_posts(vec![post(incident("API"), &[], 0), quiet, post(incident("API"), &[], -DAY)]);
    let subscribers = &mut catalog.subscribers;
    subscribers.confirmed.insert("early".into(), subscription("early", -2 * DAY));
    subscribers.confirmed.insert("again".into(), subscription("EARLY", -DAY));
    subscribers.confirmed.insert("late".into(), subscription("late", 1));
    subscribers.requests.insert("asked".into(), subscription("asked", -MINUTE));
    subscribers.requests.insert("silent".into(), Subscription { address: None, ..subscription("silent", 0) });
    let owed: Vec<String> = Outbox::default().owed(&catalog, "main", at(2)).iter().map(|mail| mail.id()).collect();
    assert_eq!(owed, ["confirm.asked".to_owned(), format!("{:016x}.early", at(0).millis())]);
}

#[test]
fn confirmations_that_keep_failing_neither_hold_up_updates_nor_repeat_at_once() {
    let mut catalog = catalog();
    for number in 0..20 {
        catalog.subscribers.requests.insert(number.to_string(), subscription("stranger", 0));
    }
    let owed = Outbox::default().owed(&catalog, "main", at(0));
    let mut retries = Retries::default();
    let batch = retries.next_batch(&owed, 6, at(0));
    assert_eq!(batch.iter().filter(|mail| mail.post.is_some()).count(), 4);

    let mut attempts = Vec::new();
    for minute in 0..20 {
        for mail in retries.next_batch(&owed[..1], 6, at(minute * MINUTE)) {
            retries.defer(mail.id(), at(minute * MINUTE));
            attempts.push(minute);
        }
    }
    assert_eq!(attempts, [0, 1, 3, 7, 15]);
}
