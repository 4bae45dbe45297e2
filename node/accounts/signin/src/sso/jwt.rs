//! Verifies an OpenID Connect ID token: its signature against the provider's keys, then its claims.

#[cfg(test)]
mod tests;

use aws_lc_rs::signature::{self, RsaPublicKeyComponents, UnparsedPublicKey};
use data_encoding::BASE64URL_NOPAD;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::constant_time::is_same;

/// Seconds by which the provider's clock may differ from this node's.
const CLOCK_SKEW_S: f64 = 60.0;
/// The limit of OpenID Connect Core.
const SUBJECT_BYTES_MAX: usize = 255;

pub(super) type Claims = Map<String, Value>;

/// The provider's public keys (JWKS).
#[derive(Deserialize)]
pub(super) struct KeySet {
    #[serde(default, deserialize_with = "readable_keys")]
    pub(super) keys: Vec<Key>,
}

/// Skips the keys that cannot be read, as RFC 7517 asks, so that they do not void the others.
fn readable_keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Key>, D::Error> {
    let keys = Vec::<Value>::deserialize(deserializer)?;
    Ok(keys.into_iter().filter_map(|key| Key::deserialize(key).ok()).collect())
}

/// A JSON Web Key. Fields that do not apply to the key type are empty.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Key {
    kty: String,
    kid: Option<String>,
    alg: Option<String>,
    #[serde(rename = "use")]
    usage: Option<String>,
    crv: String,
    n: String,
    e: String,
    x: String,
    y: String,
}

#[derive(Deserialize)]
struct Header {
    alg: String,
    kid: Option<String>,
    crit: Option<Value>,
}

/// The expected claim values.
pub(super) struct Expected<'a> {
    pub(super) issuer: &'a str,
    pub(super) client_id: &'a str,
    /// The device flow has none.
    pub(super) nonce: Option<&'a str>,
    pub(super) now_s: i64,
}

impl KeySet {
    /// Returns the claims of `token` if one of these keys signed it.
    pub(super) fn verify(&self, token: &str) -> Option<Claims> {
        let (signed, signature) = token.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let header: Header = json(header).filter(|header: &Header| header.crit.is_none())?;
        let signature = bytes(signature)?;
        let mut keys = self.keys.iter().filter(|key| key.fits(&header));
        keys.find_map(|key| key.verify(&header.alg, signed.as_bytes(), &signature))?;
        json(claims)
    }
}

impl Key {
    fn fits(&self, header: &Header) -> bool {
        (header.kid.is_none() || header.kid == self.kid)
            && self.usage.as_ref().is_none_or(|usage| usage == "sig")
            && self.alg.as_ref().is_none_or(|alg| *alg == header.alg)
    }

    /// Only asymmetric algorithms are listed, each with its type of key: `none` and HMAC never verify.
    fn verify(&self, algorithm: &str, message: &[u8], proof: &[u8]) -> Option<()> {
        let rsa = |parameters| {
            // Some providers pad the modulus with a zero byte.
            let number = |text| Some(bytes(text)?.into_iter().skip_while(|byte| *byte == 0).collect::<Vec<u8>>());
            RsaPublicKeyComponents { n: number(&self.n)?, e: number(&self.e)? }.verify(parameters, message, proof).ok()
        };
        let ecdsa = |curve: &'static signature::EcdsaVerificationAlgorithm| {
            let point = [vec![4], bytes(&self.x)?, bytes(&self.y)?].concat();
            UnparsedPublicKey::new(curve, point).verify(message, proof).ok()
        };
        match (algorithm, self.kty.as_str(), self.crv.as_str()) {
            ("RS256", "RSA", _) => rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            ("RS384", "RSA", _) => rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            ("RS512", "RSA", _) => rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            ("PS256", "RSA", _) => rsa(&signature::RSA_PSS_2048_8192_SHA256),
            ("ES256", "EC", "P-256") => ecdsa(&signature::ECDSA_P256_SHA256_FIXED),
            ("ES384", "EC", "P-384") => ecdsa(&signature::ECDSA_P384_SHA384_FIXED),
            ("EdDSA" | "Ed25519", "OKP", "Ed25519") => {
                UnparsedPublicKey::new(&signature::ED25519, bytes(&self.x)?).verify(message, proof).ok()
            }
            _ => None,
        }
    }
}

impl Expected<'_> {
    /// Validates the claims and returns the subject. The error completes the sentence "the ID token …".
    pub(super) fn check<'c>(&self, claims: &'c Claims) -> Result<&'c str, &'static str> {
        let text = |name| claims.get(name).and_then(Value::as_str);
        let time = |name| claims.get(name).and_then(Value::as_f64);
        if text("iss") != Some(self.issuer) {
            return Err("is from another issuer");
        }
        let audience = texts(claims.get("aud"));
        let is_ours = match claims.get("azp") {
            Some(party) => party == self.client_id && audience.contains(&self.client_id),
            None => audience == [self.client_id],
        };
        if !is_ours {
            return Err("is for another client");
        }
        let now = self.now_s as f64;
        if time("exp").is_none_or(|expires| expires + CLOCK_SKEW_S <= now) {
            return Err("has expired; compare the clocks of node and provider");
        }
        if time("iat").is_none_or(|issued| issued.max(time("nbf").unwrap_or(issued)) - CLOCK_SKEW_S > now) {
            return Err("is not valid yet; compare the clocks of node and provider");
        }
        if self.nonce.is_some_and(|nonce| !is_same(nonce, text("nonce").unwrap_or_default())) {
            return Err("belongs to another sign-in");
        }
        text("sub").filter(|subject| (1..=SUBJECT_BYTES_MAX).contains(&subject.len())).ok_or("names no subject")
    }
}

/// Returns the values of a claim that is a string or a list of strings.
pub(super) fn texts(claim: Option<&Value>) -> Vec<&str> {
    match claim {
        Some(Value::Array(items)) => items.iter().filter_map(Value::as_str).collect(),
        other => other.and_then(Value::as_str).into_iter().collect(),
    }
}

fn bytes(text: &str) -> Option<Vec<u8>> {
    BASE64URL_NOPAD.decode(text.trim_end_matches('=').as_bytes()).ok()
}

fn json<T: DeserializeOwned>(text: &str) -> Option<T> {
    T::deserialize(parse_json(&bytes(text)?)?).ok()
}

/// Parses a provider's JSON. Some write `null` for what they should omit, so such members are dropped.
pub(super) fn parse_json(bytes: &[u8]) -> Option<Value> {
    let mut value = serde_json::from_slice(bytes).ok()?;
    drop_nulls(&mut value);
    Some(value)
}

/// The parser limits the depth.
fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(drop_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}
