//! Makes cases of episodes, with the labels of their evidence.

use vigil_crdt::control::Control;
use vigil_detect::correlate::Revision;
use vigil_model::{EventId, Timestamp};
use vigil_respond::Case;

use super::Detector;
use super::episodes::Assessed;
use crate::alerts::evidence::Answer;
use crate::alerts::findings::arrived;
use crate::alerts::labels::labels;
use crate::alerts::roster;

impl Detector {
    /// Returns the cases that are new or have changed.
    pub(super) fn changed_cases(&mut self, now: Timestamp) -> Vec<Case> {
        let of_backlogs = self.judge_backlogs();
        let Detector { context, episode_builder, watermarks, upto, .. } = self;
        let control = context.members.snapshot();
        let current = episode_builder.update_episodes(&control, now, *upto, || {
            roster::build(&context.rows, *upto, watermarks);
            watermarks.clone()
        });
        if of_backlogs.is_empty() && current.is_empty() {
            return Vec::new();
        }
        let look_up = self.context.evidence.lookups();
        let case = |revision| self.case(self.episode_builder.assess(revision, &control), &look_up, &control);
        // A site that was cut off sealed its events long before their counts arrived here.
        let of_backlogs = of_backlogs.into_iter().map(|revision| Case { arrived: Some(now), ..case(revision) });
        of_backlogs.chain(current.into_iter().map(case)).collect()
    }

    pub(super) fn case(&self, assessed: Assessed, look_up: &dyn Fn(&EventId) -> Answer, control: &Control) -> Case {
        let Assessed { revision, sole_site, authors, observation, ending, lifecycle } = assessed;
        let Revision { episode, late, at_least } = revision;
        let members = &self.context.members;
        let rule = self.episode_builder.rule(&episode.rule);
        let labels = labels(&episode, rule, look_up, control.erasures(), members);
        let mut description = rule.map(|rule| rule.description.clone()).unwrap_or_default();
        if let Some(observation) = &observation {
            let mut sentence = observation.sentence.clone();
            if !episode.unheard.is_empty() {
                let names: Vec<String> = episode.unheard.iter().map(|node| members.name(node)).collect();
                sentence.push_str(&format!(" The counts of {} may be missing.", names.join(", ")));
            }
            description = format!("{sentence}\n{description}").trim_end().to_owned();
        }
        Case {
            late,
            at_least,
            arrived: episode.evidence.last().and_then(|event| arrived(&*self.context.store, event)),
            ending,
            lifecycle,
            sole_site,
            authors,
            chart: observation.map(|observation| observation.chart.into()),
            labelling: labels.labelling,
            literal_labels: labels.literal,
            subjects: labels.subjects,
            ..Case::new(episode, labels.shown, description)
        }
    }
}
