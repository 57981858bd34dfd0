# shellcheck shell=bash
# ./do lint: installs the linters and type checkers, and runs them through scripts/lint/lint.py.
set -euo pipefail

# Debian 12 and 13 have the same clang-tidy 22. checkers.py calls it by this name.
LINT_PACKAGES=(clang-tidy-22 shellcheck ca-certificates)

setup_lint() {
    ensure_packages "${LINT_PACKAGES[@]}"
    ensure_toolchain python
    ensure_node
    setup_venv "$BUILD_LINT/python" scripts/lint/requirements.txt
    setup_packages scripts/lint
}

# clang-tidy needs the compile commands and the generated headers.
configure_for_tidy() {
    configure dev
    ninja -C "$BUILD" raftogram_descriptors >/dev/null || fail "lint: protoc failed; ./do build shows why"
}

run_linters() {
    python3 -B scripts/lint/lint.py --build "$BUILD" "$@"
}

do_lint() {
    ensure_build
    setup_lint
    configure_for_tidy
    run_linters "$@"
}
