//! Checks requests, and queues or plans them.

use std::sync::Arc;

use vigil_action_queue::limits::{DEPENDENCIES_MAX, OPEN_MAX, RETRIES_MAX};
use vigil_action_queue::{ActionRecord, Actor, Event, Order, action_id};
use vigil_actions::limits::NAME_BYTES_MAX;
use vigil_actions::protocol::{Call, Reply};
use vigil_actions::{Action, Level, Request};
use vigil_backend::{
    ActionOrder, ActionPreview, ActionRequest, ActionView, ClusterFailure, FailureKind, Requester, fail,
};
use vigil_model::NodeId;
use vigil_model::units::parse_duration;

use super::executor::{self, CallError};
use super::views::find;
use super::{Desk, invalid, wait_for};
use crate::base::clock;
use crate::base::task::{blocking, flat};

impl Desk {
    pub(super) async fn request(&self, orders: Vec<ActionOrder>) -> Result<Vec<ActionView>, ClusterFailure> {
        let mut ids = Vec::new();
        let mut records = Vec::new();
        for order in orders {
            let (node, order) = self.read_order(order)?;
            let book = self.book.lock();
            ids.push(order.request.id.clone());
            if book.get(&order.request.id).is_some() {
                continue;
            }
            if book.open(node).len() + records.len() >= OPEN_MAX {
                let message = format!("a node can have at most {OPEN_MAX} actions that wait or are in force");
                return Err(fail(FailureKind::Busy, "too_many_actions", &message, "revert some, or let them expire"));
            }
            records.push(requested(order));
        }
        self.write(records).await?;
        ids.iter().map(|id| self.action(id)).collect()
    }

    pub(super) async fn plan(self: Arc<Self>, order: ActionOrder) -> Result<ActionPreview, ClusterFailure> {
        let (node, order) = self.read_order(ActionOrder { key: None, ..order })?;
        if node == self.members.me() {
            return flat(blocking(move || self.plan_here(order)).await);
        }
        let message = format!("{} does not answer, and only its executor can plan for it", self.members.name(&node));
        let no_answer = fail(FailureKind::Unavailable, "unreachable", &message, "see: vigil peers");
        if !self.reaches(node) {
            return Err(no_answer);
        }
        let id = order.request.id.clone();
        let alone = Order {
            plan_only: true,
            after: Vec::new(),
            group: String::new(),
            incident: String::new(),
            retries: 0,
            ..order
        };
        self.write(vec![requested(alone)]).await?;
        wait_for(|| self.book.lock().get(&id).is_none_or(|entry| !entry.state().is_open())).await;
        let book = self.book.lock();
        let entry = find(&book, &id)?;
        match (&entry.planned, entry.progress()) {
            (Some(planned), _) => Ok(ActionPreview { plan: planned.plan.clone(), caveat: String::new() }),
            (None, Some(progress)) => Err(refused(&progress.detail)),
            (None, None) => Err(no_answer),
        }
    }

    fn plan_here(&self, Order { request, by, .. }: Order) -> Result<ActionPreview, ClusterFailure> {
        if let Some(address) = by.address {
            self.book.lock().note_administrator(address, by.at_ms);
        }
        let context = self.context();
        let call = Call::Plan { requests: vec![request.clone()], context: context.clone() };
        let (plan, caveat) = match executor::call(&self.socket, &self.rows.shared, &call) {
            Ok(Reply::Plans(mut plans)) if plans.len() == 1 => (plans.remove(0), String::new()),
            Err(absent @ CallError::Absent { .. }) => {
                let plan = vigil_actions::executor::preview(request, self.members.my_name(), context);
                (
                    plan,
                    format!(
                        "{absent}. Nothing can run on this host, and its gateway, DNS servers and allowlist were not checked"
                    ),
                )
            }
            other => {
                let message = other.err().unwrap_or(CallError::Unexpected).to_string();
                return Err(fail(FailureKind::Upstream, "executor_failed", &message, "see the executor's log"));
            }
        };
        Ok(ActionPreview { plan: plan.map_err(|refusal| refused(&refusal.message))?, caveat })
    }

    fn read_order(
        &self,
        ActionOrder { request: wanted, by, key }: ActionOrder,
    ) -> Result<(NodeId, Order), ClusterFailure> {
        check_limits(&wanted)?;
        let node = wanted.node.as_deref().map_or(Ok(self.members.me()), |name| self.acting_member(name))?;
        let id = match key {
            Some(key) => action_id(key.as_bytes(), node),
            None => action_id(&random_key()?, node),
        };
        let mut request = read_request(id, &wanted)?;
        let mut actor = Actor { at_ms: clock::now().millis(), ..Actor::default() };
        match by {
            Requester::Person(caller) => {
                request.requester = caller.name;
                actor.name = caller.actor;
                actor.address = caller.address;
            }
            Requester::Policy { name, started_by } => {
                actor.name = format!("policy {name}");
                request.requester = started_by.unwrap_or_else(|| "a policy".to_owned());
                request.policy = name;
            }
        }
        request.validate().map_err(|error| invalid(&error))?;

        // Dependencies must exist already, so they form no cycle.
        let book = self.book.lock();
        let dependencies = wanted.after.iter().map(|id| find(&book, id)).collect::<Result<Vec<_>, _>>()?;
        let mut group = wanted.group;
        if group.is_empty() {
            group.clone_from(dependencies.first().map_or(&request.id, |first| &first.order.group));
        }
        let order = Order {
            request,
            by: actor,
            priority: wanted.priority,
            retries: wanted.retries,
            after: dependencies.iter().map(|entry| entry.id().to_owned()).collect(),
            group,
            incident: wanted.incident,
            plan_only: false,
        };
        Ok((node, order))
    }

    fn acting_member(&self, name: &str) -> Result<NodeId, ClusterFailure> {
        let member = self.members.named(name)?;
        if self.acting_members().contains(&member.node) {
            return Ok(member.node);
        }
        let message = format!("{} has left the cluster, is restricted, or runs a release without actions", member.name);
        Err(fail(FailureKind::Conflict, "cannot_act", &message, "see: vigil peers"))
    }
}

fn check_limits(wanted: &ActionRequest) -> Result<(), ClusterFailure> {
    if wanted.retries > RETRIES_MAX {
        return Err(invalid(&format!("an action can have at most {RETRIES_MAX} retries")));
    }
    if wanted.after.len() > DEPENDENCIES_MAX {
        return Err(invalid(&format!("an action can wait for at most {DEPENDENCIES_MAX} others")));
    }
    if wanted.group.len() > NAME_BYTES_MAX {
        return Err(invalid(&format!("the name of a group has at most {NAME_BYTES_MAX} bytes")));
    }
    Ok(())
}

/// Returns the request without its author.
fn read_request(id: String, wanted: &ActionRequest) -> Result<Request, ClusterFailure> {
    let parsed = wanted.verb.parse().and_then(|verb| Action::parse(verb, &wanted.target));
    let mut action = parsed.map_err(|error| invalid(&error))?;
    match &mut action {
        Action::Run { arguments, .. } => arguments.clone_from(&wanted.arguments),
        _ if wanted.arguments.is_empty() => {}
        _ => return Err(invalid(&"only `run` takes arguments")),
    }
    let duration = wanted.duration.as_deref().map(parse_duration).transpose().map_err(|error| invalid(&error))?;
    if duration.is_some() && !action.verb().is_reversible() {
        return Err(invalid(&format!("`{}` cannot be reverted, so it takes no duration", action.verb())));
    }
    let level = wanted.level.as_deref().map_or(Ok(Level::Automatic), str::parse).map_err(|error| invalid(&error))?;
    Ok(Request {
        id,
        action,
        seconds: duration.map(|duration| duration.as_secs()),
        level,
        requester: String::new(),
        policy: String::new(),
        reason: wanted.reason.split_whitespace().collect::<Vec<_>>().join(" "),
    })
}

fn requested(order: Order) -> ActionRecord {
    ActionRecord { id: order.request.id.clone(), event: Event::Requested(Box::new(order)) }
}

fn refused(why: &str) -> ClusterFailure {
    fail(FailureKind::Conflict, "action_refused", why, "nothing was changed")
}

pub(super) fn random_key() -> Result<[u8; 16], ClusterFailure> {
    vigil_encryption::random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))
}
