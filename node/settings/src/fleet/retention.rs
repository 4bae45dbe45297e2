//! Combines the retention of documents with that of a node's own file.

use vigil_fate::rules::{ClassRule, DownsampleRule, Rules};
use vigil_fleet::Document;
use vigil_model::Class;

/// Returns the rules of a node with these documents, of which a later one overrides an earlier one.
pub fn retention<'d>(own: &Rules, documents: impl IntoIterator<Item = &'d Document>) -> Rules {
    let mut rules = own.clone();
    for section in documents.into_iter().filter_map(|document| document.retention.as_ref()) {
        let (of_document, _) = crate::retention::read(section);
        if of_document.classes.contains_key(&Class::Metrics) && !own.classes.contains_key(&Class::Metrics) {
            rules.downsample = of_document.downsample;
        }
        rules.classes.extend(of_document.classes);
        rules.keep.extend(of_document.keep);
        for mut age in of_document.ambiguous {
            age.setting.push_str(" in fleet settings");
            rules.ambiguous.insert(age);
        }
        // It deletes early from every class with a rule, and so would undercut the node's own.
        if own.is_empty() {
            rules.free_disk = of_document.free_disk.or(rules.free_disk);
        }
    }
    rules.classes.extend(own.classes.clone());
    rules
}

/// Returns rules that delete only what both of these delete.
pub fn common_retention(mut earlier: Rules, later: &Rules) -> Rules {
    earlier.classes.retain(|class, rule| {
        let Some(other) = later.classes.get(class) else { return false };
        *rule = ClassRule { age: looser(rule.age, other.age), size: looser(rule.size, other.size) };
        true
    });
    earlier.downsample = earlier.downsample.zip(later.downsample).map(|(one, other)| DownsampleRule {
        after: one.after.max(other.after),
        interval: one.interval.min(other.interval),
    });
    for rule in &later.keep {
        if !earlier.keep.contains(rule) {
            earlier.keep.push(rule.clone());
        }
    }
    earlier.ambiguous.extend(later.ambiguous.iter().cloned());
    if earlier.free_disk != later.free_disk {
        earlier.free_disk = None;
    }
    earlier
}

/// Returns whether the `later` rules keep everything that the `earlier` ones keep.
pub fn deletes_no_more(later: &Rules, earlier: &Rules) -> bool {
    common_retention(later.clone(), earlier) == *later
}

/// `None` is no limit.
fn looser<T: Ord>(one: Option<T>, other: Option<T>) -> Option<T> {
    Some(one?.max(other?))
}
