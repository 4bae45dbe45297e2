//! Tells queries what this node lacks of the logs of a cluster to which it no longer belongs.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::{Missing, MissingKind};
use vigil_crdt::{LogStore, StoreError};
use vigil_fate::Stretch;
use vigil_fate::former::{Absent, Departure, FormerLogs, Place};
use vigil_model::{Class, Timestamp};
use vigil_query::TimeRange;

use crate::base::clock;
use crate::base::cluster::identity::has_left;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Foundation;
use crate::crdt::retention::RetentionTracker;

/// The logs of other clusters in this node's store.
pub(crate) struct FormerCluster {
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    retention: Arc<RetentionTracker>,
    departure: Departure,
    /// By class, from its first query on. No body of these logs arrives later.
    absent: Mutex<BTreeMap<Class, Arc<[Absent]>>>,
}

impl FormerCluster {
    pub(crate) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>) -> FormerCluster {
        let has_left = has_left(&foundation.settings.data_dir).unwrap_or(false);
        FormerCluster {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            retention,
            departure: if has_left { Departure::Left } else { Departure::Restored },
            absent: Mutex::default(),
        }
    }

    /// Returns what a query of `class` and `time` lacks of those logs.
    pub(crate) fn missing(&self, class: Class, time: &TimeRange) -> Vec<Missing> {
        let absent = match self.absent(class) {
            Ok(absent) => absent,
            Err(error) => return vec![self.missing_because(&format!("its records cannot be read: {error}"))],
        };
        let outlived =
            self.retention.lifetimes().of_events(class).map_or(Timestamp::MIN, |age| clock::now().minus(age));
        let control = self.members.snapshot();
        let matters = |Absent { log, stretch, .. }: &&Absent| {
            time.overlaps(stretch.first, stretch.last)
                && stretch.last >= outlived
                && control.member(&log.node).is_none()
        };
        let describe = |place: Place| {
            let here = absent.iter().filter(|it| it.place == place).filter(matters);
            self.describe(place, &Vec::from_iter(here.map(|it| &it.stretch)))
        };
        [Place::OtherMembers, Place::ColdStorage].into_iter().filter_map(describe).collect()
    }

    fn absent(&self, class: Class) -> Result<Arc<[Absent]>, StoreError> {
        let mut known = self.absent.lock();
        if let Some(absent) = known.get(&class) {
            return Ok(absent.clone());
        }
        let control = self.members.snapshot();
        let former = FormerLogs { store: &*self.store, control: &control, me: self.members.me() };
        let absent = former.absent(class, self.departure)?;
        Ok(known.entry(class).or_insert(absent.into()).clone())
    }

    fn describe(&self, place: Place, stretches: &[&Stretch]) -> Option<Missing> {
        let first = stretches.iter().map(|stretch| stretch.first).min()?;
        let last = stretches.iter().map(|stretch| stretch.last).max()?;
        let whereabouts = match place {
            Place::ColdStorage => {
                "are in its cold storage; query a member, or extract them with: vigil export --blocks"
            }
            Place::OtherMembers => "were only on its other members; query a member, or restore their backups too",
        };
        Some(Missing {
            behind_events: Some(stretches.iter().map(|stretch| stretch.events).sum()),
            oldest_missing: Some(first.to_string()),
            ..self.missing_because(&format!("events from {first} to {last} {whereabouts}"))
        })
    }

    fn missing_because(&self, why: &str) -> Missing {
        Missing {
            node: self.members.my_name(),
            reason: format!("former_cluster: this node no longer belongs to the cluster whose logs it has, and {why}"),
            kind: MissingKind::NoHolder,
            ..Missing::default()
        }
    }
}
