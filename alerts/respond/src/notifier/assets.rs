//! Keeps the assets of all incidents current.

use std::sync::Arc;

use vigil_assets::Inventory;
use vigil_model::Timestamp;

use super::Notifier;
use crate::Case;

impl Notifier {
    /// Replaces the inventory, and looks up the assets of every incident again.
    pub fn set_inventory(&mut self, inventory: Arc<Inventory>, now: Timestamp) {
        let changed = self.incidents.cases().filter_map(|case| {
            let assets = case.find_assets(&inventory);
            (assets != case.assets).then(|| Case { assets, ..Case::clone(case) })
        });
        for case in changed.collect::<Vec<Case>>() {
            self.unsettled.insert(case.episode.id);
            self.incidents.see(case);
            self.schedule_evaluation(now);
        }
        self.inventory = inventory;
    }

    pub fn inventory(&self) -> &Arc<Inventory> {
        &self.inventory
    }
}
