//! Measures the elements of LDAP's encoding, BER, without building them. The library's parser recurses without a limit.

use crate::limits::LDAP_DEPTH_MAX;

/// The bit of a tag that says that the content consists of elements.
const CONSTRUCTED: u8 = 0x20;
/// A length byte from this value on counts the bytes of the length that follow.
const LONG_FORM: u8 = 0x80;

/// Returns the length of the first element's content and what follows its header, or `None` if that is incomplete.
pub(super) fn header(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let [_tag, first, rest @ ..] = bytes else { return None };
    let Some(count) = first.checked_sub(LONG_FORM) else { return Some((usize::from(*first), rest)) };
    let (digits, rest) = rest.split_at_checked(count.into())?;
    let length = digits.iter().fold(0_usize, |length, digit| length.saturating_mul(256) | usize::from(*digit));
    Some((length, rest))
}

/// Returns whether these are whole elements that nest no deeper than the limit.
pub(super) fn is_shallow(elements: &[u8]) -> bool {
    fits(elements, LDAP_DEPTH_MAX)
}

fn fits(mut elements: &[u8], levels: usize) -> bool {
    while let Some(tag) = elements.first() {
        let Some((content, after)) = header(elements).and_then(|(length, rest)| rest.split_at_checked(length)) else {
            return false;
        };
        if tag & CONSTRUCTED != 0 && (levels == 0 || !fits(content, levels - 1)) {
            return false;
        }
        elements = after;
    }
    true
}

#[cfg(test)]
mod tests {
    use ldap3::asn1::{StructureTag, parse_tag};
    use proptest::prelude::*;

    use super::*;

    fn depth(tag: StructureTag) -> usize {
        tag.expect_constructed().map_or(0, |inner| 1 + inner.into_iter().map(depth).max().unwrap_or(0))
    }

    proptest! {
        #[test]
        fn fuzz_the_library_finds_no_more_levels(
            long_forms in prop::collection::vec(any::<bool>(), 1..2 * LDAP_DEPTH_MAX),
            changes in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 0..4),
        ) {
            let mut message = b"\x04\x01a".to_vec();
            for is_long in long_forms {
                let start: &[u8] = if is_long { &[0x30, LONG_FORM + 1] } else { &[0x30] };
                message = [start, &[message.len() as u8], &message].concat();
            }
            for (at, byte) in changes {
                *at.get_mut(&mut message) = byte;
            }
            if is_shallow(&message) && let Ok((_, tag)) = parse_tag(&message) {
                prop_assert!(depth(tag) <= LDAP_DEPTH_MAX);
            }
        }
    }
}
