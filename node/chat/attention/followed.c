/* Collects a reader's follows, and sorts their threads. */
#include "chat/attention/followed.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/attention/upkeep.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"

#include <stdlib.h>

int followed_find_channel(struct followed_list *list, const struct followed_thread *thread,
                          const struct channel_info **out)
{
    if (list->life != thread->position.life) {
        const char *id = (const char *)list->stored_ids.data + thread->id_offset;
        int rc = list->find(list, bytes_of_text(id), &list->channel);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        list->life = thread->position.life;
        list->is_readable = rc == 0 && channel_info_life(&list->channel) == list->life;
    }
    *out = &list->channel;
    return list->is_readable ? 0 : ERR_NOT_FOUND;
}

/* ---- candidates ---- */

static int add(struct followed_list *list, uint64_t life, uint64_t root, struct bytes stored_id)
{
    int rc = ARRAY_RESERVE(&list->threads, list->count, &list->capacity);
    if (rc != 0 || root == 0) {
        return rc;
    }
    list->threads[list->count++] = (struct followed_thread){
        .position = {.life = life, .sequence = root}, .id_offset = list->stored_ids.size};
    buf_append(&list->stored_ids, stored_id.data, stored_id.size);
    buf_append_byte(&list->stored_ids, 0);
    return buf_failed(&list->stored_ids) ? ERR_NOMEM : 0;
}

/* The keys of follows and of crowded threads end alike. */
static int take_follow(void *context, struct bytes key, struct bytes stored_id)
{
    return add(context, attention_key_number(key, 1), attention_key_number(key, 0), stored_id);
}

static int add_unread(struct followed_list *list, struct buf *value)
{
    const struct reader_key *reader = &list->reader->key;
    const struct record_key unread = RECORD_PREFIX(unread_item_record, reader);
    struct record_key key = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < FOLLOWED_SCANNED_MAX; i++) {
        rc = chat_next_record(list->chat, &unread, &key, value);
        const uint64_t life = attention_key_number(record_key_bytes(&key), 3);
        const uint64_t root = attention_key_number(record_key_bytes(&key), 2);
        rc = rc == 0 ? add(list, life, root, buf_bytes(value)) : rc;
        key = RECORD_PREFIX(unread_item_record, reader, life, root + 1);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int add_recent(struct followed_list *list, struct buf *value)
{
    const struct record_key items = RECORD_PREFIX(inbox_item_record, &list->reader->key);
    struct record_key key = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < FOLLOWED_SCANNED_MAX; i++) {
        struct recipients of;
        rc = chat_next_record(list->chat, &items, &key, NULL);
        const uint64_t life = ~attention_key_number(record_key_bytes(&key), 1);
        const uint64_t sequence = ~attention_key_number(record_key_bytes(&key), 0);
        rc = rc == 0 ? CHAT_READ(list->chat, value, &of, recipients_record, life, sequence) : rc;
        rc = rc == 0 ? add(list, life, of.root, of.stored_id) : rc;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Adds the threads that the reader's inbox knows of. */
static int add_substitutes(struct followed_list *list)
{
    struct buf value = {0};
    int rc = add_unread(list, &value);
    rc = rc == 0 ? add_recent(list, &value) : rc;
    for (unsigned cause = FOLLOW_MENTIONED; rc == 0 && cause <= FOLLOW_CHOSEN; cause++) {
        rc = chat_walk_records(list->chat, NULL,
                               RECORD_PREFIX(crowded_thread_record, &list->reader->key, cause),
                               ATTENTION_CROWDED_MAX, take_follow, list);
    }
    buf_finish(&value);
    return rc;
}

/* ---- threads ---- */

/* Errors: also ERR_NOT_FOUND (the reader does not follow it, or may not read it). */
static int complete(struct followed_list *list, struct followed_thread *thread)
{
    struct inbox_position *position = &thread->position;
    const struct record_key replies =
        RECORD_PREFIX(thread_reply_record, position->life, position->sequence);
    const struct channel_info *channel = NULL;
    struct follower follower = {0};
    struct record_key key = {0};
    int rc = followed_find_channel(list, thread, &channel);
    rc = rc == 0 ? chat_find_follower(list->chat, position->life, position->sequence,
                                      &list->reader->key, &follower)
                 : rc;
    if (rc != 0 || follower.state != FOLLOWER_FOLLOWING) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    rc = chat_next_record(list->chat, &replies, &key, NULL);
    const uint64_t latest = ~attention_key_number(record_key_bytes(&key), 0);
    if (rc == 0 && latest >= channel->first_sequence) {
        position->time_ms = ~attention_key_number(record_key_bytes(&key), 1);
        thread->may_be_unread = latest > follower.mark;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int compare_threads(const void *left, const void *right)
{
    return inbox_position_compare(&((const struct followed_thread *)right)->position,
                                  &((const struct followed_thread *)left)->position);
}

int followed_list_load(struct followed_list *list)
{
    struct follow_backfill backfill;
    int rc = CHAT_READ(list->chat, NULL, &backfill, follow_backfill_record);
    list->is_partial = rc == 0 && backfill.stage == BACKFILL_FOLLOWS;
    for (unsigned cause = FOLLOW_MENTIONED; rc == 0 && cause <= FOLLOW_ANSWERED; cause++) {
        rc = chat_walk_records(list->chat, NULL,
                               RECORD_PREFIX(follow_record, &list->reader->key, cause),
                               ATTENTION_FOLLOWS_MAX, take_follow, list);
    }
    rc = rc == 0 && list->is_partial ? add_substitutes(list) : rc;
    if (rc != 0 || list->count == 0) {
        return rc;
    }
    /* Without their times, this puts the threads of a channel together, and duplicates too. */
    qsort(list->threads, list->count, sizeof(*list->threads), compare_threads);
    struct followed_thread previous = {0};
    size_t kept = 0;
    for (size_t i = 0; rc == 0 && i < list->count; i++) {
        struct followed_thread thread = list->threads[i];
        const bool is_duplicate = compare_threads(&thread, &previous) == 0;
        previous = thread;
        rc = is_duplicate ? ERR_NOT_FOUND : complete(list, &thread);
        if (rc == 0) {
            list->threads[kept++] = thread;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    qsort(list->threads, kept, sizeof(*list->threads), compare_threads);
    list->count = kept < FOLLOWED_THREADS_MAX ? kept : FOLLOWED_THREADS_MAX;
    return rc;
}

void followed_list_finish(struct followed_list *list)
{
    free(list->threads);
    buf_finish(&list->stored_ids);
}
