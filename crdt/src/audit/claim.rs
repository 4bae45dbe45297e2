//! Verifies the signature and the bodies of one block.

use vigil_model::{BlockRef, BodyDigest, SignedHeader};

use super::flaw::{Examined, Flaw, examined, twice};
use super::{Damage, Part, Tally};
use crate::body;
use crate::store::{LogStore, StoreError};

/// A header that links to its predecessors, and whose signature and bodies are yet to be checked.
#[derive(Clone, Debug)]
pub struct Claim {
    pub block: BlockRef,
    pub header: SignedHeader,
}

impl Claim {
    /// Checks the signature, and the checksums, frames and root of each stored body. Returns an error only if the store
    /// fails as a whole.
    pub fn check(&self, store: &dyn LogStore) -> Result<(Tally, Vec<Damage>), StoreError> {
        let mut tally = Tally { blocks: 1, ..Tally::default() };
        let mut damages = Vec::new();
        if let Err(error) = self.header.verify() {
            damages.push(self.damage(Part::Header, error.to_string()));
        }
        for claimed in &self.header.header.bodies {
            match twice(|| self.check_body(store, claimed))? {
                Ok(true) => {
                    tally.events += u64::from(claimed.count);
                    tally.bytes += u64::from(claimed.raw_len);
                }
                Ok(false) => tally.absent += 1,
                Err(flaw) => damages.push(self.damage(Part::Body(claimed.class), flaw.to_string())),
            }
        }
        Ok((tally, damages))
    }

    /// Returns whether the body is stored, or what is wrong with it.
    fn check_body(&self, store: &dyn LogStore, claimed: &BodyDigest) -> Examined<bool> {
        let held = match examined(store.body(self.block, claimed.class))? {
            Ok(held) => held,
            Err(flaw) => return Ok(Err(flaw)),
        };
        let Some((salts, records)) = held else { return Ok(Ok(false)) };
        Ok(body::verify(claimed, &records, &salts).map(|()| true).map_err(Flaw::Invalid))
    }

    fn damage(&self, part: Part, why: String) -> Damage {
        Damage { log: Some(self.header.header.log), seq: self.block.seq, part, why }
    }
}
