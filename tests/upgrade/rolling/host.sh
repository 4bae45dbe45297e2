#!/bin/sh
# Stands in for systemctl and dpkg on one host. Usage: host.sh DIRECTORY start|stop|restart|upgrade
#
# DIRECTORY has the links `vigil` and `package` to the installed and the new program, and the scripts `node` and
# `executor` that start those. If there is a file `instead`, `restart` and `upgrade` run that.
set -eu
cd "$1"

# A process has ended when at most its zombie is left. The shell can wait only for its own children.
end() {
    python3 -Sc 'import os, select, signal, sys
process = os.pidfd_open(int(sys.argv[1]))
signal.pidfd_send_signal(process, signal.SIGTERM)
select.select([process], [], [])' "$(cat "$1.pid")"
}

begin() {
    sh "./$1" >>"$1.log" 2>&1 &
    echo $! >"$1.pid"
}

case $2 in
restart | upgrade)
    echo "$2 ${1##*/}" >>../history
    if [ -e instead ]; then
        # shellcheck source=/dev/null
        . ./instead
        exit
    fi
    ;;
esac

case $2 in
start) begin node ;;
stop) end node ;;
restart)
    end node
    begin node
    ;;
upgrade)
    # As the package does, this restarts the executor that has started it, and goes on without it.
    exec >>upgrade.log 2>&1
    ln -sf "$(readlink package)" vigil
    end executor
    begin executor
    end node
    begin node
    ;;
esac
