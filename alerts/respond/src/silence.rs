//! Silences, which suppress the notifications of matching incidents.
//!
//! A silence is immutable, except that it can end earlier. The earliest end wins, so nodes agree regardless of arrival
//! order, and a node that was offline for a month cannot revive an ended silence. A silence whose creation has not
//! arrived here mutes nothing.
//!
//! A silence lasts from `from` to the earliest of its ends, and never past a `silence.expire`. To extend one, create
//! another.

use std::collections::BTreeMap;

use vigil_model::{EventId, Hash, SilenceId, Timestamp};

use crate::incidents::Labelled;
use crate::label_matcher::LabelMatcher;
use crate::limits::{LABEL_TESTS_MAX, SILENCE_DAYS_MAX, SILENCES_MAX};
use crate::{ActionKind, Case};

/// Which incidents to mute, and when.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Silence {
    /// Matchers that must all match.
    pub tests: Vec<LabelMatcher>,
    /// The start.
    pub from: Timestamp,
    /// The end, exclusive.
    pub until: Timestamp,
    /// Whether workflows still start for its incidents. It is no part of the id, which all releases must agree on.
    pub runs_workflows: bool,
}

/// Why a silence is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SilenceError {
    /// It would mute everything.
    #[error(
        "a silence needs a test that some incidents fail for lack of the label, such as rule=\"…\"; this one mutes all"
    )]
    MutesAll,
    /// It has too many matchers.
    #[error("a silence has at most {LABEL_TESTS_MAX} tests; make two silences")]
    TooManyTests,
    /// It ends before it starts, or too far in the future.
    #[error("a silence ends after it begins, and at most {SILENCE_DAYS_MAX} days after it was made")]
    Times,
}

impl Silence {
    /// Validates the silence for creation at `made`.
    pub fn check(&self, made: Timestamp) -> Result<(), SilenceError> {
        if self.tests.len() > LABEL_TESTS_MAX {
            return Err(SilenceError::TooManyTests);
        }
        if !self.tests.iter().any(LabelMatcher::needs_label) {
            return Err(SilenceError::MutesAll);
        }
        let fits = self.from < self.until && self.until <= made.plus_millis(SILENCE_DAYS_MAX * DAY_MS);
        if fits { Ok(()) } else { Err(SilenceError::Times) }
    }

    /// Returns its id if created at `made`. The time is the prefix, so that every node evicts the same silences first.
    pub fn id(&self, made: Timestamp) -> SilenceId {
        let mut text = format!("{} {} {}", made.0, self.from.0, self.until.0);
        for test in &self.tests {
            text.push('\n');
            text.push_str(&test.to_string());
        }
        let mut id = [0; 16];
        id[..8].copy_from_slice(&made_bytes(made));
        id[8..].copy_from_slice(&Hash::of("vigil silence v1", text.as_bytes()).0[..8]);
        SilenceId(id)
    }

    /// Whether it matches an incident, or any of its hosts.
    pub fn touches(&self, case: &Case) -> bool {
        case.by_host().any(|host| self.covers(host))
    }

    fn covers(&self, host: Labelled<'_>) -> bool {
        self.tests.iter().all(|test| host.passes(test) && !host.lacks_assets_for(test))
    }
}

/// A silence that is in effect, with its id and its end.
pub type ActiveSilence<'s> = (SilenceId, Timestamp, &'s Silence);

/// Returns the silences that together cover all hosts of a case, in ascending order, and when that ends.
pub(crate) fn silencing(active: &[ActiveSilence<'_>], case: &Case) -> Option<(Vec<SilenceId>, Timestamp)> {
    let silenced_until =
        |host| active.iter().filter(|(_, _, silence)| silence.covers(host)).map(|(_, until, _)| *until).max();
    let until = case.by_host().map(silenced_until).min()??;
    Some((active.iter().filter(|(_, _, silence)| silence.touches(case)).map(|(id, _, _)| *id).collect(), until))
}

const DAY_MS: i64 = 86_400_000;

/// Encodes a time so that byte order equals time order.
fn made_bytes(made: Timestamp) -> [u8; 8] {
    ((made.0 as u64) ^ (1 << 63)).to_be_bytes()
}

/// The author and record of an action on a silence. Its ordering breaks ties between actions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Signature {
    /// The time by the author's clock.
    pub at: Timestamp,
    pub record: EventId,
    /// The user.
    pub by: String,
    /// The reason.
    pub note: String,
}

/// The merged state of one silence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SilenceState {
    /// Its creation and content; `None` while only its end is known.
    pub made: Option<(Signature, Silence)>,
    /// The earliest end that was set, and by whom.
    pub end: Option<(Timestamp, Signature)>,
    /// The first action that ended it immediately.
    pub expired: Option<Signature>,
}

impl SilenceState {
    /// Returns its effective interval, or `None` if it has none.
    pub fn span(&self) -> Option<(Timestamp, Timestamp)> {
        if self.expired.is_some() {
            return None;
        }
        let (_, silence) = self.made.as_ref()?;
        let until = self.end.as_ref().map_or(silence.until, |(end, _)| silence.until.min(*end));
        (silence.from < until).then_some((silence.from, until))
    }

    /// Returns the times and ids of its records, whatever the clock shows, because it may be wrong. Those of an expired
    /// silence omit its creation, which would revive it if the expiry were erased.
    pub fn records(&self) -> impl Iterator<Item = (Timestamp, EventId)> {
        let made = self.made.as_ref().filter(|_| self.expired.is_none()).map(|(signature, _)| signature);
        let signatures = [made, self.end.as_ref().map(|(_, signature)| signature), self.expired.as_ref()];
        signatures.into_iter().flatten().map(|signature| (signature.at, signature.record))
    }

    /// Whether it is in effect at `now`.
    pub fn is_active(&self, now: Timestamp) -> bool {
        self.span().is_some_and(|(from, until)| from <= now && now < until)
    }
}

/// All retained silences. The state depends only on the set of actions, not their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Silences {
    known: BTreeMap<SilenceId, SilenceState>,
}

impl Silences {
    /// Applies the creation of a silence.
    pub fn make(&mut self, silence: Silence, signature: Signature) {
        let known = self.known.entry(silence.id(signature.at)).or_default();
        // The id covers the whole content, so two creations differ only in their signature.
        if known.made.as_ref().is_none_or(|(first, _)| signature < *first) {
            known.made = Some((signature, silence));
        }
        self.make_room();
    }

    /// Applies an earlier end. An end later than the known one is ignored.
    pub fn end(&mut self, id: SilenceId, at: Timestamp, signature: Signature) {
        let known = self.known.entry(id).or_default();
        let end = (at, signature);
        if known.end.as_ref().is_none_or(|first| end < *first) {
            known.end = Some(end);
        }
        self.make_room();
    }

    /// Applies a permanent expiry.
    pub fn expire(&mut self, id: SilenceId, signature: Signature) {
        let known = self.known.entry(id).or_default();
        if known.expired.as_ref().is_none_or(|first| signature < *first) {
            known.expired = Some(signature);
        }
        self.make_room();
    }

    /// Removes silences so old that they must have ended. Their ends are removed with them, never earlier.
    pub fn forget(&mut self, now: Timestamp) {
        let mut first = [0; 16];
        first[..8].copy_from_slice(&made_bytes(now.plus_millis(-SILENCE_DAYS_MAX * DAY_MS)));
        self.known = self.known.split_off(&SilenceId(first));
    }

    /// Forgets the content of erased records, and returns whether there was any. An erased end still ends its silence.
    pub(crate) fn forget_erased(&mut self, is_erased: &impl Fn(&EventId) -> bool) -> bool {
        let mut has_changed = false;
        for known in self.known.values_mut() {
            has_changed |= known.made.take_if(|(signature, _)| is_erased(&signature.record)).is_some();
            let ends = known.end.iter_mut().map(|(_, signature)| signature).chain(&mut known.expired);
            for signature in ends.filter(|signature| is_erased(&signature.record)) {
                has_changed |= !signature.by.is_empty() || !signature.note.is_empty();
                signature.by.clear();
                signature.note.clear();
            }
        }
        has_changed
    }

    /// Returns the actions that end a silence again, in nobody's name, because the record of its end is being erased.
    pub fn ends_to_restate(&self, is_erased: impl Fn(&EventId) -> bool, now: Timestamp) -> Vec<ActionKind> {
        let is_lost = |it: &Signature| is_erased(&it.record) && !(it.by.is_empty() && it.note.is_empty());
        let would_revive = |known: &SilenceState| {
            known.made.as_ref().is_some_and(|(made, silence)| !is_erased(&made.record) && silence.until > now)
        };
        let restated = |(id, known): (SilenceId, &SilenceState)| match (&known.expired, &known.end) {
            (Some(expired), _) => is_lost(expired).then_some(ActionKind::ExpireSilence(id)),
            (None, Some((at, ended))) => is_lost(ended).then_some(ActionKind::EndSilence(id, *at)),
            (None, None) => None,
        };
        self.iter().filter(|(_, known)| would_revive(known)).filter_map(restated).collect()
    }

    /// Iterates over the silences, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = (SilenceId, &SilenceState)> {
        self.known.iter().map(|(id, known)| (*id, known))
    }

    pub fn get(&self, id: &SilenceId) -> Option<&SilenceState> {
        self.known.get(id)
    }

    /// Returns the silences in effect at `now`, with their ends.
    pub fn active(&self, now: Timestamp) -> Vec<ActiveSilence<'_>> {
        let active = self.known.iter().filter(|(_, known)| known.is_active(now));
        active
            .filter_map(|(id, known)| {
                let (_, silence) = known.made.as_ref()?;
                Some((*id, known.span()?.1, silence))
            })
            .collect()
    }

    /// Whether the silences that are in effect at a time cover all of a case.
    pub(crate) fn cover(&self, case: &Case, at: Timestamp) -> bool {
        silencing(&self.active(at), case).is_some()
    }

    /// Returns the next time after `now` at which a silence starts or ends.
    pub fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        let spans = self.known.values().filter_map(SilenceState::span);
        spans.flat_map(|(from, until)| [from, until]).filter(|at| *at > now).min()
    }

    /// Whether no further silence may be made.
    pub fn is_full(&self, now: Timestamp) -> bool {
        self.known.values().filter_map(SilenceState::span).filter(|(_, until)| *until > now).count() >= SILENCES_MAX
    }

    /// Drops those that end first, which have ended unless disconnected sites have each made thousands.
    fn make_room(&mut self) {
        if self.known.len() <= 2 * SILENCES_MAX {
            return;
        }
        let mut by_end: Vec<_> = self.iter().map(|(id, known)| (known.span().map(|(_, until)| until), id)).collect();
        by_end.sort_unstable();
        for (_, id) in &by_end[..SILENCES_MAX / 10] {
            self.known.remove(id);
        }
    }
}
