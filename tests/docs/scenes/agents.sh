with_clients
block_with '  relp:' > vigil.yaml
vigil up
use_token

relp=127.0.0.1:2514 syslog=127.0.0.1:5514
send_with_rsyslog() {
    start_rsyslog < <(block_with omrelp | sed "s/\"2514\"/\"${relp#*:}\"/")
    command logger --socket rsyslog.sock 'sent by rsyslog'
}
send_with_syslog_ng() {
    start_syslog_ng < <(block_with d_vigil | sed "s/port(5514)/port(${syslog#*:})/")
    command logger --socket syslog-ng.sock 'sent by syslog-ng'
}
send_with_journald() {
    printf '__REALTIME_TIMESTAMP=%s\n__MONOTONIC_TIMESTAMP=1\n_BOOT_ID=%032d\nMESSAGE=sent by journald\n\n' "$(date +%s%6N)" 1 > entries
    unpacked lib/systemd/systemd-journal-remote -o "$PWD/system.journal" entries
    local url=$(block_with '[Upload]' | sed -n "s/^URL=//; s/SECRET/$(< agents.token)/p")
    unpacked lib/systemd/systemd-journal-upload --url "$url" --follow=no --file="$PWD/system.journal"
}
send_with_all() {
    send_with_rsyslog
    send_with_syslog_ng
    send_with_journald
    for source in relp syslog journald; do eventually prints 'sent by' vigil query "source:=$source"; done
}
before "vigil query '_time" 'send_with_all'
