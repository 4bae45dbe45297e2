//! Collects first inputs and a dictionary from the examples in a parser's sources, tests and guides.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;
use std::{fs, io};

use regex::Regex;

use crate::{Seeds, Target};

/// Shorter examples are also offered as keywords.
const WORD_BYTES_MAX: usize = 32;

/// A raw or ordinary string. Comments and the character `"` are matched only to pass over their quotes.
static RUST_STRING: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r##"(?s)//[^\n]*|'\\?"'|r#"(.*?)"#|\br"([^"]*)"|"(?<escaped>(?:[^"\\]|\\.)*)""##).expect("it is valid")
});
static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\\\n\s*").expect("it is valid"));
static MARKDOWN_CODE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?s)```[^\n]*\n(.*?)```|`([^`\n]+)`").expect("it is valid"));

/// Writes the folder `seeds` and the file `dictionary`.
pub(crate) fn write(target: &Target, folder: &Path) -> io::Result<()> {
    // libFuzzer refuses an empty dictionary.
    let mut dictionary = String::from("\"9223372036854775807\"\n");
    fs::create_dir_all(folder.join("seeds"))?;
    for (number, seed) in of(target)?.iter().enumerate() {
        fs::write(folder.join(format!("seeds/{number}")), seed)?;
        if (1..=WORD_BYTES_MAX).contains(&seed.len()) {
            dictionary.push('"');
            dictionary.extend(seed.iter().map(|byte| format!("\\x{byte:02x}")));
            dictionary.push_str("\"\n");
        }
    }
    fs::write(folder.join("dictionary"), dictionary)
}

/// Returns the first inputs of a target.
pub(crate) fn of(target: &Target) -> io::Result<Vec<Vec<u8>>> {
    let paths = match target.seeds {
        Seeds::Built(build) => return Ok(build()),
        Seeds::Examples(paths) => paths,
    };
    // The tests and the fuzzer are started in the folder of this crate.
    let root = Path::new("../..");
    let mut examples = BTreeSet::new();
    for path in paths {
        collect(&root.join(path), &mut examples)?;
    }
    Ok(examples.into_iter().map(String::into_bytes).collect())
}

fn collect(path: &Path, examples: &mut BTreeSet<String>) -> io::Result<()> {
    if path.is_dir() {
        return fs::read_dir(path)?.try_for_each(|entry| collect(&entry?.path(), examples));
    }
    let bytes = fs::read(path)?;
    let text = String::from_utf8_lossy(&bytes);
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("rs") => examples.extend(matches(&RUST_STRING, &text)),
        Some("md") => examples.extend(matches(&MARKDOWN_CODE, &text)),
        Some("json" | "yaml" | "yml") => examples.extend([text.into_owned()]),
        _ => examples.extend(text.lines().map(str::to_owned)),
    }
    Ok(())
}

fn matches(pattern: &Regex, text: &str) -> impl Iterator<Item = String> {
    pattern.captures_iter(text).filter_map(|groups| match groups.name("escaped") {
        Some(string) => unescaped(string.as_str()),
        None => groups.iter().skip(1).flatten().next().map(|group| group.as_str().to_owned()),
    })
}

/// Reads the escapes that Rust shares with JSON. Strings with others are left out.
fn unescaped(string: &str) -> Option<String> {
    let line = CONTINUATION.replace_all(string, "").replace('\n', "\\n");
    serde_json::from_str(&format!("\"{line}\"")).ok()
}
