//! Builds the content of a notification from its incidents.

use std::collections::BTreeSet;

use vigil_assets::Asset;
use vigil_model::NoticeId;

use crate::action::NoticeRecord;
use crate::incidents::{Case, Incident};
use crate::label_matcher::Labels;
use crate::limits::NOTICE_ITEMS_MAX;
use crate::notice::{Notice, Status, belated};
use crate::settings::Settings;

/// Builds the notification for these incidents, which are ordered most severe first.
pub(super) fn notice(notice_record: &NoticeRecord, incidents: &[&Incident], settings: &Settings) -> Notice {
    let alone = incidents.chunks(1).take(NOTICE_ITEMS_MAX).map(|incident| summary(notice_record, incident, settings));
    Notice { members: alone.collect(), ..summary(notice_record, incidents, settings) }
}

/// Merges notifications of one status, most severe first. A reply to the bundle names the thread of the first.
pub(super) fn bundle(id: NoticeId, mut notices: impl Iterator<Item = Notice>) -> Notice {
    let first = notices.next().expect("a bundle has notifications");
    let url = first.base_url.as_ref().map(|url| format!("{url}/incidents"));
    let mut bundle = Notice { id: id.to_string(), is_bundle: true, url, ..first };
    for notice in notices {
        bundle.reason = bundle.reason.max(notice.reason);
        bundle.labels.retain(|name, value| notice.labels.get(name) == Some(value));
        bundle.assets = assets(bundle.assets.iter().chain(&notice.assets));
        bundle.incidents.extend(notice.incidents);
        bundle.members.extend(notice.members);
        bundle.members.truncate(NOTICE_ITEMS_MAX);
    }
    bundle
}

fn summary(notice_record: &NoticeRecord, incidents: &[&Incident], settings: &Settings) -> Notice {
    let url = settings.url.as_deref();
    let worst = incidents.first().expect("a notification has incidents");
    let first = &worst.case.episode;
    let labels = || incidents.iter().map(|incident| &incident.case.labels);
    let reason = incidents.iter().filter_map(|incident| incident.end_reason()).max();
    let episodes = || incidents.iter().map(|incident| &incident.case.episode);
    let is_belated = notice_record.status == Status::Firing && incidents.iter().all(|it| it.state.is_over());
    Notice {
        id: notice_record.notice.to_string(),
        thread: notice_record.thread.to_string(),
        incidents: incidents.iter().map(|incident| incident.id).collect(),
        status: notice_record.status,
        reason: reason.filter(|_| notice_record.status == Status::Resolved),
        severity: first.severity,
        title: if is_belated { belated(&first.title) } else { first.title.clone() },
        rule: first.rule.clone(),
        description: description(&worst.case),
        labels: common(labels()),
        machines: machines(incidents.iter().flat_map(|incident| incident.case.labels_by_host())),
        assets: assets(incidents.iter().flat_map(|incident| &incident.case.assets).map(|affected| &affected.asset)),
        from: episodes().map(|episode| episode.from).min().unwrap_or(first.from),
        to: episodes().map(|episode| episode.to).max().unwrap_or(first.to),
        count: episodes().fold(0, |count, episode| episode.count.saturating_add(count)),
        evidence: first.evidence.clone(),
        acknowledged_by: each_once(
            incidents.iter().flat_map(|incident| &incident.taken_by).map(|by| settings.actor_name(by)),
        ),
        unheard: each_once(episodes().flat_map(|episode| episode.unheard.iter().copied())),
        url: url.map(|url| format!("{url}/incidents/{}", worst.id)),
        repeat: notice_record.repeat,
        base_url: url.map(str::to_owned),
        runbook: worst.case.alert.as_ref().and_then(|alert| alert.annotations.get("runbook_url").cloned()),
        ..Notice::default()
    }
}

fn description(case: &Case) -> String {
    if !(case.lacks_labels && case.is_of_log_rule()) {
        return case.description.clone();
    }
    let notice = "Its events have expired or cannot be read, so this notification cannot name the host or group.";
    format!("{}\n{notice}", case.description).trim_start().to_owned()
}

/// Returns the first distinct assets.
fn assets<'a>(all: impl Iterator<Item = &'a Asset>) -> Vec<Asset> {
    let mut seen = BTreeSet::new();
    all.filter(|asset| seen.insert((asset.kind, asset.name.clone()))).take(NOTICE_ITEMS_MAX).cloned().collect()
}

fn each_once<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    items.collect::<BTreeSet<T>>().into_iter().collect()
}

/// Labels that identify a host or a checked target.
const MACHINES: [&str; 4] = ["host", "host.name", "node", "check"];
/// Maximum number of hosts listed by name. The rest are counted.
const MACHINES_NAMED: usize = 10;

/// Returns the labels that all incidents share.
fn common<'l>(all: impl Iterator<Item = &'l Labels> + Clone) -> Labels {
    let mut common = all.clone().next().cloned().unwrap_or_default();
    for labels in all {
        common.retain(|name, value| labels.get(name) == Some(value));
    }
    common
}

/// Returns the host labels that have several values, with those values listed.
fn machines<'l>(all: impl Iterator<Item = &'l Labels> + Clone) -> Labels {
    let named = |name: &str| {
        let values = each_once(all.clone().filter_map(|labels| labels.get(name).map(String::as_str)));
        (values.len() > 1).then(|| (name.to_owned(), listed(&values)))
    };
    MACHINES.into_iter().filter_map(named).collect()
}

fn listed(values: &[&str]) -> String {
    let (named, rest) = values.split_at(values.len().min(MACHINES_NAMED));
    let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
    named.join(", ") + &more
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machines_of_grouped_incidents_are_named() {
        let labels = |host: usize| {
            let label = |name: &str, value: String| (name.to_owned(), value);
            Labels::from([
                label("host", format!("web-{host:02}")),
                label("rule", "r".into()),
                label("user", host.to_string()),
            ])
        };
        let of = |count: usize| {
            let all: Vec<Labels> = (1..=count).map(labels).collect();
            (machines(all.iter()), common(all.iter()))
        };
        let (machines, common) = of(3);
        assert_eq!(machines, Labels::from([("host".into(), "web-01, web-02, web-03".into())]));
        assert_eq!(
            common,
            Labels::from([("rule".into(), "r".into())]),
            "programs read these: no host is called `a, b`"
        );
        assert!(of(12).0["host"].ends_with("web-10 and 2 more"));
        let (machines, common) = of(1);
        assert_eq!((machines.len(), &*common["host"]), (0, "web-01"));
    }
}
