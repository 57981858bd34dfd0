/* raftogram.v1.Import: ImportMessages and FindImported. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/unconst.h"
#include "chat/attention/mention_list.h"
#include "chat/import/import_queries.h"
#include "chat/metadata/metadata_map.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/import.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/link_previews/link_previews.h"

#include <string.h>

/* What applying a message or a reaction costs, in small messages; a reply costs it twice. So the
 * caller's window lets two full batches in at a time, and other writes wait behind no more. */
#define ENTRY_WEIGHT 8

static bool is_key(const char *key)
{
    return key[0] != '\0' && strlen(key) <= IMPORT_KEY_BYTES_MAX;
}

static bool check_channel(struct work *work, const char *channel_id)
{
    const struct command named = {.kind = COMMAND_IMPORT_MESSAGES,
                                  .channel_id = bytes_of_text(channel_id)};
    return work_refuse_command(work, &named) && accounts_check_enabled(work);
}

/* ---- ImportMessages ---- */

/* A batch that is being encoded. */
struct draft {
    size_t payload_bytes_max;
    struct buf batch;
    struct buf ids;
    struct buf mentions;
    struct buf reactions;
    struct buf metadata;
    struct buf cards;
    bool has_metadata; /* or link previews, in the batch */
};

static void draft_finish(struct draft *draft)
{
    buf_finish(&draft->batch);
    buf_finish(&draft->ids);
    buf_finish(&draft->mentions);
    buf_finish(&draft->reactions);
    buf_finish(&draft->metadata);
    buf_finish(&draft->cards);
}

static bool take_mentions(struct draft *draft, const Raftogram__V1__Mentioned *given)
{
    struct mention_entry entry = {.is_decided = true,
                                  .is_everyone = given != NULL && given->is_everyone};
    const size_t count = given != NULL ? given->n_user_ids : 0;
    for (size_t i = 0; i < count && count <= MESSAGE_MENTIONS_MAX; i++) {
        if (account_is_id(bytes_of_text(given->user_ids[i]))) {
            account_list_add(&draft->ids, bytes_of_text(given->user_ids[i]));
            entry.count++;
        }
    }
    entry.ids = buf_bytes(&draft->ids);
    mention_list_add(&draft->mentions, &entry);
    return count <= MESSAGE_MENTIONS_MAX;
}

/* Takes the well-formed ones also after a bad one, so that their uploads are discarded. */
static bool take_files(const Raftogram__V1__ImportedMessage *given,
                       uint8_t ids[MESSAGE_FILES_MAX][FILE_ID_BYTES], struct bytes *out)
{
    size_t count = 0;
    for (size_t i = 0; i < given->n_file_ids && count < MESSAGE_FILES_MAX; i++) {
        count += hex_read(given->file_ids[i], FILE_ID_BYTES, ids[count]);
    }
    *out = (struct bytes){ids, count * FILE_ID_BYTES};
    return count == given->n_file_ids;
}

static void add_message(struct draft *draft, const Raftogram__V1__ImportedMessage *given)
{
    const struct import_id id = import_id_of_message(bytes_of_text(given->source_key));
    const bool is_reply = given->parent_key[0] != '\0';
    const struct import_id parent =
        is_reply ? import_id_of_message(bytes_of_text(given->parent_key)) : id;
    uint8_t file_ids[MESSAGE_FILES_MAX][FILE_ID_BYTES];
    buf_reset(&draft->ids);
    buf_reset(&draft->mentions);
    buf_reset(&draft->reactions);
    for (size_t i = 0; i < given->n_reactions; i++) {
        account_list_add(&draft->reactions, bytes_of_text(given->reactions[i]->author_id));
        account_list_add(&draft->reactions, bytes_of_text(given->reactions[i]->emoji));
    }
    const bool has_mentions = take_mentions(draft, given->mentioned);
    const bool has_valid_metadata = metadata_map_read(&given->base, &draft->metadata) == NULL;
    const struct given_cards cards = {given->link_previews, given->n_link_previews,
                                      .text = {given->payload.data, given->payload.len}};
    const bool has_valid_cards = given_cards_read(&cards, &draft->cards);
    struct import_message message = {
        .id = import_id_bytes(&id),
        .parent_id = is_reply ? import_id_bytes(&parent) : (struct bytes){0},
        .author_id = bytes_of_text(given->author_id),
        .time_ms = (uint64_t)given->timestamp_unix_ms,
        .flags = (given->also_in_channel ? IMPORT_IN_CHANNEL : 0u) |
                 (given->is_pinned ? IMPORT_PINNED : 0u),
        .payload = {given->payload.data, given->payload.len},
        .mentions = buf_bytes(&draft->mentions),
        .reactions = buf_bytes(&draft->reactions),
        .metadata = buf_bytes(&draft->metadata),
        .link_previews = buf_bytes(&draft->cards),
    };
    const bool is_valid = take_files(given, file_ids, &message.file_ids) && has_mentions &&
                          is_key(given->source_key) && (!is_reply || is_key(given->parent_key)) &&
                          has_valid_metadata && has_valid_cards &&
                          import_message_is_valid(&message);
    if (!is_valid || message.payload.size > draft->payload_bytes_max) {
        message = (struct import_message){.refusal = is_valid ? IMPORT_TOO_LARGE : IMPORT_INVALID,
                                          .file_ids = message.file_ids};
    }
    import_message_add(&draft->batch, &message);
    draft->has_metadata |= message.metadata.size > 0 || message.link_previews.size > 0;
    draft->batch.failed |= buf_failed(&draft->ids) || buf_failed(&draft->mentions) ||
                           buf_failed(&draft->reactions) || buf_failed(&draft->metadata) ||
                           buf_failed(&draft->cards);
}

static bool check_batch(struct work *work, const Raftogram__V1__ImportMessagesRequest *request)
{
    size_t reactions = 0;
    size_t replies = 0;
    for (size_t i = 0; i < request->n_messages; i++) {
        reactions += request->messages[i]->n_reactions;
        replies += request->messages[i]->parent_key[0] != '\0';
    }
    work->expected_rows = (uint32_t)(request->n_messages + replies + reactions) * ENTRY_WEIGHT;
    return (request->n_messages > 0 && request->n_messages <= IMPORT_MESSAGES_MAX &&
            reactions <= IMPORT_REACTIONS_MAX &&
            protobuf_c_message_get_packed_size(&request->base) <= IMPORT_BATCH_BYTES_MAX) ||
           work_refuse_field(work, "INVALID_FIELD",
                             "a batch has 1 to 250 messages, at most 500 reactions, and at most "
                             "1 MiB encoded");
}

static bool messages_prepare(struct work *work)
{
    const Raftogram__V1__ImportMessagesRequest *request = (const void *)work->call->request;
    if (!check_batch(work, request) || !check_channel(work, request->channel_id)) {
        return false;
    }
    const size_t configured = work->dispatch->options.max_payload_bytes;
    SCOPED(draft) draft = {};
    draft.payload_bytes_max =
        configured < IMPORT_PAYLOAD_BYTES_MAX ? configured : IMPORT_PAYLOAD_BYTES_MAX;
    for (size_t i = 0; i < request->n_messages; i++) {
        add_message(&draft, request->messages[i]);
    }
    struct command command = {.kind = COMMAND_IMPORT_MESSAGES,
                              .channel_id = bytes_of_text(request->channel_id),
                              .payload = buf_bytes(&draft.batch),
                              .has_metadata = draft.has_metadata};
    work_name_sender(work, &command);
    work->command.failed = buf_failed(&draft.batch);
    work->request.may_repeat = true;
    return work_prepare_command(work, &command);
}

static void messages_applied(struct work *work)
{
    const Raftogram__V1__ImportMessagesRequest *request = (const void *)work->call->request;
    Raftogram__V1__ImportMessagesResponse response = RAFTOGRAM__V1__IMPORT_MESSAGES_RESPONSE__INIT;
    if (work_refuse_result(work)) {
        return;
    }
    const struct import_result *results = work->request.result.items.data;
    if (work->request.result.items.size != request->n_messages * sizeof(*results)) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    for (size_t i = 0; i < request->n_messages; i++) {
        const uint8_t *refused = results[i].refused_reaction_count;
        Raftogram__V1__ImportResult *row = PROTO_ADD(&work->arena, &response, results);
        row->outcome = (Raftogram__V1__ImportResult__Outcome)results[i].outcome;
        row->is_orphan = results[i].is_orphan;
        row->is_late = results[i].is_late;
        row->is_pin_refused = results[i].is_pin_refused;
        row->refused_reaction_count = refused[0] | (uint32_t)refused[1] << 8;
    }
    dispatch_finish_work(work, &response.base);
}

/* ---- FindImported ---- */

static bool find_prepare(struct work *work)
{
    const Raftogram__V1__FindImportedRequest *request = (const void *)work->call->request;
    if (request->n_source_keys == 0 || request->n_source_keys > PAGE_LIMIT_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "source_keys must have 1 to 1000 keys");
    }
    if (request->n_file_names > MESSAGE_FILES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "file_names must have at most 10 names");
    }
    if (request->n_member_ids > PAGE_LIMIT_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "member_ids must have at most 1000 ids");
    }
    size_t reactions = 0;
    for (size_t i = 0; i < request->n_messages; i++) {
        reactions += request->messages[i]->n_reactions;
    }
    if (request->n_messages > IMPORT_MESSAGES_MAX || reactions > IMPORT_REACTIONS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "messages must have at most 250 messages and 500 reactions");
    }
    work->request.kind = NODE_REQUEST_READ;
    return check_channel(work, request->channel_id);
}

static int find_complete(struct chat *chat, const struct import_lookup *lookup,
                         const Raftogram__V1__ImportedMessage *message, bool *out)
{
    const struct import_id id = import_id_of_message(bytes_of_text(message->source_key));
    uint64_t sequence = 0;
    int rc = chat_find_imported(chat, lookup, &id, &sequence);
    *out = sequence != 0 || message->timestamp_unix_ms <= lookup->forgotten_until_ms;
    if (rc != 0 || sequence < lookup->info.first_sequence) {
        return rc;
    }
    rc = message->is_pinned ? chat_find_imported_pin(chat, lookup, sequence, out) : 0;
    for (size_t i = 0; rc == 0 && *out && i < message->n_reactions; i++) {
        const Raftogram__V1__ImportedReaction *given = message->reactions[i];
        const struct import_id reaction = import_id_of_reaction(
            import_id_bytes(&id), bytes_of_text(given->author_id), bytes_of_text(given->emoji));
        rc = chat_find_imported(chat, lookup, &reaction, &sequence);
        *out = sequence != 0;
    }
    return rc;
}

static int find_messages(struct work *work, Raftogram__V1__FindImportedResponse *response,
                         bool *is_confidential)
{
    const Raftogram__V1__FindImportedRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    const int64_t now_ms = cluster_time_ms();
    struct import_lookup lookup;
    int rc = chat_begin_import_lookup(chat, bytes_of_text(request->channel_id), now_ms, &lookup);
    if (rc != 0) {
        return rc;
    }
    *is_confidential = lookup.is_confidential;
    response->newest_imported_unix_ms = lookup.newest_ms;
    response->earliest_unix_ms = lookup.is_confidential ? now_ms : lookup.earliest_ms;
    for (size_t i = 0; rc == 0 && i < request->n_source_keys; i++) {
        const struct import_id id = import_id_of_message(bytes_of_text(request->source_keys[i]));
        uint64_t sequence = 0;
        rc = chat_find_imported(chat, &lookup, &id, &sequence);
        const bool is_hidden = lookup.is_confidential || sequence < lookup.info.first_sequence;
        PROTO_ADD_VALUE(&work->arena, response, exists, sequence != 0);
        PROTO_ADD_VALUE(&work->arena, response, sequences, is_hidden ? 0 : sequence);
    }
    /* The time of what was purged may be that of a message from here. */
    lookup.forgotten_until_ms = lookup.is_confidential ? INT64_MIN : lookup.forgotten_until_ms;
    for (size_t i = 0; rc == 0 && i < request->n_messages; i++) {
        bool is_complete = false;
        rc = find_complete(chat, &lookup, request->messages[i], &is_complete);
        PROTO_ADD_VALUE(&work->arena, response, is_complete, is_complete);
    }
    return rc;
}

static void respond_with_members(struct work *work, Raftogram__V1__FindImportedResponse *response)
{
    const Raftogram__V1__FindImportedRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    SCOPED(buf) admin_roles = {}, ids = {};
    bool has_others = false;
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    accounts_list_roles(rules, auth_roles_with(rules, AUTH_USERS), &admin_roles);
    auth_release(rules);
    const int rc = buf_failed(&admin_roles)
                       ? ERR_NOMEM
                       : chat_list_imported_members(chat, bytes_of_text(request->channel_id),
                                                    buf_bytes(&admin_roles), &ids, &has_others);
    struct bytes list = buf_bytes(&ids);
    for (struct bytes id; rc == 0 && response->n_imported_member_ids < CONVERSATION_MEMBERS_MAX &&
                          account_list_next(&list, &id);) {
        PROTO_ADD_VALUE(&work->arena, response, imported_member_ids, unconst(id.data));
    }
    response->has_other_members = has_others;
    response->can_remove_members = true;
    work_respond(work, rc, &response->base);
}

static void find_read(struct work *work)
{
    const Raftogram__V1__FindImportedRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    Raftogram__V1__FindImportedResponse response = RAFTOGRAM__V1__FIND_IMPORTED_RESPONSE__INIT;
    bool is_confidential = false;
    int rc = find_messages(work, &response, &is_confidential);
    if (request->lists_members && is_confidential && !channel_access_manages_private(work)) {
        work_fail(work, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                  "listing the members of a private channel that people have "
                  "used needs the permission conversations: [manage]");
        return;
    }
    bool missing[MESSAGE_FILES_MAX] = {false};
    if (rc == 0 && request->n_file_names > 0 && response.n_exists > 0 && response.exists[0]) {
        const struct import_id id = import_id_of_message(bytes_of_text(request->source_keys[0]));
        rc = chat_find_missing_files(chat, bytes_of_text(request->channel_id), &id,
                                     request->file_names, request->n_file_names, missing);
    }
    bool listed[PAGE_LIMIT_MAX] = {false};
    struct import_summary summary = {0};
    if (rc == 0 && request->n_member_ids > 0) {
        rc = chat_summarize_import(chat, bytes_of_text(request->channel_id), request->member_ids,
                                   request->n_member_ids, listed, &summary);
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    for (size_t i = 0; i < request->n_file_names; i++) {
        PROTO_ADD_VALUE(&work->arena, &response, is_file_missing, missing[i]);
    }
    for (size_t i = 0; i < request->n_member_ids; i++) {
        PROTO_ADD_VALUE(&work->arena, &response, is_member_listed, listed[i]);
    }
    response.listed_member_count = summary.member_count;
    response.has_imported_messages = summary.has_messages;
    if (request->lists_members) {
        respond_with_members(work, &response);
    } else {
        dispatch_finish_work(work, &response.base);
    }
}

const struct method_row import_message_methods[] = {
    METHOD(IMPORT_MESSAGES, "ImportMessages", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_OWN_WINDOW, messages_prepare, messages_applied,
           .request_size = DISPATCH_REQUEST_LARGE),
    METHOD(FIND_IMPORTED, "FindImported", AUTH_USERS, 0, find_prepare, work_finish_with_outcome,
           find_read, .request_size = DISPATCH_REQUEST_LARGE),
    {0},
};
