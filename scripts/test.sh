# shellcheck shell=bash
# ./do test: runs the stages of stages.sh in order, and builds for the later ones in the background.
set -euo pipefail

PREPARED=$BUILD/prepared # has the output of each check that has passed in prepare()

# prepare_check FUNCTION. `set -e` would not hold inside a function that stands in a condition.
prepare_check() {
    local status
    set +e
    (
        set -e
        "$1"
    ) >"$PREPARED/$1.part" 2>&1
    status=$?
    set -e
    ((status != 0)) || mv "$PREPARED/$1.part" "$PREPARED/$1"
}

# unless_prepared FUNCTION: runs a check, or prints its output if it has passed in this run.
unless_prepared() {
    if [[ -e $PREPARED/$1 ]]; then
        cat "$PREPARED/$1"
    else
        "$1"
    fi
}

# Builds and checks for the later stages while the tests of processes mostly wait, with the processor time that these leave.
# If something fails here, the stage does it again and reports it.
prepare() {
    renice -n 10 -p "$BASHPID" # not the idle class: on a busy machine it would never end
    if [[ " $* " == *" compat "* ]]; then
        tests/compat/run --build || true # without git history the other builds go on
    fi
    if [[ " $* " == *" clients "* ]]; then
        prepare_check check_clients
    fi
    if [[ " $* " == *" lint "* ]]; then
        prepare_check check_lint
    fi
    if [[ " $* " == *asan* ]]; then
        configure asan
        ninja -C "$BUILD_ASAN"
    fi
    if [[ " $* " == *" tsan "* ]]; then
        configure tsan
        ninja -C "$BUILD_TSAN" thread_tests raftogram
    fi
    if [[ " $* " == *" package "* ]]; then
        prepare_check release_twice
    fi
}

# In a process group of its own, so that it ends as a whole.
start_preparing() {
    set -m
    (prepare "$@") </dev/null >"$BUILD/prepare.log" 2>&1 &
    PREPARING=$!
    set +m
}

await_prepared() {
    [[ -n ${PREPARING:-} ]] || return 0
    wait "$PREPARING" || true
    PREPARING=
}

end_test() {
    [[ -z ${PREPARING:-} ]] || kill -- "-$PREPARING" 2>/dev/null || true
    [[ -z ${SUDO_KEEPER:-} ]] || kill "$SUDO_KEEPER" 2>/dev/null || true
}

# What tests/run_files.mjs has noted.
tell_second_tries() {
    [[ ! -s $RAFTOGRAM_SECOND_TRIES ]] || sed 's/^/    /' "$RAFTOGRAM_SECOND_TRIES"
}

run_stage() {
    local stage=$1 begin=$SECONDS status
    say "test: $stage"
    [[ $stage != *san* && $stage != package && $stage != lint ]] || await_prepared
    # `set -e` would not hold inside a stage that stands in a condition.
    set +e
    (
        set -e
        "stage_$stage"
    )
    status=$?
    set -e
    if [[ $stage == compat && $status == 77 ]]; then
        PASSED+=("$stage (SKIPPED: no git history)")
        return
    fi
    if ((status != 0)); then
        say "test: $stage FAILED after $((SECONDS - begin)) s"
        FAILED+=("$stage")
        return
    fi
    PASSED+=("$stage ($((SECONDS - begin)) s)")
}

# Some tests mount a disk, and the stages take longer than sudo remembers a password.
keep_sudo() {
    [[ $(id -u) != 0 ]] && command -v sudo >/dev/null || return 0
    sudo -v || fail "test: the tests of full disks mount small ones: sudo has to let you"
    while sleep 60 && kill -0 $$ 2>/dev/null; do
        sudo -n -v || true
    done </dev/null >/dev/null 2>&1 &
    SUDO_KEEPER=$!
}

# Setup mostly waits for downloads. If this build fails, the next one reports it.
set_up_while_building() {
    ensure_run
    set -m
    (do_build) </dev/null >/dev/null 2>&1 &
    PREPARING=$!
    set +m
    do_setup
    say "build: waiting for it"
    await_prepared
}

do_test() {
    local stages known keeps_going=0
    if [[ ${1:-} == --in ]]; then
        (($# >= 2)) || fail "test: --in needs a release: bookworm or trixie"
        local release=$2 who=root
        shift 2
        if [[ ${1:-} == --user ]]; then
            who=user
            shift
        fi
        exec tests/chroot "$release" "$who" "$@"
    fi
    if [[ ${1:-} == --keep-going ]]; then
        keeps_going=1
        shift
    fi
    read -r -a known < <(known_stages | xargs)
    stages=("${known[@]}")
    known+=(chart) # only on request
    if (($# > 0)); then
        stages=("$@")
    fi
    local stage
    for stage in "${stages[@]}"; do
        [[ " ${known[*]} " == *" $stage "* ]] ||
            fail "no test stage '$stage' in this tree; there are: ${known[*]}"
    done
    trap end_test EXIT
    set_up_while_building
    keep_sudo
    do_build
    # Everything is there: a test that would be skipped for want of it fails.
    export RAFTOGRAM_TEST_ALL=1
    export RAFTOGRAM_SECOND_TRIES=$PWD/$BUILD/second_tries
    rm -rf "$RAFTOGRAM_SECOND_TRIES" "$PREPARED"
    mkdir "$PREPARED"
    PASSED=() FAILED=()
    if ((${#stages[@]} > 1)); then
        ensure_packages "${PACKAGE_PACKAGES[@]}"
        start_preparing "${stages[@]}"
    fi
    for stage in "${stages[@]}"; do
        run_stage "$stage"
        ((keeps_going || ${#FAILED[@]} == 0)) || break
    done
    if ((${#FAILED[@]} > 0)); then
        tell_second_tries
        fail "test: failed: ${FAILED[*]}; passed: ${PASSED[*]:-none}"
    fi
    say "test: passed"
    printf '    %s\n' "${PASSED[@]}"
    tell_second_tries
}
