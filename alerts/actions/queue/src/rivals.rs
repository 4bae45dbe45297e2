//! Finds out whether another policy asks for something less intrusive about the same incident and host.

use std::cmp::Reverse;

use vigil_actions::{Action, Level, Request};

use crate::{Book, Entry};

/// Whether an action can disagree with others. A person's request and a trial run never do.
pub(crate) fn competes(entry: &Entry) -> bool {
    let level = entry.planned.as_ref().map_or(entry.order.request.level, |planned| planned.plan.level);
    let order = &entry.order;
    !order.request.policy.is_empty() && !order.incident.is_empty() && !order.plan_only && level >= Level::Approve
}

/// Returns the actions that win against this one, whatever their state.
pub(crate) fn milder<'a>(book: &'a Book, entry: &'a Entry) -> impl Iterator<Item = &'a Entry> {
    let incident = if competes(entry) { entry.order.incident.as_str() } else { "" };
    let own = entry.request();
    book.of_incident(incident).filter(move |rival| {
        let other = rival.request();
        competes(rival)
            && rival.owner_tag() == entry.owner_tag()
            && other.policy != own.policy
            && overlaps(&other.action, &own.action)
            && intrusiveness(other) < intrusiveness(own)
    })
}

/// Actions on different targets complement each other. An isolation concerns everything on its host.
fn overlaps(one: &Action, other: &Action) -> bool {
    match (one, other) {
        (Action::Isolate, _) | (_, Action::Isolate) => true,
        (Action::Block { network: one }, Action::Block { network: other }) => one.overlaps(*other),
        _ => one == other,
    }
}

fn intrusiveness(request: &Request) -> impl Ord + use<> {
    let prefix = match request.action {
        Action::Block { network } => network.prefix(),
        _ => 0,
    };
    (request.action.verb(), Reverse(prefix), request.level, request.seconds.unwrap_or(u64::MAX))
}
