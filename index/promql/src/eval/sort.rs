//! Orders the series of an instant query by value or by labels.

use std::cmp::Ordering;

use vigil_query::series::{self, Direction, Steps};

use super::{Evaluator, Result, Sink, Vector};
use crate::annotation::Notice;
use crate::ast::Expr;
use crate::labels::{self, value_of};
use crate::{LabelSet, Value};

impl Evaluator<'_> {
    pub(super) fn sort(
        &self,
        call: &Expr,
        inner: &Expr,
        direction: Direction,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        self.warn_in_range_query(call);
        let mut vector = Vector::new(&self.budget);
        self.stream(inner, steps, &mut |mut row| {
            row.remove_histograms();
            vector.push_row(row)
        })?;
        Vector { series: series::sort(vector.series, Value::rank, direction), ..vector }.emit(sink)
    }

    pub(super) fn sort_by_label(
        &self,
        call: &Expr,
        arguments: &[Expr],
        direction: Direction,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        self.warn_in_range_query(call);
        let ascending = |a: &LabelSet, b: &LabelSet| {
            let names = arguments[1..].iter().map(Expr::text);
            let mut orders = names.map(|name| natural_order(value_of(a, name), value_of(b, name)));
            orders.find(|order| order.is_ne()).unwrap_or_else(|| labels::borrow(a).cmp(&labels::borrow(b)))
        };
        let mut vector = self.vector(&arguments[0], steps)?;
        vector.series.sort_by(|a, b| match direction {
            Direction::Ascending => ascending(&a.labels, &b.labels),
            Direction::Descending => ascending(&b.labels, &a.labels),
        });
        vector.emit(sink)
    }

    fn warn_in_range_query(&self, call: &Expr) {
        if self.times.start != self.times.end {
            self.annotate(Notice::SortInRangeQuery, call, None);
        }
    }
}

/// Compares texts so that runs of digits count as numbers: `a2` comes before `a10`.
fn natural_order(a: &str, b: &str) -> Ordering {
    pieces(a).cmp(pieces(b)).then_with(|| a.cmp(b))
}

/// A run of digits, or any other byte.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Piece<'a> {
    /// The byte, or `0` for all numbers.
    class: u8,
    digit_count: usize,
    /// Without leading zeros.
    digits: &'a [u8],
}

fn pieces(text: &str) -> impl Iterator<Item = Piece<'_>> {
    text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit()).map(|chunk| {
        if !chunk[0].is_ascii_digit() {
            return Piece { class: chunk[0], digit_count: 0, digits: &[] };
        }
        let digits = &chunk[chunk.iter().take_while(|digit| **digit == b'0').count()..];
        Piece { class: b'0', digit_count: digits.len(), digits }
    })
}

#[cfg(test)]
mod tests {
    use super::natural_order;

    #[test]
    fn digits_are_compared_as_numbers() {
        let sorted = ["", "-", "02", "2", "10", "99999999999999999999999", "a", "a2", "a2b", "a10", "b"];
        assert!(sorted.is_sorted_by(|a, b| natural_order(a, b).is_lt()));
    }
}
