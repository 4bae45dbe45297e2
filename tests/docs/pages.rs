//! Finds the code blocks of the README and the manual.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use vigil_tests::input;

/// The folders whose pages are checked. A scene is named after its page, so no two pages may have the same file name.
const FOLDERS: [&str; 4] = ["docs/tutorials", "docs/operations", "docs/concepts", "docs/guides"];

/// How a block is checked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Shell,
    Yaml,
    Python,
    /// Output, queries and the settings of other programs. Only a scene can use these.
    Text,
}

pub(crate) struct Block {
    kind: Kind,
    /// Line number of the opening fence, or of a command in a `console` block.
    pub(crate) line: usize,
    pub(crate) text: String,
    /// What a `console` block shows below this command.
    pub(crate) output: String,
}

pub(crate) struct Page {
    /// File name, such as `cluster.md`.
    pub(crate) name: String,
    blocks: Vec<Block>,
}

impl Page {
    pub(crate) fn blocks_of(&self, kind: Kind) -> impl Iterator<Item = &Block> {
        self.blocks.iter().filter(move |block| block.kind == kind)
    }
}

/// A path within the repository.
pub(crate) fn repository(path: &str) -> PathBuf {
    input("../").join(path)
}

/// Returns all pages, or those whose file names `VIGIL_DOCS_PAGES` lists. The slowest folders come first.
pub(crate) fn all() -> Vec<Page> {
    let paths = FOLDERS.into_iter().flat_map(pages_in).chain([repository("README.md")]);
    let mut pages: Vec<Page> = paths.map(|path| read(&path)).collect();
    let names: BTreeSet<&str> = pages.iter().map(|page| page.name.as_str()).collect();
    assert_eq!(names.len(), pages.len(), "two pages have the same file name");
    if let Ok(chosen) = std::env::var("VIGIL_DOCS_PAGES") {
        for name in chosen.split_whitespace() {
            assert!(names.contains(name), "VIGIL_DOCS_PAGES takes file names such as vql.md, and no page is `{name}`");
        }
        pages.retain(|page| chosen.split_whitespace().any(|name| name == page.name));
    }
    pages
}

fn pages_in(folder: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(repository(folder)).expect("the folder exists");
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("readable").path()).collect();
    paths.retain(|path| path.extension().is_some_and(|end| end == "md"));
    paths.sort();
    paths
}

fn read(path: &Path) -> Page {
    let name = path.file_name().expect("a file").to_string_lossy().into_owned();
    let text = std::fs::read_to_string(path).expect("readable");
    let mut lines = (1..).zip(text.lines());
    let mut blocks = Vec::new();
    while let Some((line, fence)) = lines.next() {
        let Some((indent, language)) = fence.split_once("```").filter(|(indent, _)| indent.trim().is_empty()) else {
            continue;
        };
        let body = lines.by_ref().map(|(_, text)| text.strip_prefix(indent).unwrap_or(text));
        let body: Vec<&str> = body.take_while(|text| *text != "```").collect();
        let (kind, body) = match language {
            "sh" | "bash" => (Kind::Shell, body),
            "" if body.first().is_some_and(|first| first.starts_with("vigil ")) => (Kind::Shell, body),
            "console" => {
                blocks.extend(commands_of(&name, line, &body));
                continue;
            }
            "yaml" => (Kind::Yaml, body),
            "python" => (Kind::Python, body),
            "" | "text" | "json" | "toml" | "ini" | "sql" | "vql" | "logql" | "traceql" => (Kind::Text, body),
            // `scripts/test-sdks` compares those of the client libraries with the examples that it runs.
            "rust" | "typescript" => (Kind::Text, body),
            other => panic!("{name}:{line}: decide here how blocks of `{other}` are checked"),
        };
        blocks.push(Block { kind, line, text: body.join("\n") + "\n", output: String::new() });
    }
    Page { name, blocks }
}

/// Splits a `console` block into one block for each command.
fn commands_of(page: &str, fence_line: usize, body: &[&str]) -> Vec<Block> {
    let mut commands: Vec<Block> = Vec::new();
    for (line, text) in (fence_line + 1..).zip(body) {
        if let Some(command) = text.strip_prefix("$ ") {
            commands.push(Block { kind: Kind::Shell, line, text: format!("{command}\n"), output: String::new() });
        } else {
            let command = commands.last_mut().unwrap_or_else(|| panic!("{page}:{line}: output without a command"));
            command.output.extend([text, "\n"]);
        }
    }
    commands
}
