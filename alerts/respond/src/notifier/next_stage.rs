//! Keeps an edit of a policy from skipping somebody.
//!
//! Records number the steps, and an edit may move a person to a number that has passed. So each passed step is planned
//! again for the time at which it was taken, and the first that finds somebody new comes next.

use std::collections::BTreeMap;

use vigil_model::{Severity, Timestamp};

use super::Notifier;
use super::survey::{Escalation, Survey};
use crate::escalation::{Stage, recipient_of};
use crate::people::Page;

/// The pages of steps by policy, stage, severity, owner and time, since thousands of incidents may share them.
pub(super) type Replanned<'s> = BTreeMap<(&'s str, Stage, Severity, Option<&'s str>, Timestamp), Vec<Page>>;

impl Notifier {
    pub(super) fn next_stage<'s>(
        &self,
        escalation: &'s Escalation,
        survey: &'s Survey,
        replanned: &mut Replanned<'s>,
    ) -> Stage {
        let Some(policy) = self.settings.policies.get(&escalation.policy) else { return escalation.next.stage };
        let incident = &survey.incidents[escalation.incident];
        let severity = incident.case.episode.severity;
        let owner = self.owner_for(escalation, survey);
        let round = self.steps.of(incident).current_round(&escalation.policy);
        for (stage, began) in round.passed {
            let key = (escalation.policy.as_str(), stage, severity, owner, began);
            let pages =
                replanned.entry(key).or_insert_with(|| self.settings.own_pages(policy, stage, severity, owner, began));
            if pages.iter().any(|page| !round.recipients.contains(recipient_of(&page.channel))) {
                return stage;
            }
        }
        escalation.next.stage
    }
}
