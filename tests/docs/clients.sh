# Runs the programs that scripts/clients has unpacked into $CLIENTS, with their files in the current directory.
libraries=$CLIENTS/root/usr/lib/$(uname -m)-linux-gnu
library_path=$libraries:$libraries/systemd:$CLIENTS/root/lib/${libraries##*/}:$CLIENTS/root/usr/lib/syslog-ng

unpacked() { LD_LIBRARY_PATH=$library_path "$CLIENTS/root/$1" "${@:2}"; }

# Starts rsyslog with the settings on stdin. It reads the socket rsyslog.sock instead of the machine's /dev/log.
start_rsyslog() {
    {
        echo "global(workDirectory=\"$PWD\" localHostname=\"web-1\")"
        echo "module(load=\"imuxsock\" SysSock.Name=\"$PWD/rsyslog.sock\")"
        cat
    } > rsyslog.conf
    unpacked usr/sbin/rsyslogd -n -f "$PWD/rsyslog.conf" -i "$PWD/rsyslog.pid" -M "$libraries/rsyslog" &
    eventually test -S rsyslog.sock
}

# Starts syslog-ng with the settings on stdin. Debian's source `s_src` is the socket syslog-ng.sock.
start_syslog_ng() {
    {
        echo '@version: 3.38'
        echo "source s_src { unix-dgram(\"$PWD/syslog-ng.sock\"); };"
        cat
    } > syslog-ng.conf
    unpacked usr/sbin/syslog-ng --foreground --no-caps --cfgfile "$PWD/syslog-ng.conf" --control "$PWD/syslog-ng.ctl" \
        --persist-file "$PWD/syslog-ng.persist" --pidfile "$PWD/syslog-ng.pid" \
        --module-path "$CLIENTS/root/usr/lib/syslog-ng/3.38" &
    eventually test -S syslog-ng.sock
}

# Runs Python with the SDK of this checkout, and with Flask, which comes with moto's server.
export PYTHONPATH=$tests/../../sdk/python/src PYTHONDONTWRITEBYTECODE=1
sdk_python() { "$CLIENTS/venv/bin/python" "$@"; }
