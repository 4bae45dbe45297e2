//! Verifies that each receiver is notified once, despite faults in nodes, links, clocks and receivers.

mod actions;
mod answers;
mod assets;
mod broken_receivers;
mod cut_off_site;
mod delivery;
mod escalation;
mod escalation_faults;
mod hanging;
mod invariants;
mod laws;
mod many_alerts;
mod regressions;
mod restricted;
mod scenarios;
mod settings;
mod support;
mod twice;
mod why;
mod world;
