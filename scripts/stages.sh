# shellcheck shell=bash
# The stages of ./do test. Each has one or both of two functions, which get the part of the step (see test.sh):
# prepare_NAME needs only CPU time, so it may run early and in the background; stage_NAME runs after it.
set -euo pipefail

# ./do test, with only what setup_quick installs.
QUICK_STEPS=(format layers unit integration:quick clients:quick e2e:quick)
# ./do test --rest. The steps that cannot fill the CPUs come first, so that the background has their idle time. Those
# with the most to prepare come last. CI always runs webkit, and chooses among the others by their rows in deep_stages.py.
REST_STEPS=(webkit chaos kubernetes clients:long compat integration:long e2e:long mutants asan tsan integration_asan package hosts
    lint:scripts lint:code)
SHARD=() # the option --shard and its value

known_stages() {
    printf '%s\n' "${QUICK_STEPS[@]%:*}" "${REST_STEPS[@]%:*}" chart keycloak webrtc | awk '!seen[$0]++' | xargs
}

# run_ctest BUILD_DIRECTORY [ARG...]: with more jobs than CPUs, because many tests wait for timers or the disk.
run_ctest() {
    local dir=$1 status=0
    shift
    ctest --test-dir "$dir" --output-on-failure --no-tests=error -j $(($(nproc) + 2)) "$@" | tee "$dir/ctest.log" || status=$?
    sed -nE 's/.* Test +#[0-9]+: ([^ ]+) .* ([0-9.]+) sec$/\2 \1/p' "$dir/ctest.log" >>"$RAFTOGRAM_FILE_TIMES"
    return "$status"
}

# run_files FOLDER BUILD_DIRECTORY PART [ARG...]: the test files of tests/FOLDER.
run_files() {
    local folder=$1 programs=$PWD/$2 part=$3
    shift 3
    [[ $part != quick && $part != long ]] || part=--$part
    (cd "tests/$folder" && RAFTOGRAM_BUILD=$programs node ../run_files.mjs ${part:+"$part"} "${SHARD[@]}" "$@")
}

# Unit tests, the fuzzers' corpora and a short simulation.
stage_unit() {
    if [[ -n $1 ]]; then
        run_ctest "$BUILD" -L "^unit/$1\$"
    else
        run_ctest "$BUILD" -LE '^(layers|sim_long)$'
    fi
}

stage_layers() {
    was_checked layers || run_ctest "$BUILD" -L '^layers$' --verbose
}

prepare_format() {
    was_checked format || clang_format --check
}

# The linters, and the tests of the scripts that run the checks.
prepare_lint() {
    local options=("${SHARD[@]}")
    if [[ $1 != scripts ]]; then
        ! was_checked "lint, apart from clang-tidy" || options+=(--tidy-only)
        do_lint "${options[@]}"
    fi
    [[ $1 == code ]] || python3 -B -m unittest discover --start-directory tests/lint --pattern '*_test.py'
}

prepare_mutants() {
    tests/sim/mutants.py --build "$BUILD"
}

# The simulator's longer runs: one series of seeds for each of its features.
stage_mutants() {
    run_ctest "$BUILD" -L '^sim_long$'
}

prepare_asan() {
    configure asan
    ninja -C "$BUILD_ASAN"
}

# At the background's priority, the simulations would reach their time limits.
stage_asan() {
    run_ctest "$BUILD_ASAN" -LE '^layers$'
}

prepare_tsan() {
    configure tsan
    ninja -C "$BUILD_TSAN" thread_tests raftogram
}

# The unit tests with threads, then the daemon with several event loops.
stage_tsan() {
    export TSAN_OPTIONS="suppressions=$PWD/tests/lib/tsan.supp halt_on_error=1"
    run_ctest "$BUILD_TSAN" -L '^threads$'
    TSAN_OPTIONS+=" ignore_noninstrumented_modules=1"
    run_files integration "$BUILD_TSAN" '' protocols/http_threads.test.mjs
}

stage_integration() {
    run_files integration "$BUILD" "$1"
}

prepare_integration_asan() {
    configure asan
    ninja -C "$BUILD_ASAN" raftogram raftogramctl
}

# The daemon under AddressSanitizer, wherever it parses what clients send or hands requests between threads.
stage_integration_asan() {
    run_files integration "$BUILD_ASAN" '' --jobs 2 \
        protocols/{bounds,connect,connection_limits,encodings,errors,http,http_smuggling,http_threads}.test.mjs \
        cluster/{kill,peer_tls}.test.mjs messages/publish.test.mjs files/{files,previews,shares,tus}.test.mjs \
        accounts/{accounts,secure,sign_on}.test.mjs channels/{private_channels,watch_channels}.test.mjs \
        hooks/hooks_{incoming,outgoing}.test.mjs search/search.test.mjs daemon/tls.test.mjs manual/walk.test.mjs \
        protocols/{irc,irc_logins,parser_queue,wire,ws_protocol}.test.mjs slack/web_api.test.mjs \
        calls/{calls,relay}.test.mjs end_users/accounts.test.mjs presence/receipts.test.mjs \
        channels/watch_resume.test.mjs link_previews/{cards,fetching}.test.mjs keywords/keywords.test.mjs search/threads.test.mjs
}

# The runner's own tests, then a fixed seed. ./do chaos explores new seeds.
stage_chaos() {
    # Beside those tests, because it first waits 15 s for SeaweedFS.
    RAFTOGRAM_BUILD=$BUILD node tests/chaos/s3.mjs --key --minutes 0.2 --seed 1 &
    local s3=$!
    RAFTOGRAM_BUILD=$BUILD node --test tests/chaos/checker/ tests/chaos/disk/
    wait "$s3"
    RAFTOGRAM_BUILD=$BUILD node tests/chaos/s3.mjs --minutes 0.2 --seed 1
    RAFTOGRAM_BUILD=$BUILD node tests/chaos/run.mjs --minutes 0.6 --seed 1
}

# The web UI in Chromium, and once in Firefox.
stage_e2e() {
    run_files e2e "$BUILD" "$1" --jobs 2
}

# The main jobs of the web UI in Safari's engine, on a slow link.
stage_webkit() {
    run_files webkit "$BUILD" ''
}

# What needs no cluster.
prepare_clients() {
    [[ $1 == quick ]] || was_checked "generated files" || do_generate --check
    [[ $1 != long ]] || return 0
    go -C clients/go test -count=1 ./...
    (cd clients/python && PYTHONPATH=src python3 -B -m pytest --quiet -p no:cacheprovider)
    node --test clients/js/test/*.test.mjs
}

# The client libraries: their scenarios, their examples, and their installation outside this tree.
stage_clients() {
    run_files clients "$BUILD" "$1"
}

# Exits with 77 where there is no git history to build the releases from.
prepare_compat() {
    tests/compat/run --build
}

# Today's build against the released ones.
stage_compat() {
    RAFTOGRAM_BUILD=$PWD/$BUILD tests/compat/run
}

# The compose file, the manifests and the Helm chart.
stage_kubernetes() {
    run_files kubernetes "$BUILD" ''
}

# Runs only on request, because the latest Helm takes five minutes of CPU time to build.
stage_chart() {
    setup_latest_helm
    stage_kubernetes
}

# Single sign-on with the real Keycloak. Runs only on request, because that is a download of 170 MB and needs Java.
stage_keycloak() {
    run_files keycloak "$BUILD" ''
}

# Calls with Firefox, aiortc and coturn. Runs only on request, because Debian's coturn package starts a service.
stage_webrtc() {
    run_files webrtc "$BUILD" ''
}

# Only the test uses ccache, not `./do release`. debhelper changes HOME, which would hide the cache.
prepare_package() {
    local -x CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_DIR
    CCACHE_DIR=$(ccache --get-config cache_dir)
    build_release
}

# The packages and the portable archive do what an operator expects.
stage_package() {
    tests/release "$BUILD_RELEASE"
    tests/source_archive "$BUILD_RELEASE" "$BUILD_PACKAGE"
    as_root tests/packages "$BUILD_PACKAGE"
    as_root env PATH="$PATH" tests/archive/run "$BUILD_RELEASE"/raftogram-*-linux-*.tar.gz
}

# Exits with 77 where no host can boot. Without git history, only the upgrade is left out.
prepare_hosts() {
    tests/hosts/run --prepare
    tests/compat/run --build || (($? == 77))
    [[ -e $PREPARED/package.passed || -e $PREPARED/package.failed ]] || prepare_package
}

# The manual's recipes, on hosts with a real systemd.
stage_hosts() {
    tests/hosts/run "$BUILD_RELEASE"/raftogram-*-linux-*.tar.gz
}
