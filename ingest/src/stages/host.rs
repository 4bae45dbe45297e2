//! The `host` stage: adds facts about this host to events that lack them.

use vigil_model::Value;
use vigil_model::tree::Node;

use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "host", make };

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let known: Vec<&str> = making.host.iter().map(|(name, _)| name.as_str()).collect();
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let wanted = options.texts("fields");
    let mut fine = true;
    for (at, name) in wanted.iter().filter(|(_, name)| !known.contains(name)) {
        options.fault(*at, format_args!("`{name}` is not known of this machine; there are: {}", known.join(", ")));
        fine = false;
    }
    options.finish();
    let wanted = |name: &str| wanted.is_empty() || wanted.iter().any(|(_, wanted)| *wanted == name);
    let facts = making.host.iter().filter(|(name, _)| wanted(name)).cloned().collect();
    fine.then(|| Box::new(Host { facts }) as Box<dyn Stage>)
}

struct Host {
    /// Field names and values.
    facts: Vec<(String, String)>,
}

impl Stage for Host {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        for (name, text) in &self.facts {
            event.add(name, Value::Str(text));
        }
        StageOutcome::Keep
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use crate::stages::testing::{all, faults, stage};

    #[test]
    fn host_fields_are_added_only_where_missing() {
        let events = [r#"{"host":{"name":"other"}}"#, "{}"];
        let output = [all(&*stage("host", ""), &events), all(&*stage("host", "{fields: host.os.type}"), &events)];
        expect![[r#"
            host.name="other" host.os.type="linux"
            host.name="web-1" host.os.type="linux"
            host.name="other" host.os.type="linux"
            host.os.type="linux"
        "#]]
        .assert_eq(&output.concat());
        expect![[r#"
            1:22: host: `host.nmae` is not known of this machine; there are: host.name, host.os.type
            1:34: host: unknown key `field`; did you mean `fields`?
        "#]]
        .assert_eq(&faults("host", "{fields: [host.name, host.nmae], field: x}"));
    }
}
