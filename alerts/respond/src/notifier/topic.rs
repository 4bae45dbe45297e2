//! Topics group incidents for one receiver, and determine the next notification.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, IncidentId, NoticeId, Timestamp, TopicId};

use super::leads::has_relapsed_since;
use super::messages::MessageKind;
use super::survey::{NotificationKind, Survey};
use crate::escalation::PageId;
use crate::incidents::{EndReason, Incident, LastNotified, State};
use crate::limits::NOTICE_INCIDENTS_MAX;
use crate::notice::Status;
use crate::settings::Settings;

/// Incidents that are sent to one receiver together.
pub(super) struct Topic {
    pub(super) id: TopicId,
    /// The index of its route in the settings; `None` if it only has threads to close.
    pub(super) route: Option<usize>,
    pub(super) receiver: String,
    pub(super) wants_resolved: bool,
    /// Whether it tells of incidents that have ended in a thread that goes on.
    pub(super) is_partial_end: bool,
    pub(super) entries: Vec<Entry>,
    /// When the receiver was last notified about this topic.
    pub(super) last_at: Option<Timestamp>,
    /// When the receiver last heard in the threads that need reminders. The end of another incident is no reminder.
    pub(super) reminded_at: Timestamp,
    /// Whether all its incidents are about channels that fail, so that any other channel may carry it.
    pub(super) reports_broken_paging: bool,
    /// Whether its last notification was lost, and is repeated through another channel.
    pub(super) makes_up_for_loss: bool,
    /// Set if it stands for a message that no route causes.
    pub(super) message: Option<MessageKind>,
    /// The channels that have lost that message.
    pub(super) lost_by: Vec<String>,
}

/// The state of one incident for the topic's receiver.
pub(super) struct Entry {
    /// Its index in [`Survey::incidents`].
    pub(super) incident: usize,
    pub(super) last: Option<LastNotified>,
    pub(super) kind: NotificationKind,
    /// When the receiver heard of its end, if that has not closed its thread.
    pub(super) told_end_at: Option<Timestamp>,
}

/// The next notification of a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PendingNotification<'s> {
    pub(super) status: Status,
    /// Why those have ended whose end is news to the receiver.
    pub(super) reason: Option<EndReason>,
    /// Most severe first; never empty.
    pub(super) incidents: Vec<&'s Incident>,
    /// Those of them that the receiver recently learned of in this thread, and that only accompany new ones. While all
    /// members are reachable its record omits them, or a busy topic would record every open incident at each interval.
    pub(super) known: BTreeSet<IncidentId>,
    /// The pages of escalations that it delivers.
    pub(super) pages: BTreeMap<IncidentId, PageId>,
    /// The earliest time to send it.
    pub(super) not_before: Timestamp,
    /// `None` starts a thread.
    pub(super) thread: Option<Thread>,
    /// The last thread about the same incidents. An incident that fires again must not reuse its id.
    previous: Option<NoticeId>,
}

/// Notifications that the receiver shows as one conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Thread {
    /// The notification that started it.
    pub(super) first: NoticeId,
    /// The number of notifications in it so far.
    pub(super) sent: u32,
}

/// Why a topic needs a notification.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    Page,
    NewIncident,
    Reminder,
    AllResolved,
}

impl Occasion {
    fn status(self) -> Status {
        match self {
            Occasion::Page | Occasion::NewIncident | Occasion::Reminder => Status::Firing,
            Occasion::AllResolved => Status::Resolved,
        }
    }

    /// Whether the notification includes entries of this kind.
    fn includes(self, kind: &NotificationKind) -> bool {
        match self {
            Occasion::Page => matches!(kind, NotificationKind::Page(_) | NotificationKind::First),
            Occasion::NewIncident => matches!(kind, NotificationKind::First | NotificationKind::Repeat),
            Occasion::Reminder => *kind == NotificationKind::Repeat,
            Occasion::AllResolved => matches!(kind, NotificationKind::Resolved | NotificationKind::Closing),
        }
    }
}

impl Topic {
    pub(super) fn new(id: TopicId, route: Option<usize>, receiver: String) -> Topic {
        Topic {
            id,
            route,
            receiver,
            wants_resolved: false,
            is_partial_end: false,
            entries: Vec::new(),
            last_at: None,
            reminded_at: Timestamp::MIN,
            reports_broken_paging: false,
            makes_up_for_loss: false,
            message: None,
            lost_by: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, entry: Entry, now: Timestamp) {
        // A sender's fast clock blocks the topic for at most the allowed skew; later times are not trusted at all.
        self.last_at = self.last_at.max(entry.last.map(|last| last.at.min(now)));
        if let (NotificationKind::Repeat, Some(last)) = (&entry.kind, entry.last) {
            self.reminded_at = self.reminded_at.max(last.repeated_at.min(now));
        }
        self.entries.push(entry);
    }

    /// Moves the incidents that have ended to a topic of their own, if others keep the thread open. A paging service
    /// has only one alert for the whole thread, and a partial end is not worth a call.
    pub(super) fn split_off_ends(&mut self, incidents: &[Incident], settings: &Settings) -> Option<Topic> {
        let receiver = settings.present_or_former(&self.receiver).filter(|receiver| receiver.resolved)?;
        if receiver.is_alarming() || !self.is_known_to_go_on(incidents) {
            return None;
        }
        let ends: Vec<Entry> = self.entries.extract_if(.., |entry| entry.kind == NotificationKind::Resolved).collect();
        let first_announced = ends.iter().filter_map(|entry| entry.last).map(|last| last.at).min()?;
        let last_told = self.entries.iter().filter_map(|entry| entry.told_end_at).max();
        let hash = Hash::of("vigil partial end v1", &self.id.0);
        let topic = Topic::new(TopicId(std::array::from_fn(|at| hash.0[at])), self.route, self.receiver.clone());
        let last_at = last_told.max(Some(first_announced));
        Some(Topic { entries: ends, last_at, wants_resolved: true, is_partial_end: true, ..topic })
    }

    /// Returns the next notification, if any. `pending_since` is when this node first saw that one is needed.
    pub(super) fn notification<'s>(
        &self,
        survey: &'s Survey,
        settings: &Settings,
        pending_since: Timestamp,
    ) -> Option<PendingNotification<'s>> {
        let route = settings.route(self.route);
        let occasion = self.occasion(survey)?;
        let not_before = match occasion {
            // The policy has done the grouping and the waiting.
            Occasion::Page => pending_since,
            Occasion::NewIncident => {
                // A reminder has been pending since the last notification, but each member may have noticed that later.
                let is_reminded = self.entries.iter().any(|entry| entry.kind == NotificationKind::Repeat);
                let after_grouping =
                    if is_reminded { self.after_last(route.wait) } else { pending_since.plus_millis(route.wait) };
                if self.may_skip_interval(survey) || settings.groups_checks(route) && self.has_new_check(survey) {
                    after_grouping
                } else {
                    after_grouping.max(self.after_last(route.interval))
                }
            }
            Occasion::Reminder if self.makes_up_for_loss => pending_since,
            Occasion::Reminder => self.reminded_at.plus_millis(route.repeat),
            // The others may be ending too, and then one notification tells it all.
            Occasion::AllResolved if self.is_partial_end => {
                pending_since.plus_millis(route.wait).max(self.after_last(route.interval))
            }
            Occasion::AllResolved if self.only_closes() || self.was_told_after_end(survey) => pending_since,
            Occasion::AllResolved => self.after_last(route.interval),
        };
        let incidents = self.worst_first(survey, occasion);
        let open = if occasion == Occasion::AllResolved { self.to_close() } else { self.to_continue(survey) };
        let thread = open.map(|last| Thread { first: last.thread, sent: last.repeat.saturating_add(1) });
        let included = self.entries.iter().filter(|entry| occasion.includes(&entry.kind));
        let previous = included.filter_map(|entry| entry.last).max().map(|last| last.thread);
        let known = match thread {
            Some(thread) if occasion == Occasion::NewIncident => {
                self.recently_notified(survey, thread.first, route.repeat)
            }
            _ => BTreeSet::new(),
        };
        let page_of = |entry: &Entry| Some((survey.incidents[entry.incident].id, entry.page()?));
        let pages = self.entries.iter().filter_map(page_of).collect();
        let untold_ends = self.entries.iter().filter(|entry| entry.kind == NotificationKind::Resolved);
        let reason = untold_ends.filter_map(|entry| survey.incidents[entry.incident].end_reason()).max();
        let status = occasion.status();
        Some(PendingNotification { status, reason, incidents, known, pages, not_before, thread, previous })
    }

    /// Returns the most urgent reason for a notification.
    fn occasion(&self, survey: &Survey) -> Option<Occasion> {
        let has = |kind: NotificationKind| self.entries.iter().any(|entry| entry.kind == kind);
        if self.entries.iter().any(|entry| entry.page().is_some()) {
            return Some(Occasion::Page);
        }
        if has(NotificationKind::First) {
            return Some(Occasion::NewIncident);
        }
        if has(NotificationKind::Repeat) {
            return Some(Occasion::Reminder);
        }
        // A resolution closes the whole thread, so it waits for acknowledged and silenced incidents too.
        if self.wants_resolved && self.entries.iter().any(Entry::is_end) && !self.is_known_to_go_on(&survey.incidents) {
            return Some(Occasion::AllResolved);
        }
        None
    }

    /// Whether the receiver knows of an incident of this topic that is ongoing.
    fn is_known_to_go_on(&self, incidents: &[Incident]) -> bool {
        self.entries.iter().any(|entry| entry.is_known_to_go_on(incidents))
    }

    /// Whether the receiver knows of all ends, and only a thread has yet to be closed.
    pub(super) fn only_closes(&self) -> bool {
        let mut ends = self.entries.iter().filter(|entry| entry.is_end()).peekable();
        ends.peek().is_some() && ends.all(|entry| entry.kind == NotificationKind::Closing)
    }

    /// Whether new incidents are notified without waiting for the topic's interval.
    fn may_skip_interval(&self, survey: &Survey) -> bool {
        // A new incident opens a thread at once, as does a relapse. One that evidence keeps reopening waits.
        let is_news = |it: &Entry| it.last.is_none() || has_relapsed_since(&survey.incidents[it.incident], it.last);
        let has_news = self.entries.iter().any(|entry| entry.kind == NotificationKind::First && is_news(entry));
        let opens_thread = !self.is_known_to_go_on(&survey.incidents) && has_news;
        opens_thread || self.was_last_notification_full()
    }

    /// Checks that fail in the same minute may be unrelated, and an outage may be over before the interval is.
    fn has_new_check(&self, survey: &Survey) -> bool {
        let mut new = self.entries.iter().filter(|entry| entry.kind == NotificationKind::First);
        new.any(|entry| {
            let incident = &survey.incidents[entry.incident];
            incident.case.check().is_some() && (entry.last.is_none() || has_relapsed_since(incident, entry.last))
        })
    }

    /// Whether the incidents were already over when the receiver learned of them.
    fn was_told_after_end(&self, survey: &Survey) -> bool {
        self.entries.iter().filter(|entry| entry.kind == NotificationKind::Resolved).all(|entry| {
            let incident = &survey.incidents[entry.incident];
            matches!(incident.state, State::Resolved(_))
                && entry.last.is_some_and(|last| last.as_of >= incident.changed)
        })
    }

    /// Returns the time `millis` after the last notification, or the earliest time if there was none.
    fn after_last(&self, millis: i64) -> Timestamp {
        self.last_at.map_or(Timestamp::MIN, |last| last.plus_millis(millis))
    }

    /// Whether the last notification had no room for more. The rest of a burst then follows without the interval.
    fn was_last_notification_full(&self) -> bool {
        let included = self.entries.iter().filter(|entry| entry.last.is_some_and(|last| Some(last.at) == self.last_at));
        included.count() >= NOTICE_INCIDENTS_MAX
    }

    /// Returns the open incidents that were notified in `thread` less than `repeat` before the topic's last notification.
    fn recently_notified(&self, survey: &Survey, thread: NoticeId, repeat: i64) -> BTreeSet<IncidentId> {
        let is_recent = |last: LastNotified| last.thread == thread && Some(last.at.plus_millis(repeat)) > self.last_at;
        let open = self.entries.iter().filter(|entry| entry.kind == NotificationKind::Repeat);
        open.filter(|entry| entry.last.is_some_and(is_recent))
            .map(|entry| survey.incidents[entry.incident].id)
            .collect()
    }

    /// Returns the thread that is open at the receiver: the earliest not yet reported as resolved or, if the receiver
    /// gets no resolutions, the earliest still ongoing.
    fn to_continue(&self, survey: &Survey) -> Option<LastNotified> {
        let awaits_end = |entry: &Entry| self.wants_resolved && entry.kind == NotificationKind::Resolved;
        self.earliest_thread(|entry| awaits_end(entry) || entry.is_known_to_go_on(&survey.incidents))
    }

    /// Returns the thread that the next resolution closes. If there are several, each gets one.
    pub(super) fn to_close(&self) -> Option<LastNotified> {
        self.earliest_thread(|entry| entry.is_end() && !self.is_partial_end)
    }

    fn earliest_thread(&self, is_wanted: impl Fn(&Entry) -> bool) -> Option<LastNotified> {
        let wanted = self.entries.iter().filter(|entry| is_wanted(entry));
        wanted.filter_map(|entry| entry.last).min_by_key(|last| (last.at, last.thread))
    }

    fn worst_first<'s>(&self, survey: &'s Survey, occasion: Occasion) -> Vec<&'s Incident> {
        let rank = |entry: &&Entry| {
            let incident = &survey.incidents[entry.incident];
            (Reverse(incident.case.episode.severity), incident.case.episode.from, incident.id)
        };
        let mut entries: Vec<&Entry> = self.entries.iter().filter(|entry| occasion.includes(&entry.kind)).collect();
        // Beyond the limit, reminders give way to incidents that the receiver does not know.
        entries.sort_by_key(|entry| (entry.kind == NotificationKind::Repeat, rank(entry)));
        entries.truncate(NOTICE_INCIDENTS_MAX);
        entries.sort_by_key(rank);
        entries.into_iter().map(|entry| &survey.incidents[entry.incident]).collect()
    }
}

impl Entry {
    pub(super) fn page(&self) -> Option<PageId> {
        match self.kind {
            NotificationKind::Page(page) => Some(page),
            _ => None,
        }
    }

    pub(super) fn is_end(&self) -> bool {
        matches!(self.kind, NotificationKind::Resolved | NotificationKind::Closing)
    }

    /// Whether the incident is ongoing and the receiver knows that.
    fn is_known_to_go_on(&self, incidents: &[Incident]) -> bool {
        let was_notified = self.last.is_some_and(|last| last.status == Status::Firing);
        was_notified && !incidents[self.incident].state.is_over()
    }
}

impl PendingNotification<'_> {
    /// Returns the notification's id. It is derived from the thread (or else the first incident), the repeat count and
    /// the status, so all nodes compute the same id for the same notification.
    pub(super) fn notice(&self, topic: &TopicId) -> NoticeId {
        let mut bytes = topic.0.to_vec();
        let first = || self.incidents.iter().min_by_key(|incident| (incident.case.episode.from, incident.id));
        match self.thread {
            Some(thread) => bytes.extend_from_slice(&thread.first.0),
            None => {
                bytes.extend_from_slice(&first().expect("a notification has incidents").id.0);
                bytes.extend(self.previous.iter().flat_map(|previous| previous.0));
            }
        }
        bytes.extend_from_slice(&self.thread.map_or(0, |thread| thread.sent).to_le_bytes());
        bytes.extend_from_slice(self.status.name().as_bytes());
        let hash = Hash::of("vigil notice v1", &bytes);
        NoticeId(std::array::from_fn(|at| hash.0[at]))
    }
}
