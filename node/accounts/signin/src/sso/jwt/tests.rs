//! Tests that invalid ID tokens are rejected, each next to a valid one.

use aws_lc_rs::hmac;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{EcdsaKeyPair, Ed25519KeyPair, KeyPair};
use serde_json::json;

use super::*;

fn encode(bytes: impl AsRef<[u8]>) -> String {
    BASE64URL_NOPAD.encode(bytes.as_ref())
}

fn token<S: AsRef<[u8]>>(header: Value, sign: impl Fn(&[u8]) -> S) -> String {
    let signed = format!("{}.{}", encode(header.to_string()), encode(r#"{"sub":"1"}"#));
    format!("{signed}.{}", encode(sign(signed.as_bytes())))
}

fn keys(keys: Value) -> KeySet {
    serde_json::from_value(json!({ "keys": keys })).unwrap()
}

#[test]
fn only_the_providers_signature_counts() {
    let [pair, other] = [1, 2].map(|seed| Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap());
    let public = encode(pair.public_key());
    let set = keys(json!([
        { "kty": "OKP", "crv": "Ed25519", "kid": "a", "x": public },
        { "kty": "OKP", "crv": "Ed25519", "kid": "b", "x": encode(other.public_key()), "use": "enc" },
        { "kty": "oct", "kid": "c", "k": public },
    ]));
    let good = token(json!({ "alg": "EdDSA", "kid": "a" }), |signed| pair.sign(signed));
    assert_eq!(set.verify(&good).unwrap()["sub"], "1");
    assert!(set.verify(&token(json!({ "alg": "EdDSA" }), |signed| pair.sign(signed))).is_some());

    let shared = hmac::Key::new(hmac::HMAC_SHA256, pair.public_key().as_ref());
    for (why, bad) in [
        ("unsigned", token(json!({ "alg": "none" }), |_| [])),
        ("the public key as a secret", token(json!({ "alg": "HS256" }), |signed| hmac::sign(&shared, signed))),
        ("another key", token(json!({ "alg": "EdDSA", "kid": "a" }), |signed| other.sign(signed))),
        ("a key for encryption", token(json!({ "alg": "EdDSA", "kid": "b" }), |signed| other.sign(signed))),
        ("another algorithm", token(json!({ "alg": "RS256", "kid": "a" }), |signed| pair.sign(signed))),
        ("an unknown extension", token(json!({ "alg": "EdDSA", "crit": ["x"] }), |signed| pair.sign(signed))),
        ("changed claims", good.replace(&encode(r#"{"sub":"1"}"#), &encode(r#"{"sub":"2"}"#))),
        ("no token", "..".to_owned()),
    ] {
        assert!(set.verify(&bad).is_none(), "{why}");
    }
}

#[test]
fn elliptic_curve_keys_verify() {
    for (alg, crv, signing) in [
        ("ES256", "P-256", &signature::ECDSA_P256_SHA256_FIXED_SIGNING),
        ("ES384", "P-384", &signature::ECDSA_P384_SHA384_FIXED_SIGNING),
    ] {
        let pair = EcdsaKeyPair::generate(signing).unwrap();
        let point = &pair.public_key().as_ref()[1..];
        let (x, y) = point.split_at(point.len() / 2);
        let set = keys(json!([{ "kty": "EC", "crv": crv, "x": encode(x), "y": encode(y) }]));
        let signed = token(json!({ "alg": alg }), |signed| pair.sign(&SystemRandom::new(), signed).unwrap());
        assert!(set.verify(&signed).is_some(), "{alg}");
    }
}

#[test]
fn every_claim_is_checked() {
    let expected = Expected { issuer: "https://id.example", client_id: "vigil", nonce: Some("n"), now_s: 1_000 };
    let check = |changes: &Value| {
        let good = json!({ "iss": "https://id.example", "aud": "vigil", "exp": 1_300, "iat": 1_000, "nonce": "n", "sub": "1" });
        let mut claims = good.as_object().unwrap().clone();
        claims.extend(changes.as_object().unwrap().clone());
        expected.check(&claims).is_ok()
    };
    for good in [json!({}), json!({ "aud": ["x", "vigil"], "azp": "vigil" }), json!({ "exp": 950, "iat": 1_050 })] {
        assert!(check(&good), "{good}");
    }
    for bad in [
        json!({ "iss": "https://id.example/" }),
        json!({ "aud": "x" }),
        json!({ "aud": ["x", "vigil"] }),
        json!({ "aud": "x", "azp": "vigil" }),
        json!({ "azp": "x" }),
        json!({ "exp": 900 }),
        json!({ "exp": null }),
        json!({ "iat": 1_100 }),
        json!({ "nbf": 1_100 }),
        json!({ "nonce": "m" }),
        json!({ "nonce": null }),
        json!({ "sub": "" }),
    ] {
        assert!(!check(&bad), "{bad}");
    }
}
