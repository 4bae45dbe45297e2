//! Suggests the closest known word for a typo.

/// Longer words are not compared.
const LEN_MAX: usize = 64;

/// Returns the closest of `known` if it is near enough to be a typo: at most two insertions, deletions, substitutions
/// or adjacent swaps away from `word` in lower case.
pub fn nearest<'k>(word: &str, known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    let word: String = word.chars().take(LEN_MAX + 1).flat_map(char::to_lowercase).collect();
    let len = Some(word.chars().count()).filter(|len| *len <= LEN_MAX)?;
    let (distance, name) = known.map(|name| (strsim::osa_distance(&word, name), name)).min()?;
    (distance <= 2 && distance < len).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn typos_match_and_unrelated_words_do_not() {
        let known = || ["stats", "sort", "limit", "fields"].into_iter();
        assert_eq!(nearest("limt", known()), Some("limit"));
        assert_eq!(nearest("STAST", known()), Some("stats"));
        assert_eq!(nearest("field", known()), Some("fields"));
        assert_eq!(nearest("uniq", known()), None);
        assert_eq!(nearest("x", known()), None);
        assert_eq!(nearest(&"limit".repeat(1_000), known()), None);
    }
}
