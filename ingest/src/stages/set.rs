//! The `set` stage: sets fields to configured values, overriding the sender's.

use vigil_model::Value;
use vigil_model::tree::Node;

use super::read;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "set", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let mut fields = Vec::new();
    for (at, name, value) in read::rest_pairs(&mut options)? {
        if !read::makes(at, name, &mut options) {
            return None;
        }
        fields.push((name.to_owned(), value.to_owned()));
    }
    Some(Box::new(Set { fields }))
}

struct Set {
    fields: Vec<(String, String)>,
}

impl Stage for Set {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        for (name, value) in &self.fields {
            let value = Value::Str(value);
            // Skip the field if it would make the event too large to store.
            if event.has_room(name, &value) {
                event.fields.set(name, value);
            }
        }
        StageOutcome::Keep
    }

    fn passes_on<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.fields.iter().all(|(set, _)| set != name).then_some(name)
    }

    fn writes_text(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::stages::testing::{all, faults, stage};

    #[test]
    fn fields_are_added_and_replaced() {
        let output = all(&*stage("set", "{env: prod, a.b: '1'}"), &[r#"{"env":3,"a":{"c":2}}"#]);
        expect![[r#"
            a.b="1" a.c=2 env="prod"
        "#]]
        .assert_eq(&output);
    }

    #[test]
    fn invalid_settings_are_reported() {
        let output = [faults("set", "{}"), faults("set", "{_id: x}"), faults("set", "{a: [b]}"), faults("set", "x")];
        expect![[r#"
            1:1: set: expected names of fields, each with a value
            1:2: set: `_id` is a name that Vigil needs itself
            1:5: set: `a` must be a single value
            1:1: set: expected keys and values beneath it
            1:1: set: expected names of fields, each with a value
        "#]]
        .assert_eq(&output.concat());
    }
}
