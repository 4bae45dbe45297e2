//! Turns the metrics of a protobuf response into native histograms, and into the series that a text would have.

use std::borrow::Cow;

use vigil_promql::{Bucket, Histogram, Layout};

use super::{ResponseError, ResponseReader, bound_text};
use crate::exposition::protobuf::{Exemplar, Family, Metric};
use crate::exposition::{Sample, SampleExemplar, TextLabel};
use crate::push::{SCHEMAS, merge_buckets};
use crate::scrape::config::HistogramSettings;
use crate::{MetricType, Point, SeriesIndex};

/// Maximum bytes of the labels and buckets of a response. They can be far more than the response, which has the labels
/// only once for all buckets of a histogram.
pub(super) const EXPANDED_BYTES_MAX: usize = 512 << 20;
/// Exemplars that are kept of one native histogram in one scrape.
const EXEMPLARS_MAX: usize = 32;

type Result<T = ()> = std::result::Result<T, ResponseError>;

/// Adds all samples of the body to the reader.
pub(super) fn read<'t>(mut body: &'t [u8], reader: &mut ResponseReader<'t>) -> Result {
    let mut expanded_bytes = 0;
    while !body.is_empty() {
        let family = Family::take(&mut body)?;
        let metadata = reader.family(family.name);
        metadata.metric_type = family.metric_type;
        metadata.help = family.help.to_owned();
        metadata.unit = family.unit.to_owned();
        for metric in family.metrics() {
            let metric = &metric?;
            let mut expansion = Expansion { reader, name: family.name, metric, bytes: &mut expanded_bytes };
            match family.metric_type {
                MetricType::Summary => expansion.add_summary()?,
                MetricType::Histogram | MetricType::GaugeHistogram => expansion.add_histogram()?,
                _ => expansion.add_float("", &metric.labels, metric.value(), metric.exemplar()?)?,
            }
        }
    }
    Ok(())
}

/// Adds the series of one metric.
struct Expansion<'r, 't> {
    reader: &'r mut ResponseReader<'t>,
    name: &'t str,
    metric: &'r Metric<'t>,
    /// Counts the whole response against [`EXPANDED_BYTES_MAX`].
    bytes: &'r mut usize,
}

impl<'t> Expansion<'_, 't> {
    fn add_summary(&mut self) -> Result {
        self.add_count_and_sum()?;
        for quantile in self.metric.parts() {
            let quantile = quantile?;
            let labels = self.labels_with("quantile", quantile.bound);
            self.add_float("", &labels, quantile.value, None)?;
        }
        Ok(())
    }

    fn add_histogram(&mut self) -> Result {
        let settings = self.reader.settings.histograms;
        if !settings.scrapes_native || !self.metric.is_native() {
            return self.add_classic_histogram();
        }
        self.add_native_histogram()?;
        if settings.always_scrapes_classic && self.metric.parts().next().is_some() {
            self.add_classic_histogram()?;
        }
        Ok(())
    }

    fn add_classic_histogram(&mut self) -> Result {
        self.add_count_and_sum()?;
        for bucket in self.metric.parts() {
            let bucket = bucket?;
            let labels = self.labels_with("le", bucket.bound);
            self.add_float("_bucket", &labels, bucket.value, bucket.exemplar)?;
            if bucket.bound == f64::INFINITY {
                return Ok(());
            }
        }
        // The format lets a target leave out the last bucket.
        let labels = self.labels_with("le", f64::INFINITY);
        self.add_float("_bucket", &labels, self.metric.count(), None)
    }

    fn add_native_histogram(&mut self) -> Result {
        let metric = self.metric;
        let Some((series, time)) = self.add_series("", &metric.labels)? else { return Ok(()) };
        // A bucket may take only one byte in the response.
        self.charge(metric.encoded_bytes().saturating_mul(size_of::<Bucket>()))?;
        let mut value = metric.native_histogram()?;
        let settings = self.reader.settings.histograms;
        lower_resolution(&mut value, settings);
        if count_buckets(&value) > settings.buckets_max {
            return Err(ResponseError::TooManyBuckets(settings.buckets_max));
        }
        let start_time = self.start_time_before(time);
        self.reader.scraped.samples.histograms.push(Point { series, time, value, start_time });
        for exemplar in metric.native_exemplars(EXEMPLARS_MAX)? {
            // Without times of their own, they would all collide at the time of the scrape.
            if exemplar.time.is_some() {
                self.add_exemplar(series, &exemplar, time);
            }
        }
        Ok(())
    }

    fn add_count_and_sum(&mut self) -> Result {
        let metric = self.metric;
        self.add_float("_count", &metric.labels, metric.count(), None)?;
        self.add_float("_sum", &metric.labels, metric.sum(), None)
    }

    fn add_float(
        &mut self,
        suffix: &str,
        labels: &[TextLabel<'t>],
        value: f64,
        exemplar: Option<Exemplar<'t>>,
    ) -> Result {
        let Some((series, time)) = self.add_series(suffix, labels)? else { return Ok(()) };
        let start_time = self.start_time_before(time);
        self.reader.scraped.samples.floats.push(Point { series, time, value, start_time });
        if let Some(exemplar) = exemplar {
            self.add_exemplar(series, &exemplar, time);
        }
        Ok(())
    }

    fn add_series(&mut self, suffix: &str, labels: &[TextLabel<'t>]) -> Result<Option<(SeriesIndex, i64)>> {
        let label_bytes: usize = labels.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.charge(self.name.len() + label_bytes)?;
        let name = if suffix.is_empty() { Cow::Borrowed(self.name) } else { Cow::Owned([self.name, suffix].concat()) };
        self.reader.add_series(&Sample { name, labels, value: 0.0, time: self.metric.time, exemplar: None })
    }

    fn add_exemplar(&mut self, series: SeriesIndex, exemplar: &Exemplar<'t>, sample_time: i64) {
        let exemplar = SampleExemplar { labels: &exemplar.labels, value: exemplar.value, time: exemplar.time };
        self.reader.add_exemplar(series, &exemplar, sample_time);
    }

    fn labels_with(&self, name: &'static str, bound: f64) -> Vec<TextLabel<'t>> {
        let mut labels = self.metric.labels.clone();
        labels.push((Cow::Borrowed(name), Cow::Owned(bound_text(bound))));
        labels
    }

    fn start_time_before(&self, time: i64) -> i64 {
        self.metric.start_time.filter(|start_time| (0..time).contains(start_time)).unwrap_or(0)
    }

    fn charge(&mut self, bytes: usize) -> Result {
        *self.bytes = self.bytes.saturating_add(bytes);
        if *self.bytes > EXPANDED_BYTES_MAX { Err(ResponseError::ExpandsTooFar) } else { Ok(()) }
    }
}

/// Merges neighbouring buckets until the histogram fits the settings, or has the lowest resolution.
fn lower_resolution(histogram: &mut Histogram, settings: HistogramSettings) {
    while let Layout::Exponential { schema, zero_threshold } = histogram.layout {
        let fits = i32::from(schema) <= settings.schema_max && count_buckets(histogram) <= settings.buckets_max;
        if fits || i32::from(schema) == *SCHEMAS.start() {
            return;
        }
        merge_buckets(&mut histogram.positive, 1);
        merge_buckets(&mut histogram.negative, 1);
        histogram.layout = Layout::Exponential { schema: schema - 1, zero_threshold };
    }
}

fn count_buckets(histogram: &Histogram) -> usize {
    histogram.positive.len() + histogram.negative.len()
}
