//! The part of a test case that gives events to log rules.

use std::collections::BTreeMap;

use vigil_client::Failure;
use vigil_detect::{Rule, RuleKind};
use vigil_ingest::Batch;
use vigil_metrics::rules::test_case::{Mismatch, read_each};
use vigil_model::Class;
use vigil_model::tree::Options;
use vigil_runtime::backtest;

use super::test::{Test, TestArgs};

pub(super) struct EventCase {
    /// In any format that `vigil ingest` reads.
    input: Option<String>,
    /// All that the window rules must raise.
    incidents: Vec<Incident>,
    /// By Sigma rule, the number of events that it must match. The others must match none.
    matches: BTreeMap<String, u64>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Incident {
    rule: String,
    group: BTreeMap<String, String>,
    /// `None` for any.
    count: Option<u64>,
}

impl Incident {
    fn fulfils(&self, expected: &Incident) -> bool {
        *self == Incident { count: expected.count.or(self.count), ..expected.clone() }
    }

    fn text(&self) -> String {
        let count = self.count.map(|count| format!(", count {count}")).unwrap_or_default();
        format!("{} {:?}{count}", self.rule, self.group)
    }
}

impl EventCase {
    pub(super) fn read(case: &mut Options<'_, '_>, rules: &[Rule]) -> EventCase {
        let input = case.text("input_events").map(|(_, text)| text.to_owned());
        let incidents = read_each(case, "exp_incidents", |options| {
            let group =
                options.pairs("group").into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
            let count = options.number("count", 0, u64::MAX);
            let rule = rule_id(options, rules, "window rule", |kind| matches!(kind, RuleKind::Window(_)))?;
            Some(Incident { rule, group, count })
        });
        let matches = read_each(case, "exp_matches", |options| {
            let count = options.number("count", 0, u64::MAX).unwrap_or(1);
            let rule =
                rule_id(options, rules, "Sigma rule for single events", |kind| matches!(kind, RuleKind::Match(_)))?;
            Some((rule, count))
        });
        if input.is_none() && incidents.len() + matches.len() > 0 {
            case.fault(case.at(), "`input_events` is missing");
        }
        EventCase { input, incidents, matches: matches.into_iter().filter(|(_, count)| *count > 0).collect() }
    }

    pub(super) fn run(&self, rules: &[Rule], args: &TestArgs) -> Result<Vec<Mismatch>, Failure> {
        let Some(input) = &self.input else { return Ok(Vec::new()) };
        let mut decoder = args.decoder()?;
        let mut batch = Batch::new(Class::Logs);
        decoder.feed(input.as_bytes(), vigil_runtime::now(), &mut batch);
        decoder.finish(vigil_runtime::now(), &mut batch);

        let mut test = Test::new(rules);
        let mut matches: BTreeMap<String, u64> = BTreeMap::new();
        for record in batch.take_rest().iter().flat_map(|records| records.iter().flatten()) {
            test.observe(record).into_iter().for_each(|rule| *matches.entry(rule).or_default() += 1);
        }
        let mut incidents = Vec::new();
        for rule in rules {
            let Some((outcome, _)) = test.judge(rule) else { continue };
            for raised in backtest::incidents(rule, &outcome) {
                incidents.push(Incident { rule: rule.id.clone(), group: raised.group, count: Some(raised.count) });
            }
        }
        Ok(self.compare_incidents(&incidents).into_iter().chain(self.compare_matches(&matches)).collect())
    }

    fn compare_incidents(&self, got: &[Incident]) -> Option<Mismatch> {
        let mut expected = self.incidents.clone();
        // One with a count is taken before one that any count fulfils.
        expected.sort();
        let mut take = |got: &Incident| Some(expected.remove(expected.iter().rposition(|it| got.fulfils(it))?));
        let is_same = got.len() == self.incidents.len() && got.iter().all(|incident| take(incident).is_some());
        let shown = |incidents: &[Incident]| incidents.iter().map(Incident::text).collect();
        (!is_same).then(|| Mismatch {
            subject: "incidents".to_owned(),
            expected: shown(&self.incidents),
            got: shown(got),
        })
    }

    fn compare_matches(&self, got: &BTreeMap<String, u64>) -> Option<Mismatch> {
        let shown =
            |all: &BTreeMap<String, u64>| all.iter().map(|(rule, count)| format!("{rule}, count {count}")).collect();
        (*got != self.matches).then(|| Mismatch {
            subject: "matches".to_owned(),
            expected: shown(&self.matches),
            got: shown(got),
        })
    }
}

fn rule_id(
    options: &mut Options<'_, '_>,
    rules: &[Rule],
    kind: &str,
    is_of_kind: fn(&RuleKind) -> bool,
) -> Option<String> {
    let (at, id) = options.required("rule")?;
    if !rules.iter().any(|rule| rule.id == id && is_of_kind(&rule.kind)) {
        options.fault(at, format_args!("the rule files have no {kind} with the id `{id}`"));
    }
    Some(id.to_owned())
}
