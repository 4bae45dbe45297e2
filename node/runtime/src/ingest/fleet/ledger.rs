//! Reads rollouts and reports from the control log, and writes this node's reports.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::ClusterFailure;
use vigil_crdt::control::{Change, Choice, Control, DocumentHistory, FLEET_REPORT_KIND, Op, Profile};
use vigil_documents::kinds::fleet::KIND;
use vigil_fleet::{Fact, Fleet, Member, Report, Reports, Rollout, Version};
use vigil_model::{Hash, NodeId};

use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::writing::admin::Admin;
use crate::node::documents::control_log::ControlLog;

/// The kind of the reports of full members. The control state ignores it from a restricted author, so a report keeps
/// the weight that it had when it was written.
const FULL_REPORT_KIND: &str = "fleet-report-full";
const REPORT_KINDS: [&str; 2] = [FLEET_REPORT_KIND, FULL_REPORT_KIND];

/// One version of each document, by its id.
pub(crate) type Versions = BTreeMap<String, Arc<Version>>;

/// The fleet as the control log has it.
pub(crate) struct Ledger {
    pub(super) log: Arc<ControlLog>,
    pub(crate) admin: Admin,
    /// The last result, and what it was read from.
    cache: Mutex<Option<Reading>>,
}

struct Reading {
    control: Arc<Control>,
    fleet: Arc<Fleet>,
}

impl Reading {
    fn has_same(&self, control: &Control, kind: &str, name: &str) -> bool {
        records(&self.control, kind, name) == records(control, kind, name)
    }
}

impl Ledger {
    pub(crate) fn new(log: Arc<ControlLog>, admin: Admin) -> Ledger {
        Ledger { log, admin, cache: Mutex::default() }
    }

    pub(crate) fn members(&self) -> &Members {
        &self.log.members
    }

    pub(crate) fn me(&self) -> NodeId {
        self.log.members.me()
    }

    /// Returns whether the cluster has ever had fleet settings. Until then, no member reports anything.
    pub(crate) fn is_in_use(&self) -> bool {
        let control = self.log.members.snapshot();
        REPORT_KINDS.iter().chain([&KIND.singular]).any(|kind| !control.documents().of_kind(kind).is_empty())
    }

    /// Returns the current state. It may block.
    pub(crate) fn fleet(&self) -> Arc<Fleet> {
        let mut cache = self.cache.lock();
        let control = self.log.members.snapshot();
        if let Some(known) = cache.as_ref().filter(|known| Arc::ptr_eq(&known.control, &control)) {
            return known.fleet.clone();
        }
        let mut fleet = Fleet { members: members(&control, cache.as_ref()), ..Fleet::default() };
        for id in control.documents().of_kind(KIND.singular).keys() {
            let mut history = cache.as_ref().and_then(|known| known.fleet.rollouts.get(id).cloned());
            let is_current =
                |it: &Reading| it.has_same(&control, KIND.singular, id) && !it.fleet.unreadable.contains(id);
            if !cache.as_ref().is_some_and(is_current) {
                match self.rollouts(id) {
                    Ok(read) => history = Some(read.into()),
                    Err(_) => drop(fleet.unreadable.insert(id.clone())),
                }
            }
            fleet.rollouts.extend(history.map(|history| (id.clone(), history)));
        }
        cache.insert(Reading { control, fleet: Arc::new(fleet) }).fleet.clone()
    }

    /// Leaves out the activations of versions that have not arrived.
    fn rollouts(&self, id: &str) -> Result<Vec<Rollout>, ClusterFailure> {
        let history = self.log.history(&KIND, id)?;
        let mut rollouts = Vec::new();
        for (authorship, choice) in &history.activations {
            let version = choice.and_then(|version| history.document.version(&version));
            if version.is_some() == choice.is_some() {
                let version = version.map(|version| Arc::new(Version::new(version.id, &version.text)));
                rollouts.push(Rollout::new(id, authorship.at, authorship.by, version));
            }
        }
        Ok(rollouts)
    }

    /// Writes a report. Resolves once it is durable and shows in [`Ledger::fleet`].
    pub(crate) async fn report(&self, fact: Fact) -> Result<(), ClusterFailure> {
        let control = self.log.members.snapshot();
        let by_full_member = !control.is_restricted(&self.me());
        let kind = if by_full_member { FULL_REPORT_KIND } else { FLEET_REPORT_KIND };
        let order = clock::now().0.max(reports(&control, self.me()).last_order.saturating_add(1));
        let bytes = Report { order, fact, by_full_member }.encode().into();
        let change = Change { document: self.me().to_string(), bytes };
        self.log.append(kind, Op::change(kind, [change.clone()]), &change.document, |it| it.contains(&change)).await
    }

    /// Activates the version that is active already, which the document service would skip.
    pub(super) async fn activate_again(&self, id: &str, version: Hash) -> Result<(), ClusterFailure> {
        let written = records(&self.log.members.snapshot(), KIND.singular, id).unwrap_or_default();
        let choice = Choice { document: id.to_owned(), version: Some(version) };
        let activation = Op::activate(KIND.singular, written.next_order(clock::now()), &[choice]);
        self.log.append(KIND.singular, activation, id, |it| it.choices().count() > written.choices().count()).await
    }
}

fn records(control: &Control, kind: &str, name: &str) -> Option<Arc<DocumentHistory>> {
    control.documents().of_kind(kind).get(name).cloned()
}

fn members(control: &Control, known: Option<&Reading>) -> BTreeMap<NodeId, Member> {
    let mut members = BTreeMap::new();
    for (&id, member) in control.members().iter() {
        let unchanged = known.filter(|it| REPORT_KINDS.iter().all(|kind| it.has_same(control, kind, &id.to_string())));
        let cached = unchanged.and_then(|it| it.fleet.members.get(&id)).map(|it| it.reports.clone());
        let member = Member {
            id,
            name: member.name.clone(),
            is_active: control.active(&id),
            is_restricted: control.is_restricted(&id),
            is_edge: member.profile == Profile::Edge,
            reports: cached.unwrap_or_else(|| Arc::new(reports(control, id))),
        };
        members.insert(id, member);
    }
    members
}

fn reports(control: &Control, member: NodeId) -> Reports {
    let mut reports = Vec::new();
    for kind in REPORT_KINDS {
        let Some(written) = records(control, kind, &member.to_string()) else { continue };
        let own = written.changes().filter(|(authorship, _)| authorship.by == member);
        reports.extend(own.filter_map(|(_, bytes)| Report::decode(bytes, kind == FULL_REPORT_KIND)));
    }
    Reports::of(reports)
}
