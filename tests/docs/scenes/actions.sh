# Nothing is applied, since the page gives only one of two approvals.
unshare --map-root-user --net --uts true || { echo 'skipped: this needs permission to create namespaces'; exit 0; }
export USER=rita VIGIL_ACTIONS__SOCKET=$PWD/socket
start_node web-1
vigil act key new ben.key --name ben
vigil act key new earlier.key --name ana

# Starts the executor anew, with this key for Ana.
start_executor() {
    if [[ $executor ]]; then kill "$executor" && wait "$executor"; fi
    rm -f socket
    {
        printf 'socket: %s\nstate: %s\nactions: {block: {mode: approve}}\n' "$PWD/socket" "$PWD/executor"
        vigil act key show "$1" --name ana
        vigil act key show ben.key --name ben | tail -n 1
        echo '  required: 2'
    } > executor.yaml
    chmod 600 executor.yaml
    unshare --map-root-user --net --uts sh -c 'hostname web-1 && exec "$@"' - "$program-executor" --config "$PWD/executor.yaml" run &
    executor=$!
    eventually test -S socket
}
start_executor earlier.key
before 'vigil act request' 'start_executor ana.key'
edit 3f9c01ab '$(first_id act)'
edit '--key ana.key' '--key ana.key -y'

lose_branch() {
    VIGIL_ACTIONS__SOCKET=$PWD/absent add_member branch 127.0.0.1:8081 127.0.0.1:7703
    stop_node 127.0.0.1:8081
}
before 'vigil act stop' lose_branch
