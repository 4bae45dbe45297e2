//! Judges the XPath of a subscription, of which Windows evaluates only a subset and only so much.
//!
//! A machine sends nothing for a subscription with one expression that it refuses, and does not say why.

use std::ops::Range;

use crate::limits::XPATH_TERMS_MAX;

const FUNCTIONS: [&str; 3] = ["band", "position", "timediff"];
/// Operators of other languages.
const FOREIGN_OPERATORS: [&str; 4] = ["==", "&&", "||", "<>"];

/// Why Windows is likely to refuse an expression.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Doubt {
    #[error("it has {0} terms; spread them over several <Select> or <Suppress> of at most {XPATH_TERMS_MAX}")]
    TooLong(usize),
    #[error("`{0}` is no operator of XPath, which has `=`, `!=`, `and` and `or`")]
    Operator(&'static str),
    #[error("it calls `{0}`, but only `band`, `position` and `timediff` exist")]
    Function(String),
    #[error("its brackets or quotes do not match")]
    Unbalanced,
}

/// The text between two brackets, or a whole expression.
#[derive(Default)]
struct Group {
    span: Range<usize>,
    /// Where it has an `or` outside further brackets.
    ors: Vec<Range<usize>>,
}

/// What matters about an expression that is free of mistakes.
struct Outline {
    /// The number of conditions that `and` and `or` join.
    terms: usize,
    /// The group with the most alternatives.
    widest: Group,
}

/// Returns why Windows is likely to refuse an expression, if it is.
pub(crate) fn doubt(xpath: &str) -> Option<Doubt> {
    match Outline::of(xpath) {
        Ok(Outline { terms, .. }) if terms > XPATH_TERMS_MAX => Some(Doubt::TooLong(terms)),
        Ok(_) => None,
        Err(doubt) => Some(doubt),
    }
}

/// Returns expressions that together select the same events, and are short enough if that is possible.
pub(crate) fn split(xpath: &str) -> Vec<String> {
    shares(xpath).unwrap_or_else(|| vec![xpath.to_owned()])
}

/// Divides the longest list of alternatives. Without `not`, an event that matches one share matches the whole.
fn shares(xpath: &str) -> Option<Vec<String>> {
    // `doubt` reports an expression with mistakes.
    let Outline { terms, widest } = Outline::of(xpath).ok()?;
    if terms <= XPATH_TERMS_MAX || widest.ors.is_empty() {
        return None;
    }
    let terms_of = |part: &str| Some(Outline::of(part).ok()?.terms);
    let terms_around = terms - terms_of(&xpath[widest.span.clone()])?;
    let room = XPATH_TERMS_MAX.checked_sub(terms_around)?;
    let mut shares: Vec<Vec<&str>> = Vec::new();
    let mut room_left = 0;
    for alternative in widest.alternatives(xpath) {
        let needed = terms_of(alternative)?;
        if needed > room_left {
            shares.push(Vec::new());
            room_left = room;
        }
        room_left = room_left.checked_sub(needed)?;
        shares.last_mut()?.push(alternative);
    }
    let before = &xpath[..widest.span.start];
    let after = &xpath[widest.span.end..];
    Some(shares.iter().map(|share| format!("{before}{}{after}", share.join(" or "))).collect())
}

impl Group {
    fn alternatives<'x>(&self, xpath: &'x str) -> impl Iterator<Item = &'x str> {
        let starts = std::iter::once(self.span.start).chain(self.ors.iter().map(|or| or.end));
        let ends = self.ors.iter().map(|or| or.start).chain([self.span.end]);
        starts.zip(ends).map(|(start, end)| xpath[start..end].trim())
    }
}

impl Outline {
    fn of(xpath: &str) -> Result<Outline, Doubt> {
        let mut outline = Outline { terms: 1, widest: Group::default() };
        let mut group = Group { span: 0..xpath.len(), ors: Vec::new() };
        let mut around = Vec::new();
        let mut start = 0;
        while let Some(token) = token(&xpath[start..])? {
            let end = start + token.len();
            let is = |word: &&str| token.eq_ignore_ascii_case(word);
            let is_call = token.starts_with(char::is_alphabetic) && xpath[end..].trim_start().starts_with('(');
            match token {
                "(" | "[" => {
                    let inner = Group { span: end..end, ors: Vec::new() };
                    around.push((token, std::mem::replace(&mut group, inner)));
                }
                ")" | "]" => {
                    let (opening, outer) = around.pop().ok_or(Doubt::Unbalanced)?;
                    if (opening == "(") != (token == ")") {
                        return Err(Doubt::Unbalanced);
                    }
                    group.span.end = start;
                    outline.consider(std::mem::replace(&mut group, outer), xpath);
                }
                _ if is(&"and") => outline.terms += 1,
                _ if is(&"or") => {
                    outline.terms += 1;
                    group.ors.push(start..end);
                }
                _ if is_call && !FUNCTIONS.iter().any(is) => return Err(Doubt::Function(token.to_owned())),
                _ => {}
            }
            start = end;
        }
        outline.consider(group, xpath);
        if around.is_empty() { Ok(outline) } else { Err(Doubt::Unbalanced) }
    }

    fn consider(&mut self, group: Group, xpath: &str) {
        // In `Data != ('a' or 'b')`, the alternatives are no conditions.
        let before = xpath[..group.span.start].trim_end_matches(|letter: char| letter == '(' || letter.is_whitespace());
        let is_compared = before.ends_with(['=', '<', '>']);
        if !is_compared && group.ors.len() > self.widest.ors.len() {
            self.widest = group;
        }
    }
}

/// Returns the quoted text, the word or the single character with which a text starts.
fn token(text: &str) -> Result<Option<&str>, Doubt> {
    if let Some(operator) = FOREIGN_OPERATORS.into_iter().find(|operator| text.starts_with(operator)) {
        return Err(Doubt::Operator(operator));
    }
    let is_of_word = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '-' | '@');
    let length = match text.chars().next() {
        None => return Ok(None),
        Some(quote @ ('\'' | '"')) => text[1..].find(quote).ok_or(Doubt::Unbalanced)? + 2,
        Some(first) if is_of_word(first) => text.find(|letter| !is_of_word(letter)).unwrap_or(text.len()),
        Some(other) => other.len_utf8(),
    };
    Ok(Some(&text[..length]))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn list(term: &str, numbers: Range<usize>, operator: &str) -> String {
        numbers.map(|number| term.replace('N', &number.to_string())).collect::<Vec<_>>().join(operator)
    }

    #[test]
    fn each_share_keeps_what_surrounds_the_alternatives() {
        let xpath = |ids| format!("*[System[({}) and (Level=1 or Level=2)]]", list("EventID=N", ids, " or "));
        assert_eq!(split(&xpath(0..18)), [xpath(0..18)]);
        assert_eq!(split(&xpath(0..40)), [xpath(0..18), xpath(18..36), xpath(36..40)]);
        let ranges = |ids| list("*[System[EventID > N and Level=1]]", ids, " or ");
        assert_eq!(split(&ranges(0..11)), [ranges(0..10), ranges(10..11)]);
    }

    #[test]
    fn what_cannot_be_divided_stays_whole_and_is_doubted() {
        for xpath in [
            format!("*[System[{}]]", list("EventID!=N", 0..30, " and ")),
            format!("*[EventData[Data != ({})]]", list("'N'", 0..30, " or ")),
            format!("*[System[not({})]]", list("EventID=N", 0..30, " or ")),
        ] {
            assert_eq!(split(&xpath), [xpath.as_str()]);
            assert!(doubt(&xpath).is_some(), "{xpath}");
        }
    }

    #[test]
    fn mistakes_count_only_outside_quotes() {
        assert_eq!(doubt("*[System[EventID == 1]]"), Some(Doubt::Operator("==")));
        assert_eq!(doubt("*[EventData[contains(Data, 'a')]]"), Some(Doubt::Function("contains".to_owned())));
        for xpath in ["*[System[(EventID=1]]", "*[System[EventID=1]", "*]", "*[Data='a]"] {
            assert_eq!(doubt(xpath), Some(Doubt::Unbalanced), "{xpath}");
        }
        assert_eq!(doubt("*[System[band(Keywords, 8) and (Level=1)] and EventData[Data=\"a == f('b\"]]"), None);
    }

    proptest! {
        #[test]
        fn shares_are_free_of_doubt(xpath in "(a=1 or |é and |\\(a or b\\) or |\\[|\\]|'){0,60}a") {
            let shares = split(&xpath);
            prop_assert!(shares == [xpath.as_str()] || shares.iter().all(|share| doubt(share).is_none()));
        }
    }
}
