//! Fuzzes the decoding of OpenTelemetry's spans, in protobuf and JSON.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_fuzz::NOW;
use vigil_ingest::protocols::otlp::{Encoding, Export};
use vigil_ingest::{Batch, DecoderConfig, Writer};
use vigil_model::Class;

fuzz_target!(|body: &[u8]| {
    let mut writer = Writer::new(DecoderConfig::default());
    let mut batch = Batch::new(Class::Traces);
    for encoding in [Encoding::Protobuf, Encoding::Json] {
        let Ok(mut export) = Export::open_traces(encoding, body) else { continue };
        while export.next(&mut writer, NOW, &mut batch).is_some() {}
    }
});
