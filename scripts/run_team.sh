# shellcheck shell=bash
# ./do run --team: the local cluster with accounts, and with data of its own.
set -euo pipefail

RUN_TEAM=data/team

# make_team [FOLDER]: creates the setup code once, and the nodes' configurations from those of conf/local/.
make_team() {
    local node folder=${1:-$RUN_TEAM}
    local code=$folder/setup-code
    mkdir -p "$folder"
    chmod 0700 "$folder"
    if [[ ! -s $code ]]; then
        (umask 077 && head -c 24 /dev/urandom | basenc --base64url >"$code")
    fi
    for node in "${RUN_NODES[@]}"; do
        {
            sed "s|^\( *data_dir:\).*|\1 ./$folder/$node|" "conf/local/$node.yaml"
            cat <<END
slack: {enabled: true}
auth:
  mode: required
  accounts: {enabled: true, setup_code_file: ./$code, session_max: 365d}
  roles:
END
            sed '/^#/d; s/^/    /' conf/roles.yaml
        } >"$folder/$node.yaml"
    done
}

tell_team() {
    local code
    # The file may have been edited, so every byte that is special in a URL is encoded.
    code=$(sed 's/^\s*//; s/\s*$//; s/%/%25/g; s/+/%2B/g; s/&/%26/g; s/#/%23/g; s/ /%20/g' "$RUN_TEAM/setup-code")
    say "it has accounts and no TLS, on 127.0.0.1 only; its data is in $RUN_TEAM/"
    say "this link creates an admin, once. If it has been used, log in at the same address instead"
    printf '    http://%s/#invite=%s\n' "$(own_address node1 health_bind_addr)" "$code"
    say "IRC clients log in with SASL PLAIN, as an account with its password"
    say "for a new link, delete $RUN_TEAM/setup-code and restart"
}
