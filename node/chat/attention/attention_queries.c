/* Queries of readers and their channels. */
#include "chat/attention/attention_queries.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"

#include <stdlib.h>
#include <string.h>

int chat_find_reader(struct chat *chat, struct bytes id, bool is_logged_in, struct chat_reader *out)
{
    SCOPED(buf) value = {};
    struct account account;
    struct join_migration migration = {.is_done =
                                           !is_logged_in || atomic_load(&chat->has_migrated_joins)};
    int rc = chat_has_accounts(chat) && account_is_id(id)
                 ? chat_find_account(chat, id, &value, &account)
                 : ERR_NOT_FOUND;
    *out = (struct chat_reader){.id = id, .key = reader_key_of(id), .has_account = rc == 0};
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    if (rc == 0 && migration.is_done == 0) {
        rc = CHAT_READ(chat, &value, &migration, join_migration_record);
        atomic_store(&chat->has_migrated_joins, rc == 0 && migration.is_done != 0);
    }
    out->is_migrating = migration.is_done == 0;
    return rc;
}

int chat_find_reader_state(struct chat *chat, const struct channel_info *channel,
                           const struct chat_reader *reader, struct reader_state *out)
{
    const uint64_t life = channel_info_life(channel);
    SCOPED(buf) value = {};
    struct channel_settings settings = {0};
    int rc = chat_read_record(chat, RECORD_KEY(read_mark_record, life, &reader->key), &value);
    const uint64_t mark = value.size == sizeof(mark) ? load_u64(value.data) : 0;
    rc = rc == 0 ? CHAT_READ(chat, &value, &settings, channel_settings_record, life, &reader->key)
                 : rc;
    const bool is_migrated = reader->is_migrating && value.size == 0 && mark != 0;
    *out = (struct reader_state){
        .is_joined = channel_is_private(channel) ? channel->is_member
                                                 : settings.state == JOIN_CURRENT || is_migrated,
        .hidden_until = settings.hidden_until,
        .notify = (enum attention_notify)settings.notify,
        .floor = settings.floor,
        .mark = mark,
    };
    return rc;
}

int chat_find_hidden(struct chat *chat, const struct channel_info *channel,
                     const struct reader_state *state, bool *out)
{
    const struct channel_key key = channel_key_of(channel);
    *out = channel->last_sequence + 1 < state->hidden_until + ATTENTION_HIDDEN_MESSAGES_MAX &&
           state->hidden_until != 0;
    for (uint64_t at = state->hidden_until; *out && at <= channel->last_sequence; at++) {
        struct message_page *page = NULL;
        int rc = chat_read_page(chat, &key, at - 1, 1, &page);
        *out = rc == 0 && (page->count == 0 || page->messages[0]->kind != MESSAGE_PLAIN);
        page_unref(page);
        if (rc != 0 && rc != ERR_TRIMMED) {
            return rc;
        }
    }
    return 0;
}

int chat_find_follower(struct chat *chat, uint64_t life, uint64_t root,
                       const struct reader_key *reader, struct follower *out)
{
    return CHAT_READ(chat, NULL, out, follower_record, life, root, reader);
}

/* ---- a reader's channels ---- */

/* The index orders ids only by their start, so all with one start are taken together. */
struct joined_walk {
    struct bytes after;
    size_t limit;
    struct record_key start; /* the last key, without its life */
    char **ids;
    size_t count;
    size_t capacity;
};

static int take_joined(void *context, struct bytes key, struct bytes id)
{
    struct joined_walk *walk = context;
    if (key.size <= sizeof(uint64_t) || key.size > sizeof(walk->start.data)) {
        return ERR_CORRUPT;
    }
    key.size -= sizeof(uint64_t);
    if (walk->count >= walk->limit && !bytes_equal(key, record_key_bytes(&walk->start))) {
        return ERR_CLOSED;
    }
    walk->start.size = key.size;
    memcpy(walk->start.data, key.data, key.size);
    if (bytes_compare(id, walk->after) <= 0) {
        return 0;
    }
    if (ARRAY_RESERVE(&walk->ids, walk->count, &walk->capacity) != 0) {
        return ERR_NOMEM;
    }
    walk->ids[walk->count] = strndup(id.data, id.size);
    return walk->ids[walk->count++] == NULL ? ERR_NOMEM : 0;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int list_all(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                    struct buf *out)
{
    struct channel_info *found = malloc(limit * sizeof(*found));
    size_t count = 0;
    bool has_more;
    int rc = found == NULL
                 ? ERR_NOMEM
                 : chat_list_channels(chat, after, prefix, limit, found, &count, &has_more);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        account_list_add(out, bytes_of_text(found[i].id));
    }
    free(found);
    return rc;
}

static int list_indexed(struct chat *chat, const struct chat_reader *reader, struct bytes after,
                        struct bytes prefix, size_t limit, struct buf *out)
{
    const struct record_key from = RECORD_PREFIX(joined_channel_record, &reader->key, after);
    const struct record_key start = RECORD_PREFIX(joined_channel_record, &reader->key, prefix);
    struct joined_walk walk = {.after = after, .limit = limit};
    int rc = chat_walk_records(chat, &from, start, SIZE_MAX, take_joined, &walk);
    rc = rc == ERR_CLOSED ? 0 : rc;
    if (rc == 0 && walk.count > 0) {
        qsort((void *)walk.ids, walk.count, sizeof(*walk.ids), compare_ids);
    }
    for (size_t i = 0; i < walk.count; i++) {
        /* The join of a deleted channel stays for a while, beside that of a new one with its id. */
        const bool is_repeated = i + 1 < walk.count && strcmp(walk.ids[i], walk.ids[i + 1]) == 0;
        if (rc == 0 && !is_repeated) {
            account_list_add(out, bytes_of_text(walk.ids[i]));
        }
        free(walk.ids[i]);
    }
    free((void *)walk.ids);
    return rc;
}

int chat_list_joined(struct chat *chat, const struct chat_reader *reader, struct bytes after,
                     struct bytes prefix, size_t limit, struct buf *out)
{
    int rc = reader->is_migrating ? list_all(chat, after, prefix, limit, out)
                                  : list_indexed(chat, reader, after, prefix, limit, out);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
