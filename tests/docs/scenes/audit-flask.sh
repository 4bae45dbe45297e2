with_clients
block_with 'Flask(__name__)' > shop.py
python() { sdk_python "$@"; }
flask() { exec "$CLIENTS/venv/bin/python" -m flask "$@"; }
edit '2>&1 &' '2>&1 & application=$!; eventually grep Running flask.log'
edit 'curl http://127.0.0.1:5000/orders/8' 'command curl -sS http://127.0.0.1:5000/orders/8'
before "vigil query '* |" 'eventually prints ben vigil query "action.category:API | fields actor.username"'

# The first verification follows the application's stop, and the second one the edit.
verify() {
    if [[ $application ]]; then
        { kill "$application" && wait "$application"; } 2> /dev/null
        application=
        python -m vigil verify
    else
        exits 1 python -m vigil verify
    fi
}
edit 'python -m vigil verify' verify
