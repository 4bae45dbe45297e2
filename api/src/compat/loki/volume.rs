//! `index/volume`: reports the bytes of lines per stream or per label value.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_index::Row;
use vigil_query::logql::{Lookup, SERVICE_NAME};
use vigil_query::{Function, GroupKey, TimeRange};

use super::args::{Args, QueriedRows, Selection};
use super::cells::key;
use super::envelope::{LabelSet, Sample, result};
use super::groups::{self, Size};
use super::refused::Refused;
use super::{limit_parameter, optional_query, range_parameters, time, volume_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::LOKI_ENTRIES_MAX;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

/// Default number of series.
const LIMIT: usize = 100;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/index/volume", Need::Read, volume, |op| {
        op.id("lokiVolume").summary("Loki: get the log volume per stream or label value");
        op.with(optional_query).with(range_parameters).with(limit_parameter).with(volume_parameters);
        op.response(200).json::<AnyObject>().about("A vector, largest first").example(json_text!({
            "status": "success",
            "data": {
                "resultType": "vector",
                "result": [{ "metric": { "service_name": "cart" }, "value": [1769860800, "12"] }], "stats": {}
            }
        }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

/// The parameters of a volume request.
pub(super) struct VolumeRequest {
    selection: Selection,
    pub(super) range: TimeRange,
    grouping: Grouping,
    /// Aggregate by label name only.
    by_name: bool,
    pub(super) limit: usize,
}

/// Returns a vector, largest first.
async fn volume(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let requested = VolumeRequest::read(&mut args).await?;
    let answered = requested.answer(&args, None).await?;
    let mut bytes: BTreeMap<LabelSet, u64> = BTreeMap::new();
    for row in &answered.rows {
        let size = Size::of(row).bytes;
        requested.series(row).into_iter().for_each(|labels| *bytes.entry(labels).or_default() += size);
    }
    let mut bytes: Vec<(LabelSet, u64)> = bytes.into_iter().collect();
    // The sort is stable, so equal sizes stay in label order.
    bytes.sort_by_key(|(_, bytes)| std::cmp::Reverse(*bytes));
    bytes.truncate(requested.limit);
    let at = time::seconds(requested.range.to.0);
    let sample = |(metric, bytes): (LabelSet, u64)| Sample { metric, value: (at.clone(), bytes.to_string()) };
    Ok(result("vector", bytes.into_iter().map(sample).collect::<Vec<Sample>>(), answered.warnings))
}

impl VolumeRequest {
    /// Reads `query`, the time range, `targetLabels`, `aggregateBy` and `limit`.
    pub(super) async fn read(args: &mut Args) -> Result<VolumeRequest, Failure> {
        let range = args.range()?;
        let named = args.params.take("targetLabels")?.unwrap_or_default();
        let selection = args.selection_and(range, &named).await?;
        let by_name = match args.params.take("aggregateBy")?.unwrap_or_default().as_str() {
            "" | "series" => false,
            "labels" => true,
            other => {
                return Err(Failure::parameter("aggregateBy", format!("`{other}` is not series or labels")));
            }
        };
        let limit = args.params.read::<usize>("limit")?.filter(|limit| *limit > 0).unwrap_or(LIMIT);
        if limit > LOKI_ENTRIES_MAX {
            return Err(Failure::parameter("limit", format!("must be at most {LOKI_ENTRIES_MAX}")));
        }
        let grouping = Grouping::of(args, &named, &selection, by_name).await?;
        Ok(VolumeRequest { selection, range, grouping, by_name, limit })
    }

    /// Queries the groups of events, optionally in time buckets.
    pub(super) async fn answer(&self, args: &Args, bucket: Option<GroupKey>) -> Result<QueriedRows, Failure> {
        let columns = match &self.grouping {
            Grouping::Labels { labels, .. } => groups::columns(labels.values(), []),
            Grouping::Streams { fields, service } => groups::columns([service], fields.iter().cloned()),
        };
        let by = bucket.into_iter().chain(columns).collect();
        args.whole(self.selection.query([groups::counted(by, [Function::SumLen])])).await
    }

    /// Returns the series that a group's events belong to.
    pub(super) fn series(&self, row: &Row) -> Vec<LabelSet> {
        let labels = self.grouping.labels(row);
        match self.by_name {
            true => labels.into_keys().map(|name| LabelSet::from([(name, String::new())])).collect(),
            false if labels.is_empty() => Vec::new(),
            false => vec![labels],
        }
    }
}

/// The labels that volumes are grouped by.
enum Grouping {
    /// The given labels. If `required`, streams that lack any of them are omitted.
    Labels { labels: BTreeMap<String, Lookup>, required: bool },
    /// All labels of a stream; these are among `fields`.
    Streams { fields: BTreeSet<String>, service: Lookup },
}

impl Grouping {
    /// Uses the `named` labels, or else the selector's, or else all stream labels.
    async fn of(args: &Args, named: &str, selection: &Selection, by_name: bool) -> Result<Grouping, Failure> {
        let mut names: Vec<&str> = named.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
        let required = !names.is_empty();
        if !required && !by_name {
            names.extend(selection.log.matchers.iter().map(|matcher| matcher.label.as_str()));
        }
        if names.is_empty() {
            let fields = groups::stream_fields(args, selection).await?;
            return Ok(Grouping::Streams { fields, service: selection.labels.lookup(SERVICE_NAME) });
        }
        let labels = names.into_iter().map(|name| (name.to_owned(), selection.labels.lookup(name))).collect();
        Ok(Grouping::Labels { labels, required })
    }

    fn labels(&self, row: &Row) -> LabelSet {
        match self {
            Grouping::Streams { service, .. } => groups::stream(row, service),
            Grouping::Labels { labels, required } => {
                let value = |label: &Lookup| label.selectable_value(&|field| key(row, field)).map(str::to_owned);
                let found: LabelSet =
                    labels.iter().filter_map(|(name, label)| Some((name.clone(), value(label)?))).collect();
                if *required && found.len() < labels.len() { LabelSet::new() } else { found }
            }
        }
    }
}
