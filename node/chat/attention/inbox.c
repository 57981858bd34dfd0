/* Merges the indexes of an inbox, and decides about each message. */
#include "chat/attention/inbox.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/streams/stream.h"

#include <stdlib.h>
#include <string.h>

#define VIEW_SLOTS 16
/* Groups of unread items that are merged, and that are looked at. Beyond either, the index of all
 * items takes their place. */
#define GROUPS_MAX 256
#define GROUPS_SCANNED_MAX 2048
/* No mark ends a channel's mentions of everyone in threads. A count gives up after so many read
 * ones. */
#define THREAD_MISSES_MAX 32

/* A channel as the reader sees it. */
struct view {
    uint64_t life; /* 0: the slot is free */
    bool is_readable;
    struct reader_state state;
    struct channel_info info;
};

enum source_kind {
    SOURCE_OWN,
    SOURCE_EVERYONE,
    SOURCE_EVERYONE_IN_THREADS,
    SOURCE_CROWDED, /* the only one whose values are not the channel's stored id */
};

/* An index, at its next message. */
struct source {
    struct record_key prefix;
    struct record_key key;
    enum source_kind kind;
    uint64_t life;  /* 0: it has all channels */
    uint64_t root;  /* 0: it is not of one thread */
    uint64_t floor; /* it ends at this sequence */
    size_t misses;  /* messages of it that were not taken */
    struct inbox_position position;
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
};

struct merge {
    struct inbox_walk *walk;
    struct source *sources;
    size_t count;
    size_t capacity;
    struct source **heap; /* the `count` sources that have not ended, with the newest on top */
    size_t hidden_count;
    struct buf value;
    struct inbox_position taken; /* of the last item */
    struct view views[VIEW_SLOTS];
};

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* `*out` lasts until the next call. */
static int find_view(struct merge *merge, const char *stored_id, uint64_t life, struct view **out)
{
    const struct inbox_walk *walk = merge->walk;
    struct view *view = *out = &merge->views[life % VIEW_SLOTS];
    if (view->life == life) {
        return 0;
    }
    int rc = walk->find(walk, bytes_of_text(stored_id), &view->info);
    view->life = life;
    view->is_readable = rc == 0 && channel_info_life(&view->info) == life;
    if (view->is_readable) {
        rc = chat_find_reader_state(walk->chat, &view->info, walk->reader, &view->state);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* ---- sources ---- */

static void set_id(struct source *source, struct bytes id)
{
    size_t size = id.size < sizeof(source->stored_id) ? id.size : 0;
    if (size > 0) {
        memcpy(source->stored_id, id.data, size);
    }
    source->stored_id[size] = '\0';
}

/* Errors: also ERR_NOT_FOUND, at its end. */
static int advance(struct merge *merge, struct source *source)
{
    int rc = chat_next_record(merge->walk->chat, &source->prefix, &source->key, &merge->value);
    if (rc != 0) {
        return rc;
    }
    const struct bytes key = record_key_bytes(&source->key);
    const bool has_life = source->life == 0;
    source->position = (struct inbox_position){
        .time_ms = ~attention_key_number(key, has_life ? 2 : 1),
        .life = has_life ? ~attention_key_number(key, 1) : source->life,
        .sequence = ~attention_key_number(key, 0),
    };
    if (source->kind != SOURCE_CROWDED) {
        set_id(source, buf_bytes(&merge->value));
    }
    return source->position.sequence <= source->floor ? ERR_NOT_FOUND : 0;
}

/* Moves a source to its first message behind the walk's cursor. */
static int seek(struct merge *merge, struct source *source)
{
    struct inbox_position from = merge->walk->cursor;
    if (from.life != 0 && source->life == 0) {
        source->key = RECORD_KEY(inbox_item_record, &merge->walk->reader->key, from.time_ms,
                                 from.life, from.sequence);
    } else if (from.life != 0) {
        from.sequence = source->life == from.life  ? from.sequence
                        : source->life < from.life ? UINT64_MAX
                                                   : 0;
        source->key = attention_key_at(source->prefix, &from);
    }
    return advance(merge, source);
}

static int keep(struct merge *merge, const struct source *source)
{
    int rc = ARRAY_RESERVE(&merge->sources, merge->count, &merge->capacity);
    if (rc == 0) {
        merge->sources[merge->count++] = *source;
    }
    return rc;
}

/* Keeps a channel's source unless it has nothing to offer. */
static int add_source(struct merge *merge, struct source *source)
{
    const struct inbox_walk *walk = merge->walk;
    const bool is_everyone =
        source->kind == SOURCE_EVERYONE || source->kind == SOURCE_EVERYONE_IN_THREADS;
    struct view *view = NULL;
    struct follower follower = {0};
    if (walk->only_life != 0 && source->life != walk->only_life) {
        return 0;
    }
    source->floor = walk->only_after;
    int rc = seek(merge, source);
    rc = rc == 0 ? find_view(merge, source->stored_id, source->life, &view) : rc;
    if (rc == 0 && source->root != 0) {
        rc = chat_find_follower(walk->chat, source->life, source->root, &walk->reader->key,
                                &follower);
    }
    /* A public channel may come back from the trash with its items. */
    if (rc == 0 && !view->is_readable && walk->note_channel != NULL &&
        !conversation_is_marked(bytes_of_text(source->stored_id))) {
        walk->note_channel(walk->context, bytes_of_text(source->stored_id), false);
    }
    if (rc != 0 || !view->is_readable || (is_everyone && view->state.notify == ATTENTION_NONE)) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    source->floor = later(view->info.first_sequence - 1, is_everyone ? view->state.floor : 0);
    source->floor = later(source->floor, walk->only_after);
    if (source->kind == SOURCE_CROWDED) {
        source->floor = later(source->floor, follower.floor);
    }
    if (walk->scope != INBOX_ALL && source->kind != SOURCE_EVERYONE_IN_THREADS) {
        source->floor = later(source->floor, source->root != 0 ? follower.mark : view->state.mark);
    }
    return source->position.sequence > source->floor ? keep(merge, source) : 0;
}

static int add_everyone(struct merge *merge, uint64_t life)
{
    struct source sources[] = {
        {.prefix = RECORD_PREFIX(everyone_mention_record, life),
         .kind = SOURCE_EVERYONE,
         .life = life},
        {.prefix = RECORD_PREFIX(thread_mention_record, life),
         .kind = SOURCE_EVERYONE_IN_THREADS,
         .life = life},
    };
    int rc = add_source(merge, &sources[0]);
    return rc == 0 ? add_source(merge, &sources[1]) : rc;
}

static int add_joined(struct merge *merge)
{
    const struct inbox_walk *walk = merge->walk;
    const struct record_key joins = RECORD_PREFIX(joined_channel_record, &walk->reader->key);
    struct record_key key = {0};
    int rc;
    while ((rc = chat_next_record(walk->chat, &joins, &key, &merge->value)) == 0) {
        if (walk->note_channel != NULL) {
            walk->note_channel(walk->context, buf_bytes(&merge->value), false);
        }
        rc = add_everyone(merge, attention_key_number(record_key_bytes(&key), 0));
        if (rc != 0) {
            break;
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int add_private(struct merge *merge)
{
    const struct inbox_walk *walk = merge->walk;
    struct buf list = {0};
    int rc = chat_list_private(walk->chat, walk->subject, (struct bytes){0}, (struct bytes){0},
                               SIZE_MAX, &list);
    struct bytes ids = buf_bytes(&list);
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id);) {
        struct channel_info info;
        rc = chat_find_private(walk->chat, id, NULL, &info);
        rc = rc == 0 ? add_everyone(merge, channel_info_life(&info)) : rc;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    buf_finish(&list);
    return rc;
}

static int add_crowded(struct merge *merge, enum follow_cause cause)
{
    const struct inbox_walk *walk = merge->walk;
    const struct record_key threads =
        RECORD_PREFIX(crowded_thread_record, &walk->reader->key, cause);
    struct record_key key = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < ATTENTION_CROWDED_MAX; i++) {
        rc = chat_next_record(walk->chat, &threads, &key, &merge->value);
        if (rc != 0) {
            break;
        }
        struct source source = {.kind = SOURCE_CROWDED,
                                .life = attention_key_number(record_key_bytes(&key), 1),
                                .root = attention_key_number(record_key_bytes(&key), 0)};
        source.prefix = RECORD_PREFIX(thread_reply_record, source.life, source.root);
        set_id(&source, buf_bytes(&merge->value));
        if (walk->note_channel != NULL) {
            walk->note_channel(walk->context, bytes_of_text(source.stored_id), true);
        }
        rc = add_source(merge, &source);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* `*is_whole` is false if there are too many groups. */
static int add_groups(struct merge *merge, bool *is_whole)
{
    const struct inbox_walk *walk = merge->walk;
    const struct reader_key *reader = &walk->reader->key;
    const struct record_key unread =
        walk->only_life != 0 ? RECORD_PREFIX(unread_item_record, reader, walk->only_life)
                             : RECORD_PREFIX(unread_item_record, reader);
    struct record_key key = {0};
    *is_whole = false;
    for (size_t i = 0; i < GROUPS_SCANNED_MAX && merge->count < GROUPS_MAX; i++) {
        int rc = chat_next_record(walk->chat, &unread, &key, NULL);
        if (rc != 0) {
            *is_whole = true;
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        const uint64_t life = attention_key_number(record_key_bytes(&key), 3);
        const uint64_t root = attention_key_number(record_key_bytes(&key), 2);
        struct source source = {.prefix = RECORD_PREFIX(unread_item_record, reader, life, root),
                                .life = life,
                                .root = root};
        rc = add_source(merge, &source);
        if (rc != 0) {
            return rc;
        }
        const struct view *view = &merge->views[life % VIEW_SLOTS];
        bool is_closed = view->life == life && !view->is_readable;
        key = RECORD_PREFIX(unread_item_record, reader, life, is_closed ? UINT64_MAX : root + 1);
    }
    *is_whole = walk->scope == INBOX_SOME_UNREAD && merge->count == GROUPS_MAX;
    return 0;
}

static int add_sources(struct merge *merge)
{
    const struct inbox_walk *walk = merge->walk;
    bool has_groups = false;
    int rc = walk->scope != INBOX_ALL ? add_groups(merge, &has_groups) : 0;
    if (rc == 0 && !has_groups) {
        struct source all = {.prefix = RECORD_PREFIX(inbox_item_record, &walk->reader->key)};
        merge->count = 0;
        rc = seek(merge, &all);
        rc = rc == 0 ? keep(merge, &all) : rc == ERR_NOT_FOUND ? 0 : rc;
    }
    rc = rc == 0 ? add_crowded(merge, FOLLOW_CHOSEN) : rc;
    rc = rc == 0 ? add_crowded(merge, FOLLOW_MENTIONED) : rc;
    if (rc != 0 || !walk->reader->has_account || walk->skips_everyone) {
        return rc;
    }
    if (walk->only_life != 0) {
        return add_everyone(merge, walk->only_life);
    }
    rc = add_joined(merge);
    return rc == 0 && walk->subject != NULL ? add_private(merge) : rc;
}

/* ---- items ---- */

static enum inbox_reason find_reason(const struct recipients *recipients, uint64_t sequence,
                                     const struct chat_reader *reader,
                                     const struct reader_state *state,
                                     const struct follower *follower)
{
    const unsigned causes = recipient_causes(recipients, &reader->key);
    if (recipients->author.size == 0 ||
        (recipients->flags & (RECIPIENTS_IMPORTED | RECIPIENTS_STREAMING)) != 0 ||
        bytes_equal(recipients->author, (struct bytes){&reader->key, sizeof(reader->key)})) {
        return INBOX_NO_ITEM;
    }
    if ((causes & RECIPIENT_MENTIONED) != 0) {
        return INBOX_MENTION;
    }
    if ((recipients->flags & RECIPIENTS_EVERYONE) != 0 && reader->has_account && state->is_joined &&
        state->notify != ATTENTION_NONE && sequence > state->floor) {
        return INBOX_EVERYONE;
    }
    bool is_followed = follower->state == FOLLOWER_FOLLOWING && sequence > follower->floor;
    return is_followed || (causes & RECIPIENT_REPLIED_TO) != 0 ? INBOX_REPLY : INBOX_NO_ITEM;
}

static int offer(struct merge *merge, const struct view *view,
                 const struct inbox_position *position)
{
    const struct inbox_walk *walk = merge->walk;
    struct recipients recipients = {0};
    struct follower follower = {0};
    int rc = CHAT_READ(walk->chat, &merge->value, &recipients, recipients_record, position->life,
                       position->sequence);
    if (rc == 0 && recipients.root != 0) {
        rc = chat_find_follower(walk->chat, position->life, recipients.root, &walk->reader->key,
                                &follower);
    }
    if (rc != 0) {
        return rc;
    }
    const bool is_in_channel = (recipients.flags & RECIPIENTS_THREAD_ONLY) == 0;
    const struct inbox_item item = {
        .channel = &view->info,
        .position = *position,
        .reason =
            find_reason(&recipients, position->sequence, walk->reader, &view->state, &follower),
        .is_read = position->sequence <= later(follower.mark, is_in_channel ? view->state.mark : 0),
        .is_streamed = (recipients.flags & RECIPIENTS_STREAMED) != 0,
    };
    bool is_wanted = item.reason != INBOX_NO_ITEM && (walk->scope == INBOX_ALL || !item.is_read);
    rc = is_wanted ? walk->take(walk->context, &item) : 0;
    merge->taken = is_wanted && rc == 0 ? *position : merge->taken;
    return rc;
}

/* Offers the source's message unless it is hidden. Errors: also ERR_FULL, which ends the walk. */
static int visit(struct merge *merge, const struct source *source)
{
    struct inbox_walk *walk = merge->walk;
    const struct inbox_position *position = &source->position;
    struct view *view = NULL;
    int rc = find_view(merge, source->stored_id, position->life, &view);
    if (!view->is_readable && !conversation_is_marked(bytes_of_text(source->stored_id))) {
        walk->forbidden_count++;
        walk->forbidden_ms = position->time_ms;
    }
    if (rc != 0 || !view->is_readable || position->sequence < view->info.first_sequence ||
        position->sequence > view->info.last_sequence) {
        merge->hidden_count++;
        return rc;
    }
    rc = walk->visible_count++ < INBOX_SCANNED_MAX ? offer(merge, view, position) : ERR_FULL;
    walk->position = rc == 0 ? *position : walk->position;
    return rc;
}

/* ---- merging ---- */

static bool is_newer(const struct source *a, const struct source *b)
{
    return inbox_position_compare(&a->position, &b->position) > 0;
}

static void sift_down(struct merge *merge, size_t at)
{
    struct source **heap = merge->heap;
    struct source *source = heap[at];
    for (size_t child; (child = 2 * at + 1) < merge->count; at = child) {
        child += child + 1 < merge->count && is_newer(heap[child + 1], heap[child]);
        if (!is_newer(heap[child], source)) {
            break;
        }
        heap[at] = heap[child];
    }
    heap[at] = source;
}

static int build_heap(struct merge *merge)
{
    merge->heap = (struct source **)calloc(merge->count + 1, sizeof(struct source *));
    if (merge->heap == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = merge->count; i-- > 0;) {
        merge->heap[i] = &merge->sources[i];
        sift_down(merge, i);
    }
    return 0;
}

/* Visits the newest message, and moves on. */
static int take_step(struct merge *merge)
{
    struct inbox_walk *walk = merge->walk;
    struct source *source = merge->heap[0];
    if (walk->forbidden_count >= INBOX_FORBIDDEN_MAX &&
        source->position.time_ms < walk->forbidden_ms) {
        /* This position names no channel and no message. */
        walk->position = (struct inbox_position){walk->forbidden_ms - 1, UINT64_MAX, UINT64_MAX};
        return ERR_FULL;
    }
    /* Several indexes may have the message. */
    int rc =
        inbox_position_compare(&source->position, &walk->cursor) != 0 ? visit(merge, source) : 0;
    if (rc != 0) {
        return rc;
    }
    walk->cursor = source->position;
    source->misses += inbox_position_compare(&source->position, &merge->taken) != 0;
    bool gives_up = walk->scope == INBOX_SOME_UNREAD &&
                    source->kind == SOURCE_EVERYONE_IN_THREADS &&
                    source->misses == THREAD_MISSES_MAX;
    rc = gives_up ? ERR_NOT_FOUND : advance(merge, source);
    if (rc == ERR_NOT_FOUND) {
        merge->heap[0] = merge->heap[--merge->count];
    }
    sift_down(merge, 0);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int inbox_walk(struct inbox_walk *walk)
{
    struct merge merge = {.walk = walk, .taken = walk->position};
    walk->cursor = walk->is_paused ? walk->cursor : walk->position;
    int rc = add_sources(&merge);
    rc = rc == 0 ? build_heap(&merge) : rc;
    while (rc == 0 && merge.count > 0 && merge.hidden_count < INBOX_SCANNED_MAX) {
        rc = take_step(&merge);
    }
    walk->has_more = rc == ERR_FULL;
    walk->is_paused = rc == 0 && merge.count > 0;
    free((void *)merge.heap);
    free(merge.sources);
    buf_finish(&merge.value);
    return rc == ERR_FULL ? 0 : rc;
}
