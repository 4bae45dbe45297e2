//! Passkeys (WebAuthn) for signing in and approving actions: builds the browser's options and verifies its responses.
//!
//! Messages have the JSON form of `PublicKeyCredential.toJSON()`, in which the browser has already converted the public
//! key. No attestation is requested, so no CBOR is parsed. Signatures are verified by aws-lc.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::signature::{self, ParsedPublicKey, VerificationAlgorithm};
use data_encoding::BASE64URL_NOPAD;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// ES256, EdDSA and RS256, by their COSE numbers.
const ALGORITHMS: [(i32, &dyn VerificationAlgorithm); 3] = [
    (-7, &signature::ECDSA_P256_SHA256_ASN1),
    (-8, &signature::ED25519),
    (-257, &signature::RSA_PKCS1_2048_8192_SHA256),
];
/// The authenticator data flag that shows that the user touched the authenticator.
const USER_PRESENT: u8 = 1;
/// Encoded length of a 1,023-byte credential id, the maximum in WebAuthn.
const ID_CHARS_MAX: usize = 1_364;
/// Maximum encoded length of a public key; enough for 8,192-bit RSA.
const KEY_CHARS_MAX: usize = 1_500;

/// A registered passkey. Binary values are base64url.
#[derive(Clone, Serialize, Deserialize)]
pub struct Passkey {
    pub id: String,
    /// The name chosen by its owner.
    pub label: String,
    /// The host name that it is bound to.
    pub host: String,
    /// The COSE number.
    pub algorithm: i32,
    /// SubjectPublicKeyInfo.
    pub public_key: String,
}

/// The result of `navigator.credentials.create` or `get`.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "PasskeyCredential")]
pub struct Credential {
    pub id: String,
    response: Answer,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
#[schemars(rename = "AuthenticatorResponse")]
struct Answer {
    #[serde(rename = "clientDataJSON")]
    client_data: String,
    authenticator_data: String,
    signature: String,
    public_key: String,
    public_key_algorithm: i32,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClientData {
    r#type: String,
    challenge: String,
    origin: String,
    #[serde(default)]
    cross_origin: bool,
}

/// One registration or sign-in: its origin and host, and the challenge that the node issued.
pub struct Ceremony<'a> {
    pub origin: &'a str,
    pub host: &'a str,
    pub challenge: &'a str,
}

impl Ceremony<'_> {
    /// For `PublicKeyCredential.parseCreationOptionsFromJSON`.
    pub fn creation_options(&self, person: &str, name: &str, known: &[Passkey]) -> Value {
        json!({
            "challenge": self.challenge,
            "rp": {"id": self.host, "name": "Vigil"},
            "user": {"id": BASE64URL_NOPAD.encode(person.as_bytes()), "name": name, "displayName": name},
            "pubKeyCredParams": ALGORITHMS.map(|(number, _)| json!({"type": "public-key", "alg": number})),
            "excludeCredentials": self.descriptors(known),
            "attestation": "none",
        })
    }

    /// For `PublicKeyCredential.parseRequestOptionsFromJSON`; `None` if no passkey is bound to this host.
    pub fn request_options(&self, known: &[Passkey]) -> Option<Value> {
        let allowed = Some(self.descriptors(known)).filter(|allowed| !allowed.is_empty())?;
        Some(json!({"challenge": self.challenge, "rpId": self.host, "allowCredentials": allowed}))
    }

    fn descriptors(&self, known: &[Passkey]) -> Vec<Value> {
        known
            .iter()
            .filter(|key| key.host == self.host)
            .map(|key| json!({"type": "public-key", "id": key.id}))
            .collect()
    }

    /// Validates and returns the passkey created in this ceremony.
    pub fn register(&self, credential: &Credential, label: &str) -> Option<Passkey> {
        let Credential { id, response } = credential;
        self.signed_bytes(response, "webauthn.create")?;
        let passkey = Passkey {
            id: id.clone(),
            label: label.to_owned(),
            host: self.host.to_owned(),
            algorithm: response.public_key_algorithm,
            public_key: response.public_key.clone(),
        };
        let fits = (1..=ID_CHARS_MAX).contains(&id.len()) && passkey.public_key.len() <= KEY_CHARS_MAX;
        (fits && decode(id).is_some() && passkey.is_usable()).then_some(passkey)
    }

    /// Whether one of these passkeys signed the challenge. The signature counter is not used: synchronised passkeys
    /// have none.
    pub fn verify(&self, credential: &Credential, known: &[Passkey]) -> Option<()> {
        let passkey = known.iter().find(|key| key.id == credential.id && key.host == self.host)?;
        let signed = self.signed_bytes(&credential.response, "webauthn.get")?;
        passkey.parsed()?.verify_sig(&signed, &decode(&credential.response.signature)?).ok()
    }

    /// Returns the bytes that the authenticator signs, if the response belongs to this ceremony.
    fn signed_bytes(&self, answer: &Answer, kind: &str) -> Option<Vec<u8>> {
        let client_bytes = decode(&answer.client_data)?;
        let data = decode(&answer.authenticator_data)?;
        let client: ClientData = serde_json::from_slice(&client_bytes).ok()?;
        // Layout: host hash, flags, four-byte counter.
        let host_hash = data.get(..32)?;
        let flags = data.get(32..37)?[0];
        let belongs = client.r#type == kind
            && verify_slices_are_equal(client.challenge.as_bytes(), self.challenge.as_bytes()).is_ok()
            && client.origin == self.origin
            && !client.cross_origin
            && host_hash == digest(&SHA256, self.host.as_bytes()).as_ref()
            && flags & USER_PRESENT != 0;
        belongs.then(|| [&data, digest(&SHA256, &client_bytes).as_ref()].concat())
    }
}

impl Passkey {
    /// Whether the algorithm is supported, and the public key fits it.
    pub fn is_usable(&self) -> bool {
        self.parsed().is_some()
    }

    fn parsed(&self) -> Option<ParsedPublicKey> {
        let (_, algorithm) = ALGORITHMS.iter().find(|(number, _)| *number == self.algorithm)?;
        ParsedPublicKey::new(*algorithm, decode(&self.public_key)?).ok()
    }
}

fn decode(text: &str) -> Option<Vec<u8>> {
    BASE64URL_NOPAD.decode(text.as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use rcgen::{KeyPair, PublicKeyData, SigningKey};

    use super::*;

    const CEREMONY: Ceremony<'_> = Ceremony { origin: "https://logs.example", host: "logs.example", challenge: "abc" };

    /// Builds a browser response with one member of the client data replaced.
    fn answer(key: &KeyPair, kind: &str, change: (&str, Value), host: &str, flags: u8) -> Credential {
        let mut client = json!({"type": kind, "challenge": "abc", "origin": "https://logs.example"});
        client[change.0] = change.1;
        let client = client.to_string().into_bytes();
        let data = [digest(&SHA256, host.as_bytes()).as_ref(), &[flags, 0, 0, 0, 0]].concat();
        let signature = key.sign(&[&data, digest(&SHA256, &client).as_ref()].concat()).expect("signed");
        let [client_data, authenticator_data, signature, public_key] =
            [client, data, signature, key.subject_public_key_info()].map(|bytes| BASE64URL_NOPAD.encode(&bytes));
        let response = Answer { client_data, authenticator_data, signature, public_key, public_key_algorithm: 0 };
        Credential { id: "aWQ".to_owned(), response }
    }

    #[test]
    fn a_passkey_signs_in_only_for_its_challenge_origin_and_host() {
        let nothing = || ("other", Value::Null);
        for (number, algorithm) in
            [(-7, &rcgen::PKCS_ECDSA_P256_SHA256), (-8, &rcgen::PKCS_ED25519), (-257, &rcgen::PKCS_RSA_SHA256)]
        {
            let key = KeyPair::generate_for(algorithm).expect("a key");
            let mut created = answer(&key, "webauthn.create", nothing(), "logs.example", 1);
            assert!(CEREMONY.register(&created, "laptop").is_none(), "an unknown algorithm");
            created.response.public_key_algorithm = number;
            let known = [CEREMONY.register(&created, "laptop").expect("registered")];
            let passes = |key, change, host, flags| {
                CEREMONY.verify(&answer(key, "webauthn.get", change, host, flags), &known).is_some()
            };
            assert!(passes(&key, nothing(), "logs.example", 1));
            for change in [
                ("type", json!("webauthn.create")),
                ("challenge", json!("abd")),
                ("origin", json!("https://logs.example:8443")),
                ("crossOrigin", json!(true)),
            ] {
                assert!(!passes(&key, change, "logs.example", 1));
            }
            assert!(!passes(&key, nothing(), "other.example", 1));
            assert!(!passes(&key, nothing(), "logs.example", 0), "the user was not present");
            let other = KeyPair::generate().expect("a key");
            assert!(!passes(&other, nothing(), "logs.example", 1));
        }
    }
}
