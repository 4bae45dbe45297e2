//! Ranks rules by the incidents that they opened and the pages that those caused.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_backend::ReportItem;
use vigil_model::{IncidentId, NoticeId, Timestamp};

use super::ITEMS_MAX;
use super::period::Period;

/// The incidents that a node remembers.
pub(crate) struct History {
    pub(crate) incidents: Vec<PastIncident>,
    pub(crate) warnings: Vec<String>,
}

pub(crate) struct PastIncident {
    pub(crate) id: IncidentId,
    pub(crate) rule: String,
    pub(crate) title: String,
    /// The labels that tell it from other incidents of its rule.
    pub(crate) subject: String,
    pub(crate) began: Timestamp,
    /// Delivered notifications that it was firing.
    pub(crate) pages: Vec<(NoticeId, Timestamp)>,
}

impl History {
    pub(super) fn noisiest_rules(&self, period: &Period) -> Vec<ReportItem> {
        self.rank(period, |incidents, range| incidents.iter().filter(|it| range.contains(&it.began)).count())
    }

    /// A notification about several incidents of a rule counts once.
    pub(super) fn frequent_pages(&self, period: &Period) -> Vec<ReportItem> {
        self.rank(period, |incidents, range| {
            let pages = incidents.iter().flat_map(|incident| &incident.pages).filter(|(_, at)| range.contains(at));
            pages.map(|(notice, _)| notice).collect::<BTreeSet<_>>().len()
        })
    }

    fn rank(&self, period: &Period, count: fn(&[&PastIncident], &Range<Timestamp>) -> usize) -> Vec<ReportItem> {
        let mut by_rule: BTreeMap<&str, Vec<&PastIncident>> = BTreeMap::new();
        for incident in &self.incidents {
            by_rule.entry(&incident.rule).or_default().push(incident);
        }
        let item = |incidents: &Vec<&PastIncident>| {
            let counted = incidents.iter().filter(|incident| count(&[incident], &period.0) > 0);
            let latest = counted.max_by_key(|incident| incident.began)?;
            let began = Timestamp(latest.began.0 - latest.began.0.rem_euclid(1_000_000_000));
            Some(ReportItem {
                name: latest.title.clone(),
                value: count(incidents, &period.0) as f64,
                previous: count(incidents, &period.previous()) as f64,
                trend: period.parts().map(|part| count(incidents, &part) as f64).collect(),
                example: if latest.subject.is_empty() { format!("opened at {began}") } else { latest.subject.clone() },
                link: format!("incidents/{}", latest.id),
            })
        };
        let mut items: Vec<ReportItem> = by_rule.values().filter_map(item).collect();
        items.sort_by(|a, b| b.value.total_cmp(&a.value));
        items.truncate(ITEMS_MAX);
        items
    }
}
