//! Opens Parquet files that anybody may have written. The library recurses through a schema without a limit.

use std::thread;

use bytes::Bytes;
use parquet::errors::ParquetError;
use parquet::file::metadata::ParquetMetaDataReader;
use parquet::file::reader::ChunkReader;
use parquet::file::serialized_reader::{ReadOptionsBuilder, SerializedFileReader};
use parquet::schema::types::{SchemaDescPtr, Type};
use vigil_lake::limits::SCHEMA_DEPTH_MAX;

/// The length of the metadata, and the magic bytes.
const TAIL_BYTES: usize = 8;
/// A level of a schema takes at least seven bytes of the file. Only the part of a stack that is used takes memory.
const STACK_BYTES_PER_BYTE: usize = 384;
const STACK_BYTES_MIN: usize = 1 << 20;

/// Opens a file, unless its schema is larger than `schema_bytes_max` or nested too deeply.
pub fn open_reader<R: ChunkReader + 'static>(
    file: R,
    schema_bytes_max: usize,
) -> Result<SerializedFileReader<R>, ParquetError> {
    let metadata = start_of_metadata(&file, schema_bytes_max)?;
    let decoder = thread::Builder::new().stack_size(STACK_BYTES_MIN + STACK_BYTES_PER_BYTE * metadata.len());
    let decoding = decoder.spawn(move || decode_schema(&metadata, schema_bytes_max))?;
    let schema = decoding.join().map_err(|_| ParquetError::General("its schema is damaged".to_owned()))??;
    // Given a schema, the library passes over any in the file.
    SerializedFileReader::new_with_options(file, ReadOptionsBuilder::new().with_parquet_schema(schema).build())
}

fn start_of_metadata(file: &impl ChunkReader, bytes_max: usize) -> Result<Bytes, ParquetError> {
    let no_footer = || ParquetError::General("it has no footer, so it is cut off, damaged or encrypted".to_owned());
    let end = file.len().checked_sub(TAIL_BYTES as u64).ok_or_else(no_footer)?;
    let tail = file.get_bytes(end, TAIL_BYTES)?;
    let length = tail.strip_suffix(b"PAR1").and_then(<[u8]>::first_chunk).ok_or_else(no_footer)?;
    let length = u32::from_le_bytes(*length);
    let start = end.checked_sub(length.into()).ok_or_else(no_footer)?;
    file.get_bytes(start, bytes_max.min(length as usize))
}

/// Dropping a schema recurses too, so one that is too deep does not leave this thread.
fn decode_schema(metadata: &[u8], bytes_max: usize) -> Result<SchemaDescPtr, ParquetError> {
    let schema = ParquetMetaDataReader::decode_schema(metadata).map_err(|error| {
        ParquetError::General(format!("its schema is damaged, or has over {bytes_max} bytes ({error})"))
    })?;
    if !fits(schema.root_schema(), SCHEMA_DEPTH_MAX) {
        return Err(ParquetError::General(format!("its schema has over {SCHEMA_DEPTH_MAX} levels")));
    }
    Ok(schema)
}

fn fits(field: &Type, levels: usize) -> bool {
    field.is_primitive() || (levels > 0 && field.get_fields().iter().all(|inner| fits(inner, levels - 1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a file without rows, whose one column lies within this many groups.
    fn nested(groups: usize) -> Bytes {
        let elements = groups + 1;
        let count = [elements as u8 | 0x80, (elements >> 7) as u8 | 0x80, (elements >> 14) as u8];
        let version_and_list = b"\x15\x02\x19\xfc".as_slice();
        let group = b"\x35\x00\x18\x00\x15\x02\x00";
        let column = b"\x15\x02\x25\x00\x18\x00\x00";
        let no_rows = b"\x16\x00\x19\x0c\x00";
        let metadata = [version_and_list, &count, &group.repeat(groups), column, no_rows].concat();
        [b"PAR1".as_slice(), &metadata, &(metadata.len() as u32).to_le_bytes(), b"PAR1"].concat().into()
    }

    #[test]
    fn a_schema_of_any_depth_is_read_or_refused() {
        let refusal = |groups| open_reader(nested(groups), 1 << 18).err().map(|error| error.to_string());
        assert_eq!(refusal(SCHEMA_DEPTH_MAX), None);
        for groups in [SCHEMA_DEPTH_MAX + 1, 37_000] {
            assert!(refusal(groups).unwrap().contains("levels"));
        }
        assert!(refusal(40_000).unwrap().contains("over 262144 bytes"));
    }
}
