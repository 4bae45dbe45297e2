//! Verifies that every block of an archive is what its author signed and that there are no gaps.

use std::collections::BTreeMap;

use vigil_model::{ClusterId, Hlc, LogId};

use super::Manifest;
use crate::body::{self, Salts};
use crate::chain::ChainState;
use crate::error::BlockError;
use crate::stored::{self, Codec};
use crate::transfer::{BlockFrame, WireBody};

/// Verifies the logs of an archive block by block.
pub struct Verifier {
    codec: &'static dyn Codec,
    logs: BTreeMap<LogId, Following>,
}

struct Following {
    chain: ChainState,
    cluster: ClusterId,
    until: u64,
}

impl Verifier {
    /// Creates a verifier positioned before the first block. `codec` decompresses bodies.
    pub fn new(manifest: &Manifest, codec: &'static dyn Codec) -> Verifier {
        let logs = manifest.logs.iter().map(|log| {
            // The previous seal time is unknown; the first header that links to the peaks has a later one.
            let chain = ChainState::restore(log.log, log.previous, Hlc::default(), log.before.clone());
            (log.log, Following { chain, cluster: log.cluster, until: log.until })
        });
        Verifier { codec, logs: logs.collect() }
    }

    /// Checks the header's link, signature and cluster, and each included body against its root.
    pub fn check(&mut self, frame: &BlockFrame) -> Result<(), BlockError> {
        let log = frame.log;
        let seq = frame.seq;
        let broken = |why| BlockError::Chain { log, seq, why };
        let header = frame.header.as_ref().ok_or(broken("its header is missing"))?;
        let following = self.logs.get_mut(&log).ok_or(broken("the manifest does not name its log"))?;
        if seq >= following.until {
            return Err(broken("it is outside the range in the manifest"));
        }
        if frame.has_forged_waiver() {
            return Err(broken("the waiver of the blocks before it is forged"));
        }
        following.chain.skip(frame.waived.as_deref());
        following.chain.check(&following.cluster, header)?;
        for (class, wire) in &frame.bodies {
            let claimed = header.header.body(*class).ok_or(broken("it lists no such body"))?;
            match wire {
                WireBody::Encoded(bytes) => {
                    let (salts, records) = stored::decode(*class, bytes, self.codec)?;
                    body::verify(claimed, &records, &salts)?;
                }
                WireBody::Plain { seed, records } => body::verify(claimed, records, &Salts::Seed(*seed))?,
            }
        }
        following.chain.advance(header);
        Ok(())
    }

    /// Checks that every log reached the end given in the manifest.
    pub fn finish(&self) -> Result<(), BlockError> {
        let short = self.logs.iter().find(|(_, it)| it.chain.next_seq() != it.until);
        match short {
            Some((log, it)) => {
                Err(BlockError::Chain { log: *log, seq: it.chain.next_seq(), why: "the archive lacks it" })
            }
            None => Ok(()),
        }
    }
}
