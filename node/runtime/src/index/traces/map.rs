//! Builds the service map from the summaries of a time range.

use std::collections::{BTreeMap, BTreeSet};

use vigil_backend::{CallStatistics, Missing, OperationStatistics, ServiceEdge, ServiceMap, ServiceStatistics};
use vigil_index::QueryError;
use vigil_model::Timestamp;
use vigil_query::TimeRange;
use vigil_traces::Kind;
use vigil_traces::statistics::{Calls, ID_PLACEHOLDER, OTHER_NAMES, STEP_MS, Subject, Summary, step_of};

use super::catalog::{Spans, times_of};
use super::periods::Counted;

impl Spans<'_> {
    /// `missing` has the members whose latest spans have not arrived.
    pub(super) fn service_map(&self, asked: TimeRange, mut missing: Vec<Missing>) -> Result<ServiceMap, QueryError> {
        let steps = step_of(asked.from)..step_of(Timestamp(asked.to.0.saturating_sub(1))) + 1;
        let times = times_of(&steps);
        let mut total = Summary::default();
        let mut bytes = 0;
        let (warnings, unlisted) = self.summaries(&steps, steps.end, Counted::AtStart, &mut |_, summary| {
            total.merge(summary);
            let before = std::mem::replace(&mut bytes, total.memory_bytes());
            bytes - before
        })?;
        missing.extend(unlisted);
        missing.extend(self.gaps(&times));
        Ok(ServiceMap {
            from: times.from.to_string(),
            to: times.to.to_string(),
            complete: missing.iter().all(|missing| missing.is_accepted_loss()) && warnings.is_empty(),
            missing,
            warnings: warnings.into_iter().chain(merged_names(&total)).collect(),
            ..lists(&total, ((steps.end - steps.start) * STEP_MS) as f64 / 1e3)
        })
    }
}

/// Returns a warning for each service that has more names than are told apart. All of its calls are still counted.
fn merged_names(total: &Summary) -> BTreeSet<String> {
    let outcome = format!("so further ones are merged under {ID_PLACEHOLDER} or {OTHER_NAMES}");
    let warning = |subject: &Subject| match subject {
        Subject::Operation { service, .. } => {
            Some(format!("the service {service} has too many span names, {outcome}; move the ids to attributes"))
        }
        Subject::Edge { client, .. } => {
            Some(format!("the service {client} calls too many addresses, {outcome}; set peer.service"))
        }
        Subject::Service(_) => None,
    };
    total.iter().filter(|(_, calls)| calls.is_merged).filter_map(|(subject, _)| warning(subject)).collect()
}

#[derive(Default)]
struct Service<'a> {
    entering: Calls,
    /// Each with all its statuses.
    operations: BTreeMap<(&'a str, Kind), Calls>,
}

fn lists(total: &Summary, seconds: f64) -> ServiceMap {
    let mut map = ServiceMap::default();
    let mut services: BTreeMap<&str, Service<'_>> = BTreeMap::new();
    for (subject, calls) in total.iter() {
        match subject {
            Subject::Operation { service, name, kind, .. } => {
                services.entry(service).or_default().operations.entry((name, *kind)).or_default().merge(calls);
            }
            Subject::Service(service) => services.entry(service).or_default().entering.merge(calls),
            Subject::Edge { client, server, connection } => map.edges.push(ServiceEdge {
                client: client.to_string(),
                server: server.to_string(),
                connection_type: connection.name().to_owned(),
                statistics: statistics(calls, seconds),
            }),
        }
    }
    for (service, Service { entering, operations }) in services {
        map.services.push(ServiceStatistics {
            service: service.to_owned(),
            spans: operations.values().map(|calls| calls.count).sum::<f64>().round() as u64,
            statistics: statistics(&entering, seconds),
        });
        map.operations.extend(operations.into_iter().map(|((name, kind), calls)| OperationStatistics {
            service: service.to_owned(),
            name: name.to_owned(),
            kind: kind.name().to_owned(),
            merged: calls.is_merged,
            statistics: statistics(&calls, seconds),
        }));
    }
    map
}

fn statistics(calls: &Calls, seconds: f64) -> CallStatistics {
    CallStatistics {
        calls: calls.count.round() as u64,
        errors: calls.errors.round() as u64,
        rate: calls.count / seconds,
        mean_ns: (calls.total_ns / calls.count.max(1.0)) as u64,
        p50_ns: calls.quantile_ns(0.5).unsigned_abs(),
        p95_ns: calls.quantile_ns(0.95).unsigned_abs(),
        p99_ns: calls.quantile_ns(0.99).unsigned_abs(),
    }
}
