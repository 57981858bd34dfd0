# shellcheck shell=bash
# ./do build, format and clean.
set -euo pipefail

# Lets ccache use what another clone on this machine has compiled. Debug information may then name that clone.
share_ccache() {
    export CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1
}

# configure PRESET: configures the build directory of a preset of CMakePresets.json.
configure() {
    local preset=$1 options=(-DCMAKE_EXPORT_COMPILE_COMMANDS=ON "-DCMAKE_C_COMPILER_LAUNCHER=$PWD/scripts/compile") log
    local dir=build-$preset compiler
    [[ $preset != dev ]] || dir=$BUILD
    # CMake keeps the compiler that it found first, also after we have raised the required version.
    if [[ -f $dir/CMakeCache.txt ]]; then
        compiler=$(sed -n 's/^CMAKE_C_COMPILER:[A-Z]*=//p' "$dir/CMakeCache.txt")
        scripts/toolchain --accepts "$compiler" || options+=(--fresh)
    fi
    log=$(cmake --preset "$preset" "${options[@]}" 2>&1) || {
        printf '%s\n' "$log" >&2
        fail "cmake failed; ./do setup installs what is missing"
    }
}

do_build() {
    ensure_build
    say "build: $BUILD/"
    configure dev
    ninja -C "$BUILD" "$@"
    local program
    for program in raftogram raftogramctl; do
        [[ -x $BUILD/$program ]] || fail "the build made no $BUILD/$program"
    done
}

# Downloads and compiles what the Go library, its tests and the driver of its scenarios depend on.
build_go_client() {
    say "build: the Go library"
    go -C clients/go test -run '^$' ./... >/dev/null || true # the stage reports what is wrong
    go -C tests/clients/drivers/go build -o /dev/null . || true
}

formatted_files() {
    find node frontends ctl tests bench release -name '*.[ch]' -not -path '*/node_modules/*' 2>/dev/null | sort
}

# clang_format [--check] [FILE...]: with the version of `setup`, so that all releases of Debian format alike.
clang_format() {
    local program=$TOOLS/python/bin/clang-format options=(-i) files
    if [[ ${1:-} == --check ]]; then
        options=(--dry-run -Werror)
        shift
    fi
    files=("$@")
    (($# > 0)) || mapfile -t files < <(formatted_files)
    printf '%s\0' "${files[@]}" | xargs -0 -n 200 -P "$(nproc)" "$program" "${options[@]}"
}

# do_format [FILE...]
do_format() {
    local file c_files=() scripts=()
    for file in "$@"; do
        case $file in
        *.[ch]) c_files+=("$file") ;;
        *.js | *.[cm]js) scripts+=("$file") ;;
        *) fail "format: $file is neither C nor JavaScript" ;;
        esac
    done
    if (($# == 0 || ${#c_files[@]} > 0)); then
        setup_quick_python
        clang_format "${c_files[@]}"
    fi
    (($# == 0 || ${#scripts[@]} > 0)) || return 0
    ensure_toolchain python
    ensure_node
    setup_packages scripts/lint
    run_linters --format "${scripts[@]}"
}

do_clean() {
    rm -rf "$BUILD" "$BUILD_ASAN" "$BUILD_TSAN" "$BUILD_FUZZ" "$BUILD_PACKAGE" "$BUILD_RELEASE"
    rm -rf "$BUILD_COMPAT" "$BUILD_LINT" "$TOOLS"
    rm -rf node_modules tests/integration/node_modules tests/e2e/node_modules scripts/lint/node_modules
}
