//! Warns whoever saves a rule that cannot match anything that the cluster has.

use std::time::Duration;

use vigil_backend::{RuleFault, RuleText};

use super::data_check::{DataCheck, NO_EVENTS};
use super::incoming::fault;
use super::read_rules;
use super::service::run_blocking;

/// Saving must not wait for long, and a large collection must not bury its errors in warnings.
const TIME_MAX: Duration = Duration::from_secs(5);
const WARNINGS_MAX: usize = 10;

impl DataCheck {
    pub(super) async fn warnings(&self, texts: Vec<RuleText>) -> Vec<RuleFault> {
        let Some(last) = texts.last() else { return Vec::new() };
        let mut warnings = Vec::new();
        let is_in_time = tokio::time::timeout(TIME_MAX, self.add_warnings(&texts, &mut warnings)).await.is_ok();
        if !is_in_time || warnings.len() > WARNINGS_MAX {
            warnings.truncate(WARNINGS_MAX);
            let message = "not all rules were compared with the stored data; `vigil rules coverage` does that";
            warnings.push(fault(last, message.to_owned()));
        }
        warnings
    }

    async fn add_warnings(&self, texts: &[RuleText], warnings: &mut Vec<RuleFault>) {
        // A rule may read what a rule in another of these files records.
        let metric_files: Vec<String> =
            texts.iter().map(|it| it.text.clone()).filter(|it| it.contains("record")).collect();
        let recording =
            run_blocking(move || Ok(read_rules(metric_files.iter().map(|text| ("", text.as_str()))).groups));
        let mut survey = self.survey(&recording.await.unwrap_or_default()).await;
        for text in texts {
            let source = text.text.clone();
            let Ok(read) = run_blocking(move || Ok(read_rules([("", source.as_str())]))).await else { continue };
            let mut warn =
                |rule: &str, why: String| warnings.push(fault(text, format!("`{rule}` cannot match yet: {why}")));
            for rule in read.groups.iter().flat_map(|group| &group.rules) {
                survey.of_metric_rule(rule).into_iter().for_each(|why| warn(&rule.name, why));
            }
            for rule in &read.rules {
                // Whoever sets up a new node knows that.
                let reason = survey.of_rule(rule).await.filter(|why| why != NO_EVENTS);
                reason.into_iter().for_each(|why| warn(&rule.id, why));
            }
            if warnings.len() > WARNINGS_MAX {
                return;
            }
        }
    }
}
