//! Converts incidents and silences to their API form.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_anomaly::Chart;
use vigil_backend::{
    AnomalyChart, AnomalyWindow, DestinationStatus, IncidentAlert, IncidentStatus, IncidentStory, NotificationFailure,
    NotificationStatus, SilenceStatus, TimelineEntryStatus, TimelineEvent,
};
use vigil_model::tree::Content;
use vigil_model::{IncidentId, SilenceId, Timestamp};
use vigil_respond::alerts::AlertDetails;
use vigil_respond::{
    Action, ActionKind, Case, Decision, Destination, End, Ending, Incident, Labels, Mute, Notifier, Reach, Recorded,
    Settings, SilenceState, State, TimelineEntry,
};

use crate::alerts::assets::shown_affected;
use crate::base::cluster::members::Members;

/// Other incidents that a notification in a timeline names.
const GROUPED_MAX: usize = 20;

/// Returns the ongoing and the recent incidents, most recently changed first.
pub(super) fn recent_incidents(notifier: &Notifier, now: Timestamp) -> Vec<IncidentStatus> {
    with_cases(notifier, notifier.recent_incidents(now), now).into_iter().map(|(_, status)| status).collect()
}

/// Returns one incident, by its id or an alias.
pub(super) fn incident(notifier: &Notifier, id: &IncidentId, now: Timestamp) -> Option<IncidentStatus> {
    let (incident, _) = notifier.incident(id, now)?;
    let mut all = notifier.recent_incidents(now);
    all.push(incident.clone());
    let inhibitor = notifier.inhibited(&all).pop().flatten();
    Some(status(notifier, &incident, inhibitor, now))
}

/// Returns the status of each of these incidents with its case, most recently changed first.
pub(super) fn with_cases(
    notifier: &Notifier,
    mut all: Vec<Incident>,
    now: Timestamp,
) -> Vec<(Arc<Case>, IncidentStatus)> {
    all.sort_by_key(|incident| (std::cmp::Reverse(incident.changed), incident.id));
    let inhibited = notifier.inhibited(&all);
    all.iter()
        .zip(inhibited)
        .map(|(incident, by)| (incident.case.clone(), status(notifier, incident, by, now)))
        .collect()
}

/// Returns an incident with its timeline, by id or alias.
pub(super) fn with_timeline(
    notifier: &Notifier,
    members: &Members,
    id: &IncidentId,
    now: Timestamp,
) -> Option<IncidentStory> {
    let (incident, moments) = notifier.incident(id, now)?;
    let shown = self::incident(notifier, id, now)?;
    let settings = notifier.settings();
    // By notification, channel and sender; the last one stays.
    let failures = notifier.memory().failures();
    let failures: BTreeMap<_, _> = failures.map(|(by, it)| ((it.notice, &it.via, by.author()), (by, it))).collect();
    let notification = |moment: &TimelineEntry| {
        let TimelineEntry::Done(recorded) = moment else { return None };
        let (ActionKind::Attempt(sent) | ActionKind::Sent(sent)) = &recorded.action.kind else { return None };
        let is_attempt = matches!(recorded.action.kind, ActionKind::Attempt(_));
        let reach = (!is_attempt).then(|| notifier.reach(sent));
        let failure = match reach {
            None => failures.get(&(sent.notice, &sent.via, recorded.author())),
            // Any member may have got the provider's report.
            Some(Reach::NoOne) => {
                failures.values().filter(|(_, it)| it.notice == sent.notice).max_by_key(|(by, _)| by.key())
            }
            Some(_) => None,
        };
        let others = sent.notified.iter().filter(|item| !incident.names.contains(&item.incident));
        Some(NotificationStatus {
            notice: sent.notice.to_string(),
            receiver: settings.channel_name(&sent.receiver),
            status: sent.status.to_string(),
            repeat: sent.repeat,
            unconfirmed: reach == Some(Reach::Unreported),
            grouped: others.take(GROUPED_MAX).map(|item| item.incident.to_string()).collect(),
            failed: failure.map(|(recorded, failure)| NotificationFailure {
                tries: failure.attempts(),
                refused: failure.refused,
                error: recorded.action.note.clone(),
            }),
        })
    };
    let entry = |moment| {
        Some(TimelineEntryStatus { notification: notification(moment), ..timeline_entry(moment, members, settings)? })
    };
    Some(IncidentStory {
        incident: shown,
        evidence: incident.evidence().iter().map(ToString::to_string).collect(),
        timeline: moments.iter().filter_map(entry).collect(),
        why: notifier.why(id, now),
        anomaly: incident.case.chart.as_deref().map(anomaly_chart),
    })
}

fn anomaly_chart(chart: &Chart) -> AnomalyChart {
    let windows = chart.points.iter().enumerate().map(|(index, point)| AnomalyWindow {
        from: Timestamp(chart.start + index as i64 * chart.step).to_string(),
        seen: point.seen,
        expected: point.expected,
        anomaly: chart.unusual.contains(&index),
    });
    AnomalyChart {
        measure: chart.measure.clone(),
        window_ms: Timestamp(chart.step).millis(),
        windows: windows.collect(),
    }
}

pub(super) fn status(
    notifier: &Notifier,
    incident: &Incident,
    by: Option<IncidentId>,
    now: Timestamp,
) -> IncidentStatus {
    let episode = &incident.case.episode;
    let labels = &incident.case.labels;
    let until = match &incident.state {
        State::Acknowledged(taken) => taken.until,
        State::Silenced { until, .. } => Some(*until),
        _ => None,
    };
    let silenced_by = match &incident.state {
        State::Silenced { by, .. } => by.iter().map(ToString::to_string).collect(),
        _ => Vec::new(),
    };
    let ends = incident.fresh.plus_millis(notifier.settings().resolve_after);
    let goes_on = matches!(incident.state, State::Open | State::Acknowledged(_) | State::Silenced { .. });
    let others = incident.names.iter().filter(|name| **name != incident.id);
    let destinations = notifier.settings().destinations_of(&incident.case, now);
    IncidentStatus {
        id: incident.id.to_string(),
        aliases: others.map(ToString::to_string).collect(),
        rule: episode.rule.clone(),
        title: episode.title.clone(),
        description: incident.case.description.clone(),
        severity: episode.severity.into(),
        state: incident.state.name().into(),
        reason: incident.end_reason().map(|reason| reason.name().into()),
        phase: incident.phase().map(|phase| phase.name().into()),
        labels: labels.clone(),
        hosts: incident.case.host_names().map(str::to_owned).collect(),
        from: episode.from.to_string(),
        to: episode.to.to_string(),
        changed: incident.changed.to_string(),
        ends: (goes_on && incident.case.ending != Ending::WhenReported).then(|| ends.to_string()),
        events: episode.count,
        assigned: incident.assigned.clone().filter(|name| !name.is_empty()),
        taken_by: incident.taken_by.clone(),
        until: until.map(|until| until.to_string()),
        silenced_by,
        inhibited_by: by.iter().map(ToString::to_string).collect(),
        policies: destinations.iter().filter_map(|to| to.policy.clone()).collect(),
        receivers: destinations.into_iter().filter_map(|to| to.receiver).collect(),
        alert: incident.case.alert.as_deref().map(|details| alert(details, &episode.rule)),
        assets: incident.case.assets.iter().map(|affected| shown_affected(affected, notifier.settings())).collect(),
    }
}

fn alert(details: &AlertDetails, rule: &str) -> IncidentAlert {
    let AlertDetails { labels, annotations, expr, generator_url } = details.clone();
    if expr.is_empty() {
        let expr = vigil_metrics::rules::expr_of_url(&generator_url).unwrap_or_default();
        return IncidentAlert { expr, labels, annotations, file: String::new(), generator_url };
    }
    let origin = rule.split_once('/').map_or(rule, |(file, _)| file);
    let has_no_file = origin.starts_with(Case::WORKFLOW_ORIGIN) || origin.starts_with(Case::CHECK_ORIGIN);
    let file = if has_no_file { String::new() } else { origin.to_owned() };
    IncidentAlert { expr, labels, annotations, file, generator_url }
}

fn timeline_entry(moment: &TimelineEntry, members: &Members, settings: &Settings) -> Option<TimelineEntryStatus> {
    let plain = |at: &Timestamp, what: TimelineEvent| TimelineEntryStatus {
        at: at.to_string(),
        what,
        ..TimelineEntryStatus::default()
    };
    match moment {
        TimelineEntry::Began(at) => Some(plain(at, TimelineEvent::Began)),
        TimelineEntry::LastEvidence(at) => Some(plain(at, TimelineEvent::Evidence)),
        TimelineEntry::Ended(End { at, reason }) => {
            Some(TimelineEntryStatus { about: reason.phrase(), ..plain(at, TimelineEvent::Ended) })
        }
        TimelineEntry::Done(recorded) => action_entry(recorded, members, settings),
    }
}

fn action_entry(recorded: &Recorded, members: &Members, settings: &Settings) -> Option<TimelineEntryStatus> {
    let Action { at, by, note, kind, .. } = &recorded.action;
    let (what, about) = match kind {
        ActionKind::Incident(_, decision) => decided(decision),
        ActionKind::FollowUp(..) => {
            let by = members.name(&recorded.author());
            let note = settings.describe_action(&recorded.action);
            return Some(TimelineEntryStatus {
                at: at.to_string(),
                what: TimelineEvent::Noted,
                by,
                note,
                ..TimelineEntryStatus::default()
            });
        }
        ActionKind::Escalated(step) => {
            let about = format!("to {} of {}: {}", step.stage, step.policy, settings.describe_pages(step));
            (TimelineEvent::Escalated, about)
        }
        ActionKind::Attempt(sent) => (TimelineEvent::Telling, settings.channel_name(&sent.via)),
        ActionKind::Sent(sent) => (TimelineEvent::Told, settings.channel_name(&sent.via)),
        ActionKind::Silence(_) | ActionKind::EndSilence(..) | ActionKind::ExpireSilence(_) | ActionKind::Failed(_) => {
            return None;
        }
    };
    let by = if by.is_empty() { members.name(&recorded.author()) } else { by.clone() };
    let note = match kind {
        ActionKind::Escalated(step) if !step.unheard.is_empty() => {
            let mut names: Vec<String> = step.unheard.iter().map(|node| members.name(node)).collect();
            names.sort_unstable();
            format!("while cut off from {}", names.join(", "))
        }
        _ => note.clone(),
    };
    Some(TimelineEntryStatus { at: at.to_string(), what, about, by, note, notification: None })
}

fn decided(decision: &Decision) -> (TimelineEvent, String) {
    match decision {
        Decision::Acknowledge(until) => {
            (TimelineEvent::Acknowledged, until.map_or_else(String::new, |at| format!("until {at}")))
        }
        Decision::Unacknowledge => (TimelineEvent::Unacknowledged, String::new()),
        Decision::Resolve => (TimelineEvent::Resolved, String::new()),
        Decision::Reopen => (TimelineEvent::Reopened, String::new()),
        Decision::Assign(to) => (TimelineEvent::Assigned, format!("to {to}")),
        Decision::Refer(policy) => (TimelineEvent::Escalated, format!("to the policy {policy}")),
        Decision::Note => (TimelineEvent::Noted, String::new()),
    }
}

/// Returns all known silences, newest first.
pub(super) fn silences(notifier: &Notifier, now: Timestamp) -> Vec<SilenceStatus> {
    let all = notifier.memory().silences().iter();
    let mut shown: Vec<_> = all.filter_map(|(id, known)| silence(id, known, now)).collect();
    shown.sort_by(|one, other| (&other.changed, &other.id).cmp(&(&one.changed, &one.id)));
    shown
}

/// Returns `None` while only the end of the silence is known locally.
fn silence(id: SilenceId, known: &SilenceState, now: Timestamp) -> Option<SilenceStatus> {
    let (made, silence) = known.made.as_ref()?;
    let state = match known.span() {
        Some(_) if known.is_active(now) => vigil_backend::SilenceState::Active,
        Some((from, _)) if now < from => vigil_backend::SilenceState::Pending,
        _ => vigil_backend::SilenceState::Expired,
    };
    let ended = known.expired.as_ref().or(known.end.as_ref().map(|(_, signature)| signature));
    let until = known.end.as_ref().map_or(silence.until, |(end, _)| silence.until.min(*end));
    let until = known.expired.as_ref().map_or(until, |expired| until.min(expired.at));
    Some(SilenceStatus {
        id: id.to_string(),
        state,
        tests: silence.tests.iter().map(ToString::to_string).collect(),
        from: silence.from.to_string(),
        until: until.to_string(),
        by: made.by.clone(),
        comment: made.note.clone(),
        changed: ended.map_or(made.at, |ended| ended.at.max(made.at)).to_string(),
        expired_by: ended.map(|ended| ended.by.clone()),
        warning: None,
        run_workflows: silence.runs_workflows,
    })
}

/// Every receiver, with the kinds of its channels.
pub(super) fn receivers(settings: &Settings) -> BTreeMap<String, Vec<String>> {
    let kind = |id: &String| match &settings.receivers.get(id)?.channel.content {
        Content::Map(entries) => entries.first().map(|entry| entry.key.clone()),
        _ => None,
    };
    settings.names.iter().map(|(name, ids)| (name.clone(), ids.iter().filter_map(kind).collect())).collect()
}

/// Returns the receivers that would be notified of an incident with these labels.
pub(super) fn route(
    notifier: &Notifier,
    labels: Labels,
    maintenance: Vec<Mute>,
    now: Timestamp,
) -> Vec<DestinationStatus> {
    let settings = notifier.settings();
    let shown = |to: Destination| DestinationStatus {
        receiver: to.receiver,
        policy: to.policy,
        route: settings.routes[to.route].tests.iter().map(ToString::to_string).collect(),
        muted_by: to.muted_by,
        mutes: Vec::new(),
    };
    let assets = vigil_respond::assets::named_by(&labels, notifier.inventory());
    let mut destinations: Vec<_> = settings.destinations_with(&labels, &assets, now).into_iter().map(shown).collect();
    let mutes = [maintenance, notifier.mutes_of(&Case::imagined(labels, assets), now)].concat();
    destinations.iter_mut().for_each(|destination| super::mutes::add_to(destination, &mutes));
    destinations
}
