//! Reads the command line, keeping secrets out of the process list.
//!
//! Every user of a host can read the arguments of all processes, but only the owner can read their environment. A
//! command line with a secret is therefore moved into the environment, and the program re-executes itself with a masked
//! one.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

use vigil_backend::mask_secrets;
use vigil_model::Ticket;

/// Environment variable with the original arguments, as a JSON list.
const VARIABLE: &str = "VIGIL_ARGUMENTS";

/// Returns the original arguments, starting with the program name.
pub(crate) fn of_process() -> Vec<OsString> {
    let given: Vec<OsString> = std::env::args_os().collect();
    let Some(texts) = given.iter().map(|text| text.to_str().map(str::to_owned)).collect::<Option<Vec<String>>>() else {
        return given;
    };
    if let Some(kept) = kept(&texts, std::env::var(VARIABLE).ok().as_deref()) {
        return kept.into_iter().map(OsString::from).collect();
    }
    let masked = masked(&texts);
    if masked != texts {
        #[cfg(unix)]
        start_again(&texts, &masked);
    }
    given
}

/// Returns the path of this program. Falls back to the name it was started by, since a chroot may lack `/proc`, and an
/// upgrade may have replaced the file.
pub(crate) fn own_program() -> PathBuf {
    let running = std::env::current_exe().ok().filter(|program| program.is_file());
    running.unwrap_or_else(|| std::env::args_os().next().unwrap_or_default().into())
}

/// Returns the command that starts this program with the arguments of this process.
pub(crate) fn same_command() -> Command {
    let mut command = Command::new(own_program());
    command.args(std::env::args_os().skip(1));
    command
}

fn masked(texts: &[String]) -> Vec<String> {
    let before = std::iter::once("").chain(texts.iter().map(String::as_str));
    texts.iter().zip(before).map(|(text, before)| masked_argument(before, text)).collect()
}

fn masked_argument(before: &str, text: &str) -> String {
    if text.parse::<Ticket>().is_ok() {
        return "***".to_owned();
    }
    let text = match text.strip_prefix("--url=") {
        Some(url) => format!("--url={}", masked_url(url)),
        None if before == "--url" => masked_url(text),
        None => text.to_owned(),
    };
    mask_secrets(&text).into_owned()
}

/// Masks the password and query of a URL. The scheme may be missing, and the password may contain any character.
fn masked_url(url: &str) -> String {
    let scheme = ["http://", "https://"].into_iter().find(|scheme| url.starts_with(scheme)).unwrap_or_default();
    let rest = &url[scheme.len()..];
    let (login, place) = rest.rsplit_once('@').unwrap_or(("", rest));
    let login = match login.split_once(':') {
        Some((user, password)) if !password.is_empty() => format!("{user}:***@"),
        _ if login.is_empty() => String::new(),
        _ => "***@".to_owned(),
    };
    let place = place.split_once('?').map_or_else(|| place.to_owned(), |(place, _)| format!("{place}?***"));
    format!("{scheme}{login}{place}")
}

/// Returns the arguments in the variable if they belong to this process and were not inherited from a parent.
fn kept(masked_texts: &[String], variable: Option<&str>) -> Option<Vec<String>> {
    let kept: Vec<String> = serde_json::from_str(variable?).ok()?;
    // The program name differs if it was started from another path.
    (masked(&kept).get(1..) == masked_texts.get(1..)).then_some(kept)
}

/// Replaces this process with `exec`. If that fails, warns and continues.
#[cfg(unix)]
fn start_again(texts: &[String], masked: &[String]) {
    use std::os::unix::process::CommandExt;
    let Some((name, rest)) = masked.split_first() else { return };
    let given = serde_json::to_string(texts).expect("a list of texts has a JSON form");
    let error = Command::new(own_program()).arg0(name).args(rest).env(VARIABLE, given).exec();
    crate::output::print_stderr(&format!(
        "secrets on the command line can be read by other users of this machine: {error}"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_of_another_process_are_not_taken() {
        let texts = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<String>>();
        let given = texts(&["vigil", "query", "--url", "http://me:s3cret@node:1"]);
        let masked = masked(&given);
        assert_eq!(masked.last().map(String::as_str), Some("http://me:***@node:1"));
        for (word, expected) in [("--url=me:s3cret@node", "--url=me:***@node"), ("x=--url=a:b@c", "x=--url=a:b@c")] {
            assert_eq!(super::masked(&texts(&["vigil", word])), ["vigil", expected]);
        }
        for (url, expected) in [
            ("me:s3cret@node", "me:***@node"),
            ("http://me:1/s3 \"cret@node", "http://me:***@node"),
            ("https://s3cret:@node/?key=s3cret", "https://***@node/?***"),
            ("node:1", "node:1"),
        ] {
            assert_eq!(super::masked(&texts(&["vigil", "--url", url])), ["vigil", "--url", expected]);
        }
        let variable = serde_json::to_string(&given).expect("texts");
        assert_eq!(kept(&masked, Some(&variable)), Some(given));
        assert_eq!(kept(&texts(&["vigil", "status"]), Some(&variable)), None);
        assert_eq!(kept(&masked, None), None);
        assert_eq!(kept(&masked, Some("no JSON")), None);
    }
}
