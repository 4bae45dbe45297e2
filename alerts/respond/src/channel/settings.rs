//! Parses the settings of one channel, in particular its secrets.

use vigil_model::Cause;
use vigil_model::tree::{Options, Place};
use vigil_net::{Secret, SecretSource};

use super::recipient::{AddressForm, Recipients};

/// Reads a file named in the settings, or returns the reason why it cannot.
pub(super) type ReadFile<'f> = &'f dyn Fn(&str) -> Result<String, Cause>;

/// The settings of one channel.
pub(super) struct Settings<'t, 'f> {
    /// The non-secret options.
    pub(super) options: Options<'t, 'f>,
    /// Reads files that contain secrets.
    pub(super) files: ReadFile<'f>,
    /// Every secret that was read.
    pub(super) secrets: Vec<Secret>,
    /// Every URL that the channel connects to.
    pub(super) urls: Vec<Secret>,
    pub(super) recipients: Recipients,
}

/// The key of a secret, and the key of a file that contains it.
pub(super) type SecretKeys = (&'static str, &'static str);

/// The keys of a receiver's URL.
pub(super) const URL: SecretKeys = ("url", "url_file");

impl Settings<'_, '_> {
    /// Reads a secret given inline or in a file. Returns `None` if neither key is set, or after an error.
    pub(super) fn secret(&mut self, (key, file): SecretKeys) -> Option<Secret> {
        self.secret_at((key, file)).map(|(_, secret)| secret)
    }

    /// Like [`Settings::secret`], for a required secret.
    pub(super) fn required(&mut self, keys: SecretKeys) -> Option<Secret> {
        self.required_at(keys).map(|(_, secret)| secret)
    }

    /// Reads a required secret URL.
    pub(super) fn url(&mut self) -> Option<Secret> {
        let (at, url) = self.required_at(URL)?;
        let good = self.check_url(at, URL.0, url.reveal());
        // Servers may quote only the path in their errors.
        let path = url.reveal().splitn(4, '/').nth(3).filter(|path| !path.is_empty());
        self.secrets.extend(path.map(Secret::new));
        good.then_some(url)
    }

    /// Returns the provider's API URL, without a trailing slash. Defaults to `usual`.
    pub(super) fn api(&mut self, usual: &str) -> Option<String> {
        let (at, url) = self.options.text("api").unwrap_or((self.options.at(), usual));
        self.check_url(at, "api", url).then(|| url.trim_end_matches('/').to_owned())
    }

    /// Reads a URL that is no secret and has no default.
    pub(super) fn required_endpoint(&mut self, key: &'static str) -> Option<String> {
        let (at, url) = self.options.required(key)?;
        self.check_url(at, key, url).then(|| url.to_owned())
    }

    /// Reads the channel's own recipients, if it has any, and lets it be addressed to people.
    pub(super) fn read_recipients(&mut self, form: AddressForm) {
        let AddressForm { key, example, most, .. } = form;
        let written = self.options.texts(key);
        if let Some((at, _)) = written.get(most) {
            self.options.fault(*at, format_args!("`{key}` names at most {most}; write a list of channels for more"));
        }
        for (at, address) in written {
            if !form.accepts(address) {
                self.options.fault(at, format_args!("`{key}` has an address that is not like {example}"));
            }
            self.recipients.own.push(address.to_owned());
        }
        self.recipients.form = Some(form);
    }

    /// Whether the text is a valid header value that cannot inject another header.
    pub(super) fn is_header_value(text: &str) -> bool {
        text.bytes().all(|byte| (b' '..=b'~').contains(&byte))
    }

    /// Like [`Settings::required`], and also returns its position.
    pub(super) fn required_at(&mut self, keys: SecretKeys) -> Option<(Place, Secret)> {
        let known = self.options.faults().len();
        let found = self.secret_at(keys);
        if found.is_none() && self.options.faults().len() == known {
            let at = self.options.at();
            self.options.fault(at, format_args!("`{}` or `{}` is missing", keys.0, keys.1));
        }
        found
    }

    /// Like [`Settings::secret`], and also returns its position.
    pub(super) fn secret_at(&mut self, (key, file): SecretKeys) -> Option<(Place, Secret)> {
        let (at, source) = match SecretSource::read([key, file], |key| self.options.text(key)) {
            Ok(found) => found?,
            Err(both) => {
                self.options.fault(both.text_at, format_args!("`{key}` and `{file}` are alternatives; set only one"));
                return None;
            }
        };
        let text = match source {
            SecretSource::Text(secret) => secret.reveal().to_owned(),
            SecretSource::File(path) => match (self.files)(&path.to_string_lossy()) {
                Ok(text) => text.trim_end_matches(['\r', '\n']).to_owned(),
                Err(why) => {
                    self.options.fault(at, format_args!("`{file}`: {why}"));
                    return None;
                }
            },
        };
        self.checked(at, key, text)
    }

    /// Rejects secrets that cannot be sent in a URL or header. The error does not quote the secret.
    fn checked(&mut self, at: Place, key: &str, text: String) -> Option<(Place, Secret)> {
        if text.is_empty() || !text.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ') {
            self.options.fault(at, format_args!("`{key}` must be one line of printable ASCII"));
            return None;
        }
        let secret = Secret::new(text);
        self.secrets.push(secret.clone());
        Some((at, secret))
    }

    fn check_url(&mut self, at: Place, key: &str, url: &str) -> bool {
        let host = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
        let host = host.and_then(|host| host.split(['/', '?', '#']).next());
        let good = url.bytes().all(|byte| byte.is_ascii_graphic())
            && host.is_some_and(|host| !host.is_empty() && !host.contains('@'));
        if !good {
            let form = "is an address that begins with https:// or http://, without a user in it";
            self.options.fault(at, format_args!("`{key}` {form}"));
        }
        self.urls.push(Secret::new(url));
        good
    }
}
