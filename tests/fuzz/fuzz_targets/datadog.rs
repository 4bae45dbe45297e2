//! Fuzzes the parser of Datadog request bodies.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_fuzz::NOW;
use vigil_ingest::protocols::datadog;
use vigil_ingest::{Batch, DecoderConfig, Writer};
use vigil_model::Class;

fuzz_target!(|body: &[u8]| {
    let mut writer = Writer::new(DecoderConfig::default());
    let mut batch = Batch::new(Class::Logs);
    let _ = datadog::datadog(body, None, &mut writer, NOW, &mut batch);
});
