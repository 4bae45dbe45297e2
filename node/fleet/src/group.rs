//! Members, and the choice among them by name, role and label.

use std::sync::Arc;

use vigil_model::NodeId;
use vigil_model::tree::{Content, Fault, Node, Options};

use crate::Reports;

/// A role by which members are chosen. Each is either full or restricted, and may also be an edge node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Full,
    Restricted,
    Edge,
}

impl Role {
    pub const ALL: [Role; 3] = [Role::Full, Role::Restricted, Role::Edge];

    pub fn name(self) -> &'static str {
        match self {
            Role::Full => "full",
            Role::Restricted => "restricted",
            Role::Edge => "edge",
        }
    }
}

/// A present or former member. The trials of a former one still count.
#[derive(Clone, Debug, Default)]
pub struct Member {
    pub id: NodeId,
    pub name: String,
    pub is_active: bool,
    pub is_restricted: bool,
    pub is_edge: bool,
    pub reports: Arc<Reports>,
}

impl Member {
    pub fn has_role(&self, role: Role) -> bool {
        match role {
            Role::Full => !self.is_restricted,
            Role::Restricted => self.is_restricted,
            Role::Edge => self.is_edge,
        }
    }
}

/// The key `nodes` of a document.
#[derive(Clone, Debug, Default)]
pub enum Group {
    /// It is invalid.
    #[default]
    Nobody,
    /// A member needs one of the names, one of the roles and all labels. An empty list is no condition.
    Matching { names: Vec<String>, roles: Vec<Role>, labels: Vec<(String, String)> },
}

impl Group {
    pub(crate) const EXPECTED: &str = "expected `all`, or some of `names`, `roles` and `labels`";

    pub(crate) fn read(node: &Node, faults: &mut Vec<Fault>) -> Group {
        let known_faults = faults.len();
        let group = match &node.content {
            Content::Scalar(text) if text == "all" => {
                Group::Matching { names: Vec::new(), roles: Vec::new(), labels: Vec::new() }
            }
            Content::Map(entries) if !entries.is_empty() => {
                let mut options = Options::of(node, "nodes", faults);
                // A template that yields an empty list must not widen the group.
                for entry in entries.iter().filter(|entry| is_empty(&entry.value)) {
                    options.fault(entry.at, format_args!("`{}` is empty", entry.key));
                }
                Group::read_conditions(options)
            }
            _ => {
                faults.push(Fault { at: node.at, message: format!("nodes: {}", Group::EXPECTED) });
                Group::Nobody
            }
        };
        if faults.len() == known_faults { group } else { Group::Nobody }
    }

    fn read_conditions(mut options: Options<'_, '_>) -> Group {
        let mut names = Vec::new();
        for (at, name) in options.texts("names") {
            if name.strip_suffix('*').unwrap_or(name).contains('*') {
                options.fault(at, format_args!("`{name}`: `*` may only end a name"));
            }
            names.push(name.to_owned());
        }
        let mut roles = Vec::new();
        for (at, name) in options.texts("roles") {
            match Role::ALL.into_iter().find(|role| role.name() == name) {
                Some(role) => roles.push(role),
                None => options.fault(at, format_args!("`{name}` is not a role; there are: full, restricted, edge")),
            }
        }
        let labels = options.pairs("labels").into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        options.finish();
        Group::Matching { names, roles, labels }
    }

    /// Returns whether the name and role of a member fit. Unlike its labels, it cannot choose those.
    pub fn may_include(&self, member: &Member) -> bool {
        let Group::Matching { names, roles, .. } = self else { return false };
        let has_name = |pattern: &String| match pattern.strip_suffix('*') {
            Some(prefix) => member.name.starts_with(prefix),
            None => member.name == *pattern,
        };
        (names.is_empty() || names.iter().any(has_name))
            && (roles.is_empty() || roles.iter().any(|role| member.has_role(*role)))
    }

    /// Returns whether a member fits and has not opted out. One that has never described itself has no labels.
    pub fn includes(&self, member: &Member) -> bool {
        let Group::Matching { labels, .. } = self else { return false };
        let fits = match &member.reports.description {
            Some(it) => !it.opted_out && labels.iter().all(|(name, value)| it.labels.get(name) == Some(value)),
            None => labels.is_empty(),
        };
        fits && self.may_include(member)
    }
}

fn is_empty(node: &Node) -> bool {
    match &node.content {
        Content::Nothing => true,
        Content::Scalar(text) => text.is_empty(),
        Content::Map(entries) => entries.is_empty(),
        Content::List(items) => items.is_empty(),
    }
}
