//! Defines the index terms of a body.
//!
//! Records and filters are turned into terms by the same rules, so a matching record always has the terms that the
//! filter requires. *Listed* terms go into the index's dictionary:
//!
//! - every case-folded word of every value, truncated to 64 bytes, except numbers and random-looking words (ids,
//!   hashes), which keeps the dictionary small;
//! - for those, the shapes that occur, and the letter trigrams of words that are neither decimal nor hexadecimal, for
//!   prefix and substring searches;
//! - per field: that it is not empty; that it contains a given word, if the value has few words; or that it has many
//!   words, in one value or in the whole body.
//!
//! *Hashed* terms can only be looked up whole:
//!
//! - numbers and random-looking words, long ones twice, but not the [short groups](is_short_group) of UUIDs;
//! - per field, that it contains a given short number;
//! - in runs of short numbers (addresses, dates), each three consecutive numbers from the second one on, because a
//!   single number occurs everywhere.
//!
//! A small body lists a bucket for each hashed term. A large one has so many that it stores a Bloom filter instead,
//! which costs a fraction of the CPU time.

mod collect;
mod filter;
mod hash;
mod seen;
mod shape;
mod tokens;

pub use collect::{BodyTerms, TermCollector};
pub use filter::filter_may_contain;
pub(crate) use hash::term_hash;
pub(crate) use shape::{Shape, can_contain, is_number, shape};
pub(crate) use tokens::Tokens;

/// Raised with every change after which a filter of one release can miss the terms of another. The indexes in cold storage
/// outlive a release, and those of an unknown version are not used.
pub const TERMS_VERSION: u8 = 2;
/// The version whose terms lack the decoded words of objects in lists; see [`Prune::holds_of_undecoded`].
///
/// [`Prune::holds_of_undecoded`]: crate::Prune::holds_of_undecoded
pub const UNDECODED_TERMS_VERSION: u8 = 1;

/// The first byte of a term, which identifies its kind. Words are UTF-8, which uses none of these bytes.
pub(crate) mod kind {
    /// A letter trigram of a random-looking word of mixed shape.
    pub(crate) const TRIGRAM: u8 = 0xf8;
    /// Bucket of a hashed term.
    pub(crate) const BUCKET: u8 = 0xf9;
    /// Marks the presence of a number or random-looking word of some shape.
    pub(crate) const MARKER: u8 = 0xfa;
    /// A field that contains a given word.
    pub(crate) const FIELD_WORD: u8 = 0xfb;
    /// A non-empty field.
    pub(crate) const PRESENT: u8 = 0xfc;
    /// A field whose words do not all have a [`FIELD_WORD`] term.
    pub(crate) const LONG: u8 = 0xfd;
    /// The body's hashed terms are in a filter.
    pub(crate) const FILTER: u8 = 0xfe;
    /// The body was unreadable during indexing, so it may contain anything.
    pub(crate) const OPAQUE: u8 = 0xff;
}

/// The only term of a body that was unreadable during indexing ([`Posting::opaque`]). Every query matches it.
///
/// [`Posting::opaque`]: crate::Posting::opaque
pub const OPAQUE_TERM: &[u8] = &[kind::OPAQUE];
/// The term of every body that has a [filter](BodyTerms::filter).
pub const FILTER_TERM: &[u8] = &[kind::FILTER];

/// Values with at most this many words get a field-word term for each word.
pub(crate) const FEW_WORDS: usize = 4;
/// Maximum indexed bytes of a word. The rest is checked against the row.
pub(crate) const WORD_BYTES_MAX: usize = 64;

const ID_BYTES_MIN: usize = 20;
const BUCKET_BITS: u32 = 17;
const TRIGRAM_BITS: u32 = 12;
const FIELD_BITS: u32 = 24;

/// Returns the term that a body without a filter lists for a hashed term.
pub fn bucket_term(hash: u64) -> [u8; 4] {
    ShortTerm::hashed(kind::BUCKET, hash, BUCKET_BITS).0
}

/// A listed term that is not a word: its kind and three bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ShortTerm([u8; 4]);

impl ShortTerm {
    /// Builds a term from the kind and the top `bits` of a hash, big-endian.
    fn hashed(kind: u8, hash: u64, bits: u32) -> ShortTerm {
        let [.., b, c, d] = ((hash >> (64 - bits)) as u32).to_be_bytes();
        ShortTerm([kind, b, c, d])
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// Marker for a number or random-looking word of this shape.
    pub(crate) fn marker(shape: Shape) -> ShortTerm {
        ShortTerm([kind::MARKER, 0, 0, shape as u8])
    }

    /// Term for a dictionary word in a field, which is given by the hash of its name.
    pub(crate) fn field_word(field: u64, word: &[u8]) -> ShortTerm {
        ShortTerm::hashed(kind::FIELD_WORD, term_hash(field, word), FIELD_BITS)
    }

    /// Matches every trigram; used for bodies that have too many. No hash of [`TRIGRAM_BITS`] bits collides with it.
    pub(crate) const MANY_TRIGRAMS: ShortTerm = ShortTerm([kind::TRIGRAM, 0xff, 0xff, 0xff]);

    /// Matches every [short group](is_short_group); used for bodies in which one stands between hyphens.
    pub(crate) const SHORT_GROUPS: ShortTerm = ShortTerm([kind::MARKER, 0, 1, 0]);

    /// Term for a non-empty field.
    pub(crate) fn present(field: u64) -> ShortTerm {
        ShortTerm::hashed(kind::PRESENT, field, FIELD_BITS)
    }

    /// Term for a field with many words.
    pub(crate) fn long(field: u64) -> ShortTerm {
        ShortTerm::hashed(kind::LONG, field, FIELD_BITS)
    }
}

/// Hashes a field name.
pub(crate) fn field_hash(name: &[u8]) -> u64 {
    term_hash(2, name)
}

/// Returns the hashed term of a number or random-looking word.
pub(crate) fn word_hash(word: &[u8]) -> u64 {
    term_hash(0, word)
}

/// Returns a second hashed term for a long id. It is usually in a single body, so a search for it would otherwise read
/// mostly the bodies whose filters err.
pub(crate) fn id_hash(word: &[u8]) -> Option<u64> {
    (word.len() >= ID_BYTES_MIN).then(|| term_hash(5, word))
}

/// Whether a word looks like one of the three groups in the middle of a UUID, and is no number. They would be most of a UUID's
/// terms, although its first and last group suffice to find it.
pub(crate) fn is_short_group(word: &[u8]) -> bool {
    word.len() == 4 && shape(word) == Some(Shape::Hex)
}

/// Returns the hashed term of a short number in a field.
pub(crate) fn field_number_hash(field: u64, number: &[u8]) -> u64 {
    term_hash(field, number)
}

/// Returns the indexed prefix of a word.
pub(crate) fn cut(word: &[u8]) -> &[u8] {
    &word[..word.len().min(WORD_BYTES_MAX)]
}

/// Whether a value gets field-word terms: it has few words, and they are not just several numbers, each of which occurs
/// in nearly every body anyway.
pub(crate) fn has_field_words(words: &Tokens) -> bool {
    words.len() <= FEW_WORDS && (words.len() <= 1 || !words.iter().all(is_number))
}

/// Returns a term for each letter trigram of a case-folded word.
pub(crate) fn trigrams(word: &[u8]) -> impl Iterator<Item = ShortTerm> {
    let letters = word.windows(3).filter(|three| three.iter().all(u8::is_ascii_lowercase));
    letters.map(|three| ShortTerm::hashed(kind::TRIGRAM, term_hash(4, three), TRIGRAM_BITS))
}

/// Minimum length of a run of numbers that gets terms.
const RUN_WORDS_MIN: usize = 4;

/// Computes the hashed terms of runs of short numbers. A run's first number is skipped, so that versions and fractions
/// cost nothing.
#[derive(Default)]
pub(crate) struct NumberRun {
    /// The digits of the last three numbers, four bytes for each.
    last: u128,
    len: usize,
}

impl NumberRun {
    /// Takes the next word, given as its [`short_number`], and returns the term that it completes.
    #[inline]
    pub(crate) fn next(&mut self, number: Option<u32>) -> Option<u64> {
        self.len = if number.is_some() { self.len + 1 } else { 0 };
        self.last = self.last << 32 | u128::from(number.unwrap_or(0));
        (self.len >= RUN_WORDS_MIN).then(|| term_hash(3, &self.last.to_le_bytes()[..12]))
    }
}

/// Returns the digits of a word that [is a short number](is_number), first in the lowest byte.
pub(crate) fn short_number(word: &[u8]) -> Option<u32> {
    is_number(word).then(|| word.iter().rev().fold(0, |digits, digit| digits << 8 | u32::from(*digit)))
}
