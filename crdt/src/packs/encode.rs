//! Encodes bodies as the rows of a pack.

use vigil_columns::{Columns, Division, Size};
use vigil_model::limits::PACK_RECORDS_MAX;
use vigil_model::{BodyRef, Class, Records};

use super::fragments::{fragment_len, stub};
use super::head::{Extent, PieceTable};
use super::{HEAD, PlainBody, StoredPack, at_seq, blocks_max};
use crate::error::BlockError;
use crate::limits::PIECE_BYTES_MAX;
use crate::stored::{self, Codec, Front, Layout};

const PIECE_MAX: Size = Size { rows: PACK_RECORDS_MAX, bytes: PIECE_BYTES_MAX };
/// With fewer records, the only piece is as quick to read as a summary.
const SUMMARY_RECORDS_MIN: usize = 4_096;

/// Returns the row of each of these consecutive bodies of the log and class of `of`: those of a pack if possible.
pub(super) fn rows_of(of: BodyRef, bodies: &[PlainBody], codec: &'static dyn Codec) -> Vec<Vec<u8>> {
    if let [first, _, ..] = bodies
        && let Some(rows) = encode_pack(of.class, bodies, codec)
        && decodes_to(at_seq(of, first.seq), &rows, bodies, codec) == Ok(true)
    {
        return rows;
    }
    bodies.iter().map(|body| encode_single(of.class, body, codec)).collect()
}

/// Encodes two or more bodies. Returns `None` if columns cannot hold one of their records.
fn encode_pack(class: Class, bodies: &[PlainBody], codec: &dyn Codec) -> Option<Vec<Vec<u8>>> {
    let records: Vec<&Records> = bodies.iter().map(|body| &body.records).collect();
    let division = Division::of(&records, PIECE_MAX)?;
    let mut table = PieceTable::default();
    let mut pieces = Vec::new();
    let mut columns = Vec::new();
    for (outline, records) in division.pieces() {
        let blocks = vigil_columns::encode_summarized(&records)?;
        let start = pieces.len();
        let end = start + stored::table_len(blocks.len());
        pieces.extend(stored::put_piece(&blocks, codec));
        let checksum = *pieces[..end].last_chunk().expect("a table ends with its checksum");
        table.extents.push(Extent { table: start..end, checksum, raw_len: records.bytes().len() as u32 });
        table.outlines.push(outline);
        columns.push(Columns::open(Box::new(blocks), records.bytes().len()).ok()?);
    }
    table.fragment_len = fragment_len(pieces.len(), bodies.len() - 1);

    let mut head = front_and_members(class, bodies);
    table.put(&mut head);
    let mut parts = vec![division.map().to_vec()];
    if class == Class::Logs && division.map().len() >= SUMMARY_RECORDS_MIN {
        parts.extend(division.summarize(&columns).ok());
    }
    let mut rows = vec![stored::put_head_parts(head, &parts, pieces.len(), codec)];
    let mut fragments = pieces.chunks(table.fragment_len);
    for body in &bodies[1..] {
        rows.push(stub(body.seq - bodies[0].seq, fragments.next().unwrap_or_default()));
    }
    Some(rows)
}

fn front_and_members(class: Class, bodies: &[PlainBody]) -> Vec<u8> {
    let count = bodies.iter().map(|body| body.records.len() as u32).sum();
    let raw_len = bodies.iter().map(|body| body.records.bytes().len() as u32).sum();
    let mut head = Front { version: HEAD, class, count, raw_len }.to_bytes();
    head.extend((bodies.len() as u16).to_le_bytes());
    for body in bodies {
        let distance = body.seq - bodies[0].seq;
        assert!(distance < blocks_max(class), "a pack keeps its limits");
        head.extend((distance as u16).to_le_bytes());
        head.extend((body.records.len() as u16).to_le_bytes());
        head.extend(body.seed.0);
    }
    head
}

/// Whether the rows of a pack reproduce the bodies, whose only copy they will be. Decodes one piece at a time.
pub(super) fn decodes_to(
    first: BodyRef,
    rows: &[Vec<u8>],
    bodies: &[PlainBody],
    codec: &'static dyn Codec,
) -> Result<bool, BlockError> {
    let pack = StoredPack::parse(first, &rows[0], codec)?;
    let members = pack.members.iter().map(|member| (member.seq, pack.seed(member), member.positions.len()));
    if !members.eq(bodies.iter().map(|body| (body.seq, body.seed, body.records.len()))) {
        return Ok(false);
    }
    let columns = pack.checked_columns(pack.fragments_in(rows))?;
    let mut compared = 0;
    for (number, outline) in columns.outlines().iter().enumerate() {
        let piece = columns.piece(number)?.columns;
        let decoded = piece.records(0..piece.rows())?;
        for (member, body) in pack.members.iter().zip(bodies) {
            let assigned = columns.pieces_of(member)?.iter().enumerate();
            let expected = assigned.filter(|(_, of)| usize::from(**of) == number).map(|(n, _)| body.records.raw(n));
            if !expected.eq(outline.rows_of(member).map(|row| decoded.raw(row))) {
                return Ok(false);
            }
        }
        compared += decoded.len();
    }
    Ok(compared == bodies.iter().map(|body| body.records.len()).sum::<usize>())
}

/// Encodes one body, as frames unless its columns decode to it.
fn encode_single(class: Class, body: &PlainBody, codec: &'static dyn Codec) -> Vec<u8> {
    let encode = |layout| stored::encode(class, &body.records, &body.seed.into(), layout, codec).0;
    let is_exact = |row: &Vec<u8>| stored::decode(class, row, codec).is_ok_and(|(_, records)| records == body.records);
    let row = encode(Layout::Any);
    if is_exact(&row) { row } else { encode(Layout::Frames) }
}
