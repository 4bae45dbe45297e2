//! Disables local accounts by expiring them. Unlike a locked password, that also stops logins with an SSH key.

use anyhow::{Context, Result};
use vigil_actions::RefusalKind;
use vigil_actions::executor::Target;
use vigil_actions::settings::Settings;

use super::Step;
use super::command::tool;
use crate::files::read_or_empty;

/// 2 January 1970. Some programs take day 0 for "never".
const EXPIRED: &str = "1";
const NEVER: &str = "-1";
const ID_FIELD: usize = 2;
const PRIMARY_GROUP_FIELD: usize = 3;
const MEMBERS_FIELD: usize = 3;
const EXPIRY_FIELD: usize = 7;
const ADMINISTRATOR_GROUPS: [&str; 4] = ["root", "sudo", "wheel", "admin"];

pub(crate) fn group_id(group: &str) -> Result<u32> {
    let id = field("/etc/group", group, ID_FIELD)?;
    id.as_deref().unwrap_or(group).parse().ok().with_context(|| format!("`socket_group`: there is no group `{group}`"))
}

pub(super) fn is_administrator(user: &str, settings: &Settings) -> Result<bool> {
    if !settings.administrators.is_empty() {
        return Ok(settings.administrators.iter().any(|name| name == user));
    }
    // The rights of a directory's user are unknown here, and locking out an administrator is the worse mistake.
    let Some(primary_group) = field("/etc/passwd", user, PRIMARY_GROUP_FIELD)? else { return Ok(true) };
    for group in ADMINISTRATOR_GROUPS {
        let is_primary = field("/etc/group", group, ID_FIELD)?.is_some_and(|id| id == primary_group);
        let members = field("/etc/group", group, MEMBERS_FIELD)?.unwrap_or_default();
        if is_primary || members.split(',').any(|member| member == user) {
            return Ok(true);
        }
    }
    Ok(settings.approvals.approvers.contains_key(user))
}

pub(super) fn inspect(user: &str) -> Result<Target> {
    let (uid, expiry) =
        account(user)?.ok_or_else(|| RefusalKind::NotFound.because(format!("there is no local user {user}")))?;
    Ok(Target::User { uid, expiry })
}

pub(super) fn perform(step: Step, user: &str, uid: u32, old_expiry: &str) -> Result<bool> {
    let is_disabled = || anyhow::Ok(account(user)? == Some((uid, EXPIRED.to_owned())));
    let set_expiry = |day| tool(&["chage", "--expiredate", day, "--", user]).map(drop);
    match step {
        Step::Apply => set_expiry(EXPIRED)?,
        // Somebody else had disabled the account before, and it stays so.
        Step::Revert if old_expiry == EXPIRED => return Ok(false),
        // An account that an administrator has changed or replaced meanwhile is left as it is.
        Step::Revert if is_disabled()? => set_expiry(if old_expiry.is_empty() { NEVER } else { old_expiry })?,
        Step::Revert | Step::Verify => {}
    }
    is_disabled()
}

/// Returns the uid and the expiry.
fn account(user: &str) -> Result<Option<(u32, String)>> {
    let uid = field("/etc/passwd", user, ID_FIELD)?.and_then(|uid| uid.parse().ok());
    Ok(uid.zip(field("/etc/shadow", user, EXPIRY_FIELD)?))
}

fn field(file: &str, name: &str, index: usize) -> Result<Option<String>> {
    let text = read_or_empty(file)?;
    let line = text.lines().find(|line| line.split(':').next() == Some(name));
    Ok(line.and_then(|line| line.split(':').nth(index)).map(str::to_owned))
}
