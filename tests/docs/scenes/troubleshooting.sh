# Each failure that the page shows is planted here. Nothing listens at the receiver's address.
printf 'alerts: {receivers: {ops: {webhook: "http://127.0.0.1:9080/hook"}}, route: {receiver: ops, group_wait: 0s}}\n' > vigil.yaml
printf 'storage:\n  max_disc: 100GiB\n' > edited.yaml
vigil up --name site-a
printf 'title: Errors\nid: errors\nquery: level:error\nwindow: 1h\nwhen: count > 0\n' > rule.yml
vigil rules import rule.yml --activate
echo '{"level":"error","host":"web-1","message":"disk full"}' > error.json
vigil ingest error.json
eventually prints Errors vigil alerts
vigil token create me --role admin > admin.secret
as_admin() { VIGIL_TOKEN_FILE=admin.secret vigil "$@"; }
as_admin token create agents --role writer > agents.token
edit 'vigil config check' 'exits 3 vigil config check'
edit 'vigil query error' 'exits 5 vigil query error'
before 'vigil query --class audit' 'eventually prints refuse as_admin query --class audit event.action:=access.refuse'
for command in 'query --class' 'query '\''level' status peers 'alerts why' 'audit verify'; do edit "vigil $command" "as_admin $command"; done

start_full_node() {
    VIGIL_STORAGE__MIN_FREE=1000TiB "$program" up --name site-c --data-dir full --http 127.0.0.1:8082 --listen 127.0.0.1:7705 &
    nodes[127.0.0.1:8082]=$!
    eventually prints 'no space' vigil status --url http://127.0.0.1:8082
}
before 'vigil health --for' start_full_node
edit 'vigil health --for' 'exits 1 vigil health --url http://127.0.0.1:8082 --for'

# On a loaded machine the inviter may not answer in time, so both joins are repeated.
join_at() { vigil join - --url "$@" < ticket; }
lose_peer() {
    vigil up --name site-b --data-dir b --http 127.0.0.1:8081 --listen 127.0.0.1:7703
    as_admin invite -q > ticket
    eventually join_at http://127.0.0.1:8081 --wait
    stop_node 127.0.0.1:8081
}
before 'as_admin peers'$'\n' lose_peer

start_new_node() { vigil up --name site-c --data-dir c --http 127.0.0.1:8082 --listen 127.0.0.1:7705; }
before 'vigil join - < ticket' 'start_new_node; eventually prints ticket_used join_at http://127.0.0.1:8082'
edit 'vigil join - < ticket' 'exits 1 join_at http://127.0.0.1:8082'

incident() { as_admin alerts | grep Errors | cut -d' ' -f1 | grep .; }
before 'as_admin alerts why' 'eventually prints ops as_admin alerts why "$(incident)"'
edit INCIDENT '$(incident)'
