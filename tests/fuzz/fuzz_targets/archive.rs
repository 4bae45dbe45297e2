//! Fuzzes the archive reader and its signature verification.
#![no_main]

use libfuzzer_sys::fuzz_target;
use vigil_crdt::archive::{Decoder, Item, Verifier};
use vigil_crdt::stored::RawCodec;

fuzz_target!(|body: &[u8]| {
    let mut decoder = Decoder::default();
    let mut verifier = None;
    for piece in body.chunks(1_000) {
        decoder.push(piece);
        while let Ok(Some(item)) = decoder.next_item() {
            match item {
                Item::Manifest(manifest) => {
                    assert_eq!(vigil_crdt::archive::Manifest::decode(&manifest.encode()).as_ref(), Ok(&*manifest));
                    verifier = Some(Verifier::new(&manifest, &RawCodec));
                }
                Item::Block(frame) => drop(verifier.as_mut().map(|verifier| verifier.check(&frame))),
                Item::End(_) => drop(verifier.as_ref().map(Verifier::finish)),
            }
        }
    }
    drop(decoder.finish());
});
