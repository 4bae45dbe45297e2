//! `_site` in rules. A record does not say where it was ingested, so rules that ask get a copy that does.

use vigil_model::{Record, RecordBuilder, Records, Value};
use vigil_query::common::{SITE, SITE_FIELD};

use crate::rule::{Correlate, Figure, WindowTest};
use crate::{Rule, RuleKind};

/// Returns a copy of the event for rules that [read its site](Rule::reads_site). It is empty if no more fields fit.
pub fn with_site(record: &Record<'_>, site: &str) -> Records {
    let mut fields = RecordBuilder::new();
    record.fields().for_each(|(name, value)| fields.push(name, value));
    fields.push(SITE, Value::Str(site));
    let mut copy = Records::new();
    copy.push(&mut fields, record.time(), record.time_assumed()).map(|_| copy).unwrap_or_default()
}

impl Rule {
    /// Whether the rule tests, counts or groups by `_site`.
    pub fn reads_site(&self) -> bool {
        match &self.kind {
            RuleKind::Match(rule) => rule.filter.tests_site(),
            RuleKind::Window(rule) => rule.filter.tests_site() || has_site(&rule.group_by) || counts_site(&rule.test),
            RuleKind::Correlation(rule) => {
                has_site(&rule.group_by)
                    || rule.aliases.values().any(|fields| has_site(fields.values()))
                    || matches!(&rule.test, Correlate::ValueCount(fields, _) if has_site(fields))
            }
        }
    }
}

fn counts_site(test: &WindowTest) -> bool {
    match test {
        WindowTest::New(values, _) | WindowTest::Rarest(values, ..) | WindowTest::Outlier(values, _) => {
            has_site(&values.fields)
        }
        WindowTest::Figure(figure, _) | WindowTest::Deviation(figure, ..) | WindowTest::Anomaly(figure, _) => {
            match figure {
                Figure::Different(values) => has_site(&values.fields),
                Figure::Share(filter) => filter.tests_site(),
                _ => false,
            }
        }
    }
}

fn has_site<'n>(names: impl IntoIterator<Item = &'n String>) -> bool {
    names.into_iter().any(|name| name == SITE_FIELD)
}
