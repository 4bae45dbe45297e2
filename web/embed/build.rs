//! Lists the files of `web/dist` and of the manual for `include_bytes!`.

use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use flate2::Compression;
use flate2::write::GzEncoder;

fn main() -> io::Result<()> {
    let variable = |name| PathBuf::from(env::var_os(name).expect("cargo sets it"));
    let package = variable("CARGO_MANIFEST_DIR");
    let out = variable("OUT_DIR");
    println!("cargo::rerun-if-changed=../dist");
    println!("cargo::rerun-if-changed=../../docs");

    let pages = page_entries(&package.join("../dist"))?;
    let manual = manual_entries(&package.join("../../docs"), &out)?;
    fs::write(out.join("pages.rs"), format!("&[\n{pages}]"))?;
    fs::write(out.join("files.rs"), format!("&[\n{pages}{manual}]"))
}

fn page_entries(dist: &Path) -> io::Result<String> {
    let files = sorted_files(dist)?;
    if !files.iter().any(|name| name == "index.html") {
        println!("cargo::warning=web/dist has no index.html: this build has no web interface");
    }
    Ok(files.iter().map(|name| entry(name, "CARGO_MANIFEST_DIR", &format!("/../dist/{name}"))).collect())
}

/// The manual's pages and images, and its outline: the path of each page on a line, followed by its headings.
fn manual_entries(docs: &Path, out: &Path) -> io::Result<String> {
    let mut entries = String::new();
    let mut outline = Vec::new();
    for name in sorted_files(docs)? {
        let path = docs.join(&name);
        match path.extension().and_then(|extension| extension.to_str()) {
            Some("md") => {
                let text = fs::read_to_string(path)?;
                entries += &compressed_entry(&name, text.as_bytes(), out)?;
                outline.push(name);
                outline.extend(headings(&text));
            }
            Some("png" | "svg") => entries += &compressed_entry(&name, &fs::read(path)?, out)?,
            _ => {}
        }
    }
    if outline.is_empty() {
        println!("cargo::warning=docs has no pages: this build has no manual");
    }
    entries += &compressed_entry("outline.txt", outline.join("\n").as_bytes(), out)?;
    Ok(entries)
}

fn headings(markdown: &str) -> Vec<String> {
    let mut headings = Vec::new();
    let mut is_code = false;
    for line in markdown.lines() {
        if line.starts_with("```") {
            is_code = !is_code;
        } else if !is_code && line.starts_with('#') && line.trim_start_matches('#').starts_with(' ') {
            headings.push(line.to_owned());
        }
    }
    headings
}

/// Writes a file of the manual to `out`, compressed, and returns its entry.
fn compressed_entry(name: &str, content: &[u8], out: &Path) -> io::Result<String> {
    let name = format!("_manual/{name}.gz");
    let path = out.join(&name);
    fs::create_dir_all(path.parent().unwrap_or(out))?;
    let mut encoder = GzEncoder::new(fs::File::create(path)?, Compression::default());
    encoder.write_all(content)?;
    encoder.finish()?;
    Ok(entry(&name, "OUT_DIR", &format!("/{name}")))
}

/// One item of the list. It has no absolute path, because checkouts may share a target directory.
fn entry(name: &str, root_variable: &str, path: &str) -> String {
    format!("({name:?}, include_bytes!(concat!(env!({root_variable:?}), {path:?}))),\n")
}

fn sorted_files(directory: &Path) -> io::Result<Vec<String>> {
    let mut files = Vec::new();
    collect(directory, "", &mut files)?;
    files.sort();
    Ok(files)
}

/// Adds the paths of all files below `directory`, each with `prefix` in front.
fn collect(directory: &Path, prefix: &str, files: &mut Vec<String>) -> io::Result<()> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        entries => entries?,
    };
    for entry in entries {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            collect(&entry.path(), &format!("{name}/"), files)?;
        } else {
            files.push(name);
        }
    }
    Ok(())
}
