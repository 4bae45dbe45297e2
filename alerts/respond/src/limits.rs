//! Limits of incidents, silences and notifications.

use vigil_model::Timestamp;

/// Days for which attempts to notify and the reports about alerts are remembered, and the end of an incident is told.
pub const RECENT_DAYS: i64 = 30;
/// Ongoing incidents in memory, and as many past ones. Beyond either, the rule with the most loses its oldest.
pub const INCIDENTS_MAX: usize = 20_000;
/// Pairs of a rule and a group for which a node remembers that it has dropped incidents.
pub const DROPPED_LINES_MAX: usize = 200_000;
/// Further names of one incident.
pub const INCIDENT_ALIASES_MAX: usize = 1_000;
/// Hosts that one incident tells apart. With more, only a silence that does not ask for hosts covers it.
pub const INCIDENT_HOSTS_MAX: usize = 100;
/// Nodes that the record of an incident names.
pub const INCIDENT_NODES_MAX: usize = 1_000;
/// Bytes of the title or description in that record; the rest is cut off.
pub const INCIDENT_TEXT_BYTES_MAX: usize = 64 * 1024;
/// Episodes that wait to be recorded, or are kept because they may change; beyond this, only the former are.
pub const PROPOSALS_MAX: usize = 100_000;
/// Actions in memory; beyond this, the oldest are evicted.
pub const ACTIONS_MAX: usize = 200_000;
/// Days from the creation of a silence to its end.
pub const SILENCE_DAYS_MAX: i64 = 366;
/// Silences that are active or scheduled; further ones are refused. Twice as many are kept, with those that have ended.
pub const SILENCES_MAX: usize = 10_000;
/// Tests in one silence, route or inhibition.
pub const LABEL_TESTS_MAX: usize = 32;
/// Bytes of one label test.
pub const LABEL_TEST_BYTES_MAX: usize = 1_024;
/// Bytes of a note, a reason or a comment on an incident or a silence.
pub const ACTION_NOTE_BYTES_MAX: usize = 4_096;
/// New incidents that wait for their automatic explanation; beyond this, the least severe are explained only on request.
pub const UNEXPLAINED_MAX: usize = 32;
/// Bytes of a name in an action: a person, a receiver.
pub const ACTION_NAME_BYTES_MAX: usize = 256;

/// Steps of an escalation policy.
pub const POLICY_STEPS_MAX: usize = 50;
/// Times that a policy repeats its steps.
pub const POLICY_REPEATS_MAX: u32 = 20;
/// People, schedules, groups and receivers that one step names.
pub const STEP_TARGETS_MAX: usize = 100;
/// Pages of one step. More open an incident.
pub const STEP_PAGES_MAX: usize = 500;
/// Milliseconds between two steps.
pub const STEP_WAIT_MS_MAX: i64 = 7 * 86_400_000;
/// Unreachable members that the record of a step names.
pub const STEP_UNHEARD_MAX: usize = 16;
/// Steps of an incident whose pages are tracked; beyond this, the oldest are no longer retried.
pub const INCIDENT_STEPS_MAX: usize = 64;
/// Milliseconds for which an acknowledgement link is valid.
pub const LINK_VALID_MS: i64 = 86_400_000;

/// Alerts whose reports are in memory; beyond this, those that have ended are evicted first.
pub const ALERTS_MAX: usize = 50_000;
/// Times that one alert began that are in memory; beyond this, the oldest are evicted.
pub const ALERT_RUNS_MAX: usize = 64;
/// Events that the incident of an alert lists as evidence: the first and the last ones.
pub const ALERT_EVIDENCE_MAX: usize = 16;
/// Bytes of the rule id of an alert's incidents; the rest is cut off.
pub const ALERT_RULE_BYTES_MAX: usize = 512;
/// Labels that an incident takes from an alert, and annotations.
pub const ALERT_PAIRS_MAX: usize = 128;
/// Bytes of the value of a label or annotation of an alert; the rest is cut off.
pub const ALERT_TEXT_BYTES_MAX: usize = 4_096;
/// Milliseconds for which a node waits for the labels of an alert before it opens its incident without them.
pub const ALERT_LABELS_WAIT_MS_MAX: i64 = 10 * 60_000;
/// The same for the incident of a rule about events, whose title and severity are known without them.
pub const RULE_LABELS_WAIT_MS_MAX: i64 = 60_000;

/// Incidents in one notification; the rest follow in the next.
pub const NOTICE_INCIDENTS_MAX: usize = 1_000;
/// Receivers, and routes, in the settings.
pub const ROUTES_MAX: usize = 1_000;
/// Contact methods of one person.
pub const CONTACT_METHODS_MAX: usize = 16;
/// Bytes of the address of a contact method.
pub const CONTACT_ADDRESS_BYTES_MAX: usize = 256;
/// Channels of one receiver.
pub const RECEIVER_CHANNELS_MAX: usize = 16;
/// Characters of a notification's title.
pub const NOTICE_TITLE_CHARACTERS_MAX: usize = 250;
/// Characters of a notification's text; most channels allow fewer.
pub const NOTICE_TEXT_CHARACTERS_MAX: usize = 10_000;
/// Characters of a rule's description in the default notification text.
pub const NOTICE_DESCRIPTION_CHARACTERS_MAX: usize = 1_200;
/// Bytes of the line that a notification quotes; the rest is cut off.
pub const NOTICE_LINE_BYTES_MAX: usize = 500;
/// Characters of a label in the default notification text.
pub const NOTICE_LABEL_SHOWN_CHARACTERS_MAX: usize = 200;
/// Characters of all labels in the default notification text.
pub const NOTICE_LABELS_SHOWN_CHARACTERS_MAX: usize = 1_000;
/// Assets in the default notification text.
pub const NOTICE_ASSETS_SHOWN_MAX: usize = 4;
/// Characters of a label in machine-readable notifications.
pub const NOTICE_LABEL_CHARACTERS_MAX: usize = 1_000;
/// Bytes of a runbook's address; a longer one is not linked.
pub const NOTICE_LINK_BYTES_MAX: usize = 1_000;
/// Recipients of one mail.
pub const RECIPIENTS_MAX: usize = 100;
/// Labels, incidents and events that a notification lists; all are counted.
pub const NOTICE_ITEMS_MAX: usize = 100;

/// Evaluation steps of a template; each step also covers 64 bytes of output. Metering takes up to three in four.
pub const TEMPLATE_FUEL: u64 = 80_000;
/// Bytes of a value in a template, with every shared or repeated item written out.
pub const TEMPLATE_VALUE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Levels of such a value.
pub const TEMPLATE_VALUE_DEPTH_MAX: usize = 128;
/// Bytes of a template.
pub const TEMPLATE_BYTES_MAX: usize = 256 * 1024;
/// Names, operators and opening brackets in one tag of a template.
pub const TEMPLATE_TAG_TERMS_MAX: usize = 400;
/// The same in all tags that give a value a name: `set`, `with` and `for`.
pub const TEMPLATE_BINDING_TERMS_MAX: usize = 1_000;
/// Branches with `elif` in a template.
pub const TEMPLATE_BRANCHES_MAX: usize = 256;

/// Maximum number of retained decisions of one restricted member.
pub const SITE_DECISIONS_MAX: usize = 2_000;
/// The latest cases among which those of a restricted member are looked for.
pub const SITE_CASES_SEARCHED_MAX: usize = 5_000;
/// Maximum number of actions on its incidents that a restricted member is told of.
pub const SITE_ACTIONS_MAX: usize = 5_000;

/// Secrets that administrators have entered for receivers.
pub const STORED_SECRETS_MAX: usize = 1_000;
/// The size of one of them. It is less than the line that `vigil secrets set` reads, so a truncated one is refused.
pub const STORED_SECRET_BYTES_MAX: usize = 4_000;

/// Returns the beginning of the last [`RECENT_DAYS`].
pub fn recent_since(now: Timestamp) -> Timestamp {
    Timestamp(now.0.saturating_sub(RECENT_DAYS * Timestamp::DAY))
}
