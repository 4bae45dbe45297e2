//! Remembers what an exporter says about itself in options records: how it samples, and when it started.

use std::collections::BTreeMap;

use crate::elements::Role;
use crate::limits::{SAMPLING_RATE_MILLIS_MAX, SAMPLING_RATES_MAX};
use crate::template::{Record, Template};

/// A generous estimate of the memory of one rate.
const RATE_BYTES: usize = 64;

/// The flows for which a sampling rate holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    Sampler(u64),
    Interface(u64),
    Exporter,
}

/// Which packets an exporter counted for a flow.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Sampling {
    All,
    OneIn(f64),
    /// There are signs of sampling, but the exporter has not stated the rate.
    Unknown,
}

impl Sampling {
    pub(crate) fn one_in(rate: f64) -> Sampling {
        if rate > 1.0 { Sampling::OneIn(rate) } else { Sampling::All }
    }
}

#[derive(Clone, Copy, Debug)]
struct Rate {
    one_in: f64,
    arrival_millis: i64,
}

#[derive(Debug, Default)]
pub(crate) struct Options {
    rates: BTreeMap<Scope, Rate>,
    /// Whether an options template has a field for a rate.
    expects_rate: bool,
    /// In milliseconds since 1970. IPFIX needs it to interpret uptimes.
    pub(crate) boot: Option<u64>,
    /// Whether a rate did not fit, so that a flow without one may be sampled too.
    is_incomplete: bool,
    /// Flows that were taken as unsampled because the exporter had shown no sign of sampling yet.
    assumed_unsampled: u64,
}

impl Options {
    /// Notes what an options template announces.
    pub(crate) fn note_template(&mut self, template: &Template) {
        let rates = [Role::SamplingInterval, Role::PacketSpace, Role::SamplingPopulation, Role::SamplingProbability];
        self.expects_rate |= rates.into_iter().any(|role| template.has(role));
    }

    pub(crate) fn expire(&mut self, now_millis: i64) {
        self.rates.retain(|_, rate| now_millis - rate.arrival_millis <= SAMPLING_RATE_MILLIS_MAX);
    }

    pub(crate) fn learn(&mut self, record: Record<'_>, arrival_millis: i64) {
        self.boot = record.number(Role::BootTime).or(self.boot);
        // Some exporters send an interval of 0 if they do not sample.
        let unsampled = record.number(Role::SamplingInterval).map(|_| 1.0);
        let Some(one_in) = stated_rate(record).or(unsampled) else { return };
        let scope = match (record.number(Role::Sampler), record.number(Role::Ingress)) {
            (Some(sampler), _) => Scope::Sampler(sampler),
            (None, Some(interface)) if interface != 0 => Scope::Interface(interface),
            (None, _) => Scope::Exporter,
        };
        if self.rates.len() < SAMPLING_RATES_MAX || self.rates.contains_key(&scope) {
            self.rates.insert(scope, Rate { one_in, arrival_millis });
        } else {
            self.is_incomplete = true;
        }
    }

    /// Returns how a flow was sampled, from the most specific statement about it.
    pub(crate) fn sampling(&mut self, flow: Record<'_>) -> Sampling {
        let sampler = flow.number(Role::Sampler);
        let scopes = [
            sampler.map(Scope::Sampler),
            flow.number(Role::Ingress).map(Scope::Interface),
            flow.number(Role::Egress).map(Scope::Interface),
            Some(Scope::Exporter),
        ];
        // The rate of an interface or the exporter says nothing about one of several samplers.
        let describes_samplers = matches!(self.rates.first_key_value(), Some((Scope::Sampler(_), _)));
        let scopes = if describes_samplers && matches!(sampler, Some(1..)) { &scopes[..1] } else { &scopes[..] };
        let announced = || scopes.iter().flatten().find_map(|scope| self.rates.get(scope)).map(|rate| rate.one_in);
        if let Some(rate) = stated_rate(flow).or_else(announced) {
            return Sampling::one_in(rate);
        }
        match (sampler, self.rates.first_key_value()) {
            // An exporter with a single sampler need not name it in its flows.
            (None, Some((Scope::Sampler(_), rate))) if self.rates.len() == 1 => Sampling::one_in(rate.one_in),
            (None, Some((Scope::Sampler(_), _))) | (Some(1..), _) => Sampling::Unknown,
            (None, None) if self.expects_rate => Sampling::Unknown,
            _ if self.is_incomplete => Sampling::Unknown,
            (_, None) => {
                self.assumed_unsampled += 1;
                Sampling::All
            }
            _ => Sampling::All,
        }
    }

    /// Once the exporter turns out to sample, returns how many flows were taken as unsampled before.
    pub(crate) fn take_unscaled(&mut self) -> u64 {
        if self.rates.is_empty() || self.assumed_unsampled == 0 {
            return 0;
        }
        let assumed = std::mem::take(&mut self.assumed_unsampled);
        if self.rates.values().any(|rate| rate.one_in > 1.0) { assumed } else { 0 }
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        self.rates.len() * RATE_BYTES
    }
}

/// Returns how many packets each counted one stands for, if the record says so in any of the four ways.
fn stated_rate(record: Record<'_>) -> Option<f64> {
    let number = |role| record.number(role).map(|number| number as f64);
    let interval = number(Role::SamplingInterval);
    let taken_and_skipped = number(Role::PacketInterval).zip(number(Role::PacketSpace));
    let size_and_population = number(Role::SamplingSize).zip(number(Role::SamplingPopulation));
    let probability = record.bytes(Role::SamplingProbability).and_then(float);
    let rates = [
        interval,
        taken_and_skipped.map(|(taken, skipped)| (taken + skipped) / taken),
        size_and_population.map(|(size, population)| population / size),
        probability.map(f64::recip),
    ];
    rates.into_iter().flatten().find(|rate| (1.0..=f64::from(u32::MAX)).contains(rate))
}

fn float(bytes: &[u8]) -> Option<f64> {
    let reduced = || bytes.try_into().ok().map(|bytes| f64::from(f32::from_be_bytes(bytes)));
    bytes.try_into().ok().map(f64::from_be_bytes).or_else(reduced)
}
