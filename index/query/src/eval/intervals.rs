//! Turns a comparison into an interval of integers, so that a column of numbers or times is tested in its binary form.
//!
//! The ends are found by bisection with the comparison itself, which thus stays the only definition of what matches.

use std::net::Ipv4Addr;
use std::ops::RangeInclusive;

use vigil_model::Value;

use super::batch::ValueTest;
use super::compare::within;
use super::predicate::Test;
use crate::{Bound, Comparison};

impl ValueTest<'_> {
    /// Returns those of the `keys` whose values match, or `None` if they need not be consecutive. `value` must give
    /// ascending numbers, or ascending times.
    pub fn interval(&self, keys: RangeInclusive<i64>, value: fn(i64) -> Value<'static>) -> Option<RangeInclusive<i64>> {
        let (low, high) = match self.0 {
            Test::Verbatim(test) => return ValueTest(test).interval(keys, value),
            Test::Range(low, high) => (low.clone(), high.clone()),
            Test::Compare(Comparison::Greater, bound) => (Some((bound.clone(), false)), None),
            Test::Compare(Comparison::GreaterOrEqual, bound) => (Some((bound.clone(), true)), None),
            Test::Compare(Comparison::Less, bound) => (None, Some((bound.clone(), false))),
            Test::Compare(Comparison::LessOrEqual, bound) => (None, Some((bound.clone(), true))),
            _ => return None,
        };
        if low.iter().chain(&high).any(|(bound, _)| matches!(bound, Bound::Text(_))) {
            return None;
        }
        let start = first_key(&keys, |key| within(&value(key), low.as_ref(), None));
        let end = first_key(&keys, |key| !within(&value(key), None, high.as_ref()));
        Some(if start < end { start as i64..=(end - 1) as i64 } else { RangeInclusive::new(1, 0) })
    }

    /// Returns the numbers of the IPv4 addresses that match, or `None` if they need not be consecutive.
    pub fn addresses(&self) -> Option<RangeInclusive<i64>> {
        let number = |address: Ipv4Addr| i64::from(address.to_bits());
        match self.0 {
            Test::Verbatim(test) => ValueTest(test).addresses(),
            Test::IpRange(range) => Some(number(range.first.to_ipv4_mapped()?)..=number(range.last.to_ipv4_mapped()?)),
            Test::Exact(text) => text.parse().ok().map(number).map(|only| only..=only),
            _ => None,
        }
    }

    /// Whether [`ValueTest::interval`] may know the answer.
    pub fn is_comparison(&self) -> bool {
        match self.0 {
            Test::Verbatim(test) => ValueTest(test).is_comparison(),
            test => matches!(test, Test::Range(..) | Test::Compare(..)),
        }
    }
}

/// Returns the key from which on `holds` is true, or the one after the last.
fn first_key(keys: &RangeInclusive<i64>, holds: impl Fn(i64) -> bool) -> i128 {
    let mut from = i128::from(*keys.start());
    let mut to = i128::from(*keys.end()) + 1;
    while from < to {
        let middle = from + (to - from) / 2;
        if holds(middle as i64) { to = middle } else { from = middle + 1 }
    }
    from
}
