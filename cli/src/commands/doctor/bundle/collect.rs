//! Collects the parts of a support bundle from the node and from this machine.

use std::path::Path;

use serde::Serialize;
use serde_json::{Value, json};
use vigil_backend::{LogLines, SourceStatus, Status};
use vigil_client::{Client, Exit, Failure};
use vigil_settings::{Loaded, origin_rows, outline};

use super::redact::Redactor;
use super::{Part, log_file};
use crate::commands::doctor::Finding;

/// Stands for a message about the settings, which may quote a secret that stands in the wrong place.
const SETTINGS_PROBLEM: &str = "the settings have a problem; `vigil config check` on the node shows it";

/// What a bundle is made from.
pub(crate) struct Collector<'a> {
    pub(crate) client: &'a Client,
    /// The node's status, or why there is none.
    pub(crate) status: &'a Result<Status, Failure>,
    /// The settings on this machine.
    pub(crate) loaded: &'a Loaded,
    pub(crate) findings: &'a [Finding],
    /// A copy of the node's stderr; `-` is stdin.
    pub(crate) log: Option<&'a Path>,
}

impl Collector<'_> {
    /// Returns every part, with secrets removed.
    pub(crate) fn collect(&self) -> Vec<Part> {
        let outline = outline(&self.loaded.sections);
        let mut redactor = Redactor::new(outline.secrets);
        for problem in &self.loaded.problems {
            redactor.replace(&problem.message, SETTINGS_PROBLEM);
        }
        if let Ok(Status { settings_problem: Some(problem), .. }) = self.status {
            redactor.replace(problem, SETTINGS_PROBLEM);
        }
        let json = |name, description, value: Result<Value, Failure>| {
            redactor.part(name, description, value.map(|value| redactor.json(value)))
        };
        let text = |name, description, text: Result<String, Failure>| {
            redactor.part(name, description, text.map(|text| redactor.lines(&text)))
        };

        let mut parts = vec![
            json("versions.json", "versions of this program, the node and the system", Ok(self.versions())),
            json("settings.json", "settings on this machine, without secrets", Ok(self.settings(outline.sections))),
            json("doctor.json", "findings of `vigil doctor`", Ok(to_json(&self.findings))),
            json("status.json", "status of the node, without samples of input", self.status()),
            json("peers.json", "its peers and how far they lag", self.fetch_json("/v1/peers")),
            json("cluster.json", "the cluster as the node sees it", self.fetch_json("/v1/cluster")),
            json("logging.json", "its log levels", self.fetch_json("/v1/logging")),
            text("metrics.txt", "its metrics", self.metrics()),
            text("recent.log", "its most recent log lines", self.recent_lines()),
        ];
        if let Some(path) = self.log {
            parts.push(text("given.log", "the end of the log given with --log", log_file::read_end(path)));
        }
        parts
    }

    fn versions(&self) -> Value {
        json!({
            "program": env!("CARGO_PKG_VERSION"),
            "node": self.status.as_ref().ok().map(|status| &status.version),
            "os": std::env::consts::OS,
            "arch": std::env::consts::ARCH,
            "kernel": rustix::system::uname().release().to_string_lossy(),
            "cpus": std::thread::available_parallelism().ok(),
        })
    }

    fn settings(&self, sections: Value) -> Value {
        let files: Vec<String> = self.loaded.files.iter().map(|file| file.display().to_string()).collect();
        let rows = origin_rows(self.loaded).into_iter();
        let settings: Vec<Value> =
            rows.map(|[path, value, origin]| json!({"setting": path, "value": value, "origin": origin})).collect();
        let problems = self.loaded.problems.iter();
        let problems: Vec<Value> = problems
            .map(|problem| json!({"severity": problem.severity, "origin": problem.origin.to_string()}))
            .collect();
        json!({
            "note": "Read by `vigil doctor`. Flags and variables that only the node was given are not shown.",
            "files": files,
            "problems": problems,
            "settings": settings,
            "sections": sections,
        })
    }

    fn status(&self) -> Result<Value, Failure> {
        let mut status = self.status.as_ref().map_err(|failure| Failure::new(Exit::No, &failure.message))?.clone();
        status.ingest.sources.iter_mut().for_each(SourceStatus::hide_sample);
        Ok(to_json(&status))
    }

    fn metrics(&self) -> Result<String, Failure> {
        Ok(String::from_utf8_lossy(&self.fetch("/metrics")?).into_owned())
    }

    fn recent_lines(&self) -> Result<String, Failure> {
        let answer = self.fetch("/v1/logging/lines").map_err(|failure| {
            Failure::new(failure.exit, format!("{}; add its log with --log FILE", failure.message))
        })?;
        let LogLines { mut lines, dropped } = vigil_client::read_json(&answer)?;
        if dropped > 0 {
            lines.insert(0, format!("({dropped} earlier lines are no longer in memory)"));
        }
        Ok(lines.join("\n"))
    }

    fn fetch_json(&self, path: &str) -> Result<Value, Failure> {
        vigil_client::read_json(&self.fetch(path)?)
    }

    /// Does not ask a node that has not told its status, because every request to one that hangs takes the whole timeout.
    fn fetch(&self, path: &str) -> Result<Vec<u8>, Failure> {
        if self.status.is_err() {
            return Err(Failure::new(Exit::No, "the node did not tell its status"));
        }
        self.client.fetch(path, &[])
    }
}

fn to_json(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("plain fields have a JSON form")
}
