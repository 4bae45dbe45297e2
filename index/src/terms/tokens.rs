//! Splits a text into case-folded words, once for all consumers.

use vigil_model::bytes::{MASK_BYTES, is_word_byte, mask};
use vigil_query::words;

/// The case-folded words of a text, in order. The buffers are reused and allocate only to grow.
#[derive(Default)]
pub(crate) struct Tokens {
    /// The words, perhaps with other text between them, and then padding for [`Tokens::keys`].
    folded: Vec<u8>,
    /// Start and end of each word in `folded`, alternating. Only the first `2 * len` count.
    edges: Vec<u32>,
    len: usize,
}

/// Spaces that fill the last [`mask`], and end the last word.
const PADDING: [u8; MASK_BYTES] = [b' '; MASK_BYTES];

/// The bits of a key, by the length of its word.
const KEY_BITS: [u128; 16] = {
    let mut bits = [0; 16];
    let mut len = 0;
    while len < 16 {
        bits[len] = (1 << (8 * len)) - 1;
        len += 1;
    }
    bits
};

impl Tokens {
    /// Tokenizes and case-folds a text, replacing the previous words.
    pub(crate) fn cut(&mut self, text: &str) {
        self.folded.clear();
        if text.is_ascii() { self.cut_ascii(text) } else { self.cut_any(text) }
    }

    /// Returns the number of words.
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns the word at index `n`.
    #[inline]
    pub(crate) fn get(&self, n: usize) -> &[u8] {
        &self.folded[self.edges[2 * n] as usize..self.edges[2 * n + 1] as usize]
    }

    /// Whether the word at index `n` is known to stand between two hyphens.
    #[inline]
    pub(crate) fn is_between_hyphens(&self, n: usize) -> bool {
        let [start, end] = [2 * n, 2 * n + 1].map(|edge| self.edges[edge] as usize);
        self.folded[..start].last() == Some(&b'-') && self.folded[end] == b'-'
    }

    /// Returns the bytes of each word of at most 15 as a number, first in the lowest byte. No word contains a zero byte, so
    /// different words have different keys.
    #[inline]
    pub(crate) fn keys(&self) -> impl Iterator<Item = Option<u128>> {
        let folded = &self.folded[..];
        self.edges.as_chunks::<2>().0[..self.len].iter().map(move |&[start, end]| {
            let bytes = folded[start as usize..start as usize + 16].try_into().expect("sixteen bytes");
            KEY_BITS.get(end.wrapping_sub(start) as usize).map(|bits| u128::from_le_bytes(bytes) & bits)
        })
    }

    /// Like [`short_number`](super::short_number), for a [key](Tokens::keys).
    #[inline]
    pub(crate) fn short_number(key: u128) -> Option<u32> {
        // Of the bytes of words, only digits have both of the top two bits clear.
        (key & !0x3f3f_3f3f == 0).then_some(key as u32)
    }

    /// Iterates over the words in order.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &[u8]> {
        (0..self.len()).map(|n| self.get(n))
    }

    fn cut_any(&mut self, text: &str) {
        self.edges.clear();
        let mut folded = String::with_capacity(text.len() + PADDING.len());
        for word in words::words(text) {
            self.edges.push(folded.len() as u32);
            words::fold_into(word, &mut folded);
            self.edges.push(folded.len() as u32);
        }
        self.folded = folded.into_bytes();
        self.folded.extend_from_slice(&PADDING);
        self.len = self.edges.len() / 2;
    }

    /// Fast path with vector instructions, since nearly all log text is ASCII.
    fn cut_ascii(&mut self, text: &str) {
        self.folded.extend_from_slice(text.as_bytes());
        self.folded.extend_from_slice(&PADDING);
        if self.edges.len() < self.folded.len() {
            self.edges.resize(self.folded.len(), 0);
        }
        let mut count = 0;
        let mut ended_in_word = 0;
        for (n, chunk) in self.folded.as_chunks_mut::<MASK_BYTES>().0.iter_mut().enumerate() {
            let in_word = mask(chunk, is_word_byte);
            chunk.make_ascii_lowercase();
            let mut changes = in_word ^ (in_word << 1 | ended_in_word);
            ended_in_word = in_word >> (MASK_BYTES - 1);
            let found = changes.count_ones() as usize;
            let start = (n * MASK_BYTES) as u32;
            // Whole groups make the end of the loop easier to predict. The surplus is overwritten or ignored.
            for group in self.edges[count..].as_chunks_mut::<8>().0.iter_mut().take(found.div_ceil(8)) {
                for edge in group {
                    *edge = start | changes.trailing_zeros();
                    changes &= changes.wrapping_sub(1);
                }
            }
            count += found;
        }
        self.len = count / 2;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn words_are_cut_and_folded_as_the_query_language_does(text in "[ -~]{0,40}|\\PC{0,20}") {
            let mut tokens = Tokens::default();
            tokens.cut(&text);
            let cut: Vec<String> = tokens.iter().map(|word| String::from_utf8(word.to_vec()).expect("folded text")).collect();
            let mut expected = Vec::new();
            for word in words::words(&text) {
                let mut folded = String::new();
                words::fold_into(word, &mut folded);
                expected.push(folded);
            }
            prop_assert_eq!(cut, expected);
            for (n, key) in tokens.keys().enumerate() {
                prop_assert_eq!(key.and_then(Tokens::short_number), crate::terms::short_number(tokens.get(n)));
            }
        }

        #[test]
        fn the_ascii_fast_path_matches_the_general_tokenizer(text in "[\\x00-\\x7f]{0,200}") {
            let mut fast = Tokens::default();
            let mut plain = Tokens::default();
            fast.cut_ascii(&text);
            plain.cut_any(&text);
            prop_assert!(fast.iter().eq(plain.iter()));
        }
    }
}
