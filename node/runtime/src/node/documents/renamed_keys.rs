//! Keeps the new names of keys out of documents while a member knows only the former ones.
//!
//! Such a member rejects the whole document, so it would stop serving a status page or running a workflow.

use serde_json::Value;
use vigil_backend::{DocumentValidation, RuleFault};
use vigil_documents::Kind;
use vigil_documents::kinds::{checks, policies, status_pages, workflows};
use vigil_workflows::Workflow;

use crate::base::cluster::peer_status::PeerRows;

/// A key that release 0.1.2 knows under another name.
struct Renamed {
    kind: &'static Kind,
    /// The keys that lead to it, through any lists.
    parents: &'static [&'static str],
    key: &'static str,
    former: &'static str,
}

static RENAMED: [Renamed; 6] = [
    Renamed { kind: &checks::KIND, parents: &[], key: "zone", former: "time_zone" },
    Renamed { kind: &status_pages::KIND, parents: &[], key: "zone", former: "timezone" },
    Renamed { kind: &policies::KIND, parents: &["steps"], key: "next_step_after", former: "escalate_after" },
    Renamed { kind: &workflows::KIND, parents: &[], key: "zone", former: "timezone" },
    Renamed { kind: &workflows::KIND, parents: &["workflow"], key: "if_unattended_after", former: "escalate_after" },
    Renamed { kind: &workflows::KIND, parents: &["workflow", "action"], key: "mode", former: "level" },
];

/// Adds an error for each new name that a member cannot read, or a warning if a member's release is not known.
pub(super) fn check(rows: &PeerRows, kind: &Kind, texts: &[(Option<&str>, &str)], validation: &mut DocumentValidation) {
    let (member, verb, faults) = if let Some(member) = rows.members_with_former_keys().pop() {
        (member, "runs", &mut validation.errors)
    } else if let Some(member) = rows.members_that_may_be_earlier().pop() {
        (member, "may run", &mut validation.warnings)
    } else {
        return;
    };
    let member = rows.members.name(&member);
    for (id, text) in texts {
        for Renamed { key, former, .. } in used_in(kind, text) {
            let name = id.unwrap_or(kind.singular).to_owned();
            let message = format!(
                "{member} {verb} an earlier release, which cannot read `{key}`; write `{former}`, or upgrade it"
            );
            faults.push(RuleFault { name, message, line: 1, column: 1, ..RuleFault::default() });
        }
    }
}

fn used_in(kind: &Kind, text: &str) -> Vec<&'static Renamed> {
    let content = if kind.name == workflows::KIND.name {
        // Its runner reports a text that is invalid.
        Workflow::structured(text).map_or(Value::Null, |mut whole| whole["policy"].take())
    } else {
        kind.content(text)
    };
    let of_kind = RENAMED.iter().filter(|renamed| renamed.kind.name == kind.name);
    of_kind.filter(|renamed| has_key(&content, renamed.parents, renamed.key)).collect()
}

fn has_key(value: &Value, parents: &[&str], key: &str) -> bool {
    match (value, parents) {
        (Value::Array(items), _) => items.iter().any(|item| has_key(item, parents, key)),
        (_, [parent, rest @ ..]) => has_key(&value[parent], rest, key),
        (_, []) => value.get(key).is_some(),
    }
}
