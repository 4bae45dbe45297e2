//! An executor on a model host, and the calls that a node makes to it.

use std::cell::{RefCell, RefMut};
use std::rc::Rc;
use std::sync::LazyLock;

use vigil_actions::executor::{Caller, Executor};
use vigil_actions::protocol::{Call, Context, EndCause, Outcome, Reply, Submission};
use vigil_actions::settings::Settings;
use vigil_actions::{Action, Level, Plan, Refusal, Request, SecretKey};

use crate::machine::{Machine, Process};

pub(crate) struct Rig {
    machine: Rc<RefCell<Machine>>,
    settings: Settings,
    pub(crate) executor: Executor<Process>,
    pub(crate) context: Context,
}

/// The keys `a` and `A` are Ana's, `b` is Ben's, `c` is Cem's, and `r` belongs to Rita, who makes all requests.
pub(crate) fn key(letter: u8) -> &'static SecretKey {
    static KEYS: LazyLock<Vec<SecretKey>> =
        LazyLock::new(|| (0..=b'z').map(|seed| SecretKey::from_seed([seed; 32])).collect());
    &KEYS[usize::from(letter)]
}

pub(crate) fn settings(level: &str, more: &str) -> Settings {
    let [ana, spare, ben, cem, rita] = b"aAbcr".map(|letter| key(letter).public());
    let text = format!(
        "approvals: {{approvers: {{ana: ['{ana}', '{spare}'], ben: '{ben}', cem: '{cem}', rita: '{rita}'}}}}
actions:
  block: {{level: {level}}}
  block_domain: {{level: {level}, never: corp.shop.example}}
  disable_user: {{level: {level}}}
  restart: {{level: {level}, services: web}}
{more}"
    );
    Settings::read(vigil_yaml::read(&text).0.as_ref()).expect("valid settings")
}

pub(crate) fn request(id: &str, action: &str, seconds: u64) -> Request {
    let (verb, target) = action.split_once(' ').expect("a verb and a target");
    Request {
        id: id.to_owned(),
        action: Action::parse(verb.parse().expect("a verb"), target).expect("a target"),
        seconds: Some(seconds),
        level: Level::Automatic,
        requester: "Rita".to_owned(),
        policy: String::new(),
        reason: String::new(),
    }
}

pub(crate) fn signed(plan: &Plan, keys: &str) -> Submission {
    Submission { plan: plan.clone(), approvals: keys.bytes().map(|letter| key(letter).approve(plan)).collect() }
}

impl Rig {
    pub(crate) fn new(settings: Settings) -> Rig {
        let machine = Rc::default();
        Rig { executor: start(&machine, &settings), machine, settings, context: Context::default() }
    }

    pub(crate) fn machine(&self) -> RefMut<'_, Machine> {
        self.machine.borrow_mut()
    }

    pub(crate) fn restart(&mut self) {
        self.machine().is_dead = false;
        self.executor = start(&self.machine, &self.settings);
    }

    pub(crate) fn wait(&mut self, seconds: u64) {
        self.machine().pass(seconds * 1_000);
        self.executor.tick();
    }

    pub(crate) fn call(&mut self, call: Call) -> Reply {
        self.executor.call(Caller::Node, call)
    }

    pub(crate) fn plan(&mut self, request: Request) -> Result<Plan, Refusal> {
        match self.call(Call::Plan { requests: vec![request], context: self.context.clone() }) {
            Reply::Plans(mut plans) => plans.remove(0),
            other => panic!("{other:?}"),
        }
    }

    /// Returns a word for each outcome.
    pub(crate) fn submit_all(&mut self, submissions: Vec<Submission>) -> Vec<String> {
        let Reply::Outcomes(outcomes) = self.call(Call::Execute { submissions, context: self.context.clone() }) else {
            panic!("the call was refused");
        };
        let word = |outcome| match outcome {
            Outcome::Recorded(receipt) => receipt.state.to_string(),
            Outcome::Refused(refusal) => format!("{:?}", refusal.kind),
            Outcome::NeedsApproval { cause, .. } => format!("{cause:?}"),
            other => format!("{other:?}"),
        };
        outcomes.into_iter().map(word).collect()
    }

    pub(crate) fn submit(&mut self, plan: &Plan, keys: &str) -> String {
        self.submit_all(vec![signed(plan, keys)]).remove(0)
    }

    /// Requests an action for a minute. Returns the outcome, or why there is no plan.
    pub(crate) fn act(&mut self, id: &str, action: &str, keys: &str) -> String {
        self.plan(request(id, action, 60)).map_or_else(|refusal| refusal.message, |plan| self.submit(&plan, keys))
    }

    pub(crate) fn revert(&mut self, ids: &[&str], cause: EndCause) -> Reply {
        self.call(Call::Revert { ids: ids.iter().map(ToString::to_string).collect(), cause })
    }

    pub(crate) fn in_force(&self) -> String {
        self.machine().effects.keys().map(Action::target).collect::<Vec<_>>().join(" ")
    }
}

fn start(machine: &Rc<RefCell<Machine>>, settings: &Settings) -> Executor<Process> {
    let records = machine.borrow().disk.clone();
    let new_id = format!("journal-{}", machine.borrow().steps);
    let process = Process { machine: Rc::clone(machine), running: Vec::new() };
    let mut executor = Executor::open(process, settings.clone(), records, new_id);
    executor.start();
    executor
}
