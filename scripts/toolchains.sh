# Finds or installs what the tests in other languages need. Sourced after common.sh, with $here set to this folder.
# shellcheck shell=bash disable=SC2034,SC2154

# Makes VIGIL_BIN the absolute path of the program to test. If it is not set, the checkout is built, because an earlier
# build may lack the latest edits. Arguments are passed to `cargo xtask build`.
use_program() {
    if [ -z "${VIGIL_BIN:-}" ]; then
        use_target_directory
        settle_rocksdb_paths
        announce_build
        VIGIL_BIN="$(cd "$here/.." && cargo xtask build "$@")"
    fi
    [ -x "$VIGIL_BIN" ] || fail "VIGIL_BIN names no program: $VIGIL_BIN"
    VIGIL_BIN="$(realpath "$VIGIL_BIN")"
}

# Fails unless web/dist is the build of the sources. It builds elsewhere, because cargo may be reading web/dist.
dist_is_fresh() (
    cd "$here/../web" || exit
    built="$(mktemp -d)"
    trap 'rm -rf "$built"' EXIT
    VIGIL_UI_OUT="$built/dist" npm run --silent build >"$built/log" 2>&1 || fail "the build failed: $(cat "$built/log")"
    diff -rq "$built/dist" dist >&2 || fail "web/dist is stale: run \`npm run build\` in web/ and commit the result"
)

# Sets VIGIL_MODEL_RUNNER to the absolute path of the runner to test. Scripts share its build, and cargo makes them take turns.
use_model_runner() {
    if [ -z "${VIGIL_MODEL_RUNNER:-}" ]; then
        use_target_directory
        (
            cd "$here/../ingest/scoring/tract" || exit
            # Clippy runs within the build, because `cargo clippy` would compile tract a second time.
            RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings CARGO_BUILD_BUILD_DIR="$CARGO_TARGET_DIR/models" \
                cargo build --quiet --locked --target-dir "$CARGO_TARGET_DIR/models"
        )
        VIGIL_MODEL_RUNNER="$CARGO_TARGET_DIR/models/debug/vigil-model-runner"
    fi
    VIGIL_MODEL_RUNNER="$(realpath "$VIGIL_MODEL_RUNNER")"
}

have_node() {
    command -v npm >/dev/null && node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'
}

# Puts Node.js and npm on the PATH. Debian's are too old, so missing ones come from conda-forge. Scripts take turns.
use_nodejs() {
    local prefix
    if ! have_node && command -v micromamba >/dev/null; then
        prefix="$(cache_directory)/node-26"
        mkdir -p "$(dirname "$prefix")"
        (
            if command -v flock >/dev/null; then flock 9; fi
            [ -x "$prefix/bin/node" ] || micromamba create -q -y -p "$prefix" -c conda-forge 'nodejs>=26,<27' >&2
        ) 9>"$prefix.lock" || fail "could not fetch Node.js 26 from conda-forge; install it, with npm, and run this again"
        PATH="$prefix/bin:$PATH"
    fi
    have_node || fail "Node.js 26 or newer is needed, with npm: install it from nodejs.org, or install micromamba, with which this script fetches it"
}

# Installs the tools of the Python SDK into $cache, with their programs in $bin. $pinned says whether the linters fit.
use_python_tools() {
    local python="${PYTHON:-python3}" requirements
    "$python" -c 'import ensurepip, venv' 2>/dev/null || fail "$python with the venv module is needed; run scripts/setup"
    requirements="$here/../sdk/python/requirements-dev.txt"
    pinned=true
    if ! "$python" -c 'import sys; sys.exit(sys.version_info < (3, 11))'; then
        say "the pinned tools need Python 3.11: skipping ruff and mypy, and testing with the newest versions that fit"
        requirements="$here/../sdk/python/requirements-dev.in"
        pinned=false
    fi

    cache="$(python_environment "$python" "$requirements")"
    bin="$cache/venv/bin"
    export PIP_DISABLE_PIP_VERSION_CHECK=1
}

# Installs the locked modules of the npm package in the current directory, unless they are there. Scripts take turns.
install_node_modules() (
    exec 9<package-lock.json
    if command -v flock >/dev/null; then flock 9; fi
    if [ ! node_modules/.package-lock.json -nt package-lock.json ] || [ package.json -nt node_modules/.package-lock.json ]; then
        npm ci --prefer-offline --no-audit --no-fund --loglevel error
    fi
)
