//! Splits a text into case-folded words, once for all consumers.

use vigil_query::words;

/// The case-folded words of a text, in order. The buffers are reused and allocate only to grow.
#[derive(Default)]
pub(crate) struct Tokens {
    /// The words, perhaps with other text between them, and then padding for [`Tokens::key`].
    folded: String,
    /// Start and end of each word in `folded`, alternating. Only the first `2 * len` count.
    edges: Vec<u32>,
    len: usize,
}

const PADDING: &str = "                ";

/// [`words::is_word`] as a lookup table for ASCII.
const WORD: [bool; 128] = {
    let mut table = [false; 128];
    let mut byte = 0;
    while byte < 128 {
        table[byte] = (byte as u8).is_ascii_alphanumeric() || byte as u8 == b'_';
        byte += 1;
    }
    table
};

impl Tokens {
    /// Tokenizes and case-folds a text, replacing the previous words.
    pub(crate) fn cut(&mut self, text: &str) {
        self.folded.clear();
        if text.is_ascii() {
            self.cut_ascii(text)
        } else {
            self.cut_any(text)
        }
        self.folded.push_str(PADDING);
    }

    /// Returns the number of words.
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns the word at index `n`.
    #[inline]
    pub(crate) fn get(&self, n: usize) -> &[u8] {
        &self.folded.as_bytes()[self.edges[2 * n] as usize..self.edges[2 * n + 1] as usize]
    }

    /// Returns the bytes of a word of at most 15 as a number, first in the lowest byte. No word contains a zero byte, so
    /// different words have different keys.
    #[inline]
    pub(crate) fn key(&self, n: usize) -> Option<u128> {
        let start = self.edges[2 * n] as usize;
        let len = self.edges[2 * n + 1] - self.edges[2 * n];
        let bytes = self.folded.as_bytes()[start..].first_chunk().expect("padding follows");
        (len < 16).then(|| u128::from_le_bytes(*bytes) & ((1 << (8 * len)) - 1))
    }

    /// Like [`short_number`](super::short_number), for a [key](Tokens::key).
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
        for word in words::words(text) {
            self.edges.push(self.folded.len() as u32);
            words::fold_into(word, &mut self.folded);
            self.edges.push(self.folded.len() as u32);
        }
        self.len = self.edges.len() / 2;
    }

    /// Fast path without unpredictable branches, since nearly all log text is ASCII.
    fn cut_ascii(&mut self, text: &str) {
        self.folded.push_str(text);
        self.folded.make_ascii_lowercase();
        if self.edges.len() <= text.len() {
            self.edges.resize(text.len() + 1, 0);
        }
        let edges = &mut self.edges[..];
        let mut count = 0;
        let mut in_word = false;
        for (at, byte) in text.bytes().enumerate() {
            let is_word = WORD[usize::from(byte & 0x7f)];
            edges[count] = at as u32;
            count += usize::from(is_word != in_word);
            in_word = is_word;
        }
        edges[count] = text.len() as u32;
        self.len = count.div_ceil(2);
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
            for n in 0..tokens.len() {
                prop_assert_eq!(tokens.key(n).and_then(Tokens::short_number), crate::terms::short_number(tokens.get(n)));
            }
        }

        #[test]
        fn the_ascii_fast_path_matches_the_general_tokenizer(text in "[\\x00-\\x7f]{0,60}") {
            let mut fast = Tokens::default();
            let mut plain = Tokens::default();
            fast.cut_ascii(&text);
            plain.cut_any(&text);
            prop_assert!(fast.iter().eq(plain.iter()));
        }
    }
}
