#!/usr/bin/env bash
# The project's tasks in one place: `./do help`. Each is a function do_VERB in scripts/.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@" # as after `sh ./do`
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")"

# Build directories. Those of CMake are named in CMakePresets.json, too.
BUILD=build
BUILD_ASAN=build-asan
BUILD_TSAN=build-tsan
BUILD_FUZZ=build-fuzz
BUILD_COMPAT=build-compat
BUILD_LINT=build-lint
BUILD_PACKAGE=build-package
BUILD_RELEASE=build-release
TOOLS=build-tools

usage() {
    cat <<'END'
usage: ./do COMMAND [ARGUMENT...]

  setup            install what any test needs: Debian packages (as root, or through sudo), and into
                   build-tools/ Node.js and the third-party clients, and GCC, CMake, Python and Go unless the
                   machine has the required versions
  build            build the daemon, raftogramctl and the tests into build/
  run              build, then start the local three-node cluster; Ctrl-C stops it. A node that exits
                   is restarted after a few seconds
  run --demo       the same nodes with a sample company, and with their own data in data/demo/; prints
                   a login
  run --team       the same nodes with accounts, without TLS, and with their own data in data/team/;
                   prints the link that creates the first admin
  run --secure     the same nodes with TLS and logins: a throwaway CA, certificates and a token are
                   made below data/secure/
  check [BASE]     before a commit, in about five minutes: format and lint of the changed files, generated files,
                   whether the mutants apply, layers, man pages, and the quick tests of the changed features.
                   Changes count from BASE: by default the upstream branch, or else main
  check --tree     the same static checks on all files, and clang-tidy on recently changed ones; CI runs it
  test [--quick]   the quick tests, in about 5 minutes after the build: unit tests, structure, a short
                   simulation, and real clusters for each feature, frontend and library, and the web UI.
                   Installs only what these need
  test --rest      all other tests: long files, WebKit, compat, chaos, mutants, sanitizers, packages, hosts, lint
  test --all       both, one after the other: run it before a release. CI runs the quick tests, webkit, and
                   those of the others that fit into 45 minutes, as scripts/deep_stages.py chooses
  test FEATURE...  the unit, integration and browser tests of a feature, long ones included: messages
                   channels attention accounts people files hooks push search import presence cluster kv, or another folder
  test STAGE...    whole stages: unit layers format integration clients e2e webkit compat kubernetes
                   chaos mutants asan tsan integration_asan package hosts lint; only on request: chart
                   keycloak webrtc. Or a part of one: integration, clients or e2e with :quick or :long;
                   lint:code, lint:scripts
  test --shard K/N STAGE...
                   of the files of integration, clients, e2e or lint, only every Nth, from the Kth on
  test --keep-going ...
                   any of these, but goes on after a failed stage, and lists the failed ones at the end
  test --in RELEASE [--user] ...
                   any of these from nothing in a chroot of Debian bookworm or trixie, as root or as a
                   user with sudo (needs root and debootstrap)
  sim [ARG...]     the simulator of whole nodes: the seeds that once failed and 500 new ones, or as
                   its arguments say (--seed N --runs N --trace); --core: that of the Raft core
                   alone; --mutants [--record] [NAME...]: break node and core on purpose,
                   and expect the simulators to notice
  fuzz [--seconds S]  build all fuzz targets and run each one for S seconds (60)
  fuzz NAME [ARG...]  one of them, tests/fuzz/NAME_fuzz.c (--seconds S or libFuzzer's arguments)
  chaos [ARG...]   real clusters under faults: --minutes M --seed N; see docs/design/testing.md#the-chaos-runner
  bench [ARG...]   the load generator
  package          Debian packages for this release of Debian, in build-package/
  release          what is published of this commit, in build-release/: packages, the archive for any
                   Linux, the source, client libraries, changes, SBOM (SPDX), checksums. Builds twice, and
                   fails unless both builds are the same
  release VERSION  gives the unreleased changes a version, in CMakeLists.txt, CHANGELOG.md, the Helm chart
                   and the libraries' manifests
  generate [--check]  write the stubs, the generated parts of raftogram.js, the reference pages and raftogramctl's man
                   page, and carry a changed module path in clients/go/go.mod into all files; with --check only
                   list what is out of date
  lint [FILE...]   linters and type checkers, on all files or the named ones, except those listed in
                   scripts/lint/exempt.txt
  format [FILE...] format C with clang-format, and JavaScript that is not exempt with Prettier
  clean            remove what the other commands built (not data/)
  help             this text
END
}

say() {
    printf '==> %s\n' "$*"
}

fail() {
    printf './do: %s\n' "$*" >&2
    exit 1
}

source scripts/setup.sh
source scripts/setup_node.sh
source scripts/build.sh
source scripts/generate.sh
source scripts/lint.sh
source scripts/run.sh
source scripts/run_demo.sh
source scripts/run_secure.sh
source scripts/run_team.sh
source scripts/stages.sh
source scripts/test.sh
source scripts/check.sh
source scripts/explore.sh
source scripts/release.sh

verb=${1:-help}
(($# == 0)) || shift
case $verb in
setup | build | run | check | test | sim | fuzz | chaos | bench | package | release | generate | lint | format | clean) "do_$verb" "$@" ;;
help | -h | --help) usage ;;
*)
    usage >&2
    exit 2
    ;;
esac
