//! Counts how often each person was paged, and how fast they acknowledged.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::{NoticeId, Timestamp};

use super::split_channel;
use crate::{Action, ActionKind, Decision, Status};

/// Who was notified.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Paged {
    /// The id of an account.
    User(String),
    Receiver(String),
}

/// The pages of one person, or of everybody.
#[derive(Debug, Default)]
pub struct Tally {
    /// Delivered notifications. One about several incidents counts once.
    pub pages: BTreeSet<NoticeId>,
    pub incidents: usize,
    /// For each acknowledged incident, the milliseconds since its first page.
    pub waits: Vec<i64>,
}

/// The pages of a period.
#[derive(Debug, Default)]
pub struct Workload {
    pub total: Tally,
    pub each: BTreeMap<Paged, Tally>,
}

impl Paged {
    fn of(channel: &str) -> Paged {
        match split_channel(channel) {
            Some((account, _)) => Paged::User(account.to_owned()),
            None => Paged::Receiver(channel.split('/').next().unwrap_or(channel).to_owned()),
        }
    }

    /// A user answers a page only in person. Anybody may be behind a receiver.
    fn is_answered_by(&self, actor: &str) -> bool {
        match self {
            Paged::User(account) => actor.strip_prefix("user:") == Some(account.as_str()),
            Paged::Receiver(_) => true,
        }
    }
}

impl Workload {
    /// Adds the actions on one incident, in order. An acknowledgement counts even if it came after the period.
    pub fn add_incident(&mut self, actions: &[&Action], period: &Range<Timestamp>) {
        let mut first_pages: BTreeMap<Paged, Timestamp> = BTreeMap::new();
        // A person can answer before the provider has confirmed the delivery, so a page counts from its last attempt.
        let mut attempts = BTreeMap::new();
        let mut acknowledgements = Vec::new();
        for action in actions {
            match &action.kind {
                ActionKind::Attempt(attempt) => drop(attempts.insert(attempt.notice, action.at)),
                ActionKind::Sent(sent) if sent.status == Status::Firing && period.contains(&action.at) => {
                    let paged = Paged::of(&sent.via);
                    self.total.pages.insert(sent.notice);
                    self.each.entry(paged.clone()).or_default().pages.insert(sent.notice);
                    first_pages.entry(paged).or_insert(*attempts.get(&sent.notice).unwrap_or(&action.at));
                }
                ActionKind::Incident(_, Decision::Acknowledge(_)) => acknowledgements.push(*action),
                _ => {}
            }
        }
        if let Some(first) = first_pages.values().min() {
            self.total.count(*first, acknowledgements.iter().map(|action| action.at));
        }
        for (paged, first) in &first_pages {
            let own = acknowledgements.iter().filter(|action| paged.is_answered_by(&action.by));
            self.each.entry(paged.clone()).or_default().count(*first, own.map(|action| action.at));
        }
    }
}

impl Tally {
    fn count(&mut self, first_page: Timestamp, mut acknowledgements: impl Iterator<Item = Timestamp>) {
        self.incidents += 1;
        let answered = acknowledgements.find(|at| *at >= first_page);
        self.waits.extend(answered.map(|at| at.0.saturating_sub(first_page.0) / 1_000_000));
    }

    /// Returns the median of the waits.
    pub fn median_wait(&self) -> Option<i64> {
        let mut waits = self.waits.clone();
        waits.sort_unstable();
        let upper = waits.get(waits.len() / 2)?;
        Some(upper.midpoint(waits[(waits.len() - 1) / 2]))
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{IncidentId, TopicId};

    use super::*;
    use crate::NoticeRecord;

    fn at(second: u8) -> Timestamp {
        Timestamp(0).plus_millis(i64::from(second) * 1_000)
    }

    fn page(second: u8, via: &str) -> Action {
        let notice = NoticeId([second; 16]);
        let sent = NoticeRecord {
            notice,
            thread: notice,
            topic: TopicId([0; 16]),
            receiver: via.to_owned(),
            via: via.to_owned(),
            status: Status::Firing,
            repeat: 0,
            rank: 0,
            tries: 0,
            notified: Vec::new(),
        };
        Action::new(at(second), "", "", ActionKind::Sent(sent))
    }

    fn acknowledgement(second: u8, by: &str) -> Action {
        let kind = ActionKind::Incident(IncidentId([0; 16]), Decision::Acknowledge(None));
        Action::new(at(second), by, "", kind)
    }

    #[test]
    fn each_person_is_timed_from_their_own_first_page() {
        let mut workload = Workload::default();
        let period = at(10)..at(60);
        let shared = page(10, "person/a/sms");
        let escalated =
            [&shared, &page(20, "person/a/voice"), &page(50, "person/b/sms"), &acknowledgement(70, "user:b")];
        workload.add_incident(&escalated, &period);
        workload.add_incident(&[&shared, &acknowledgement(14, "user:a")], &period);
        workload.add_incident(&[&page(60, "person/c/sms")], &period);
        let shown = |tally: &Tally| (tally.pages.len(), tally.incidents, tally.median_wait());
        assert_eq!(workload.each.values().map(shown).collect::<Vec<_>>(), [(2, 2, Some(4_000)), (1, 1, Some(20_000))]);
        assert_eq!(shown(&workload.total), (3, 2, Some(32_000)));
    }
}
