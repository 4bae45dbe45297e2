//! Translates a resource into the labels `job` and `instance`, and the series `target_info`.

use std::collections::BTreeMap;

use vigil_ingest::protocols::otlp::metrics::Attributes;
use vigil_promql::{Label, LabelSet, METRIC_NAME};

use super::names::{NamelessAttribute, labels_of};
use crate::push::{Collector, PushError};
use crate::{Metadata, MetricType, Point};

const TARGET_INFO: &str = "target_info";
/// The length of the periods that get a sample of `target_info`: half of PromQL's lookback.
const PERIOD_MILLIS: i64 = 150_000;

/// The source of some metrics.
#[derive(Default)]
pub(super) struct Target {
    /// `job` and `instance`, as far as they are known.
    pub(super) identity: LabelSet,
    /// The resource's other attributes.
    details: LabelSet,
    /// The attributes that become labels of every series.
    pub(super) promoted: LabelSet,
    /// The position of `details` among the resources of the samples, once a series needs it.
    resource: Option<usize>,
    /// The time of the earliest point in each period, so that every point finds `target_info` when it looks back.
    earliest_by_period: BTreeMap<i64, i64>,
    latest_time: i64,
}

impl Target {
    pub(super) fn of(attributes: Attributes, promoted: &[String]) -> Result<Target, NamelessAttribute> {
        let promoted = labels_of(attributes.iter().filter(|(name, _)| promoted.contains(name)).cloned().collect())?;
        let mut namespace = None;
        let mut service = None;
        let mut identity = LabelSet::new();
        let mut others = Vec::new();
        for (name, value) in attributes {
            match name.as_str() {
                _ if value.is_empty() => {}
                "service.namespace" => namespace = Some(value),
                "service.name" => service = Some(value),
                "service.instance.id" => {
                    identity.insert("instance".to_owned(), value);
                }
                _ => others.push((name, value)),
            }
        }
        if let Some(service) = service {
            let prefix = namespace.map(|namespace| format!("{namespace}/")).unwrap_or_default();
            identity.insert("job".to_owned(), prefix + &service);
        }
        Ok(Target { identity, promoted, details: labels_of(others)?, ..Target::default() })
    }

    /// Returns the position of its resource; `None` if `job` and `instance` say all about it.
    pub(super) fn resource(&mut self, collector: &mut Collector<'_>) -> Result<Option<usize>, PushError> {
        if self.resource.is_none() && !self.details.is_empty() {
            self.resource = Some(collector.add_resource(&self.details)?);
        }
        Ok(self.resource)
    }

    /// Records that the target has a point at this time.
    pub(super) fn observe(&mut self, time: i64) {
        let earliest = self.earliest_by_period.entry(time.div_euclid(PERIOD_MILLIS)).or_insert(time);
        *earliest = time.min(*earliest);
        self.latest_time = self.latest_time.max(time);
    }

    /// Adds `target_info`, unless it would say nothing or no series could be joined with it.
    pub(super) fn add_info(mut self, collector: &mut Collector<'_>) -> Result<(), PushError> {
        if self.details.is_empty() || self.identity.is_empty() || self.earliest_by_period.is_empty() {
            return Ok(());
        }
        self.details.append(&mut self.identity);
        self.details.insert(METRIC_NAME.to_owned(), TARGET_INFO.to_owned());
        let mut labels: Vec<Label<'_>> = self.details.iter().map(|(name, value)| (&**name, &**value)).collect();
        let series = collector.add_series(&mut labels)?.expect("the labels have distinct names, and a metric name");
        let mut times: Vec<i64> = self.earliest_by_period.into_values().chain([self.latest_time]).collect();
        times.dedup();
        for time in times {
            collector.add_float(Point { series, time, value: 1.0, start_time: 0 })?;
        }
        collector.add_metadata(Metadata {
            family: TARGET_INFO.to_owned(),
            metric_type: MetricType::Gauge,
            help: "Target metadata".to_owned(),
            unit: String::new(),
        })
    }
}
