//! Writes the audit record of the node's start.

use vigil_backend::{IngestBackend, SubmitOptions};
use vigil_model::{Class, RecordBuilder, Records, Value};

use crate::base::clock;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::writing::ingest::Ingest;

/// The first audit record of the epoch: that this node started.
pub(crate) struct StartRecord {
    pub(crate) ingest: Ingest,
    pub(crate) node_name: String,
    /// The number of blocks that recovery has cut off.
    pub(crate) blocks_cut: usize,
    /// See [`crate::crdt::open::Opened::lost_end`].
    pub(crate) lost_end: String,
}

impl Subsystem for StartRecord {
    fn start(&mut self, _tasks: &mut Tasks) -> Result<(), RunError> {
        let mut builder = RecordBuilder::new();
        builder.push("event.action", Value::Str("node.start"));
        builder.push("node.name", Value::Str(&self.node_name));
        builder.push("vigil.version", Value::Str(env!("CARGO_PKG_VERSION")));
        builder.push("blocks.cut", Value::Int(self.blocks_cut as i64));
        if !self.lost_end.is_empty() {
            builder.push("log.lost_end", Value::Str(&self.lost_end));
        }
        let mut records = Records::new();
        records.push(&mut builder, clock::now(), false).expect("a few short fields are within every limit");
        let options = SubmitOptions { class: Class::Audit, seal_now: false, idempotent: None };
        // Refused when the disk is full; the node still serves reads.
        drop(self.ingest.submit(records, options));
        Ok(())
    }
}
