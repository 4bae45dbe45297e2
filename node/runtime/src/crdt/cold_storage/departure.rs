//! Finds the events that go with a departing member because only its own cold storage has them.
//!
//! A drain does not wait for what is in cold storage. But members may use different stores, such as a directory on each
//! machine, and no record says which. The remaining members are therefore asked what their stores hold.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use vigil_backend::Handover;
use vigil_cold::index;
use vigil_cold::object::name;
use vigil_crdt::control::ColdObject;
use vigil_fate::stretches;
use vigil_model::ranges::{self, Ranges};
use vigil_model::units::events_text;
use vigil_model::{Class, LogId, NodeId};
use vigil_node::Node;

use super::ColdStorage;
use super::error::ColdStorageError;
use crate::base::calls::{CallRefusal, Calls, Kind};
use crate::base::task::blocking;

/// The request is a list of nodes, and the reply has the names of their objects in the member's store.
const KIND: Kind = "cold-objects/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(30);

/// What the stores of the members that stay hold of a departing member, and of those that were removed before.
#[derive(Default)]
pub(crate) struct RemainingStores {
    objects: BTreeSet<String>,
    /// The members that could not say.
    silent: Vec<String>,
}

impl ColdStorage {
    /// Answers the members that ask.
    pub(super) fn serve_departures(self: &Arc<Self>, calls: &Calls) {
        let cold_storage = self.clone();
        calls.register(KIND, move |call| {
            let cold_storage = cold_storage.clone();
            async move {
                let owners: BTreeSet<NodeId> =
                    postcard::from_bytes(&call.request).map_err(|it| CallRefusal::Failed(it.to_string()))?;
                let names = cold_storage.own_store(owners).await.map_err(|it| CallRefusal::Failed(it.to_string()))?;
                call.replies.send(postcard::to_vec(&names).expect("a vector takes everything")).await
            }
        });
    }

    /// Asks the full members other than `departing`, which may be this node.
    pub(crate) async fn remaining_stores(self: &Arc<Self>, departing: NodeId) -> RemainingStores {
        let owners: BTreeSet<NodeId> = self.objects_without_author(departing).iter().map(|it| it.log.node).collect();
        let mut stores = RemainingStores::default();
        if owners.is_empty() {
            return stores;
        }
        let mut members: Vec<NodeId> = self.members.snapshot().full_members().copied().collect();
        members.retain(|member| *member != departing);
        let answers = join_all(members.iter().map(|member| self.store_of(*member, &owners))).await;
        for (member, answer) in members.iter().zip(answers) {
            match answer {
                Some(names) => stores.objects.extend(names),
                None => stores.silent.push(self.members.name(member)),
            }
        }
        stores
    }

    async fn store_of(self: &Arc<Self>, member: NodeId, owners: &BTreeSet<NodeId>) -> Option<Vec<String>> {
        if member != self.members.me() {
            return self.calls.exchange(member, KIND, owners, ANSWER_TIME_LIMIT).await.ok();
        }
        tokio::time::timeout(ANSWER_TIME_LIMIT, self.clone().own_store(owners.clone())).await.ok()?.ok()
    }

    async fn own_store(self: Arc<Self>, mut owners: BTreeSet<NodeId>) -> Result<Vec<String>, ColdStorageError> {
        let control = self.members.snapshot();
        owners.retain(|owner| self.is_on() && control.member(owner).is_some());
        let list = move || {
            let mut names = Vec::new();
            for owner in &owners {
                names.extend(self.stored_objects_of(owner)?.into_iter().filter(|it| index::object_of(it).is_none()));
            }
            Ok(names)
        };
        blocking(list).await.unwrap_or(Err(ColdStorageError::Panicked))
    }

    /// Returns the objects whose author is not a member once `departing` has gone.
    fn objects_without_author(&self, departing: NodeId) -> Vec<ColdObject> {
        let control = self.members.snapshot();
        control.cold_objects().filter(|it| it.log.node == departing || !control.active(&it.log.node)).copied().collect()
    }

    /// Corrects the outcome of a drain for the events that no remaining member has on its disk or in its store. It
    /// blocks.
    pub(crate) fn add_stranded_events(&self, stores: &RemainingStores, departing: NodeId, handover: &mut Handover) {
        let mut objects = self.objects_without_author(departing);
        objects.retain(|object| !stores.objects.contains(&name(object)));
        let mut warnings = Vec::new();
        for of_author in objects.chunk_by(|a, b| a.log.node == b.log.node) {
            let of_logs = of_author.chunk_by(|a, b| (a.log, a.class) == (b.log, b.class));
            let events: u64 = of_logs.map(|objects| self.events_on_no_disk(objects, departing)).sum();
            if events == 0 {
                continue;
            }
            let author = of_author[0].log.node;
            // Those of an earlier removal may have been out of reach ever since.
            if author == departing {
                handover.drained = false;
                handover.lost_events += events;
            }
            warnings.push(self.stranded_text(&author, events, &stores.silent));
        }
        warnings.extend(Some(std::mem::take(&mut handover.warning)).filter(|warning| !warning.is_empty()));
        handover.warning = warnings.join("; ");
    }

    /// Counts the events of objects of one class of a log that no other full member is known to hold.
    fn events_on_no_disk(&self, objects: &[ColdObject], departing: NodeId) -> u64 {
        let ColdObject { log, class, .. } = objects[0];
        let held =
            self.admin.inspect(move |node: &Node| held_by_others(node, departing, &log, class)).unwrap_or_default();
        let unneeded = ranges::union(&held, &self.members.snapshot().expired(&log, class));
        let head = self.store.log_head(&log);
        let events = |object: &ColdObject| {
            let blocks = object.from..object.until;
            let left = ranges::subtract(std::slice::from_ref(&blocks), &unneeded);
            match &head {
                Some(head) if left.first() != Some(&blocks) && object.until <= head.seq + 1 => {
                    stretches(&*self.store, head, class, &left).iter().map(|stretch| stretch.events).sum()
                }
                _ => object.records,
            }
        };
        objects.iter().map(events).sum()
    }

    fn stranded_text(&self, author: &NodeId, events: u64, silent: &[String]) -> String {
        let doubt = match silent {
            [] => String::new(),
            names => format!(" (not counting {}, which did not answer)", names.join(", ")),
        };
        format!(
            "{} of {} are only in a cold storage that no remaining member uses{doubt}, so answers lack them until \
             you copy the directory {author} from there into a member's archive.to",
            events_text(events),
            self.members.name(author),
        )
    }
}

/// Returns the seqs whose bodies a full member other than `departing` has on its disk.
fn held_by_others(node: &Node, departing: NodeId, log: &LogId, class: Class) -> Ranges {
    let held_by = |member: &NodeId| match *member == node.log().node {
        true => node.held(log, class),
        false => node.gossip().bodies_with(member, log, class),
    };
    ranges::normalise(node.control().full_members().filter(|member| **member != departing).flat_map(held_by).collect())
}
