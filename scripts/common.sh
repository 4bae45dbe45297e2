# Shared by the scripts beside it; sourced, never run.
# shellcheck shell=bash disable=SC2154

# Says one line to a person; standard output stays free for what a command answers.
say() {
    printf 'vigil: %s\n' "$*" >&2
}

# Says why nothing can go on, and ends.
fail() {
    say "$*"
    exit 1
}

# Prints the directory for everything that is built or fetched.
cache_directory() {
    echo "${XDG_CACHE_HOME:-${HOME:?set HOME or XDG_CACHE_HOME}/.cache}/vigil"
}

# One target directory for every script and every checkout: RocksDB's C++ is compiled once.
use_target_directory() {
    [ -n "${CARGO_TARGET_DIR:-}" ] || CARGO_TARGET_DIR="$(cache_directory)/target"
    mkdir -p "$CARGO_TARGET_DIR"
    CARGO_TARGET_DIR="$(cd "$CARGO_TARGET_DIR" && pwd)"
    export CARGO_TARGET_DIR
}

# Keeps the paths that RocksDB's build script sees the same in every checkout. A change would repeat much of the build.
settle_rocksdb_paths() {
    if [ -z "${ROCKSDB_LIB_DIR:-}" ]; then
        # Plain cargo may build into any other target directory too, and names the wrapper in the checkout.
        if [ -z "${HOST_CXX:-}" ] && [ "$CARGO_TARGET_DIR" -ef "$(cache_directory)/target" ]; then
            export HOST_CXX="$CARGO_TARGET_DIR/cxx-wrapper"
            cmp -s "$here/cxx-wrapper" "$HOST_CXX" || install -m 755 "$here/cxx-wrapper" "$HOST_CXX"
        fi
        return
    fi
    # Only RocksDB needs scripts/cxx-wrapper, whose path differs in each checkout.
    export HOST_CXX="${CXX:-c++}"
    [ -n "${ROCKSDB_STATIC:-}" ] || return 0

    local library="$ROCKSDB_LIB_DIR/librocksdb.a" copy
    [ -f "$library" ] || fail "ROCKSDB_STATIC is set, but there is no $library"
    copy="$(cache_directory)/rocksdb-$(cksum <"$library" | cut -d' ' -f1)"
    if [ ! -f "$copy/librocksdb.a" ]; then
        mkdir -p "$copy"
        cp "$library" "$copy/incomplete"
        mv "$copy/incomplete" "$copy/librocksdb.a"
    fi
    export ROCKSDB_LIB_DIR="$copy"
}

# Whether RocksDB has been compiled or linked in this target directory before.
has_rocksdb() {
    compgen -G "$CARGO_TARGET_DIR/release/build/librocksdb-sys/*/out/liblibrocksdb_sys-*.rlib" >/dev/null
}

# Prepares a person for the wait.
announce_build() {
    has_rocksdb && return
    if [ -n "${ROCKSDB_LIB_DIR:-}" ]; then
        say "first build: 15 to 35 minutes on 2 cores with a prebuilt RocksDB; later builds compile only what has changed"
    else
        say "first build: half an hour or more on 2 cores, partly for RocksDB's C++ (see CONTRIBUTING.md); later builds compile only what has changed"
    fi
    say "built files go to $CARGO_TARGET_DIR"
}

# Installs those of the named Debian packages that this machine lacks.
install_missing() {
    local package missing=()
    for package in "$@"; do
        [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ "${#missing[@]}" -eq 0 ] || "$here/setup" "${missing[@]}"
}

# Downloads Debian packages, and what they need that this machine lacks, and unpacks them into DIRECTORY/root.
unpack_packages() {
    local directory="$1" archives="$1/archives"
    shift
    mkdir -p "$archives/partial"
    # Without the lists of packages there is nothing to fetch by name.
    [ -n "$(apt-cache policy "$1" 2>/dev/null)" ] || apt-get update -qq >&2
    local package
    # One by one: two daemons of syslog must not be installed together, and need not be.
    for package in "$@"; do
        apt-get install -y -qq -o APT::Sandbox::User=root --reinstall --no-install-recommends --download-only \
            -o Dir::Cache::archives="$archives" -o Debug::NoLocking=1 "$package" >&2
    done
    rm -rf "$directory/root"
    mkdir -p "$directory/root"
    local archive
    for archive in "$archives"/*.deb; do
        dpkg-deb -x "$archive" "$directory/root"
    done
}

find_browser() {
    command -v chromium-headless-shell || command -v chromium
}

# Tells whether the tool $1 is there to fetch $2.
can_fetch() {
    command -v "$1" >/dev/null && return
    [ -z "${CI:-}${VIGIL_REQUIRE_SERVERS:-}" ] || fail "$1 is needed to fetch $2"
    say "tests cannot use $2, because $1 is not installed"
    return 1
}

# Prints a directory whose `venv` has the interpreter $1 with the requirements in the file $2. Checkouts share it.
python_environment() (
    set -e
    key="$({ "$1" -VV && cat "$2"; } | cksum | cut -d' ' -f1)"
    cache="$(cache_directory)/python/$key"
    mkdir -p "$cache"
    exec 9>"$cache/lock"
    if command -v flock >/dev/null; then flock 9; fi
    if [ ! -e "$cache/venv/complete" ] || [ ! -x "$cache/venv/bin/python" ]; then
        say "installing the Python test tools into $cache"
        "$1" -m venv --clear "$cache/venv" >&2
        "$cache/venv/bin/pip" install -q --disable-pip-version-check --no-compile -r "$2" >&2
        touch "$cache/venv/complete"
    fi
    echo "$cache"
)
