//! Approvals, which are signatures over a plan's digest, and the keys that make them.

use std::fmt;
use std::str::FromStr;

use data_encoding::BASE64URL_NOPAD;
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Digest, Plan};

const SECRET_PREFIX: &str = "vigil-approval-secret:";

/// A signature over a plan. It names no person: the executor's file says whose key it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[schemars(rename = "PlanSignature")]
pub enum Approval {
    /// Made with a key file. The key is `ed25519:…`, and the signature is in base64url.
    Key { key: String, signature: String },
    /// The JSON form of what `navigator.credentials.get` returns for the plan's challenge.
    Passkey { credential: serde_json::Value },
}

/// The content of a person's key file.
pub struct SecretKey(SigningKey);

/// A key as the executor's file lists it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PublicKey {
    /// `ed25519:KEY`
    File(VerifyingKey),
    /// `passkey:ALGORITHM:ID:KEY:ORIGIN`
    Passkey(PasskeyKey),
}

/// The public half of a passkey. Binary values are in base64url.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasskeyKey {
    /// The COSE number.
    pub algorithm: i32,
    pub id: String,
    /// SubjectPublicKeyInfo.
    pub public_key: String,
    /// Where the person opens Vigil, such as `https://logs.example:8443`.
    pub origin: String,
}

/// The messages never repeat the text, which may be a secret in the wrong place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error("this is not a key file for approvals")]
    Secret,
    #[error("expected a public key: `ed25519:KEY` or `passkey:ALGORITHM:ID:KEY:ORIGIN`")]
    Public,
}

impl SecretKey {
    /// The seed must be random.
    pub fn from_seed(seed: [u8; 32]) -> SecretKey {
        SecretKey(SigningKey::from_bytes(&seed))
    }

    pub fn to_file_text(&self) -> String {
        format!("{SECRET_PREFIX}{}\n", BASE64URL_NOPAD.encode(self.0.as_bytes()))
    }

    pub fn public(&self) -> PublicKey {
        PublicKey::File(self.0.verifying_key())
    }

    pub fn approve(&self, plan: &Plan) -> Approval {
        let signature = self.0.sign(&plan.digest().0);
        Approval::Key { key: self.public().to_string(), signature: BASE64URL_NOPAD.encode(&signature.to_bytes()) }
    }
}

impl FromStr for SecretKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<SecretKey, KeyError> {
        let seed = text.trim().strip_prefix(SECRET_PREFIX).and_then(decode);
        seed.map(SecretKey::from_seed).ok_or(KeyError::Secret)
    }
}

impl PublicKey {
    /// Whether this key made the approval of this digest. `passkey_signed` checks a WebAuthn response for a challenge,
    /// which takes more cryptography than a pure crate links.
    pub fn signed(
        &self,
        approval: &Approval,
        digest: &Digest,
        passkey_signed: impl Fn(&PasskeyKey, &str, &serde_json::Value) -> bool,
    ) -> bool {
        match (self, approval) {
            (PublicKey::File(own), Approval::Key { key, signature }) => {
                let is_own = key.strip_prefix("ed25519:").and_then(decode) == Some(own.to_bytes());
                let is_valid = |bytes| own.verify_strict(&digest.0, &Signature::from_bytes(&bytes)).is_ok();
                is_own && decode(signature).is_some_and(is_valid)
            }
            (PublicKey::Passkey(own), Approval::Passkey { credential }) => {
                credential["id"] == own.id && passkey_signed(own, &digest.challenge(), credential)
            }
            _ => false,
        }
    }

    /// Whether one secret signs for both, even if they are listed for different origins.
    pub fn shares_secret_with(&self, other: &PublicKey) -> bool {
        match (self, other) {
            (PublicKey::Passkey(one), PublicKey::Passkey(other)) => one.public_key == other.public_key,
            _ => self == other,
        }
    }
}

impl FromStr for PublicKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<PublicKey, KeyError> {
        let parts: Vec<&str> = text.splitn(5, ':').collect();
        match parts[..] {
            ["ed25519", key] => {
                let key = decode(key).and_then(|bytes| VerifyingKey::from_bytes(&bytes).ok());
                key.filter(|key| !key.is_weak()).map(PublicKey::File).ok_or(KeyError::Public)
            }
            ["passkey", algorithm, id, key, origin] if origin.contains("://") => Ok(PublicKey::Passkey(PasskeyKey {
                algorithm: algorithm.parse().map_err(|_| KeyError::Public)?,
                id: id.to_owned(),
                public_key: key.to_owned(),
                origin: origin.trim_end_matches('/').to_owned(),
            })),
            _ => Err(KeyError::Public),
        }
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PublicKey::File(key) => write!(out, "ed25519:{}", BASE64URL_NOPAD.encode(key.as_bytes())),
            PublicKey::Passkey(PasskeyKey { algorithm, id, public_key, origin }) => {
                write!(out, "passkey:{algorithm}:{id}:{public_key}:{origin}")
            }
        }
    }
}

impl PasskeyKey {
    /// The host name that the passkey is bound to.
    pub fn host(&self) -> &str {
        let authority = self.origin.split_once("://").map_or("", |(_, rest)| rest);
        authority.split_once(':').map_or(authority, |(host, _)| host)
    }
}

fn decode<const N: usize>(text: &str) -> Option<[u8; N]> {
    BASE64URL_NOPAD.decode(text.as_bytes()).ok()?.try_into().ok()
}
