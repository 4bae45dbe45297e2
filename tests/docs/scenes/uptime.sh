echo 'checks: {allow: [127.0.0.1]}' > vigil.yaml
vigil up --name berlin
add_member lisbon 127.0.0.1:8081 127.0.0.1:7703
# The tests' own curl already fails on an error status.
edit -fsS -sS

# The check asks the node itself, so its server stops when the node moves to another port.
move_node() {
    stop_node "$1"
    vigil up --http "$2"
    VIGIL_URL=http://$2
}
stop_server() {
    move_node 127.0.0.1:8080 127.0.0.1:8082
    { cat shop.yaml; printf 'interval: 5s\nconfirm: 0s\n'; } | vigil checks save shop - --activate
}
before 'vigil checks show shop' stop_server
before "echo '{name: Nightly" 'move_node 127.0.0.1:8082 127.0.0.1:8080; eventually prints "in step" vigil peers'
