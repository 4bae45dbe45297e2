//! Finds earlier incidents by the words that they share with this one.

use std::collections::{BTreeMap, BTreeSet};

use crate::explanation::{Claim, Explanation, SimilarIncident};
use crate::limits::{SENTENCES_MAX, SIMILAR_MAX};
use crate::statistics::rounded;
use crate::vocabulary::words;
use crate::wording::quote;

const SIMILARITY_MIN: f64 = 0.4;

/// Returns the positions of the descriptions that are most like `wanted`, each with the cosine of their words. A word
/// counts more the fewer descriptions have it. Of equal ones, the first wins.
pub fn most_similar(wanted: &str, descriptions: &[String]) -> Vec<(usize, f64)> {
    let wanted = distinct_words(wanted);
    let descriptions: Vec<BTreeSet<String>> = descriptions.iter().map(|text| distinct_words(text)).collect();
    let mut uses: BTreeMap<&String, f64> = BTreeMap::new();
    for word in descriptions.iter().flatten() {
        *uses.entry(word).or_default() += 1.0;
    }
    let weight = |word: &String| 1.0 + (descriptions.len() as f64 / uses.get(word).unwrap_or(&1.0)).ln();
    let length = |words: &BTreeSet<String>| words.iter().map(weight).sum::<f64>().sqrt();
    let cosine = |words| wanted.intersection(words).map(weight).sum::<f64>() / (length(&wanted) * length(words));

    let mut found: Vec<(usize, f64)> = descriptions.iter().map(cosine).map(rounded).enumerate().collect();
    found.retain(|(_, similarity)| *similarity >= SIMILARITY_MIN);
    found.sort_by(|one, other| other.1.total_cmp(&one.1));
    found.truncate(SIMILAR_MAX);
    found
}

fn distinct_words(text: &str) -> BTreeSet<String> {
    words(text).map(str::to_lowercase).collect()
}

impl Explanation {
    /// Lists similar incidents, and ends the summary with the best one that has a resolution.
    pub fn add_similar(&mut self, similar: Vec<SimilarIncident>) {
        if let Some(best) = similar.iter().find(|incident| incident.resolution.is_some()).or(similar.first()) {
            let day = best.from.split('T').next().unwrap_or_default();
            let note = best.resolution.as_ref().map(|note| format!(", which has the note {}", quote(note)));
            let text = format!("It resembles {} of {day}{}.", quote(&best.title), note.unwrap_or_default());
            self.summary.truncate(SENTENCES_MAX - 1);
            self.summary.push(Claim::new(text, [], format!("incidents/{}", best.id)));
        }
        self.similar = similar;
    }
}
