//! Hashes many short messages at once.
//!
//! BLAKE3 uses SIMD lanes only across the 1 KiB chunks of a long message. Here the lanes take different messages: all
//! 64-byte blocks but the last of each. That needs the library's `platform` module, which is exempt from semantic
//! versioning, so its minor version is pinned and a test compares the results with [`blake3::hash`].

use blake3::platform::{Platform, le_bytes_from_words_32, words_from_le_bytes_32};
use blake3::{BLOCK_LEN, CHUNK_LEN, IncrementCounter, OUT_LEN};
use vigil_model::Hash;

/// The initial chaining value and the domain flags of the BLAKE3 specification.
const IV: [u32; 8] =
    [0x6a09_e667, 0xbb67_ae85, 0x3c6e_f372, 0xa54f_f53a, 0x510e_527f, 0x9b05_688c, 0x1f83_d9ab, 0x5be0_cd19];
const CHUNK_START: u8 = 1;
const CHUNK_END: u8 = 2;
const ROOT: u8 = 8;

/// Returns the hash of each message.
pub(crate) fn hash_each(messages: &[&[u8]]) -> Vec<Hash> {
    const GROUPS: usize = CHUNK_LEN / BLOCK_LEN;
    let mut hashes = vec![Hash::ZERO; messages.len()];
    let mut by_blocks: [Vec<usize>; GROUPS] = Default::default();
    for (n, message) in messages.iter().enumerate() {
        match message.len().saturating_sub(1) / BLOCK_LEN {
            blocks @ 1..GROUPS => by_blocks[blocks].push(n),
            _ => hashes[n] = Hash(*blake3::hash(message).as_bytes()),
        }
    }
    macro_rules! hash_groups {
        ($($blocks:literal)*) => { $(hash_group::<{ $blocks * BLOCK_LEN }>(messages, &by_blocks[$blocks], &mut hashes);)* };
    }
    hash_groups!(1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
    hashes
}

/// Hashes the messages at `indexes`, which have `N` bytes before their last block.
fn hash_group<const N: usize>(messages: &[&[u8]], indexes: &[usize], hashes: &mut [Hash]) {
    if indexes.is_empty() {
        return;
    }
    let platform = Platform::detect();
    let fronts: Vec<&[u8; N]> = indexes.iter().map(|n| messages[*n].first_chunk().expect("it is longer")).collect();
    let mut states = vec![[0; OUT_LEN]; indexes.len()];
    platform.hash_many(&fronts, &IV, 0, IncrementCounter::No, 0, CHUNK_START, 0, states.as_flattened_mut());
    for (n, state) in indexes.iter().zip(&states) {
        let mut state = words_from_le_bytes_32(state);
        let mut block = [0; BLOCK_LEN];
        let last = &messages[*n][N..];
        block[..last.len()].copy_from_slice(last);
        platform.compress_in_place(&mut state, &block, last.len() as u8, 0, CHUNK_END | ROOT);
        hashes[*n] = Hash(le_bytes_from_words_32(&state));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_length_has_the_hash_of_the_library() {
        let bytes: Vec<u8> = (0..2_500_u32).map(|n| (n * n / 7) as u8).collect();
        let messages: Vec<&[u8]> = (0..1_100).chain([2_048, 2_049]).map(|len| &bytes[len % 97..][..len]).collect();
        let expected: Vec<Hash> = messages.iter().map(|message| Hash(*blake3::hash(message).as_bytes())).collect();
        assert_eq!(hash_each(&messages), expected);
    }
}
