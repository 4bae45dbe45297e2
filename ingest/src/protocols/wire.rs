//! Zero-copy protobuf reader that iterates over fields without building structs.
//!
//! An empty message takes two bytes on the wire but would take a hundred as a struct, and a list may have a million.

/// A protobuf decoding error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// The input ends within a field.
    #[error("it ends within a field; it may have been cut off")]
    Cut,
    /// A varint has more than 64 bits.
    #[error("a number has more than 64 bits")]
    Number,
    /// A field has an invalid wire type or number.
    #[error("a field is of no known type")]
    Kind,
}

/// The wire value of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wire<'a> {
    /// An integer, boolean or enum.
    Varint(u64),
    /// Eight bytes, little-endian.
    Fixed64(u64),
    /// A string, bytes, or a message.
    Bytes(&'a [u8]),
    /// Four bytes, little-endian.
    Fixed32(u32),
}

/// Iterates over the fields of a message, stopping after the first malformed one.
pub struct Message<'a>(pub &'a [u8]);

impl<'a> Iterator for Message<'a> {
    type Item = Result<(u32, Wire<'a>), Malformed>;

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        if self.0.is_empty() {
            return None;
        }
        let field = self.field();
        if field.is_err() {
            self.0 = &[];
        }
        Some(field)
    }
}

impl<'a> Message<'a> {
    #[inline]
    fn field(&mut self) -> Result<(u32, Wire<'a>), Malformed> {
        let key = self.varint()?;
        let number = u32::try_from(key >> 3).ok().filter(|number| *number > 0).ok_or(Malformed::Kind)?;
        let value = match key & 7 {
            0 => Wire::Varint(self.varint()?),
            1 => Wire::Fixed64(u64::from_le_bytes(self.array()?)),
            2 => {
                let length = usize::try_from(self.varint()?).map_err(|_| Malformed::Cut)?;
                Wire::Bytes(self.take(length)?)
            }
            5 => Wire::Fixed32(u32::from_le_bytes(self.array()?)),
            _ => return Err(Malformed::Kind),
        };
        Ok((number, value))
    }

    /// Reads a number without a field key, as the elements of a packed list are.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        let mut value = 0;
        for shift in (0..70).step_by(7) {
            let [byte] = self.array()?;
            let bits = u64::from(byte & 0x7f);
            if shift == 63 && bits > 1 {
                return Err(Malformed::Number);
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                return Ok(value);
            }
        }
        Err(Malformed::Number)
    }

    #[inline]
    fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let (head, tail) = self.0.split_first_chunk::<N>().ok_or(Malformed::Cut)?;
        self.0 = tail;
        Ok(*head)
    }

    #[inline]
    fn take(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        let (head, tail) = self.0.split_at_checked(length).ok_or(Malformed::Cut)?;
        self.0 = tail;
        Ok(head)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(bytes: &[u8]) -> Result<Vec<(u32, Wire<'_>)>, Malformed> {
        Message(bytes).collect()
    }

    #[test]
    fn every_type_is_read() {
        let bytes = b"\x08\x96\x01\x12\x02hi\x1d\x01\0\0\0\x21\x02\0\0\0\0\0\0\0\x28\x80\x00";
        let read = [
            (1, Wire::Varint(150)),
            (2, Wire::Bytes(b"hi")),
            (3, Wire::Fixed32(1)),
            (4, Wire::Fixed64(2)),
            (5, Wire::Varint(0)),
        ];
        assert_eq!(fields(bytes), Ok(read.to_vec()));
    }

    #[test]
    fn malformed_input_is_reported_and_ends_reading() {
        assert_eq!(fields(b"\x12\x05hi"), Err(Malformed::Cut));
        assert_eq!(fields(b"\x08"), Err(Malformed::Cut));
        assert_eq!(fields(b"\x0b"), Err(Malformed::Kind));
        assert_eq!(fields(b"\x00\x01"), Err(Malformed::Kind));
        assert_eq!(fields(&[&[8][..], &[0xff; 10]].concat()), Err(Malformed::Number));
        assert_eq!(Message(&[0xff; 20]).count(), 1);
    }
}
