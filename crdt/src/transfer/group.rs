//! The wire encoding of several blocks whose records share one set of columns.
//!
//! ```text
//! frames u16 │ frames × { the place, as in a block frame │ bodies u8 │ bodies × { class u8 │ records u16 │ seed 32 } }
//! │ bytes of all records u32 │ column blocks u16 │ column blocks × length varint │ the column blocks
//! ```
//! Nothing here is compressed or has a checksum: the transport compresses a group, and the header's root vouches for
//! each body. A group without bodies has no column blocks.

use vigil_columns::{Columns, Size};
use vigil_model::limits::{BLOCK_RECORDS_MAX, BODY_BYTES_MAX, PACK_RECORDS_MAX, WIRE_FRAME_BYTES_MAX};
use vigil_model::{Class, Reader, Records, SaltSeed, put_varint};

use super::{BlockFrame, CUT_OFF, FrameError, WireBody, get_place};
use crate::limits::{GROUP_BYTES_MAX, GROUP_FRAMES_MAX};

const SIZE_MAX: Size = Size { rows: PACK_RECORDS_MAX, bytes: GROUP_BYTES_MAX };
/// Leaves room in a frame for the growth of bytes that do not compress.
const ENCODED_BYTES_MAX: usize = WIRE_FRAME_BYTES_MAX / 8 * 7;
const WRONG_COLUMNS: FrameError = FrameError::Malformed("the columns do not hold the listed records");

/// Frames with plain bodies, within the limits of a group.
#[derive(Debug, Default)]
pub struct BlockGroup {
    frames: Vec<BlockFrame>,
    size: Size,
}

impl BlockGroup {
    /// Adds a frame. Returns it instead if it does not fit, or has a body that is not plain.
    pub fn push(&mut self, frame: BlockFrame) -> Result<(), Box<BlockFrame>> {
        let size = plain_bodies(&frame).map(|(_, _, records)| Size::of(records)).fold(self.size, Size::plus);
        let is_plain = plain_bodies(&frame).count() == frame.bodies.len();
        if !is_plain || !size.fits(SIZE_MAX) || self.frames.len() == GROUP_FRAMES_MAX {
            return Err(Box::new(frame));
        }
        self.size = size;
        self.frames.push(frame);
        Ok(())
    }

    pub fn into_frames(self) -> Vec<BlockFrame> {
        self.frames
    }

    /// Returns the encoding in sections of unlike content, which are best compressed one by one.
    ///
    /// Returns `None` if the group is empty, or if its frames must be sent singly because columns cannot hold them.
    pub fn encode(&self) -> Option<Vec<Vec<u8>>> {
        let mut head = (self.frames.len() as u16).to_le_bytes().to_vec();
        let mut all_records = Records::new();
        for frame in &self.frames {
            frame.put_place(&mut head);
            head.push(frame.bodies.len() as u8);
            for (class, seed, records) in plain_bodies(frame) {
                head.push(class.number());
                head.extend((records.len() as u16).to_le_bytes());
                head.extend(seed.0);
                all_records.append(records);
            }
        }
        let mut sections = if all_records.is_empty() { Vec::new() } else { vigil_columns::encode(&all_records)? };
        head.extend((all_records.bytes().len() as u32).to_le_bytes());
        head.extend(u16::try_from(sections.len()).ok()?.to_le_bytes());
        sections.iter().for_each(|block| put_varint(&mut head, block.len() as u64));
        sections.insert(0, head);

        // A peer would refuse a faulty group again and again, and so never get past these blocks.
        let is_exact = BlockGroup::decode(&sections.concat()).is_ok_and(|frames| frames == self.frames);
        is_exact.then_some(sections)
    }

    /// Parses the joined sections of [`BlockGroup::encode`]. Like [`BlockFrame::decode`], it checks only the structure.
    pub fn decode(bytes: &[u8]) -> Result<Vec<BlockFrame>, FrameError> {
        if bytes.len() > ENCODED_BYTES_MAX {
            return Err(FrameError::Oversized("the group"));
        }
        let mut reader = Reader(bytes);
        let count = usize::from(reader.u16().ok_or(CUT_OFF)?);
        if !(1..=GROUP_FRAMES_MAX).contains(&count) {
            return Err(FrameError::Oversized("the number of blocks"));
        }
        let listed: Vec<_> = (0..count).map(|_| get_listed(&mut reader)).collect::<Result<_, _>>()?;
        let all_records = get_records(&mut reader)?;
        let listed_records: usize = listed.iter().flat_map(|(_, bodies)| bodies).map(|body| body.records).sum();
        if listed_records != all_records.len() {
            return Err(WRONG_COLUMNS);
        }

        let mut frames = Vec::with_capacity(count);
        let mut first = 0;
        for (mut frame, bodies) in listed {
            for body in bodies {
                let records = all_records.slice(first..first + body.records);
                if records.bytes().len() > BODY_BYTES_MAX {
                    return Err(FrameError::Oversized("a body"));
                }
                first += body.records;
                frame.bodies.push((body.class, WireBody::Plain { seed: body.seed, records }));
            }
            frame.check(&reader)?;
            frames.push(frame);
        }
        Ok(frames)
    }
}

fn plain_bodies(frame: &BlockFrame) -> impl Iterator<Item = (Class, &SaltSeed, &Records)> {
    frame.bodies.iter().filter_map(|(class, body)| match body {
        WireBody::Plain { seed, records } => Some((*class, seed, records)),
        WireBody::Encoded(_) => None,
    })
}

/// A body whose records are in the columns.
struct ListedBody {
    class: Class,
    records: usize,
    seed: SaltSeed,
}

/// Reads a frame without its bodies, and the list of those.
fn get_listed(reader: &mut Reader<'_>) -> Result<(BlockFrame, Vec<ListedBody>), FrameError> {
    let frame = get_place(reader)?;
    let mut bodies = Vec::new();
    for _ in 0..reader.u8().ok_or(CUT_OFF)? {
        let class = Class::from_number(reader.u8().ok_or(CUT_OFF)?).ok_or(FrameError::Malformed("unknown class"))?;
        let records = usize::from(reader.u16().ok_or(CUT_OFF)?);
        if !(1..=BLOCK_RECORDS_MAX).contains(&records) {
            return Err(FrameError::Oversized("the number of records"));
        }
        bodies.push(ListedBody { class, records, seed: SaltSeed(reader.array().ok_or(CUT_OFF)?) });
    }
    Ok((frame, bodies))
}

fn get_records(reader: &mut Reader<'_>) -> Result<Records, FrameError> {
    let raw_len = reader.u32().ok_or(CUT_OFF)? as usize;
    if raw_len > GROUP_BYTES_MAX {
        return Err(FrameError::Oversized("the records of the group"));
    }
    let blocks = get_column_blocks(reader).ok_or(CUT_OFF)?;
    if blocks.is_empty() {
        return Ok(Records::new());
    }
    let columns = Columns::open(Box::new(blocks), raw_len).map_err(|_| WRONG_COLUMNS)?;
    columns.records(0..columns.rows()).map_err(|_| WRONG_COLUMNS)
}

fn get_column_blocks(reader: &mut Reader<'_>) -> Option<Vec<Vec<u8>>> {
    let lengths: Vec<u64> = (0..reader.u16()?).map(|_| reader.varint()).collect::<Option<_>>()?;
    lengths.into_iter().map(|length| Some(reader.take(length.try_into().ok()?)?.to_vec())).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{Author, records};

    fn plain(records: Records) -> WireBody {
        WireBody::Plain { seed: SaltSeed([records.len() as u8; 32]), records }
    }

    /// A whole block, a header alone, and a body alone.
    fn frames(logs: Records) -> Vec<BlockFrame> {
        let bodies = vec![(Class::Audit, records(0..3)), (Class::Logs, logs.clone())];
        let header = Author::new(1, 1).seal_all(bodies.clone()).header;
        vec![
            BlockFrame::block(header.clone(), bodies.into_iter().map(|(class, body)| (class, plain(body))).collect()),
            BlockFrame::block(header.clone(), Vec::new()),
            BlockFrame::backfill(header.header.log, 7, vec![(Class::Logs, plain(logs))]),
        ]
    }

    fn encoded(frames: &[BlockFrame]) -> Option<Vec<u8>> {
        let mut group = BlockGroup::default();
        frames.iter().for_each(|frame| group.push(frame.clone()).unwrap());
        group.encode().map(|sections| sections.concat())
    }

    #[test]
    fn frames_of_every_kind_are_read_as_sent() {
        for logs in [records(0..1), records(0..1_000)] {
            let frames = frames(logs);
            for sent in frames.chunks(1).chain([&frames[..]]) {
                assert_eq!(BlockGroup::decode(&encoded(sent).unwrap()).unwrap(), sent);
            }
        }
    }

    #[test]
    fn a_full_group_can_be_encoded() {
        for frame in frames(records(0..1_000)) {
            let mut group = BlockGroup::default();
            while group.push(frame.clone()).is_ok() {}
            assert!(group.encode().is_some());
        }
    }

    #[test]
    fn what_columns_cannot_hold_is_left_to_single_frames() {
        let mut frame = frames(records(0..1)).remove(2);
        frame.bodies[0].1 = plain(Records::from_parts(vec![0xff; 5], vec![5]).unwrap());
        assert_eq!(encoded(std::slice::from_ref(&frame)), None);
        frame.bodies[0].1 = WireBody::Encoded(vec![1]);
        assert!(BlockGroup::default().push(frame).is_err());
    }

    #[test]
    fn truncated_and_overlong_groups_are_refused() {
        let bytes = encoded(&frames(records(0..40))).unwrap();
        for end in 0..bytes.len() {
            assert!(BlockGroup::decode(&bytes[..end]).is_err(), "cut at {end}");
        }
        assert!(BlockGroup::decode(&[&bytes[..], &[0]].concat()).is_err());
    }

    proptest! {
        #[test]
        fn a_changed_group_is_refused_or_yields_valid_frames(at: prop::sample::Index, byte: u8) {
            let mut bytes = encoded(&frames(records(0..40))).unwrap();
            *at.get_mut(&mut bytes) = byte;
            for frame in BlockGroup::decode(&bytes).unwrap_or_default() {
                prop_assert_eq!(BlockFrame::decode(&frame.encode()), Ok(frame));
            }
        }
    }
}
