//! Lists the targets that a caller may see, without credentials.

use vigil_backend::{ActiveTarget, Covered, DroppedTarget, TargetHealth, TargetList, scrub_secrets};
use vigil_ingest::{Event, Pipeline};
use vigil_metrics::query::SeriesScope;
use vigil_metrics::scrape::turns::Health;
use vigil_model::units::duration_text;
use vigil_model::{RecordBuilder, Timestamp, Value};
use vigil_net::names_a_secret;
use vigil_promql::{LabelSet, METRIC_NAME};

use super::state::{Overview, TrackedTarget};
use crate::base::clock;

const MASK: &str = "***";
/// Prometheus's time of a scrape that has not happened.
const NEVER: &str = "0001-01-01T00:00:00Z";
/// Replaces an error that names a series, which may be outside the caller's scope.
const WITHHELD_ERROR: &str = "a series is invalid or exceeds a limit; a token without a filter shows which";

/// `pipeline` scrubs the labels of series, so it also scrubs those of their targets.
pub(super) fn list(overview: &Overview, scope: &SeriesScope, pipeline: &Pipeline) -> Covered<TargetList> {
    let active_targets = overview.active.iter().filter_map(|target| show_active(target, scope, pipeline)).collect();
    let mut list = TargetList { active_targets, ..TargetList::default() };
    // The rest has no final labels that a scope could be compared with.
    if !scope.is_unlimited() {
        return Covered::new(list, Vec::new());
    }
    for dropped in &overview.dropped {
        list.dropped_target_counts.insert(dropped.job.clone(), dropped.count);
        list.dropped_targets.extend(dropped.first.iter().map(|labels| DroppedTarget {
            discovered_labels: show_discovered(labels, pipeline),
            scrape_pool: dropped.job.clone(),
        }));
    }
    Covered::new(list, overview.problems.iter().map(|problem| scrub_secrets(problem)).collect())
}

fn show_active(tracked: &TrackedTarget, scope: &SeriesScope, pipeline: &Pipeline) -> Option<ActiveTarget> {
    let assignment = &tracked.assignment;
    let target = &assignment.target;
    let mut labels = target.external_labels.clone();
    labels.extend(target.labels.clone());
    let labels = scrub_labels(&labels, pipeline);
    if !admits_series_up(scope, &labels) {
        return None;
    }
    let state = tracked.state.lock().clone();
    let last_error = match state.error() {
        Some(error) if error.names_series && !scope.is_unlimited() => WITHHELD_ERROR.to_owned(),
        Some(error) => scrub_secrets(&error.message),
        None => String::new(),
    };
    let discovered_labels =
        if scope.is_unlimited() { show_discovered(&assignment.discovered_labels, pipeline) } else { LabelSet::new() };
    let url = show_url(&target.url);
    let attempt = state.attempt.as_ref();
    Some(ActiveTarget {
        discovered_labels,
        labels,
        scrape_pool: assignment.pool.job.name.clone(),
        scrape_url: url.clone(),
        global_url: url,
        last_error,
        last_scrape: attempt.map_or(NEVER.to_owned(), |attempt| Timestamp::from_millis(attempt.time).to_string()),
        last_scrape_duration: attempt.map_or(0.0, |attempt| attempt.duration.as_secs_f64()),
        health: match state.health() {
            Some(Health::Up) => TargetHealth::Up,
            Some(Health::Down) => TargetHealth::Down,
            None => TargetHealth::Pending,
        },
        scrape_interval: duration_text(target.interval),
        scrape_timeout: duration_text(target.timeout),
        scraped_by: state.recorder.map(|recorder| recorder.node).unwrap_or_default(),
        standby: state.is_standby,
    })
}

fn admits_series_up(scope: &SeriesScope, labels: &LabelSet) -> bool {
    let value_of = |name: &str| if name == METRIC_NAME { "up" } else { labels.get(name).map_or("", String::as_str) };
    scope.matchers().iter().all(|matcher| matcher.test.holds(value_of(&matcher.label)))
}

fn scrub_labels(labels: &LabelSet, pipeline: &Pipeline) -> LabelSet {
    let mut fields = RecordBuilder::new();
    labels.iter().for_each(|(name, value)| fields.push(name, Value::Str(value)));
    let now = clock::now();
    pipeline.scrub(&mut Event { fields: &mut fields, time: now, time_assumed: true, now });
    fields.iter().filter_map(|(name, value)| Some((name.to_owned(), value.as_str()?.to_owned()))).collect()
}

/// These labels include the URL's parameters, and whatever a file of targets passes to the rules.
fn show_discovered(labels: &LabelSet, pipeline: &Pipeline) -> LabelSet {
    let mut shown = scrub_labels(labels, pipeline);
    shown.iter_mut().for_each(|(name, value)| *value = show_value(name, value));
    shown
}

fn show_value(name: &str, value: &str) -> String {
    if name == "__meta_url" {
        return show_url(value);
    }
    show_parameter(name, value)
}

fn show_parameter(name: &str, value: &str) -> String {
    if names_a_secret(name) { MASK.to_owned() } else { scrub_secrets(value) }
}

fn show_url(url: &str) -> String {
    let Some((base, query)) = url.split_once('?') else { return scrub_secrets(url) };
    let mut shown = url::form_urlencoded::Serializer::new(String::new());
    for (name, value) in url::form_urlencoded::parse(query.as_bytes()) {
        shown.append_pair(&name, &show_parameter(&name, &value));
    }
    format!("{}?{}", scrub_secrets(base), shown.finish())
}
