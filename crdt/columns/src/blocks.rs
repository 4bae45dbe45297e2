//! Places the byte strings of columns, called parts, into blocks, which are compressed separately.
//!
//! The directory describes a part by its length and, unless that is 0, its block number. It begins where the previous
//! part of that block ended. A large part has its own block, so that a query decompresses little else. Small parts
//! share blocks, because each block costs some bytes and they compress better together. Block number 0 means
//! that the bytes follow in the directory itself, which occurs only in packs.

use std::cell::{Cell, OnceCell};

use vigil_model::{Cause, Reader};

use crate::summary::Written;
use crate::{ColumnError, Result, cached, put_count, read_count};

/// Size at which a shared block is full.
const SHARED_BYTES_MAX: usize = 64 * 1024;
/// Few directories describe more parts of numbers.
const USUAL_PLANES: usize = 128;

/// What a part contains. Only like parts share a block.
#[derive(Clone, Copy)]
pub(crate) enum Content {
    Numbers,
    Text,
}

impl Content {
    /// Size from which a part gets its own block. Text stays together longer, because fields repeat each other's words.
    fn own_block_from(self) -> usize {
        match self {
            Content::Numbers => 512,
            Content::Text => 4 * 1024,
        }
    }
}

/// Writes the directory and the blocks.
#[derive(Default)]
pub(crate) struct Writer {
    pub(crate) directory: Vec<u8>,
    /// Blocks 1 and up.
    blocks: Vec<Vec<u8>>,
    /// Index of the open shared block, by [`Content`].
    shared: [Option<usize>; 2],
    /// The summary so far, if one is written.
    pub(crate) summary: Option<Vec<u8>>,
    /// Whether parts go into the directory.
    pub(crate) is_inline: bool,
    /// The index of the block that ends with the last part, and where that begins, if it is text.
    last_text: Option<(usize, usize)>,
}

impl Writer {
    /// Stores a part and describes it in the directory.
    pub(crate) fn put_part(&mut self, content: Content, bytes: &[u8]) {
        put_count(&mut self.directory, bytes.len());
        self.last_text = None;
        if bytes.is_empty() {
            return;
        }
        if self.is_inline {
            put_count(&mut self.directory, 0);
            return self.directory.extend_from_slice(bytes);
        }
        let is_small = bytes.len() < content.own_block_from();
        let shared = &mut self.shared[content as usize];
        let open = shared.filter(|n| is_small && self.blocks[*n].len() < SHARED_BYTES_MAX);
        let n = open.unwrap_or_else(|| {
            self.blocks.push(Vec::new());
            self.blocks.len() - 1
        });
        if is_small {
            *shared = Some(n);
        }
        if matches!(content, Content::Text) {
            self.last_text = Some((n, self.blocks[n].len()));
        }
        self.blocks[n].extend_from_slice(bytes);
        put_count(&mut self.directory, n + 1);
    }

    /// Adds the column whose list was just written to the summary, if there is one.
    pub(crate) fn summarize(&mut self, column: &Written<'_>) {
        if let Some(summary) = &mut self.summary {
            column.put_facts(self.last_text.take().map_or(&[], |(n, start)| &self.blocks[n][start..]), summary);
        }
    }

    /// Returns all blocks, the directory first.
    pub(crate) fn finish(mut self) -> Vec<Vec<u8>> {
        self.directory.extend(self.summary.unwrap_or_default());
        self.blocks.insert(0, self.directory);
        self.blocks
    }
}

/// The location of a part.
#[derive(Clone, Copy, Default)]
pub(crate) struct Part {
    block: u32,
    start: u32,
    len: u32,
}

/// Parses the directory.
pub(crate) struct Parser<'a> {
    pub(crate) reader: Reader<'a>,
    /// Where the next part of each block begins.
    ends: Vec<u32>,
    directory_len: usize,
    /// Bytes of text that the ids of further columns may stand for.
    pub(crate) id_bytes_left: usize,
    /// The parts of all numbers. One list for all saves an allocation for each.
    pub(crate) planes: Vec<Part>,
}

impl<'a> Parser<'a> {
    pub(crate) fn new(directory: &'a [u8], blocks: usize, text_max: usize) -> Parser<'a> {
        let planes = Vec::with_capacity(USUAL_PLANES);
        Parser {
            reader: Reader(directory),
            ends: vec![0; blocks],
            directory_len: directory.len(),
            id_bytes_left: text_max,
            planes,
        }
    }

    pub(crate) fn count(&mut self) -> Option<usize> {
        read_count(&mut self.reader)
    }

    pub(crate) fn part(&mut self) -> Option<Part> {
        let len = self.count()? as u32;
        if len == 0 {
            return Some(Part::default());
        }
        let block = self.count()?;
        if block == 0 {
            return self.inline_part(len as usize);
        }
        let start = *self.ends.get(block)?;
        self.ends[block] = start.checked_add(len)?;
        Some(Part { block: block as u32, start, len })
    }

    /// Skips the next `len` bytes of the directory, and returns them as a part.
    pub(crate) fn inline_part(&mut self, len: usize) -> Option<Part> {
        let start = self.directory_len - self.reader.0.len();
        self.reader.0 = self.reader.0.get(len..)?;
        Some(Part { block: 0, start: start as u32, len: len as u32 })
    }
}

/// Provides the uncompressed blocks that [`encode`](crate::encode) returned.
pub trait BlockSource {
    /// Returns the number of blocks.
    fn count(&self) -> usize;
    /// Returns block `n`, which is below the count, or fails if it is damaged.
    fn load(&self, n: usize) -> std::result::Result<Vec<u8>, Cause>;
}

impl BlockSource for Vec<Vec<u8>> {
    fn count(&self) -> usize {
        self.len()
    }

    fn load(&self, n: usize) -> std::result::Result<Vec<u8>, Cause> {
        Ok(self[n].clone())
    }
}

/// Loads each block on first use.
pub(crate) struct Blocks {
    source: Box<dyn BlockSource>,
    loaded: Vec<OnceCell<Vec<u8>>>,
    /// See [`Parser::planes`].
    pub(crate) planes: Vec<Part>,
    bytes_loaded: Cell<usize>,
    /// Bytes of text that may still be built from templates and patterns.
    text_left: Cell<usize>,
}

impl Blocks {
    pub(crate) fn new(source: Box<dyn BlockSource>, text_max: usize) -> Blocks {
        let loaded = vec![OnceCell::new(); source.count()];
        Blocks { loaded, source, planes: Vec::new(), bytes_loaded: Cell::new(0), text_left: Cell::new(text_max) }
    }

    /// Accounts for text that is built. All columns share the limit, because a few bytes can expand to megabytes.
    pub(crate) fn charge_text(&self, bytes: usize) -> Result<()> {
        let left = self.text_left.get().checked_sub(bytes).ok_or(ColumnError::Malformed("the texts are too long"))?;
        self.text_left.set(left);
        Ok(())
    }

    pub(crate) fn count(&self) -> usize {
        self.loaded.len()
    }

    pub(crate) fn bytes_loaded(&self) -> usize {
        self.bytes_loaded.get()
    }

    pub(crate) fn block(&self, n: usize) -> Result<&[u8]> {
        let cell = self.loaded.get(n).ok_or(ColumnError::Malformed("a block is missing"))?;
        let load = || {
            let block = self.source.load(n).map_err(ColumnError::Block)?;
            self.bytes_loaded.set(self.bytes_loaded.get() + block.len());
            Ok(block)
        };
        Ok(cached(cell, load)?)
    }

    pub(crate) fn part(&self, part: Part) -> Result<&[u8]> {
        if part.len == 0 {
            return Ok(&[]);
        }
        let range = part.start as usize..(part.start + part.len) as usize;
        self.block(part.block as usize)?.get(range).ok_or(ColumnError::Malformed("a part exceeds its block"))
    }
}
