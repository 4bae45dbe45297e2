//! Constraints that a caller applies to a query: its time range and its row limit.

use crate::{Pipe, Query, TimeRange};

impl Query {
    /// Restricts the query and its `union` subqueries to this time range. Subqueries used for comparison (`join`,
    /// `in(…)`) keep their own ranges.
    pub fn narrow(&mut self, time: &TimeRange) {
        self.time = self.time.intersect(time);
        for pipe in &mut self.pipes {
            if let Pipe::Union(inner) = pipe {
                inner.narrow(time);
            }
        }
    }

    /// Returns the query's own row limit, such as 500 for `limit 500`, if later pipes only keep or drop rows. Returns
    /// `u64::MAX` if other pipes follow the limit, and `None` if there is no limit.
    pub fn rows_max(&self) -> Option<u64> {
        let explicit = self.pipes.iter().rev().find_map(|pipe| match pipe {
            Pipe::Limit(count) => Some(Some(*count)),
            Pipe::Top(top) => Some(Some(top.limit)),
            Pipe::Uniq(uniq) if uniq.limit.is_some() => Some(uniq.limit),
            Pipe::FieldValues(values) if values.limit.is_some() => Some(values.limit),
            Pipe::Stats(_)
            | Pipe::Uniq(_)
            | Pipe::FieldNames
            | Pipe::FieldValues(_)
            | Pipe::Facets(_)
            | Pipe::Context(_)
            | Pipe::Join(_)
            | Pipe::Union(_)
            | Pipe::Unroll(_)
            | Pipe::Windows(_) => Some(None),
            _ => None,
        });
        let limits = |pipe: &Pipe| match pipe {
            Pipe::Union(inner) => inner.rows_max().is_some(),
            pipe => matches!(pipe, Pipe::Limit(_)),
        };
        explicit.flatten().or_else(|| self.pipes.iter().any(limits).then_some(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Timestamp;

    use super::*;
    use crate::parse;

    fn read(text: &str) -> Query {
        parse(text, Timestamp(0)).expect("a query")
    }

    #[test]
    fn a_range_holds_for_every_row_of_the_answer() {
        let time = TimeRange { from: Timestamp(5), to: Timestamp(9) };
        let mut query = read("a | union (b _time:<1970-01-01T00:00:00.000000007Z | union (c)) | join by (x) (d)");
        query.narrow(&time);
        let inner = |query: &Query| match &query.pipes[0] {
            Pipe::Union(inner) => (**inner).clone(),
            pipe => panic!("{pipe} is not a union"),
        };
        let second = inner(&query);
        let third = inner(&inner(&query));
        assert_eq!((query.time, third.time), (time, time));
        assert_eq!(second.time, TimeRange { to: Timestamp(7), ..time });
        assert_eq!(query.pipes.last(), read("* | join by (x) (d)").pipes.last());
    }

    #[test]
    fn the_last_limit_of_a_query_counts() {
        for (text, most) in [
            ("a", None),
            ("a | limit 500", Some(500)),
            ("a | limit 500 | sort by (b) | where c | fields b", Some(500)),
            ("a | limit 500 | stats count() by b", Some(u64::MAX)),
            ("a | limit 500 | join by (b) (c)", Some(u64::MAX)),
            ("a | union (b | limit 500)", Some(u64::MAX)),
            ("a | join by (b) (c | limit 5) | unroll by (b)", None),
            ("a | top 300 by (b)", Some(300)),
            ("a | first 200 by (b)", Some(200)),
            ("a | uniq by (b) limit 7", Some(7)),
            ("a | uniq by (b)", None),
        ] {
            assert_eq!(read(text).rows_max(), most, "{text}");
        }
    }
}
