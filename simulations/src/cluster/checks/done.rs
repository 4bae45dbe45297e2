//! Checks that an erasure by filter is called done only when no member holds a matching event.
//!
//! Not verified: events that were acknowledged after the request or before their author joined, and events that a legal
//! hold covers or has covered.

use vigil_crdt::control::Control;
use vigil_model::{Class, EventId, RequestId};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::checks::converged::body;
use crate::cluster::process::Process;
use crate::cluster::searching::OpenedSearch;
use crate::cluster::site::Site;

fn is_done(control: &Control, request: &RequestId) -> bool {
    let has_finished = |member| control.final_receipt(request, member).is_some_and(|receipt| receipt.held == 0);
    control.search_origin(request).is_some()
        && control.active_members().all(has_finished)
        && control.unfinished_erasures().before(request).is_empty()
}

impl Cluster<'_> {
    /// Checks the erasures that a site calls done for the first time.
    pub(crate) fn check_done(&mut self, site: usize) -> CheckResult {
        let Some(process) = &self.sites[site].process else { return Ok(()) };
        let control = process.node.control().clone();
        for search in self.promises.searches.clone() {
            if !is_done(&control, &search.request) || !self.promises.done.insert((search.request, site)) {
                continue;
            }
            self.stats.done += 1;
            for (member, process) in self.counted().into_iter().filter(|(member, _)| control.active(&member.node)) {
                let left = search.filter.find(process).into_iter().find(|event| self.is_meant(&search, process, event));
                ensure(left.is_none(), "done means that no member holds the event", || {
                    format!("{} calls {search:?} done, {} holds {left:?}", self.sites[site].name, member.name)
                })?;
            }
        }
        Ok(())
    }

    fn is_meant(&self, search: &OpenedSearch, process: &Process, event: &EventId) -> bool {
        let control = process.node.control();
        let was_acknowledged = self.promises.acknowledged.iter().any(|known| {
            let placed = known.receipt.placed;
            let is_it = (known.receipt.log, placed.seq, placed.class) == (event.log, event.seq, event.class)
                && (placed.first..placed.first + placed.count).contains(&event.offset);
            is_it && known.at_ns < search.at_ns && known.cluster == control.cluster()
        });
        let records = body(process, &event.log, event.seq, Class::Logs);
        let time = records.as_ref().and_then(|records| Some(records.get(event.offset as usize)?.time()));
        let was_held = control.holds().all().any(|(hold, _)| hold.from <= time && time < hold.to);
        was_acknowledged && !was_held
    }

    /// Finds a search that is not done on all members yet.
    pub(super) fn still_searching(&self, counted: &[(&Site, &Process)]) -> Option<String> {
        counted.iter().find_map(|(site, process)| {
            let (request, _) = process.node.control().open_searches().next()?;
            Some(format!("{} still waits for the search of {request:?}", site.name))
        })
    }
}
