//! The built-in names of secrets, and names that only resemble them.
//!
//! An entry matches the end of a name, ignoring case and separators; the longest match wins. It must start a word
//! unless it begins with `*`.

use super::NameClass;

#[rustfmt::skip]
pub(super) const NAMES: &[(NameClass, &[&str])] = &[
    (NameClass::Password, &[
        "*password", "*passwd", "*pwd", "*pass phrase", "*pass code", "pass word", "psw", "pswd", "passw", "psk",
        "pw hash", "pwd hash", "pass hash", "nt hash", "ntlm hash", "rootpw", "bindpw", "requirepass", "masterauth",
        "*storepass", "keypass", "sshpass", "dbpass", "userpass", "pgpass", "security answer", "secret answer",
        "seed phrase", "recovery phrase", "recovery code", "recovery codes", "backup code", "backup codes",
        "snmp community", "community string", "rocommunity", "rwcommunity", "isakmp key",
        "*passwort", "*kennwort", "*wachtwoord", "mot de passe", "mdp", "contraseña", "contrasena", "senha",
        "palavra passe", "parola", "hasło", "haslo", "heslo", "geslo", "lozinka", "jelszó", "jelszo", "lösenord",
        "losenord", "passord", "adgangskode", "salasana", "şifre", "sifre", "kata sandi", "mật khẩu", "пароль",
        "парола", "*密码", "*密碼", "*口令", "*パスワード", "*비밀번호", "סיסמה", "كلمة المرور",
        "contrasenya", "wagwoord", "slaptažodis", "parool", "lykilorð", "κωδικός", "*암호", "*รหัสผ่าน", "पासवर्ड",
        "رمز عبور",
    ]),
    (NameClass::Pass, &[
        "pass", "*pw", "admin pass", "bind pass", "ftp pass", "login pass", "mail pass", "new pass", "old pass",
        "root pass", "smb pass", "smtp pass", "*sql pass", "passe",
    ]),
    (NameClass::Secret, &[
        "*secret", "*api key", "*access key", "*private key", "*priv key", "*secret key", "secret key base",
        "*account key", "*shared key", "*encryption key", "*signing key", "*master key", "*auth key", "license key",
        "licence key", "subscription key", "hmac key", "unseal key", "recovery key", "client key data",
        "saml response", "client assertion", "code verifier", "secret binary", "*密钥",
    ]),
    (NameClass::Secrets, &["*passwords", "*secrets", "*api keys"]),
    (NameClass::Token, &["*token"]),
    (NameClass::Tokens, &["tokens"]),
    (NameClass::Authorization, &["*authorization", "authorisation", "auth header"]),
    (NameClass::Cookie, &["*cookie", "*cookies", "wordpress logged in", "wordpress sec", "remember web"]),
    (NameClass::Credentials, &["*credential", "*credentials", "creds", "cred", "basic auth", "bearer", "jwt", "authz"]),
    (NameClass::Code, &[
        "cvv", "cvc", "csc", "card code", "security code", "pin", "pin code", "pin number", "puk", "otp", "totp",
        "otp code", "totp code", "mfa code", "2fa code", "factor code", "sms code", "one time code", "login code",
        "auth code", "authorization code", "verification code", "verify code", "confirmation code", "activation code",
        "access code", "unlock code", "reset code", "invite code", "your code", "2fa", "mfa", "pin block", "*验证码",
    ]),
    (NameClass::Session, &[
        "session", "*session id", "*sessid", "sess", "*session key", "sid", "aspxauth", "remember me", "identity.application",
    ]),
    (NameClass::Ambiguous, &[
        "auth", "auth data", "oauth", "authentication", "assertion", "community", "plaintext", "cleartext", "license",
        "webhook", "connection string", "dsn", "reset link", "magic link", "invite link", "csrf", "xsrf", "hmac",
        "mnemonic", "seed", "clave", "pat", "app key", "application key", "client key", "consumer key", "ssh key",
        "service key", "admin key", "write key", "functions key", "passkey", "secret id", "hub signature",
        "amz signature", "goog signature", "honeycomb team", "sas", "basic", "reset url", "invite url", "webhook url",
        "connection str", "conn str", "access signature", "stream key", "deploy key", "integration key", "tls key",
        "reset key", "activation key", "rapidapi key", "keytab", "pepper",
    ]),
    (NameClass::Key, &["key"]),
    (NameClass::Keys, &["keys"]),
    (NameClass::Parameter, &["sig", "signature", "code", "ticket", "verify", "verifier", "invite", "reset", "appid"]),
    (NameClass::Parameter, &["salt", "answer", "invitation"]),
    (NameClass::Ssn, &["ssn", "social security number"]),
    (NameClass::KeyId, &["*access key id"]),
    (NameClass::Card, &[
        "card", "cards", "creditcard", "*card number", "card numbers", "*card no", "*card num", "cc", "ccn",
        "cc number", "cc num", "pan", "payment",
    ]),
    (NameClass::Nothing, &[
        "*public key token", "*elevated token", "next token", "*page token", "*continuation token", "continue token",
        "pagination token", "sync token", "*cancellation token", "max token", "max tokens", "num token", "per token", "first token",
        "no passwd", "no password", "has password", "is password", "ask password", "is secret", "allow credentials",
        "*public key", "pub key", "host key", "partition key", "primary key", "foreign key", "cache key", "sort key",
        "hash key", "range key", "row key", "idempotency key", "routing key", "group key", "object key", "s3 key",
        "registry key", "*layer key", "gpio pin", "ask pass", "ask vault pass", "ask become pass",
    ]),
];

/// Suffixes that keep the meaning of the name before them: `passwordConfirm`, `token_value`.
#[rustfmt::skip]
pub(super) const TRANSPARENT: &[&str] = &[
    "value", "confirm", "confirmation", "repeat", "again", "plain", "clear", "text", "raw", "hash", "digest", "old",
    "new", "current", "string", "str", "data", "enc", "encrypted", "hex", "pem", "b", "base", "v", "input",
    "extracted",
];

/// Last words of keys that describe a secret without holding it.
#[rustfmt::skip]
pub(super) const METADATA: &[&str] = &[
    "accessor", "account", "action", "address", "age", "alg", "algorithm", "arn", "at", "aud", "by", "count", "created",
    "date", "description", "domain", "email", "endpoint", "engine", "error", "exp", "expiration", "expires", "expiry",
    "file", "fingerprint", "host", "id", "ids", "ip", "iss", "issuer", "jti", "kid", "kind", "label", "length", "login",
    "message", "method", "mode", "name", "names", "namespace", "oid", "owner", "path", "policy", "provider", "reason",
    "ref", "region", "resource", "result", "role", "scheme", "scope", "scopes", "size", "source", "state", "status",
    "sub", "subject", "time", "timestamp", "ttl", "type", "uid", "uri", "url", "user", "username", "uuid", "version",
    "sha", "checksum", "guid", "prefix", "hint", "thumbprint",
];

/// Last words of keys that hold the value of something that is named elsewhere.
#[rustfmt::skip]
pub(super) const VALUE_KEYS: &[&str] = &[
    "value", "values", "val", "v", "data", "content", "old", "new", "previous", "current", "before", "after", "plain",
    "raw", "confirm", "default",
];
