//! A site whose settings file a test changes while it runs.

use std::path::PathBuf;

use serde_json::Value;
use tempfile::TempDir;
use vigil_tests::{Site, TestClock, run};

pub(crate) struct Configured {
    pub(crate) site: Site,
    place: TempDir,
}

impl Configured {
    /// Creates it without starting it.
    pub(crate) fn new() -> Configured {
        let place = tempfile::tempdir().expect("a place for tests");
        let file = place.path().join("vigil.yaml").display().to_string();
        let mut site = Site::new(place.path().join("data"), "site-a", &["--config", &file]);
        site.use_clock(&TestClock::start());
        Configured { site, place }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.place.path().join(name)
    }

    /// Replaces the settings in one step. `PLACE` stands for the test's directory.
    pub(crate) fn configure(&self, settings: &str) {
        let settings = settings.replace("PLACE", &self.place.path().display().to_string());
        std::fs::write(self.path("next.yaml"), settings).expect("writable");
        std::fs::rename(self.path("next.yaml"), self.path("vigil.yaml")).expect("writable");
    }

    /// Returns the output of `vigil config check`.
    pub(crate) fn check(&self) -> std::process::Output {
        run(&["config", "check", &self.path("vigil.yaml").display().to_string()])
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        self.site.client().get(path, &[]).expect("the node answers").json()
    }

    pub(crate) fn metrics(&self) -> String {
        self.site.client().get("/metrics", &[]).expect("the node answers").text
    }

    pub(crate) fn has_warning(&self, text: &str) -> bool {
        self.get("/v1/status")["warnings"].to_string().contains(text)
    }

    /// Whether the incident of a built-in rule is open.
    pub(crate) fn has_incident(&self, rule: &str) -> bool {
        self.metrics().contains(&format!("vigil_member_incident{{member=\"site-a\",rule=\"{rule}\"}} 1"))
    }

    /// Returns the verdict of a check of `vigil doctor`.
    pub(crate) fn verdict(&self, check: &str) -> Value {
        self.site.doctor(check)["verdict"].clone()
    }
}
