//! Checks for tokens that may not see what their creators intended.

use vigil_backend::{TokenState, TokenStatus};
use vigil_client::{Client, read_list};

use super::Finding;

/// Returns a finding for each valid token that has a warning.
pub(super) fn check(client: &Client) -> Vec<Finding> {
    let tokens = client.fetch("/v1/tokens", &[]).and_then(|bytes| read_list::<TokenStatus>(&bytes, "tokens"));
    match tokens {
        Ok(tokens) => findings(&tokens),
        Err(_) => vec![Finding::skipped("tokens", "only an admin's token may list them")],
    }
}

pub(super) fn findings(tokens: &[TokenStatus]) -> Vec<Finding> {
    let good = || tokens.iter().filter(|token| token.state == TokenState::Good);
    let doubtful = good().filter_map(|token| {
        let warning = token.warning.as_ref()?;
        let fix = format!("vigil token revoke {}, and create it again", token.name);
        Some(Finding::warning("tokens", format!("`{}`: {warning}", token.name), fix))
    });
    let doubtful: Vec<Finding> = doubtful.collect();
    if doubtful.is_empty() { vec![Finding::ok("tokens", format!("{} valid", good().count()))] } else { doubtful }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::CheckOutcome;

    #[test]
    fn only_valid_tokens_are_checked() {
        let token = |state: &str, warning: Option<&str>| TokenStatus {
            name: "eyes".into(),
            state: state.into(),
            warning: warning.map(str::to_owned),
            ..TokenStatus::default()
        };
        let outcomes = |tokens: &[TokenStatus]| findings(tokens).iter().map(|it| it.outcome).collect::<Vec<_>>();
        assert_eq!(outcomes(&[token("good", None), token("revoked", Some("why"))]), [CheckOutcome::Ok]);
        assert_eq!(outcomes(&[token("good", Some("why")), token("good", None)]), [CheckOutcome::Warning]);
    }
}
