#!/usr/bin/env bash
# Runs scene.sh, then blocks/*.sh of the current directory, and fails at the first command that fails.
# The argument is the vigil program. Stdin is a socket to requests.rs, which settles the nodes and has the files in
# printed/ judged.
set -Eo pipefail
program=$1 tests=${0%/*} where=scene edits=() steps=() sandbox=$PWD starts=0
exec {requests}<&0 {transcript}>&1 < /dev/null
declare -A nodes
fail() {
    [[ ! -f $printed ]] || cat "$printed"
    echo "FAILED ($where) with $1: $2"
    exit 1
} >&$transcript
trap 'fail $? "$BASH_COMMAND"' ERR

# Sends a request, and waits for the reply, which it leaves in `reply`.
request() {
    echo "$*" >&$requests
    read -r -u "$requests" reply
}

# For scenes: replaces a placeholder in all blocks. The replacement is expanded when its block runs.
edit() { edits+=("$1" "$2"); }
# For scenes: does what the prose says, before each command that begins with a text.
before() { edit "$1" "aside ${#steps[@]}; $1"; steps+=("$2"); }
# Runs a step of the scene. It prints nothing into the command's output, and is not repeated with the command.
aside() { if [[ $verdict != repeat ]]; then eval "${steps[$1]}"; fi; } >&$transcript 2>&1
# For scenes: waits until a command succeeds.
eventually() { until "$@" > /dev/null 2>&1; do sleep 0.1; done; }

# For scenes: succeeds if a command prints a text.
prints() { { "${@:2}" 2>&1 || :; } | grep -c -- "$1" > /dev/null; }
# For scenes: runs a command that the page shows failing, and fails unless it ends with the given code.
exits() {
    local status=0
    "${@:2}" || status=$?
    ((status == $1))
}
# For scenes: prints the first block of the page that is not a shell block and has a line with a text.
block_with() { cat "$(grep -lF --exclude='*.sh' -- "$1" blocks/* | sed -n 1p)"; }
# For scenes: prints the first id in the JSON output of a command.
first_id() { vigil "$@" --json | grep -o '"id":"[^"]*' | sed -n 1p | cut -d\" -f4 | grep .; }

# For scenes: loads the functions that run real agents.
with_clients() { source "$tests/clients.sh"; }
# For scenes: accepts notifications at an address, and appends them to the file `notifications`.
start_receiver() {
    python3 "$tests/receiver.py" "$1" >> notifications &
    eventually command curl -sf "http://$1/"
}

# For scenes: a node with an event, and with the given name or `site-a`.
start_node() {
    vigil up --name "${1:-site-a}"
    echo '{"level":"error","host":"web-1","message":"disk full"}' | vigil ingest -
}

# For scenes: starts a node with a name, an HTTP address and a peer address, and joins it to the first one. Further
# arguments are for the invitation. On a loaded machine the inviter may not answer in time, so joining is repeated.
add_member() {
    vigil up --name "$1" --data-dir "$1" --http "$2" --listen "$3"
    vigil invite -q "${@:4}" > ticket
    eventually vigil join "$(< ticket)" --url "http://$2" --wait
}

# For scenes: from now on the node needs a token, which stands in for SECRET.
use_token() {
    vigil token create me --role admin > admin.secret
    export VIGIL_TOKEN_FILE=$PWD/admin.secret
    edit SECRET "$(< admin.secret)"
}

# On a loaded machine a node may not stop in time, and then ends with 1, as after a crash.
wait() { builtin wait "$@" || :; }

# Stops the node with this HTTP address, or with the default one.
stop_node() {
    local address=${1:-$VIGIL_HTTP}
    [[ ${nodes[$address]} ]] || return 0
    kill "${nodes[$address]}" && wait "${nodes[$address]}"
    nodes[$address]=
    request settle
}

is_ready_or_gone() { command curl -sf "http://$1/readyz" || ! kill -0 "${nodes[$1]}"; }

# A node that would have a terminal of its own. It replaces the one with its address.
up() {
    local address=$VIGIL_HTTP barrier=$sandbox/tmp/barrier-$((++starts))
    [[ $* =~ --http\ ([^ ]+) ]] && address=${BASH_REMATCH[1]}
    stop_node "$address"
    "$program" up --test-barrier "$barrier" "$@" &
    nodes[$address]=$!
    eventually is_ready_or_gone "$address"
    kill -0 "${nodes[$address]}" || return
    request node "${nodes[$address]}" "$barrier"
    request settle
}

# Ends a command that follows a stream, as Ctrl-C would.
briefly() { timeout -s KILL --foreground 1 "$@" || [[ $? == 137 ]]; }

vigil() {
    case $1 in
        up) if ((BASH_SUBSHELL)); then exec "$program" "$@"; else up "${@:2}"; fi ;;
        join) "$program" "$@" && request settle ;;
        sync) "$program" "$@" ;;
        *)
            if [[ $1 == tail || $2 == watch ]]; then briefly "$program" "$@"; return; fi
            # 6: the answer is partial, as while a member is stopped.
            "$program" "$@" || { local status=$?; ((status == 6)) || return $status; }
            ;;
    esac
}

curl() {
    if [[ $1 == -N ]]; then briefly curl -sS --fail-with-body "$@"; else command curl -sS --fail-with-body "$@"; fi
}

# Other programs, which have tests of their own or may be missing.
logcli() { :; }
python() { :; }
command -v logger > /dev/null || logger() { :; }

run_and_compare() {
    local verdict=
    until [[ $verdict == continue ]]; do
        eval "$text" > "$printed" 2>&1
        request judge "${printed##*/}"
        verdict=$reply
    done
    cat "$printed"
}

mkdir -p tmp etc/vigil var/log mnt
source scene.sh
for block in "$PWD"/blocks/*.sh; do
    line=$((10#${block: -7:4}))
    where="line $line" printed=$sandbox/printed/$line
    # With the end of the last line, which an edit may name.
    text=$(< "$block")$'\n'
    for ((nth = 0; nth < ${#edits[@]}; nth += 2)); do text=${text//"${edits[nth]}"/"${edits[nth + 1]}"}; done
    echo "--- $where"
    request begin
    if [[ -f $printed ]]; then run_and_compare; else eval "$text"; fi
done
