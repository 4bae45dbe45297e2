//! Turns the body of a response into samples with the labels of their target.

mod protobuf;

use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash, Hasher};

use vigil_promql::{Label, METRIC_NAME};

use super::config::{Limits, SampleSettings};
use super::turns::LEASE_METRIC;
use super::{Job, Target};
use crate::exposition::{
    Entry, Format, ParseError, Parser, ProtobufError, ResponseFormat, Sample, SampleExemplar, TextLabel,
};
use crate::relabel::{Labels, Verdict, relabel};
use crate::{Exemplar, LabelError, Metadata, MetricType, Samples, SeriesIndex};

/// Maximum number of descriptions that are kept of one response.
const FAMILIES_MAX: usize = 100_000;

/// Maximum number of characters in the labels of an exemplar, as OpenMetrics defines it.
const EXEMPLAR_CHARS_MAX: usize = 128;

const GZIP_MAGIC: &[u8] = b"\x1f\x8b";
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The samples of one response.
#[derive(Debug, Default)]
pub struct Scraped {
    /// Has one series for each float and each histogram.
    pub(super) samples: Samples,
    /// For each series, whether it gets a stale marker when it leaves.
    pub(super) ends_with_marker: Vec<bool>,
    /// The number of samples before `metric_relabel_configs`.
    pub(super) exposed: usize,
}

impl Scraped {
    pub fn series(&self) -> usize {
        self.ends_with_marker.len()
    }
}

/// Why a response yields no samples.
#[derive(Debug, thiserror::Error)]
pub enum ResponseError {
    #[error("invalid metrics in {0}")]
    Syntax(#[from] ParseError),
    #[error("invalid metrics in protobuf: {0}")]
    Protobuf(#[from] ProtobufError),
    #[error("the labels and buckets take more than {} MiB", protobuf::EXPANDED_BYTES_MAX >> 20)]
    ExpandsTooFar,
    #[error("a histogram exceeds `native_histogram_bucket_limit` ({0}) even at the lowest resolution")]
    TooManyBuckets(usize),
    #[error("the response is compressed twice, or lacks `Content-Encoding: gzip`; try `enable_compression: false`")]
    Compressed,
    #[error("after `metric_relabel_configs`, {0}")]
    Labels(#[from] LabelError),
    #[error("there are more than {0} samples; drop some, or raise `sample_limit`")]
    TooManySamples(usize),
    #[error("a series of {metric} exceeds `{setting}` ({limit})")]
    LabelLimit { metric: String, setting: &'static str, limit: usize },
}

impl ResponseError {
    /// Whether its message has the name of a metric or a label.
    pub fn names_series(&self) -> bool {
        matches!(self, ResponseError::Labels(_) | ResponseError::LabelLimit { .. })
    }
}

/// Reads the response to the scrape at `time`.
pub fn read_response(
    body: &[u8],
    format: ResponseFormat,
    job: &Job,
    target: &Target,
    time: i64,
) -> Result<Scraped, ResponseError> {
    if body.starts_with(GZIP_MAGIC) {
        return Err(ResponseError::Compressed);
    }
    let mut reader = ResponseReader {
        settings: &job.samples,
        target,
        time,
        scraped: Scraped::default(),
        labels: Labels::default(),
        group: Group::default(),
    };
    match format {
        ResponseFormat::Lines(format) => reader.read_lines(body, format)?,
        ResponseFormat::Protobuf => protobuf::read(body, &mut reader)?,
    }
    Ok(reader.scraped)
}

struct ResponseReader<'t> {
    settings: &'t SampleSettings,
    target: &'t Target,
    time: i64,
    scraped: Scraped,
    /// The labels of the current sample.
    labels: Labels<'t>,
    group: Group,
}

/// The consecutive samples of one counter, histogram or summary, to which a `_created` line applies.
#[derive(Default)]
struct Group {
    /// A hash of the family and of the labels that they share.
    hash: u64,
    first_float: usize,
}

impl<'t> ResponseReader<'t> {
    fn read_lines(&mut self, body: &'t [u8], format: Format) -> Result<(), ResponseError> {
        // Some .NET libraries write it.
        let body = body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(body);
        let mut parser = Parser::new(body, format)?;
        while let Some(entry) = parser.next_entry()? {
            match entry {
                Entry::Type { family, metric_type } => self.family(&family).metric_type = metric_type,
                Entry::Help { family, help } => self.family(&family).help = help.into_owned(),
                Entry::Unit { family, unit } => self.family(&family).unit = unit.to_owned(),
                Entry::Sample(sample) => self.add(&sample, format)?,
            }
        }
        Ok(())
    }

    fn family(&mut self, name: &str) -> &mut Metadata {
        let families = &mut self.scraped.samples.metadata;
        if families.last().is_none_or(|last| last.family != name) {
            families.truncate(FAMILIES_MAX - 1);
            families.push(Metadata { family: name.to_owned(), ..Metadata::default() });
        }
        families.last_mut().expect("it was there or has been added")
    }

    /// Returns the type of the current family and the rest of the name, such as `_sum`, if the metric belongs to it.
    fn type_and_suffix<'n>(&self, name: &'n str) -> Option<(MetricType, &'n str)> {
        let family = self.scraped.samples.metadata.last()?;
        Some((family.metric_type, name.strip_prefix(&family.family)?))
    }

    fn add(&mut self, sample: &Sample<'_, 't>, format: Format) -> Result<(), ResponseError> {
        if format == Format::OpenMetrics {
            self.note_start_time(sample);
        }
        let Some((series, time)) = self.add_series(sample)? else { return Ok(()) };
        self.scraped.samples.add_float(series, time, sample.value);
        if let Some(exemplar) = &sample.exemplar {
            self.add_exemplar(series, exemplar, time);
        }
        Ok(())
    }

    /// Returns the series and the time under which the caller adds the sample's value, or `None` if it is dropped.
    fn add_series(&mut self, sample: &Sample<'_, 't>) -> Result<Option<(SeriesIndex, i64)>, ResponseError> {
        self.scraped.exposed += 1;
        self.set_exposed_labels(sample);
        self.add_target_labels();
        if relabel(&self.settings.rules, &mut self.labels) == Verdict::Drop || self.labels.0.is_empty() {
            return Ok(None);
        }
        // A target must not be able to make nodes stand by.
        if self.labels.get(METRIC_NAME) == LEASE_METRIC {
            return Ok(None);
        }
        check_limits(&self.labels, &self.settings.limits)?;
        let samples = &mut self.scraped.samples;
        if samples.counts().samples() == self.settings.limits.samples {
            return Err(ResponseError::TooManySamples(self.settings.limits.samples));
        }
        for (name, value) in &self.target.external_labels {
            self.labels.set_default(name, value);
        }
        let mut labels: Vec<Label<'_>> = self.labels.0.iter().map(|(name, value)| (&**name, &**value)).collect();
        let series = samples.add_series(&mut labels)?;
        let own_time = if self.settings.honor_timestamps { sample.time } else { None };
        self.scraped.ends_with_marker.push(own_time.is_none() || self.settings.track_timestamps_staleness);
        Ok(Some((series, own_time.unwrap_or(self.time))))
    }

    fn add_exemplar(&mut self, series: SeriesIndex, exemplar: &SampleExemplar<'_, '_>, sample_time: i64) {
        // As in Prometheus, an exemplar that is too long costs no sample.
        if count_chars(exemplar.labels) <= EXEMPLAR_CHARS_MAX {
            let labels = exemplar.labels.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
            let time = exemplar.time.unwrap_or(sample_time);
            self.scraped.samples.exemplars.push((series, Exemplar { labels, time, value: exemplar.value }));
        }
    }

    /// Gives the value of a `_created` line to the samples before it as their start time. It also stays a series.
    fn note_start_time(&mut self, sample: &Sample<'_, '_>) {
        let Some((MetricType::Counter | MetricType::Histogram | MetricType::Summary, suffix)) =
            self.type_and_suffix(&sample.name)
        else {
            return;
        };
        let mut hasher = DefaultHasher::new();
        sample.name.strip_suffix(suffix).hash(&mut hasher);
        let shared = sample.labels.iter().filter(|(name, _)| name != "le" && name != "quantile");
        shared.for_each(|label| label.hash(&mut hasher));
        let floats = &mut self.scraped.samples.floats;
        if self.group.hash != hasher.finish() {
            self.group = Group { hash: hasher.finish(), first_float: floats.len() };
        }
        if suffix == "_created" {
            let start_time = (sample.value * 1000.0) as i64;
            let group = std::mem::take(&mut self.group);
            let started = floats[group.first_float..].iter_mut().filter(|point| (0..point.time).contains(&start_time));
            started.for_each(|point| point.start_time = start_time);
        }
    }

    fn set_exposed_labels(&mut self, sample: &Sample<'_, 't>) {
        let bound_label = match self.type_and_suffix(&sample.name) {
            Some((MetricType::Histogram, "_bucket")) => Some("le"),
            Some((MetricType::Summary, "")) => Some("quantile"),
            _ => None,
        };
        let labels = &mut self.labels.0;
        labels.clear();
        labels.push((Cow::Borrowed(METRIC_NAME), sample.name.clone()));
        labels.extend_from_slice(sample.labels);
        if let Some((_, value)) = labels.iter_mut().find(|(name, _)| Some(&**name) == bound_label)
            && let Ok(bound) = value.parse()
        {
            *value = Cow::Owned(bound_text(bound));
        }
    }

    fn add_target_labels(&mut self) {
        let mut displaced = Vec::new();
        for (name, value) in &self.target.labels {
            if !self.labels.contains(name) {
                self.labels.0.push((Cow::Borrowed(name), Cow::Borrowed(value)));
            } else if !self.settings.honor_labels {
                displaced.push((name, self.labels.get(name).to_owned()));
                self.labels.set(name, value);
            }
        }
        // Only now, because with `honor_labels` an empty label keeps the target's away.
        self.labels.0.retain(|(_, value)| !value.is_empty());
        displaced.sort_by_key(|(name, _)| name.len());
        for (name, value) in displaced {
            let mut name = format!("exported_{name}");
            while self.labels.contains(&name) {
                name.insert_str(0, "exported_");
            }
            self.labels.set(name, value);
        }
    }
}

fn count_chars(labels: &[TextLabel<'_>]) -> usize {
    labels.iter().map(|(name, value)| name.chars().count() + value.chars().count()).sum()
}

fn check_limits(labels: &Labels<'_>, limits: &Limits) -> Result<(), ResponseError> {
    let (setting, limit) = if labels.0.len() > limits.labels {
        ("label_limit", limits.labels)
    } else if labels.0.iter().any(|(name, _)| name.len() > limits.label_name_bytes) {
        ("label_name_length_limit", limits.label_name_bytes)
    } else if labels.0.iter().any(|(_, value)| value.len() > limits.label_value_bytes) {
        ("label_value_length_limit", limits.label_value_bytes)
    } else {
        return Ok(());
    };
    let metric = labels.get(METRIC_NAME).chars().take(200).collect();
    Err(ResponseError::LabelLimit { metric, setting, limit })
}

/// Writes the bound of a bucket or a quantile as Prometheus 3 stores it, so that a series does not depend on the
/// format in which it was scraped: `1.0`, `0.25`, `1e+06`, `+Inf`.
fn bound_text(bound: f64) -> String {
    if bound == 0.0 {
        return "0.0".to_owned();
    }
    let scientific = format!("{bound:e}");
    let Some((digits, exponent)) = scientific.split_once('e') else {
        return format!("{bound:+}").replace("inf", "Inf");
    };
    match exponent.parse::<i32>() {
        Ok(exponent) if !(-4..6).contains(&exponent) => format!("{digits}e{exponent:+03}"),
        _ if bound.fract() == 0.0 => format!("{bound}.0"),
        _ => bound.to_string(),
    }
}
