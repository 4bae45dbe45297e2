//! The labels of a series as one string of bytes, by which the series is looked up.

use vigil_promql::{Label, METRIC_NAME};

/// Ends every name and value. No UTF-8 text contains this byte.
const END: u8 = 0xff;

/// Why labels do not name a series.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LabelError {
    #[error("a series has no metric name")]
    NoMetricName,
    #[error("a label has an empty name")]
    EmptyName,
    #[error("the label {0:?} occurs twice in a series")]
    Duplicate(String),
}

/// The labels of a series, sorted by name and without empty values. Equal series have equal bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct SeriesKey<'a>(pub(crate) &'a [u8]);

impl<'a> SeriesKey<'a> {
    pub fn as_bytes(self) -> &'a [u8] {
        self.0
    }

    /// Returns the labels, sorted by name.
    pub fn labels(self) -> impl Iterator<Item = Label<'a>> {
        let mut texts = self.0.split(|byte| *byte == END).map_while(|text| str::from_utf8(text).ok());
        std::iter::from_fn(move || Some((texts.next()?, texts.next()?)))
    }

    /// Like [`SeriesKey::labels`], without checking the texts again.
    pub(crate) fn raw_labels(self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> {
        let mut rest = self.0;
        let mut next_text = move || {
            let (text, after) = rest.split_at(memchr::memchr(END, rest)?);
            rest = &after[1..];
            Some(text)
        };
        std::iter::from_fn(move || Some((next_text()?, next_text()?)))
    }

    /// Returns the value of a label; empty if it is missing.
    pub(crate) fn value(self, name: &str) -> &'a [u8] {
        self.raw_labels().find(|(own, _)| *own == name.as_bytes()).map_or(&[], |(_, value)| value)
    }

    /// Replaces `out` with bytes that sort as the labels do: the end of a text comes before every character.
    pub(crate) fn write_sortable(self, out: &mut Vec<u8>) {
        out.clear();
        out.extend(self.0.iter().map(|byte| byte.wrapping_sub(END)));
    }

    /// Undoes [`SeriesKey::write_sortable`] in place.
    pub(crate) fn from_sortable(bytes: &'a mut [u8]) -> SeriesKey<'a> {
        bytes.iter_mut().for_each(|byte| *byte = byte.wrapping_add(END));
        SeriesKey(bytes)
    }
}

/// Sorts the labels and appends their key to `out`. After an error, `out` is unchanged.
pub(crate) fn write_key(labels: &mut [Label<'_>], out: &mut Vec<u8>) -> Result<(), LabelError> {
    labels.sort_unstable_by_key(|(name, _)| *name);
    check(labels)?;
    // An empty value means the same as a missing label.
    labels.iter().filter(|(_, value)| !value.is_empty()).for_each(|label| put_label(*label, out));
    Ok(())
}

/// Appends one label to a key.
pub(crate) fn put_label((name, value): Label<'_>, out: &mut Vec<u8>) {
    out.extend_from_slice(name.as_bytes());
    out.push(END);
    out.extend_from_slice(value.as_bytes());
    out.push(END);
}

fn check(sorted: &[Label<'_>]) -> Result<(), LabelError> {
    if sorted.first().is_some_and(|(name, _)| name.is_empty()) {
        return Err(LabelError::EmptyName);
    }
    if let Some(pair) = sorted.windows(2).find(|pair| pair[0].0 == pair[1].0) {
        return Err(LabelError::Duplicate(pair[0].0.to_owned()));
    }
    if !sorted.iter().any(|(name, value)| *name == METRIC_NAME && !value.is_empty()) {
        return Err(LabelError::NoMetricName);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key_of(mut labels: Vec<Label<'_>>) -> Result<Vec<u8>, LabelError> {
        let mut key = Vec::new();
        write_key(&mut labels, &mut key)?;
        Ok(key)
    }

    #[test]
    fn order_and_empty_values_do_not_change_a_key() {
        let key = key_of(vec![("job", "ÿ"), ("zone", ""), ("__name__", "up")]).unwrap();
        assert_eq!(key, key_of(vec![("__name__", "up"), ("job", "ÿ")]).unwrap());
        assert_eq!(SeriesKey(&key).labels().collect::<Vec<_>>(), [("__name__", "up"), ("job", "ÿ")]);
    }

    #[test]
    fn labels_that_name_no_series_are_refused() {
        assert_eq!(key_of(vec![("__name__", ""), ("job", "a")]), Err(LabelError::NoMetricName));
        assert_eq!(key_of(vec![("__name__", "up"), ("", "a")]), Err(LabelError::EmptyName));
        assert_eq!(key_of(vec![("a", "1"), ("__name__", "up"), ("a", "2")]), Err(LabelError::Duplicate("a".into())));
    }
}
