//! Checks what becomes of each body against `docs/operations/retention.md`. It knows every event, and shares no decision
//! with the product.
//!
//! A member is judged by its own clock, and by the holds, marks and declarations that have reached it. Not verified: bodies
//! that come back after no member had them, as with a restored disk, and keep rules across members once a clock has been set.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use vigil_crdt::control::{Control, Hold, Op};
use vigil_crdt::{Dropped, LogStore};
use vigil_fate::rules::Rules;
use vigil_fate::{Fate, Portion};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp};
use vigil_node::{BodyRanges, RetireWhy};
use vigil_query::TimeRange;

use super::{JUDGED, case_of, covers_event, filter_of};
use crate::checkers::{CheckResult, Violation, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::ProcessId;
use crate::cluster::process::{Process, Work};

/// Every body that was sealed.
#[derive(Debug, Default)]
pub(crate) struct Sealed(BTreeMap<(LogId, Class, u64), Body>);

#[derive(Debug)]
struct Body {
    log: LogId,
    class: Class,
    seq: u64,
    sealed: Timestamp,
    /// The time and the case of each event.
    events: Vec<(Timestamp, String)>,
    /// Whether somebody has asked all members while none had it.
    has_vanished: Cell<bool>,
}

impl Sealed {
    /// Notes the blocks that the writer of a process has just committed.
    pub(crate) fn note(&mut self, process: &Process) {
        let Some(number) = process.store.log_number(&process.log) else { return };
        for job in &process.writer.group {
            let Work::Seal(header, _) = &job.work else { continue };
            for class in JUDGED {
                let body = process.store.body(BlockRef { log: number, seq: header.seq }, class);
                let Some((_, records)) = body.expect("what was just written can be read") else { continue };
                let events = records.iter().flatten().map(|it| (it.time(), case_of(&it).to_owned())).collect();
                let sealed = header.sealed.time();
                let body =
                    Body { log: header.log, class, seq: header.seq, sealed, events, has_vanished: Cell::default() };
                self.0.insert((header.log, class, header.seq), body);
            }
        }
    }

    fn within<'s>(&'s self, log: LogId, class: Class, seqs: &'s [Range<u64>]) -> impl Iterator<Item = &'s Body> {
        let of_range = move |seqs: &Range<u64>| self.0.range((log, class, seqs.start)..(log, class, seqs.end));
        seqs.iter().flat_map(of_range).map(|(_, body)| body)
    }
}

impl Body {
    /// A block ages from its newest event, or from its arrival if that is earlier.
    fn aged_from(&self) -> Timestamp {
        self.events.iter().map(|(time, _)| *time).max().unwrap_or(self.sealed).min(self.sealed)
    }

    fn is_older_than(&self, age: Option<Duration>, now: Timestamp) -> bool {
        age.is_some_and(|age| self.aged_from() < now.minus(age))
    }

    /// Whether it is past the age that a member has declared.
    fn is_past_age_of(&self, member: &NodeId, control: &Control, now: Timestamp) -> bool {
        let age_ms = control.storage_policy(member).and_then(|policy| policy.max_age_ms.get(&self.class));
        self.is_older_than(age_ms.copied().map(Duration::from_millis), now)
    }

    fn is_in(&self, seqs: &[Range<u64>]) -> bool {
        ranges::containing(seqs, self.seq).is_some()
    }

    fn is_marked(&self, control: &Control) -> bool {
        self.is_in(&control.expired(&self.log, self.class))
    }

    fn is_stored_on(&self, process: &Process) -> bool {
        let head = process.store.log_head(&self.log);
        head.is_some_and(|head| self.seq <= head.seq && !self.is_in(&head.absent_seqs(self.class)))
    }

    /// Whether a process has told its store to delete it, and will not take that back.
    fn is_leaving(&self, process: &Process) -> bool {
        let key = (self.log, self.class);
        process.retiring.as_ref().is_some_and(|it| (it.log, it.class) == key && self.is_in(&it.seqs))
            || process.handing_over.get(&key).is_some_and(|seqs| self.is_in(seqs))
    }

    /// Whether a hold covers one of its events, apart from those at the `ignored` offsets.
    fn is_held(&self, holds: &[Hold], ignored: &[u32]) -> bool {
        let mut events = (0..).zip(&self.events).filter(|(offset, _)| !ignored.contains(offset));
        events.any(|(_, (time, case))| holds.iter().any(|hold| covers_event(hold, self.class, *time, case)))
    }

    /// The same for a keep rule.
    fn is_kept(&self, rules: &Rules, now: Timestamp, ignored: &[u32]) -> bool {
        let mut events = (0..).zip(&self.events).filter(|(offset, _)| !ignored.contains(offset));
        events.any(|(_, (time, case))| {
            rules.keep.iter().any(|rule| rule.filter == filter_of(case) && self.sealed.min(*time).plus(rule.age) > now)
        })
    }
}

fn age_of(rules: &Rules, class: Class) -> Option<Duration> {
    rules.classes.get(&class)?.age
}

impl Cluster<'_> {
    fn describe(&self, process: &Process, body: &Body) -> String {
        let age_ms = self.retention_time(process.who.site).millis() - body.aged_from().millis();
        let log = self.log_name(&body.log);
        format!("{}: {} of {log} seq {}, {age_ms} ms old", self.name(process.who), body.class, body.seq)
    }

    /// Returns the offsets of the events that may be gone from a body.
    fn erased_from(&self, body: &Body) -> Vec<u32> {
        self.promises.requested_offsets(&body.log, body.seq, body.class)
    }

    /// Checks the bodies that a retention pass has chosen under the rules in force.
    pub(super) fn check_may_go(&self, who: ProcessId, rules: &Rules, why: RetireWhy, it: &BodyRanges) -> CheckResult {
        let process = self.running(who);
        let control = process.node.control();
        let now = self.retention_time(who.site);
        let is_own = it.log.node == process.log.node;
        for body in self.promises.sealed.within(it.log, it.class, &it.seqs) {
            let what = || format!("{} ({why:?})", self.describe(process, body));
            let is_stored = body.is_stored_on(process);
            // Its author's mark deletes a body on all members, and in cold storage.
            let gets_mark = is_own && why == RetireWhy::Age && !body.is_in(&process.node.expired(&it.log, it.class));
            let erased = self.erased_from(body);
            if is_stored || gets_mark {
                ensure(!body.is_held(&process.holds(), &erased), "no body goes while a hold needs it", what)?;
            }
            if is_stored || (gets_mark && body.is_in(&control.archived(&it.log, it.class))) {
                ensure(!body.is_kept(rules, now, &erased), "no body goes while a keep rule needs it", what)?;
            }
            let is_due = match why {
                RetireWhy::Age => body.is_marked(control) || body.is_older_than(age_of(rules, it.class), now),
                RetireWhy::FreeDisk => rules.free_disk.is_some(),
                _ if rules.classes.get(&it.class).is_some_and(|rule| rule.size.is_some()) => true,
                // An edge node gives up what has expired where it would go.
                _ => is_own && control.full_members().any(|member| self.has_outlived(process, member, body)),
            };
            ensure(is_due || !(is_stored || gets_mark), "no body goes before its time", what)?;
        }
        Ok(())
    }

    /// Returns those of the seqs whose bodies are marked or past the age of a process.
    pub(crate) fn due_among(&self, who: ProcessId, log: LogId, class: Class, seqs: &[Range<u64>]) -> Ranges {
        let control = self.running(who).node.control();
        let age = age_of(&self.upkeep(who.site).rules, class);
        let is_due = |body: &&Body| body.is_marked(control) || body.is_older_than(age, self.retention_time(who.site));
        let due = self.promises.sealed.within(log, class, seqs).filter(is_due);
        ranges::normalise(due.map(|body| body.seq..body.seq + 1).collect())
    }

    /// Whether a member's age has expired a body, or the member has deleted it and fetches nothing again.
    fn has_outlived(&self, process: &Process, member: &NodeId, body: &Body) -> bool {
        let control = process.node.control();
        let has_size_limit = control.storage_policy(member).is_some_and(|it| it.size_limited.has(body.class));
        let has_deleted = body.seq < process.node.gossip().dropped_below(member, &body.log, body.class);
        (has_size_limit && has_deleted) || body.is_past_age_of(member, control, self.retention_time(process.who.site))
    }

    /// Checks the bodies that are to leave a disk for cold storage.
    pub(super) fn check_archived(&self, who: ProcessId, it: &BodyRanges) -> CheckResult {
        let process = self.running(who);
        let archived = process.node.control().archived(&it.log, it.class);
        let mut bodies = self.promises.sealed.within(it.log, it.class, &it.seqs);
        let unlisted = bodies.find(|body| body.is_stored_on(process) && !body.is_in(&archived));
        unlisted.map_or(Ok(()), |body| {
            Err(Violation { invariant: "only an uploaded body leaves the disk", what: self.describe(process, body) })
        })
    }

    /// Checks a record that ends objects, and thereby their bodies on all members.
    pub(super) fn check_objects_may_end(&self, who: ProcessId, op: &Op) -> CheckResult {
        let ended: Vec<(LogId, Class, Range<u64>)> = match op {
            Op::Retire { positions } => positions.iter().map(|(log, class, until)| (*log, *class, 0..*until)).collect(),
            Op::ReplaceObjects { objects } => objects.iter().map(|it| (it.log, it.class, it.from..it.until)).collect(),
            _ => Vec::new(),
        };
        let process = self.running(who);
        let now = self.retention_time(who.site);
        let upkeep = self.upkeep(who.site);
        for (log, class, seqs) in ended {
            let unmarked = ranges::subtract(&[seqs], &process.node.control().expired(&log, class));
            for body in self.promises.sealed.within(log, class, &unmarked) {
                let what = || format!("{} (in cold storage)", self.describe(process, body));
                let erased = self.erased_from(body);
                ensure(!body.is_held(&process.holds(), &erased), "no body goes while a hold needs it", what)?;
                ensure(!body.is_kept(&upkeep.rules, now, &erased), "no body goes while a keep rule needs it", what)?;
                let ages = [upkeep.cold.and_then(|cold| cold.keep), age_of(&upkeep.rules, class)];
                ensure(ages.iter().any(|age| body.is_older_than(*age, now)), "no body goes before its time", what)?;
            }
        }
        Ok(())
    }

    /// Notes which of the bodies that a process has asked about are on none of the members that it knows.
    pub(super) fn note_vanished(&self, who: ProcessId, asked: &BodyRanges) {
        let control = self.running(who).node.control();
        let members = self.sites.iter().filter(|site| control.active(&site.node));
        let Some(members) = members.map(|site| site.process.as_ref()).collect::<Option<Vec<_>>>() else { return };
        for body in self.promises.sealed.within(asked.log, asked.class, &asked.seqs) {
            body.has_vanished.update(|before| before || !members.iter().any(|member| body.is_stored_on(member)));
        }
    }

    /// Checks that a member takes no body for expired whose events another member would return.
    pub(super) fn check_nothing_live_is_expired(&mut self, who: ProcessId) -> CheckResult {
        if !self.sites[who.site].counts() {
            return Ok(());
        }
        let process = self.running(who);
        let now = self.retention_time(who.site);
        let mut others = self.counted();
        others.retain(|(site, other)| other.who != who && !site.restored && process.node.control().active(&site.node));
        let mut saved = 0;
        for class in JUDGED {
            for Portion { log, seqs, fate, deleted } in process.replica(now).fates(class, &TimeRange::ALL).portions {
                for body in self.promises.sealed.within(log, class, &seqs).filter(|body| !body.has_vanished.get()) {
                    let stays_on = |other: &Process| body.is_stored_on(other) && !body.is_leaving(other);
                    let mut holders = others.iter().filter(|(_, other)| stays_on(other));
                    let Some((holder, why)) =
                        holders.find_map(|(site, it)| Some((site, self.why_live(process, it, body)?)))
                    else {
                        continue;
                    };
                    saved += u64::from(deleted.is_some() && why != Life::Young);
                    ensure(fate != Fate::Expired, "no answer is falsely complete", || {
                        format!("{}, is {why:?} on {}; {deleted:?}", self.describe(process, body), holder.name)
                    })?;
                }
            }
        }
        self.stats.saved_elsewhere += saved;
        Ok(())
    }

    /// Says why a holder counts a body as unexpired, as far as the member that lacks it can know.
    fn why_live(&self, lacking: &Process, holder: &Process, body: &Body) -> Option<Life> {
        let control = lacking.node.control();
        let now = self.retention_time(lacking.who.site);
        let erased = self.erased_from(body);
        let mut holds = lacking.holds();
        holds.retain(|hold| holder.node.control().holds().is_active(&hold.id));
        if body.is_held(&holds, &erased) {
            return Some(Life::Held);
        }
        let upkeep = self.upkeep(holder.who.site);
        let declared = control.storage_policy(&holder.log.node).cloned().unwrap_or_default();
        let has_declared_rules = declared.keep_rules == vigil_fate::policy::keep_digest(&upkeep.rules);
        let are_clocks_right = self.sites.iter().all(|site| site.clock_set_ns.is_none());
        if has_declared_rules && are_clocks_right && body.is_kept(&upkeep.rules, now, &erased) {
            return Some(Life::Kept);
        }
        let author = &body.log.node;
        let has_expired_on_author = if *author == lacking.log.node {
            let age_ms = self.upkeep(lacking.who.site).policy.max_age_ms.get(&body.class);
            body.is_older_than(age_ms.copied().map(Duration::from_millis), now)
        } else {
            control.is_full(author) && body.is_past_age_of(author, control, now)
        };
        let has_expired = has_expired_on_author || body.is_past_age_of(&holder.log.node, control, now);
        (!has_expired && !body.is_marked(control)).then_some(Life::Young)
    }

    /// Returns what is still wrong in a connected cluster whose rules no longer change.
    pub(crate) fn unsettled_fate(&self) -> Option<Violation> {
        let members: Vec<&Process> = self.counted().into_iter().map(|(_, process)| process).collect();
        // A site that was removed is a member again if the member who removed it was removed first. It answers nobody.
        let is_counted = |node: &NodeId| members.iter().any(|member| member.log.node == *node);
        if !members.iter().all(|member| member.node.control().active_members().all(is_counted)) {
            return None;
        }
        for class in JUDGED {
            let fates = |it: &&Process| it.replica(self.retention_time(it.who.site)).fates(class, &TimeRange::ALL);
            let fates: Vec<Vec<Portion>> = members.iter().map(|member| fates(member).portions).collect();
            for (process, portions) in members.iter().zip(&fates) {
                let checked = self
                    .check_all_due_are_gone(process, class)
                    .and_then(|()| self.check_holds_what_it_keeps(process, class, &members))
                    .and_then(|()| self.check_awaits_nothing_expired(process, class, portions, &members))
                    .and_then(|()| self.check_incomplete_with_reason(process, class, portions, (&members, &fates)));
                if let Err(violation) = checked {
                    return Some(violation);
                }
            }
        }
        None
    }

    fn check_all_due_are_gone(&self, process: &Process, class: Class) -> CheckResult {
        let now = self.retention_time(process.who.site);
        let rules = &self.upkeep(process.who.site).rules;
        let age = age_of(rules, class);
        for head in process.store.log_heads() {
            // A block waits for an earlier one that expires within a tenth of the age.
            let mut may_wait = false;
            for body in self.promises.sealed.within(head.log, class, std::slice::from_ref(&(0..head.seq + 1))) {
                let has_expired = body.is_older_than(age, now);
                may_wait |= !has_expired && body.is_older_than(age.map(|age| age - age / 10), now);
                let is_due = (has_expired && !may_wait) || body.is_marked(process.node.control());
                let is_protected = body.is_held(&process.holds(), &[]) || body.is_kept(rules, now, &[]);
                let stays = is_due && !is_protected && body.is_stored_on(process);
                ensure(!stays, "every body goes that may", || self.describe(process, body))?;
            }
        }
        Ok(())
    }

    /// Checks that a member without limits has fetched again what its rules would keep, if another member has it.
    fn check_holds_what_it_keeps(&self, process: &Process, class: Class, members: &[&Process]) -> CheckResult {
        let control = process.node.control();
        let now = self.retention_time(process.who.site);
        let age = age_of(&self.upkeep(process.who.site).rules, class);
        let is_wanted = |log: &LogId| class == Class::Logs && process.node.wants_back(log, class);
        for head in process.store.log_heads().iter().filter(|head| is_wanted(&head.log)) {
            let deleted = ranges::subtract(&head.dropped_seqs(class), &control.archived(&head.log, class));
            let counted = ranges::clip(&deleted, 0..control.bound(&head.log).unwrap_or(u64::MAX));
            for body in self.promises.sealed.within(head.log, class, &counted) {
                let has_expired = body.is_older_than(age, now) || body.is_marked(control);
                let is_live = !has_expired && !body.is_past_age_of(&head.log.node, control, now);
                let is_available = members.iter().any(|member| body.is_stored_on(member));
                ensure(!(is_live && is_available), "a longer rule fetches bodies again", || {
                    self.describe(process, body)
                })?;
            }
        }
        Ok(())
    }

    fn check_awaits_nothing_expired(
        &self,
        process: &Process,
        class: Class,
        portions: &[Portion],
        members: &[&Process],
    ) -> CheckResult {
        // An author's own bodies count as lost if the members who deleted them have other keep rules.
        let keep_rules = |member: &Process| self.upkeep(member.who.site).policy.keep_rules;
        let is_explained = keep_rules(process) == 0 || members.iter().all(|it| keep_rules(it) == keep_rules(process));
        let is_fetched = |log: &LogId| {
            process.node.gossip().fetches(&log.node).has(class) && (log.node != process.log.node || is_explained)
        };
        let awaited = portions.iter().filter(|it| it.deleted.is_none() && it.fate != Fate::Cold && is_fetched(&it.log));
        for Portion { log, seqs, fate, .. } in awaited {
            let counted = ranges::clip(seqs, 0..process.node.control().bound(log).unwrap_or(u64::MAX));
            for body in self.promises.sealed.within(*log, class, &counted) {
                let is_hopeless = !members.iter().any(|member| body.is_stored_on(member));
                let is_needless = self.has_expired_everywhere(process, body, members);
                ensure(!(is_hopeless && is_needless), "nobody waits for ever", || {
                    format!("{}, {fate:?}", self.describe(process, body))
                })?;
            }
        }
        Ok(())
    }

    /// Checks that an answer about all times, for which the members are asked, is incomplete only if events are lost.
    fn check_incomplete_with_reason(
        &self,
        process: &Process,
        class: Class,
        portions: &[Portion],
        (members, fates): (&[&Process], &[Vec<Portion>]),
    ) -> CheckResult {
        let mut unanswered: Vec<(&Portion, Ranges)> = Vec::new();
        for portion in portions.iter().filter(|it| matches!(it.fate, Fate::Elsewhere | Fate::Lost)) {
            let log = portion.log;
            let mut seqs = ranges::clip(&portion.seqs, 0..process.node.control().bound(&log).unwrap_or(u64::MAX));
            for (member, theirs) in members.iter().zip(fates).filter(|_| portion.fate == Fate::Elsewhere) {
                let Some(head) = member.store.log_head(&log) else { continue };
                let mut covered = ranges::subtract(std::slice::from_ref(&(0..head.seq + 1)), &head.absent_seqs(class));
                let expired = theirs.iter().filter(|it| it.log == log && it.fate == Fate::Expired);
                covered.extend(expired.flat_map(|it| it.seqs.clone()));
                seqs = ranges::subtract(&seqs, &ranges::normalise(covered));
            }
            if !seqs.is_empty() {
                unanswered.push((portion, seqs));
            }
        }
        let is_lost = |body: &Body| {
            let is_live_on = |member: &&Process| body.is_stored_on(member) && !self.sites[member.who.site].restored;
            (body.has_vanished.get() || !members.iter().any(is_live_on))
                && !self.has_expired_everywhere(process, body, members)
        };
        let has_loss =
            unanswered.iter().any(|(it, seqs)| self.promises.sealed.within(it.log, class, seqs).any(is_lost));
        ensure(unanswered.is_empty() || has_loss, "no answer is falsely incomplete", || {
            let (portion, seqs) = &unanswered[0];
            let bodies = self.promises.sealed.within(portion.log, class, seqs).map(|body| {
                let holders = members.iter().filter(|member| body.is_stored_on(member));
                (self.describe(process, body), Vec::from_iter(holders.map(|member| self.name(member.who))))
            });
            format!("{:?} in {} {seqs:?}: {portion:?}", Vec::from_iter(bodies), self.log_name(&portion.log))
        })
    }

    /// Whether a connected member can be sure that no rule and no hold needs a body.
    fn has_expired_everywhere(&self, process: &Process, body: &Body, members: &[&Process]) -> bool {
        let control = process.node.control();
        let now = self.retention_time(process.who.site);
        let author = &body.log.node;
        let is_due = body.is_marked(control)
            || (control.is_full(author) && body.is_past_age_of(author, control, now))
            || control.full_members().all(|member| body.is_past_age_of(member, control, now));
        let has_guards = control.holds().active().any(|hold| hold.classes.has(body.class))
            || members.iter().any(|member| !self.upkeep(member.who.site).rules.keep.is_empty());
        let has_deleted_by_rule = |member: &&Process| {
            let dropped = member.store.log_head(&body.log).and_then(|mut head| head.dropped.remove(&body.class));
            body.is_in(&dropped.as_ref().map(Dropped::by_rule).unwrap_or_default())
        };
        is_due && (!has_guards || members.iter().any(has_deleted_by_rule))
    }
}

/// Why a body has not expired on a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Life {
    Held,
    Kept,
    Young,
}
