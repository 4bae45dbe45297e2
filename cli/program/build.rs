//! Chooses the linker's options for the program.

use std::env;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// Options that make the program smaller, on disk and in memory. Not every linker and C library has them.
const OPTIONAL: [&str; 2] = [
    // Keeps one copy of identical functions, such as the same generic code for types of the same layout.
    "-Wl,--icf=all",
    // Stores relocations as bitmaps, in a sixtieth of the space. Loading them needs glibc 2.36.
    "-Wl,-z,pack-relative-relocs",
];

fn main() {
    println!("cargo::rerun-if-env-changed=ROCKSDB_LIB_DIR");
    println!("cargo::rerun-if-env-changed=ROCKSDB_STATIC");
    // Lets the program find a shared RocksDB at run time.
    if let Ok(directory) = env::var("ROCKSDB_LIB_DIR")
        && env::var_os("ROCKSDB_STATIC").is_none()
    {
        println!("cargo::rustc-link-arg=-Wl,-rpath,{directory}");
    }

    for option in OPTIONAL {
        if works_here(option).unwrap_or(false) {
            println!("cargo::rustc-link-arg-bins={option}");
            println!("cargo::rustc-link-arg-examples={option}");
        }
    }
}

/// Whether an empty program that is linked with this option runs. For another machine, that cannot be tried.
fn works_here(option: &str) -> Option<bool> {
    if env::var_os("HOST") != env::var_os("TARGET") {
        return None;
    }
    let program = PathBuf::from(env::var_os("OUT_DIR")?).join("probe");
    let source = program.with_extension("rs");
    std::fs::write(&source, "fn main() {}").ok()?;

    let mut rustc = Command::new(env::var_os("RUSTC")?);
    rustc.arg(&source).arg("-o").arg(&program).arg(format!("-Clink-arg={option}"));
    rustc.args(env::var("CARGO_ENCODED_RUSTFLAGS").ok()?.split_terminator('\x1f'));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={linker}"));
    }
    Some(succeeds(&mut rustc) && succeeds(&mut Command::new(program)))
}

fn succeeds(command: &mut Command) -> bool {
    command.stderr(Stdio::null()).status().is_ok_and(|status| status.success())
}
