/* SetHold, ReleaseHold, ListHolds and GetHold. */
#include "base/errors.h"
#include "base/text_file.h"
#include "chat/holds/tally.h"
#include "chat/make_private/move_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/holds/holds.h"

#include <string.h>

#define PAGE_BYTES (3u << 20)

/* The ids that a hold's channels have now. */
static int list_channels(struct chat *chat, struct bytes channels, struct buf *out)
{
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        struct private_id moved;
        const int rc = chat_find_move(chat, id, &moved);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        account_list_add(out, rc == 0 ? conversation_plain_id(private_id_bytes(&moved)) : id);
    }
    return buf_failed(out) ? ERR_NOMEM : 0;
}

/* ---- SetHold and ReleaseHold ---- */

static bool check_id(struct work *work, const char *hold_id)
{
    return accounts_check_enabled(work) &&
           (account_is_id(bytes_of_text(hold_id)) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "hold_id must have the form of a user's id, such as case-2031"));
}

static bool check_lists(struct work *work, const Raftogram__V1__SetHoldRequest *request)
{
    if (request->n_user_ids > HOLD_PEOPLE_MAX || request->n_channel_ids > HOLD_CHANNELS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "a hold may name at most 1000 people and 1000 channels");
    }
    for (size_t i = 0; i < request->n_user_ids; i++) {
        if (!account_is_id(bytes_of_text(request->user_ids[i]))) {
            return work_refuse_field(work, "INVALID_FIELD", "user_ids must be ids of accounts");
        }
    }
    for (size_t i = 0; i < request->n_channel_ids; i++) {
        const struct bytes id = bytes_of_text(request->channel_ids[i]);
        if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX || !bytes_is_utf8(id)) {
            return work_refuse_field(work, "INVALID_FIELD", "channel_ids must be ids of channels");
        }
    }
    return request->n_user_ids + request->n_channel_ids > 0 ||
           work_refuse_field(work, "INVALID_FIELD",
                             "a hold must name a person or a channel; ReleaseHold ends one");
}

static void list_texts(char *const *texts, size_t count, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        account_list_add(out, bytes_of_text(texts[i]));
    }
}

static bool has_all(struct bytes list, struct bytes wanted)
{
    for (struct bytes id; account_list_next(&wanted, &id);) {
        if (!account_list_has(list, id)) {
            return false;
        }
    }
    return true;
}

/* To take a person or a channel from a hold destroys data, as a release does. */
static bool only_adds(struct chat *chat, struct bytes hold_id, struct bytes people,
                      struct bytes channels)
{
    SCOPED(buf) memory = {}, held_channels = {};
    struct hold hold;
    return CHAT_READ(chat, &memory, &hold, hold_record, hold_id) == 0 &&
           list_channels(chat, hold.channels, &held_channels) == 0 &&
           has_all(people, hold.user_ids) && has_all(channels, buf_bytes(&held_channels));
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetHoldRequest *request = (const void *)work->call->request;
    const struct bytes name = text_trim(bytes_of_text(request->name));
    if (!check_id(work, request->hold_id) || !check_lists(work, request)) {
        return false;
    }
    if (name.size > 0 && (name.size > HOLD_NAME_BYTES_MAX || !auth_is_subject(name))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name must be at most 256 bytes, without control characters");
    }
    SCOPED(buf) people = {}, channels = {};
    list_texts(request->user_ids, request->n_user_ids, &people);
    list_texts(request->channel_ids, request->n_channel_ids, &channels);
    work->waives_recent_login = only_adds(work->dispatch->chat, bytes_of_text(request->hold_id),
                                          buf_bytes(&people), buf_bytes(&channels));
    hold_append_command(&(struct hold_change){.operation = HOLD_SET,
                                              .hold_id = bytes_of_text(request->hold_id),
                                              .name = name,
                                              .user_ids = buf_bytes(&people),
                                              .items = buf_bytes(&channels)},
                        &work->command);
    work->command.failed |= buf_failed(&people) || buf_failed(&channels);
    return work_prepare_encoded(work);
}

static void set_applied(struct work *work)
{
    const Raftogram__V1__SetHoldRequest *request = (const void *)work->call->request;
    const struct command_result *result = &work->request.result;
    const enum command_outcome outcome =
        work->request.outcome == NODE_OK ? result->outcome : COMMAND_OK;
    if (outcome == COMMAND_USER_NOT_FOUND && result->sequence < request->n_user_ids) {
        work_fail(work, DISPATCH_NOT_FOUND, "USER_NOT_FOUND", "%s has no account, or it is erased",
                  request->user_ids[result->sequence]);
    } else if (outcome == COMMAND_CHANNEL_NOT_FOUND && result->sequence < request->n_channel_ids) {
        const char *id = request->channel_ids[result->sequence];
        const bool is_printable = strlen(id) <= 100 && auth_is_subject(bytes_of_text(id));
        work_fail(work, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND", "there is no channel %s",
                  is_printable ? id : "with one of these ids");
    } else {
        work_respond_empty(work);
    }
}

static bool release_prepare(struct work *work)
{
    const Raftogram__V1__ReleaseHoldRequest *request = (const void *)work->call->request;
    if (!check_id(work, request->hold_id)) {
        return false;
    }
    hold_append_command(&(struct hold_change){.operation = HOLD_RELEASE,
                                              .hold_id = bytes_of_text(request->hold_id)},
                        &work->command);
    return work_prepare_encoded(work);
}

static bool hold_event(const struct command *command, struct admin_event *out)
{
    struct hold_change change;
    if (command->kind != COMMAND_HOLD || hold_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.hold_id;
    return true;
}

/* ---- ListHolds ---- */

static int fill_hold(struct work *work, struct bytes hold_id, const struct hold *hold,
                     Raftogram__V1__Hold *out)
{
    SCOPED(buf) channel_ids = {};
    const int rc = list_channels(work->dispatch->chat, hold->channels, &channel_ids);
    out->hold_id = arena_text(&work->arena, hold_id);
    out->name = arena_text(&work->arena, hold->name);
    PROTO_ADD_TEXTS(&work->arena, out, user_ids, hold->user_ids);
    PROTO_ADD_TEXTS(&work->arena, out, channel_ids, buf_bytes(&channel_ids));
    return rc;
}

static int add_holds(struct work *work, struct bytes after, Raftogram__V1__ListHoldsResponse *out)
{
    const struct record_key prefix = RECORD_PREFIX(hold_record);
    struct record_key key = after.size > 0 ? RECORD_KEY(hold_record, after) : prefix;
    SCOPED(buf) value = {};
    size_t bytes = 0;
    int rc;
    while ((rc = chat_next_record(work->dispatch->chat, &prefix, &key, &value)) == 0) {
        struct key_parts parts;
        struct hold hold;
        bytes += value.size;
        out->has_more = bytes > PAGE_BYTES || out->n_holds == HOLDS_MAX;
        if (out->has_more) {
            return 0;
        }
        if (!record_key_parse(&hold_record, record_key_bytes(&key), &parts) ||
            RECORD_DECODE(hold_record, buf_bytes(&value), &hold) != 0) {
            return ERR_CORRUPT;
        }
        rc = fill_hold(work, parts.text, &hold, PROTO_ADD(&work->arena, out, holds));
        if (rc != 0) {
            return rc;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListHoldsRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    return request->after_hold_id[0] == '\0' ? accounts_check_enabled(work)
                                             : check_id(work, request->after_hold_id);
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListHoldsRequest *request = (const void *)work->call->request;
    Raftogram__V1__ListHoldsResponse response = RAFTOGRAM__V1__LIST_HOLDS_RESPONSE__INIT;
    SCOPED(buf) erasures = {};
    int rc = add_holds(work, bytes_of_text(request->after_hold_id), &response);
    if (rc == 0) {
        rc = chat_list_waiting_erasures(work->dispatch->chat, &erasures);
    }
    work->arena.has_failed |= buf_failed(&erasures);
    PROTO_ADD_TEXTS(&work->arena, &response, waiting_erasure_user_ids, buf_bytes(&erasures));
    work_respond(work, rc, &response.base);
}

/* ---- GetHold ---- */

static void respond_with_tally(struct work *work, const struct hold_tally *tally)
{
    const Raftogram__V1__GetHoldRequest *request = (const void *)work->call->request;
    Raftogram__V1__GetHoldResponse response = RAFTOGRAM__V1__GET_HOLD_RESPONSE__INIT;
    response.is_complete = tally->scope->is_complete;
    response.conversation_count = tally->conversation_count;
    response.kept_message_count = tally->message_count;
    response.kept_file_count = tally->file_count;
    const int rc = fill_hold(work, bytes_of_text(request->hold_id), &tally->scope->hold,
                             PROTO_SET(&work->arena, &response, hold));
    work_respond(work, rc, &response.base);
}

static void continue_tally(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct hold_tally *tally = work->kept;
    const int rc = hold_tally_step(work->dispatch->chat, tally);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (tally->is_done) {
        respond_with_tally(work, tally);
    } else {
        work_post(work, continue_tally);
    }
}

static void finish_tally(void *kept)
{
    hold_scope_destroy(((struct hold_tally *)kept)->scope);
}

static bool get_prepare(struct work *work)
{
    const Raftogram__V1__GetHoldRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    return check_id(work, request->hold_id);
}

static void get_read(struct work *work)
{
    const Raftogram__V1__GetHoldRequest *request = (const void *)work->call->request;
    struct hold_tally *tally = ARENA_NEW(&work->arena, struct hold_tally);
    work_keep(work, tally, finish_tally);
    struct node_status node;
    node_get_status(work->dispatch->node, &node);
    tally->trash_ms = node.trash_ms;
    tally->restored_ms = cluster_id_restored_ms(node.cluster_id);
    tally->now_ms = clock_wall_ms(clock_system());
    const int rc =
        hold_scope_create(work->dispatch->chat, bytes_of_text(request->hold_id), &tally->scope);
    if (rc == ERR_NOT_FOUND) {
        work_refuse(work, COMMAND_HOLD_NOT_FOUND);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        work_post(work, continue_tally);
    }
}

/* ---- the service ---- */

static const struct method_row methods[] = {
    METHOD(SET_HOLD, "SetHold", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_IRREVERSIBLE, set_prepare,
           set_applied, .request_size = DISPATCH_REQUEST_LARGE, .event = hold_event,
           .activity = "Changing the organization"),
    METHOD(RELEASE_HOLD, "ReleaseHold", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN | METHOD_IRREVERSIBLE,
           release_prepare, work_respond_empty, .event = hold_event,
           .activity = "Changing the organization"),
    METHOD(LIST_HOLDS, "ListHolds", AUTH_USERS, 0, list_prepare, work_finish_with_outcome,
           list_read),
    METHOD(GET_HOLD, "GetHold", AUTH_USERS, 0, get_prepare, work_finish_with_outcome, get_read,
           .format = COMMAND_EVIDENCE_FORMAT),
    {0},
};

/* The other operations are the leader's own. */
static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct hold_change change;
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS) &&
                   hold_change_decode(command->value, &change) == 0 &&
                   change.operation <= HOLD_RELEASE
               ? NODE_OK
               : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_HOLD, .check = check, .is_of_accounts = true},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_ON_HOLD, DISPATCH_FAILED_PRECONDITION, "ON_HOLD",
     "a legal hold covers this, so it cannot be destroyed until the hold is released"},
    {COMMAND_HOLD_NOT_FOUND, DISPATCH_NOT_FOUND, "HOLD_NOT_FOUND", "there is no such hold"},
    {COMMAND_TOO_MANY_HOLDS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_HOLDS",
     "there are 100 holds: release one, or add to one"},
    {0},
};

const struct service holds_service = {.methods = {methods}, .rules = rules, .refusals = refusals};
