# shellcheck shell=bash
# What the scripts in this folder share. They all run from the root of the repository.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# What is built once is not built in increments, also outside the workspace.
export CARGO_INCREMENTAL=0

step() { printf '\n=== %s (%ds)\n' "$*" "$SECONDS"; }
fail() { echo "$*" >&2; exit 1; }

# Lets proptest draw new cases, unless the caller has chosen a seed. Otherwise .cargo/config.toml fixes them.
new_seed() {
    export PROPTEST_RNG_SEED=${PROPTEST_RNG_SEED:-$SRANDOM}
    echo "To draw the same cases again, set PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED"
}

# Installs a Debian package. Without root or without apt-get, it names the package and fails.
install_package() {
    if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null; then
        fail "This check needs the package $1. On Debian or Ubuntu, run: sudo apt-get install $1"
    fi
    apt-get update -q
    apt-get install -y -q --no-install-recommends "$1"
}

# Installs a Debian package unless its command exists: need redis-cli redis-tools
need() { command -v "$1" >/dev/null || install_package "$2"; }

need_cargo_fuzz() { command -v cargo-fuzz >/dev/null || cargo install cargo-fuzz --locked --debug; }

# Installs Python packages into $target/NAME: venv NAME PACKAGE...
venv() {
    python3 -c 'import ensurepip' 2>/dev/null || install_package python3-venv
    [ -x "$target/$1/bin/pip" ] || python3 -m venv "$target/$1"
    "$target/$1/bin/pip" install -q --disable-pip-version-check "${@:2}"
}

# Puts all programs into $target/debug. This selects the same features as `cargo test`, and so shares its build. With
# `-p`, cargo would select others, and compile everything again.
build_programs() { cargo build -q --locked --bins --examples; }

# The proofs that take minutes each. `.ci/long` runs these, and `.ci/run` all others.
slow_proofs=(one-worker/{neighbour,manager,ranges,contractor,steps} leases/{paths,guards})

# The names of the packages that can be published.
published() {
    cargo metadata --no-deps --format-version 1 |
        python3 -c 'import json, sys; print(*(p["name"] for p in json.load(sys.stdin)["packages"] if p["publish"] != []))'
}
