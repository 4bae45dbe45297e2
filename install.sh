#!/bin/sh
# Installs Vigil's programs, completions and man pages from the files of a release, after verifying them.
set -eu

usage() {
    cat <<'END'
Usage: install.sh --from URL|DIRECTORY [--prefix DIRECTORY] [--sha256 HASH] [--models [--models-sha256 HASH]]

  --from     Where the release's files are [default: $VIGIL_DOWNLOAD_URL]
  --prefix   Where bin/ and share/ go [default: /usr/local for root, otherwise ~/.local]
  --sha256   The tarball's checksum, if you have it from another source. Required with http://.
  --models   Also install vigil-model-runner, which scores events. --models-sha256 is like --sha256, for its tarball.
END
}

fail() {
    printf 'install.sh: %s\n' "$*" >&2
    exit 1
}

read_arguments() {
    from=${VIGIL_DOWNLOAD_URL:-} prefix='' pinned='' models=false models_pinned=''
    while [ $# -gt 0 ]; do
        case $1 in
        --from) from=${2:?--from needs a value} ;;
        --prefix) prefix=${2:?--prefix needs a value} ;;
        --sha256) pinned=${2:?--sha256 needs a value} ;;
        --models) models=true && shift && continue ;;
        --models-sha256) models_pinned=${2:?--models-sha256 needs a value} ;;
        -h | --help) usage && exit 0 ;;
        *) fail "unknown argument $1; see --help" ;;
        esac
        shift 2
    done
    [ -n "$from" ] || fail "say where the release is, with --from URL"
    if "$models" && [ -n "$pinned" ] && [ -z "$models_pinned" ]; then
        fail "--sha256 does not cover the model runner; give --models-sha256 too"
    fi
    if [ -z "$prefix" ]; then
        if [ "$(id -u)" -eq 0 ]; then prefix=/usr/local; else prefix=$HOME/.local; fi
    fi
}

# Copies a file of the release into the scratch directory.
fetch() {
    case $from in
    https://*) curl -fsSL --retry 3 --proto '=https' -o "$scratch/$1" "${from%/}/$1" ;;
    http://*)
        [ -n "$pinned" ] || fail "over http:// the checksums can be forged too; use https://, or give --sha256"
        curl -fsSL --retry 3 -o "$scratch/$1" "${from%/}/$1"
        ;;
    *) cp -- "${from#file://}/$1" "$scratch/$1" ;;
    esac || fail "cannot get $1 from $from"
}

# Fetches, verifies and unpacks the tarball whose name begins with $1, and sets `unpacked`. $2 replaces its checksum.
unpack_tarball() {
    line=$(grep -E "^[0-9a-f]{64}  ${1}[0-9A-Za-z.+-]+-$(uname -m)-linux\.tar\.gz$" "$scratch/SHA256SUMS" | head -n 1)
    [ -n "$line" ] || fail "the release has no tarball for $(uname -m) whose name begins with $1"
    tarball=${line##* }
    expected=${2:-${line%% *}}
    fetch "$tarball"
    actual=$(sha256sum <"$scratch/$tarball")
    actual=${actual%% *}
    [ "$actual" = "$expected" ] || fail "$tarball has the checksum $actual instead of $expected; nothing was installed"
    tar -xzf "$scratch/$tarball" -C "$scratch"
    unpacked=$scratch/${tarball%.tar.gz}
}

# Each program is tried under another name and then renamed, which a running node does not notice.
install_files() {
    mkdir -p "$prefix/bin" "$prefix/share" || fail "cannot write to $prefix; choose another --prefix"
    for program in "$1"/bin/*; do
        name=${program##*/}
        pending=$prefix/bin/.$name.new
        cp "$program" "$pending"
        if [ "$name" = vigil ] && ! version=$("$pending" --version); then
            rm -f "$pending"
            fail "the program does not run on this system; nothing was installed"
        fi
        mv -f "$pending" "$prefix/bin/$name"
    done
    cp -R "$1/share/." "$prefix/share"
}

main() {
    read_arguments "$@"
    umask 022
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    trap 'exit 1' HUP INT TERM

    [ "$(uname -s)" = Linux ] || fail "there are programs only for Linux; build Vigil from source"
    fetch SHA256SUMS
    [ -n "$pinned" ] || echo "install.sh does not check the signature of SHA256SUMS; unless you have, the checksums reveal only damage." >&2
    if "$models"; then
        unpack_tarball vigil-model-runner_ "$models_pinned"
        runner=$unpacked
    fi
    unpack_tarball vigil- "$pinned"
    install_files "$unpacked"
    if "$models"; then
        install_files "$runner"
        echo "Installed vigil-model-runner in $prefix/bin."
    fi

    echo "Installed $version as $prefix/bin/vigil. Start a node with: vigil up"
    case :$PATH: in
    *":$prefix/bin:"*) ;;
    *) echo "Add $prefix/bin to your PATH." ;;
    esac
}

# On the last line, so that an interrupted download of this script does nothing.
main "$@"
