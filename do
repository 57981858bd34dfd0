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

  setup            install what is missing: Debian packages (as root, or through sudo), and into
                   build-tools/ Node.js and the third-party clients that the tests use
  build            build the daemon, raftogramctl and the tests into build/
  run              build, then start the local three-node cluster; Ctrl-C stops it. A node that exits
                   is restarted after a few seconds
  run --team       the same nodes with accounts, without TLS, and with their own data in data/team/;
                   prints the link that creates the first admin
  run --secure     the same nodes with TLS and logins: a throwaway CA, certificates and a token are
                   made below data/secure/
  test [STAGE...]  everything, or some of: unit layers format integration compat kubernetes e2e
                   clients lint chaos asan tsan integration_asan package; only on request: chart
  test --keep-going [STAGE...]
                   the same, but goes on after a failed stage, and lists the failed ones at the end
  test --in RELEASE [--user] [--keep-going] [STAGE...]
                   the same from nothing in a chroot of Debian bookworm or trixie, as root or as a
                   user with sudo (needs root and debootstrap)
  sim [ARG...]     the simulator of whole nodes: the seeds that once failed and 500 new ones, or as
                   its arguments say (--seed N --runs N --trace); --core: that of the Raft core
                   alone; --mutants: break node and core on purpose, and expect both to notice
  fuzz [--seconds S]  build all fuzz targets and run each one for S seconds (60)
  fuzz NAME [ARG...]  one of them, tests/fuzz/NAME_fuzz.c (--seconds S or libFuzzer's arguments)
  chaos [ARG...]   real clusters under faults: --minutes M --seed N; see docs/design/chaos.md
  bench [ARG...]   the load generator
  package          Debian packages for this release of Debian, in build-package/
  release          what is published of this commit, in build-release/: packages, source and binary
                   archives, client libraries, changes, SBOM (SPDX), checksums
  release VERSION  gives the unreleased changes a version, in CMakeLists.txt, CHANGELOG.md and the
                   libraries' manifests
  generate [--check]  write the stubs and the generated parts of raftogram.js from proto/, and carry a changed module path
                   in clients/go/go.mod into all files; with --check only list what is out of date
  lint [FILE...]   linters and type checkers, on all files or the named ones, except those listed in
                   scripts/lint/exempt.txt
  format [--check] clang-format over our sources; with --check only list unformatted files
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
source scripts/run_secure.sh
source scripts/run_team.sh
source scripts/stages.sh
source scripts/test.sh
source scripts/explore.sh
source scripts/release.sh

verb=${1:-help}
(($# == 0)) || shift
case $verb in
setup | build | run | test | sim | fuzz | chaos | bench | package | release | generate | lint | format | clean) "do_$verb" "$@" ;;
help | -h | --help) usage ;;
*)
    usage >&2
    exit 2
    ;;
esac
