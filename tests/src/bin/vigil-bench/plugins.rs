//! Measures ingest from two HTTP clients until indexed, without a transform and through each example.

use std::time::Instant;

use serde_json::{Value, json};
use vigil_tests::{Site, vigil_bin};

use crate::ingest::{made, round, send};
use crate::load::short_line;

const EVENTS: u64 = 300_000;
const PYTHON_EXAMPLE: &str = include_str!("../../../../ingest/plugins/examples/python/redact.py");

pub(crate) fn all() -> anyhow::Result<Value> {
    let bodies = [0..EVENTS / 2, EVENTS / 2..EVENTS].map(|numbers| made(numbers, short_line));
    let rust_example = std::fs::canonicalize(vigil_bin().with_file_name("vigil-plugin-example"))?;
    Ok(json!({
        "no_plugin": measure(&bodies, None)?,
        "python": measure(&bodies, Some(json!(["python3", "-c", PYTHON_EXAMPLE])))?,
        "rust": measure(&bodies, Some(json!([rust_example])))?,
    }))
}

fn measure([first, second]: &[String; 2], command: Option<Value>) -> anyhow::Result<Value> {
    let place = tempfile::tempdir()?;
    let settings = place.path().join("data.yaml").display().to_string();
    let mut site = Site::new(place.path().join("data"), "bench", &["--config", &settings]);
    site.write_settings("pipeline: [normalise]");
    if let Some(command) = &command {
        let plugins = json!({"example": {"kind": "transform", "command": command}});
        site.write_settings(&format!("plugins: {plugins}\npipeline: [normalise, plugin: example]\n"));
    }
    site.start();
    let client = site.client();
    let begun = Instant::now();
    std::thread::scope(|scope| {
        let other = scope.spawn(|| send(&client, second));
        send(&client, first)?;
        other.join().expect("sending does not panic")
    })?;
    site.node().wait_indexed();
    let seconds = begun.elapsed().as_secs_f64();

    let transformed = client.get("/v1/plugins", &[])?.json()["plugins"][0]["events"].clone();
    anyhow::ensure!(command.is_none() || transformed == EVENTS, "the plugin has seen {transformed} events");
    anyhow::ensure!(client.count("*") == EVENTS, "not all events are stored");
    Ok(json!({"events_per_s": (EVENTS as f64 / seconds) as u64, "node_cpu_s": round(site.node().usage().cpu_s)}))
}
