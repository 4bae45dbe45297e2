//! Renders the settings, either with their origins or as a commented file.

use std::collections::BTreeMap;

use vigil_backend::mask_secrets;

use super::definitions::variable;
use super::{Loaded, SETTINGS, Setting, default_text};

/// Returns the path, value and origin of every setting, in table order.
pub fn origin_rows(loaded: &Loaded) -> Vec<[String; 3]> {
    let row = |setting: &Setting| {
        let found = loaded.values.get(setting.path).expect("every setting has at least its default");
        let value = mask_secrets(&found.value.to_string()).into_owned();
        [setting.path.to_owned(), value, found.origin.to_string()]
    };
    SETTINGS.iter().map(row).collect()
}

/// Renders a file with every setting at its default, commented out.
pub fn commented_file(variables: &BTreeMap<String, String>) -> String {
    let mut out = String::from(HEAD);
    let mut section = "";
    for setting in SETTINGS {
        let (parent, key) = setting.path.rsplit_once('.').unwrap_or(("", setting.path));
        let depth = parent.split('.').filter(|name| !name.is_empty()).count();
        if parent != section {
            out.push_str(&match parent.rsplit_once('.') {
                Some((_, inner)) => format!("#{}{inner}:\n", "  ".repeat(depth - 1)),
                None => format!("\n#{parent}:\n"),
            });
            section = parent;
        }
        out.push_str(&entry(setting, key, &"  ".repeat(depth), variables));
    }
    out.push_str(SECTIONS);
    out
}

/// Examples of the sections that are not in the settings table.
const SECTIONS: &str = "
# Additional inputs: listeners besides the node's HTTP port, and followed files (docs/guides/ingest.md).
#sources:
#  network: {input: syslog, listen: ['udp://0.0.0.0:5514', 'tcp://0.0.0.0:5514']}

# Processing stages applied to every event before it is stored (docs/guides/pipeline.md).
#pipeline:
#  - set: {site: berlin}

# Targets whose metrics this node scrapes, in Prometheus's format (docs/guides/scraping.md).
#scrape:
#  scrape_configs:
#    - {job_name: node, static_configs: [{targets: ['localhost:9100']}]}

# What may be set up in the browser, without a change of this file (docs/operations/fleet.md).
#fleet:
#  delegate: [secrets, checks, scrape]
#  directories: [/var/log]

# Notifications about incidents (docs/guides/notifications.md).
#alerts:
#  receivers:
#    ops: {webhook: 'http://127.0.0.1:9000/hook'}

# Signing in with a company account (docs/operations/single-sign-on.md).
#sso:
#  oidc: {issuer: 'http://127.0.0.1:5556', client_id: vigil}

# How long events are kept, by class; forever if there is no rule (docs/operations/retention.md).
#retention:
#  logs: {age: 30d, size: 200GiB}
#  keep:
#    - {where: 'source:firewall', age: 365d}
#  free_disk: 5%
";

const HEAD: &str = "\
# Settings of a Vigil node. Each line shows a default; remove the `#` to change it.
# A flag wins over a variable, a variable over this file. In values, ${VAR}, ${VAR:-default} and
# ${file:/path} are substituted. `vigil config check` validates it, `vigil config show --origin` shows the effective values.
";

fn entry(setting: &Setting, key: &str, indent: &str, variables: &BTreeMap<String, String>) -> String {
    let default = default_text(setting, variables);
    let shown = if default.is_empty() { "\"\"" } else { &default };
    let gap = if indent.is_empty() { "\n" } else { "" };
    format!(
        "{gap}#{indent} {help} Expects {expected}. ({variable})\n#{indent}{key}: {shown}\n",
        help = setting.help,
        expected = setting.kind.expected(),
        variable = variable(setting.path),
    )
}
