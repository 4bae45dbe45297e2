//! The registrar writes the records of incidents: it opens them, keeps them current, and ends them with a reason.
//!
//! ```text
//! rules, alerts, reports ─► proposals ─► review of a line ─► entries ─► Incidents
//!                                              ▲                            │
//!                                              └────────────────────────────┘
//! ```
//!
//! A source proposes what it currently knows, and may change its mind or forget. The records do neither. The registrar
//! compares the two for one *line*, that is one rule and group, whenever either changes:
//!
//! - More evidence of an ongoing incident counts at once, and is recorded hourly.
//! - Any other difference needs an entry. The members take turns, so that usually only one writes it. Until then, the
//!   others send nothing about the incident.
//!
//! It keeps nothing that a restart could lose, and entries that several members write merge into one incident.

mod draft;
mod ends;
mod inputs;
mod labelling;
mod offer;
mod review;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_model::{IncidentId, NodeId, Timestamp, TopicId};
use vigil_turns::{Place, Roster, policies};

pub use self::inputs::{
    BlindSpots, Detection, DetectionProgress, Events, Excerpts, Pattern, Proposal, RecentTimes, Retest, Source,
    WatchedRule, WatchedRules,
};
pub(crate) use self::review::Context;

use self::draft::Draft;
use self::offer::Offer;
use self::review::Review;
use crate::incidents::{Case, Excerpt, Line};
use crate::limits::PROPOSALS_MAX;
use crate::settings::Settings;

/// Milliseconds between two entries that only add evidence.
const SAVE_EVERY: i64 = 3_600_000;
/// Milliseconds for which the proposal of an ended incident is kept. The other side of a partition may undo its end.
const OFFER_KEPT_FOR: i64 = 86_400_000;
/// Proposals of one line that are kept for that purpose.
const OFFERS_KEPT_MAX: usize = 16;

#[derive(Debug, Default)]
pub(crate) struct Registrar {
    pub(crate) facts: Facts,
    desks: BTreeMap<Line, Desk>,
    /// When each line is reviewed next.
    agenda: BTreeSet<(Timestamp, Line)>,
    offers: usize,
    /// Names that actions use and no incident has. A member of release 0.2 may mean one of the proposals by them.
    unknown_names: BTreeSet<IncidentId>,
    unknown_since: Option<Timestamp>,
    /// The incidents that are about to change.
    undecided: BTreeSet<IncidentId>,
}

/// What the registrar knows of its node.
#[derive(Debug, Default)]
pub(crate) struct Facts {
    rules: Arc<WatchedRules>,
    /// `None` where no rules about events are evaluated.
    pub(crate) progress: Option<DetectionProgress>,
    blind_spots: BlindSpots,
    pub(crate) started: Option<Timestamp>,
    /// When the cluster began to store incidents, while this node is recording the earlier ones.
    upgraded_at: Option<Timestamp>,
    /// How long the logs keep records; `None` is for ever.
    pub(crate) retention: Option<Duration>,
}

impl Facts {
    fn rule_of(&self, case: &Case) -> Option<&WatchedRule> {
        self.rules.by_id.get(&case.episode.rule).filter(|_| case.alert.is_none())
    }

    /// Returns the time up to which all evidence of a case has been proposed.
    fn judged_until(&self, case: &Case, now: Timestamp) -> Timestamp {
        let Some(progress) = self.progress.as_ref().filter(|_| self.rule_of(case).is_some()) else { return now };
        progress.of_waiting_rules.get(&case.episode.rule).copied().unwrap_or(progress.until)
    }

    /// Returns the time before which records have expired.
    pub(crate) fn oldest(&self, now: Timestamp) -> Timestamp {
        self.retention.map_or(Timestamp::MIN, |retention| now.minus(retention))
    }
}

/// They are boxed, because most lines have one, and the smallest node of a map has room for eleven.
type Offers = BTreeMap<IncidentId, Box<Offer>>;

/// The work on one line.
#[derive(Debug, Default)]
struct Desk {
    offers: Offers,
    /// The incidents that may need an entry without a new proposal.
    watched: BTreeSet<IncidentId>,
    /// Since when detection here has not confirmed an incident.
    unsupported_since: BTreeMap<IncidentId, Timestamp>,
    /// Since when an entry has been due.
    due_since: Option<Timestamp>,
    review_at: Option<Timestamp>,
    undecided: BTreeSet<IncidentId>,
    is_waiting: bool,
    is_importing: bool,
}

/// What a review changes.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    /// Incidents with more evidence or more names.
    pub(crate) advanced: Vec<Case>,
    /// The present annotations of alerts.
    pub(crate) refreshed: Vec<Excerpt>,
    /// The incidents to record, each after its excerpts.
    pub(crate) recorded: Vec<(Case, Vec<Excerpt>)>,
    /// Incidents that are no longer about to change.
    pub(crate) released: Vec<IncidentId>,
}

impl Registrar {
    pub(crate) fn propose(&mut self, proposal: Proposal, settings: &Settings, now: Timestamp) {
        let line = Line::of(&proposal.case.episode);
        let desk = self.desks.entry(line).or_default();
        // Detection may know an episode twice: as it goes on, and from old evidence that has just arrived.
        if proposal.case.late && desk.offers.get(&proposal.case.episode.id).is_some_and(|it| !it.proposal.case.late) {
            return;
        }
        let before = desk.offers.len();
        let previous = desk.offers.remove(&proposal.case.episode.id).map(|offer| *offer);
        // Late evidence gives an episode a new id, and its former one as an alias.
        if proposal.source != Source::Report {
            desk.offers.retain(|id, _| !proposal.case.has_name(*id));
        }
        let offer = Offer::new(proposal, previous, &self.facts, settings, now);
        desk.is_importing |= offer.is_imported;
        desk.offers.insert(offer.episode().id, Box::new(offer));
        self.offers = self.offers + desk.offers.len() - before;
        self.schedule(line, now);
    }

    /// Notes that an incident has a new entry, or that somebody has decided about it.
    pub(crate) fn watch(&mut self, line: Line, incident: IncidentId, now: Timestamp) {
        self.desks.entry(line).or_default().watched.insert(incident);
        self.schedule(line, now);
    }

    /// Notes that an incident has lost labels, so that they are read from its other events.
    pub(crate) fn relabel(&mut self, line: Line, incident: IncidentId, now: Timestamp) {
        self.desks.entry(line).or_default().offers.values_mut().for_each(|offer| offer.is_labelled = false);
        self.watch(line, incident, now);
    }

    pub(crate) fn note_unknown_name(&mut self, name: IncidentId, now: Timestamp) {
        if self.offers > 0 {
            self.unknown_names.insert(name);
            self.unknown_since.get_or_insert(now);
        }
    }

    /// Replaces the rules. Detection must propose all their episodes again before the next review.
    pub(crate) fn set_rules(&mut self, rules: Arc<WatchedRules>, now: Timestamp) {
        self.facts.rules = rules;
        for desk in self.desks.values_mut() {
            // Detection recalls the old episodes only once.
            desk.offers.retain(|_, offer| offer.proposal.detection().is_none() || offer.proposal.case.late);
        }
        self.offers = self.desks.values().map(|desk| desk.offers.len()).sum();
        self.review_all(now);
    }

    pub(crate) fn set_upgraded_at(&mut self, at: Option<Timestamp>) {
        self.facts.upgraded_at = at;
        for offer in self.desks.values_mut().flat_map(|desk| desk.offers.values_mut()) {
            offer.is_imported |= at.is_some_and(|at| offer.episode().from < at);
        }
    }

    pub(crate) fn set_blind_spots(&mut self, blind_spots: BlindSpots, now: Timestamp) {
        if self.facts.blind_spots != blind_spots {
            self.facts.blind_spots = blind_spots;
            self.review_all(now);
        }
    }

    /// What seemed too late by a clock that ran ahead may be news.
    pub(crate) fn clock_went_back(&mut self, settings: &Settings, now: Timestamp) {
        let offers = self.desks.values_mut().flat_map(|desk| desk.offers.values_mut());
        offers.filter(|offer| offer.at > now).for_each(|offer| offer.judge(&self.facts, settings, now));
        self.review_all(now);
    }

    pub(crate) fn review_all(&mut self, now: Timestamp) {
        self.desks.values_mut().for_each(|desk| desk.review_at = Some(now));
        self.agenda = self.desks.keys().map(|line| (now, *line)).collect();
    }

    /// Reviews the lines that wait for a turn, for events or for other data, because that may have changed.
    pub(crate) fn review_waiting(&mut self, now: Timestamp) {
        let is_waiting = |desk: &Desk| desk.is_waiting;
        let lines: Vec<Line> = self.desks.iter().filter(|(_, desk)| is_waiting(desk)).map(|(line, _)| *line).collect();
        lines.into_iter().for_each(|line| self.schedule(line, now));
    }

    fn schedule(&mut self, line: Line, at: Timestamp) {
        let desk = self.desks.entry(line).or_default();
        if desk.review_at.is_none_or(|planned| at < planned) {
            desk.review_at.replace(at).into_iter().for_each(|planned| _ = self.agenda.remove(&(planned, line)));
            self.agenda.insert((at, line));
        }
    }

    pub(crate) fn wake_at(&self) -> Option<Timestamp> {
        self.agenda.first().map(|(at, _)| *at).into_iter().chain(self.unknown_since).min()
    }

    /// Whether an incident is about to change, so that a notification now could be wrong.
    pub(crate) fn is_undecided(&self, incident: IncidentId) -> bool {
        self.undecided.contains(&incident)
    }

    /// Whether a line waits for a turn, for events or for other data.
    pub(crate) fn is_waiting(&self, line: Line) -> bool {
        self.desks.get(&line).is_some_and(|desk| desk.is_waiting)
    }

    /// Whether incidents of release 0.2 have yet to be recorded.
    pub(crate) fn is_importing(&self) -> bool {
        self.desks.values().any(|desk| desk.is_importing)
    }

    /// Returns the lines whose review is due.
    pub(crate) fn take_due(&mut self, now: Timestamp) -> Vec<Line> {
        let unknown = std::mem::take(&mut self.unknown_names);
        if self.unknown_since.take().is_some() {
            let is_meant =
                |desk: &Desk| desk.offers.values().flat_map(|offer| offer.names()).any(|name| unknown.contains(&name));
            let meant: Vec<Line> =
                self.desks.iter().filter(|(_, desk)| is_meant(desk)).map(|(line, _)| *line).collect();
            meant.into_iter().for_each(|line| self.schedule(line, now));
        }
        self.agenda.iter().take_while(|(at, _)| *at <= now).map(|(_, line)| *line).collect()
    }

    /// Reviews a line. The caller must apply the changes before it reviews that line again.
    pub(crate) fn review(&mut self, line: Line, me: NodeId, context: Context<'_>) -> Changes {
        let mut desk = self.desks.remove(&line).unwrap_or_default();
        desk.review_at.take().into_iter().for_each(|planned| _ = self.agenda.remove(&(planned, line)));
        let mut review = Review::of(line, &mut desk, &self.facts, context);
        let mut changes = Changes { refreshed: std::mem::take(&mut review.refreshed), ..Changes::default() };
        changes.advanced.extend(review.drafts.iter().filter_map(Draft::progress));

        let due = due_drafts(&mut review);
        let turn = turn(line, &due, &mut desk, me, &review);
        let is_my_turn = turn.is_some_and(|at| at <= context.now);
        if is_my_turn {
            changes.recorded.extend(due.iter().map(|place| with_excerpts(&review.drafts[*place], &review)));
            desk.due_since = None;
        }
        turn.into_iter().for_each(|at| review.wake(at));

        let is_undecided = |draft: &&Draft| draft.is_in_doubt || (draft.needs_entry() && !is_my_turn);
        let names = review.drafts.iter().filter(is_undecided).flat_map(|draft| draft.case.names());
        let undecided_before = std::mem::replace(&mut desk.undecided, names.collect());
        changes.released.extend(undecided_before.difference(&desk.undecided));
        changes.released.iter().for_each(|name| _ = self.undecided.remove(name));
        self.undecided.extend(&desk.undecided);

        self.offers -= desk.offers.len();
        clear(&mut desk, &mut review, self.offers);
        self.offers += desk.offers.len();
        let wake_at = review.wake_at;
        if !desk.offers.is_empty() || !desk.watched.is_empty() {
            self.desks.insert(line, desk);
            wake_at.into_iter().for_each(|at| self.schedule(line, at));
        }
        changes
    }
}

/// Returns the places of the drafts that should be recorded now.
fn due_drafts(review: &mut Review<'_>) -> Vec<usize> {
    let mut due = Vec::new();
    for place in 0..review.drafts.len() {
        let draft = &review.drafts[place];
        let at = if draft.needs_entry() { Some(Timestamp::MIN) } else { next_save(draft, review) };
        match at {
            Some(at) if at <= review.context.now => due.push(place),
            Some(at) => review.wake(at),
            None => {}
        }
    }
    due
}

/// Returns when an incident that has not changed otherwise must be recorded again.
fn next_save(draft: &Draft, review: &Review<'_>) -> Option<Timestamp> {
    let ledger = &review.context.incidents.ledger;
    let stated = draft.case.filing.stated;
    if ledger.contradicts_records(&draft.case, draft.decided.resolved_at()) {
        return Some(Timestamp::MIN);
    }
    let for_evidence = ledger.is_ahead_of_records(&draft.case).then(|| stated.plus_millis(SAVE_EVERY));
    // The records of an ongoing incident must not expire.
    let renewal = review.facts.retention.filter(|_| draft.case.ending.end().is_none()).map(|retention| {
        let oldest = ledger.excerpts_of(&draft.case).iter().map(|excerpt| excerpt.at).fold(stated, Timestamp::min);
        oldest.plus(retention / 2)
    });
    for_evidence.into_iter().chain(renewal).min()
}

/// Returns an incident with the excerpts that are new, that may have changed, or that will expire.
fn with_excerpts(draft: &Draft, review: &Review<'_>) -> (Case, Vec<Excerpt>) {
    let Context { incidents, now, .. } = review.context;
    let is_stale = |excerpt: &&Excerpt| {
        draft.case.alert.is_some()
            || review.facts.retention.is_some_and(|retention| excerpt.at.plus(retention / 2) <= now)
    };
    let is_replaced = |excerpt: &&Excerpt| draft.excerpts.iter().any(|new| new.host == excerpt.host);
    let known = incidents.ledger.excerpts_of(&draft.case).into_iter().filter(is_stale).filter(|it| !is_replaced(it));
    (draft.case.clone(), known.chain(&draft.excerpts).cloned().collect())
}

/// Returns when it is this node's turn to record the drafts that are due.
fn turn(line: Line, due: &[usize], desk: &mut Desk, me: NodeId, review: &Review<'_>) -> Option<Timestamp> {
    let Context { roster, now, .. } = review.context;
    let Some(draft) = due.last().map(|place| &review.drafts[*place]) else {
        desk.due_since = None;
        return None;
    };
    let since = desk.due_since.map_or(now, |since| since.min(now));
    desk.due_since = Some(since);
    let witness = draft.case.episode.evidence.last().map(|event| event.log.node);
    let mut place = place_of(me, line, witness, roster);
    // What a node has seen itself needs no confirmation. That an incident is over does.
    place.is_behind &= witness != Some(me) || due.iter().any(|place| review.drafts[*place].is_ending());
    Some(since.plus_millis(policies::INCIDENTS.wait(place).millis()))
}

/// The member that has received the events goes first, because it knows them first and can read their labels.
fn place_of(me: NodeId, line: Line, witness: Option<NodeId>, roster: &Roster) -> Place {
    let mut order = roster.order(&TopicId(line.0));
    order.sort_by_key(|node| Some(*node) != witness);
    roster.place(&me, &order)
}

/// Drops from a desk what can no longer cause an entry. `others` is the number of offers on all other desks.
fn clear(desk: &mut Desk, review: &mut Review<'_>, others: usize) {
    let now = review.context.now;
    let ledger = &review.context.incidents.ledger;
    let is_pending = |draft: &Draft| draft.needs_entry() || draft.is_in_doubt || draft.awaits_labels;
    let is_unfinished = |draft: &&Draft| {
        let is_ongoing = draft.case.ending.end().is_none() || !draft.is_over();
        is_pending(draft) || is_ongoing || ledger.is_ahead_of_records(&draft.case)
    };
    desk.watched = review.drafts.iter().filter(is_unfinished).map(|draft| draft.case.episode.id).collect();
    desk.unsupported_since.retain(|id, _| desk.watched.contains(id));

    let mut needed = std::mem::take(&mut review.deferred);
    desk.is_waiting = desk.due_since.is_some() || !needed.is_empty() || review.drafts.iter().any(is_pending);
    let unrecorded = review.drafts.iter().filter(|draft| draft.recorded.is_none()).flat_map(|draft| &draft.offers);
    desk.is_importing = unrecorded.chain(&needed).any(|id| desk.offers.get(id).is_some_and(|offer| offer.is_imported));
    needed.extend(review.drafts.iter().filter(|draft| is_pending(draft)).flat_map(|draft| &draft.offers));
    let is_refuting = review.drafts.iter().any(|draft| draft.is_refuted && is_pending(draft));
    let mut spare = if others < PROPOSALS_MAX { OFFERS_KEPT_MAX } else { 0 };
    for draft in std::mem::take(&mut review.drafts).iter().rev() {
        let Some(latest) = draft.offers.last().and_then(|id| desk.offers.get(id)) else { continue };
        let until = latest.at.plus_millis(OFFER_KEPT_FOR);
        if !draft.is_over() && !draft.case.late {
            needed.insert(latest.episode().id);
        } else if now < until && spare > 0 {
            needed.insert(latest.episode().id);
            spare -= 1;
            review.wake(until);
        }
    }
    desk.offers.retain(|id, offer| needed.contains(id) || (is_refuting && offer.episode().withdrawn));
}
