//! Maps the modules that an administrator names to `tracing` targets, which are prefixes of Rust module paths.
//!
//! No module includes a third-party crate: what those write at `debug` is not checked for secrets.

use vigil_backend::LogModule;

/// Returns the targets of a module.
pub(super) fn targets(module: LogModule) -> &'static [&'static str] {
    match module {
        // The underscore leaves out `vigil::dry_run`, which shows the content of events.
        LogModule::All => &["vigil_"],
        LogModule::Replication => &[
            "vigil_runtime::replication",
            "vigil_runtime::membership",
            "vigil_runtime::briefing",
            "vigil_runtime::placement",
            "vigil_gossip_libp2p",
        ],
        LogModule::Ingest => &[
            "vigil_runtime::inputs",
            "vigil_runtime::fleet",
            "vigil_runtime::forwarding",
            "vigil_runtime::models",
            "vigil_runtime::scraping",
            "vigil_runtime::uptime",
            "vigil_ingest_tokio",
            "vigil_plugins",
            "vigil_api::inputs",
            "vigil_api::routes::ingest",
        ],
        LogModule::Queries => &[
            "vigil_runtime::search",
            "vigil_runtime::calls",
            "vigil_runtime::remote",
            "vigil_runtime::language_model",
            "vigil_runtime::promql",
            "vigil_runtime::subscriptions",
            "vigil_runtime::traces",
            "vigil_api::routes::query",
            "vigil_api::routes::tail",
            "vigil_api::trace_search",
            "vigil_api::explain",
        ],
        LogModule::Notification => &[
            "vigil_runtime::actions",
            "vigil_runtime::alerts",
            "vigil_runtime::status_pages",
            "vigil_runtime::workflows",
        ],
        LogModule::Retention => &["vigil_runtime::retention", "vigil_runtime::engine::disk_space"],
        LogModule::Erasure => &["vigil_runtime::erasure"],
        LogModule::Storage => &[
            "vigil_runtime::engine",
            "vigil_runtime::indexing",
            "vigil_runtime::series",
            "vigil_runtime::integrity",
            "vigil_runtime::pruning",
            "vigil_runtime::cold_storage",
            "vigil_runtime::lake",
            "vigil_lake_parquet",
            "vigil_runtime::backup",
            "vigil_runtime::rebuild",
            "vigil_crdt_rocksdb",
            "vigil_index_tantivy",
        ],
        LogModule::Http => &["vigil_api::server", "vigil_api::middleware"],
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// A module that was renamed would silently drop out of its level.
    #[test]
    fn every_target_names_a_rust_module() {
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for target in LogModule::ALL[1..].iter().flat_map(|module| targets(*module)) {
            let (package, module) = target.split_once("::").unwrap_or((target, "lib"));
            let folder = match package {
                "vigil_runtime" => "node/runtime".to_owned(),
                "vigil_plugins" => "ingest/plugins".to_owned(),
                "vigil_lake_parquet" => "export/lake/parquet".to_owned(),
                other => other.trim_start_matches("vigil_").replace('_', "/"),
            };
            let path = repository.join(folder).join("src").join(module.replace("::", "/"));
            assert!(path.is_dir() || path.with_extension("rs").is_file(), "{target}");
        }
    }
}
