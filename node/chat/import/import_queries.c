/* Dry runs, and the look-up of imported messages. */
#include "chat/import/import_queries.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/attention/attention_queries.h"
#include "chat/channels/claims.h"
#include "chat/channels/conversation_queries.h"
#include "chat/chat_internal.h"
#include "chat/groups/group_queries.h"
#include "chat/guests/guest.h"
#include "chat/import/import_plan.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void copy_text(char *to, size_t room, struct bytes text)
{
    (void)snprintf(to, room, "%.*s", (int)text.size, text.size > 0 ? (const char *)text.data : "");
}

/* ---- accounts ---- */

/* Fills `id` with the account of the source; empty if it has none. */
static int find_source(struct chat *chat, const struct account_change *change, struct buf *id)
{
    int rc = chat_read_record(chat, RECORD_KEY(hash_key_record), id);
    return rc == 0 && id->size > 0
               ? chat_read_record(chat, account_key_of_source(buf_bytes(id), change->proof.data),
                                  id)
               : rc;
}

/* Returns 0 if a new account cannot have the id, as apply decides it. */
static int find_taken(struct chat *chat, const struct account_change *change, struct bytes id)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    SCOPED(buf) memory = {};
    struct account account;
    struct account_standing standing;
    account_subject_key(id, key);
    int rc =
        account_list_has(change->reserved, id) ? 0 : chat_find_account(chat, id, &memory, &account);
    rc = rc == ERR_NOT_FOUND ? chat_find_past_member(chat, key) : rc;
    rc = rc == ERR_NOT_FOUND ? chat_find_group(chat, id) : rc;
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    rc = chat_find_standing(chat, key, &standing);
    return rc == 0 && standing.is_disabled == 0 ? ERR_NOT_FOUND : rc;
}

static int choose_id(struct chat *chat, const struct account_change *change,
                     struct import_user_preview *out)
{
    char memory[ACCOUNT_ID_BYTES_MAX];
    struct bytes id = change->user_id;
    int rc;
    for (uint64_t number = 1; (rc = find_taken(chat, change, id)) == 0;) {
        number += number == ACCOUNT_NUMBERED_IDS_MAX ? chat_applied(chat) + 1 : 1;
        id = account_number_id(change->user_id, number, memory);
    }
    copy_text(out->id, sizeof(out->id), id);
    out->is_created = true;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_preview_import_user(struct chat *chat, const struct account_change *change,
                             struct import_user_preview *out)
{
    SCOPED(buf) id = {};
    SCOPED(buf) memory = {};
    struct account account;
    *out = (struct import_user_preview){0};
    int rc = find_source(chat, change, &id);
    if (rc != 0) {
        return rc;
    }
    if (id.size == 0 && (change->options & ACCOUNT_WITH_EXISTING) == 0) {
        return choose_id(chat, change, out);
    }
    rc = chat_find_account(chat, id.size > 0 ? buf_bytes(&id) : change->user_id, &memory, &account);
    if (rc == 0) {
        copy_text(out->id, sizeof(out->id), account.id);
        out->is_erased = (account.flags & ACCOUNT_IS_ERASED) != 0;
    }
    return rc;
}

/* ---- channels ---- */

#define PLAN_RECORDS_MAX 8

struct reading {
    struct import_view view;
    struct chat *chat;
    int rc;
    size_t count;
    struct buf records[PLAN_RECORDS_MAX];
};

static struct bytes get_record(struct import_view *view, struct record_key key)
{
    struct reading *reading = CONTAINER_OF(view, struct reading, view);
    CHECK(reading->count < PLAN_RECORDS_MAX);
    struct buf *value = &reading->records[reading->count++];
    reading->rc = reading->rc == 0 ? chat_read_record(reading->chat, key, value) : reading->rc;
    return reading->rc == 0 ? buf_bytes(value) : (struct bytes){0};
}

static bool find_channel(struct import_view *view, struct bytes stored_id,
                         struct import_target *out)
{
    struct reading *reading = CONTAINER_OF(view, struct reading, view);
    struct channel_info info;
    int64_t last_ms = 0;
    int rc =
        reading->rc == 0 ? chat_find_kept_channel(reading->chat, stored_id, &info) : reading->rc;
    if (rc == ERR_NOT_FOUND) {
        struct private_id moved;
        rc = chat_find_move(reading->chat, stored_id, &moved);
        out->is_made_private = rc == 0;
        rc = rc == 0 ? ERR_NOT_FOUND : rc;
    }
    rc = rc == 0 ? chat_find_channel_time(reading->chat, stored_id, &last_ms) : rc;
    reading->rc = rc == ERR_NOT_FOUND ? 0 : rc;
    if (rc == 0) {
        *out = (struct import_target){.life = channel_info_life(&info),
                                      .last_sequence = info.last_sequence,
                                      .message_count = info.last_sequence + 1 - info.first_sequence,
                                      .stored_bytes = info.stored_bytes,
                                      .last_timestamp_ms = last_ms,
                                      .retention = info.retention,
                                      .is_trashed = info.is_trashed};
    }
    if (reading->rc == 0) {
        reading->rc = chat_find_first_life(reading->chat, stored_id, &out->first_life);
    }
    return rc == 0;
}

/* Finds whether the command would leave an account as it is in the channel. */
static int find_settled(struct chat *chat, const struct import_plan *plan, struct bytes id,
                        bool is_guest, bool *out)
{
    int rc;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(id, subject);
    if (plan->kind == IMPORT_PUBLIC) {
        const struct reader_key reader = reader_key_of(id);
        struct channel_settings settings = {0};
        rc = CHAT_READ(chat, NULL, &settings, channel_settings_record, plan->target.life, &reader);
        if (rc == 0 && is_guest && settings.state == JOIN_CURRENT) {
            rc = chat_get_record(chat, RECORD_KEY(guest_member_record, plan->target.life, subject),
                                 NULL);
        }
        *out = rc == 0 && settings.state != JOIN_NEVER;
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    rc =
        chat_get_record(chat, RECORD_KEY(imported_member_record, plan->target.life, subject), NULL);
    *out = rc == 0 || plan->kind == IMPORT_DIRECT;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Follows apply_import_channel.c. It does not look at who was added to a private channel here, so
 * that it tells nothing of that. */
static int preview_members(struct chat *chat, const struct command *command,
                           const struct import_plan *plan, struct bytes members,
                           struct import_channel_preview *out)
{
    const bool is_private = plan->exists && plan->kind == IMPORT_PRIVATE;
    struct conversation conversation = {0};
    SCOPED(buf) memory = {};
    int rc = is_private
                 ? CHAT_READ(chat, NULL, &conversation, conversation_record, plan->target.life)
                 : 0;
    const bool is_closed =
        is_private && plan->target.last_sequence != plan->state.entry_count &&
        !claims_allow_in_private(command, false, conversation.flags, CHANNEL_ADD_MEMBERS);
    for (struct bytes id; rc == 0 && account_list_next(&members, &id);) {
        struct account account = {0};
        bool is_settled = false;
        rc = chat_find_account(chat, id, &memory, &account);
        const bool is_erased = rc == 0 && (account.flags & ACCOUNT_IS_ERASED) != 0;
        out->is_complete &= rc == 0;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
        rc = rc == 0 && plan->exists
                 ? find_settled(chat, plan, id, account_is_guest(&account), &is_settled)
                 : rc;
        const bool is_barred = is_closed || (is_private && plan->target.last_sequence > 0 &&
                                             bytes_equal(id, command->author_id));
        out->refused_count +=
            plan->kind == IMPORT_PUBLIC ? is_erased : !is_settled && (is_erased || is_barred);
        out->is_complete &= is_settled || (is_erased && plan->kind == IMPORT_PUBLIC);
    }
    return rc;
}

static bool has_description(const struct import_plan *plan, const struct import_channel *change)
{
    const uint64_t needed = (change->topic.size > 0 ? IMPORT_HAS_SET_TOPIC : 0u) |
                            (change->is_archived != 0 ? IMPORT_HAS_ARCHIVED : 0u) |
                            (change->oldest_ms != 0 ? IMPORT_EXPECTS_HISTORY : 0u);
    return plan->is_bound && plan->state.source.size > 0 && (plan->state.flags & needed) == needed;
}

/* Names the new id to its members, and to those who may list all private channels anyway. */
static int reveal_move(struct chat *chat, const struct command *command,
                       struct import_channel_preview *out)
{
    struct private_id moved;
    struct channel_info info;
    int rc = chat_find_move(chat, command->channel_id, &moved);
    if (rc == 0) {
        const struct bytes id = conversation_plain_id(private_id_bytes(&moved));
        rc = chat_find_private(chat, id, command->guard.subject, &info);
        if (rc == 0 && claims_allow_in_private(command, info.is_member, 0, CHANNEL_SEE)) {
            copy_text(out->private_id, sizeof(out->private_id), id);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_preview_import_channel(struct chat *chat, const struct command *command,
                                struct import_channel_preview *out)
{
    struct reading reading = {.view = {get_record, find_channel, &reading.rc}, .chat = chat};
    struct import_channel change;
    struct import_plan plan;
    *out = (struct import_channel_preview){.outcome = COMMAND_REFUSED};
    if (import_channel_decode(command->value, &change) != 0 || change.kind == IMPORT_REMOVAL) {
        return 0;
    }
    out->outcome = import_make_plan(&reading.view, command, &change, &plan);
    out->is_created = !plan.exists && !plan.is_deleted;
    out->result = import_result_of(&plan);
    if (plan.exists) {
        copy_text(out->id, sizeof(out->id), conversation_plain_id(plan.stored_id));
    }
    if (reading.rc == 0 && plan.is_made_private) {
        reading.rc = reveal_move(chat, command, out);
    }
    out->is_complete = plan.is_deleted || has_description(&plan, &change);
    if (reading.rc == 0 && out->outcome == COMMAND_OK && !plan.is_deleted) {
        reading.rc = preview_members(chat, command, &plan, change.members, out);
    }
    for (size_t i = 0; i < reading.count; i++) {
        buf_finish(&reading.records[i]);
    }
    return reading.rc;
}

int chat_preview_earlier_life(struct chat *chat, const struct command *command, uint64_t life,
                              struct import_channel_preview *preview)
{
    uint64_t first_life = 0;
    int rc;
    if (preview->private_id[0] != '\0') {
        /* After a second move, the tombstone leads to another channel, with other members. */
        struct channel_info moved;
        rc = chat_find_private(chat, bytes_of_text(preview->private_id), NULL, &moved);
        first_life = rc == 0 ? moved.number : UINT64_MAX;
    } else {
        rc = chat_find_first_life(chat, command->channel_id, &first_life);
    }
    if (life < first_life) {
        *preview = (struct import_channel_preview){
            .outcome = COMMAND_OK, .result.skip = IMPORT_SKIPS_MADE_PRIVATE, .is_complete = true};
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- messages ---- */

static int find_id(struct chat *chat, uint64_t channel_number,
                   const struct client_id_digest *digest, uint64_t *sequence)
{
    pthread_mutex_lock(&chat->lock);
    const bool is_in_memory =
        overlay_find_client_id(&chat->overlay, channel_number, digest, sequence);
    pthread_mutex_unlock(&chat->lock);
    if (is_in_memory) {
        return 0;
    }
    /* A read that begins now sees everything that the overlay had dropped by then. */
    struct chat_read read;
    int rc = chat_read_begin(chat, &read);
    if (rc == 0) {
        rc = chat->ops->get_client_id(read.read, channel_number, digest, sequence);
        chat_read_end(chat, &read);
    }
    return chat_note_damage(chat, rc);
}

/* Leaves out the state's source. */
static int find_state(struct chat *chat, struct bytes channel_id, struct channel_info *info,
                      struct import_state *state)
{
    struct private_id memory;
    SCOPED(buf) value = {};
    int rc = chat_find_channel(chat, import_stored_id(channel_id, &memory), info);
    if (rc != 0) {
        return rc;
    }
    rc = chat_read_record(chat, RECORD_KEY(import_state_record, channel_info_life(info)), &value);
    rc = rc == 0 ? RECORD_DECODE(import_state_record, buf_bytes(&value), state) : rc;
    rc = rc == 0 && state->source.size == 0 ? ERR_NOT_FOUND : rc;
    state->source = (struct bytes){0};
    return rc;
}

int chat_find_import_span(struct chat *chat, const struct channel_info *channel,
                          struct import_span *out)
{
    const uint64_t life = channel_info_life(channel);
    SCOPED(buf) value = {};
    struct import_state state = {0};
    int rc = CHAT_READ(chat, &value, &state, import_state_record, life);
    *out = (struct import_span){0};
    if (rc != 0 || state.entry_count == 0) {
        return rc;
    }
    /* The channel is read after the state, so an import in between can only raise the count. */
    struct channel_info now;
    rc = chat_find_kept_channel(chat, bytes_of_text(channel->id), &now);
    const uint64_t imported_end = state.base_sequence + state.entry_count;
    if (rc == 0 && channel_info_life(&now) == life && now.last_sequence >= imported_end) {
        *out = (struct import_span){state.base_sequence + 1, now.last_sequence - imported_end};
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_begin_import_lookup(struct chat *chat, struct bytes channel_id, int64_t now_ms,
                             struct import_lookup *out)
{
    struct import_state state = {0};
    struct import_progress progress = {0};
    struct store_channel_state channel = {0};
    int rc = find_state(chat, channel_id, &out->info, &state);
    rc = rc == 0 ? chat_find_channel_state(chat, bytes_of_text(out->info.id), &channel) : rc;
    rc = rc == 0 ? CHAT_READ(chat, NULL, &progress, import_progress_record,
                             channel_info_life(&out->info))
                 : rc;
    if (rc != 0) {
        return rc;
    }
    out->base_sequence = state.base_sequence;
    out->earliest_ms = import_earliest_time(&channel, &state);
    out->forgotten_until_ms = import_forgotten_until(&channel, &state, now_ms);
    out->is_confidential =
        channel_is_private(&out->info) && out->info.last_sequence > state.entry_count;
    /* Older formats have no record, but a channel with only imported entries shows the time. */
    const bool is_only_imported =
        channel_is_private(&out->info) && channel.last_sequence == state.entry_count;
    out->newest_ms = is_only_imported ? out->earliest_ms : (int64_t)progress.newest_ms;
    return 0;
}

int chat_find_imported(struct chat *chat, const struct import_lookup *lookup,
                       const struct import_id *id, uint64_t *sequence)
{
    struct store_meta meta;
    struct client_id_digest digest;
    uint64_t found = 0;
    chat_get_meta(chat, &meta);
    client_id_digest(&meta.secret, import_id_bytes(id), (struct bytes){0}, &digest);
    const int rc = find_id(chat, lookup->info.number, &digest, &found);
    /* The store may still have the ids of a deleted predecessor. */
    const bool is_own = found >= lookup->info.first_sequence || found > lookup->base_sequence;
    *sequence = rc == 0 && is_own ? found : 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_find_imported_pin(struct chat *chat, const struct import_lookup *lookup, uint64_t sequence,
                           bool *out)
{
    const int rc = chat_get_record(
        chat, RECORD_KEY(imported_pin_record, channel_info_life(&lookup->info), sequence), NULL);
    *out = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void find_missing(const struct message *message, char *const *names, size_t count,
                         bool *is_missing)
{
    for (size_t i = 0; i < count; i++) {
        is_missing[i] = !message->is_deleted;
    }
    struct bytes list = message_files(message);
    for (struct message_file file; message_files_next(&list, &file);) {
        for (size_t i = 0; i < count; i++) {
            if (is_missing[i] && bytes_equal(file.name, bytes_of_text(names[i]))) {
                is_missing[i] = false;
                break;
            }
        }
    }
}

int chat_find_missing_files(struct chat *chat, struct bytes channel_id, const struct import_id *id,
                            char *const *names, size_t count, bool *is_missing)
{
    struct private_id memory;
    struct channel_info info;
    struct store_meta meta;
    struct client_id_digest digest;
    uint64_t sequence = 0;
    memset(is_missing, 0, count * sizeof(*is_missing));
    int rc = chat_find_channel(chat, import_stored_id(channel_id, &memory), &info);
    if (rc != 0) {
        return rc;
    }
    chat_get_meta(chat, &meta);
    client_id_digest(&meta.secret, import_id_bytes(id), (struct bytes){0}, &digest);
    rc = find_id(chat, info.number, &digest, &sequence);
    if (rc != 0 || sequence < info.first_sequence) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    const struct channel_key key = channel_whole_key_of(&info);
    struct message_page *page = NULL;
    rc = chat_read_page(chat, &key, sequence - 1, 1, &page);
    if (rc == 0 && page->count > 0) {
        find_missing(page->messages[0], names, count, is_missing);
    }
    page_unref(page);
    return rc == ERR_TRIMMED ? 0 : rc;
}

/* ---- members ---- */

static int count_member(void *context, struct bytes key, struct bytes value)
{
    struct import_summary *summary = context;
    summary->member_count++;
    return 0;
}

int chat_summarize_import(struct chat *chat, struct bytes channel_id, char *const *user_ids,
                          size_t count, bool *is_listed, struct import_summary *out)
{
    struct channel_info info;
    struct import_state state = {0};
    int rc = find_state(chat, channel_id, &info, &state);
    if (rc != 0) {
        return rc;
    }
    const uint64_t life = channel_info_life(&info);
    uint8_t subject[ACCOUNT_KEY_BYTES];
    *out = (struct import_summary){.has_messages = state.entry_count > 0};
    rc = chat_walk_records(chat, NULL, RECORD_PREFIX(imported_member_record, life), SIZE_MAX,
                           count_member, out);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        SCOPED(buf) value = {};
        account_subject_key(bytes_of_text(user_ids[i]), subject);
        rc = chat_read_record(chat, RECORD_KEY(imported_member_record, life, subject), &value);
        is_listed[i] = value.size > 0;
    }
    return rc;
}

/* A present member whom an import has listed. */
struct listed_member {
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    bool is_owner;
    bool is_known; /* its record says who added it */
    bool is_imported;
};

struct member_search {
    struct chat *chat;
    struct channel_info info;
    struct bytes admin_roles;
    struct buf members; /* struct listed_member; then sorted */
    size_t count;
    bool has_unknown;
    struct buf memory;
};

static int compare_members(const void *a, const void *b)
{
    return strcmp(((const struct listed_member *)a)->id, ((const struct listed_member *)b)->id);
}

static int take_listed(void *context, struct bytes key, struct bytes value)
{
    struct buf *out = context;
    buf_append(out, (const uint8_t *)key.data + key.size - ACCOUNT_KEY_BYTES, ACCOUNT_KEY_BYTES);
    buf_append(out, value.data, 1);
    return buf_failed(out) ? ERR_NOMEM : 0;
}

static int find_listed(struct member_search *search, struct bytes owner)
{
    const uint64_t life = channel_info_life(&search->info);
    SCOPED(buf) listed = {}; /* each subject's key, and the value of its record */
    int rc = chat_walk_records(search->chat, NULL, RECORD_PREFIX(imported_member_record, life),
                               SIZE_MAX, take_listed, &listed);
    for (size_t at = 0; rc == 0 && at < listed.size; at += ACCOUNT_KEY_BYTES + 1) {
        const struct bytes key = {listed.data + at, ACCOUNT_KEY_BYTES};
        const uint8_t added = listed.data[at + ACCOUNT_KEY_BYTES];
        struct channel_member member;
        rc = chat_find_member(search->chat, &search->info, key, &search->memory, &member);
        if (rc == 0) {
            struct listed_member found = {.is_owner = bytes_equal(key, owner),
                                          .is_known = added != IMPORT_ADDED_UNKNOWN[0],
                                          .is_imported = added != IMPORT_ADDED_HERE[0]};
            copy_text(found.id, sizeof(found.id), member.subject);
            buf_append(&search->members, &found, sizeof(found));
            search->count++;
            search->has_unknown |= !found.is_known;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc == 0 && buf_failed(&search->members) ? ERR_NOMEM : rc;
}

/* An import adds members without a JOINED, or with one by the admin who runs it. */
static int judge_joining(struct member_search *search, const struct message *joined)
{
    struct listed_member wanted = {0};
    copy_text(wanted.id, sizeof(wanted.id), message_payload(joined));
    struct listed_member *member =
        bsearch(&wanted, search->members.data, search->count, sizeof(wanted), compare_members);
    if (member == NULL || member->is_known) {
        return 0;
    }
    struct account adder = {0};
    const int rc =
        chat_find_account(search->chat, message_author_id(joined), &search->memory, &adder);
    /* An admin need not have an account. */
    member->is_imported = rc != 0 || (adder.flags & ACCOUNT_IS_ERASED) != 0;
    for (struct bytes role; rc == 0 && account_list_next(&adder.roles, &role);) {
        member->is_imported |= account_list_has(search->admin_roles, role);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int search_joinings(struct member_search *search)
{
    const struct channel_key key = channel_whole_key_of(&search->info);
    const uint64_t last = search->info.last_sequence;
    uint64_t after = search->info.first_sequence - 1;
    after = last - after > IMPORT_SEARCHED_ENTRIES_MAX ? last - IMPORT_SEARCHED_ENTRIES_MAX : after;
    qsort(search->members.data, search->count, sizeof(struct listed_member), compare_members);
    int rc = 0;
    while (rc == 0 && after < last) {
        struct message_page *page = NULL;
        rc = chat_read_page(search->chat, &key, after, PAGE_MESSAGES_MAX, &page);
        after = rc == 0 && page->count > 0 ? after + page->count : last;
        for (size_t i = 0; rc == 0 && i < page->count; i++) {
            const struct message *message = page->messages[i];
            rc = message->kind == MESSAGE_JOINED ? judge_joining(search, message) : 0;
        }
        page_unref(page);
    }
    return rc;
}

int chat_list_imported_members(struct chat *chat, struct bytes channel_id, struct bytes admin_roles,
                               struct buf *ids, bool *has_others)
{
    struct member_search search = {.chat = chat, .admin_roles = admin_roles};
    struct import_state state = {0};
    struct conversation conversation = {0};
    SCOPED(buf) memory = {};
    int rc = find_state(chat, channel_id, &search.info, &state);
    rc = rc == 0 ? CHAT_READ(chat, &memory, &conversation, conversation_record,
                             channel_info_life(&search.info))
                 : rc;
    if (rc == 0 && import_kind_of(&conversation) == IMPORT_PRIVATE) {
        rc = find_listed(&search, conversation.owner);
    }
    if (rc == 0 && search.has_unknown && search.info.last_sequence > state.entry_count) {
        rc = search_joinings(&search);
    }
    const struct listed_member *members = (const void *)search.members.data;
    size_t count = 0;
    for (int pass = 0; rc == 0 && pass < 2; pass++) {
        for (size_t i = 0; i < search.count; i++) {
            if (members[i].is_imported && members[i].is_owner == (pass == 0)) {
                account_list_add(ids, bytes_of_text(members[i].id));
                count++;
            }
        }
    }
    *has_others =
        import_kind_of(&conversation) == IMPORT_PRIVATE && count < conversation.member_count;
    buf_finish(&search.members);
    buf_finish(&search.memory);
    return rc == 0 && buf_failed(ids) ? ERR_NOMEM : rc;
}
