//! Encodes texts of one length that differ only in lower-case hexadecimal digits, such as trace ids and UUIDs, in four
//! bits per digit.
//!
//! ```text
//! pattern length │ pattern │ digits: a part for each page
//! ```
//! The pattern is the common ASCII text, with byte 0xff wherever texts differ. Each text's digits fill whole bytes,
//! high half first. In columns with a summary, a page has [`PAGE_TEXTS`] texts; in others, there is only one.

use crate::blocks::{Blocks, Content, Parser, Part, Writer};
use crate::strings::Strings;
use crate::{ColumnError, Result, put_count};

/// Ids do not compress, so pages cost little. A search loads only those with wanted rows.
pub(crate) const PAGE_TEXTS: usize = 1_024;
const DIGITS: &[u8; 16] = b"0123456789abcdef";
/// Marks a position of the pattern where texts differ.
const VARIES: u8 = 0xff;
const PATTERN_BYTES_MAX: usize = 128;
/// With fewer varying digits or texts, compression does as well.
const VARYING_MIN: usize = 8;
const TEXTS_MIN: usize = 8;

/// The value of each digit; above 15 for other bytes.
const VALUES: [u8; 256] = {
    let mut values = [0xff; 256];
    let mut n = 0;
    while n < 16 {
        values[DIGITS[n] as usize] = n as u8;
        n += 1;
    }
    values
};

/// The two digits of each byte.
const PAIRS: [[u8; 2]; 256] = {
    let mut pairs = [[0; 2]; 256];
    let mut byte = 0;
    while byte < 256 {
        pairs[byte] = [DIGITS[byte >> 4], DIGITS[byte & 15]];
        byte += 1;
    }
    pairs
};

/// Appends an even number of lower-case digits, two to a byte.
pub(crate) fn pack(digits: &[u8], out: &mut Vec<u8>) {
    let pairs = digits.as_chunks::<2>().0.iter();
    out.extend(pairs.map(|[high, low]| VALUES[usize::from(*high)] << 4 | VALUES[usize::from(*low)]));
}

/// Reverses [`pack`].
pub(crate) fn unpack(packed: &[u8]) -> Vec<u8> {
    // Unlike a table, arithmetic is vectorised.
    let digit = |value: u8| value.wrapping_add(if value < 10 { b'0' } else { b'a' - 10 });
    packed.iter().map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect::<Vec<_>>().into_flattened()
}

/// Texts in this encoding, ready to be written.
pub(crate) struct Encoded {
    pattern: Vec<u8>,
    digits: Vec<u8>,
}

impl Encoded {
    /// Returns `None` if the encoding does not suit these texts.
    pub(crate) fn of(texts: &[&[u8]]) -> Option<Encoded> {
        let first = texts.first().filter(|first| first.len() <= PATTERN_BYTES_MAX && first.is_ascii())?;
        if texts.len() < TEXTS_MIN || texts.iter().any(|text| text.len() != first.len()) {
            return None;
        }
        let mut pattern = first.to_vec();
        for text in texts {
            pattern
                .iter_mut()
                .zip(*text)
                .for_each(|(common, byte)| *common = if common == byte { *byte } else { VARIES });
        }
        let varying = varying(&pattern);
        if varying.len() < VARYING_MIN {
            return None;
        }
        let mut digits = Vec::with_capacity(texts.len() * varying.len().div_ceil(2));
        let mut seen = 0;
        for text in texts {
            digits.extend(varying.chunks(2).map(|pair| {
                let value = |at: &usize| VALUES[usize::from(text[*at])];
                let high = value(&pair[0]);
                let low = pair.get(1).map_or(0, value);
                seen |= high | low;
                high << 4 | low
            }));
        }
        (seen < 16).then_some(Encoded { pattern, digits })
    }

    pub(crate) fn put(&self, writer: &mut Writer, page_texts: usize) {
        put_count(&mut writer.directory, self.pattern.len());
        writer.directory.extend_from_slice(&self.pattern);
        let width = varying(&self.pattern).len().div_ceil(2);
        self.digits.chunks(page_texts * width).for_each(|page| writer.put_part(Content::Numbers, page));
    }
}

fn varying(pattern: &[u8]) -> Vec<usize> {
    (0..pattern.len()).filter(|at| pattern[*at] == VARIES).collect()
}

/// The description of encoded texts.
pub(crate) struct StoredHex {
    pattern: Vec<u8>,
    pages: Vec<Part>,
    /// A page has two to the power of this many texts.
    page_bits: u32,
}

impl StoredHex {
    /// `page_texts` is a power of two.
    pub(crate) fn parse(parser: &mut Parser<'_>, count: usize, page_texts: usize) -> Option<StoredHex> {
        let pattern = parser.reader.sized().filter(|pattern| pattern.len() <= PATTERN_BYTES_MAX)?;
        let pages = (0..count.div_ceil(page_texts)).map(|_| parser.part()).collect::<Option<_>>()?;
        Some(StoredHex { pattern: pattern.to_vec(), pages, page_bits: page_texts.ilog2() })
    }

    /// Whether `part` can occur in one of the texts, ignoring ASCII case.
    pub(crate) fn may_contain(&self, part: &[u8]) -> bool {
        let is_common = |byte: &u8| self.pattern.iter().any(|common| common.eq_ignore_ascii_case(byte));
        part.len() <= self.pattern.len() && part.iter().all(|byte| byte.is_ascii_hexdigit() || is_common(byte))
    }

    /// Loads the pages of the `wanted` texts.
    pub(crate) fn open<'a>(
        &'a self,
        blocks: &'a Blocks,
        count: usize,
        wanted: impl Iterator<Item = usize>,
    ) -> Result<HexTexts<'a>> {
        let varying = varying(&self.pattern);
        let mut pages: Vec<&[u8]> = vec![&[]; self.pages.len()];
        for page in wanted.map(|n| n >> self.page_bits) {
            if pages[page].is_empty() {
                pages[page] = blocks.part(self.pages[page])?;
                let texts = (count - (page << self.page_bits)).min(1 << self.page_bits);
                if varying.is_empty() || pages[page].len() != texts * varying.len().div_ceil(2) {
                    return Err(ColumnError::Malformed("the count of hexadecimal digits is wrong"));
                }
            }
        }
        Ok(HexTexts { pattern: &self.pattern, varying, pages, page_bits: self.page_bits })
    }

    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<Strings> {
        let texts = self.open(blocks, count, (0..count).step_by(PAGE_TEXTS))?;
        blocks.charge_text(self.pattern.len() * count)?;
        let mut bytes = self.pattern.repeat(count);
        bytes.chunks_exact_mut(self.pattern.len()).enumerate().for_each(|(n, text)| texts.fill(n, text));
        Ok(Strings { bytes, ends: (1..=count).map(|n| (n * self.pattern.len()) as u32).collect() })
    }
}

/// Texts in this encoding, which can be rebuilt one by one.
pub struct HexTexts<'a> {
    pattern: &'a [u8],
    varying: Vec<usize>,
    /// Empty if none of its texts is wanted.
    pages: Vec<&'a [u8]>,
    page_bits: u32,
}

impl HexTexts<'_> {
    /// Returns the length of each text.
    pub(crate) fn text_len(&self) -> usize {
        self.pattern.len()
    }

    /// Returns what all texts have in common. The other bytes are not ASCII.
    pub fn pattern(&self) -> &[u8] {
        self.pattern
    }

    /// Returns the digits that `text` would be stored as, or `None` if it does not fit the pattern.
    pub fn pack(&self, text: &[u8]) -> Option<Vec<u8>> {
        let fits = |(common, byte): (&u8, &u8)| if *common == VARIES { DIGITS.contains(byte) } else { common == byte };
        if text.len() != self.pattern.len() || !self.pattern.iter().zip(text).all(fits) {
            return None;
        }
        let value = |at: &usize| VALUES[usize::from(text[*at])];
        Some(self.varying.chunks(2).map(|pair| value(&pair[0]) << 4 | pair.get(1).map_or(0, value)).collect())
    }

    /// Returns the stored digits of text `n`.
    #[inline]
    pub fn digits(&self, n: usize) -> &[u8] {
        let width = self.varying.len().div_ceil(2);
        let page = n >> self.page_bits;
        &self.pages[page][(n - (page << self.page_bits)) * width..][..width]
    }

    /// Appends text `n`.
    #[inline]
    pub fn append(&self, n: usize, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(self.pattern);
        self.fill(n, &mut out[start..]);
    }

    /// Turns a copy of the pattern into text `n`.
    #[inline]
    fn fill(&self, n: usize, text: &mut [u8]) {
        let pairs = self.digits(n).iter().map(|byte| PAIRS[usize::from(*byte)]);
        if self.varying.len() == text.len() && text.len() == 2 * pairs.len() {
            return text.as_chunks_mut().0.iter_mut().zip(pairs).for_each(|(place, pair)| *place = pair);
        }
        for (places, [high, low]) in self.varying.chunks(2).zip(pairs) {
            text[places[0]] = high;
            if let Some(place) = places.get(1) {
                text[*place] = low;
            }
        }
    }
}
