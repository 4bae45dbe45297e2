//! Maps the position of a fault in a rule to the name of its field, which is easier to find than a column.

use std::collections::BTreeMap;

use vigil_backend::{RuleFault, RuleText};
use vigil_detect::{Keys, Refused};
use vigil_respond::alerts::truncated;

use crate::base::limits::RULE_FAULT_NAME_BYTES_MAX;

/// Converts the faults of these texts, in the order in which they were found. Faults of other texts are omitted.
pub fn of_texts(texts: &[RuleText], faults: &[Refused]) -> Vec<RuleFault> {
    let mut positions = BTreeMap::<&str, Vec<usize>>::new();
    for (position, fault) in faults.iter().enumerate() {
        positions.entry(&fault.text).or_default().push(position);
    }
    let mut converted = vec![None; faults.len()];
    for text in texts {
        // If two texts have the same name, the first wins.
        let Some(positions) = positions.remove(text.name.as_str()) else { continue };
        // One tree at a time, since aliases can make each of them large.
        let keys = Keys::of(&text.text);
        for position in positions {
            converted[position] = Some(of_text(&keys, &faults[position]));
        }
    }
    converted.into_iter().flatten().collect()
}

/// Converts one fault, given the keys of its text.
pub(crate) fn of_text(keys: &Keys, fault: &Refused) -> RuleFault {
    RuleFault {
        name: fault.text.clone(),
        line: fault.at.line,
        column: fault.at.column,
        field: truncated(&keys.at(fault.at), RULE_FAULT_NAME_BYTES_MAX).to_owned(),
        message: fault.message.clone(),
    }
}
