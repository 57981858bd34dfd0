# shellcheck shell=bash
# ./do run --secure: a throwaway CA, certificates, a token and the configurations that use them.
set -euo pipefail

RUN_SECURE=data/secure

# secure_certificate FILE CA NAMES USAGE: makes FILE.key and FILE.pem, signed by CA.
secure_certificate() {
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
        -keyout "$1.key" -out "$1.csr" || return 1
    openssl x509 -req -in "$1.csr" -CA "$2.pem" -CAkey "$2.key" -CAcreateserial -days 90 -out "$1.pem" \
        -extfile <(printf 'subjectAltName=%s\nextendedKeyUsage=%s\n' "$3" "$4") || return 1
    rm "$1.csr"
}

secure_files() {
    local ca node
    for ca in ca nodes-ca; do
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \
            -subj "/CN=raftogram local $ca" -addext keyUsage=critical,keyCertSign \
            -keyout "$ca.key" -out "$ca.pem" || return 1
    done
    secure_certificate clients ca 'DNS:localhost,IP:127.0.0.1,IP:::1' serverAuth || return 1
    for node in "${RUN_NODES[@]}"; do
        secure_certificate "$node" nodes-ca "DNS:$node" serverAuth,clientAuth || return 1
    done
    mkdir -p jwt.d
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out local.key &&
        openssl pkey -in local.key -pubout -out jwt.d/local.pem
}

# Makes what is missing below data/secure/, and the nodes' configurations from those of conf/local/.
make_secure() {
    local node dir=$PWD/$RUN_SECURE
    ensure_packages openssl
    mkdir -p "$dir"
    chmod 0700 "$dir"
    if ! openssl x509 -checkend 86400 -noout -in "$dir/complete.pem" >/dev/null 2>&1; then
        say "run: making a CA and certificates below $RUN_SECURE/"
        (
            cd "$dir"
            umask 077
            secure_files >openssl.log 2>&1 || fail "run: openssl failed: $dir/openssl.log says why"
            cp clients.pem complete.pem
        )
    fi
    for node in "${RUN_NODES[@]}"; do
        {
            cat "conf/local/$node.yaml"
            cat <<END
tls: {cert_file: "$dir/clients.pem", key_file: "$dir/clients.key", client_ca_file: "$dir/ca.pem"}
peer_tls: {mode: required, cert_file: "$dir/$node.pem", key_file: "$dir/$node.key", ca_file: "$dir/nodes-ca.pem"}
auth:
  mode: required
  jwt: {keys_dir: "$dir/jwt.d"}
  roles:
    admin:
      channels: {"*": [read, send, create, send_as, moderate, manage]}
      kv: {"*": [read, write]}
      cluster: [status, operate, backup]
END
        } >"$dir/$node.yaml"
    done
    (
        umask 077
        "$BUILD/raftogramctl" token new admin -key "$dir/local.key" -kid local -roles admin -ttl 24h \
            >"$dir/admin.jwt"
    ) || fail "run: no token could be made"
}

tell_secure() {
    say "every port speaks TLS. Its CA is $RUN_SECURE/ca.pem: import it into the browser, or accept the warning"
    say "log in with this token, which lasts a day; it is in $RUN_SECURE/admin.jwt, too"
    printf '    %s\n' "$(<"$RUN_SECURE/admin.jwt")"
    say "IRC clients log in with SASL PLAIN, as admin with the token as the password"
    say "on the command line:"
    printf '    raftogramctl -ca %s -token-file %s status\n' "$RUN_SECURE/ca.pem" "$RUN_SECURE/admin.jwt"
}
