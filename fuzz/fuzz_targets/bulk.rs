//! Fuzzes the parser of Elasticsearch bulk request bodies.
#![no_main]

use vigil_model::Class;
use libfuzzer_sys::fuzz_target;
use vigil_fuzz::NOW;
use vigil_ingest::protocols::bulk;
use vigil_ingest::{Batch, DecoderConfig, Writer};

fuzz_target!(|body: &[u8]| {
    let (mut writer, mut batch) = (Writer::new(DecoderConfig::default()), Batch::new(Class::Logs));
    let _ = bulk::bulk(body, None, &mut writer, NOW, &mut batch);
});
