//! Tests of second factors: one-time codes, recovery codes and passkeys.

use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64URL_NOPAD;
use rcgen::{KeyPair, PublicKeyData, SigningKey};
use serde_json::{Value, json};

use super::{Node, OTHER_PASSWORD, PASSWORD, ok, refused, step, text, totp};

fn codes(answer: &Value) -> Vec<String> {
    serde_json::from_value(answer["recovery_codes"].clone()).expect("recovery codes")
}

/// Sets up TOTP with the code of `step`, and returns the secret and the recovery codes.
fn enrol(node: &Node, session: &str, step: u64) -> (String, Vec<String>) {
    let secret = text(&node.post("/v1/account/totp", session, &json!({"password": PASSWORD})), "secret");
    let confirmed = ok(&node.post("/v1/account/totp/confirm", session, &json!({"code": totp(&secret, step)})));
    (secret, codes(&confirmed))
}

#[test]
fn each_code_works_once_and_never_without_the_password() {
    let node = Node::start(&[]);
    let session = node.admin();
    let now = step();
    let (secret, recovery) = enrol(&node, &session, now);
    let next = totp(&secret, now + 1);
    refused(&node.login("ada", PASSWORD, ""), "second_factor_needed");
    refused(&node.login("ada", OTHER_PASSWORD, &next), "sign_in_failed");
    refused(&node.login("ada", PASSWORD, &totp(&secret, now)), "wrong_second_factor");
    let passed = std::thread::scope(|scope| {
        let racers = [(); 2].map(|()| scope.spawn(|| node.login("ada", PASSWORD, &next).status));
        racers.map(|racer| racer.join().expect("no panic")).iter().filter(|status| **status == 200).count()
    });
    assert_eq!(passed, 1);

    ok(&node.login("ada", PASSWORD, &recovery[0].to_uppercase()));
    refused(&node.login("ada", PASSWORD, &recovery[0]), "wrong_second_factor");
    assert_eq!(ok(&node.get("/v1/account/factors", &session))["recovery_codes_left"], 9);
    let is_unfinished = |row: &&Value| row["event.action"] == "user.login" && row["event.outcome"] == "unknown";
    assert_eq!(node.audit(&session).iter().filter(is_unfinished).count(), 1, "the password alone is audited");
    let recorded = format!("{:?} {}", node.audit(&session), node.process.printed());
    assert!(!recorded.contains(&secret) && !recorded.contains(&recovery[0]), "{recorded}");
}

#[test]
fn a_session_alone_changes_no_factor() {
    let node = Node::start(&[]);
    let session = node.admin();
    refused(&node.post("/v1/account/totp/confirm", &session, &json!({"code": "123456"})), "not_begun");
    let (_, old) = enrol(&node, &session, step());
    let order =
        |code: &str| json!({"password": PASSWORD, "code": code, "new_password": OTHER_PASSWORD, "factor": "totp"});
    for path in ["totp", "password", "recovery-codes", "factors/remove"] {
        refused(&node.post(&format!("/v1/account/{path}"), &session, &order("")), "second_factor_needed");
    }
    let new = codes(&ok(&node.post("/v1/account/recovery-codes", &session, &order(&old[0]))));
    refused(&node.login("ada", PASSWORD, &old[1]), "wrong_second_factor");
    ok(&node.post("/v1/account/factors/remove", &session, &order(&new[0])));
    ok(&node.login("ada", PASSWORD, ""));
}

#[test]
fn a_reset_keeps_the_second_factor_by_default() {
    let node = Node::start(&[]);
    let admin = node.admin();
    ok(&node.accept(&node.invite(&admin, "bob"), PASSWORD));
    enrol(&node, &text(&node.login("bob", PASSWORD, ""), "session"), step());
    for (remove, status) in [(false, 401), (true, 200)] {
        let reset = node.post("/v1/users/bob/invitation", &admin, &json!({"remove_second_factors": remove}));
        ok(&node.accept(&text(&reset, "invitation"), OTHER_PASSWORD));
        assert_eq!(node.login("bob", OTHER_PASSWORD, "").status, status);
    }
}

#[test]
fn a_required_second_factor_is_set_up_before_the_first_session() {
    let node = Node::start(&[("VIGIL_ACCOUNTS__SECOND_FACTOR", "required")]);
    refused(&node.login("ada", PASSWORD, "123456"), "not_begun");
    let offer = node.login("ada", PASSWORD, "");
    refused(&offer, "second_factor_setup");
    let code = totp(offer.json()["totp"]["secret"].as_str().expect("a secret"), step());
    let signed_in = node.login("ada", PASSWORD, &code);
    let removal = json!({"password": PASSWORD, "code": codes(&ok(&signed_in))[0], "factor": "totp"});
    refused(&node.post("/v1/account/factors/remove", &text(&signed_in, "session"), &removal), "last_factor");
}

/// Returns the credential with which a browser at `https://logs.example` responds to these options.
fn credential(key: &KeyPair, kind: &str, options: &Value) -> Value {
    let client = json!({"type": kind, "challenge": options["challenge"], "origin": "https://logs.example"}).to_string();
    let data = [digest(&SHA256, b"logs.example").as_ref(), &[1, 0, 0, 0, 0]].concat();
    let signature = key.sign(&[&data, digest(&SHA256, client.as_bytes()).as_ref()].concat()).expect("signed");
    let encode = |bytes: &[u8]| BASE64URL_NOPAD.encode(bytes);
    json!({"id": "a2V5", "response": {
        "clientDataJSON": encode(client.as_bytes()), "authenticatorData": encode(&data), "signature": encode(&signature),
        "publicKey": encode(&key.subject_public_key_info()), "publicKeyAlgorithm": -7,
    }})
}

#[test]
fn a_passkey_answers_each_challenge_once_and_is_never_the_only_way_in() {
    let node = Node::start(&[("VIGIL_WEB__PUBLIC_URL", "https://logs.example")]);
    let session = node.admin();
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
    let options = ok(&node.post("/v1/account/passkeys/options", &session, &json!({"password": PASSWORD})));
    let created = json!({"credential": credential(&key, "webauthn.create", &options), "label": "laptop"});
    let recovery = codes(&ok(&node.post("/v1/account/passkeys", &session, &created)));
    refused(&node.post("/v1/account/passkeys", &session, &created), "not_begun");

    let challenge = || node.login("ada", PASSWORD, "").json()["second_factor"]["passkey"].clone();
    let login = json!({"name": "ada", "password": PASSWORD, "passkey": credential(&key, "webauthn.get", &challenge())});
    ok(&node.post("/v1/auth/login", "", &login));
    refused(&node.post("/v1/auth/login", "", &login), "wrong_second_factor");
    challenge();
    refused(&node.post("/v1/auth/login", "", &login), "wrong_second_factor");

    let answers: Vec<Value> = recovery.iter().map(|code| ok(&node.login("ada", PASSWORD, code))).collect();
    assert!(answers[8]["recovery_codes"].is_null());
    ok(&node.login("ada", PASSWORD, &codes(&answers[9])[0]));
}
