//! Tests that worst-case texts are scrubbed in linear time. Each is a megabyte, so quadratic work would take hours.

use super::usual;

#[test]
fn pathological_texts_are_scrubbed_in_bounded_work() {
    let scrubber = usual();
    for piece in [
        "7",
        "eyJ",
        "eyJ.",
        "password=",
        "password ",
        "key=",
        "key=\"",
        "key='a",
        "secret",
        "\"secret\":[",
        "secret=\\\"",
        "<secret>",
        "SG.",
        "sk-",
        "://",
        "://a:",
        "4111 ",
        "-----BEGIN ",
        "-----BEGIN PRIVATE KEY-----",
        "cookie: a=",
        "authorization: x ",
        "DE89 ",
        "a@",
        ",a=",
        "password=,",
        "--token ",
        "\\\\\\",
        "session=a1",
        "curl ",
        "mysql -p",
        "curl \"",
        "key=pwd/value=",
        "tokens={'a':",
        "<secret ",
        "a,pwd,",
        "a,pwd\n",
        "/reset",
        "//a:@",
        "%25",
        "pwd%3D",
        "\x1b[",
        "login('",
        "identified by ",
        "insert into a (pwd) values (",
        "\"kty\":",
        "pwd: |\n ",
        "hf_",
        "login\",\"params\":[",
        " -u a:",
        "key ",
        "pwd: a b ",
        "/token/",
        "| chpasswd ",
        "\"secret\":[ from ",
        "-----BEGIN PRIVATE KEY----- from ",
        "argc=20 ",
    ] {
        let text = piece.repeat((1 << 20) / piece.len());
        assert!(scrubber.text(&text).len() <= 4 * text.len());
    }
    let unclosed = format!("login('a', {}", format!("{}\"\n", "\\".repeat(33)).repeat(1 << 15));
    assert_eq!(scrubber.text(&unclosed), unclosed);
}
