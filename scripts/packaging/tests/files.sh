# Checks the files of a release and install.sh. Sourced by scripts/test-packages.
# shellcheck shell=bash disable=SC2154

# Prints a loopback port that is free for TCP and UDP, as is the next one.
free_port() {
    python3 - "$1" <<'END'
import socket, sys

def is_free(port: int, kind: int) -> bool:
    with socket.socket(socket.AF_INET, kind) as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True

kinds = (socket.SOCK_STREAM, socket.SOCK_DGRAM)
ports = range(int(sys.argv[1]), 65535)
print(next(port for port in ports if all(is_free(port + step, kind) for step in (0, 1) for kind in kinds)))
END
}

lint_scripts_and_workflows() {
    shellcheck --external-sources install.sh scripts/test-packages scripts/packaging/unpack-image scripts/packaging/tests/*.sh \
        scripts/packaging/deb/DEBIAN/p* scripts/sign-release
    local PATH="$PATH:$cache/actionlint/bin"
    if ! command -v actionlint >/dev/null && command -v micromamba >/dev/null; then
        micromamba create -q -y -p "$cache/actionlint" -c conda-forge actionlint >&2
    fi
    if command -v actionlint >/dev/null; then
        actionlint .github/workflows/*.yml
    else
        say "skipping the workflows: neither actionlint nor micromamba is installed"
    fi
}

lint_runner() {
    TMPDIR="$scratch" lintian --allow-root --fail-on error,warning "$packages"/vigil-model-runner_*.deb
}

check_contents() {
    (cd "$packages" && sha256sum --quiet --check SHA256SUMS)
    diff <(cut -c 67- "$packages/SHA256SUMS" | sort) <(find "$packages" -type f ! -name SHA256SUMS -printf '%P\n' | sort)
    prints vigil/__init__.py python3 -m zipfile --list "$packages"/vigil_audit-*.whl

    local urls
    urls="$(jq -r '.. | .purl? // empty' "$packages"/*.cdx.json)"
    for url in cargo/tantivy cargo/librocksdb-sys cargo/tract-onnx npm/svelte npm/%40sveltejs/kit deb/debian/libc6; do
        grep -q "^pkg:$url@" <<<"$urls" || fail "the SBOM lacks $url"
    done
    ! grep -q '^pkg:cargo/proptest@' <<<"$urls" || fail "the SBOM lists a crate that only tests use"
}

check_unit() {
    # The threshold is in tenths.
    prints 'Overall exposure level' systemd-analyze security --offline=true --threshold=15 \
        scripts/packaging/deb/lib/systemd/system/vigil.service
    prints 'Overall exposure level' systemd-analyze security --offline=true --threshold=60 \
        scripts/packaging/deb/lib/systemd/system/vigil-executor.service
    prints 'Overall exposure level' systemd-analyze security --offline=true --threshold=30 \
        scripts/packaging/deb/lib/systemd/system/vigil-sensor.service
}

check_installer() {
    local served="$scratch/served" prefix="$scratch/a prefix" port url sum server file
    local install=(sh "$packages/install.sh" --prefix "$prefix")
    mkdir "$served"
    cp "$packages/SHA256SUMS" "$packages"/vigil-[0-9]*.tar.gz "$served"
    sum="$(sha256sum "$served"/*.tar.gz | cut -c -64)"
    port="$(free_port 31000)"
    url="http://127.0.0.1:$port"
    python3 -m http.server --bind 127.0.0.1 --directory "$served" "$port" >/dev/null 2>&1 &
    server=$!
    eventually curl -fs "$url/SHA256SUMS"

    refuses 'give --sha256' "${install[@]}" --from "$url"
    refuses 'cannot get SHA256SUMS' "${install[@]}" --from "$url/absent" --sha256 "$sum"
    refuses 'nothing was installed' "${install[@]}" --from "$served" --sha256 "${sum//?/0}"
    refuses 'give --models-sha256' "${install[@]}" --from "$url" --sha256 "$sum" --models
    refuses 'nothing was installed' "${install[@]}" --from "$packages" --models --models-sha256 "$sum"
    [ ! -e "$prefix" ] || fail "a refused installation left files"

    prints 'does not check the signature' "${install[@]}" --from "$served"
    prints 'Installed vigil' "${install[@]}" --from "$url" --sha256 "$sum"
    for file in man/man1/vigil.1 man/man1/vigil-query.1 bash-completion/completions/vigil doc/vigil/LICENSE-MIT; do
        [ -s "$prefix/share/$file" ] || fail "share/$file is not installed"
    done
    prints jemalloc/COPYING grep jemalloc "$prefix/share/doc/vigil/THIRD-PARTY-NOTICES"
    sum="$(jq -r '.metadata.component.hashes[0].content' "$packages"/*.cdx.json)"

    # A corrupted download leaves the installed program, which is the one that the SBOM describes.
    for file in "$served"/*.tar.gz; do
        printf damage | dd of="$file" bs=1 seek=100000 conv=notrunc status=none
    done
    refuses 'nothing was installed' "${install[@]}" --from "$served"
    prints "$sum" sha256sum "$prefix/bin/vigil"
    kill "$server"
}

check_signature() {
    if ! command -v ssh-keygen >/dev/null; then
        say "skipping the signature: ssh-keygen is not installed"
        return
    fi
    local signed="$scratch/signed"
    mkdir "$signed"
    cp install.sh "$signed"
    (cd "$signed" && sha256sum install.sh >SHA256SUMS)
    ssh-keygen -q -t ed25519 -N '' -f "$signed/key"
    echo "vigil $(cat "$signed/key.pub")" >"$signed/signers"
    scripts/sign-release "$signed/key" "$signed"
    local verify=(ssh-keygen -Y verify -f "$signed/signers" -I vigil -n vigil-release -s "$signed/SHA256SUMS.sig")
    prints Good "${verify[@]}" <"$signed/SHA256SUMS"
    refuses 'Could not verify' "${verify[@]}" <<<'other sums'
}

check_reproducible() {
    (umask 077 && make_packages "$scratch/again" >/dev/null)
    diff "$packages/SHA256SUMS" "$scratch/again/SHA256SUMS"
}
