//! Fuzzes the decoder of Prometheus's remote write, in both versions.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_metrics::remote_write::{Version, decode};

fuzz_target!(|body: &[u8]| {
    let _ = decode(Version::V1, body, &mut |_| true);
    let _ = decode(Version::V2, body, &mut |_| true);
});
