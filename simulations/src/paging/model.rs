//! What the manual promises about incidents, worked out from the events and the steps alone.
//!
//! The manual leaves some room, for example in the seconds after an event or in what an edited rule makes of earlier
//! events. So the model has two answers: what it [demands](Model::demand), and what it [allows](Model::allows).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::IncidentId;

use super::history::{
    DAY, Decision, HOSTS, HOUR, Kind, Logic, MINUTE, Muted, PEOPLE, RECEIVERS, Routing, Rule, Seconds, Target,
};

/// Long before any history.
const NEVER: Seconds = -1_000 * DAY;
/// The time in which a cluster gets over a partition or an outage.
const SETTLES_WITHIN: Seconds = 10 * MINUTE;

/// What a host has logged in one beat.
#[derive(Clone, Copy, Debug)]
pub(super) struct Batch {
    pub(super) host: &'static str,
    pub(super) at: Seconds,
    pub(super) errors: u64,
    pub(super) has_heartbeat: bool,
    pub(super) arrived: Seconds,
}

/// The host that an incident is about, or `None` if its rule does not keep hosts apart.
pub(super) type Group = Option<&'static str>;

/// A rule that is in force.
#[derive(Clone, Copy)]
pub(super) struct Active {
    pub(super) rule: Rule,
    /// Since when it has been in force without a break.
    pub(super) since: Seconds,
    /// Since when it has had this logic.
    pub(super) logic_since: Seconds,
    /// Since when it has counted the same events in the same way. A threshold or a timing may have changed.
    counts_since: Seconds,
}

/// The reason why there must be an incident.
#[derive(Clone, Debug)]
pub(super) struct Demand {
    /// When the latest evidence for it began.
    pub(super) evidence: Seconds,
    /// It must not end by itself before this.
    pub(super) until: Seconds,
    /// Hosts that it is certainly about.
    pub(super) hosts: BTreeSet<&'static str>,
}

pub(super) struct Model {
    pub(super) beat: Seconds,
    /// By time and host.
    batches: BTreeMap<(Seconds, &'static str), Batch>,
    pub(super) rules: BTreeMap<Kind, Active>,
    /// All activations, and with `None` the deactivations.
    pub(super) choices: Vec<(Seconds, Kind, Option<Rule>)>,
    pub(super) routing: Routing,
    pub(super) configured: Seconds,
    /// The last time at which each receiver did not want resolutions.
    without_resolutions: BTreeMap<&'static str, Seconds>,
    /// The last time at which each receiver did not exist.
    removed: BTreeMap<&'static str, Seconds>,
    pub(super) silences: Vec<(Muted, Range<Seconds>)>,
    pub(super) decisions: Vec<(IncidentId, Decision, Seconds)>,
    pub(super) restarted: Seconds,
    pub(super) logs_expired_until: Seconds,
    /// When the last partition or outage ended; the far future during one.
    pub(super) whole_since: Seconds,
    /// When the last one began that found the cluster settled.
    disturbed_since: Seconds,
    earlier_disturbances: Vec<Range<Seconds>>,
}

impl Model {
    pub(super) fn new(beat: Seconds) -> Model {
        let (batches, rules, choices, without_resolutions, removed, silences, decisions) = Default::default();
        let routing = Routing::FIRST;
        Model {
            beat,
            batches,
            rules,
            choices,
            routing,
            configured: NEVER,
            without_resolutions,
            removed,
            silences,
            decisions,
            restarted: NEVER,
            logs_expired_until: NEVER,
            whole_since: NEVER,
            disturbed_since: NEVER,
            earlier_disturbances: Vec::new(),
        }
    }

    pub(super) fn receive(&mut self, batch: Batch) {
        self.batches.insert((batch.at, batch.host), batch);
    }

    pub(super) fn choose(&mut self, kind: Kind, rule: Option<Rule>, now: Seconds) {
        self.choices.push((now, kind, rule));
        let before = self.rules.remove(&kind);
        let Some(rule) = rule else { return };
        let since = before.map_or(now, |before| before.since);
        // The severity of a metric rule is one of its labels.
        let is_alike = |before: &Active| {
            before.rule.logic == rule.logic && (kind != Kind::Metric || before.rule.level == rule.level)
        };
        let logic_since = before.filter(is_alike).map_or(now, |before| before.logic_since);
        let counting = |Logic { excluded, by_host, window, is_sliding, .. }| (excluded, by_host, window, is_sliding);
        let keeps_counts = |before: &Active| {
            matches!(kind, Kind::Count | Kind::Condition) && counting(before.rule.logic) == counting(rule.logic)
        };
        let counts_since = before.filter(keeps_counts).map_or(logic_since, |before| before.counts_since);
        self.rules.insert(kind, Active { rule, since, logic_since, counts_since });
    }

    pub(super) fn configure(&mut self, routing: Routing, now: Seconds) {
        self.without_resolutions.extend(self.routing.without_resolutions.map(|receiver| (receiver, now)));
        let removed = RECEIVERS.into_iter().filter(|receiver| !self.routing.has_receiver(receiver));
        self.removed.extend(removed.map(|receiver| (receiver, now)));
        self.routing = routing;
        self.configured = now;
    }

    pub(super) fn note_cluster(&mut self, is_whole: bool, now: Seconds) {
        if !is_whole && self.is_settled(now) {
            self.earlier_disturbances.push(self.disturbed_since..self.whole_since);
            self.disturbed_since = now;
        }
        self.whole_since = if is_whole { self.whole_since.min(now) } else { -NEVER };
    }

    pub(super) fn is_settled(&self, now: Seconds) -> bool {
        now >= self.whole_since + SETTLES_WITHIN
    }

    /// Whether the cluster was split or lacked a member at some time since then.
    pub(super) fn was_disturbed_since(&self, since: Seconds) -> bool {
        !self.is_settled(since)
    }

    pub(super) fn groups(rule: &Rule) -> Vec<Group> {
        if rule.is_per_host() { HOSTS.map(Some).into() } else { vec![None] }
    }

    /// Returns the batches of a period that a rule looks at for a group, oldest first.
    fn batches(
        &self,
        rule: &Rule,
        group: Group,
        period: Range<Seconds>,
    ) -> impl DoubleEndedIterator<Item = &Batch> + Clone {
        let excluded = rule.logic.excluded;
        let batches =
            self.batches.range((period.start, "")..(period.end.max(period.start), "")).map(|(_, batch)| batch);
        batches.filter(move |batch| Some(batch.host) != excluded && group.is_none_or(|host| host == batch.host))
    }

    pub(super) fn errors_at(&self, host: &'static str, at: Seconds) -> u64 {
        self.batches.get(&(at, host)).map_or(0, |batch| batch.errors)
    }

    /// Returns the hosts that have logged errors since a time.
    pub(super) fn failing_hosts(&self, since: Seconds) -> BTreeSet<&'static str> {
        let has_failed =
            |host: &&str| self.batches.range((since, "")..).any(|(_, it)| it.host == *host && it.errors > 0);
        HOSTS.into_iter().filter(has_failed).collect()
    }

    /// Returns the latest reason for an incident that every member must have noticed by now.
    pub(super) fn demand(&self, active: &Active, group: Group, now: Seconds) -> Option<Demand> {
        let Active { rule, logic_since, counts_since, .. } = active;
        if rule.kind == Kind::Absence {
            return self.demand_for_silent_host(active, group, now);
        }
        let logic = rule.logic;
        let (window, threshold) =
            if rule.kind == Kind::Sigma { (self.beat, 1) } else { (logic.window, logic.threshold) };
        // Events count for the rule that is in force when they arrive, and only if they are not too late.
        let known_by = now - shared_within(window);
        if known_by < *logic_since {
            return None;
        }
        // A metric rule sees only the present, and begins `for` anew under another name or in a new process.
        let last_choice = self.last_choice(rule.kind);
        let is_visible = |batch: &Batch| {
            rule.kind != Kind::Metric || (batch.arrived == batch.at && batch.at >= last_choice.max(self.restarted))
        };
        let counts = |batch: &&Batch| {
            let is_punctual = batch.arrived - batch.at + shared_within(window) + window < Routing::PAGE_WITHIN
                || batch.arrived == batch.at;
            // An edit raises incidents about the events of the last window, unless they are too old for a page.
            let is_recent_for_rule =
                batch.at + window > *logic_since && shared_within(window) + 2 * window < Routing::PAGE_WITHIN;
            batch.errors > 0
                && is_punctual
                && is_visible(batch)
                && (*counts_since..=known_by).contains(&batch.arrived)
                && (batch.arrived >= *logic_since || (is_recent_for_rule && !self.was_disturbed_since(batch.at)))
                && (!self.was_disturbed_since(batch.at) || self.outlasts_disturbance(rule.kind, batch))
        };
        let in_window = |start: Seconds| self.batches(rule, group, start..start + window).filter(counts);
        let holds = |start: Seconds| in_window(start).map(|batch| batch.errors).sum::<u64>() >= threshold;

        let resolve_after = Routing::resolve_after(self.beat);
        let looks_back =
            if rule.kind.ends_by_itself() { Routing::PAGE_WITHIN + (logic.keep + 2) * window } else { resolve_after };
        let starts = (0..=looks_back / window).map(|back| (now / window - back) * window);
        let hold = if rule.kind.ends_by_itself() { logic.hold } else { 0 };
        let start = starts.into_iter().find(|start| (0..=hold).all(|back| holds(start - back * window)))?;
        // A longer `keep_firing_for` does not bring back what has ended.
        if rule.kind.ends_by_itself() && start + window < *logic_since {
            return None;
        }
        let hosts = in_window(start).map(|batch| batch.host).collect();
        if !rule.kind.ends_by_itself() {
            return Some(Demand { evidence: start, until: start + resolve_after, hosts });
        }
        if rule.kind == Kind::Metric {
            return Some(Demand { evidence: start, until: start + (1 + logic.keep) * window, hosts });
        }
        // It ends once the next window has turned out clear, whose events may be as late as those of this one.
        let delay = in_window(start).map(|batch| batch.arrived - batch.at).min().unwrap_or(0);
        Some(Demand { evidence: start, until: start + (2 + logic.keep) * window + delay, hosts })
    }

    /// Whether events from the time of a partition or an outage must still have an incident afterwards. Their member
    /// applies the rules that it has missed to its last minutes.
    fn outlasts_disturbance(&self, kind: Kind, batch: &Batch) -> bool {
        let earlier = self.earlier_disturbances.iter().find(|span| span.contains(&batch.arrived));
        let is_caught_up = self.last_choice(kind) + MINUTE < earlier.map_or(self.disturbed_since, |span| span.start)
            || (batch.arrived >= self.last_choice(kind)
                && batch.arrived + Routing::PAGE_WITHIN > self.whole_since + MINUTE);
        !kind.ends_by_itself() && batch.arrived == batch.at && is_caught_up
    }

    /// Whether errors have arrived since a time that may be early enough for a page.
    pub(super) fn has_timely_errors(&self, rule: &Rule, group: Group, since: Seconds, now: Seconds) -> bool {
        let Logic { window, hold, .. } = rule.logic;
        let longest_delay = Routing::PAGE_WITHIN + (2 + hold) * window;
        let since = since - (2 + hold) * window - 2 * MINUTE;
        let mut batches = self.batches(rule, group, since - longest_delay..now + 1);
        batches.any(|batch| batch.errors > 0 && batch.arrived >= since && batch.arrived - batch.at <= longest_delay)
    }

    fn demand_for_silent_host(&self, active: &Active, group: Group, now: Seconds) -> Option<Demand> {
        let Active { rule, since, .. } = *active;
        let logic = rule.logic;
        let last = self.batches(&rule, group, now - logic.remember..now + 1).rfind(|batch| batch.has_heartbeat)?;
        // A host that an earlier version has counted is still expected.
        let counted_by = self.choices.iter().rfind(|(at, kind, _)| *kind == rule.kind && *at <= last.arrived);
        let was_counted = counted_by.and_then(|(.., rule)| *rule).is_some_and(|rule| rule.logic.excluded != group);
        // Only its events could show that a later version includes it again.
        let had_lapsed = |earlier: Rule| earlier.kind == rule.kind && last.at + earlier.logic.remember < now;
        let was_dropped = self.was_left_out_while_logs_expired(last.host)
            || self.choices.iter().filter_map(|(.., rule)| *rule).any(had_lapsed);
        let is_forgotten = last.at <= self.logs_expired_until && was_dropped;
        let is_expected = was_counted
            && !is_forgotten
            && last.at >= since
            && last.arrived == last.at
            && !self.was_disturbed_since(last.at);
        let silent_since = last.at.max(self.last_choice(rule.kind)).max(self.restarted);
        let is_noticed = now >= silent_since + 2 * logic.window + logic.grace + MINUTE + shared_within(logic.window);
        let until = now.min(last.at + logic.remember - 2 * logic.window) + 1;
        (is_expected && is_noticed).then(|| Demand {
            evidence: now - 2 * logic.window - logic.grace,
            until,
            hosts: group.into_iter().collect(),
        })
    }

    /// Returns the rule as it applies to an incident. A correlation still counts what has matched before an edit, and
    /// events that have expired cannot show that an edit has left them out.
    pub(super) fn as_applied(&self, rule: Rule, opened: Seconds) -> Rule {
        let edited = self.last_choice(rule.kind).max(self.whole_since);
        let is_recent = opened <= edited + rule.logic.window + Routing::PAGE_WITHIN;
        let has_lost_events = opened <= self.logs_expired_until && opened < edited;
        let is_of_findings = matches!(rule.kind, Kind::Sigma | Kind::Correlation);
        if (rule.kind == Kind::Correlation && !rule.logic.by_host && is_recent) || (is_of_findings && has_lost_events) {
            return Rule { logic: Logic { excluded: None, ..rule.logic }, ..rule };
        }
        rule
    }

    /// Whether all heartbeats of a host that the absence rule has counted have expired, so that a new incident cannot know
    /// its name. The rule counts nothing while it is deactivated.
    pub(super) fn has_lost_name(&self, host: &str) -> bool {
        let was_counted = |batch: &Batch| {
            let choice = self.choices.iter().rfind(|(at, kind, _)| *kind == Kind::Absence && *at < batch.arrived);
            choice.is_some_and(|(.., rule)| rule.is_some())
        };
        let mut unexpired = self.batches.range((self.logs_expired_until, "")..).map(|(_, batch)| batch);
        self.logs_expired_until > 0
            && !unexpired.any(|batch| batch.host == host && batch.has_heartbeat && was_counted(batch))
    }

    /// Whether a version of the absence rule has left out a host whose counted events may have expired.
    pub(super) fn was_left_out_while_logs_expired(&self, host: &str) -> bool {
        let leaves_out = |rule: &Rule| rule.kind == Kind::Absence && rule.logic.excluded == Some(host);
        self.logs_expired_until > 0 && self.choices.iter().any(|(.., rule)| rule.as_ref().is_some_and(leaves_out))
    }

    /// Whether an incident may be ongoing. `woke` is when it was opened, or a person last gave it back.
    pub(super) fn allows(&self, rule: &Rule, group: Group, opened: Seconds, woke: Seconds, now: Seconds) -> bool {
        let logic = rule.logic;
        let resolve_after = Routing::resolve_after(self.beat);
        let margin = 2 * self.beat + 2 * MINUTE + Routing::GROUP_INTERVAL;
        if rule.kind == Kind::Absence {
            let recent = now - 4 * logic.window - logic.grace - margin;
            let is_punctual = |batch: &&Batch| batch.has_heartbeat && batch.arrived == batch.at;
            let beats = self.batches(rule, group, recent..now + 1).filter(is_punctual).count() as i64;
            return group != logic.excluded && beats < (now - recent.max(0)) / self.beat;
        }
        if self.may_keep_firing_after_edit(rule, now) {
            return true;
        }
        let (window, threshold) =
            if rule.kind == Kind::Sigma { (self.beat, 1) } else { (logic.window, logic.threshold) };
        let lasts = match rule.kind {
            Kind::Condition | Kind::Metric => (3 + logic.keep + logic.flap) * window + Routing::PAGE_WITHIN,
            _ => resolve_after + window,
        };
        let is_recent = |batch: &&Batch| {
            now <= batch.arrived.max(if rule.kind.ends_by_itself() { batch.at } else { woke }) + lasts + margin
        };
        let reaches_threshold = |batch: &Batch| {
            let is_aligned = matches!(rule.kind, Kind::Count | Kind::Condition | Kind::Metric) && !logic.is_sliding;
            let start = if is_aligned { batch.at / window * window } else { batch.at - window };
            let end = if is_aligned { start + window } else { batch.at + window + 1 };
            self.batches(rule, group, start..end).map(|batch| batch.errors).sum::<u64>() >= threshold
        };
        let from = opened - lasts - margin - 30 * self.beat;
        self.batches(rule, group, from..now + 1)
            .rev()
            .filter(|batch| batch.errors > 0)
            .filter(is_recent)
            .any(reaches_threshold)
    }

    /// An edited metric rule holds on to the alerts that it no longer raises, as it does after a recovery.
    pub(super) fn may_keep_firing_after_edit(&self, rule: &Rule, now: Seconds) -> bool {
        let held_for = (2 + rule.logic.keep + rule.logic.flap) * self.beat;
        rule.kind == Kind::Metric
            && now <= self.last_choice(rule.kind).max(self.restarted).max(self.whole_since) + held_for
    }

    /// Whether two edits were made in one second since a time, so that members knew them in different orders.
    pub(super) fn has_concurrent_edits(&self, since: Seconds) -> bool {
        self.choices.windows(2).any(|pair| pair[0].0 >= since && pair[0].0 == pair[1].0)
    }

    pub(super) fn last_choice(&self, kind: Kind) -> Seconds {
        self.choices.iter().rfind(|(_, of, _)| *of == kind).map_or(NEVER, |(at, ..)| *at)
    }

    /// Whether a heartbeat of this host has arrived that it has sent since then.
    pub(super) fn has_heartbeat_since(&self, host: &str, since: Seconds) -> bool {
        self.batches.range((since, "")..).any(|(_, batch)| batch.host == host && batch.has_heartbeat)
    }

    /// Returns the decision that is in force for an incident with these names, and its time.
    pub(super) fn decision(&self, names: &[IncidentId], now: Seconds) -> Option<(Decision, Seconds)> {
        let (_, decision, at) = *self.decisions.iter().rfind(|(id, ..)| names.contains(id))?;
        match decision {
            Decision::Acknowledge { beats: Some(beats) } if now >= at + beats * self.beat => {
                Some((Decision::Unacknowledge, at + beats * self.beat))
            }
            _ => Some((decision, at)),
        }
    }

    /// Whether silences cover all of these hosts for a rule. One that was made in the last `margin` does not count yet.
    pub(super) fn is_silenced(
        &self,
        kind: Kind,
        hosts: &BTreeSet<&'static str>,
        margin: Seconds,
        now: Seconds,
    ) -> bool {
        let is_muted = |muted| {
            self.silences.iter().any(|(of, span)| *of == muted && (span.start + margin..span.end).contains(&now))
        };
        is_muted(Muted::Rule(kind)) || hosts.iter().all(|host| is_muted(Muted::Host(host)))
    }

    /// Returns where an incident is routed, or `None` while its route is muted.
    pub(super) fn target(&self, level: &str, is_only_about_database: bool, now: Seconds) -> Option<Target> {
        let Routing { default, critical, database, muted_from, .. } = self.routing;
        if let Some(target) = critical.filter(|_| level == "critical") {
            return Some(target);
        }
        let Some(target) = database.filter(|_| is_only_about_database) else { return Some(default) };
        let is_muted = muted_from.is_some_and(|from| (from..from + 6).contains(&(now % DAY / HOUR)));
        (!is_muted).then_some(target)
    }

    pub(super) fn on_call(&self, at: Seconds) -> &'static str {
        PEOPLE[(self.routing.first_on_call + (at / DAY) as usize) % PEOPLE.len()]
    }

    /// Whether a receiver that has heard of an incident at that time is certain to hear its end.
    pub(super) fn is_owed_ends_since(&self, receiver: &str, since: Seconds) -> bool {
        let has_wanted_them = self.routing.without_resolutions != Some(receiver)
            && self.without_resolutions.get(receiver).is_none_or(|at| *at < since);
        let was_removed =
            !self.routing.has_receiver(receiver) || self.removed.get(receiver).is_some_and(|at| *at >= since);
        // Members keep a removed receiver only in memory.
        let may_be_forgotten = was_removed && (self.restarted >= since || self.was_disturbed_since(since));
        has_wanted_them && !may_be_forgotten
    }
}

/// Nodes share their counts within ten seconds, or a minute for long windows. Then the members take turns.
fn shared_within(window: Seconds) -> Seconds {
    if window >= 30 * MINUTE { 90 } else { 40 }
}
