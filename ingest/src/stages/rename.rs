//! The `rename` stage: renames fields.

use vigil_model::tree::Node;

use super::read;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "rename", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let mut names = Vec::new();
    for (at, from, to) in read::rest_pairs(&mut options)? {
        if !read::makes(at, to, &mut options) {
            return None;
        }
        names.push((from.to_owned(), to.to_owned()));
    }
    Some(Box::new(Rename { names }))
}

struct Rename {
    /// Pairs of old and new name.
    names: Vec<(String, String)>,
}

impl Stage for Rename {
    /// Renames in the configured order. A field that already has the new name gets a trailing underscore.
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        for (from, to) in self.names.iter().filter(|(from, to)| from != to) {
            if event.fields.contains(from) {
                event.make_room(to);
                event.fields.copy(from, to);
                event.fields.remove(from);
            }
        }
        StageOutcome::Keep
    }

    fn passes_on<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        Some(self.names.iter().fold(name, |name, (from, to)| if from == name { to.as_str() } else { name }))
    }

    fn writes_text(&self) -> bool {
        true
    }

    fn removes_names(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::stages::testing::{all, faults, stage};

    #[test]
    fn existing_field_gives_up_its_name() {
        let stage = stage("rename", "{msg: message, gone: away, same: same}");
        let output = all(&*stage, &[r#"{"msg":[1,2],"message":"x","message_":"y","same":1}"#, r#"{"message":"x"}"#]);
        expect![[r#"
            message=[1, 2] message_="y" message__="x" same=1
            message="x"
        "#]]
        .assert_eq(&output);
    }

    #[test]
    fn invalid_settings_are_reported() {
        let output = [faults("rename", ""), faults("rename", "{a: _time}"), faults("rename", "{a: {b: c}}")];
        expect![[r#"
            1:1: rename: expected names of fields, each with a value
            1:2: rename: `_time` is a name that Vigil needs itself
            1:5: rename: `a` must be a single value
        "#]]
        .assert_eq(&output.concat());
    }
}
