/* Statuses of calls: from outcomes and errors, and their encoding. */
#include "base/check.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "dispatch/command_rows.h"
#include "dispatch/dispatch_internal.h"
#include "google/rpc/error_details.pb-c.h"
#include "google/rpc/status.pb-c.h"
#include "json/json.h"

#include <stdarg.h>
#include <stdio.h>

#define CHECK_CREDENTIAL "check a credential"

const char *dispatch_code_name(int code)
{
    switch (code) {
    case DISPATCH_OK:
        return "OK";
    case DISPATCH_CANCELLED:
        return "CANCELLED";
    case DISPATCH_INVALID_ARGUMENT:
        return "INVALID_ARGUMENT";
    case DISPATCH_DEADLINE_EXCEEDED:
        return "DEADLINE_EXCEEDED";
    case DISPATCH_NOT_FOUND:
        return "NOT_FOUND";
    case DISPATCH_ALREADY_EXISTS:
        return "ALREADY_EXISTS";
    case DISPATCH_PERMISSION_DENIED:
        return "PERMISSION_DENIED";
    case DISPATCH_RESOURCE_EXHAUSTED:
        return "RESOURCE_EXHAUSTED";
    case DISPATCH_FAILED_PRECONDITION:
        return "FAILED_PRECONDITION";
    case DISPATCH_ABORTED:
        return "ABORTED";
    case DISPATCH_OUT_OF_RANGE:
        return "OUT_OF_RANGE";
    case DISPATCH_UNIMPLEMENTED:
        return "UNIMPLEMENTED";
    case DISPATCH_INTERNAL:
        return "INTERNAL";
    case DISPATCH_UNAVAILABLE:
        return "UNAVAILABLE";
    case DISPATCH_DATA_LOSS:
        return "DATA_LOSS";
    case DISPATCH_UNAUTHENTICATED:
        return "UNAUTHENTICATED";
    default:
        return "UNKNOWN";
    }
}

void dispatch_status_set(struct dispatch_status *status, int code, const char *reason,
                         const char *format, ...)
{
    *status = (struct dispatch_status){.code = code, .reason = reason};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(status->message, sizeof(status->message), format, arguments);
    va_end(arguments);
}

/* Packs `message` into an Any. The bytes go to `out`, which must stay valid until the Any is
 * packed. */
static void pack_any(const ProtobufCMessage *message, const char *type_url, struct buf *out,
                     Google__Protobuf__Any *any)
{
    google__protobuf__any__init(any);
    uint8_t *data = buf_extend(out, protobuf_c_message_get_packed_size(message));
    any->type_url = unconst(type_url);
    if (data != NULL) {
        any->value.data = data;
        any->value.len = protobuf_c_message_pack(message, data);
    }
}

/* The entries of ErrorInfo.metadata. */
struct metadata {
    size_t count;
    Google__Rpc__ErrorInfo__MetadataEntry rows[4];
    Google__Rpc__ErrorInfo__MetadataEntry *entries[4];
    char values[4][sizeof(((struct dispatch_status *)NULL)->moved_to)];
};

/* `key` must outlive the metadata. */
static void add_text(struct metadata *metadata, char *key, const char *value)
{
    size_t at = metadata->count++;
    CHECK(at < sizeof(metadata->rows) / sizeof(metadata->rows[0]));
    snprintf(metadata->values[at], sizeof(metadata->values[at]), "%s", value);
    google__rpc__error_info__metadata_entry__init(&metadata->rows[at]);
    metadata->rows[at].key = key;
    metadata->rows[at].value = metadata->values[at];
    metadata->entries[at] = &metadata->rows[at];
}

static void add_metadata(struct metadata *metadata, char *key, uint64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
    add_text(metadata, key, text);
}

void dispatch_status_encode(const struct dispatch_status *status, struct buf *out)
{
    if (status->reason == NULL) {
        return;
    }
    struct buf texts[2] = {{0}, {0}};
    Google__Protobuf__Any anys[2];
    Google__Protobuf__Any *details[2];
    size_t count = 0;
    if (status->is_not_leader) {
        Raftogram__V1__NotLeader not_leader = RAFTOGRAM__V1__NOT_LEADER__INIT;
        not_leader.leader_grpc_target = unconst(status->leader_grpc_target);
        not_leader.raft_leader_id = unconst(status->leader_id);
        pack_any(&not_leader.base, "type.googleapis.com/raftogram.v1.NotLeader", &texts[count],
                 &anys[count]);
        count++;
    }
    Google__Rpc__ErrorInfo info = GOOGLE__RPC__ERROR_INFO__INIT;
    info.reason = unconst(status->reason);
    info.domain = unconst(DISPATCH_ERROR_DOMAIN);
    struct metadata metadata = {0};
    char item_key[] = "item", first_key[] = "first_sequence", last_key[] = "last_sequence";
    if (status->has_item) {
        add_metadata(&metadata, item_key, status->item);
    }
    if (status->has_range) {
        add_metadata(&metadata, first_key, status->first_sequence);
        add_metadata(&metadata, last_key, status->last_sequence);
    }
    char moved_key[] = "channel_id";
    if (status->moved_to[0] != '\0') {
        add_text(&metadata, moved_key, status->moved_to);
    }
    char unclaimed_key[] = "unclaimed";
    if (status->is_unclaimed) {
        add_text(&metadata, unclaimed_key, "true");
    }
    char clocks_key[] = "clocks_differ";
    if (status->clocks_differ) {
        add_text(&metadata, clocks_key, "true");
    }
    char retry_key[] = "retry_after_s";
    if (status->code == DISPATCH_UNAVAILABLE && status->retry_after_s > 0) {
        add_metadata(&metadata, retry_key, status->retry_after_s);
    }
    info.n_metadata = metadata.count;
    info.metadata = metadata.entries;
    pack_any(&info.base, "type.googleapis.com/google.rpc.ErrorInfo", &texts[count], &anys[count]);
    count++;
    for (size_t i = 0; i < count; i++) {
        details[i] = &anys[i];
    }
    Google__Rpc__Status rpc = GOOGLE__RPC__STATUS__INIT;
    rpc.code = status->code;
    rpc.message = unconst(status->message);
    rpc.n_details = count;
    rpc.details = details;
    json_pack_protobuf(&rpc.base, out);
    buf_finish(&texts[0]);
    buf_finish(&texts[1]);
}

/* Sets NO_QUORUM for what cannot be done before the time is known. A node that hears nobody has no
 * reason to blame the clocks. */
static void set_time_in_doubt(const struct dispatch *dispatch, const char *what,
                              struct dispatch_status *status)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const uint32_t wrong = node.wrong_clocks & node.raft.voters;
    if (cluster_time_rival_ms() == 0 && wrong == 0) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "no majority has confirmed the clock of this node, so it cannot %s: "
                            "try again",
                            what);
        return;
    }
    const raft_member other = wrong != 0 ? __builtin_ctz(wrong) : RAFT_NO_MEMBER;
    const char *other_id = dispatch_member_record(dispatch, other)->node_id;
    dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                        "the clocks differ between %s and %s, so this node cannot %s: try again",
                        node.who[dispatch->options.self]->node_id,
                        other_id[0] != '\0' ? other_id : "another node", what);
    status->clocks_differ = true;
}

static void set_no_quorum(const struct dispatch *dispatch, const struct node_request *request,
                          struct dispatch_status *status)
{
    const int64_t until_ms = request->valid_until_ms != 0 ? request->valid_until_ms : INT64_MAX;
    if (!request->is_time_in_doubt) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "no leader is known that a quorum confirms: try again");
    } else if (until_ms <= cluster_time_ms()) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "the credential may have expired while the call waited: try again");
    } else {
        set_time_in_doubt(dispatch,
                          until_ms <= cluster_time_latest_ms()
                              ? CHECK_CREDENTIAL
                              : "issue a credential or check a code",
                          status);
    }
}

static void set_too_old(struct dispatch *dispatch, raft_member lagging,
                        struct dispatch_status *status)
{
    if (lagging == RAFT_NO_MEMBER) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "MEMBER_TOO_OLD",
                            "this call needs a finished upgrade: nothing was done; upgrade all "
                            "members, then run raftogramctl upgrade finalize");
        return;
    }
    dispatch_status_set(status, DISPATCH_UNAVAILABLE, "MEMBER_TOO_OLD",
                        "%s is not known to run a release that supports this call, or its "
                        "cluster.max_format holds it back: nothing was done; upgrade all members, "
                        "then run raftogramctl upgrade finalize",
                        dispatch_member_record(dispatch, lagging)->node_id);
}

void dispatch_status_of_outcome(struct dispatch *dispatch, const struct node_request *request,
                                struct dispatch_status *status)
{
    switch (request->outcome) {
    case NODE_OK:
        break;
    case NODE_NOT_LEADER: {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "NOT_LEADER", "%s",
                            NOT_LEADER_MESSAGE);
        const struct cluster_member *leader = dispatch_member_record(dispatch, request->leader);
        status->is_not_leader = true;
        status->leader_grpc_target = leader->grpc_addr;
        status->leader_id = leader->node_id;
        break;
    }
    case NODE_NO_QUORUM:
        set_no_quorum(dispatch, request, status);
        break;
    case NODE_STANDS_STILL:
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "this node does not get what is committed: use another");
        break;
    case NODE_COMMIT_UNKNOWN:
        dispatch_status_set(status, DISPATCH_ABORTED, "COMMIT_UNKNOWN",
                            "leadership was lost after the proposal: the outcome is unknown");
        break;
    case NODE_OVERLOADED:
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too much is in flight: try again later");
        break;
    case NODE_OVER_ALLOWANCE:
        dispatch_status_set(
            status, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
            "earlier requests have used up what one person may store in a day "
            "(bytes_per_day of limits.per_client or limits.end_users): try again later");
        break;
    case NODE_DISK_FULL:
        if (request->kind == NODE_REQUEST_READ) { /* UNAVAILABLE makes clients fail over */
            dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DISK_FULL",
                                "this node cannot keep up because its disk is full: use another");
        } else {
            dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                                "the disk or store of the leader, or of a majority, is full: purge "
                                "or delete data, or add space");
        }
        break;
    case NODE_DEADLINE:
        dispatch_status_set(status, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
        break;
    case NODE_DRAINING:
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: use another");
        break;
    case NODE_FORMAT_TOO_NEW:
        set_too_old(dispatch, request->lagging, status);
        break;
    case NODE_CHANGE_IN_PROGRESS:
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "CHANGE_IN_PROGRESS",
                            "another change of the members is not done yet: try again later");
        break;
    case NODE_WOULD_LOSE_QUORUM:
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "WOULD_LOSE_QUORUM",
                            "too few of the members that would be left take entries now: the "
                            "cluster could not go on without this one");
        break;
    case NODE_MEMBER_EXISTS:
        dispatch_status_set(status, DISPATCH_ALREADY_EXISTS, "MEMBER_EXISTS",
                            "a member has this node_id");
        break;
    case NODE_MEMBER_UNKNOWN:
        dispatch_status_set(status, DISPATCH_NOT_FOUND, "MEMBER_UNKNOWN",
                            "no member has this node_id");
        break;
    case NODE_TOO_MANY_MEMBERS:
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_MEMBERS",
                            "a cluster has at most %d members besides %d replicas, and their names "
                            "and addresses are bounded in size",
                            CLUSTER_VOTERS_MAX, CLUSTER_REPLICAS_MAX);
        break;
    case NODE_MEMBER_UNFIT:
        dispatch_status_set(
            status, DISPATCH_FAILED_PRECONDITION, "TARGET_UNFIT",
            "this member cannot vote now: it is unreachable, behind, full or too old");
        break;
    case NODE_ADDRESS_TAKEN:
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "another member has one of these addresses");
        break;
    case NODE_ID_TOO_SIMILAR:
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "node_id differs only in case from that of a member");
        break;
    case NODE_FORBIDDEN:
        dispatch_status_set(status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            "the leader does not allow this to the caller");
        break;
    case NODE_HIDDEN:
        dispatch_status_of_error(ERR_NOT_FOUND, status);
        break;
    case NODE_BAD_TARGET:
        if (request->transfer_target == RAFT_NO_MEMBER) {
            dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                                "no follower could take over within an election timeout");
        } else {
            dispatch_status_set(
                status, DISPATCH_FAILED_PRECONDITION, "TARGET_UNFIT",
                "%s could not take over within an election timeout",
                dispatch_member_record(dispatch, request->transfer_target)->node_id);
        }
        break;
    }
}

void dispatch_status_of_error(int error, struct dispatch_status *status)
{
    switch (error) {
    case ERR_NOT_FOUND:
        dispatch_status_set(status, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND", "no such channel");
        break;
    case ERR_CORRUPT:
        dispatch_status_set(status, DISPATCH_DATA_LOSS, "CORRUPT",
                            "stored data fails its checksum");
        break;
    case ERR_NOMEM:
    case ERR_FULL:
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
        break;
    default:
        dispatch_status_set(status, DISPATCH_INTERNAL, NULL, "the store cannot be read: %s",
                            error_text(error));
        break;
    }
}

void dispatch_status_of_trim(const struct channel_info *channel, struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_OUT_OF_RANGE, "CURSOR_TRIMMED",
                        "the next message was removed by retention: the channel begins at %llu",
                        (unsigned long long)channel->first_sequence);
    status->has_range = true;
    status->first_sequence = channel->first_sequence;
    status->last_sequence = channel->last_sequence;
}

void dispatch_status_of_login(const struct dispatch *dispatch, enum auth_result result,
                              const char *reason, struct dispatch_status *status)
{
    /* Clients discard a token that is called expired or invalid. */
    if (cluster_time_is_pending() &&
        auth_depends_on_clock(result, &(struct auth_login){.reason = reason})) {
        result = AUTH_TIME_IN_DOUBT;
    }
    const char *text = "the credential is not valid here";
    switch (result) {
    case AUTH_OK:
        *status = (struct dispatch_status){0};
        return;
    case AUTH_NO_MEMORY:
        dispatch_status_of_error(ERR_NOMEM, status);
        return;
    case AUTH_TIME_IN_DOUBT:
        set_time_in_doubt(dispatch, CHECK_CREDENTIAL, status);
        return;
    case AUTH_TOKEN_MISSING:
        text = "this node wants to know who calls: send a token";
        break;
    case AUTH_TOKEN_EXPIRED:
        text = "the token has expired: get a new one";
        break;
    case AUTH_USER_DISABLED:
        text = "this user is disabled: ask an admin";
        break;
    case AUTH_TOKEN_PAUSED:
        text = "whoever created this token is disabled: an admin can replace it, or take it over "
               "with raftogramctl token adopt";
        break;
    case AUTH_SECOND_FACTOR_REQUIRED:
        text = "this account needs a second factor, so its password alone does not work: use an "
               "API token instead";
        break;
    case AUTH_PASSWORDS_DISABLED:
        text = "this account's password serves only to connect single sign-on: log in with it in "
               "the web UI, and connect";
        break;
    case AUTH_TOKEN_INVALID:
    case AUTH_KEY_UNKNOWN:
        result = AUTH_TOKEN_INVALID;
        break;
    }
    bool has_reason = result == AUTH_TOKEN_INVALID && reason != NULL && reason[0] != '\0';
    /* The reasons of token_read() have no subject. */
    const char *joint = has_reason && strncmp(reason, "is ", strlen("is ")) == 0 ? ": it " : ": ";
    dispatch_status_set(status, DISPATCH_UNAUTHENTICATED, auth_result_text(result), "%s%s%s", text,
                        has_reason ? joint : "", has_reason ? reason : "");
}

void dispatch_status_of_refusal(enum command_outcome outcome, struct dispatch_status *status)
{
    for (size_t i = 0; services[i] != NULL; i++) {
        const struct refusal_row *row = services[i]->refusals;
        for (; row != NULL && row->reason != NULL; row++) {
            if (row->outcome == outcome) {
                dispatch_status_set(status, row->code, row->reason, "%s", row->text);
                return;
            }
        }
    }
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                        "the command breaks a limit");
}
