//! Parses the modifiers of binary operators and aggregations.

use vigil_query::series::{Cardinality, Fill, Grouping, Matching};

use super::{Parser, Result};
use crate::ast::Modifiers;

impl Parser<'_> {
    /// Parses an optional `by (…)` or `without (…)`.
    pub(super) fn grouping(&mut self) -> Result<Option<Grouping>> {
        let without = self.eat("without");
        if !without && !self.eat("by") {
            return Ok(None);
        }
        Ok(Some(Grouping { without, labels: self.label_names()? }))
    }

    pub(super) fn operator_modifiers(&mut self) -> Result<Modifiers> {
        let returns_bool = self.eat("bool");
        let matching = self.matching()?;
        let fill = self.fill()?;
        Ok(Modifiers { returns_bool, matching, fill })
    }

    fn matching(&mut self) -> Result<Matching> {
        let on = self.eat("on");
        if !on && !self.eat("ignoring") {
            return Ok(Matching::default());
        }
        let labels = self.label_names()?;
        let cardinality = if self.eat("group_left") {
            Cardinality::Left(self.included_labels()?)
        } else if self.eat("group_right") {
            Cardinality::Right(self.included_labels()?)
        } else {
            Cardinality::One
        };
        Ok(Matching { on, labels, cardinality })
    }

    fn included_labels(&mut self) -> Result<Vec<String>> {
        if self.next_is("(") { self.label_names() } else { Ok(Vec::new()) }
    }

    fn label_names(&mut self) -> Result<Vec<String>> {
        self.require("(")?;
        self.list(")", Parser::label_name)
    }

    fn fill(&mut self) -> Result<Fill<f64>> {
        if let Some(both) = self.fill_value("fill")? {
            return Ok(Fill { left: Some(both), right: Some(both) });
        }
        let mut left = self.fill_value("fill_left")?;
        let right = self.fill_value("fill_right")?;
        if left.is_none() {
            left = self.fill_value("fill_left")?;
        }
        Ok(Fill { left, right })
    }

    fn fill_value(&mut self, modifier: &str) -> Result<Option<f64>> {
        if !self.eat_call(modifier) {
            return Ok(None);
        }
        let value = self.signed_number("a number")?;
        self.require(")")?;
        Ok(Some(value))
    }
}
