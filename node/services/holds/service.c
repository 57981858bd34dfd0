/* SetHold, ReleaseHold, ListHolds and GetHold. */
#include "base/errors.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "chat/holds/tally.h"
#include "chat/make_private/move_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/holds/holds.h"

#include <stdlib.h>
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
    return 0;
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
    struct buf memory = {0}, held_channels = {0};
    struct hold hold;
    const bool keeps_all = CHAT_READ(chat, &memory, &hold, hold_record, hold_id) == 0 &&
                           list_channels(chat, hold.channels, &held_channels) == 0 &&
                           !buf_failed(&held_channels) && has_all(people, hold.user_ids) &&
                           has_all(channels, buf_bytes(&held_channels));
    buf_finish(&memory);
    buf_finish(&held_channels);
    return keeps_all;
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
    struct buf people = {0}, channels = {0};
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
    buf_finish(&people);
    buf_finish(&channels);
    return work_prepare_encoded(work);
}

static void set_applied(struct work *work)
{
    const Raftogram__V1__SetHoldRequest *request = (const void *)work->call->request;
    const struct command_result *result = &work->request.result;
    const enum command_outcome outcome =
        work->request.outcome == NODE_OK ? result->outcome : COMMAND_OK;
    Raftogram__V1__SetHoldResponse response = RAFTOGRAM__V1__SET_HOLD_RESPONSE__INIT;
    if (outcome == COMMAND_USER_NOT_FOUND && result->sequence < request->n_user_ids) {
        dispatch_status_set(&work->call->status, DISPATCH_NOT_FOUND, "USER_NOT_FOUND",
                            "%s has no account, or it is erased",
                            request->user_ids[result->sequence]);
        dispatch_finish_work(work, NULL);
    } else if (outcome == COMMAND_CHANNEL_NOT_FOUND && result->sequence < request->n_channel_ids) {
        const char *id = request->channel_ids[result->sequence];
        const bool is_printable = strlen(id) <= 100 && auth_is_subject(bytes_of_text(id));
        dispatch_status_set(&work->call->status, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND",
                            "there is no channel %s", is_printable ? id : "with one of these ids");
        dispatch_finish_work(work, NULL);
    } else if (!work_refuse_result(work)) {
        dispatch_finish_work(work, &response.base);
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

static void release_applied(struct work *work)
{
    Raftogram__V1__ReleaseHoldResponse response = RAFTOGRAM__V1__RELEASE_HOLD_RESPONSE__INIT;
    if (!work_refuse_result(work)) {
        dispatch_finish_work(work, &response.base);
    }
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

/* A list of texts, and the array that a message needs for it. */
struct texts {
    struct buf list;
    char **items;
};

static int point_at(struct texts *texts, char ***items, size_t *count)
{
    struct bytes list = buf_bytes(&texts->list);
    texts->items = calloc(account_list_count(list) + 1, sizeof(*texts->items));
    if (texts->items == NULL || buf_failed(&texts->list)) {
        return ERR_NOMEM;
    }
    *items = texts->items;
    for (struct bytes text; account_list_next(&list, &text);) {
        texts->items[(*count)++] = unconst(text.data);
    }
    return 0;
}

static void texts_finish(struct texts *texts)
{
    buf_finish(&texts->list);
    free((void *)texts->items);
}

struct row {
    Raftogram__V1__Hold message;
    char hold_id[ACCOUNT_ID_BYTES_MAX + 1];
    char name[HOLD_NAME_BYTES_MAX + 1];
    struct texts people;
    struct texts channels;
};

/* `row` starts zeroed. Finish it also after an error. */
static int row_fill(struct chat *chat, struct bytes hold_id, const struct hold *hold,
                    struct row *row)
{
    Raftogram__V1__Hold *message = &row->message;
    raftogram__v1__hold__init(message);
    message->hold_id = memcpy(row->hold_id, hold_id.data, hold_id.size);
    message->name =
        hold->name.size > 0 ? memcpy(row->name, hold->name.data, hold->name.size) : row->name;
    buf_append(&row->people.list, hold->user_ids.data, hold->user_ids.size);
    int rc = list_channels(chat, hold->channels, &row->channels.list);
    rc = rc == 0 ? point_at(&row->people, &message->user_ids, &message->n_user_ids) : rc;
    return rc == 0 ? point_at(&row->channels, &message->channel_ids, &message->n_channel_ids) : rc;
}

static void row_finish(struct row *row)
{
    texts_finish(&row->people);
    texts_finish(&row->channels);
}

struct page {
    Raftogram__V1__ListHoldsResponse response;
    Raftogram__V1__Hold *list[HOLDS_MAX];
    struct row rows[HOLDS_MAX];
    struct texts erasures;
    size_t bytes;
};

static int add_row(struct chat *chat, struct page *page, const struct record_key *key,
                   struct bytes value)
{
    struct key_parts parts;
    struct hold hold;
    if (!record_key_parse(&hold_record, record_key_bytes(key), &parts) ||
        RECORD_DECODE(hold_record, value, &hold) != 0) {
        return ERR_CORRUPT;
    }
    struct row *row = &page->rows[page->response.n_holds];
    page->list[page->response.n_holds++] = &row->message;
    page->bytes += value.size;
    return row_fill(chat, parts.text, &hold, row);
}

static int fill_page(struct chat *chat, struct bytes after, struct page *page)
{
    Raftogram__V1__ListHoldsResponse *response = &page->response;
    const struct record_key prefix = RECORD_PREFIX(hold_record);
    struct record_key key = after.size > 0 ? RECORD_KEY(hold_record, after) : prefix;
    struct buf value = {0};
    int rc = 0;
    raftogram__v1__list_holds_response__init(response);
    response->holds = page->list;
    while (rc == 0 && !response->has_more) {
        rc = chat_next_record(chat, &prefix, &key, &value);
        response->has_more =
            rc == 0 && (page->bytes + value.size > PAGE_BYTES || response->n_holds == HOLDS_MAX);
        rc = rc == 0 && !response->has_more ? add_row(chat, page, &key, buf_bytes(&value)) : rc;
    }
    buf_finish(&value);
    if (rc == 0 || rc == ERR_NOT_FOUND) {
        rc = chat_list_waiting_erasures(chat, &page->erasures.list);
    }
    return rc == 0 ? point_at(&page->erasures, &response->waiting_erasure_user_ids,
                              &response->n_waiting_erasure_user_ids)
                   : rc;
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
    struct page *page = calloc(1, sizeof(*page));
    if (page == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    const int rc = fill_page(work->dispatch->chat, bytes_of_text(request->after_hold_id), page);
    if (rc == 0) {
        dispatch_finish_work(work, &page->response.base);
    } else {
        work_finish_with_error(work, rc);
    }
    for (size_t i = 0; i < page->response.n_holds; i++) {
        row_finish(&page->rows[i]);
    }
    texts_finish(&page->erasures);
    free(page);
}

/* ---- GetHold ---- */

static void respond_with_tally(struct work *work, const struct hold_tally *tally)
{
    const Raftogram__V1__GetHoldRequest *request = (const void *)work->call->request;
    Raftogram__V1__GetHoldResponse response = RAFTOGRAM__V1__GET_HOLD_RESPONSE__INIT;
    struct row row = {0};
    response.hold = &row.message;
    response.is_complete = tally->scope->is_complete;
    response.conversation_count = tally->conversation_count;
    response.kept_message_count = tally->message_count;
    response.kept_file_count = tally->file_count;
    const int rc =
        row_fill(work->dispatch->chat, bytes_of_text(request->hold_id), &tally->scope->hold, &row);
    if (rc == 0) {
        dispatch_finish_work(work, &response.base);
    } else {
        work_finish_with_error(work, rc);
    }
    row_finish(&row);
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

static void destroy_tally(void *kept)
{
    struct hold_tally *tally = kept;
    hold_scope_destroy(tally->scope);
    free(tally);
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
    struct hold_tally *tally = calloc(1, sizeof(*tally));
    if (tally == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    work_keep(work, tally, destroy_tally);
    struct node_status node;
    node_get_status(work->dispatch->node, &node);
    tally->trash_ms = node.trash_ms;
    tally->restored_ms = cluster_id_restored_ms(node.cluster_id);
    tally->now_ms = clock_wall_ms(clock_system());
    const int rc =
        hold_scope_create(work->dispatch->chat, bytes_of_text(request->hold_id), &tally->scope);
    if (rc == ERR_NOT_FOUND) {
        dispatch_status_set(&work->call->status, DISPATCH_NOT_FOUND, "HOLD_NOT_FOUND",
                            "there is no such hold");
        dispatch_finish_work(work, NULL);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        work_post(work, continue_tally);
    }
}

/* ---- the service ---- */

static const struct method_row methods[] = {
    METHOD(SET_HOLD, "SetHold", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN,
           set_prepare, set_applied, .request_size = DISPATCH_REQUEST_LARGE, .event = hold_event),
    METHOD(RELEASE_HOLD, "ReleaseHold", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_RECENT_LOGIN, release_prepare, release_applied,
           .event = hold_event),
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
