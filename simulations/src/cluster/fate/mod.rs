//! The world `fate`: every member runs Vigil's own retention, handovers and cold storage on settings of its own.
//!
//! People edit the rules and place legal holds, senders date events wrongly, and clocks jump. [`upkeep`] does what the
//! runtime's workers do, and [`judge`] checks the outcome against the manual.

mod judge;
mod upkeep;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::control::{Hold, Op, StoragePolicy};
use vigil_fate::Unchecked;
use vigil_fate::rules::{ClassRule, FreeDisk, KeepRule, Rules};
use vigil_model::{Class, ClassSet, HoldId, Record, RecordBuilder, Records, Timestamp, Value};

use crate::cluster::Cluster;
use crate::cluster::site::Site;
use crate::random::Random;
use crate::world::MS;
pub(crate) use judge::Sealed;

/// The values of the field `case`, which holds and keep rules select.
const CASES: [&str; 2] = ["a", "b"];
/// The classes that have rules.
const JUDGED: [Class; 2] = [Class::Logs, Class::Audit];

/// The settings of a site, and what it keeps beside its store.
pub(crate) struct Upkeep {
    rules: Arc<Rules>,
    /// The virtual time at which the grace period of the rules ends.
    paused_until_ns: u64,
    cold: Option<ColdSettings>,
    /// As of the last pass.
    pub(crate) policy: StoragePolicy,
    /// Outlasts a process, but not a restore.
    pub(crate) saved: Unchecked,
}

#[derive(Clone, Copy, Debug)]
struct ColdSettings {
    after: Duration,
    keep_local: Duration,
    keep: Option<Duration>,
}

fn case_of<'r>(record: &Record<'r>) -> &'r str {
    record.get("case").and_then(|value| value.as_str()).unwrap_or_default()
}

fn filter_of(case: &str) -> String {
    format!("case:={case}")
}

/// Whether a hold protects a record.
pub(crate) fn covers(hold: &Hold, class: Class, record: &Record<'_>) -> bool {
    covers_event(hold, class, record.time(), case_of(record))
}

fn covers_event(hold: &Hold, class: Class, time: Timestamp, case: &str) -> bool {
    let is_in_range = hold.from.is_none_or(|from| from <= time) && hold.to.is_none_or(|to| time < to);
    hold.classes.has(class) && is_in_range && (hold.filter.is_empty() || hold.filter == filter_of(case))
}

fn draw_rules(random: &mut Random) -> Rules {
    let mut rules = Rules::default();
    let age = random.pick(&[None, Some(1_500), Some(3_000), Some(3_000), Some(8_000)]).map(Duration::from_millis);
    let size = random.chance(15).then(|| random.pick(&[3_000, 20_000]));
    if age.is_none() && size.is_none() {
        return rules;
    }
    rules.classes.insert(Class::Logs, ClassRule { age, size });
    if age.is_some() && random.chance(40) {
        rules.classes.insert(Class::Audit, ClassRule { age, size: None });
    }
    if random.chance(25) {
        let case = random.pick(&CASES);
        let age = Duration::from_millis(random.pick(&[9_000, 600_000]));
        rules.keep.push(KeepRule { name: case.to_owned(), filter: filter_of(case), age });
    }
    rules.free_disk = random.chance(10).then_some(FreeDisk::Percent(5));
    rules
}

impl Cluster<'_> {
    /// Gives a new site its settings. Most sites start with those of the first.
    pub(crate) fn prepare_for_fate(&mut self, site: &mut Site) {
        site.retention = None;
        site.bodies_max = None;
        let first = self.sites.first().and_then(|first| first.upkeep.as_ref());
        let rules = match first {
            Some(first) if self.random.chance(55) => first.rules.clone(),
            _ => Arc::new(draw_rules(&mut self.random)),
        };
        let cold = match first {
            Some(first) => first.cold.filter(|_| self.random.chance(70)),
            None => self.random.chance(35).then(|| ColdSettings {
                after: Duration::from_millis(self.random.pick(&[300, 1_000])),
                keep_local: Duration::from_millis(self.random.pick(&[1_000, 2_500])),
                keep: self.random.chance(40).then_some(Duration::from_secs(5)),
            }),
        };
        trace_line!(self, "{} has {rules:?}, {cold:?}, edge {:?}, {:?}", site.name, site.edge, site.interest);
        let policy = site.storage_policy();
        site.upkeep = Some(Upkeep { rules, paused_until_ns: 0, cold, policy, saved: Unchecked::default() });
    }

    /// Changes the rules of one site, or of most.
    pub(crate) fn strike_retain(&mut self) {
        let rules = Arc::new(draw_rules(&mut self.random));
        let share = self.random.pick(&[25, 90]);
        let paused_until_ns = self.now_ns + self.random.pick(&[0, 1_000]) * MS;
        for site in self.random.subset(0..self.sites.len(), share) {
            trace_line!(self, "{} gets {rules:?}", self.sites[site].name);
            let upkeep = self.sites[site].upkeep.as_mut().expect("every site of this world has rules");
            upkeep.rules = rules.clone();
            upkeep.paused_until_ns = paused_until_ns;
        }
    }

    /// Draws a hold on a case or on all events, for some seconds around now or without a bound.
    pub(crate) fn draw_case_hold(&mut self, now: Timestamp) -> Op {
        let random = &mut self.random;
        let from = random.chance(50).then(|| now.plus_millis(-random.within(0..6_000).cast_signed()));
        let to = random.chance(50).then(|| from.unwrap_or(now).plus_millis(random.within(200..3_000).cast_signed()));
        let filter = if random.chance(80) { filter_of(random.pick(&CASES)) } else { String::new() };
        let classes = if random.chance(50) { ClassSet::ALL } else { ClassSet::one(Class::Logs) };
        let id = HoldId(random.bytes());
        trace_line!(self, "hold {id:?}: `{filter}` from {from:?} to {to:?}, {classes:?}");
        Op::Hold { id, name: "case".to_owned(), from, to, classes, filter, reason: String::new() }
    }

    /// Returns records of which some belong to a case, and some are dated wrongly.
    pub(crate) fn dated_records(&mut self, numbers: Range<u64>, now: Timestamp) -> Records {
        let mut records = Records::new();
        let mut fields = RecordBuilder::new();
        let error_ms =
            if self.random.chance(15) { self.random.pick(&[-20_000, -1_000, 2_000, 300_000_000]) } else { 0 };
        for number in numbers {
            fields.clear();
            fields.push("n", Value::Int(number.cast_signed()));
            if self.random.chance(5) {
                fields.push("case", Value::Str(self.random.pick(&CASES)));
            }
            records.push(&mut fields, now.plus_millis(error_ms), false).expect("a small record");
        }
        records
    }
}
