//! The systems outside the cluster: the receivers of pages, the workflow's hooks and the forwarder's target.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use vigil_forwarding::{Event, Message, Reply, SendError, Target};
use vigil_model::{EventId, IncidentId, NodeId};
use vigil_query::Query;
use vigil_respond::channel::Request;
use vigil_respond::{Labels, Notice, Outcome};
use vigil_workflows::Subject;
use vigil_workflows::steps::{ActionOrder, NoResponse, Response, Rows, Services, Site, StepError};

use crate::cluster::Cluster;
use crate::world::MS;

/// How often each thing has arrived.
#[derive(Default)]
pub(crate) struct Outside {
    /// By the host of their incident.
    pub(crate) pages: BTreeMap<&'static str, u32>,
    /// By run and address.
    pub(crate) calls: BTreeMap<(String, String), u32>,
    pub(crate) events: BTreeMap<EventId, u32>,
    /// The virtual time until which requests fail, and how they do.
    pub(super) outage: Option<(u64, Fate)>,
}

/// What becomes of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Answered,
    /// It has its effect, but the answer is lost.
    Unanswered,
    Refused,
}

impl Cluster<'_> {
    pub(crate) fn strike_outage(&mut self) {
        let lasts = self.random.within(500..6_000);
        let fate = self.random.pick(&[Fate::Refused, Fate::Refused, Fate::Unanswered]);
        trace_line!(self, "requests to the outside are {fate:?} for {lasts} ms");
        self.combined.outside.outage = Some((self.now_ns + lasts * MS, fate));
    }

    pub(super) fn fate_of_request(&self) -> Fate {
        match self.combined.outside.outage {
            Some((until_ns, fate)) if !self.calm && self.now_ns < until_ns => fate,
            _ => Fate::Answered,
        }
    }
}

/// The forwarder's target during one attempt.
pub(super) struct Collector<'a> {
    pub(super) fate: Fate,
    pub(super) events: &'a mut BTreeMap<EventId, u32>,
}

impl Target for Collector<'_> {
    fn encode(&self, event: &Event<'_>) -> Result<Vec<u8>, SendError> {
        Ok(event.row.get("_id").expect("only events are sent").to_string().into_bytes())
    }

    fn send(&mut self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        if self.fate == Fate::Refused {
            return Err(SendError::Later("it is down".to_owned()));
        }
        for message in messages {
            let id = String::from_utf8_lossy(&message.bytes).parse().expect("a message is an id");
            *self.events.entry(id).or_default() += 1;
        }
        if self.fate == Fate::Answered { Ok(Reply::Accepted) } else { Err(SendError::Unconfirmed) }
    }
}

/// The server of a webhook during one attempt.
pub(super) struct Hook {
    pub(super) fate: Fate,
    /// The address of the request that has had its effect.
    pub(super) called: Cell<Option<String>>,
}

const ONLY_HOOKS: &str = "the workflow has only webhooks";

impl Services for Hook {
    fn http(&self, request: &Request) -> Result<Response, NoResponse> {
        let has_arrived = self.fate != Fate::Refused;
        self.called.set(has_arrived.then(|| request.url.clone()));
        match self.fate {
            Fate::Answered => Ok(Response { status: 200, ..Response::default() }),
            _ => Err(NoResponse { why: "no answer".to_owned(), may_have_arrived: has_arrived }),
        }
    }

    fn notify(&self, _: &str, _: Notice, _: Option<&str>) -> (Option<String>, Outcome) {
        unreachable!("{ONLY_HOOKS}")
    }

    fn refer(&self, _: IncidentId, _: &str) -> Result<(), StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn start_drill(&self, _: String, _: Labels, _: Duration) -> Result<IncidentId, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn members_at(&self, _: &[Site], _: &Subject) -> Result<Vec<NodeId>, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn has_restricted_author(&self, _: &Subject) -> bool {
        unreachable!("{ONLY_HOOKS}")
    }

    fn query(&self, _: Query, _: usize) -> Result<Rows, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn weekly_report(&self) -> Result<Notice, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn plan_action(&self, _: ActionOrder) -> Result<String, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn request_action(&self, _: ActionOrder) -> Result<String, StepError> {
        unreachable!("{ONLY_HOOKS}")
    }

    fn revert_action(&self, _: &str) -> Result<(), StepError> {
        unreachable!("{ONLY_HOOKS}")
    }
}
