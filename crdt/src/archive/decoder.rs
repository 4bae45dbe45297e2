//! Streaming archive decoder. The input is untrusted: limits are checked first, only the canonical encoding is
//! accepted, and trailing bytes are rejected.

use vigil_model::Reader;
use vigil_model::limits::WIRE_FRAME_BYTES_MAX;

use super::encoder::records;
use super::{ArchiveError, BLOCK, END, END_BYTES, HEAD_BYTES, MAGIC, MANIFEST, Manifest, Totals, VERSION};
use crate::limits::ARCHIVE_MANIFEST_BYTES_MAX;
use crate::transfer::BlockFrame;

/// A decoded piece of an archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Item {
    /// The first item.
    Manifest(Box<Manifest>),
    /// A well-formed block with its header. It has not been verified against its signature.
    Block(Box<BlockFrame>),
    /// The last item. Its counts and hash match the preceding content.
    End(Totals),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Magic,
    Manifest,
    Blocks,
    Over,
}

/// Incremental archive decoder. Buffers at most one piece plus the bytes pushed after it.
#[derive(Clone, Debug)]
pub struct Decoder {
    buffer: Vec<u8>,
    /// Number of bytes of `buffer` already consumed.
    read: usize,
    hasher: blake3::Hasher,
    stage: Stage,
    totals: Totals,
}

impl Default for Decoder {
    fn default() -> Decoder {
        let hasher = blake3::Hasher::new();
        let totals = Totals::default();
        Decoder { buffer: Vec::new(), read: 0, hasher, stage: Stage::Magic, totals }
    }
}

impl Decoder {
    /// Appends input. Callers that read a file or socket should drain the available items before pushing more.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..self.read);
        self.read = 0;
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the next item, or `None` if more input is needed.
    pub fn next_item(&mut self) -> Result<Option<Item>, ArchiveError> {
        if self.stage == Stage::Magic && !self.magic()? {
            return Ok(None);
        }
        let rest = &self.buffer[self.read..];
        if self.stage == Stage::Over {
            return if rest.is_empty() { Ok(None) } else { Err(ArchiveError::Malformed("bytes are left over")) };
        }
        let Some((kind, length)) = head(rest) else { return Ok(None) };
        self.check(kind, length)?;
        if rest.len() < HEAD_BYTES + length {
            return Ok(None);
        }
        let at = self.read;
        self.read += HEAD_BYTES + length;
        self.item(kind, at).map(Some)
    }

    /// Checks that the archive is complete.
    pub fn finish(&self) -> Result<(), ArchiveError> {
        match self.stage {
            Stage::Magic => Err(ArchiveError::NotAnArchive),
            Stage::Over if self.read == self.buffer.len() => Ok(()),
            Stage::Over => Err(ArchiveError::Malformed("bytes are left over")),
            _ => Err(ArchiveError::CutOff(self.totals.blocks)),
        }
    }

    fn magic(&mut self) -> Result<bool, ArchiveError> {
        let have = self.buffer.len().min(MAGIC.len());
        if self.buffer[..have] != MAGIC[..have] {
            return Err(ArchiveError::NotAnArchive);
        }
        match self.buffer.get(MAGIC.len()) {
            None => return Ok(false),
            Some(&VERSION) => {}
            Some(version) => return Err(ArchiveError::Version(*version)),
        }
        self.read = MAGIC.len() + 1;
        self.hasher.update(&self.buffer[..self.read]);
        self.stage = Stage::Manifest;
        Ok(true)
    }

    /// Checks that a piece of this kind and length is valid at the current stage.
    fn check(&self, kind: u8, length: usize) -> Result<(), ArchiveError> {
        match (self.stage, kind) {
            (Stage::Manifest, MANIFEST) if length > ARCHIVE_MANIFEST_BYTES_MAX => {
                Err(ArchiveError::Oversized("the manifest"))
            }
            (Stage::Manifest, MANIFEST) => Ok(()),
            (Stage::Manifest, _) => Err(ArchiveError::Malformed("it does not begin with a manifest")),
            (_, BLOCK) if length > WIRE_FRAME_BYTES_MAX => Err(ArchiveError::Oversized("a block")),
            (_, END) if length != END_BYTES => Err(ArchiveError::Malformed("its end has the wrong length")),
            (_, BLOCK | END) => Ok(()),
            _ => Err(ArchiveError::Malformed("a piece of an unknown kind")),
        }
    }

    fn item(&mut self, kind: u8, at: usize) -> Result<Item, ArchiveError> {
        let piece = &self.buffer[at..self.read];
        let bytes = &piece[HEAD_BYTES..];
        match kind {
            MANIFEST => {
                let manifest = Manifest::decode(bytes)?;
                self.hasher.update(piece);
                self.stage = Stage::Blocks;
                Ok(Item::Manifest(Box::new(manifest)))
            }
            BLOCK => {
                let at = self.totals.blocks;
                let frame = BlockFrame::decode(bytes).map_err(|source| ArchiveError::Block { at, source })?;
                if frame.header.is_none() {
                    return Err(ArchiveError::Malformed("a block without its header"));
                }
                self.hasher.update(piece);
                self.totals.blocks += 1;
                self.totals.records += records(&frame);
                Ok(Item::Block(Box::new(frame)))
            }
            _ => self.end(at),
        }
    }

    fn end(&mut self, at: usize) -> Result<Item, ArchiveError> {
        let (numbers, hash) = self.buffer[at..self.read].split_at(HEAD_BYTES + END_BYTES - 32);
        self.hasher.update(numbers);
        if hash != self.hasher.finalize().as_bytes() {
            return Err(ArchiveError::Hash);
        }
        let mut reader = Reader(&numbers[HEAD_BYTES..]);
        let mut number = || reader.u64().expect("the length was checked");
        let declared = Totals { blocks: number(), records: number(), left_out: number() };
        if (declared.blocks, declared.records) != (self.totals.blocks, self.totals.records) {
            return Err(ArchiveError::Malformed("the counts at its end do not match its blocks"));
        }
        self.stage = Stage::Over;
        Ok(Item::End(declared))
    }
}

/// Parses the kind and length of the piece at the start of `bytes`.
fn head(bytes: &[u8]) -> Option<(u8, usize)> {
    let mut reader = Reader(bytes);
    Some((reader.u8()?, reader.u32()? as usize))
}
