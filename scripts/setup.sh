# shellcheck shell=bash
# ./do setup: Debian packages, and the tools that the tests use in build-tools/.
set -euo pipefail
# Otherwise the shell would go on running the machine's program after ours has been installed earlier on PATH.
set +o hashall

DAEMON_PACKAGES=(
    build-essential ninja-build pkg-config esbuild libdeflate-tools
    liblmdb-dev libgrpc-dev libnghttp2-dev libprotobuf-c-dev protobuf-c-compiler protobuf-compiler
    libprotobuf-dev libwebsockets-dev liburing-dev libjansson-dev libyaml-dev libcmocka-dev libxxhash-dev
    libsystemd-dev libev-dev libcap-dev uthash-dev libargon2-dev libssl-dev libcurl4-openssl-dev libutf8proc-dev
    libsqlite3-dev libstemmer-dev libarchive-dev libzstd-dev libpsl-dev libidn2-dev libjpeg-dev libpng-dev libwebp-dev
    liblcms2-dev libzxcvbn-dev libgumbo-dev
)
RUN_PACKAGES=(curl)
# What scripts/toolchain needs if it downloads anything.
DOWNLOAD_PACKAGES=(curl ca-certificates unzip zstd)
# They only make the build of the tests faster.
BUILD_PACKAGES=(ccache lld)
# What the quick tests need. The long ones also get TEST_PACKAGES.
QUICK_PACKAGES=(
    python3 python3-aiosmtpd ca-certificates tzdata git chromium chromium-headless-shell jq util-linux mount openssl
    iproute2
)
# Debian 12 has them in bookworm-security. llvm-22 has the symbolizer, without which reports name no functions.
SANITIZER_PACKAGES=(clang-22 libclang-rt-22-dev lld-22 llvm-22)
# The driver of Debian 13 would also accept the library for GTK 4; see tests/webkit/webkit.mjs.
WEBKIT_PACKAGES=(webkit2gtk-driver libwebkit2gtk-4.1-0 xvfb)
TEST_PACKAGES=(
    "${BUILD_PACKAGES[@]}"
    systemd strace groff-base zsh fish argon2 apprise protobuf-compiler-grpc
    weechat-headless weechat-plugins ii oathtool pebble firefox-esr zbar-tools zstd age
    debootstrap systemd-container openssh-client procps libvips-tools python3-tuspy python3-venv fonts-noto-core
)
# The foreign clients of README's examples, which Debian has not, or too old; see setup_tools.
GO_VERSION=1.27.5
GO_TOOLS=(
    github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.4
    google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
    google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2
)
PYTHON_PACKAGES=(tests/integration/requirements.txt tests/integration/requirements-indirect.txt)
# Those of them that the quick tests need, with their dependencies.
QUICK_PYTHON_PACKAGES=(
    clang-format googleapis-common-protos grpcio grpcio-status protobuf typing_extensions
    pytest iniconfig packaging pluggy Pygments pip
)
BUF=@bufbuild/buf@1.76.0
HELM=helm.sh/helm/v4/cmd/helm@v4.3.3
PACKAGED_HELM=kubernetes-helm-4.2.0-h519d9b9_0
PACKAGED_HELM_SHA256=3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b
SEAWEEDFS=seaweedfs-4.18-hfc2019e_0
SEAWEEDFS_SHA256=9267bfd6eaa3b3c0fd8278f28cca98b8f63c8593b1ab02b309aad26043445288
KEYCLOAK_VERSION=26.7.3
KEYCLOAK_SHA256=77657f30b7e90d70f727712ce1c967f430fd6a5e9f458d32d8c6df0635345f47

# Empty on a machine that has the right GCC, CMake and Python. use_tools puts the virtual environment before it.
TOOLCHAIN=$PWD/$TOOLS/toolchain
export PATH=$TOOLCHAIN/bin:$PATH

is_installed() {
    [[ $(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null) == installed ]]
}

as_root() {
    if [[ $(id -u) == 0 ]]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        fail "neither root nor sudo; as root, run: $*"
    fi
}

missing_packages() {
    local package
    for package in "$@"; do
        is_installed "$package" || echo "$package"
    done
}

# cannot_install REASON PACKAGE...
cannot_install() {
    fail "cannot install packages: $1.
These packages of Debian 12 or 13, or their equivalents, are needed:
  ${*:2}
To build and run without them, use the container: docker compose up --build
docs/start/install.md also has the build with CMake alone, and the archive that needs no build."
}

# ensure [PACKAGE...]: installs what is missing, and says nothing when nothing is.
ensure() {
    (($# > 0)) || return 0
    command -v apt-get >/dev/null || cannot_install "this system has no apt" "$@"
    [[ $(id -u) == 0 ]] || sudo true 2>/dev/null || cannot_install "you are not root, and cannot use sudo" "$@"
    say "setup: installing $*"
    as_root apt-get update || cannot_install "apt-get update failed" "$@"
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@" ||
        cannot_install "apt-get install failed" "$@"
}

ensure_packages() {
    local missing
    mapfile -t missing < <(missing_packages "$@")
    ensure "${missing[@]}"
}

# ensure_toolchain TOOL...: of gcc, cmake and python.
ensure_toolchain() {
    local missing
    missing=$(scripts/toolchain --missing "$TOOLCHAIN" "$@")
    [[ -n $missing ]] || return 0
    ensure_packages "${DOWNLOAD_PACKAGES[@]}"
    scripts/toolchain "$TOOLCHAIN" "$@"
}

# ensure_build [PACKAGE...]: what building and running the daemon needs, and these Debian packages.
ensure_build() {
    ensure_packages "${DAEMON_PACKAGES[@]}" "${RUN_PACKAGES[@]}" "$@"
    ensure_toolchain gcc cmake
}

has_go() {
    [[ $(GOTOOLCHAIN=local go env GOVERSION 2>/dev/null) == "go$GO_VERSION" ]]
}

missing_go() {
    command -v go >/dev/null || [[ -x $TOOLS/bin/go ]] || echo golang-go
}

# use_tools: what setup_tools has brought comes first, and Go keeps its modules there. What Go compiles serves
# every clone, because -trimpath leaves the clone's path out of it.
use_tools() {
    export PATH=$PWD/$TOOLS/bin:$PWD/$TOOLS/python/bin:$PATH
    export GOPATH=$PWD/$TOOLS/go GOCACHE=${XDG_CACHE_HOME:-$HOME/.cache}/raftogram/go GOTOOLCHAIN=local
    unset GOROOT # it may name another version
    # Without the first, rm could not remove the modules.
    GOFLAGS="-modcacherw -trimpath $(go env GOFLAGS 2>/dev/null || true)"
    export GOFLAGS
}

# Any other version of Go can fetch ours, checked by Go's checksum database. What that one
# does with itself at its first start is done here: programs may be run, go.mod gets its name.
setup_go() {
    ! has_go || return 0
    say "setup: Go $GO_VERSION"
    mkdir -p "$TOOLS/bin"
    local module dir file
    module=golang.org/toolchain@v0.0.1-go$GO_VERSION.linux-$(dpkg --print-architecture)
    go mod download "$module"
    dir=$GOPATH/pkg/mod/$module
    chmod -R u+w "$dir"
    find "$dir/bin" "$dir/pkg/tool" -type f -exec chmod +x {} +
    find "$dir" -name _go.mod | while IFS= read -r file; do
        mv "$file" "${file%/_go.mod}/go.mod"
    done
    ln -sf "$dir/bin/go" "$TOOLS/bin/go"
    has_go || fail "setup: the Go of $module does not run"
}

setup_go_tools() {
    local stamp=$TOOLS/go-tools tool
    [[ $(cat "$stamp" 2>/dev/null) != "${GO_TOOLS[*]}" ]] || return 0
    for tool in "${GO_TOOLS[@]}"; do
        say "setup: $tool"
        GOBIN=$PWD/$TOOLS/bin go install "$tool"
    done
    printf '%s\n' "${GO_TOOLS[*]}" >"$stamp"
}

# has_venv DIRECTORY REQUIREMENTS...
has_venv() {
    local dir=$1 file
    [[ -x $dir/bin/python3 && (-n ${VENV_PYTHON:-} || -d $dir/lib/python$(<.python-version)) ]] || return 1
    for file in "${@:2}"; do
        cmp -s "$file" "$dir/${file##*/}" || return 1
    done
}

# setup_venv DIRECTORY REQUIREMENTS...: the files must list the indirect dependencies too, so that pip chooses no
# version. VENV_PYTHON may name another Python than that of .python-version.
setup_venv() {
    ! has_venv "$@" || return 0
    local dir=$1
    shift
    ensure_toolchain python
    say "setup: $*"
    "${VENV_PYTHON:-python$(<.python-version)}" -m venv --clear "$dir"
    "$dir/bin/pip" install --quiet --disable-pip-version-check --no-deps "${@/#/--requirement=}"
    "$dir/bin/pip" check --disable-pip-version-check || fail "setup: add the missing dependencies to ${*: -1}"
    cp "$@" "$dir/"
}

# setup_python_packages NAME...: a part of PYTHON_PACKAGES.
setup_python_packages() {
    local name list=$TOOLS/requirements-quick.txt
    mkdir -p "$TOOLS"
    for name in "$@"; do
        grep -h "^$name==" "${PYTHON_PACKAGES[@]}" || fail "setup: no version of $name in ${PYTHON_PACKAGES[*]}"
    done >"$list"
    setup_venv "$TOOLS/python" "$list"
}

setup_quick_python() {
    has_venv "$TOOLS/python" "${PYTHON_PACKAGES[@]}" || setup_python_packages "${QUICK_PYTHON_PACKAGES[@]}"
}

# buf takes minutes to compile, and its makers publish it on npm.
setup_buf() {
    [[ $("$TOOLS/bin/buf" --version 2>/dev/null) != "${BUF##*@}" ]] || return 0
    say "setup: $BUF"
    npm install --prefix "$TOOLS/buf" --no-audit --no-fund --ignore-scripts "$BUF"
    ln -sf ../buf/node_modules/@bufbuild/buf/bin/buf "$TOOLS/bin/buf"
}

# Debian has no Helm. One that setup_latest_helm has built stays.
setup_helm() {
    [[ $(cat "$TOOLS/helm-version" 2>/dev/null) != "$HELM" ]] || return 0
    setup_conda_program helm helm "$PACKAGED_HELM" "$PACKAGED_HELM_SHA256"
}

# Only the tests of the chart use it, so it is built without optimisation and debug information, in a
# cache of its own that is not worth keeping (over 1 GB).
setup_latest_helm() {
    local stamp=$TOOLS/helm-version cache=$PWD/$TOOLS/helm-cache
    [[ $(cat "$stamp" 2>/dev/null) != "$HELM" ]] || return 0
    say "setup: $HELM (takes some minutes)"
    CGO_ENABLED=0 GOCACHE=$cache GOBIN=$PWD/$TOOLS/bin \
        nice go install -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' "$HELM"
    rm -rf "$cache"
    echo "$HELM" >"$stamp"
}

# Of Debian's prometheus only promtool: to install it would start a server.
setup_promtool() {
    [[ ! -x $TOOLS/bin/promtool ]] || return 0
    say "setup: promtool"
    local dir=$TOOLS/prometheus package=prometheus
    if [[ $(apt-cache show promtool 2>/dev/null) == Package:* ]]; then
        package=promtool # since Debian 13
    fi
    rm -rf "$dir"
    mkdir -p "$dir"
    (cd "$dir" && apt-get -q -o APT::Sandbox::User=root download "$package" && dpkg -x ./*.deb .)
    mv "$dir/usr/bin/promtool" "$TOOLS/bin/"
    rm -rf "$dir"
}

# Unpacked, since installing it would start a server. The path of its templates is compiled in.
setup_alertmanager() {
    local dir=$TOOLS/alertmanager templates=/usr/share/prometheus/alertmanager
    [[ ! -x $TOOLS/bin/prometheus-alertmanager || ! -f $templates/default.tmpl ]] || return 0
    say "setup: prometheus-alertmanager"
    rm -rf "$dir"
    mkdir -p "$dir"
    (cd "$dir" && apt-get -q -o APT::Sandbox::User=root download prometheus-alertmanager && dpkg -x ./*.deb .)
    as_root install -D -m 644 -t "$templates" "$dir$templates"/*.tmpl
    mv "$dir/usr/bin/prometheus-alertmanager" "$TOOLS/bin/"
    rm -rf "$dir"
}

# ensure_libraries DEB: installs the libraries that this package depends on.
ensure_libraries() {
    local libraries
    mapfile -t libraries < <(dpkg-deb -f "$1" Depends | awk -v RS=, '$1 ~ /^lib/ {print $1}')
    ensure_packages "${libraries[@]}"
}

# setup_proxy NAME: unpacks the program from Debian's package, since installing that starts a server.
setup_proxy() {
    local name=$1 dir=$TOOLS/$1
    ! "$TOOLS/bin/$name" -v >/dev/null 2>&1 || return 0
    say "setup: $name"
    rm -rf "$dir"
    mkdir -p "$dir"
    as_root apt-get -q update
    (cd "$dir" && apt-get -q -o APT::Sandbox::User=root download "$name" && dpkg -x ./*.deb .)
    ensure_libraries "$dir"/*.deb
    mv "$dir/usr/sbin/$name" "$TOOLS/bin/"
    rm -rf "$dir"
}

# Only downloaded: installing it would start a mail server, and remove the machine's own. The tests install it in a
# sandbox, tests/integration/lib/postfix.sh.
setup_postfix() {
    local dir=$TOOLS/postfix release
    release=$(cut -d. -f1 /etc/debian_version)
    if [[ $(cat "$dir/release" 2>/dev/null) != "$release" ]]; then
        say "setup: postfix (downloaded, not installed)"
        rm -rf "$dir"
        mkdir -p "$dir"
        as_root apt-get -q update
        (cd "$dir" && apt-get -q -o APT::Sandbox::User=root download postfix ssl-cert cpio)
        echo "$release" >"$dir/release"
    fi
    ensure_packages adduser debconf netbase openssl iproute2 mount python3
    ensure_libraries "$dir"/postfix_*.deb
}

# The whole of the system on which the portable archive is tested. Installing it would replace the package busybox.
setup_busybox() {
    local dir=$TOOLS/busybox
    [[ ! -x $TOOLS/bin/busybox-static ]] || return 0
    say "setup: busybox-static"
    rm -rf "$dir"
    mkdir -p "$dir" "$TOOLS/bin"
    (cd "$dir" && apt-get -q -o APT::Sandbox::User=root download busybox-static && dpkg -x ./*.deb .)
    mv "$(find "$dir" -path '*/bin/busybox' -type f)" "$TOOLS/bin/busybox-static"
    rm -rf "$dir"
}

# setup_conda_program NAME PROGRAM PACKAGE SHA256: conda-forge's package is a zip file with one static program.
setup_conda_program() {
    local stamp=$TOOLS/$1-version dir=$TOOLS/$1 program=$2 package=$3
    [[ $(cat "$stamp" 2>/dev/null) != "$package" ]] || return 0
    if [[ $(uname -m) != x86_64 ]]; then
        command -v "$program" >/dev/null || say "setup: $package is for x86-64 only; for its tests, put $program on PATH"
        return 0
    fi
    ensure_packages "${DOWNLOAD_PACKAGES[@]}"
    say "setup: $package"
    rm -rf "$dir"
    mkdir -p "$dir" "$TOOLS/bin"
    curl -fsSL --retry 3 -o "$dir/package.zip" "https://conda.anaconda.org/conda-forge/linux-64/$package.conda"
    sha256sum --check --quiet <<<"$4  $dir/package.zip" || fail "setup: $package has another checksum"
    unzip -q "$dir/package.zip" -d "$dir"
    tar --zstd --no-same-owner -xf "$dir/pkg-$package.tar.zst" -C "$dir" "bin/$program"
    mv "$dir/bin/$program" "$TOOLS/bin/"
    rm -rf "$dir"
    echo "$package" >"$stamp"
}

# The S3 store of the long tests, which Debian lacks.
setup_seaweedfs() {
    setup_conda_program seaweedfs weed "$SEAWEEDFS" "$SEAWEEDFS_SHA256"
}

# Keycloak's own distribution, for tests/keycloak/.
setup_keycloak() {
    local stamp=$TOOLS/keycloak-version dir=$TOOLS/keycloak name=keycloak-quarkus-dist
    command -v java >/dev/null || ensure_packages default-jre-headless
    ensure_packages iproute2 libfaketime
    [[ $(cat "$stamp" 2>/dev/null) != "$KEYCLOAK_VERSION" ]] || return 0
    say "setup: Keycloak $KEYCLOAK_VERSION"
    rm -rf "$dir" "$stamp"
    mkdir -p "$dir"
    curl -fsSL --retry 3 -o "$dir/$name.tar.gz" \
        "https://repo.maven.apache.org/maven2/org/keycloak/$name/$KEYCLOAK_VERSION/$name-$KEYCLOAK_VERSION.tar.gz"
    sha256sum --check --quiet <<<"$KEYCLOAK_SHA256  $dir/$name.tar.gz" ||
        fail "setup: Keycloak $KEYCLOAK_VERSION has another checksum"
    tar --no-same-owner --strip-components=1 -xzf "$dir/$name.tar.gz" -C "$dir"
    rm "$dir/$name.tar.gz"
    # The SSSD provider would look for its service on the machine's D-Bus.
    DBUS_SYSTEM_BUS_ADDRESS=unix:path=$PWD/$dir/no-bus "$dir/bin/kc.sh" build --db=dev-mem --spi-storage--sssd--enabled=false
    echo "$KEYCLOAK_VERSION" >"$stamp"
}

# The apps of tests/integration/slack/; Bolt for Python is among PYTHON_PACKAGES. slack-go is large, and compiles
# faster without optimisation.
setup_slack_apps() {
    local dir=tests/integration/slack/apps
    setup_packages "$dir"
    # Its lock file has no wheels for a later Python than Debian's.
    VENV_PYTHON=/usr/bin/python3 setup_venv "$TOOLS/slack-machine" "$dir/requirements-machine.txt"
    ln -sf ../slack-machine/bin/slack-machine "$TOOLS/bin/"
    go -C "$dir" build -buildvcs=false -gcflags='github.com/...=-N -l -dwarf=false' -ldflags='-s -w' \
        -o "$PWD/$TOOLS/bin/slack-go-app"
}

setup_generators() {
    ensure_node
    setup_go
    setup_go_tools
    setup_venv "$TOOLS/python" "${PYTHON_PACKAGES[@]}"
    setup_buf
}

setup_tools() {
    setup_generators
    setup_promtool
    setup_alertmanager
    setup_proxy nginx
    setup_proxy haproxy
    setup_postfix
    setup_busybox
    setup_seaweedfs
    setup_helm
    setup_slack_apps
}

# setup_common [PACKAGE...]: what all tests need, and these Debian packages.
setup_common() {
    local missing
    mapfile -t missing < <(
        missing_packages "${DAEMON_PACKAGES[@]}" "${RUN_PACKAGES[@]}" "${QUICK_PACKAGES[@]}" "$@"
        missing_npm
        missing_go
    )
    ensure "${missing[@]}"
    ensure_toolchain gcc cmake python
    ensure_node
    setup_go
    ensure_node_modules
    setup_packages tests/e2e
}

# setup_quick [PACKAGE...]
setup_quick() {
    setup_common "$@"
    setup_quick_python
}

# setup_long [PACKAGE...]: also the servers and clients that the long tests use.
setup_long() {
    setup_common "${TEST_PACKAGES[@]}" "$@"
    setup_tools
}

do_setup() {
    setup_long "${SANITIZER_PACKAGES[@]}" "${WEBKIT_PACKAGES[@]}" "${LINT_PACKAGES[@]}"
    setup_lint
    say "setup: everything is installed"
}
