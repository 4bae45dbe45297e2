//! Two members that share a book, and a model of their executors.

use std::collections::BTreeMap;

use vigil_actions::protocol::{self, ApprovalCause, Context, Outcome, Receipt, Submission};
use vigil_actions::{Action, Level, Plan, Request};
use vigil_model::NodeId;

use crate::{ActionRecord, Actor, Book, Choice, Decision, Event, Mode, Order, Queue, State, Step, action_id};

pub(super) const A: NodeId = NodeId([1; 32]);
pub(super) const B: NodeId = NodeId([2; 32]);

#[derive(Default)]
pub(super) struct Rig {
    pub(super) book: Book,
    pub(super) log: Vec<ActionRecord>,
    pub(super) now_ms: i64,
    pub(super) is_stopped: bool,
    /// The node dies after the executor has acted, and before it has recorded that.
    pub(super) loses_reply: bool,
    /// How many of the next attempts fail.
    pub(super) failures: u32,
    /// What was done to the hosts, in order.
    pub(super) changes: Vec<String>,
    pub(super) journal: BTreeMap<String, Receipt>,
}

impl Rig {
    pub(super) fn request(&mut self, node: NodeId, action: &str, adjust: impl FnOnce(&mut Order)) -> String {
        let id = action_id(&self.log.len().to_le_bytes(), node);
        let (verb, target) = action.split_once(' ').unwrap_or((action, ""));
        let request = Request {
            id: id.clone(),
            action: Action::parse(verb.parse().expect("a verb"), target).expect("a target"),
            seconds: Some(600),
            level: Level::Automatic,
            requester: "rita".to_owned(),
            policy: String::new(),
            reason: String::new(),
        };
        let mut order = Order {
            request,
            by: self.actor(),
            priority: 0,
            retries: 0,
            after: Vec::new(),
            group: id.clone(),
            incident: "incident".to_owned(),
            plan_only: false,
        };
        adjust(&mut order);
        self.write(vec![ActionRecord { id: id.clone(), event: Event::Requested(Box::new(order)) }]);
        id
    }

    pub(super) fn decide(&mut self, id: &str, choice: Choice) {
        let event = Event::Decided(Decision { by: self.actor(), choice, reason: String::new() });
        self.write(vec![ActionRecord { id: id.to_owned(), event }]);
    }

    pub(super) fn state(&self, id: &str) -> State {
        self.book.get(id).expect("an action").state()
    }

    pub(super) fn queue(&self, me: NodeId) -> Queue<'_> {
        Queue { book: &self.book, me, now_ms: self.now_ms }
    }

    /// Lets time pass, and then lets these members work until they are idle.
    pub(super) fn run(&mut self, seconds: i64, nodes: &[NodeId]) {
        self.now_ms += seconds * 1_000;
        for _ in 0..100 {
            let before = self.log.len();
            for node in nodes {
                self.step(*node);
            }
            if self.log.len() == before {
                return;
            }
        }
        panic!("the queue never rests");
    }

    fn step(&mut self, me: NodeId) {
        self.write(self.journal.values().filter_map(|receipt| self.queue(me).listed(receipt)).collect());
        let mut records = Vec::new();
        match self.queue(me).next(Mode {
            is_stopped: self.is_stopped,
            knows_host: true,
            has_majority: true,
            retries_held: true,
        }) {
            Step::Idle => {}
            Step::Record(new) => records = new,
            Step::Plan(requests) => {
                for request in requests {
                    let plan = vigil_actions::executor::preview(request.clone(), "host".to_owned(), Context::default());
                    let plan =
                        plan.map(|plan| Plan { level: request.level, expires_ms: self.now_ms + 900_000, ..plan });
                    records.extend(self.queue(me).planned(&request.id, plan, &BTreeMap::new()));
                }
            }
            Step::Execute(submissions) => {
                for submission in submissions {
                    let outcome = self.execute(&submission);
                    records.extend(self.queue(me).executed(&submission, outcome));
                }
                if std::mem::take(&mut self.loses_reply) {
                    return;
                }
            }
            Step::Revert(ids, cause) => {
                for id in ids {
                    let outcome = self.change(self.journal[&id].request.clone(), protocol::State::Reverted(cause));
                    records.extend(self.queue(me).reverted(&id, outcome));
                }
            }
        }
        self.write(records);
    }

    fn execute(&mut self, Submission { plan, approvals }: &Submission) -> Outcome {
        match plan.level {
            Level::Simulate => Outcome::Simulated,
            Level::Approve if approvals.is_empty() => {
                Outcome::NeedsApproval { cause: ApprovalCause::Level, approved_by: Vec::new() }
            }
            _ if self.failures > 0 => {
                self.failures -= 1;
                self.change(plan.request.clone(), protocol::State::Failed)
            }
            _ => self.change(plan.request.clone(), protocol::State::Active),
        }
    }

    fn change(&mut self, request: Request, state: protocol::State) -> Outcome {
        self.changes.push(format!("{} {state}", request.action));
        let revision = self.changes.len() as u64;
        let receipt = Receipt {
            request,
            revision,
            state,
            approved_by: Vec::new(),
            changed_ms: self.now_ms,
            remaining_ms: None,
            detail: String::new(),
        };
        self.journal.insert(receipt.request.id.clone(), receipt.clone());
        Outcome::Recorded(Box::new(receipt))
    }

    fn actor(&mut self) -> Actor {
        self.now_ms += 1;
        Actor { at_ms: self.now_ms, name: "rita".to_owned(), address: None }
    }

    pub(super) fn write(&mut self, records: Vec<ActionRecord>) {
        for record in records {
            self.log.push(record.clone());
            self.book.add(record);
        }
    }
}
