//! Extracts a window rule's input from each event, and computes its aggregate.

use std::mem::discriminant;

use vigil_model::{GroupKey, Hash, Value};
use vigil_query::common::numeric_name;
use vigil_query::{Fields, Matcher, Number, collapsed};

use super::numbers::{Histogram, Numbers, summable};
use super::tally::{Gathered, Tally, TimedEvent};
use super::timeline::Contribution;
use super::values::ValueSketch;
use crate::rule::{Comparison, Condition, Figure, ValueForm, Values, Window, WindowTest};

/// What is extracted from each event.
#[derive(Clone, Debug)]
pub(super) enum Gather {
    Nothing,
    Number(String),
    Spread(String),
    Passing(Box<Matcher>),
    Values(Values),
}

impl Gather {
    pub(super) fn of(test: &WindowTest) -> Gather {
        match test {
            WindowTest::Figure(figure, _) | WindowTest::Deviation(figure, ..) | WindowTest::Anomaly(figure, _) => {
                match figure {
                    Figure::Count => Gather::Nothing,
                    Figure::Sum(field) | Figure::Average(field) | Figure::Least(field) | Figure::Greatest(field) => {
                        Gather::Number(field.clone())
                    }
                    Figure::Quantile(field, _) => Gather::Spread(field.clone()),
                    Figure::Different(values) => Gather::Values(values.clone()),
                    Figure::Share(filter) => {
                        Gather::Passing(Box::new(Matcher::new(&filter.clone().with_common_fields())))
                    }
                }
            }
            WindowTest::New(values, _) | WindowTest::Rarest(values, ..) | WindowTest::Outlier(values, _) => {
                Gather::Values(values.clone())
            }
        }
    }

    /// Returns the empty aggregation state.
    pub(super) fn nothing(&self) -> Gathered {
        match self {
            Gather::Nothing => Gathered::Nothing,
            Gather::Number(_) => Gathered::Numbers(Numbers::default()),
            Gather::Spread(_) => Gathered::Spread(Histogram::default()),
            Gather::Passing(_) => Gathered::Passing(0),
            Gather::Values(_) => Gathered::Seen(ValueSketch::default()),
        }
    }

    /// Adds one event to the state.
    pub(super) fn take<F: Fields>(&self, event: &F, timed_event: TimedEvent, into: &mut Gathered) {
        let number = |field: &str| number_of(field, event);
        match (self, into) {
            (Gather::Number(field), Gathered::Numbers(numbers)) => {
                number(field).into_iter().for_each(|number| numbers.add(number));
            }
            (Gather::Spread(field), Gathered::Spread(spread)) => {
                number(field).into_iter().for_each(|number| spread.add(number));
            }
            (Gather::Passing(matcher), Gathered::Passing(passing)) => *passing += u64::from(matcher.matches(event)),
            (Gather::Values(values), Gathered::Seen(seen)) => {
                hash_of(values, event).into_iter().for_each(|hash| seen.add(hash, 1, timed_event));
            }
            (gather, into) => assert!(gather.fits(into), "a rule gathers into what it began with"),
        }
    }

    /// Whether the state has the kind that this rule aggregates. A tally may come from a peer.
    pub(super) fn fits(&self, gathered: &Gathered) -> bool {
        discriminant(&self.nothing()) == discriminant(gathered)
    }
}

fn number_of<F: Fields>(field: &str, event: &F) -> Option<f64> {
    event.resolve(numeric_name(field)).as_ref().and_then(Number::of).map(Number::to_f64)
}

/// Hashes the event's values together. Returns `None` if it has none of the fields.
fn hash_of<F: Fields>(values: &Values, event: &F) -> Option<u64> {
    let text = |field: &String| {
        let text = text_of(event.value(field))?;
        Some(match values.form {
            ValueForm::Exact => text,
            ValueForm::Template => collapsed(&text),
            ValueForm::Pattern => vigil_patterns::signature(&text),
        })
    };
    let texts: Vec<Option<String>> = values.fields.iter().map(text).collect();
    texts.iter().any(Option::is_some).then(|| {
        let GroupKey(key) = GroupKey::of(texts.iter().map(|text| text.as_deref().unwrap_or_default()));
        u64::from_le_bytes(std::array::from_fn(|at| key[at]))
    })
}

fn text_of(value: Option<Value<'_>>) -> Option<String> {
    value.map(|value| value.to_string()).filter(|text| !text.is_empty())
}

/// Returns the group of an event.
pub(crate) fn group_of<F: Fields>(group_by: &[String], event: &F) -> GroupKey {
    let texts: Vec<String> = group_by.iter().map(|field| text_of(event.value(field)).unwrap_or_default()).collect();
    GroupKey::of(texts.iter().map(String::as_str))
}

impl Window {
    /// Hashes what is counted but not the condition, so that editing a threshold keeps the counts.
    pub fn counted(&self) -> [u8; 8] {
        let gathered = match &self.test {
            WindowTest::Figure(Figure::Share(filter), _)
            | WindowTest::Deviation(Figure::Share(filter), ..)
            | WindowTest::Anomaly(Figure::Share(filter), _) => {
                format!("passing {filter}")
            }
            test => match Gather::of(test) {
                Gather::Nothing | Gather::Passing(_) => "nothing".to_owned(),
                Gather::Number(field) => format!("number {field}"),
                Gather::Spread(field) => format!("spread {field}"),
                Gather::Values(Values { fields, form: ValueForm::Pattern }) => format!("patterns {fields:?}"),
                Gather::Values(Values { fields, form }) => format!("values {} {fields:?}", form == ValueForm::Template),
            },
        };
        let text = format!("{:?}\n{}\n{:?}\n{}\n{gathered}", self.source, self.filter, self.group_by, self.span);
        let hash = Hash::of("vigil window v1", text.as_bytes());
        std::array::from_fn(|at| hash.0[at])
    }
}

impl WindowTest {
    /// Whether the test is monotonic: once it holds, more events cannot undo that. Otherwise a window is evaluated
    /// after it ends, and the result depends on which nodes have reported.
    pub fn only_grows(&self) -> bool {
        let WindowTest::Figure(figure, Condition(comparisons)) = self else { return false };
        let all = |wanted: [Comparison; 2]| comparisons.iter().all(|(comparison, _)| wanted.contains(comparison));
        match figure {
            Figure::Count | Figure::Sum(_) | Figure::Greatest(_) | Figure::Different(_) => {
                all([Comparison::Greater, Comparison::GreaterOrEqual])
            }
            Figure::Least(_) => all([Comparison::Less, Comparison::LessOrEqual]),
            Figure::Average(_) | Figure::Quantile(..) | Figure::Share(_) => false,
        }
    }

    /// Returns what an event adds to a sliding threshold. A minimum or maximum needs nothing: one event decides it.
    pub(super) fn contribution<F: Fields>(&self, event: &F) -> Option<Contribution> {
        match self {
            WindowTest::Figure(Figure::Count, _) => Some(Contribution::Amount(1.0)),
            WindowTest::Figure(Figure::Sum(field), _) => summable(number_of(field, event)?).map(Contribution::Amount),
            WindowTest::Figure(Figure::Different(values), _) => hash_of(values, event).map(Contribution::Value),
            _ => None,
        }
    }

    /// Whether the test is about too few events. That is a state that ends, unlike something that has happened.
    pub fn is_shortfall(&self) -> bool {
        let (WindowTest::Figure(_, condition) | WindowTest::Deviation(_, _, condition)) = self else { return false };
        let is_upper_bound = |(comparison, threshold): &(Comparison, f64)| match comparison {
            Comparison::Less | Comparison::LessOrEqual => true,
            Comparison::Equal => *threshold == 0.0,
            _ => false,
        };
        self.detects_absence() && condition.0.iter().all(is_upper_bound)
    }

    /// Whether a shortfall cannot hold in a window that has these events already.
    pub(super) fn is_refuted_by(&self, tally: &Tally) -> bool {
        let WindowTest::Figure(figure, condition) = self else { return false };
        self.is_shortfall() && figure.of(Some(tally)).is_some_and(|number| !condition.holds(number))
    }

    /// Whether the test can hold for a window without events, that is, detects absence.
    pub(super) fn detects_absence(&self) -> bool {
        let figure = match self {
            WindowTest::Figure(figure, _) | WindowTest::Deviation(figure, ..) | WindowTest::Anomaly(figure, _) => {
                figure
            }
            WindowTest::New(..) | WindowTest::Rarest(..) | WindowTest::Outlier(..) => return false,
        };
        !self.only_grows() && figure.of(None).is_some()
    }
}

impl Figure {
    /// Returns the aggregate of a window, or `None` if it is undefined, such as the mean of no values.
    pub(super) fn of(&self, tally: Option<&Tally>) -> Option<f64> {
        let Some(tally) = tally else {
            return matches!(self, Figure::Count | Figure::Sum(_) | Figure::Different(_)).then_some(0.0);
        };
        match (self, &tally.gathered) {
            (Figure::Count, _) => Some(tally.count as f64),
            (Figure::Sum(_), Gathered::Numbers(numbers)) => Some(numbers.sum()),
            (Figure::Average(_), Gathered::Numbers(numbers)) => numbers.mean(),
            (Figure::Least(_), Gathered::Numbers(numbers)) => (numbers.count > 0).then_some(numbers.ends.0),
            (Figure::Greatest(_), Gathered::Numbers(numbers)) => (numbers.count > 0).then_some(numbers.ends.1),
            (Figure::Quantile(_, share), Gathered::Spread(spread)) => spread.quantile(*share),
            (Figure::Different(_), Gathered::Seen(seen)) => Some(seen.different()),
            (Figure::Share(_), Gathered::Passing(passing)) => Some(*passing as f64 / tally.count.max(1) as f64),
            _ => None,
        }
    }
}
