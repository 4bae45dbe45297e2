//! Fuzzes the translation of OpenTelemetry's metrics, in protobuf and JSON.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_ingest::protocols::otlp::Encoding;
use vigil_metrics::otlp::decode;

fuzz_target!(|body: &[u8]| {
    let _ = decode(Encoding::Protobuf, body, &mut |_| true);
    let _ = decode(Encoding::Json, body, &mut |_| true);
});
