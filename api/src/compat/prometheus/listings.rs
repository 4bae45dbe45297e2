//! `series`, `labels`, `label/NAME/values`, `metadata` and `query_exemplars`.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde::Serialize;
use vigil_backend::Covered;
use vigil_metrics::SeriesExemplars;
use vigil_metrics::query::SeriesSearch;
use vigil_promql::LabelSet;

use super::args::Args;
use super::values::{Float, Seconds};
use super::{LABEL_VALUES, LABELS, METADATA, QUERY_EXEMPLARS, SERIES, envelope, prometheus_error};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::{LISTED_SERIES_MAX, SERIES_SELECTORS_MAX};
use crate::schemas::{AnyObject, Operation, json_text};

/// How far back `metadata` looks. Prometheus describes only the metrics of its current targets.
const METADATA_MS: i64 = 24 * 3_600_000;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form(QUERY_EXEMPLARS, Need::Read, exemplars, |op| {
        op.id("promExemplars").summary("Prometheus: list the exemplars of the series that a query selects");
        op.query("query").required().about("PromQL");
        op.with(range_parameters);
        op.response(200).json::<AnyObject>().about("The result, with `warnings` if data may be missing").example(
            json_text!({
                "status": "success",
                "data": [{
                    "seriesLabels": { "__name__": "up", "job": "node" },
                    "exemplars": [{ "labels": { "trace_id": "4bf92f35" }, "value": "0.2", "timestamp": 1769860800 }]
                }]
            }),
        );
        op.default_response().with(prometheus_error);
    });
    api.get_or_form(SERIES, Need::Read, series, |op| {
        op.id("promSeries").summary("Prometheus: list series");
        op.query("match[]").required().about("Series selector; repeatable");
        op.with(range_parameters);
        op.query("limit").about("Maximum number of items");
        op.response(200)
            .json::<AnyObject>()
            .about("The result, with `warnings` if data may be missing")
            .example(json_text!({ "status": "success", "data": [{ "__name__": "up", "job": "node" }] }));
        op.default_response().with(prometheus_error);
    });
    api.get_or_form(LABELS, Need::Read, labels, |op| {
        op.id("promLabels").summary("Prometheus: list label names");
        op.query("match[]").about("Series selector; repeatable");
        op.with(range_parameters);
        op.query("limit").about("Maximum number of items");
        op.response(200)
            .json::<AnyObject>()
            .about("The result, with `warnings` if data may be missing")
            .example(json_text!({ "status": "success", "data": ["__name__", "job"] }));
        op.default_response().with(prometheus_error);
    });
    api.get_or_form(LABEL_VALUES, Need::Read, label_values, |op| {
        op.id("promLabelValues").summary("Prometheus: list the values of a label");
        op.path("name").about("Label name");
        op.query("match[]").about("Series selector; repeatable");
        op.with(range_parameters);
        op.query("limit").about("Maximum number of items");
        op.response(200)
            .json::<AnyObject>()
            .about("The result, with `warnings` if data may be missing")
            .example(json_text!({ "status": "success", "data": ["node"] }));
        op.default_response().with(prometheus_error);
    });
    api.get(METADATA, Need::Read, metadata, |op| {
        op.id("promMetadata").summary("Prometheus: describe the metrics of the last 24 hours");
        op.query("metric").about("Name of one family");
        op.query("limit").about("Maximum number of items");
        op.query("limit_per_metric").about("Maximum number of descriptions of one family");
        op.response(200).json::<AnyObject>().about("The result, with `warnings` if data may be missing").example(
            json_text!({
                "status": "success",
                "data": { "node_load1": [{ "type": "gauge", "help": "1m load average.", "unit": "" }] }
            }),
        );
        op.default_response().with(prometheus_error);
    });
}

fn range_parameters(op: &mut Operation) {
    op.query("start").about("First time, inclusive: Unix seconds or RFC 3339");
    op.query("end").about("Last time, inclusive");
}

/// Lists the labels of the selected series.
async fn series(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    if !args.has_selector() {
        return Err(Failure::parameter("match[]", "is missing; give a selector such as `up`"));
    }
    let search = args.search(None)?;
    let limit = args.limit("limit")?.unwrap_or(usize::MAX).min(LISTED_SERIES_MAX);
    // One more shows whether the list is cut.
    let found = args.run(|backend, scope| backend.series(scope, search, limit + 1)).await?;
    Ok(list(found, Some(limit)))
}

/// Lists the label names of the selected series.
async fn labels(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let search = args.search(None)?;
    let limit = args.limit("limit")?;
    Ok(list(args.run(|backend, scope| backend.label_names(scope, search)).await?, limit))
}

/// Lists the values of one label in the selected series.
async fn label_values(
    State(app): State<Arc<App>>,
    name: Result<Path<String>, PathRejection>,
    request: Request,
) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let Path(name) = name.map_err(|rejection| Failure::parameter("name", rejection.body_text()))?;
    let name = unescaped(&name).unwrap_or(name);
    let search = args.search(None)?;
    let limit = args.limit("limit")?;
    Ok(list(args.run(|backend, scope| backend.label_values(scope, name, search)).await?, limit))
}

fn list<T: Serialize>(mut found: Covered<Vec<T>>, limit: Option<usize>) -> Response {
    envelope::truncate(&mut found.value, limit, &mut found.warnings);
    envelope::annotated(found.value, &found.warnings, &found.infos)
}

/// Decodes a name such as `U__http_2e_method`, in which `_2e_` is a code point and `__` an underscore. Returns `None`
/// for any other name.
fn unescaped(name: &str) -> Option<String> {
    let mut rest = name.strip_prefix("U__")?;
    let mut decoded = String::new();
    while let Some((plain, escaped)) = rest.split_once('_') {
        let (code, after) = escaped.split_once('_')?;
        decoded.push_str(plain);
        decoded.push(if code.is_empty() { '_' } else { char::from_u32(u32::from_str_radix(code, 16).ok()?)? });
        rest = after;
    }
    Some(decoded + rest)
}

#[derive(Serialize)]
struct Description {
    #[serde(rename = "type")]
    metric_type: &'static str,
    help: String,
    unit: String,
}

/// Describes the families of metrics, or the one named by `metric`.
async fn metadata(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let search = args.search(Some(METADATA_MS))?;
    let wanted = args.text("metric");
    let limit = args.limit("limit")?.unwrap_or(usize::MAX);
    let limit_per_metric = args.limit("limit_per_metric")?.unwrap_or(usize::MAX);
    let found = args.run(|backend, scope| backend.metadata(scope, search)).await?;
    let mut families: BTreeMap<String, Vec<Description>> = BTreeMap::new();
    for metadata in found.value {
        let is_wanted = wanted.as_ref().is_none_or(|wanted| *wanted == metadata.family);
        let has_room = families.len() < limit || families.contains_key(&metadata.family);
        if !(is_wanted && has_room) {
            continue;
        }
        let descriptions = families.entry(metadata.family).or_default();
        if descriptions.len() < limit_per_metric {
            let metric_type = metadata.metric_type.name();
            descriptions.push(Description { metric_type, help: metadata.help, unit: metadata.unit });
        }
    }
    Ok(envelope::annotated(families, &found.warnings, &found.infos))
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ExemplarList<'a> {
    series_labels: &'a LabelSet,
    exemplars: Vec<ExemplarEntry<'a>>,
}

#[derive(Serialize)]
struct ExemplarEntry<'a> {
    labels: &'a LabelSet,
    value: Float,
    timestamp: Seconds,
}

impl ExemplarList<'_> {
    fn of(found: &SeriesExemplars) -> ExemplarList<'_> {
        let entries = found.exemplars.iter().map(|exemplar| ExemplarEntry {
            labels: &exemplar.labels,
            value: Float(exemplar.value),
            timestamp: Seconds(exemplar.time),
        });
        ExemplarList { series_labels: &found.series, exemplars: entries.collect() }
    }
}

/// Lists the exemplars of all series that the selectors of a query select.
async fn exemplars(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let selectors: Vec<_> = args.query()?.selectors().into_iter().map(<[_]>::to_vec).collect();
    if selectors.len() > SERIES_SELECTORS_MAX {
        return Err(Failure::parameter("query", format!("has more than {SERIES_SELECTORS_MAX} selectors")));
    }
    let search = SeriesSearch { selectors, times: args.times(None)? };
    let found = args.run(|backend, scope| backend.exemplars(scope, search)).await?;
    Ok(envelope::annotated(found.value.iter().map(ExemplarList::of).collect::<Vec<_>>(), &found.warnings, &found.infos))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_label_names_are_decoded() {
        assert_eq!(unescaped("U__http_2e_status__code").as_deref(), Some("http.status_code"));
        assert_eq!(unescaped("U___1f600_").as_deref(), Some("😀"));
        assert_eq!(["job", "U__a_b", "U__a_zz_", "U___d800_"].map(unescaped), [None, None, None, None]);
    }
}
