//! The default wording of a notification: most important first, and short enough for a phone's lock screen.

use vigil_assets::Asset;
use vigil_model::Timestamp;

use crate::channel::text::{clip, one_line};
use crate::limits::{
    NOTICE_ASSETS_SHOWN_MAX, NOTICE_DESCRIPTION_CHARACTERS_MAX, NOTICE_LABEL_SHOWN_CHARACTERS_MAX,
    NOTICE_LABELS_SHOWN_CHARACTERS_MAX,
};
use crate::{EndReason, Notice, OWN_LABELS, Status};

/// Renders the title: `[HIGH] Brute force against ssh`.
pub(super) fn title(notice: &Notice) -> String {
    let mark = match notice.status {
        Status::Firing => notice.severity.name().to_uppercase(),
        Status::Acknowledged | Status::Resolved => notice.status.name().to_uppercase(),
    };
    let more = match notice.incidents.len() {
        0 | 1 => String::new(),
        incidents => format!(" (and {} more)", incidents - 1),
    };
    let reason = without_recovery(notice).map_or_else(String::new, |reason| format!(" ({})", reason.phrase()));
    format!("[{mark}] {}{more}{reason}", one_line(&notice.title))
}

/// Returns why the incidents have ended, if nobody knows that the problem is gone.
fn without_recovery(notice: &Notice) -> Option<EndReason> {
    notice.reason.filter(|reason| matches!(reason, EndReason::RuleChanged | EndReason::NoLongerWatched))
}

/// Renders the body: labels, assets, event count and time span, caveats, a line of the log, and the rule's description.
pub(super) fn text(notice: &Notice) -> String {
    let description = clip(notice.description.trim(), NOTICE_DESCRIPTION_CHARACTERS_MAX);
    let line = notice.line.as_ref().map(|line| format!("> {}", one_line(line))).unwrap_or_default();
    let mut paragraphs = vec![labels(notice), assets(notice), facts(notice), line, description];
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    paragraphs.join("\n\n")
}

/// Renders the body of a bundle: one line per incident, with the labels that tell it apart.
pub(super) fn bundle(notice: &Notice) -> String {
    let mut lines = vec![format!("{} incidents at once:", notice.incidents.len())];
    for member in &notice.members {
        let labels = member.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
        let values: Vec<&str> = labels.map(|(_, value)| value.as_str()).collect();
        let line = if values.is_empty() { title(member) } else { format!("{}: {}", title(member), values.join(", ")) };
        lines.push(clip(&line, NOTICE_LABEL_SHOWN_CHARACTERS_MAX));
    }
    if notice.incidents.len() > notice.members.len() {
        lines.push(format!("and {} more", notice.incidents.len() - notice.members.len()));
    }
    lines.join("\n")
}

fn labels(notice: &Notice) -> String {
    let shown = |text: &str| clip(&one_line(text), NOTICE_LABEL_SHOWN_CHARACTERS_MAX);
    // The title names the rule. Its id, which is a UUID in Sigma, tells a person nothing more.
    let labels = notice.labels.iter().filter(|(name, _)| *name != "rule");
    let lines = notice.machines.iter().chain(labels).map(|(name, value)| format!("{}: {}", shown(name), shown(value)));
    clip(&lines.collect::<Vec<String>>().join("\n"), NOTICE_LABELS_SHOWN_CHARACTERS_MAX)
}

/// Renders a line for each of the first assets: `Affected host: db1 (critical, owner dba)`.
fn assets(notice: &Notice) -> String {
    let line = |asset: &Asset| {
        let criticality = asset.criticality.map(|criticality| criticality.name().to_owned());
        let owner = (!asset.owner.is_empty()).then(|| format!("owner {}", asset.owner));
        let facts: Vec<String> = criticality.into_iter().chain(owner).collect();
        let facts = if facts.is_empty() { String::new() } else { format!(" ({})", facts.join(", ")) };
        clip(&one_line(&format!("Affected {}: {}{facts}", asset.kind, asset.name)), NOTICE_LABEL_SHOWN_CHARACTERS_MAX)
    };
    let mut lines: Vec<String> = notice.assets.iter().take(NOTICE_ASSETS_SHOWN_MAX).map(line).collect();
    if notice.assets.len() > lines.len() {
        lines.push("and further assets".to_owned());
    }
    lines.join("\n")
}

fn facts(notice: &Notice) -> String {
    // The notice of a handover is about no events.
    if notice.incidents.is_empty() && notice.count == 0 {
        return String::new();
    }
    let events = if notice.count == 1 { "1 event" } else { &format!("{} events", notice.count) };
    let mut lines = vec![format!("{events}, {}", span(notice.from, notice.to))];
    if without_recovery(notice).is_some() {
        lines.push("No recovery was seen: the problem may still be there".into());
    }
    match notice.repeat {
        0 => {}
        1 => lines.push("Notified once before".into()),
        times => lines.push(format!("Notified {times} times before")),
    }
    if !notice.acknowledged_by.is_empty() {
        lines.push(format!(
            "Acknowledged by {}",
            clip(&one_line(&notice.acknowledged_by.join(", ")), NOTICE_LABEL_SHOWN_CHARACTERS_MAX)
        ));
    }
    match notice.unheard.len() {
        0 => {}
        1 => lines.push("One node was unreachable: this may be inaccurate".into()),
        nodes => lines.push(format!("{nodes} nodes were unreachable: this may be inaccurate")),
    }
    lines.join("\n")
}

/// Formats a time span: `2026-01-31 10:02:11 to 10:04:00 UTC`.
fn span(from: Timestamp, to: Timestamp) -> String {
    let (day, from) = day_and_time(from);
    let (last_day, to) = day_and_time(to);
    match (day == last_day, from == to) {
        (true, true) => format!("{day} {from} UTC"),
        (true, false) => format!("{day} {from} to {to} UTC"),
        _ => format!("{day} {from} to {last_day} {to} UTC"),
    }
}

/// Returns the date and the time, to the second.
fn day_and_time(time: Timestamp) -> (String, String) {
    let text = time.to_string();
    let (day, time) = text.split_once('T').unwrap_or((&text, ""));
    (day.to_owned(), time.chars().take(8).collect())
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_model::NodeId;

    use super::*;
    use crate::channel::testing::notice;

    #[test]
    fn first_reminder_and_end() {
        let first = notice();
        let reminder = Notice {
            repeat: 2,
            incidents: vec![first.incidents[0]; 4],
            acknowledged_by: vec!["ann".into()],
            unheard: vec![NodeId::default(); 2],
            to: Timestamp(first.to.0 + Timestamp::DAY),
            ..first.clone()
        };
        let end = Notice { status: Status::Resolved, description: String::new(), ..first.clone() };
        let output = [first, reminder, end].map(|notice| format!("{}\n---\n{}\n===\n", title(&notice), text(&notice)));
        expect![[r#"
            [HIGH] Brute force against ssh
            ---
            host.name: web-1
            source.ip: 203.0.113.7

            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC

            Many failed logins from one address.
            See whether one succeeded.
            ===
            [HIGH] Brute force against ssh (and 3 more)
            ---
            host.name: web-1
            source.ip: 203.0.113.7

            12 events, 2026-01-31 10:02:10 to 2026-02-01 10:04:00 UTC
            Notified 2 times before
            Acknowledged by ann
            2 nodes were unreachable: this may be inaccurate

            Many failed logins from one address.
            See whether one succeeded.
            ===
            [RESOLVED] Brute force against ssh
            ---
            host.name: web-1
            source.ip: 203.0.113.7

            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC
            ===
        "#]]
        .assert_eq(&output.concat());
    }
}
