//! Turns groups into rows. Only the groups that are asked for are sorted and copied.

use std::cmp::Ordering;

use super::key::Part;
use super::{Groups, key_of};
use crate::aggregates::{Aggregate, Budget};
use crate::limits::{GROUPS_BYTES_MAX, VALUES_BYTES_MAX, VALUES_MAX};
use crate::table::Output;
use crate::{Row, sorting};

/// Which groups become rows, and in what order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Selection {
    /// All groups, for a consumer to which their order makes no difference.
    Unordered,
    /// At most so many, by key.
    First(usize),
    /// At most so many, by descending count and then by key. The only function must be `count`.
    Largest(usize),
}

impl Groups {
    /// Returns a row for each selected group, and the reason if the result is partial.
    pub(crate) fn into_rows(mut self, selection: Selection) -> Output {
        debug_assert_eq!(self.budget.held(), self.bytes(), "what was taken from the budget is what is held");
        let numbers = self.select(selection);
        let width = self.shape.tasks.len();
        let mut memory = self.supervisor.reserve(0);
        let mut rows = Vec::with_capacity(numbers.len());
        for number in numbers.into_iter().take_while(|_| !self.supervisor.is_stopped()) {
            let key = Part::read_all(key_of(&self.keys, &self.ends, number)).map(Part::to_value);
            let results = self.shape.tasks.iter().zip(&mut self.aggregates[number * width..]).map(|(task, state)| {
                task.value(std::mem::replace(state, Aggregate::Count(0)), &self.span, &mut self.budget)
            });
            let mut row = Row::with_capacity(self.shape.names.len());
            self.shape.names.iter().zip(key.chain(results)).for_each(|(name, value)| row.push(name.clone(), value));
            memory.grow(row.size());
            rows.push(row);
        }
        (rows, partial_reason(&self.budget))
    }

    /// Returns the numbers of the selected groups, in order.
    fn select(&self, selection: Selection) -> Vec<usize> {
        let all = 0..self.ends.len();
        match selection {
            Selection::Unordered => all.collect(),
            Selection::First(most) => self.first(&all.collect::<Vec<_>>(), most, |_, _| Ordering::Equal),
            Selection::Largest(most) => {
                let least = self.count_at(most);
                let large: Vec<usize> = all.filter(|number| self.count(*number) >= least).collect();
                self.first(&large, most, |a, b| self.count(b).cmp(&self.count(a)))
            }
        }
    }

    /// Returns the first `most` of these groups, by `order` and then by key.
    fn first(&self, numbers: &[usize], most: usize, order: impl Fn(usize, usize) -> Ordering) -> Vec<usize> {
        let width = self.shape.by.len();
        let bytes = size_of::<(usize, &[Part<'_>])>() + width * size_of::<Part<'_>>();
        let memory = self.supervisor.reserve(numbers.len() * bytes);
        if memory.is_stopped() {
            return Vec::new();
        }
        let mut parts = Vec::with_capacity(numbers.len() * width);
        parts.extend(numbers.iter().flat_map(|number| Part::read_all(key_of(&self.keys, &self.ends, *number))));
        let mut keyed: Vec<_> =
            numbers.iter().enumerate().map(|(n, number)| (*number, &parts[n * width..][..width])).collect();
        sorting::keep_first(&mut keyed, most, &self.supervisor, |a, b| order(a.0, b.0).then_with(|| a.1.cmp(b.1)));
        keyed.into_iter().map(|(number, _)| number).collect()
    }

    /// Returns the count of the group at this one-based place among the largest, or 0 if there is none.
    fn count_at(&self, place: usize) -> u64 {
        if !(1..=self.ends.len()).contains(&place) {
            return 0;
        }
        let mut counts: Vec<u64> = (0..self.ends.len()).map(|number| self.count(number)).collect();
        *counts.select_nth_unstable(self.ends.len() - place).1
    }

    fn count(&self, number: usize) -> u64 {
        let Aggregate::Count(count) = self.aggregates[number] else { unreachable!("only counts are ranked") };
        count
    }
}

fn partial_reason(budget: &Budget) -> Option<String> {
    if budget.has_refused() {
        return Some(format!(
            "more than {GROUPS_BYTES_MAX} bytes of groups; the rest is not counted: narrow the filter or group by fewer fields"
        ));
    }
    budget.has_cut().then(|| {
        format!(
            "more than {VALUES_MAX} values of a group, or {VALUES_BYTES_MAX} bytes of them; the rest is left out: give a limit, or group by more fields"
        )
    })
}
