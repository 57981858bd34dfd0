# shellcheck shell=bash
# ./do run --demo: the local cluster with accounts, filled with the sample company of scripts/demo/.
set -euo pipefail

RUN_DEMO=data/demo
DEMO_SOURCE=$(dirname "${BASH_SOURCE[0]}")/demo
DEMO_LOGIN=maya

# Creates the password and the configurations. What an interrupted first start has left is removed.
make_demo() {
    local node
    if [[ ! -e $RUN_DEMO/complete ]]; then
        for node in "${RUN_NODES[@]}"; do
            rm -rf "${RUN_DEMO:?}/$node"
        done
    fi
    make_team "$RUN_DEMO"
    if [[ ! -s $RUN_DEMO/password ]]; then
        (umask 077 && head -c 10 /dev/urandom | basenc --base32 | tr '[:upper:]' '[:lower:]' >"$RUN_DEMO/password")
    fi
}

# The functions below share fill_demo's variables: the node's address `http`, and `tokens` by account.

# demo_post ACCOUNT PATH TYPE: posts its input, and prints the response. Without an account, it has no credential.
demo_post() {
    local response
    response=$(curl -sS --fail-with-body --noproxy '*' -m 60 --retry 5 "http://$http/$2" \
        -H "content-type: $3" -H @<([[ -z $1 ]] || echo "authorization: Bearer ${tokens[$1]}") \
        --data-binary @-) || fail "run: $2 failed for the sample company: $response"
    printf '%s\n' "$response"
}

# demo_call ACCOUNT METHOD JSON
demo_call() {
    demo_post "$1" "raftogram.v1.$2" application/json <<<"$3"
}

# demo_value NAME ACCOUNT METHOD JSON: prints the response's first string of that name.
demo_value() {
    local response pattern="\"$1\": ?\"([^\"]+)\""
    response=$(demo_call "${@:2}") || exit
    [[ $response =~ $pattern ]] || fail "run: the response of $3 has no $1"
    printf '%s\n' "${BASH_REMATCH[1]}"
}

# demo_register ACCOUNT CODE [NAME]
demo_register() {
    tokens[$1]=$(demo_value token '' Accounts/Register \
        "{\"userId\":\"$1\",\"code\":\"$2\",\"displayName\":\"${3:-}\",\"password\":\"$(<"$RUN_DEMO/password")\"}")
}

# import_demo GRPC_ADDRESSES
import_demo() {
    local export=$RUN_DEMO/export
    mkdir -p "$export/data"
    cp -r "$DEMO_SOURCE/files" "$export/data/"
    LC_ALL=C awk -v now="$(date +%s)" -v midnight="$(date -d 00:00 +%s)" -v weekday="$(date +%u)" \
        -f "$DEMO_SOURCE/export.awk" "$DEMO_SOURCE/company.txt" "$DEMO_SOURCE/scenes.txt" >"$export/import.jsonl"
    (umask 077 && echo "${tokens[$DEMO_LOGIN]}" >"$export/token")
    RAFTOGRAM_CA='' "$BUILD/raftogramctl" import mattermost "$export" -user "$DEMO_LOGIN=$DEMO_LOGIN" \
        -addr "$1" -token-file "$export/token" >"$RUN_DEMO/import.log" 2>&1 ||
        fail "run: the import of the sample company failed: $(<"$RUN_DEMO/import.log")"
    rm -r "$export"
}

# demo_upload ACCOUNT CHANNEL NAME:TYPE[:MILLISECONDS]: prints the id of the file.
demo_upload() {
    local name type duration response pattern='"fileId": ?"([^"]+)"'
    IFS=: read -r name type duration <<<"$3"
    response=$(demo_post "$1" "v1/files?channel=$2&name=$name${duration:+&durationMs=$duration}" "$type" \
        <"$DEMO_SOURCE/files/$name") || exit
    [[ $response =~ $pattern ]] || fail "run: the upload of $name has no id"
    printf '%s\n' "${BASH_REMATCH[1]}"
}

send_unread() {
    local channel author place text code others fields sequence last
    while IFS='|' read -r channel author place text; do
        [[ $channel != '#'* ]] || continue
        if [[ -z ${tokens[$author]:-} ]]; then
            code=$(demo_value code "$DEMO_LOGIN" Accounts/CreateInvite "{\"userId\":\"$author\"}")
            demo_register "$author" "$code"
        fi
        if [[ $channel == @* ]]; then
            others=${channel#@}
            channel=$(demo_value channelId "$author" Messenger/OpenDirect "{\"userIds\":[\"${others// /\",\"}\"]}")
        fi
        fields=
        if [[ $place == thread ]]; then
            fields=,\"inThread\":true,\"targetSequence\":$(demo_value sequence "$author" Messenger/ListPins "{\"channelId\":\"$channel\"}")
        elif [[ $place == reaction ]]; then
            fields=,\"kind\":\"REACTION\",\"targetSequence\":$last
        elif [[ $place == *.json ]]; then
            fields=,\"linkPreviews\":[$(<"$DEMO_SOURCE/$place")]
        elif [[ $place == *:* ]]; then
            fields=,\"fileIds\":[\"$(demo_upload "$author" "$channel" "$place")\"]
        fi
        ((++sent))
        sequence=$(demo_value sequence "$author" Messenger/SendMessage \
            "{\"channelId\":\"$channel\",\"clientMessageId\":\"demo-$sent\",\"text\":\"$text\"$fields}")
        [[ $place == reaction ]] || last=$sequence
    done <"$DEMO_SOURCE/unread.txt"
}

# Stars some of the login's conversations, in the preference that web/channels/arrangement.js reads.
star_conversations() {
    local direct ids
    direct=$(demo_value channelId "$DEMO_LOGIN" Messenger/OpenDirect '{"userIds":["carla-duarte"]}')
    printf -v ids '\\"%s\\",' general engineering design "$direct"
    demo_call "$DEMO_LOGIN" Messenger/SetPreference "{\"key\":\"web.sidebar/starred\",\"value\":\"[${ids%,}]\"}" >/dev/null
}

set_up_organization() {
    demo_call "$DEMO_LOGIN" Accounts/SetOrganization '{"name":"Fernwick"}'
    demo_call "$DEMO_LOGIN" Accounts/SetLinks '{"callUrl":"https://meet.fernwick.example/{id}",
        "patterns":[{"prefix":"PAY-","url":"https://tickets.fernwick.example/browse/PAY-{id}"}]}'
    demo_call "$DEMO_LOGIN" Accounts/SetGroup \
        '{"groupId":"oncall","name":"On call","memberIds":["ines-moreau","kofi-mensah","yusuf-demir"]}'
    demo_call "$DEMO_LOGIN" Messenger/SetChannelDefault '{"channelId":"general","isDefault":true}'
    demo_call "$DEMO_LOGIN" Messenger/SetChannelPolicy '{"channelId":"announcements","policy":{"posting":"RESTRICTED",
        "mentioningEveryone":"RESTRICTED","curating":"RESTRICTED","posterIds":["olivia-hart"]}}'
}

set_up_people() {
    demo_call "$DEMO_LOGIN" Accounts/SetProfile '{"title":"Head of product","pronouns":"she/her"}'
    demo_call yusuf-demir Accounts/SetProfile '{"title":"Backend engineer","pronouns":"he/him","phone":"+44 20 7946 0958"}'
    demo_call yusuf-demir Accounts/SetNotifications '{"settings":{"timeZone":"Europe/London"}}'
    demo_call aisha-bello Accounts/SetProfile '{"title":"Payments lead","pronouns":"she/her"}'
    demo_call carla-duarte Accounts/SetProfile '{"title":"Product designer"}'
    demo_call fatima-khan Accounts/SetProfile '{"title":"Support lead"}'
    demo_call carla-duarte Accounts/SetStatus '{"text":"🎨 Testing the checkout with owners"}'
    demo_call "$DEMO_LOGIN" Accounts/SetNotifications '{"settings":{"keywords":{"words":["vouchers","runbook"]}}}'
    demo_call "$DEMO_LOGIN" Messenger/ScheduleMessage '{"isReminder":true,"message":{"text":"Stand-up in five minutes"},
        "sendUnixMs":"'"$(date -u -d 'next monday 09:25' +%s)"'000","repeat":{"weekdays":[1,2,3,4,5],"timeZone":"UTC"}}'
}

# fill_demo HTTP_ADDRESS GRPC_ADDRESSES: brings the sample company into the empty cluster.
fill_demo() {
    local http=$1 sent=0
    local -A tokens=()
    demo_register "$DEMO_LOGIN" "$(<"$RUN_DEMO/setup-code")" 'Maya Okafor'
    import_demo "$2"
    set_up_organization >/dev/null
    # On only for the sample's own preview, so that the nodes fetch nothing unless the user turns them on.
    demo_call "$DEMO_LOGIN" Accounts/SetLinkPreviews '{"isEnabled":true}' >/dev/null
    send_unread
    demo_call "$DEMO_LOGIN" Accounts/SetLinkPreviews '{"isEnabled":false}' >/dev/null
    star_conversations
    set_up_people >/dev/null
    touch "$RUN_DEMO/complete"
}

# Fills the running cluster, unless an earlier start has. Returns 1 after saying what failed.
ensure_demo() {
    [[ ! -e $RUN_DEMO/complete ]] || return 0
    say "creating the sample company"
    # In a shell of its own, because errexit is off in whatever a condition calls.
    # shellcheck disable=SC2016 # that shell expands it
    "$BASH" -c 'BUILD=$1; fail() { echo "./do: $*"; exit 1; }; source scripts/run_demo.sh; fill_demo "$2" "$3"' \
        bash "$BUILD" "$(own_address node1 health_bind_addr)" "$(own_address node1 grpc_bind_addr)" 2>&1
}

tell_demo() {
    say "it holds SAMPLE DATA: Fernwick, an invented company. It has no TLS, and is on 127.0.0.1 only"
    say "log in as its admin, or with the same password as yusuf-demir or carla-duarte"
    printf '    http://%s/#general   user %s   password %s\n' \
        "$(own_address node1 health_bind_addr)" "$DEMO_LOGIN" "$(<"$RUN_DEMO/password")"
    say "its data is in $RUN_DEMO/; delete that to start afresh"
}
