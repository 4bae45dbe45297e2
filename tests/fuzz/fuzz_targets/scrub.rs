//! Fuzzes scrubbing: a text that was scrubbed twice must not change when it is scrubbed again.
#![no_main]

use std::sync::LazyLock;

use libfuzzer_sys::fuzz_target;
use vigil_ingest::scrub::Scrubber;

static SCRUBBER: LazyLock<Scrubber> = LazyLock::new(Scrubber::usual);

fuzz_target!(|text: &str| {
    let scrubber = &*SCRUBBER;
    let once = scrubber.text(text);
    let twice = scrubber.text(&once);
    assert_eq!(scrubber.text(&twice), twice);
});
