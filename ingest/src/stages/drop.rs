//! The `drop` stage: drops the events that match a filter.

use vigil_model::tree::Node;

use super::read;
use crate::condition::Condition;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};

pub(crate) const KIND: Kind = Kind { name: "drop", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let condition = read::only_condition(node, KIND.name, &mut making.faults)?;
    making.warnings.extend(condition.warning(KIND.name, node.at));
    Some(Box::new(Drop { condition }))
}

struct Drop {
    condition: Condition,
}

impl Stage for Drop {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        if self.condition.holds(event) { StageOutcome::Drop } else { StageOutcome::Keep }
    }
}
