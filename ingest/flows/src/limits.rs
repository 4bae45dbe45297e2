//! Limits of one collector, which serves one socket.

const MIB: usize = 1024 * 1024;
const MINUTE_MILLIS: i64 = 60_000;

/// Exporters whose state is kept. The one that has been silent longest makes room.
pub const EXPORTERS_MAX: usize = 16 * 1024;
/// Exporters with one IP address, so that one whose port keeps changing displaces only itself.
pub const ADDRESS_EXPORTERS_MAX: usize = 1024;
/// Memory for the templates and sampling rates of all exporters. Room is made in the same way.
pub const LEARNED_BYTES_MAX: usize = 64 * MIB;
/// Templates of one exporter. The one that was repeated longest ago makes room.
pub const TEMPLATES_MAX: usize = 512;
/// Fields of one template.
pub const TEMPLATE_FIELDS_MAX: usize = 512;
/// Sampling rates of one exporter, by sampler or interface.
pub const SAMPLING_RATES_MAX: usize = 4 * 1024;
/// How long a sampling rate holds unless it is repeated. No record says that sampling has been turned off.
pub const SAMPLING_RATE_MILLIS_MAX: i64 = 70 * MINUTE_MILLIS;
/// Connections of one firewall whose last update is remembered.
pub const RECENT_UPDATES_MAX: usize = 128;
/// Flows whose running totals are always remembered. Up to twice as many are, at about 200 bytes each.
pub const RUNNING_TOTALS_MAX: usize = 128 * 1024;

/// Data of one exporter that waits for its template.
pub const EXPORTER_HELD_BYTES_MAX: usize = 16 * MIB;
/// Data of all exporters that waits for its template.
pub const HELD_BYTES_MAX: usize = 64 * MIB;
/// How long data waits. Some firewalls repeat their templates only every 30 minutes.
pub const HELD_MILLIS_MAX: i64 = 35 * MINUTE_MILLIS;

/// How far an exporter's clock may be off before its times are corrected.
pub const CLOCK_OFFSET_MILLIS_MAX: i64 = 5 * MINUTE_MILLIS;
/// Interval between the reports of an exporter's problems, and the time that a delayed datagram has to arrive.
pub const CHECK_MILLIS: i64 = 5_000;
