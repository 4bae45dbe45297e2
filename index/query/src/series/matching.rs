//! Vector matching: pairs the series of the two sides of a binary operator.
//!
//! One side may have several series for each match (the *many* side), the other has at most one at each step (the
//! *one* side). In one-to-one matching, the left side takes the part of the many side.

use std::collections::BTreeMap;

use super::labels::{shown, subset};
use super::sets::fill_gaps;
use super::{DenseSeries, LabelSet, SeriesError, Side, Steps};

/// Vector matching: how series of the two sides are paired. The default pairs series with equal labels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matching {
    /// True for `on`, false for `ignoring`.
    pub on: bool,
    pub labels: Vec<String>,
    /// Which side may have several series per match.
    pub cardinality: Cardinality,
}

/// Which side may have several series for one series of the other side.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Cardinality {
    /// One-to-one matching.
    #[default]
    One,
    /// `group_left (labels)`: many-to-one. These labels are copied from the right side.
    Left(Vec<String>),
    /// `group_right (labels)`
    Right(Vec<String>),
}

/// The values that stand in for a missing sample of either side.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fill<V> {
    pub left: Option<V>,
    pub right: Option<V>,
}

/// What a query language makes of two paired series.
pub trait Pairing {
    /// The value of a sample.
    type Value;
    /// The language's error.
    type Error: From<SeriesError>;

    /// Called before each pair of series. An error ends the work.
    fn begin_pair(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Computes a sample from those of the left and the right side; `None` drops it.
    fn compute(&mut self, left: &Self::Value, right: &Self::Value) -> Option<Self::Value>;

    /// Returns the labels of the result, from those of the many side and the one side.
    fn labels(&self, many: &LabelSet, one: &LabelSet) -> LabelSet;

    /// Fails if the result may not grow by this series, to `series_count` series.
    fn admit(&mut self, series: &DenseSeries<Self::Value>, series_count: usize) -> Result<(), Self::Error>;
}

impl Matching {
    /// Returns the labels on which a series is matched.
    pub(super) fn signature(&self, labels: &LabelSet) -> LabelSet {
        subset(labels, |name| self.labels.contains(name) == self.on)
    }

    /// Returns the labels of a pair: the matched ones if it is one-to-one, otherwise those of the many side and the
    /// listed ones of the one side.
    pub fn result_labels(&self, many: &LabelSet, one: &LabelSet) -> LabelSet {
        let (Cardinality::Left(included) | Cardinality::Right(included)) = &self.cardinality else {
            return self.signature(many);
        };
        let mut labels = many.clone();
        for name in included {
            match one.get(name) {
                Some(value) => labels.insert(name.clone(), value.clone()),
                None => labels.remove(name),
            };
        }
        labels
    }
}

/// Combines the matching series of both sides. The result is sorted by labels.
pub fn pair<P: Pairing>(
    left: Vec<DenseSeries<P::Value>>,
    right: Vec<DenseSeries<P::Value>>,
    matching: &Matching,
    fill: &Fill<P::Value>,
    pairing: &mut P,
    steps: &Steps,
) -> Result<Vec<DenseSeries<P::Value>>, P::Error> {
    let one_side = if matches!(matching.cardinality, Cardinality::Right(_)) { Side::Left } else { Side::Right };
    let (many, one) = many_and_one(left, right, one_side);
    let (many_fill, one_fill) = many_and_one(fill.left.as_ref(), fill.right.as_ref(), one_side);
    let mut by_signature = partners_by_signature(one, matching, one_side, steps)?;
    let mut output = Output { pairing, one_side, series: BTreeMap::new() };

    for series in many {
        let signature = matching.signature(&series.labels);
        if one_fill.is_some() && !by_signature.contains_key(&signature) {
            by_signature.insert(signature.clone(), Partners::new(steps));
        }
        let Some(partners) = by_signature.get_mut(&signature) else { continue };
        let is_first_match = partners.mark_matched(&series.values, one_fill.is_some());
        if !is_first_match && matching.cardinality == Cardinality::One {
            return Err(SeriesError::AmbiguousMatch { side: Side::Left, labels: shown(&signature) }.into());
        }
        let samples = series.values.iter().map(Option::as_ref);
        for partner in &partners.series {
            output.add(&series.labels, &partner.labels, samples.clone(), partner.values.iter().map(Option::as_ref))?;
        }
        if one_fill.is_some() {
            output.add(&series.labels, &LabelSet::new(), samples, filled(&partners.is_present, one_fill))?;
        }
    }
    if many_fill.is_some() {
        for (signature, partners) in &by_signature {
            for partner in &partners.series {
                let samples = partner.values.iter().map(Option::as_ref);
                output.add(signature, &partner.labels, filled(&partners.is_matched, many_fill), samples)?;
            }
        }
    }
    Ok(output.series.into_iter().map(|(labels, values)| DenseSeries { labels, values }).collect())
}

/// Orders what belongs to the left and the right side as that of the many side and the one side.
fn many_and_one<T>(left: T, right: T, one_side: Side) -> (T, T) {
    match one_side {
        Side::Left => (right, left),
        Side::Right => (left, right),
    }
}

/// Returns `fill` for each step at which a side has no sample.
fn filled<'a, V>(has_sample: &'a [bool], fill: Option<&'a V>) -> impl Iterator<Item = Option<&'a V>> {
    has_sample.iter().map(move |has_sample| if *has_sample { None } else { fill })
}

/// The series of the one side that share a signature. There can be several, such as after a restart, but never at the
/// same step.
struct Partners<V> {
    series: Vec<DenseSeries<V>>,
    /// For each step, whether one of them has a sample.
    is_present: Vec<bool>,
    /// For each step, whether a sample of the many side was paired.
    is_matched: Vec<bool>,
}

impl<V> Partners<V> {
    fn new(steps: &Steps) -> Partners<V> {
        Partners { series: Vec::new(), is_present: vec![false; steps.count()], is_matched: vec![false; steps.count()] }
    }

    /// Adds a series. Returns `false` if another one has a sample at one of its steps.
    fn add(&mut self, series: DenseSeries<V>) -> bool {
        let mut is_alone = true;
        for (is_present, value) in self.is_present.iter_mut().zip(&series.values) {
            is_alone &= !(*is_present && value.is_some());
            *is_present |= value.is_some();
        }
        self.series.push(series);
        is_alone
    }

    /// Notes the steps at which `values` find a partner. Returns `false` if one of these was matched before.
    fn mark_matched(&mut self, values: &[Option<V>], is_filled: bool) -> bool {
        let mut is_first = true;
        for ((is_matched, is_present), value) in self.is_matched.iter_mut().zip(&self.is_present).zip(values) {
            let is_paired = value.is_some() && (*is_present || is_filled);
            is_first &= !(*is_matched && is_paired);
            *is_matched |= is_paired;
        }
        is_first
    }
}

fn partners_by_signature<V>(
    vector: Vec<DenseSeries<V>>,
    matching: &Matching,
    side: Side,
    steps: &Steps,
) -> Result<BTreeMap<LabelSet, Partners<V>>, SeriesError> {
    let mut by_signature: BTreeMap<LabelSet, Partners<V>> = BTreeMap::new();
    for series in vector {
        let partners = by_signature.entry(matching.signature(&series.labels)).or_insert_with(|| Partners::new(steps));
        if !partners.add(series) {
            let labels = shown(&matching.signature(&partners.series[0].labels));
            return Err(SeriesError::AmbiguousMatch { side, labels });
        }
    }
    Ok(by_signature)
}

/// The result while it grows.
struct Output<'a, P: Pairing> {
    pairing: &'a mut P,
    one_side: Side,
    series: BTreeMap<LabelSet, Vec<Option<P::Value>>>,
}

impl<P: Pairing> Output<'_, P> {
    /// Adds the result of one pair of series.
    fn add<'v>(
        &mut self,
        many_labels: &LabelSet,
        one_labels: &LabelSet,
        many: impl Iterator<Item = Option<&'v P::Value>>,
        one: impl Iterator<Item = Option<&'v P::Value>>,
    ) -> Result<(), P::Error>
    where
        P::Value: 'v,
    {
        self.pairing.begin_pair()?;
        let computed = many.zip(one).map(|(many, one)| match self.one_side {
            Side::Left => self.pairing.compute(one?, many?),
            Side::Right => self.pairing.compute(many?, one?),
        });
        let values: Vec<Option<P::Value>> = computed.collect();
        if values.iter().all(Option::is_none) {
            return Ok(());
        }
        let series = DenseSeries { labels: self.pairing.labels(many_labels, one_labels), values };
        if let Some(earlier) = self.series.get_mut(&series.labels) {
            return Ok(fill_gaps(earlier, series.values, &series.labels)?);
        }
        self.pairing.admit(&series, self.series.len() + 1)?;
        self.series.insert(series.labels, series.values);
        Ok(())
    }
}
