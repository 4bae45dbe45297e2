//! Frames GELF messages on TCP, which end at a NUL or a line end. A line break inside the object counts as JSON
//! whitespace, so that indented messages stay intact.

/// JSON nesting state after the last byte.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Messages {
    depth: usize,
    in_text: bool,
    escaped: bool,
}

impl Messages {
    /// Returns the bytes with line breaks inside messages replaced by spaces.
    pub(crate) fn joined(&mut self, bytes: &[u8]) -> Vec<u8> {
        bytes.iter().map(|byte| if self.goes_on(*byte) { b' ' } else { *byte }).collect()
    }

    /// Returns whether the byte is a line break inside a message.
    fn goes_on(&mut self, byte: u8) -> bool {
        let escaped = std::mem::take(&mut self.escaped);
        match byte {
            0 => *self = Messages::default(),
            b'\n' if self.in_text => *self = Messages::default(),
            b'\n' => return self.depth > 0,
            b'\\' if self.in_text => self.escaped = !escaped,
            b'"' if !escaped => self.in_text = !self.in_text,
            b'{' if !self.in_text => self.depth += 1,
            b'}' if !self.in_text => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_breaks_end_a_message_only_after_its_object() {
        let text = "{\n  \"a\": \"} \\\" {\",\n  \"b\": {\n}\n}\0{\"c\": 1}\n{\"d\": \"cut off\n{\"e\": 2}\n";
        let joined = "{   \"a\": \"} \\\" {\",   \"b\": { } }\0{\"c\": 1}\n{\"d\": \"cut off\n{\"e\": 2}\n";
        for piece in [1, 3, 1_000] {
            let mut messages = Messages::default();
            let out: Vec<u8> = text.as_bytes().chunks(piece).flat_map(|piece| messages.joined(piece)).collect();
            assert_eq!(String::from_utf8(out).expect("text"), joined, "{piece}");
        }
    }
}
