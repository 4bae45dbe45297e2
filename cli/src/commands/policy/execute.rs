//! Makes the planned changes. Documents are saved before those that name them, and withdrawn after them.

use std::collections::BTreeMap;

use serde_json::json;
use vigil_backend::{DocumentImportRequest, DocumentSaveRequest, DocumentsSaved, RulesSwitch};
use vigil_client::{Client, Failure, read_json};
use vigil_documents::Entry;
use vigil_documents::kinds::{fleet, rules};

use super::cluster::{route, route_of};
use super::document::{Wanted, text_of};
use super::plan::{Action, Change, Plan};
use super::{kinds, rollouts, validate, warn};
use crate::commands::rules::names_other_rules;

/// Executes plans that are in the order of their kinds. It stops at the first failure.
pub(super) fn run(client: &Client, plans: &[Plan]) -> Result<(), Failure> {
    for plan in plans {
        if plan.kind.name == rules::KIND.name {
            save_rules(client, plan).map_err(|failure| stopped_at(plan.kind.name, failure))?;
        } else {
            for_each_change(plan, |change| save(client, plan, change))?;
        }
    }
    for plan in plans.iter().rev() {
        if plan.kind.name == fleet::KIND.name && plan.changes.iter().any(Change::withdraws) {
            rollouts::await_trials(client, plan).map_err(|failure| stopped_at("fleet settings", failure))?;
        }
        for_each_change(plan, |change| withdraw(client, plan, change))?;
    }
    if let Err(failure) = warn_of_broken_references(client, plans) {
        warn(&format!("cannot check what still names the withdrawn documents: {}", failure.message));
    }
    Ok(())
}

fn for_each_change(plan: &Plan, step: impl Fn(&Change) -> Result<(), Failure>) -> Result<(), Failure> {
    for change in &plan.changes {
        step(change).map_err(|failure| stopped_at(&plan.name_of(&change.id), failure))?;
    }
    Ok(())
}

fn stopped_at(name: &str, failure: Failure) -> Failure {
    Failure { message: format!("stopped at {name}: {}", failure.message), ..failure }
        .hint("the changes before it stay in force; run the command again to see and apply the rest")
}

fn save(client: &Client, plan: &Plan, change: &Change) -> Result<(), Failure> {
    let Some(file) = change.file_to_save() else { return Ok(()) };
    let activate = plan.kind.needs_activation && !file.is_disabled;
    let request = DocumentSaveRequest { text: text_of(&file.content), base: Some(change.base()), activate };
    let saved = read_json(&client.put(&route_of(plan.kind, &change.id), &request)?)?;
    // The warnings of other kinds were shown with the diff.
    if !file.is_disabled && kinds::notifies(plan.kind) {
        print_warnings(plan, &saved);
    }
    Ok(())
}

/// Saves and switches rules together: they may name each other, and detection compiles all of them after each request.
fn save_rules(client: &Client, plan: &Plan) -> Result<(), Failure> {
    // For the switches, and for nodes whose imports take no base versions.
    validate::require_unedited(client, plan)?;
    let mut files: Vec<(&str, &Wanted)> = plan.saves().collect();
    files.sort_by_key(|(_, file)| !names_other_rules(&file.text));
    let mut bases: BTreeMap<_, _> = plan.changes.iter().map(|change| (change.id.clone(), change.base())).collect();
    // Enabled and disabled rules may name each other too, so all are stored before some are activated.
    if files.iter().any(|(_, file)| file.is_disabled) {
        let stored = import(
            client,
            plan,
            DocumentImportRequest { text: bundle(&files), activate: false, bases: bases.clone() },
        )?;
        bases.extend(
            stored.saved.into_iter().filter(|saved| saved.changed).map(|saved| (saved.id, vec![saved.version])),
        );
    }
    files.retain(|(_, file)| !file.is_disabled);
    if !files.is_empty() {
        let request = DocumentImportRequest { text: bundle(&files), activate: true, bases };
        print_warnings(plan, &import(client, plan, request)?);
    }
    let disable: Vec<String> = plan.changes.iter().filter(|it| it.withdraws()).map(|it| it.id.clone()).collect();
    if !disable.is_empty() {
        client.post_json("/v1/switch/rules", &[], &RulesSwitch { enable: Vec::new(), disable })?;
    }
    Ok(())
}

fn import(client: &Client, plan: &Plan, mut request: DocumentImportRequest) -> Result<DocumentsSaved, Failure> {
    match client.post_json(&route(plan.kind), &[], &request) {
        // The node is of `375b0c6`.
        Err(failure) if failure.message.contains("unknown field `bases`") => {
            request.bases.clear();
            read_json(&client.post_json(&route(plan.kind), &[], &request)?)
        }
        response => read_json(&response?),
    }
}

fn bundle(files: &[(&str, &Wanted)]) -> String {
    files.iter().map(|(id, file)| Entry { id: (*id).to_owned(), content: file.content.clone() }.to_yaml()).collect()
}

fn withdraw(client: &Client, plan: &Plan, change: &Change) -> Result<(), Failure> {
    let route = route_of(plan.kind, &change.id);
    if change.action == Action::Delete {
        let base: Vec<(&str, String)> = change.base().into_iter().map(|version| ("base", version)).collect();
        client.delete(&route, &base)?;
    } else if change.disables() && plan.kind.name != rules::KIND.name {
        client.post_json(&format!("{route}/deactivate"), &[], &json!({}))?;
    }
    Ok(())
}

fn print_warnings(plan: &Plan, response: &DocumentsSaved) {
    for saved in &response.saved {
        saved.warnings.iter().for_each(|warning| warn(&format!("{}: {warning}", plan.name_of(&saved.id))));
    }
}

/// Has the node check the files that may name a withdrawn document. It knows more ways to name one than the warnings
/// beside the diff do, such as a receiver's `fallback`.
fn warn_of_broken_references(client: &Client, plans: &[Plan]) -> Result<(), Failure> {
    let notifying = plans.iter().filter(|plan| kinds::notifies(plan.kind));
    for plan in notifying.skip_while(|plan| !plan.changes.iter().any(Change::withdraws)) {
        for (id, file) in plan.files.iter().filter(|(_, file)| !file.is_disabled) {
            for fault in validate::lint(client, plan.kind, id, file)?.warnings {
                warn(&format!("{}: {}", plan.name_of(id), fault.message));
            }
        }
    }
    Ok(())
}
