# shellcheck shell=bash
# ./do check: the static checks, cheapest first, and then the tests that lie next to what has changed.
set -euo pipefail

CHECK_TIDY_FILES_MAX=60
CHECK_TEST_SECONDS_MAX=180 # after this time, no further group of tests starts
CHECKED=$BUILD/checked     # names the commit that has passed ./do check --tree
# All that `cmake --install` needs.
CHECK_TARGETS=(raftogram raftogramctl man completions)

# Prints HEAD, unless the working tree differs from it.
clean_commit() {
    local changes
    changes=$(git status --porcelain 2>/dev/null) && [[ -z $changes ]] && git rev-parse HEAD
}

# was_checked WHAT: true if ./do check --tree has passed on this very tree, so that a stage need not repeat it.
was_checked() {
    [[ -s $CHECKED && $(clean_commit) == "$(<"$CHECKED")" ]] || return 1
    say "$1: passed in ./do check --tree, on the same commit"
}

# find_changes [BASE]: sets CHANGED, which includes deleted files.
find_changes() {
    local base=${1:-} commit
    git rev-parse --quiet --verify HEAD >/dev/null || fail "check: it needs a git checkout; ./do check --tree does not"
    if [[ -z $base ]]; then
        base=$(git rev-parse --abbrev-ref '@{upstream}' 2>/dev/null) || base=main
        git rev-parse --quiet --verify "$base" >/dev/null || base=HEAD
    fi
    commit=$(git merge-base "$base" HEAD) || fail "check: '$base' is no commit that shares history with HEAD"
    mapfile -d '' CHANGED < <(
        git diff -z --name-only --no-renames "$commit" --
        git ls-files -z --others --exclude-standard
    )
    say "check: the base is $base (${commit:0:8}); changed files: ${#CHANGED[@]}"
}

# The C files of the latest commits, newest first.
recent_c_files() {
    git log -n 200 --format= --name-only -- '*.[ch]' 2>/dev/null | awk 'NF && !seen[$0]++'
}

# Filters a list of paths.
existing() {
    local file
    while IFS= read -r file; do
        [[ ! -f $file ]] || echo "$file"
    done
}

# run_check NAME COMMAND...: goes on after a failure.
run_check() {
    local name=$1 begin=$SECONDS outcome=''
    say "check: $name"
    attempt "${@:2}"
    if ((STATUS != 0)); then
        outcome=" (FAILED)"
        FAILED+=("$name")
    fi
    STEP_TIMES+=("$(printf '%6d s  %s' $((SECONDS - begin)) "$name$outcome")")
}

# check_sources IS_TREE: what needs no build.
check_sources() {
    local files=() formatted=()
    if (($1)); then
        run_check format clang_format --check
        mapfile -t files < <(recent_c_files | existing)
    else
        mapfile -t files < <(printf '%s\n' "${CHANGED[@]}" | existing)
        mapfile -t formatted < <(formatted_files | grep -Fxf <(printf '%s\n' "${files[@]}"))
        ((${#formatted[@]} == 0)) || run_check format clang_format --check "${formatted[@]}"
    fi
    run_check "mutants apply" tests/sim/mutants.py --build "$BUILD" --check
    run_check "generated files" do_generate --check
    if (($1)); then
        run_check lint run_linters --tidy-max 0
        ((${#files[@]} == 0)) || run_check clang-tidy run_linters --tidy-only --tidy-max "$CHECK_TIDY_FILES_MAX" "${files[@]}"
    else
        run_check lint run_linters --tidy-max "$CHECK_TIDY_FILES_MAX" scripts/lint/exempt.txt "${files[@]}"
    fi
}

# What has failed in the background is done again here, and reported.
finish_build() {
    ninja -C "$BUILD" --quiet -k 0 "${CHECK_TARGETS[@]}"
}

check_man_pages() {
    local output code=0
    output=$(RAFTOGRAM_BUILD=$BUILD node --test-reporter=tap --test-name-pattern='man page' \
        tests/integration/daemon/install.test.mjs) || code=$?
    [[ $code == 0 && $output == *$'\n# pass '[1-9]* ]] || fail "check: man pages: $output"
}

check_programs() {
    say "check: waiting for the build"
    wait "$BACKGROUND" || true
    BACKGROUND=
    run_check build finish_build
    if ((STATUS == 0)); then
        run_check layers run_ctest "$BUILD" -L '^layers$'
        run_check "man pages" check_man_pages
    else
        NOT_RUN+=("layers and man pages, which need the build")
    fi
}

# groups_of FILE: prints the groups of tests for a changed file, as STAGE:FOLDER or STAGE:TEST_FILE. The folders are
# named like the innermost folder of the file's path that has any tests.
groups_of() {
    local file=$1 folder=$1 found='' stage name
    case $file in
    *.md) echo integration:manual ;;
    tests/unit/*_test.c) [[ ! -f $file ]] || echo "unit:$file" ;;
    tests/integration/*.test.mjs | tests/e2e/*.test.mjs | tests/clients/*.test.mjs)
        stage=${file#tests/}
        [[ ! -f $file ]] || echo "${stage%%/*}:$file"
        ;;
    *)
        while [[ $folder == */* && -z $found ]]; do
            folder=${folder%/*}
            for stage in unit integration e2e; do
                name=${folder##*/}
                [[ $stage != unit || ${folder%/*} != frontends ]] || name=frontend_$name
                [[ " ${FOLDERS[$stage]} " == *" $name "* ]] || continue
                echo "$stage:$name"
                found=1
            done
        done
        ;;
    esac
}

# Sets TEST_GROUPS: the changed test files, and then the folders, those with the most changed files first.
plan_tests() {
    local stage file groups all=() unmatched=()
    local -A FOLDERS
    for stage in unit integration e2e; do
        FOLDERS[$stage]=$(features_of "$stage" | xargs)
    done
    for file in "${CHANGED[@]}"; do
        mapfile -t groups < <(groups_of "$file")
        all+=("${groups[@]}")
        ((${#groups[@]} > 0)) || [[ ! -f $file ]] || unmatched+=("$file")
    done
    mapfile -t TEST_GROUPS < <(
        printf '%s\n' "${all[@]}" | grep / || true
        printf '%s\n' "${all[@]}" | awk 'NF && !/\// { count[$0]++ } END { for (name in count) print count[name], name }' |
            sort -k1,1rn -k2r | cut -d' ' -f2
    )
    ((${#unmatched[@]} == 0)) || NOT_RUN+=("tests for these files, whose paths name no folder of tests: ${unmatched[*]}")
}

is_long_test() {
    grep -q '^// Long: ' "$1"
}

# tests_of STAGE PART: prints the unit tests or test files of a group. Of a folder, only the quick ones.
tests_of() {
    local stage=$1 part=$2 module file filter=(-L "^unit/$2\$")
    if [[ $stage == unit ]]; then
        if [[ $part == */* ]]; then
            module=$(cut -d/ -f3 <<<"$part")
            filter=(-L "^unit/$module\$" -R "^(${module}_)?$(basename "$part" .c)\$")
        fi
        ctest --test-dir "$BUILD" -N "${filter[@]}" | sed -nE 's/^ *Test +#[0-9]+: //p'
    elif [[ $part == */* ]]; then
        echo "${part#tests/"$stage"/}"
    else
        find "tests/$stage/$part" -name node_modules -prune -o -name '*.test.mjs' -print | sort | while read -r file; do
            is_long_test "$file" || echo "${file#tests/"$stage"/}"
        done
    fi
}

# run_group STAGE TEST...
run_group() {
    local stage=$1
    shift
    if [[ $stage == unit ]]; then
        ninja -C "$BUILD" --quiet "$@"
        run_ctest "$BUILD" -R "^($(IFS='|' && echo "$*"))\$"
    else
        build_named_programs "$stage" "$@"
        run_files "$stage" "$BUILD" '' --jobs 2 "$@"
    fi
}

# Some test files run a program that only the tests have, such as raftogram-alter-store.
build_named_programs() {
    local stage=$1 programs
    mapfile -t programs < <(
        cd "tests/$stage" && grep -ohE '\braftogram-[a-z-]+' "${@:2}" | sort -u |
            grep -Fxf <(ninja -C "$OLDPWD/$BUILD" -t targets all | cut -d: -f1)
    )
    ((${#programs[@]} == 0)) || ninja -C "$BUILD" --quiet "${programs[@]}"
}

check_tests() {
    local group stage name tests begin=$SECONDS late=()
    local -A has_run
    for group in "${TEST_GROUPS[@]}"; do
        stage=${group%%:*} tests=()
        if ((SECONDS - begin >= CHECK_TEST_SECONDS_MAX)); then
            late+=("$group")
            continue
        fi
        while read -r name; do
            [[ -n ${has_run[$stage/$name]:-} ]] || tests+=("$name")
            has_run[$stage/$name]=1
        done < <(tests_of "$stage" "${group#*:}")
        ((${#tests[@]} == 0)) || run_check "$group" run_group "$stage" "${tests[@]}"
    done
    ((${#late[@]} == 0)) || NOT_RUN+=("for lack of time: ${late[*]}")
}

# The build goes on in the background, beside the downloads and the checks that do not need it.
set_up_check() {
    local group setup=setup_quick
    for group in "${TEST_GROUPS[@]}"; do
        [[ $group != */* ]] || ! is_long_test "${group#*:}" || setup=setup_long
    done
    share_ccache
    ensure_build "${BUILD_PACKAGES[@]}"
    configure_for_tidy
    start_background nice ninja -C "$BUILD" "${CHECK_TARGETS[@]}"
    ensure_packages "${QUICK_PACKAGES[@]}" "${LINT_PACKAGES[@]}" "${GENERATE_PACKAGES[@]}" groff-base
    "$setup"
    setup_lint
    export RAFTOGRAM_TEST_ALL=1 RAFTOGRAM_FILE_TIMES=/dev/null
}

do_check() {
    local is_tree=0 commit=''
    [[ ${1:-} != --tree ]] || is_tree=1
    [[ $# -le 1 && ($is_tree == 1 || ${1:-} != -*) ]] || fail "check: it takes one commit, or --tree; see ./do help"
    STEP_TIMES=() FAILED=() NOT_RUN=() TEST_GROUPS=()
    trap end_test EXIT
    if ((is_tree)); then
        rm -f "$CHECKED"
        commit=$(clean_commit) || true
        NOT_RUN+=("all tests, and clang-tidy on more than $CHECK_TIDY_FILES_MAX recently changed files")
    else
        find_changes "$@"
        NOT_RUN+=("lint of unchanged files, also of those that include or import a changed one"
            "unchanged long tests, other features' tests, simulations, sanitizers and the other stages of ./do test --all")
        plan_tests
    fi
    set_up_check
    check_sources "$is_tree"
    if ((is_tree && ${#FAILED[@]} > 0)); then
        NOT_RUN+=("the build, layers and man pages, because a check has failed")
    else
        check_programs
    fi
    if ((${#FAILED[@]} == 0)); then
        check_tests
    elif ((${#TEST_GROUPS[@]} > 0)); then
        NOT_RUN+=("because a check has failed: ${TEST_GROUPS[*]}")
    fi
    say "check: the steps"
    printf '%s\n' "${STEP_TIMES[@]}"
    say "check: not run"
    printf '  - %s\n' "${NOT_RUN[@]}"
    ((${#FAILED[@]} == 0)) || fail "check: failed after $SECONDS s: $(printf '%s\n' "${FAILED[@]}" | paste -sd, | sed 's/,/, /g')"
    [[ -z $commit || $(clean_commit) != "$commit" ]] || echo "$commit" >"$CHECKED"
    say "check: passed in $SECONDS s"
}
