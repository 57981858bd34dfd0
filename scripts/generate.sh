# shellcheck shell=bash
# ./do generate: installs the code generators, and runs them through scripts/generate.py.
set -euo pipefail

GENERATE_PACKAGES=(cpp protobuf-compiler protobuf-compiler-grpc ca-certificates git)

# Without a full setup, the generators get a folder of their own, so that the quick tests cannot come to depend on them.
use_generators() {
    if has_venv "$TOOLS/python" "${PYTHON_PACKAGES[@]}"; then
        setup_generators
        return
    fi
    ensure_node
    setup_go
    local TOOLS=$TOOLS/generators plugins
    mapfile -t plugins < <(printf '%s\n' "${GO_TOOLS[@]}" | grep /protoc-gen-)
    local GO_TOOLS=("${plugins[@]}")
    mkdir -p "$TOOLS/bin"
    setup_go_tools
    setup_python_packages mypy-protobuf protobuf types-protobuf pip
    setup_buf
    PATH=$PWD/$TOOLS/bin:$PWD/$TOOLS/python/bin:$PATH
}

do_generate() {
    local missing
    mapfile -t missing < <(
        missing_packages "${GENERATE_PACKAGES[@]}"
        missing_npm
        missing_go
    )
    ensure "${missing[@]}"
    ensure_toolchain python
    use_generators
    python3 -B scripts/generate.py "$@"
    node scripts/languages/generate.mjs "$@"
}
