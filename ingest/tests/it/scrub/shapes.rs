//! Tests that exactly the secret is masked in each class of text. Secrets are marked `«so»`.

use super::{assert_masks, usual};

fn check(lines: &str) {
    assert_masks(usual(), lines);
}

#[test]
fn names() {
    check(
        "redis_password=«tulip» developer_token=«aster» is_secret=maybe
        wachtwoord=«tulip» Пароль: «aster» mot_de_passe=«lily» 密码：«rose»
        cvv2=«041» userPin=«9082» otp: «550 214» gpio pin=13
        passwordConfirmation=«tulip» secret_value=«aster» API key: «lily7»
        auth=«q7RtZ2mKx9» auth=ldap sid=S-1-5-21-1004336348-1177238915-682003330-512
        refresh token: password: «tulip»
        API_KEY_STAGING=«q7RtZ2mKx9» secret_name=q9RtZ2mKx7 code=NoSuchKey auth=NoSuchKey
        password='«$uperSecret1»'
        token: Bearer «tulip»
        uid=7 password=«purple tulip field» port=22
        Server=a;Password=«two tulips»;Pooling=no
        password=«tulip» rejected for user=ann",
    );
}

#[test]
fn sentences() {
    check(
        "your new password is «Tulip2031» now
        Password for ann: «Tulip2031»
        Failed password for ann2031 from 10.1.1.1
        your verification code is «402918»
        username ann password 7 «08224F4008»
        sending AUTH LOGIN response: '«Tulip2031»'
        option 'MAIL_PASS' changed to '«Tulip2031»'
        the API key is «Tulip2031»
        a7 LOGIN ann «Tulip2031»
        password changed ann2031
        AUTH ann «q7RtZ2mKx9»
        using credentials ann:«Tulip2031»
        AUTH PLAIN «AGFubgB0dWxpcDIw»
        secret \"registry-2\" not found
        Auth->login('ann', '«Tulip2031»')",
    );
}

#[test]
fn command_lines() {
    check(
        r#"curl -s -u ann:«tulip» https://a.example
        curl --user 'ann:«two tulips»' a.example
        /usr/bin/mysqldump -h db -P3306 -p«tulip» shop
        mysql -p shop; mkdir -p backups
        sshpass -p «tulip» ssh -p 2222 a.example
        docker login -u ann -p «tulip» && docker run -p 80:80 web
        "C:\Windows\net.exe" user ann «tulip» /add
        net user ann /delete
        net use Z: \\files\share «tulip» /user:ann
        openssl rsa -passin pass:«tulip»
        echo 'ann:«tulip»' | chpasswd
        ConvertTo-SecureString "«tulip»" -AsPlainText
        ["redis-cli", "-a", "«tulip»", "info"]
        a0="deploy" a1="--password" a2="«tulip»"
        curl -fsSu ann:«tulip» a.example
        mysql -e "use mysql" -p«tulip»
        vault login attempt
        deploy -u ann -p «tulip2031»
        [u'-u', u'ann', u'-p', u'«tulip2031»']
        deploy -p «q7RtZ2mKx9» -path x"#,
    );
}

#[test]
fn sql_and_tables() {
    check(
        "create user ann identified by «tulip»;
        CREATE USER ann IDENTIFIED WITH ed25519 BY '«it''s»'
        host identified by name
        CREATE LOGIN ann WITH PASSWORD = N'«tulip»'
        create role ann login password '«tulip»'
        INSERT INTO a (id, at, passwd) VALUES (1, f(2, 3), '«tu,lip»'), (2, 0, md5('«aster»'))
        INSERT INTO a (id, passwd) VALUES ($1, $2)
        login;password;role⏎ann;«tulip»;admin⏎ben;«aster»;guest⏎done",
    );
}

#[test]
fn serialised_objects() {
    check(
        r#"<w:Password Type="text">«tulip»</w:Password> <secret><![CDATA[«a<b»]]></secret>
        <input value="«tulip»" type="password">
        form-data; name="password"⏎⏎«two tulips»⏎--x
        s:6:"passwd";s:5:"«tulip»"; ["secret"]=> string(5) "«aster»"
        [secret:protected] => «tulip» ["pwd":"A":private]=> string(5) "«aster»"
        secret = """«tulip»""" password: str = '«aster»' “pwd”: “«lily»”
        <<"secret">> => <<"«tulip»">>
        Uid=a;Pwd={«tu;li p»};
        auth=('ann', '«Tulip2031»')
        Cookie: «a="b"; c=tulip»
        Login { password: Some("«tulip»") }
        - name: PG_PASSWORD⏎  value: «tulip»⏎- name: PG_HOST⏎  value: db
        password: >-⏎  «tulip⏎  aster»⏎port: 1
        {\\\"secret\\\":\\\"«tulip»\\\"}
        ('x-api-key', '«q7RtZ2mKx9»') ["login","password","email"]
        cs2=«tulip» cs2Label=Password cs3=x
        Wrong login or password: {"email":"ann7@a.example","password":"«tulip»"}
        tokens={'access': '«tulip»', 'type': 'mac'}
        {"kty":"EC","x":"f83OJ3D2xF1Bg8vub9tL","d":"«jpsQnnGQmL7YBIffH113»"}
        cut: «q7RtZ2mKx9q7RtZ2mKx9⏎abcd⏎-----END PRIVATE KEY-----»
        private_key=«-----BEGIN PRIVATE KEY-----⏎abcd⏎-----END PRIVATE KEY-----» ok"#,
    );
}

#[test]
fn encoded_text() {
    check(
        "to=%2Fin%3Fpassword%3D«tulip»%26lang%3Den
        secret%253D«tulip»
        Stored credentials:&#10;* secret=«tulip»&#13;&#10;done
        password=«tu%26a%3Dlip»&lang=en
        {&quot;secret&quot;:&quot;«tulip»&quot;}
        \\u0022secret\\u0022:\\u0022«tulip»\\u0022
        \x1b[3mpassword\x1b[0m\x1b[2m=\x1b[0m«tulip»\x1b[0m ok
        password#033[0m=«tulip»",
    );
}

#[test]
fn urls_and_links() {
    check(
        "amqp://ann:«tu/li#p?»@mq/ and http://mq:15672/users/ann@a.example
        amqp://ann:«2031#tulip»@mq:5672/
        amqp://ann:«tu@li/p»@mq/
        ann:«tulip»@tcp(db)/shop jdbc:oracle:thin:ann/«aster»@db:1521
        /f?X-Amz-Signature=«0a1b2c3d4e5f60718293a4b5c6d7e8f9»&code=404
        https://hooks.slack.com/services/«T01/B02/tulip» failed
        GET /account/password_reset/MQ/«c3f9k2-0a1b2c3d4e5f6071»/ 200
        GET /invite/«q7RtZ2mKx9Lw4VbN8s» /invite/spring-party-2031-photos",
    );
}

#[test]
fn tokens() {
    let mixed = "q7RtZ2mKx9".repeat(4);
    let hex = "0a1b2c3d".repeat(4);
    check(&format!(
        "«hf_{mixed}» «glrt-{mixed}» «dop_v1_{hex}{hex}» «{hex}-us4»
        «AKIAQ7RTZ2MKX9Q7RTZ2» / «{mixed}»
        /bot«1234567890:AA{}»/getMe
        hf_hub_download_with_a_rather_long_function_name {mixed} cache-key-{hex}",
        &mixed[..33]
    ));
}

#[test]
fn cards() {
    for text in ["4242.4242.4242.4242", "4242\t4242\t4242\t4242", "visa4242424242424242eur", "pay-4242424242424242-1"] {
        assert!(usual().text(text).contains("****-****-****-4242"), "{text}");
    }
    assert_eq!(usual().text("2200000000000004"), "****-****-****-0004");
    check("ports 4242,4242,4242,4242,4242 hash 9fe4242424242424242ab1");
}

#[test]
fn repeated_values() {
    check(
        "tried «Tulip2031», password=«Tulip2031»
        password=«admin» for admin
        password=«10.20.30.40» from 10.20.30.40",
    );
}

#[test]
fn states_and_references_stay() {
    check(
        "authorization=granted token=3 tokens=90210 pwd: /srv/app
        parse error: unexpected token: RBRACE
        cannot refresh token: context deadline exceeded
        password=vault:kv/shop#db secret=${SHOP} token={{ shop }} passwd=<nil> password=****
        Authorization: Bearer $SHOP_TOKEN
        password= user=ann secret=<secret> pwd={0} token: '}' pin=GPIO17
        authorization: user ann may read
        passwd: password updated
        \tType:\tToken⏎Handle:\t0x1f4
        private_key=/etc/shop/tls.key",
    );
}

#[test]
fn prefixed_and_announced_secrets() {
    assert_masks(
        usual(),
        "mysql -p'«$unflower31»'
        curl -u ann:«$tulip2031» shop
        curl -u ann:$SHOP_LOGIN2 shop
        APP_KEY=«base64:q8Zr2LmX0vTb7KcW4nYd9HsJ3fGp6AeU=»
        Incorrect API key provided: «q8Zr2LmX0vTb7KcW4nYd9HsJ3fGp6AeU»
        no password provided for Ann2031
        A temporary password is generated for root@localhost: «Tulip7Rq2vx9»",
    );
}

#[test]
fn causes_of_errors_and_source_lines_stay() {
    check(
        r#"failed to hash password: bcrypt: cost too high
        unable to load private key: open shop.pem: no such file
        cannot renew token: oauth2: bad response
        cannot renew token: Post "https://a.example": EOF
        failed to log in with password: «tulip» rejected
        could not verify password: «tulip» for ann
        could not verify password: «tulip» user=ann
        could not verify password: «tulip7» rejected
        could not verify password: «tulip»
        secret = settings.load(path)
        secret = «tu(lip»
        def login(password: str)
        Authorization: Bearer [FILTERED]
        ansible-playbook --ask-pass shop.yml"#,
    );
}

#[test]
fn passphrases_that_end_with_the_line() {
    check(
        "password: «purple tulip field»⏎port: 1
        wallet seed phrase: «purple tulip field»
        password: «tulip» was rejected
        sent password: «tulip» upstream",
    );
}

#[test]
fn passwords_after_a_user() {
    check(
        r#"{"method":"auth.login","id":6,"params":["ann2031","«tulip2031»"]}
        step "login" failed in connect('ann', '«tulip2031»')
        new BasicCredentials("ann2031", "«tulip2031»")
        fetch -u ann:«Tulip2031» --auth «ben:Aster2031»
        docker run -u 1000:1000 -u www:group2031 shop
        the password of ann is «tulip2031»"#,
    );
}

#[test]
fn codes_and_keys_in_sentences() {
    check(
        "«402918» is your login code
        your code is «402918»
        the OTP for ann is «402918»
        status code is 402918
        signed with key «q7RtZ2mKx9Lw4VbN8sYc3»
        missing key shop-2031-settings-v2",
    );
}

#[test]
fn hexadecimal_keys_and_passwords_after_a_user() {
    let hex = "5d41c07be9a2f386".repeat(2);
    check(&format!(
        r#"AZURE_OPENAI_KEY=«{hex}» MAILGUN_KEY="«{hex}»" ok
        cache_key={hex} idempotency_key={hex} item_key={hex} PARTITION_KEY={hex} CACHE_KEY={hex} GPG_KEY={hex}
        MAILGUN_KEY=5d41c07be9a2f386
        https://«{hex}5d41c07b:x-oauth-basic»@github.com/a/b
        "AUTH" "default" "«Zq7tulipX»"
        "AUTH" "default" "«tulip»"
        "HELLO" "3" "AUTH" "ann2031" "«Zq7tulipX»" "SETNAME" "shop"
        "AUTH" "failed" "twice""#
    ));
}

#[test]
fn less_common_syntaxes() {
    check(&format!(
        r#"New-ADUser -AccountPassword (ConvertTo-SecureString '«tulip»' -AsPlainText)
        printf '«tulip»' | passwd --stdin ann
        snmp-server community «tulip» RO
        username ann secret 0 «tulip2031»
        "AUTH" "«tulip2031»"
        {{password, <<"«tulip2031»">>}}
        cs2Label=API Key cs2=«tulip» cs3=x
        name=ann changed password value=3
        <name>password</name><value><string>«tulip»</string></value>
        REPLACE INTO a (passwd) VALUES ('«tulip»')
        WHERE password <> '«tulip»'
        password\x3d«tulip»
        adminpw=«tulip» smtppass=«aster» bypass=cache 암호=«lily»
        GET /set-password/«q7RtZ2mKx9Lw4VbN8sYc3» /token/introspection-endpoint-v2
        https://api.telegram.org/bot«1234567890:{}»/getMe"#,
        "q7RtZ2mKx9".repeat(3)
    ));
    assert_eq!(usual().text("PAN4242424242424242EXP1231"), "PAN****-****-****-4242EXP1231");
}

#[test]
fn passphrases_that_nothing_delimits() {
    check(
        "login password=«correct horse battery»
        login password=«correct horse battery» from 203.0.113.7
        sent password: «correct horse battery», twice
        secret=«Zk7 mVq2 Lw9x»
        user ann password=«tulip» logged in
        login password=«tulip7» upstream slow
        PGPASSWORD=«tulip» psql shop",
    );
}
