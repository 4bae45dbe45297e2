//! A minimal browser for sign-in tests: cookies, redirects, and the forms of the test provider.

use std::collections::BTreeMap;

use ureq::Agent;
use vigil_tests::Answer;

/// Maximum number of pages in one sign-in.
const STEPS_MAX: usize = 20;

#[derive(Clone)]
pub(super) struct Browser {
    agent: Agent,
    /// Node and provider are both on 127.0.0.1, and cookies do not distinguish ports.
    pub(super) cookies: BTreeMap<String, String>,
}

impl Browser {
    pub(super) fn new() -> Browser {
        let config = Agent::config_builder().http_status_as_error(false).max_redirects(0).proxy(None).build();
        Browser { agent: config.into(), cookies: BTreeMap::new() }
    }

    pub(super) fn get(&mut self, url: &str) -> Answer {
        self.send(url, None)
    }

    /// Opens `url` and signs in at the provider as `login`. Returns the final URL: the node's callback, which is not
    /// opened yet, or the provider's last page.
    pub(super) fn approve(&mut self, url: &str, login: &str) -> String {
        let mut url = url.to_owned();
        let mut form = None;
        for _ in 0..STEPS_MAX {
            if url.contains("/v1/sso/oidc/callback?") {
                return url;
            }
            let page = self.send(&url, form.take());
            assert!(page.status < 400, "{url}: {}", page.text);
            let Some(next) = page.header("location").or_else(|| between(&page.text, "action=\"", "\"")) else {
                return url;
            };
            let origin: Vec<&str> = url.split('/').take(3).collect();
            url = if next.starts_with('/') { origin.join("/") + next } else { next.to_owned() };
            form = (page.status == 200).then(|| fields(&page.text, login));
        }
        panic!("the sign-in does not end: {url}");
    }

    fn send(&mut self, url: &str, form: Option<Vec<(String, String)>>) -> Answer {
        assert!(url.starts_with("http://127.0.0.1:"), "{url} is not on this machine");
        let cookies: Vec<String> = self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let response = match form {
            None => self.agent.get(url).header("cookie", cookies.join("; ")).call(),
            Some(form) => self.agent.post(url).header("cookie", cookies.join("; ")).send_form(form),
        };
        let answer = Answer::read(response.expect("reachable")).expect("readable");
        for (_, cookie) in answer.headers.iter().filter(|(name, _)| name == "set-cookie") {
            match cookie.split(';').next().and_then(|pair| pair.split_once('=')).expect("a cookie") {
                (name, "") => self.cookies.remove(name),
                (name, value) => self.cookies.insert(name.to_owned(), value.to_owned()),
            };
        }
        answer
    }
}

/// Returns the hidden fields of a page, plus a login.
fn fields(page: &str, login: &str) -> Vec<(String, String)> {
    let hidden = page.split("<input type=\"hidden\"").skip(1);
    let hidden = hidden.filter_map(|input| between(input, "name=\"", "\"").zip(between(input, "value=\"", "\"")));
    hidden.chain([("login", login), ("password", "any")]).map(|(name, value)| (name.into(), value.into())).collect()
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
