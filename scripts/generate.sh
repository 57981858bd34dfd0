# shellcheck shell=bash
# ./do generate: installs the code generators, and runs them through scripts/generate.py.
set -euo pipefail

GENERATE_PACKAGES=(protobuf-compiler protobuf-compiler-grpc python3 python3-venv ca-certificates git)

do_generate() {
    local missing
    mapfile -t missing < <(
        missing_packages "${GENERATE_PACKAGES[@]}"
        missing_npm
        missing_go
    )
    ensure "${missing[@]}"
    setup_generators
    python3 -B scripts/generate.py "$@"
}
