/* Reads the index of joined readers, and searches the accounts while it is incomplete. */
#include "chat/attention/joined_readers.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/attention/upkeep.h"
#include "chat/channels/conversation.h"

#include <string.h>

static int search_accounts(struct chat *chat, struct joined_readers *list)
{
    struct buf accounts = {0};
    const struct bytes after = list->is_paused ? bytes_of_text(list->searched) : list->after;
    int rc = chat_list_accounts(chat, (struct bytes){0}, after, JOINED_READERS_SLICE, &accounts);
    struct bytes rest = buf_bytes(&accounts);
    size_t searched_count = 0;
    for (struct bytes id; rc == 0 && list->count < list->limit && account_list_next(&rest, &id);) {
        const struct reader_key reader = reader_key_of(id);
        struct channel_settings settings;
        rc = id.size < sizeof(list->searched)
                 ? CHAT_READ(chat, NULL, &settings, channel_settings_record, list->life, &reader)
                 : ERR_CORRUPT;
        if (rc != 0) {
            break;
        }
        if (settings.state == JOIN_CURRENT) {
            account_list_add(&list->ids, id);
            list->count++;
        }
        memcpy(list->searched, id.data, id.size + 1);
        searched_count++;
    }
    list->is_paused = searched_count == JOINED_READERS_SLICE && list->count < list->limit;
    buf_finish(&accounts);
    return rc == 0 && buf_failed(&list->ids) ? ERR_NOMEM : rc;
}

static int take_id(void *context, struct bytes key, struct bytes id)
{
    account_list_add(context, id);
    return 0;
}

/* Merges a sorted list into what has been found. */
static int merge(struct joined_readers *list, struct bytes ids)
{
    struct buf found = list->ids;
    struct bytes rest[2] = {buf_bytes(&found), ids};
    list->ids = (struct buf){0};
    for (list->count = 0; list->count < list->limit && rest[0].size + rest[1].size > 0;
         list->count++) {
        const int order = rest[0].size == 0   ? 1
                          : rest[1].size == 0 ? -1
                                              : strcmp(rest[0].data, rest[1].data);
        struct bytes id = {0};
        if (order <= 0) {
            (void)account_list_next(&rest[0], &id);
        }
        if (order >= 0) {
            (void)account_list_next(&rest[1], &id);
        }
        account_list_add(&list->ids, id);
    }
    buf_finish(&found);
    return buf_failed(&list->ids) ? ERR_NOMEM : 0;
}

static int add_indexed(struct chat *chat, struct joined_readers *list)
{
    const struct reader_key reader = reader_key_of(list->after);
    const struct record_key after =
        RECORD_KEY(joined_reader_record, list->life, list->after, &reader);
    struct buf ids = {0};
    int rc = chat_walk_records(chat, &after, RECORD_PREFIX(joined_reader_record, list->life),
                               list->limit, take_id, &ids);
    if (rc == 0) {
        rc = buf_failed(&ids) ? ERR_NOMEM : merge(list, buf_bytes(&ids));
    }
    buf_finish(&ids);
    return rc;
}

/* The channel names its creator, who may have joined before the index and without an account. */
static int add_creator(struct chat *chat, struct joined_readers *list)
{
    struct buf memory = {0};
    struct conversation conversation;
    struct bytes id;
    int rc = CHAT_READ(chat, &memory, &conversation, conversation_record, list->life);
    struct bytes people = conversation.people;
    if (rc == 0 && account_list_next(&people, &id) && bytes_compare(id, list->after) > 0) {
        const struct reader_key reader = reader_key_of(id);
        struct channel_settings settings;
        rc = CHAT_READ(chat, NULL, &settings, channel_settings_record, list->life, &reader);
        if (rc == 0 && settings.state == JOIN_CURRENT && settings.reader_id.size == 0) {
            rc = merge(list, conversation.people);
        }
    }
    buf_finish(&memory);
    return rc;
}

int joined_readers_load(struct chat *chat, struct joined_readers *list)
{
    struct follow_backfill backfill;
    int rc = CHAT_READ(chat, NULL, &backfill, follow_backfill_record);
    if (rc == 0 && backfill.stage != BACKFILL_DONE) {
        rc = search_accounts(chat, list);
    } else {
        list->is_paused = false;
    }
    if (rc != 0 || list->is_paused) {
        return rc;
    }
    rc = add_indexed(chat, list);
    return rc == 0 ? add_creator(chat, list) : rc;
}
