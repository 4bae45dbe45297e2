//! Dashboards. Beyond the title, only the web interface reads their content.

use serde_json::Value;
use vigil_crdt::control::Role;

use crate::{Kind, Problem, Schema, Storage};

const TITLE_BYTES_MAX: usize = 200;

/// Dashboards.
pub static KIND: Kind = Kind {
    name: "dashboards",
    singular: "dashboard",
    schema: Schema::Object { title: "title", check },
    readers: Role::Reader,
    writers: Role::Operator,
    needs_activation: false,
    storage: Storage::ControlLog,
    documents_max: 500,
    bytes_max: 64 * 1024,
};

fn check(dashboard: &Value) -> Result<(), Problem> {
    let title = dashboard["title"].as_str().unwrap_or_default();
    if title.trim().is_empty() || title.len() > TITLE_BYTES_MAX {
        let message = format!("a dashboard is a JSON object with a `title` of 1 to {TITLE_BYTES_MAX} bytes");
        return Err(Problem::of_field("title", message));
    }
    Ok(())
}
