//! The `plugin` stage: names a program that transforms the events in batches, after all other stages.
//!
//! This crate runs no programs, so the stage only leaves a [mark](crate::Transforms) for whoever submits the events.

use vigil_model::tree::{Content, Fault, Node};

use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};

pub(crate) const KIND: Kind = Kind { name: "plugin", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let Content::Scalar(name) = &node.content else {
        let message = "plugin: expected a name from the section `plugins`, as in `- plugin: redact`".to_owned();
        making.faults.push(Fault { at: node.at, message });
        return None;
    };
    Some(Box::new(Plugin { name: name.clone() }))
}

struct Plugin {
    name: String,
}

impl Stage for Plugin {
    fn apply(&self, _: &mut Event<'_>) -> StageOutcome {
        StageOutcome::Keep
    }

    fn plugin(&self) -> Option<&str> {
        Some(&self.name)
    }
}
