# shellcheck shell=bash
# ./do sim, fuzz, chaos and bench: open-ended runs that are no part of ./do test.
set -euo pipefail

do_sim() {
    local program=raftogram-sim arguments=("$@")
    ensure_build
    case ${1:-} in
    --mutants)
        ensure_toolchain python
        configure dev
        ninja -C "$BUILD" raftogram-sim raftogram-core-sim
        exec tests/sim/mutants.py --build "$BUILD" "${@:2}"
        ;;
    --core)
        program=raftogram-core-sim
        arguments=("${@:2}")
        (($# > 1)) || arguments=(--seed "$SRANDOM" --runs 500)
        ;;
    '') arguments=(--kept tests/sim/kept_seeds --seed new --runs 500) ;;
    esac
    configure dev
    ninja -C "$BUILD" "$program"
    exec "$BUILD/$program" "${arguments[@]}"
}

# run_fuzz NAME [ARG...]: what it finds is kept in the build directory, the corpus in the tree is only
# read. Inputs that end the target are written to build-fuzz/found_NAME-*.
run_fuzz() {
    local name=$1 kept=$BUILD_FUZZ/corpus_$1
    shift
    mkdir -p "$kept"
    "$BUILD_FUZZ/${name}_fuzz" -artifact_prefix="$BUILD_FUZZ/found_$name-" "$@" "$kept" \
        "tests/fuzz/corpus/$name"
}

do_fuzz() {
    local names seconds=60 arguments=() failed=()
    mapfile -t names < <(basename -s _fuzz.c tests/fuzz/*_fuzz.c)
    if (($# > 0)) && [[ $1 != -* ]]; then
        [[ " ${names[*]} " == *" $1 "* ]] ||
            fail "no fuzz target '$1'; there are: ${names[*]}"
        names=("$1")
        seconds=
        shift
    fi
    while (($# > 0)); do
        if [[ $1 == --seconds ]]; then
            [[ ${2:-} =~ ^[0-9]+$ ]] || fail "fuzz: --seconds wants a number"
            seconds=$2
            shift 2
        else
            arguments+=("$1")
            shift
        fi
    done
    ensure_build "${SANITIZER_PACKAGES[@]}"
    configure fuzz
    ninja -C "$BUILD_FUZZ" "${names[@]/%/_fuzz}"
    if [[ -n $seconds ]]; then
        arguments+=(-max_total_time="$seconds" -print_final_stats=1)
    fi
    local name
    for name in "${names[@]}"; do
        say "fuzz: $name"
        run_fuzz "$name" "${arguments[@]}" || failed+=("$name")
    done
    ((${#failed[@]} == 0)) || fail "fuzz: failed: ${failed[*]}"
    say "fuzz: passed: ${names[*]}"
}

do_chaos() {
    do_build
    ensure_node_modules
    local runner=run
    if [[ " $* " == *" --s3 "* ]]; then
        setup_seaweedfs
        runner=s3
    fi
    RAFTOGRAM_BUILD=$BUILD exec node "tests/chaos/$runner.mjs" "$@"
}

do_bench() {
    ensure_packages nghttp2-client age libvips-tools
    ensure_toolchain python
    if [[ " $* " != *" --only"* || " $* " =~ [\ =](browser|phone|previews)" " ]]; then
        # In a subshell, because the other sections use the machine's own tools.
        (
            ensure_packages chromium
            ensure_node_modules
            setup_packages tests/e2e
        )
    fi
    do_build
    RAFTOGRAM_BUILD=$PWD/$BUILD exec bench/run "$@"
}
