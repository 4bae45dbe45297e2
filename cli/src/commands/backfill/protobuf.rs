//! Writes the fields of protobuf messages.

use vigil_model::put_varint;

pub(super) fn put_integer(message: &mut Vec<u8>, field: u32, value: i64) {
    put_varint(message, u64::from(field) << 3);
    put_varint(message, value.cast_unsigned());
}

pub(super) fn put_double(message: &mut Vec<u8>, field: u32, value: f64) {
    put_varint(message, u64::from(field) << 3 | 1);
    message.extend_from_slice(&value.to_le_bytes());
}

/// Appends a string or another message.
pub(super) fn put_bytes(message: &mut Vec<u8>, field: u32, value: &[u8]) {
    put_varint(message, u64::from(field) << 3 | 2);
    put_varint(message, value.len() as u64);
    message.extend_from_slice(value);
}
