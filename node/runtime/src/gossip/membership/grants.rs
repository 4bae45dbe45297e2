//! Converts roles and grants between the API, which has names, and the control log, which has keys.

use vigil_backend::{
    ClusterFailure, FailureKind, MemberGrants, MemberRoleName, MemberRoleRequest, RequestedGrants, fail,
};
use vigil_crdt::control::{Grants, MemberRole};
use vigil_model::{Class, NodeId};

use crate::base::cluster::members::Members;

impl Members {
    /// Returns the grants of a member if it is restricted.
    pub(crate) fn shown_grants(&self, node: &NodeId) -> Option<MemberGrants> {
        let control = self.snapshot();
        let grants = control.grants(node)?;
        Some(MemberGrants {
            classes: grants.classes.iter().map(|class| class.name().to_owned()).collect(),
            sites: grants.sites.as_ref().map(|sites| sites.iter().map(|site| self.name(site)).collect()),
            users: grants.users.iter().cloned().collect(),
        })
    }

    pub(super) fn read_role(&self, request: MemberRoleRequest) -> Result<MemberRole, ClusterFailure> {
        match request.role {
            MemberRoleName::Restricted => self.read_grants(request.grants).map(MemberRole::Restricted),
            MemberRoleName::Full if request.grants == RequestedGrants::default() => Ok(MemberRole::Full),
            MemberRoleName::Full => Err(invalid("a full member has everything, and takes no grants", "leave them out")),
            MemberRoleName::Other(_) => Err(invalid("there is no such role", "the roles are full and restricted")),
        }
    }

    fn read_grants(
        &self,
        RequestedGrants { classes, sites, users }: RequestedGrants,
    ) -> Result<Grants, ClusterFailure> {
        if sites.as_ref().is_some_and(|sites| sites.is_empty() || classes.is_empty()) {
            return Err(invalid("`sites` needs at least one member and one class", "leave it out, or name both"));
        }
        let key_of = |name: &String| self.named(name).map(|member| member.node);
        Ok(Grants {
            classes: classes.iter().map(|name| read_class(name)).collect::<Result<_, _>>()?,
            sites: sites.map(|names| names.iter().map(key_of).collect()).transpose()?,
            users: users.into_iter().collect(),
        })
    }
}

fn read_class(name: &str) -> Result<Class, ClusterFailure> {
    let grantable = || Class::ALL.into_iter().filter(|class| *class != Class::Control);
    grantable().find(|class| class.name() == name).ok_or_else(|| {
        let names: Vec<&str> = grantable().map(|class| class.name()).collect();
        invalid(&format!("`{name}` is not a class that can be granted"), &format!("those are: {}", names.join(", ")))
    })
}

fn invalid(message: &str, hint: &str) -> ClusterFailure {
    fail(FailureKind::Invalid, "bad_role", message, hint)
}
