# shellcheck shell=bash
# The Node.js and npm of ./do, in build-tools/. Debian's releases each have another version, so the machine's own npm
# only downloads those of scripts/node/package-lock.json, which has their checksums.
set -euo pipefail

missing_npm() {
    command -v npm >/dev/null || [[ -x $TOOLS/bin/npm ]] || echo npm
}

# link_node_program NAME PATH: PATH is relative to the installed packages.
link_node_program() {
    [[ -x $TOOLS/node/node_modules/$2 ]] || fail "setup: npm has not installed $2; run ./do setup again"
    ln -sf "../node/node_modules/$2" "$TOOLS/bin/$1"
}

setup_node() {
    local dir=$TOOLS/node lock=scripts/node/package-lock.json
    ! cmp -s "$lock" "$dir/installed.json" || return 0
    rm -rf "$dir"
    [[ -z $(missing_npm) ]] || ensure npm
    say "setup: $lock"
    mkdir -p "$dir" "$TOOLS/bin"
    cp scripts/node/package.json "$lock" "$dir/"
    (cd "$dir" && npm ci --no-audit --no-fund --ignore-scripts --no-bin-links --loglevel=error)
    link_node_program node "node-$(node -p process.arch)/bin/node"
    link_node_program npm npm/bin/npm-cli.js
    cp "$lock" "$dir/installed.json"
}

ensure_node() {
    use_tools
    setup_node
}

# The dependency of the JavaScript library, whose package.json is the one at the root and has no lock file. It gets
# the version of the integration tests.
setup_js_client() {
    local version
    ensure_node
    version=$(node -p 'require("./tests/integration/package-lock.json").packages["node_modules/ws"].version')
    grep -qsF "\"version\": \"$version\"" node_modules/ws/package.json ||
        npm install --no-save --no-package-lock --no-audit --no-fund "ws@$version"
}

# setup_packages DIRECTORY: installs what its lock file lists, unless that is installed.
setup_packages() {
    local lock=$1/package-lock.json stamp=$1/node_modules/installed.json
    ! cmp -s "$lock" "$stamp" || return 0
    say "setup: $lock"
    (cd "$1" && npm ci --no-audit --no-fund)
    cp "$lock" "$stamp"
}

# The stock clients of the integration tests serve the other stages too.
ensure_node_modules() {
    setup_js_client
    setup_packages tests/integration
}
