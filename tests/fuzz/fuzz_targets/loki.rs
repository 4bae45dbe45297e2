//! Fuzzes the parsers of Loki push bodies, in protobuf and JSON.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_fuzz::NOW;
use vigil_ingest::protocols::loki;
use vigil_ingest::{Batch, DecoderConfig, Writer};
use vigil_model::Class;

fuzz_target!(|body: &[u8]| {
    let mut writer = Writer::new(DecoderConfig::default());
    let mut batch = Batch::new(Class::Logs);
    let _ = loki::protobuf(body, &mut writer, NOW, &mut batch);
    let _ = loki::json(body, &mut writer, NOW, &mut batch);
});
