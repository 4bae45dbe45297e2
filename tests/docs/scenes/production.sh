# The three machines are three directories and sets of ports, with one certificate.
start_receiver 127.0.0.1:9080
export NTFY_URL=http://127.0.0.1:9080 NTFY_TOKEN=token VIGIL_CA_FILE=$PWD/ca.crt
addresses=(127.0.0.1:8080 127.0.0.1:8081 127.0.0.1:8082)
peer_addresses=(127.0.0.1:7701 127.0.0.1:7703 127.0.0.1:7705)
page_addresses=(127.0.0.1:8443 127.0.0.1:8444 127.0.0.1:8445)
names=(site-a site-b site-c)

make_certificate() {
    local request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
    "${request[@]}" -subj /CN=authority -keyout ca.key -out ca.crt
    "${request[@]}" -subj /CN=node -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
        -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE
}

start_sites() {
    make_certificate
    cp join.secret admin.password tls.crt tls.key etc/vigil/
    (umask 077; openssl rand -hex 32 > etc/vigil/disk.key)
    block_with 'founder:' | sed -e '/^  url:/d' -e 's,10.0.0.0/8,127.0.0.1,' > site.yaml
    local nth urls=$(printf 'https://%s,' "${addresses[@]}")
    for nth in 0 1 2; do
        local name=${names[nth]}
        local flags=(--data-dir "$name" --http "${addresses[nth]}" --listen "${peer_addresses[nth]}")
        # The package starts each node once without settings.
        vigil up "${flags[@]}"
        mkdir -p "mnt/$name"
        VIGIL_NAME=$name VIGIL_JOIN__URL=${urls%,} VIGIL_BACKUP__TO=$PWD/mnt/$name \
            VIGIL_STATUS_PAGE__LISTEN=${page_addresses[nth]} vigil up --config site.yaml "${flags[@]}"
    done
}
edit 'export VIGIL_URL=https://site-a.example.org:8080' 'start_sites; export VIGIL_URL=https://127.0.0.1:8080'
edit 'vigil login ada < admin.password' 'vigil login ada < admin.password; eventually vigil sync --wait'
edit 'severity=critical --send' 'severity=critical --send; grep -q "\"topic\":\"ada\"" notifications'
edit https://shop.example.org/ http://127.0.0.1:9080/
before 'vigil workflows save' 'eventually prints "3/3 up" vigil checks; eventually curl --cacert ca.crt https://127.0.0.1:8443/status/main'
