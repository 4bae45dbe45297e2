//! Renders the settings reference, docs/reference/settings.md, and tests that it is up to date.

use vigil_model::units::{duration_text, size_text};

use super::kind::Kind;
use super::{SETTINGS, Setting};

const HEAD: &str = include_str!("reference_head.txt");
const DAY_MS: u64 = 86_400_000;

fn render() -> String {
    let mut out = format!("{HEAD}\n");
    let mut current = "";
    for setting in SETTINGS {
        let section = setting.path.split_once('.').map_or("", |(section, _)| section);
        if section != current {
            out.push_str(&format!("\n## `{section}`\n\n"));
            current = section;
        }
        let path = setting.path;
        let help = setting.help;
        out.push_str(&format!("- **`{path}`** ({}; {}): {help}\n", default(setting), allowed(setting.kind)));
    }
    out
}

fn default(setting: &Setting) -> String {
    match (setting.path, setting.default) {
        ("data_dir", _) => "`~/.local/share/vigil`, as root `/var/lib/vigil`".to_owned(),
        (_, "") => "empty".to_owned(),
        (_, default) => format!("`{default}`"),
    }
}

fn allowed(kind: Kind) -> String {
    let list = |words: &[&str]| format!("`{}`", words.join("`, `"));
    match kind {
        Kind::Text(max) => format!("up to {max} bytes"),
        Kind::Path | Kind::PathOrNone => "a path".to_owned(),
        Kind::Address | Kind::AddressOrNone => "`HOST:PORT`".to_owned(),
        Kind::Addresses(_, max) => format!("up to {max} `HOST:PORT`"),
        Kind::Urls(max) => format!("up to {max} URLs"),
        Kind::Names(_, max) => format!("up to {max} names"),
        Kind::Words(alone, words) => format!("{}, or some of {}", list(alone), list(words)),
        Kind::PublicUrl => "a URL".to_owned(),
        Kind::Networks(max) | Kind::Ranges(max) => format!("up to {max} networks"),
        Kind::Flag => list(&["true", "false"]),
        Kind::Word(words) => list(words),
        Kind::Size(min, max) | Kind::SizeOrNone(min, max) | Kind::SizeOrAuto(min, max) => {
            format!("{}–{}", size_text(min), size_text(max))
        }
        Kind::Duration(min, max) | Kind::Age(min, max) | Kind::AgeOrNone(min, max) => {
            format!("{}–{}", duration(min), duration(max))
        }
        Kind::Count(min, max) => format!("{min}–{max}"),
    }
}

fn duration(ms: u64) -> String {
    if ms >= DAY_MS && ms.is_multiple_of(DAY_MS) {
        format!("{}d", ms / DAY_MS)
    } else {
        duration_text(std::time::Duration::from_millis(ms))
    }
}

#[test]
fn the_reference_is_up_to_date() {
    expect_test::expect_file!["../../../docs/reference/settings.md"].assert_eq(&render());
}
