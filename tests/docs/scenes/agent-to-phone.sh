with_clients
start_receiver 127.0.0.1:9080
printf 'NTFY_URL=http://127.0.0.1:9080\nNTFY_TOPIC=topic\n' > phone.env
block_with 'input: relp' > vigil.yaml

relp=127.0.0.1:2514
connect_rsyslog() { start_rsyslog < <(block_with omrelp | sed "s/\"2514\"/\"${relp#*:}\"/"); }
logger() { command logger --socket rsyslog.sock "$@"; }
before "logger --tag backup 'nightly" connect_rsyslog
before 'vigil alerts why' 'eventually grep "The backup failed" notifications'
edit INCIDENT '$(first_id alerts)'
