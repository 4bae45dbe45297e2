//! Finds the members on whose hosts a step acts.

use std::collections::BTreeSet;

use vigil_model::NodeId;
use vigil_workflows::Subject;
use vigil_workflows::steps::{Site, StepError};

use super::Workflows;
use super::services::step_error;

impl Workflows {
    pub(super) fn members_at(&self, sites: &[Site], subject: &Subject) -> Result<Vec<NodeId>, StepError> {
        let members = &self.uses.incidents.members;
        let control = members.snapshot();
        let authors = subject.witnesses();
        let named = |name: &String| members.named(name).map(|member| member.node).map_err(step_error);
        let mut found = BTreeSet::new();
        for site in sites {
            match site {
                Site::All => found.extend(control.full_members()),
                Site::Member(name) => _ = found.insert(named(name)?),
                Site::Group(id) => found.extend(self.members_of_group(id)?),
                Site::Attacked if subject.asset_sites.is_empty() => found.extend(&authors),
                Site::Attacked => found.extend(subject.asset_sites.iter().map(named).collect::<Result<Vec<_>, _>>()?),
            }
        }
        // It may be compromised, and could name any address and any host.
        let has_restricted_author = self.has_restricted_author(subject);
        found.retain(|member| control.is_full(member) && (!has_restricted_author || authors.contains(member)));
        match (found.is_empty(), has_restricted_author) {
            (false, _) => Ok(found.into_iter().collect()),
            (true, true) => Err(StepError::refused("the events of a restricted member cause no action at other sites")),
            (true, false) => Err(StepError::refused("`sites` names no full member")),
        }
    }

    pub(super) fn has_restricted_author(&self, subject: &Subject) -> bool {
        let control = self.uses.incidents.members.snapshot();
        subject.witnesses().iter().any(|author| control.is_restricted(author))
    }

    fn members_of_group(&self, id: &str) -> Result<Vec<NodeId>, StepError> {
        let fleet = (self.uses.fleet)();
        let version =
            fleet.in_force(id).ok_or_else(|| StepError::Refused(format!("no fleet settings `{id}` are in force")))?;
        Ok(fleet
            .active_members()
            .filter(|member| version.document.group.includes(member))
            .map(|member| member.id)
            .collect())
    }
}
