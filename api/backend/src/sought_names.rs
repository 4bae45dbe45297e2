//! Tells whether a text may name a person, so that an erasure can report what it leaves.

use std::collections::BTreeMap;

/// Names that are looked for as whole words, whatever their case and punctuation.
#[derive(Debug)]
pub struct SoughtNames {
    by_first_word: BTreeMap<String, Vec<Vec<String>>>,
}

impl SoughtNames {
    /// An e-mail address is sought without its domain, because things are named after that part.
    pub fn new<'a>(names: impl IntoIterator<Item = &'a String>) -> SoughtNames {
        let mut by_first_word: BTreeMap<String, Vec<Vec<String>>> = BTreeMap::new();
        for name in names {
            let Some(name) = name.split('@').map(words).find(|words| !words.is_empty()) else { continue };
            by_first_word.entry(name[0].clone()).or_default().push(name);
        }
        SoughtNames { by_first_word }
    }

    /// Whether the text has one of the names.
    pub fn occur_in(&self, text: &str) -> bool {
        let words = words(text);
        words.iter().enumerate().any(|(at, word)| {
            self.by_first_word.get(word).into_iter().flatten().any(|name| words[at..].starts_with(name))
        })
    }
}

fn words(text: &str) -> Vec<String> {
    text.split(|letter: char| !letter.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_as_whole_words() {
        let names = SoughtNames::new(&["ann@x.example", "Jürgen Lee", "", "-"].map(str::to_owned));
        for text in ["ann-laptop", "PC_ANN", "to ann@x.example", "mac.JÜRGEN-lee"] {
            assert!(names.occur_in(text), "{text}");
        }
        for text in ["scanner", "ben@x.example", "lee jürgen", "-", ""] {
            assert!(!names.occur_in(text), "{text}");
        }
    }
}
