//! Classifies numbers and random-looking words. Only the case-folded word is used, so that index and query agree.
//!
//! The hash of such words is fast, fixed and not cryptographic: deliberate collisions make queries slower, never wrong.
//! Changing it or the rules requires a new index schema version, which rebuilds the index.

/// The character class of a random-looking word.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub(crate) enum Shape {
    /// Digits only.
    Digits = 1,
    /// Hexadecimal digits.
    Hex = 2,
    /// Anything else.
    Mixed = 3,
}

impl Shape {
    pub(crate) const ALL: [Shape; 3] = [Shape::Digits, Shape::Hex, Shape::Mixed];
}

const DIGIT: u8 = 1;
const HEX_LETTER: u8 = 2;
const OTHER: u8 = 4;

const CLASSES: [u8; 256] = {
    let mut classes = [OTHER; 256];
    let mut byte = 0;
    while byte < 256 {
        match byte as u8 {
            b'0'..=b'9' => classes[byte] = DIGIT,
            b'a'..=b'f' => classes[byte] = HEX_LETTER,
            _ => {}
        }
        byte += 1;
    }
    classes
};

/// Returns the shape of a case-folded word that is a number or looks random, or `None` for a dictionary word.
#[inline]
pub(crate) fn shape(word: &[u8]) -> Option<Shape> {
    let seen = word.iter().fold(0, |seen, byte| seen | CLASSES[usize::from(*byte)]);
    let digits = || if seen & DIGIT == 0 { 0 } else { word.iter().filter(|byte| byte.is_ascii_digit()).count() };
    match seen {
        DIGIT => Some(Shape::Digits),
        _ if word.len() < 4 => None,
        HEX_LETTER => (word.len() >= 16).then_some(Shape::Hex),
        _ if seen & OTHER == 0 => Some(Shape::Hex),
        _ => looks_random(word.len(), digits()).then_some(Shape::Mixed),
    }
}

/// Whether a case-folded word is a short number, which occurs nearly everywhere.
#[inline]
pub(crate) fn is_number(word: &[u8]) -> bool {
    word.len() <= 4 && word.iter().all(u8::is_ascii_digit)
}

fn looks_random(len: usize, digits: usize) -> bool {
    digits >= 5 || (len >= 8 && digits >= 3) || (len >= 20 && digits >= 2) || len >= 40
}

/// Whether a word of this shape can contain `piece`.
pub(crate) fn can_contain(shape: Shape, piece: &[u8]) -> bool {
    let allowed = match shape {
        Shape::Digits => DIGIT,
        Shape::Hex => DIGIT | HEX_LETTER,
        Shape::Mixed => DIGIT | HEX_LETTER | OTHER,
    };
    piece.iter().all(|byte| CLASSES[usize::from(*byte)] & !allowed == 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_counters_look_random_and_words_do_not() {
        let mixed = ["i0123456789z", "user_20260131", "kx83hd02mz71", "u81248"];
        let hex = ["4f5a", "deadbeefdeadbeef", "7c9e6679f0"];
        let digits = ["7", "2026", "12345", "1608999687919862906"];
        let words = ["error", "web01", "x86_64", "connection", "ipv4", "face", "größe", "v2"];
        assert!(mixed.iter().all(|word| shape(word.as_bytes()) == Some(Shape::Mixed)));
        assert!(hex.iter().all(|word| shape(word.as_bytes()) == Some(Shape::Hex)));
        assert!(digits.iter().all(|word| shape(word.as_bytes()) == Some(Shape::Digits)));
        assert!(words.iter().all(|word| shape(word.as_bytes()).is_none()));
    }

    #[test]
    fn a_word_can_contain_its_prefixes() {
        for word in ["i0123456789z", "4f5a", "12345", "deadbeefdeadbeef"] {
            let shape = shape(word.as_bytes()).expect("looks random");
            for end in 0..=word.len() {
                assert!(can_contain(shape, &word.as_bytes()[..end]));
            }
        }
        assert!(!can_contain(Shape::Hex, b"fai") && !can_contain(Shape::Digits, b"1a"));
    }
}
