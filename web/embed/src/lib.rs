//! The built web interface, `web/dist`, and the manual, `docs`, compiled into the program. Only the program's own crate may
//! depend on this one, so that a change to either recompiles nothing else.

/// Every file: the path at which it is served, and its content. A path with `.gz` appended has compressed content.
pub static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// Like [`FILES`], without the manual.
pub static PAGES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));
