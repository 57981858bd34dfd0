# shellcheck shell=bash
# ./do test: runs steps in order, and builds for the later ones in the background. A step is a stage of stages.sh,
# or STAGE:PART, where the part is one that stages.sh lists, or the name of a feature.
set -euo pipefail

PREPARED=$BUILD/prepared # has the output of each step's prepare_STAGE, as STEP.passed or STEP.failed
FILE_TIMES=$BUILD/file_times # has a file for each step, with the seconds of each of its test files

# call_step PREFIX STEP: calls PREFIX_STAGE with the step's part, if there is such a function.
call_step() {
    local stage part
    IFS=: read -r stage part <<<"$2"
    if declare -F "$1_$stage" >/dev/null; then
        "$1_$stage" "$part"
    fi
}

# attempt COMMAND...: sets STATUS. `set -e` would not hold inside a function that stands in a condition.
attempt() {
    set +e
    (
        set -e
        "$@"
    )
    STATUS=$?
    set -e
}

# Works for the later steps with the CPU time that the tests of processes leave, since these mostly wait.
prepare_all() {
    local step
    renice -n 10 -p "$BASHPID" # not the idle class: on a busy machine it would never end
    for step in "$@"; do
        export RAFTOGRAM_FILE_TIMES=$PWD/$FILE_TIMES/$step
        attempt call_step prepare "$step" >"$PREPARED/$step" 2>&1
        mv "$PREPARED/$step" "$PREPARED/$step.$( ((STATUS == 0)) && echo passed || echo failed)"
    done
}

# In a process group of its own, so that it ends as a whole.
start_background() {
    set -m
    ("$@") </dev/null >/dev/null 2>&1 &
    BACKGROUND=$!
    set +m
}

end_test() {
    [[ -z ${BACKGROUND:-} ]] || kill -- "-$BACKGROUND" 2>/dev/null || true
    [[ -z ${SUDO_KEEPER:-} ]] || kill "$SUDO_KEEPER" 2>/dev/null || true
}

report_second_try() {
    say "test: $1 had failed in the background, with:"
    tail -n 40 "$PREPARED/$1.failed"
    echo "passed only at the second try: the background work of $1" >>"$RAFTOGRAM_SECOND_TRIES"
}

# What has failed in the background is done again here, and reported.
do_step() {
    local step=$1
    if declare -F "prepare_${step%:*}" >/dev/null; then
        until [[ -e $PREPARED/$step.passed || -e $PREPARED/$step.failed ]] ||
            ! kill -0 "${BACKGROUND:-none}" 2>/dev/null; do
            sleep 1
        done
        if [[ -e $PREPARED/$step.passed ]]; then
            grep -vE '^\[[0-9]+/[0-9]+\] ' "$PREPARED/$step.passed" || true # without ninja's progress
        else
            call_step prepare "$step"
            [[ ! -e $PREPARED/$step.failed ]] || report_second_try "$step"
        fi
    fi
    call_step stage "$step"
}

# The clock ticks of all CPUs so far: idle, in the background, and in all.
cpu_ticks() {
    awk '$1 == "cpu" { printf "%.0f %.0f %.0f\n", $5 + $6, $3, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9 }' /proc/stat
}

# cpu_use_since TICKS
cpu_use_since() {
    awk '{ all = $6 > $3 ? $6 - $3 : 1; printf "%3d%% idle %3d%% background", 100 * ($4 - $1) / all, 100 * ($5 - $2) / all }' \
        <<<"$1 $(cpu_ticks)"
}

run_step() {
    local step=$1 begin=$SECONDS outcome='' ticks
    ticks=$(cpu_ticks)
    say "test: $step"
    export RAFTOGRAM_FILE_TIMES=$PWD/$FILE_TIMES/$step
    attempt do_step "$step"
    if [[ $step == compat && $STATUS == 77 ]]; then
        outcome=" (SKIPPED: no git history)"
    elif [[ $step == hosts && $STATUS == 77 ]]; then
        outcome=" (SKIPPED: this machine cannot boot them)"
    elif ((STATUS != 0)); then
        say "test: $step FAILED after $((SECONDS - begin)) s"
        outcome=" (FAILED)"
        FAILED+=("$step")
    fi
    STEP_TIMES+=("$(printf '%6d s  %s  %s' $((SECONDS - begin)) "$(cpu_use_since "$ticks")" "$step$outcome")")
}

tell_times() {
    say "test: the slowest files"
    (cd "$FILE_TIMES" && grep -r '') | sed -E "s/^([^ ]*):([0-9.]+) (.*)/\2 \1 \3/" | LC_ALL=C sort -rn |
        awk -v root="$PWD/" 'NR <= 10 {
            step = $2; file = substr($0, length($1 $2) + 3)
            if (index(file, root) == 1) file = substr(file, length(root) + 1)
            printf "%6d s  %s (%s)\n", $1, file, step
        }' || true # some stages have no files
    say "test: the stages"
    printf '%s\n' "${STEP_TIMES[@]}" | tee "$BUILD/step_times" # for deep_stages.py
    # tests/run_files.mjs has noted these.
    [[ ! -s $RAFTOGRAM_SECOND_TRIES ]] || sed 's/^/    /' "$RAFTOGRAM_SECOND_TRIES"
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

# setup_steps STEP...: installs what they need. A background job must not install anything, because apt runs only once
# at a time, and sudo may ask for a password.
setup_steps() {
    local step packages=() needs_tools=0 needs_linters=0
    for step in "$@"; do
        [[ " ${QUICK_STEPS[*]} mutants " != *" $step "* ]] || continue
        case $step in
        lint | lint:*) needs_linters=1 ;;
        keycloak) ;;
        webrtc) needs_tools=1 packages+=(coturn python3-aiortc) ;;
        webkit) packages+=("${WEBKIT_PACKAGES[@]}") ;;
        asan | tsan) packages+=("${SANITIZER_PACKAGES[@]}") ;;
        integration_asan) needs_tools=1 packages+=("${SANITIZER_PACKAGES[@]}") ;;
        package | hosts) needs_tools=1 packages+=("${PACKAGE_PACKAGES[@]}") ;;
        *) needs_tools=1 ;;
        esac
    done
    if ((needs_tools)); then
        setup_long "${packages[@]}"
    else
        setup_quick "${packages[@]}"
    fi
    ((!needs_linters)) || setup_lint
    [[ " $* " != *" keycloak "* ]] || setup_keycloak
    [[ " $* " != *" clients"* ]] || build_go_client
}

# set_up_and_build STEP...: setup mostly waits for downloads. If the build beside it fails, the next one reports it.
set_up_and_build() {
    local status=0
    ensure_build "${BUILD_PACKAGES[@]}"
    start_background do_build
    setup_steps "$@"
    say "build: waiting for it"
    wait "$BACKGROUND" || status=$?
    BACKGROUND=
    keep_sudo
    ((status == 0)) || do_build
}

# run_steps KEEPS_GOING STEP...
run_steps() {
    local keeps_going=$1 step built times
    shift
    trap end_test EXIT
    share_ccache
    set_up_and_build "$@"
    built=$SECONDS
    # Everything is there: a test that would be skipped for want of it fails.
    export RAFTOGRAM_TEST_ALL=1
    export RAFTOGRAM_SECOND_TRIES=$PWD/$BUILD/second_tries
    rm -rf "$RAFTOGRAM_SECOND_TRIES" "$PREPARED" "$FILE_TIMES"
    mkdir "$PREPARED" "$FILE_TIMES"
    STEP_TIMES=() FAILED=()
    (($# == 1)) || start_background prepare_all "$@"
    for step in "$@"; do
        run_step "$step"
        ((keeps_going || ${#FAILED[@]} == 0)) || break
    done
    tell_times
    times="$((SECONDS - built)) s, after $built s of setup and build"
    ((${#FAILED[@]} == 0)) || fail "test: failed: ${FAILED[*]} ($times)"
    say "test: passed in $times"
}

# Two runs, so that the first shows that it needs none of the second's clients and servers.
run_both() {
    local keeps_going=$1 part options=() failed=()
    ((!keeps_going)) || options=(--keep-going)
    for part in --quick --rest; do
        ./do test "${options[@]}" "$part" || failed+=("$part")
        ((keeps_going || ${#failed[@]} == 0)) || break
    done
    ((${#failed[@]} == 0)) || fail "test: --all failed after $SECONDS s, in: ${failed[*]}"
    say "test: --all passed in $SECONDS s"
}

# features_of STAGE: its folders that have tests. Those of the unit tests may be below a module's.
features_of() {
    if [[ $1 == unit ]]; then
        find tests/unit -name '*_test.c' -printf '%h\n' | cut -d/ -f3- | tr / '\n' | sort -u
    else
        find "tests/$1" -name node_modules -prune -o -name '*.test.mjs' -printf '%h\n' | cut -d/ -f3 | grep . | sort -u
    fi
}

# add_steps NAME: adds a step, or those of a stage or a feature, to STEPS.
add_steps() {
    local name=$1 stage features known=() count=${#STEPS[@]}
    if [[ " $(known_stages) ${QUICK_STEPS[*]} ${REST_STEPS[*]} " == *" $name "* ]]; then
        STEPS+=("$name")
        return
    fi
    for stage in unit integration e2e; do
        mapfile -t features < <(features_of "$stage")
        [[ " ${features[*]} " != *" $name "* ]] || STEPS+=("$stage:$name")
        known+=("${features[@]}")
    done
    ((${#STEPS[@]} > count)) || fail "test: no stage or feature '$name'
stages: $(known_stages)
features and other folders of tests: $(printf '%s\n' "${known[@]}" | sort -u | xargs)"
}

do_test() {
    local keeps_going=0 release='' who=root part='' handed_on=()
    STEPS=()
    while (($# > 0)); do
        case $1 in
        --in)
            (($# >= 2)) || fail "test: --in needs a release: bookworm or trixie"
            release=$2
            shift
            ;;
        --shard)
            [[ ${2:-} =~ ^([1-9])/([1-9])$ && ${BASH_REMATCH[1]} -le ${BASH_REMATCH[2]} ]] ||
                fail "test: --shard needs K/N, such as 1/3, with K at most N, and N at most 9"
            SHARD=("$1" "$2") handed_on+=("$1" "$2")
            shift
            ;;
        --user) who=user ;;
        --keep-going) keeps_going=1 handed_on+=("$1") ;;
        --quick | --rest | --all)
            [[ -z $part ]] || fail "test: $1 cannot be combined with $part"
            part=$1 handed_on+=("$1")
            ;;
        -*) fail "test: no option $1; see ./do help" ;;
        *)
            add_steps "$1"
            handed_on+=("$1")
            ;;
        esac
        shift
    done
    [[ -z $part || -z ${STEPS[*]}${SHARD[*]} ]] || fail "test: $part takes no stage, feature or shard"
    [[ -z $release ]] || exec tests/chroot "$release" "$who" "${handed_on[@]}"
    [[ $who == root ]] || fail "test: --user needs --in RELEASE"
    case $part in
    --all) run_both "$keeps_going" ;;
    --rest) run_steps "$keeps_going" "${REST_STEPS[@]}" ;;
    *)
        ((${#STEPS[@]} > 0)) || STEPS=("${QUICK_STEPS[@]}")
        run_steps "$keeps_going" "${STEPS[@]}"
        ;;
    esac
}
