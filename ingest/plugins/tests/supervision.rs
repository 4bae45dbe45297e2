//! Runs real programs as plugins, without a node.

use std::fs;
use std::task::{Context, Waker};
use std::time::{Duration, Instant};

use serde_json::json;
use tempfile::TempDir;
use vigil_ingest::{DecoderConfig, Pipeline, StageContext, Transformed, Transforms, WriteFilter};
use vigil_model::tree::Node;
use vigil_model::{Class, RecordBuilder, Records, Timestamp, Value};
use vigil_plugins::{PluginError, Plugins, Storage, read_definitions};

const TIME: Timestamp = Timestamp(1_790_000_000_123_456_789);

/// One plugin, named `it`.
struct Rig {
    plugins: Plugins,
    decoder_config: DecoderConfig,
    place: TempDir,
}

impl Rig {
    fn new(settings: &str, is_encrypted: bool) -> Rig {
        let place = tempfile::tempdir().expect("a directory");
        let mut faults = Vec::new();
        let definitions = read_definitions(&tree(&format!("it: {{{settings}}}")), place.path(), &mut faults);
        assert_eq!(faults, []);
        let plugins = Plugins::default();
        let undeclared = place.path().join("undeclared");
        let is_declared = std::sync::Arc::new(move || !undeclared.is_file());
        plugins.configure(definitions, &Storage { directory: place.path().join("state"), is_encrypted, is_declared });
        let pipeline = Pipeline::read(&tree("[plugin: it]"), &mut StageContext::bare()).into();
        Rig { plugins, decoder_config: DecoderConfig { pipeline, ..DecoderConfig::default() }, place }
    }

    fn unruly(more: &str) -> Rig {
        Rig::new(&unruly(more), false)
    }

    async fn attempt(&self, records: Records) -> Result<Transformed, PluginError> {
        let transforms = Transforms::of(&self.decoder_config, Class::Logs).expect("it has a plugin");
        self.plugins.transform(&transforms, records, TIME).await
    }

    /// Retries as a node does.
    async fn run(&self, actions: &[&str]) -> Transformed {
        let deadline = Instant::now() + Duration::from_secs(120);
        loop {
            match self.attempt(events(actions)).await {
                Ok(transformed) => return transformed,
                Err(error) => assert!(Instant::now() < deadline, "{error}"),
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.place.path().join(name)).unwrap_or_default()
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        self.plugins.stop();
    }
}

fn unruly(more: &str) -> String {
    let program = fs::canonicalize("tests/unruly.py").expect("a test starts in the folder of its crate");
    format!("kind: transform, command: [python3, -S, '{}'], {more}", program.display())
}

fn tree(text: &str) -> Node {
    vigil_yaml::read(text).0.expect("valid YAML")
}

fn events(actions: &[&str]) -> Records {
    let mut records = Records::new();
    for action in actions {
        let mut fields = RecordBuilder::new();
        fields.push("do", Value::Str(action));
        records.push(&mut fields, TIME, false).expect("a small event");
    }
    records
}

fn column(transformed: &Transformed, name: &str) -> Vec<String> {
    let records = transformed.chunks.iter().flat_map(Records::iter).flatten();
    records.map(|record| record.get(name).map(|value| value.to_string()).unwrap_or_default()).collect()
}

#[tokio::test]
async fn unchanged_fields_keep_their_exact_types_and_times() {
    let mut fields = vigil_ingest::scrub::fields_of_json(r#"{"do":"echo","list":[1.0,"ü",[1e21]]}"#).unwrap();
    let floats = [1.0, -0.0, 0.1 + 0.2, 1e300, 5e-324, f64::NAN, f64::INFINITY].map(Value::Float);
    let others = [Value::Null, Value::Int(i64::MIN), Value::Bytes(&[0, 255]), Value::Time(TIME), Value::Str("\0\n😀")];
    for (number, value) in floats.into_iter().chain(others).enumerate() {
        fields.push(&format!("é\"{number}"), value);
    }
    let mut records = Records::new();
    records.push(&mut fields, TIME, true).unwrap();
    assert_eq!(Rig::unruly("timeout: 1m").attempt(records.clone()).await.unwrap().chunks, [records]);
}

#[tokio::test]
async fn answers_are_flattened_scrubbed_and_split_into_submissions() {
    let result = Rig::unruly("env: {OWN: x}").run(&["rewrite", "drop", "environment", "grow", "grow"]).await;
    assert_eq!(result.origins, [0, 2, 3, 4]);
    assert_eq!(result.chunks.iter().map(Records::len).collect::<Vec<_>>(), [3, 1]);
    assert_eq!(result.chunks[0].get(0).unwrap().time().to_string(), "2020-01-02T03:04:05Z");
    assert_eq!(column(&result, "user.password")[0], vigil_ingest::scrub::REDACTED);
    assert_eq!(column(&result, "_id_")[0], "1");
    let names = &column(&result, "names")[1];
    assert!(names.contains("OWN") && !names.contains("HOME") && !names.contains("CARGO"), "{names}");
}

#[tokio::test]
async fn events_that_break_a_plugin_are_quarantined_and_the_others_pass() {
    let rig = Rig::unruly("memory: 70MiB, timeout: 1m");
    let cases = [
        ("crash", "exit status: 1"),
        ("chatter", "not a valid answer"),
        ("flood", "more than 16MiB"),
        ("swell", "more than 70MiB"),
        ("miscount", "0 events for 1"),
        ("number", "not a JSON object"),
        ("bad-time", "RFC 3339"),
    ];
    let actions = [&cases.map(|(action, _)| action)[..], &["crash-once", "nothing"]].concat();
    let result = rig.run(&actions).await;
    assert_eq!(column(&result, "do"), ["", "", "", "", "", "", "", "crash-once", "nothing"]);
    let quarantine = rig.read("state/it.quarantine.ndjson");
    assert_eq!(quarantine.lines().count(), cases.len());
    for (((action, reason), error), line) in cases.iter().zip(column(&result, "plugin.error")).zip(quarantine.lines()) {
        assert!(error.contains(reason) && line.contains(action), "{action}: {error}, {line}");
    }
}

#[tokio::test]
async fn a_hang_is_remembered_until_the_quarantine_file_is_taken() {
    let rig = Rig::unruly("timeout: 1s, on_failure: hold");
    assert_eq!(column(&rig.run(&["hang"]).await, "plugin.error"), ["the plugin did not answer within 1s"]);
    let processes = rig.read("pids");
    assert_eq!(column(&rig.run(&["hang"]).await, "plugin.name"), ["it"]);
    assert_eq!(rig.read("pids"), processes);

    let failures = rig.plugins.statuses()[0].failures;
    fs::remove_file(rig.place.path().join("state/it.quarantine.ndjson")).unwrap();
    rig.run(&["hang"]).await;
    assert!(rig.plugins.statuses()[0].failures > failures, "the plugin is asked again");
}

#[tokio::test]
async fn a_broken_plugin_holds_events_back_unless_they_may_be_stored() {
    let holding = Rig::unruly("timeout: 1m");
    fs::write(holding.place.path().join("broken"), "").unwrap();
    assert!(matches!(holding.attempt(events(&["a", "b"])).await, Err(PluginError::Exited(_))));
    assert_eq!(holding.plugins.statuses()[0].quarantine, None);
    fs::remove_file(holding.place.path().join("broken")).unwrap();
    assert_eq!(column(&holding.run(&["a", "b"]).await, "seen"), ["yes", "yes"]);
    assert_eq!(holding.plugins.statuses()[0].problem, None);

    let stored = Rig::new("kind: transform, command: ./missing, on_failure: store", false).run(&["a"]).await;
    assert_eq!(column(&stored, "do"), ["a"]);
    assert!(column(&stored, "plugin.error")[0].starts_with("cannot start `./missing`"));
}

#[tokio::test]
async fn an_encrypted_node_quarantines_only_into_a_named_file() {
    let result = Rig::new(&unruly("timeout: 1m"), true).attempt(events(&["crash"])).await;
    assert!(matches!(result, Err(PluginError::NoQuarantine)));
    let rig = Rig::new(&unruly("quarantine: aside"), true);
    rig.run(&["crash"]).await;
    assert!(rig.read("aside").contains("crash"));
}

#[tokio::test]
async fn no_event_is_quarantined_before_the_cluster_can_know() {
    let rig = Rig::unruly("timeout: 1m");
    std::fs::write(rig.place.path().join("undeclared"), "").unwrap();
    assert!(matches!(rig.attempt(events(&["crash"])).await, Err(PluginError::QuarantineUndeclared)));
    assert!(rig.plugins.may_quarantine() && rig.plugins.quarantines().is_empty());
    assert!(!Rig::unruly("on_failure: store").plugins.may_quarantine());
}

#[test]
fn a_quarantine_that_cannot_be_read_is_not_empty() {
    let rig = Rig::unruly("quarantine: aside");
    let file = rig.place.path().join("aside");
    std::os::unix::fs::symlink(&file, &file).unwrap();
    assert_eq!(rig.plugins.quarantines().len(), 1);
}

#[tokio::test]
async fn a_plugin_cannot_move_an_event_out_of_its_senders_filter() {
    let mut rig = Rig::unruly("on_failure: store, timeout: 1m");
    rig.decoder_config.write_filter = Some(WriteFilter::new("do:*", TIME).unwrap().into());
    let result = rig.run(&["rewrite", "a"]).await;
    assert_eq!(column(&result, "do"), ["rewrite", "a"]);
    assert_eq!(column(&result, "plugin.name"), ["it", ""]);
}

#[tokio::test]
async fn provided_data_applies_from_the_next_batch_unless_it_is_rejected() {
    let rig = Rig::unruly("timeout: 1m");
    for (provided, seen) in [("one", "one"), ("bad", "one"), ("two", "two")] {
        rig.plugins.provide("it", json!(provided));
        assert_eq!(column(&rig.attempt(events(&["a"])).await.unwrap(), "seen"), [seen]);
        assert_eq!(rig.plugins.statuses()[0].problem.is_some(), provided != seen);
    }
}

#[tokio::test]
async fn an_input_gets_its_next_request_only_after_an_acknowledgement() {
    let script = r#"read _; echo '{"protocol":1}'
        for n in 1 2; do read -r line || exit; echo "$line" >> asked; echo '{"id":'$n',"events":[{}],"cursor":7}'; done
        read _"#;
    let rig = Rig::new(&format!("kind: input, timeout: 1m, command: {}", json!(["sh", "-c", script])), false);
    rig.plugins.pull("it").await.unwrap();
    let pulled = rig.plugins.pull("it").await.unwrap();
    rig.plugins.acknowledge("it", pulled).await.unwrap();
    rig.plugins.pull("it").await.unwrap();
    let expected = [r#"{"id":1,"cursor":null}"#, r#"{"id":1,"cursor":null}"#, r#"{"id":2,"cursor":7}"#];
    assert_eq!(rig.read("asked").lines().collect::<Vec<_>>(), expected);

    fs::write(rig.place.path().join("state/it.cursor"), "{damaged").unwrap();
    assert!(matches!(rig.plugins.pull("it").await, Err(PluginError::File { .. })));
}

#[tokio::test]
async fn a_batch_that_cannot_be_quarantined_does_not_pause_the_plugin_for_others() {
    let rig = Rig::new(&unruly("timeout: 1m"), true);
    for action in ["reject", "crash"] {
        assert!(matches!(rig.attempt(events(&[action])).await, Err(PluginError::NoQuarantine)));
        assert!(rig.plugins.statuses()[0].problem.is_some());
        assert_eq!(column(&rig.attempt(events(&["a"])).await.unwrap(), "seen"), ["yes"]);
    }
}

#[tokio::test]
async fn a_rejected_event_keeps_its_place_among_the_others() {
    let result = Rig::unruly("on_failure: store, timeout: 1m").run(&["reject", "a", "drop", "reject", "b"]).await;
    assert_eq!(result.origins, [0, 1, 3, 4]);
    assert_eq!(column(&result, "do"), ["reject", "a", "reject", "b"]);
    assert_eq!(column(&result, "plugin.name"), ["it", "", "it", ""]);
}

#[tokio::test]
async fn a_good_batch_overtakes_many_that_each_crash_the_plugin() {
    let rig = Rig::unruly("timeout: 1m");
    let mut bad: Vec<_> = (0..300).map(|_| Box::pin(rig.attempt(events(&["crash"])))).collect();
    // The first poll puts a batch into the queue.
    bad.retain_mut(|batch| batch.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    assert_eq!(column(&rig.run(&["a"]).await, "seen"), ["yes"]);
    assert!(rig.plugins.statuses()[0].starts < 200, "it has waited for the others");
}
