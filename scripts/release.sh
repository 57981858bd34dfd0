# shellcheck shell=bash
# ./do package and release. The programs that they call are in release/ and debian/.
set -euo pipefail

PACKAGE_PACKAGES=(debhelper dpkg-dev fakeroot lintian git)

# Builds in a fixed folder from the tree's own files, with the date of the last commit, so that the same tree
# gives the same packages, byte for byte.
do_package() {
    ensure_build "${PACKAGE_PACKAGES[@]}"
    local tree=$BUILD_PACKAGE/raftogram
    rm -rf "$BUILD_PACKAGE"
    release/tree copy "$tree"
    say "package: building in $tree"
    SOURCE_DATE_EPOCH=$(release/tree time) "$tree/debian/build" "$(release/version)" \
        >"$BUILD_PACKAGE/log" 2>&1 || {
        tail -n 20 "$BUILD_PACKAGE/log" | cut -c -300 >&2
        fail "package: the build failed; $BUILD_PACKAGE/log has all of it"
    }
    lintian --fail-on error "$BUILD_PACKAGE"/*.changes
    ls -1 "$BUILD_PACKAGE"/*.deb
}

build_release() {
    do_package
    ensure_node
    ensure_packages ca-certificates
    setup_venv "$TOOLS/python" "${PYTHON_PACKAGES[@]}"
    PATH=$PWD/$TOOLS/python/bin:$PATH release/archives "$(release/version)" "$BUILD_PACKAGE" "$BUILD_RELEASE"
    ls -1 "$BUILD_RELEASE"/*
}

do_release() {
    if (($# > 0)); then
        exec release/name "$@"
    fi
    local first
    build_release
    first=$(cat "$BUILD_RELEASE/SHA256SUMS")
    say "release: building again, to check that the same tree gives the same files"
    build_release >/dev/null
    diff - "$BUILD_RELEASE/SHA256SUMS" <<<"$first" || fail "release: two builds differ in the files above; do not publish them"
}
