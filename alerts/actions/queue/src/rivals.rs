//! Finds out whether another policy asks for something less intrusive about the same incident and host.

use std::cmp::Reverse;

use vigil_actions::{Action, Level, Request, Verb};

use crate::{Book, Entry};

/// Whether an action can disagree with others. A person's request and a trial run never do.
pub(crate) fn competes(entry: &Entry) -> bool {
    let order = &entry.order;
    // The host may allow less than was requested.
    let level = entry.planned.as_ref().map_or(order.request.level, |planned| planned.plan.level);
    let is_of_policy = !order.request.policy.is_empty();
    let has_incident = !order.incident.is_empty();
    let is_trial = order.plan_only || level < Level::Approve;
    is_of_policy && has_incident && !is_trial
}

/// Returns the actions that win against this one, whatever their state.
pub(crate) fn milder<'a>(book: &'a Book, entry: &'a Entry) -> impl Iterator<Item = &'a Entry> {
    book.of_incident(&entry.order.incident).filter(move |rival| {
        let is_on_same_host = rival.owner_tag() == entry.owner_tag();
        competes(entry) && competes(rival) && is_on_same_host && wins(rival.request(), entry.request())
    })
}

/// Whether `rival` takes the place of `own`. Of two equals neither wins, so they cannot both give way.
fn wins(rival: &Request, own: &Request) -> bool {
    // A policy that asks for two things wants both.
    if rival.policy == own.policy {
        return false;
    }
    // The attacker would be free while a policy still wants the block.
    if own.action.verb().is_block() && Lasts::of(rival) < Lasts::of(own) {
        return false;
    }
    overlaps(&rival.action, &own.action) && Intrusiveness::of(rival) < Intrusiveness::of(own)
}

/// Actions on different targets complement each other. An isolation concerns everything on its host.
fn overlaps(one: &Action, other: &Action) -> bool {
    match (one, other) {
        (Action::Isolate, _) | (_, Action::Isolate) => true,
        (Action::Block { network: one }, Action::Block { network: other }) => one.overlaps(*other),
        _ => one == other,
    }
}

/// How much harm an action does if it is a mistake. The fields are compared from the top: what it hits counts most,
/// then whether a person can prevent it, and last how long it lasts.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Intrusiveness {
    verb: Verb,
    /// The prefix of a blocked network. A longer one means fewer addresses.
    breadth: Option<Reverse<u8>>,
    level: Level,
    lasts: Lasts,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Lasts {
    Seconds(u64),
    UntilReverted,
}

impl Lasts {
    fn of(request: &Request) -> Lasts {
        request.seconds.map_or(Lasts::UntilReverted, Lasts::Seconds)
    }
}

impl Intrusiveness {
    fn of(request: &Request) -> Intrusiveness {
        let breadth = match request.action {
            Action::Block { network } => Some(Reverse(network.prefix())),
            _ => None,
        };
        Intrusiveness { verb: request.action.verb(), breadth, level: request.level, lasts: Lasts::of(request) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(network: &str) -> Action {
        Action::Block { network: network.parse().expect("a network") }
    }

    fn request(action: Action, level: Level, seconds: Option<u64>) -> Request {
        let policy = "first".to_owned();
        Request { id: String::new(), action, seconds, level, requester: String::new(), policy, reason: String::new() }
    }

    fn of_other_policy(request: &Request) -> Request {
        Request { policy: "second".to_owned(), ..request.clone() }
    }

    #[test]
    fn the_verb_counts_first_and_then_the_network_and_the_level() {
        let mildest_first = [
            request(block("203.0.113.7"), Level::Approve, Some(60)),
            request(block("203.0.113.7"), Level::Automatic, Some(30)),
            request(block("203.0.113.0/24"), Level::Approve, Some(20)),
            request(Action::Isolate, Level::Approve, Some(10)),
        ];
        for (rival_rank, rival) in mildest_first.iter().enumerate() {
            for (own_rank, own) in mildest_first.iter().enumerate() {
                assert_eq!(wins(&of_other_policy(rival), own), rival_rank < own_rank, "{rival:?} against {own:?}");
                assert!(!wins(rival, own), "they are of one policy");
            }
        }
    }

    #[test]
    fn a_shorter_action_wins_unless_the_longer_one_is_a_block() {
        for action in [block("203.0.113.7"), Action::Isolate] {
            let short = of_other_policy(&request(action.clone(), Level::Automatic, Some(10)));
            assert_eq!(wins(&short, &request(action.clone(), Level::Automatic, Some(600))), action == Action::Isolate);
        }
    }

    #[test]
    fn an_action_on_another_target_does_not_win() {
        let mild = of_other_policy(&request(block("203.0.113.7"), Level::Approve, Some(60)));
        for action in [block("198.51.100.0/24"), Action::DisableUser { user: "eve".to_owned() }] {
            assert!(!wins(&mild, &request(action, Level::Automatic, None)));
        }
    }
}
