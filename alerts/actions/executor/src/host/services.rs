//! Restarts systemd services.

use anyhow::{Result, bail, ensure};
use vigil_actions::RefusalKind;
use vigil_actions::executor::Target;
use vigil_actions::limits::RUN_TIME_MAX;
use vigil_actions::settings::unit_name;

use super::command::{tool, tool_with};

pub(super) fn inspect(service: &str) -> Result<Target> {
    let unit = unit_name(service);
    let state = property(&unit, "LoadState")?;
    if state != "loaded" {
        bail!(RefusalKind::NotFound.because(format!("systemd reports {unit} as {state}")));
    }
    Ok(Target::Plain)
}

pub(super) fn restart(service: &str) -> Result<()> {
    let unit = unit_name(service);
    tool_with(&["systemctl", "restart", "--", &unit], "", RUN_TIME_MAX)?;
    let state = property(&unit, "ActiveState")?;
    ensure!(state == "active", "{unit} is {state} after the restart");
    Ok(())
}

fn property(unit: &str, name: &str) -> Result<String> {
    Ok(tool(&["systemctl", "show", "--value", "--property", name, "--", unit])?.trim().to_owned())
}
