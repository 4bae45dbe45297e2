//! Tests that data needed for investigations survives next to a secret or its name. Secrets are marked `«so»`.

use super::{assert_masks, usual};

#[test]
fn a_password_does_not_hide_part_of_an_address() {
    assert_masks(
        usual(),
        "from 203.0.113.77:4022 password=«203.0.113»
        from 203.0.113.77. password=«03.0.113.7»
        from [2001:db8::17]:22 password=«2001:db8»
        tried «203.0.113» password=«203.0.113»",
    );
}

#[test]
fn options_of_other_programs_stay() {
    assert_masks(
        usual(),
        r"sshpass -p «tulip» ssh-copy-id -p 2222 shop
        sshpass -p «tulip» ssh shop mysql -p«aster»
        psexec \\shop -u ann -p «tulip» nc -l -p 4444
        psexec \\shop -u ann -p «tulip» cmd /c net user bob «aster»
        find / -user mysql -perm -4000 -print0
        docker run --name mysql -p3306:3306 shop
        mysql -p«printer»",
    );
}

#[test]
fn messages_that_resemble_assignments_stay() {
    assert_masks(
        usual(),
        r#"pam_unix(passwd:chauthtok): password changed for ann
        pam_unix(gdm-password:session): session opened for user ann
        connect(password:«tulip»)
        Invalid password: user=ann ip=203.0.113.7
        --- PASS: TestLogin (0.01s)
        pass: «Test2031»
        cannot read secret: secrets "shop" not found
        docker://shop:1.2@sha256:9f3ac17be4d05286"#,
    );
}

#[test]
fn whoever_writes_part_of_a_line_cannot_hide_the_rest() {
    #[rustfmt::skip]
    let openers = [
        "password=\"", "password='", "password=\\\"", "password=", "password=%22", "token=`", "\"secret\":[", "\"secret\":{\"",
        "<password>", "<secret><![CDATA[", "Cookie: a=", "Authorization: Digest a=", "Authorization=\"Bearer a", "mysql -p\"",
        "curl -u 'a:", "setPassword('", "IDENTIFIED BY '", "-----BEGIN PRIVATE KEY-----", "Private-Lines: 1",
    ];
    let rests = [
        " from 203.0.113.7 port 4022 ssh2",
        " from gate.example port 4022 [preauth]",
        " 2001:db8::17 port 4022",
        " rhost=203.0.113.7 result=failure",
        " action=delete target=\"/etc/shadow\" by='ann'",
    ];
    let mut hidden = Vec::new();
    for opener in openers {
        for (value, rest) in ["", "tulip7"].into_iter().flat_map(|value| rests.map(|rest| (value, rest))) {
            let line = format!("Invalid user {opener}{value}{rest}");
            let scrubbed = usual().text(&line);
            if !scrubbed.ends_with(rest) {
                hidden.push(format!("{line} became {scrubbed}"));
            }
        }
    }
    assert!(hidden.is_empty(), "{hidden:#?}");
}

#[test]
fn a_value_does_not_reach_into_other_fields() {
    assert_masks(
        usual(),
        r#"user=password="«x» action=delete agent=y"
        user password="«x» from 203.0.113.7 with y"
        "GET /?password=" 404 153 "-" "sqlmap"
        user «-----BEGIN PRIVATE KEY-----» from 203.0.113.7 with -----END PRIVATE KEY-----
        ann,password=«x»,203.0.113.7,22
        user password="«x» from 203.0.113.7 token=«aster»
        cut off: password="«purple tulip fi»
        password="«this is not for you»" ok
        Set-Cookie: «a=b; ip=10.0.0.1; Expires=Wed, 21 Oct 2031 07:28:00 GMT»
        {"secret": "«host=db user=ann»"}"#,
    );
}

#[test]
fn a_password_in_a_text_does_not_hide_a_word_elsewhere() {
    assert_masks(
        usual(),
        "ran mimikatz as password=«mimikatz»
        ran /bin/netcat as password=«/bin/netcat»
        ran whoami.exe for ftp://a:«whoami.exe»@shop",
    );
}

#[test]
fn secrets_that_resemble_the_rest_of_a_line_are_masked_whole() {
    assert_masks(
        usual(),
        r#"Cookie: «a=b; ip=10.0.0.1;sid=tulip»
        Cookie: «ua=Mozilla/5.0 (X11 Linux x86_64) AppleWebKit/537.36 (KHTML like Gecko) Chrome/120.0; sid=tulip»
        Authorization: AWS4-HMAC-SHA256 «Credential=A/2 SignedHeaders=host Signature=tulip»
        Authorization: Digest «username=a, realm=10.0.0.1, response=tulip»
        sent {"secret":"«host=db user=ann port=5 x=tulip»"}
        {"password":"«my 10.0.0.1 tulip»"}
        token: «10.0.0.1:tulip»"#,
    );
}

#[test]
fn secrets_next_to_addresses_and_fields_stay_masked() {
    assert_masks(
        usual(),
        r#"secret="«host=db user=ann dbname=x key=tulip»"
        secret="«10.0.0.1» 10.0.0.2 «tulip»"
        password="«a,10.0.0.1,tulip»"
        cut password="«my» 2 dogs «Zq81kfPw0s»
        Cookie: «a=b; ip=10.0.0.1, sid=tulip»
        Cookie: «name=Ann Lee sid=Zq81kfPw0s»
        password: «10.20.30.40»
        sshpass -p «10.20.30.40» ssh shop
        password=«correct-horse-battery» failed: bad login «correct-horse-battery»
        password=«PurpleTulip» failed for «PurpleTulip»"#,
    );
}

#[test]
fn a_forged_password_hides_neither_columns_nor_commands() {
    assert_masks(
        usual(),
        r#"user=password="|src=203.0.113.7|act=delete
        user=password="«x»&ip=203.0.113.7&act=delete
        user=password="«x»|src=203.0.113.7|agent=y"
        user=password=«x»|src=203.0.113.7|act=delete
        ann,password=",203.0.113.7,login failed
        ann,password="«x»,delete,/etc/shadow,gate.example
        user password="«x» client:203.0.113.7 port 2
        user password=«xx» sudo mimikatz sekurlsa
        sh -c password=«xx» mimikatz sekurlsa"#,
    );
}

#[test]
fn many_open_brackets_do_not_expose_a_long_secret() {
    let line = format!("{} password={}", "\"secret\":[x from ".repeat(100), "tulip7".repeat(100));
    assert!(!usual().text(&line).contains("tulip"));
}
