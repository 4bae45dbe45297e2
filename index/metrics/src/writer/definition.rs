//! Checks and scrubs the labels of a series that is to be defined.

use vigil_model::{RecordBuilder, Value};
use vigil_promql::{Label, LabelSet};

use super::refusal::Reason;
use super::{Writer, WriterSettings};
use crate::SeriesKey;
use crate::format::RESERVED_LABELS;
use crate::scrape::turns::is_forged_lease;

/// Keeps apart series whose labels are equal only after scrubbing. It is a keyed hash of the labels that were masked,
/// so the buckets, sum and count of a histogram agree in it.
pub const SCRUBBED_LABEL: &str = "vigil_scrubbed";

impl Writer {
    /// Replaces `fields` with the labels that are stored, and returns the origin.
    pub(super) fn stored_labels(
        &self,
        key: SeriesKey<'_>,
        given_origin: &str,
        scrub: &dyn Fn(&mut RecordBuilder),
        fields: &mut RecordBuilder,
    ) -> Result<String, Reason> {
        let labels: Vec<Label<'_>> = key.labels().collect();
        check(&labels, &self.settings)?;
        if is_forged_lease(key, given_origin) {
            return Err(Reason::Lease);
        }
        fields.clear();
        labels.iter().for_each(|(name, value)| fields.push(name, Value::Str(value)));
        scrub(fields);
        if let Some(hash) = self.hash_of_masked(&labels, fields) {
            fields.set(SCRUBBED_LABEL, Value::Str(&hash));
        }
        if !given_origin.is_empty() {
            return Ok(given_origin.to_owned());
        }
        Ok(self.take_replica_labels(fields))
    }

    /// Returns `None` if scrubbing changed nothing.
    fn hash_of_masked(&self, raw: &[Label<'_>], scrubbed: &RecordBuilder) -> Option<String> {
        let mut masked = Vec::new();
        for (name, value) in raw {
            if scrubbed.get(name) != Some(Value::Str(value)) {
                crate::format::put_sized(&mut masked, name.as_bytes());
                crate::format::put_sized(&mut masked, value.as_bytes());
            }
        }
        if masked.is_empty() {
            return None;
        }
        Some(blake3::keyed_hash(&self.secret, &masked).to_hex()[..16].to_owned())
    }

    fn take_replica_labels(&self, fields: &mut RecordBuilder) -> String {
        let mut values = Vec::new();
        for name in &self.settings.replica_labels {
            if name == vigil_promql::METRIC_NAME {
                continue;
            }
            values.extend(fields.get(name).and_then(|value| value.as_str()).map(str::to_owned));
            fields.remove(name);
        }
        values.join(",")
    }
}

/// Returns the same hash on every node. It has no key, so it must not depend on secrets.
pub(super) fn hash_of_resource(attributes: &LabelSet, scrub: &dyn Fn(&mut RecordBuilder)) -> String {
    let mut fields = RecordBuilder::new();
    attributes.iter().for_each(|(name, value)| fields.push(name, Value::Str(value)));
    scrub(&mut fields);
    let mut hashed = Vec::new();
    for (name, value) in fields.iter() {
        crate::key::put_label((name, value.as_str().unwrap_or_default()), &mut hashed);
    }
    blake3::hash(&hashed).to_hex()[..12].to_owned()
}

fn check(labels: &[Label<'_>], settings: &WriterSettings) -> Result<(), Reason> {
    if labels.len() > settings.labels_max {
        return Err(Reason::TooManyLabels { found: labels.len(), limit: settings.labels_max });
    }
    for (name, value) in labels {
        if name.len() > settings.label_name_bytes_max {
            return Err(Reason::LongName { found: name.len(), limit: settings.label_name_bytes_max });
        }
        if value.len() > settings.label_value_bytes_max {
            return Err(Reason::LongValue { found: value.len(), limit: settings.label_value_bytes_max });
        }
        if let Some(reserved) = RESERVED_LABELS.iter().find(|reserved| *reserved == name) {
            return Err(Reason::Reserved(reserved));
        }
    }
    Ok(())
}
