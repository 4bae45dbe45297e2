# Takes the .deb through its life on a bare Debian 12, booted with systemd in a network of its own.
# Sourced by scripts/test-packages.
# shellcheck shell=bash disable=SC2154

second_url=http://127.0.0.1:8081

check_on_debian() {
    step boot_debian
    step install_package
    step reload_settings
    step listen_on_port_514
    step join_second_node
    step upgrade_under_load
    step explain_files_of_root
    step remove_and_purge
}

# Runs a command as root of the booted system.
inside() {
    nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$@"
}

main_pid() {
    inside systemctl show --property MainPID --value vigil
}

# Whether a query finds a text. Further arguments go to `vigil query`.
finds() {
    [[ "$(inside vigil query "\"$1\"" "${@:2}")" == *"$1"* ]]
}

boot_debian() {
    local bare="$cache/debian-12" options=(--quiet --boot --register=no --private-network --console=passive) container
    if [ ! -d "$bare" ]; then
        rm -rf --one-file-system "$bare.partial"
        mkdir -p "$cache"
        debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus bookworm "$bare.partial" >/dev/null
        mv "$bare.partial" "$bare"
    fi
    root="$scratch/debian"
    cp -a "$bare" "$root"
    cp "$packages"/vigil_*.deb "$root/srv/vigil.deb"
    # Without systemd on this machine, nothing could create a unit for the container.
    [ -d /run/systemd/system ] || options+=(--keep-unit)
    systemd-nspawn "${options[@]}" --directory "$root" >"$scratch/console" &
    container=$!
    eventually pgrep --parent "$container" --exact systemd
    init="$(pgrep --parent "$container" --exact systemd)"
    eventually inside systemctl is-active multi-user.target
}

install_package() {
    inside apt-get install -qq -y --no-install-recommends /srv/vigil.deb
    prints enabled inside systemctl is-enabled vigil
    prints vigil inside stat --format=%U "/proc/$(main_pid)"
    # The unit has Type=notify, so the node is ready when apt returns.
    echo 'first event' | inside vigil ingest - --quiet
    prints 'first event' inside runuser -u nobody -- vigil query first
    refuses 'Permission denied' inside runuser -u nobody -- cat /etc/vigil/vigil.env
    prints 'delegate: [secrets' inside cat /etc/vigil/vigil.yaml
    [ -z "$(inside dpkg --verify vigil)" ] || fail "dpkg finds the installed files changed"
}

reload_settings() {
    local settings="$root/etc/vigil/vigil.yaml" before
    before="$(main_pid)"
    echo 'sources: {syslog: {listen: ["tcp://127.0.0.1:5514"]}}' >>"$settings"
    inside systemctl reload vigil
    eventually inside logger --server 127.0.0.1 --port 5514 --tcp 'after the reload'
    eventually finds 'after the reload'

    echo 'sources: [' >>"$settings"
    refuses failed inside systemctl reload vigil
    sed -i '$d' "$settings"
    [ "$(main_pid)" = "$before" ] || fail "a reload restarted the node"
}

# With the drop-in of the installation guide.
listen_on_port_514() {
    mkdir "$root/etc/systemd/system/vigil.service.d"
    sed -n '/^# Ports below 1024/,/^$/p' docs/operations/install.md | sed '1i [Service]' >"$root/etc/systemd/system/vigil.service.d/ports.conf"
    sed -i 's/:5514/:514/' "$root/etc/vigil/vigil.yaml"
    inside systemctl daemon-reload
    inside systemctl restart vigil
    inside logger --server 127.0.0.1 --port 514 --tcp 'on a low port'
    eventually finds 'on a low port'

    rm -r "$root/etc/systemd/system/vigil.service.d"
    sed -i 's/:514/:5514/' "$root/etc/vigil/vigil.yaml"
    inside systemctl daemon-reload
    inside systemctl restart vigil
}

# The second node runs from a copy of the unit, with directories and ports of its own.
join_second_node() {
    mkdir "$root/etc/second"
    touch "$root/etc/second/vigil.env"
    sed -e 's#/etc/vigil#/etc/second#g' -e 's/^StateDirectory=.*/StateDirectory=second/' \
        "$root/lib/systemd/system/vigil.service" >"$root/etc/systemd/system/second.service"
    cat >"$root/etc/second/vigil.yaml" <<END
data_dir: /var/lib/second
http: ${second_url#http://}
listen: 127.0.0.1:7711
END
    # As after an installation, the node has already run alone when it gets the ticket.
    inside systemctl start second
    inside vigil invite --quiet --output /srv/ticket
    inside install -g vigil -m 0640 /srv/ticket /etc/second/ticket
    echo VIGIL_JOIN__TICKET_FILE=/etc/second/ticket >"$root/etc/second/vigil.env"
    inside timeout 120 systemctl restart second
    eventually finds 'first event' --url "$second_url"
}

# Sends numbered events until the file `stop` exists, and lists those that were acknowledged.
send_events() {
    local number=0 events
    until [ -e "$scratch/stop" ]; do
        events="$(seq --format "load-$1-%.0f" $((number + 1)) $((number + 100)))"
        number=$((number + 100))
        if inside vigil ingest - --quiet --format text <<<"$events" 2>/dev/null; then
            echo "$events" >>"$scratch/acknowledged.$1"
        fi
    done
}

acknowledged() {
    cat "$scratch"/acknowledged.* 2>/dev/null | sort
}

has_acknowledged() {
    [ "$(acknowledged | wc -l)" -ge "$1" ]
}

holds_all_acknowledged() {
    inside vigil query load --all --json "$@" | grep -o 'load-[0-9]*-[0-9]*' | sort -u >"$scratch/stored"
    [ -z "$(acknowledged | comm -23 - "$scratch/stored")" ]
}

upgrade_under_load() {
    local before writer writers=()
    dpkg-deb --raw-extract "$root/srv/vigil.deb" "$scratch/newer"
    sed -i 's/^Version: .*/&+1/' "$scratch/newer/DEBIAN/control"
    dpkg-deb -Znone --build "$scratch/newer" "$root/srv/newer.deb" >/dev/null

    before="$(main_pid)"
    for writer in 1 2 3; do
        send_events "$writer" &
        writers+=($!)
    done
    eventually has_acknowledged 2000
    inside apt-get install -qq -y --no-install-recommends /srv/newer.deb
    [ "$(main_pid)" != "$before" ] || fail "the upgrade did not restart the node"
    eventually has_acknowledged $(($(acknowledged | wc -l) + 2000))
    touch "$scratch/stop"
    wait "${writers[@]}"

    eventually holds_all_acknowledged
    eventually holds_all_acknowledged --url "$second_url"
    prints :5514 cat "$root/etc/vigil/vigil.yaml"
    say "both nodes hold all $(acknowledged | wc -l) acknowledged events"
}

# Root's files are named as such, not as damage.
explain_files_of_root() {
    inside systemctl stop vigil
    inside chown root: /var/lib/vigil/log/CURRENT
    refuses 'belongs to another user' inside runuser -u vigil -- vigil up --config /etc/vigil/vigil.yaml --data-dir /var/lib/vigil
    inside chown -R vigil: /var/lib/vigil
    inside systemctl start vigil
}

remove_and_purge() {
    inside systemctl stop second
    prints 'kept in /var/lib/vigil;' inside apt-get remove -y vigil
    refuses inactive inside systemctl is-active vigil
    prints 'kept in /var/lib/vigil;' inside apt-get purge -y vigil
    [ ! -e "$root/etc/vigil" ] || fail "the purge left /etc/vigil"

    inside apt-get install -qq -y --no-install-recommends /srv/vigil.deb >/dev/null
    eventually holds_all_acknowledged

    # The message follows the settings, also in a purge, which deletes them first.
    echo 'VIGIL_DATA_DIR=/srv/elsewhere' >>"$root/etc/vigil/vigil.env"
    inside apt-get remove -qq -y vigil >/dev/null
    prints 'kept in /srv/elsewhere;' inside apt-get purge -y vigil
}
