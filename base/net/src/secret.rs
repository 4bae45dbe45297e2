//! Secrets in settings, which must never appear in logs, errors or test output.

use std::fmt;
use std::path::PathBuf;

/// A password, key, token, or a URL that contains one. It cannot be displayed or serialized.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// What is shown in place of a secret.
    pub const MASK: &str = "***";

    pub fn new(text: impl Into<String>) -> Secret {
        Secret(text.into())
    }

    /// Returns the secret's text, for building a request.
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Secret::MASK)
    }
}

/// Returns whether the name of a setting or parameter suggests that its value is a secret.
pub fn names_a_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    ["secret", "password", "token", "key", "authorization", "credentials"].iter().any(|word| name.contains(word))
}

/// Where a pair of settings such as `password` and `password_file` says that a secret is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretSource {
    Text(Secret),
    /// Whoever reads it anew for each use lets it be rotated.
    File(PathBuf),
}

/// Both settings of a pair are given.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("set either `{}` or `{}`", keys[0], keys[1])]
pub struct BothSet<Place> {
    keys: [&'static str; 2],
    pub text_at: Place,
    pub file_at: Place,
}

impl SecretSource {
    /// Reads the keys for the text and for the file. `lookup` returns the position and value of a key, if it is set.
    pub fn read<'t, Place>(
        keys: [&'static str; 2],
        lookup: impl FnMut(&'static str) -> Option<(Place, &'t str)>,
    ) -> Result<Option<(Place, SecretSource)>, BothSet<Place>> {
        match keys.map(lookup) {
            [None, None] => Ok(None),
            [Some((at, text)), None] => Ok(Some((at, SecretSource::Text(Secret::new(text))))),
            [None, Some((at, path))] => Ok(Some((at, SecretSource::File(path.into())))),
            [Some((text_at, _)), Some((file_at, _))] => Err(BothSet { keys, text_at, file_at }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(set: &[&str]) -> Result<Option<(usize, SecretSource)>, BothSet<usize>> {
        SecretSource::read(["key", "key_file"], |key| Some((set.iter().position(|it| *it == key)?, "tulip")))
    }

    #[test]
    fn a_secret_is_a_text_or_a_file() {
        assert_eq!(read(&[]), Ok(None));
        assert_eq!(read(&["key"]), Ok(Some((0, SecretSource::Text(Secret::new("tulip"))))));
        assert_eq!(read(&["url", "key_file"]), Ok(Some((1, SecretSource::File("tulip".into())))));
        assert_eq!(read(&["key", "key_file"]).unwrap_err().to_string(), "set either `key` or `key_file`");
    }

    #[test]
    fn a_secret_is_not_printed() {
        assert_eq!(format!("{:?}", read(&["key"])), "Ok(Some((0, Text(***))))");
    }
}
