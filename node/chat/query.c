/* Reads on any thread. References are taken under the lock; everything else runs without it. */
#include "base/array.h"
#include "base/check.h"
#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/messages/masks.h"

#include <stdlib.h>
#include <string.h>

/* ---- channels ---- */

static void fill_info(struct bytes id, struct bytes name, uint64_t number,
                      const struct store_channel_state *state, struct channel_info *out)
{
    memcpy(out->id, id.data, id.size);
    out->id[id.size] = '\0';
    if (name.size > 0) {
        memcpy(out->name, name.data, name.size);
    }
    out->name[name.size] = '\0';
    out->number = number;
    out->created_index = state->created_index;
    out->last_sequence = state->last_sequence;
    out->first_sequence = state->trimmed_sequence + 1;
    out->first_timestamp_ms = state->first_timestamp_ms;
    out->last_timestamp_ms = state->last_timestamp_ms;
    out->kept_count = state->kept_count;
    out->stored_bytes = state->total_bytes - state->trimmed_bytes;
    out->total_bytes = state->total_bytes;
    out->retention = state->retention;
    out->is_trashed = state->is_trashed;
    out->is_member = out->is_direct = false;
    out->floor = 0;
}

static int fill_info_of_row(const struct store_channel *row, struct channel_info *out)
{
    if (row->id.size > COMMAND_ID_BYTES_MAX || row->name.size > COMMAND_NAME_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    fill_info(row->id, row->name, row->number, &row->state, out);
    return 0;
}

/* Under the lock. */
static void fill_info_of_channel(const struct overlay_channel *channel, struct channel_info *out)
{
    fill_info(channel_published_id(channel), name_bytes(channel->published_name), channel->number,
              &channel->published, out);
}

static int find_stored_channel(struct chat *chat, struct bytes id, struct channel_info *out)
{
    struct chat_read read;
    int rc = chat_read_begin(chat, &read);
    if (rc != 0) {
        return rc;
    }
    struct store_channel row;
    rc = chat->ops->get_channel(read.read, id, &row);
    if (rc == 0) {
        rc = row.state.is_deleted ? ERR_NOT_FOUND : fill_info_of_row(&row, out);
    }
    chat_read_end(chat, &read);
    return rc;
}

int chat_find_kept_channel(struct chat *chat, struct bytes id, struct channel_info *out)
{
    if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX) {
        return ERR_NOT_FOUND;
    }
    pthread_mutex_lock(&chat->lock);
    const struct overlay_channel *channel = overlay_find_channel(&chat->overlay, id);
    bool is_in_memory = channel != NULL;
    bool is_published = is_in_memory && channel->is_published && !channel->published.is_deleted;
    if (is_published) {
        fill_info_of_channel(channel, out);
    }
    pthread_mutex_unlock(&chat->lock);
    if (is_in_memory) {
        return is_published ? 0 : ERR_NOT_FOUND;
    }
    /* A read that begins now sees everything that the overlay had dropped by then. */
    return chat_note_damage(chat, find_stored_channel(chat, id, out));
}

int chat_find_channel(struct chat *chat, struct bytes id, struct channel_info *out)
{
    const int rc = chat_find_kept_channel(chat, id, out);
    return rc == 0 && out->is_trashed ? ERR_NOT_FOUND : rc;
}

int chat_find_channel_state(struct chat *chat, struct bytes id, struct store_channel_state *out)
{
    if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX) {
        return ERR_NOT_FOUND;
    }
    pthread_mutex_lock(&chat->lock);
    const struct overlay_channel *channel = overlay_find_channel(&chat->overlay, id);
    const bool is_published = channel != NULL && channel->is_published;
    if (is_published) {
        *out = channel->published;
    }
    pthread_mutex_unlock(&chat->lock);
    if (channel != NULL) {
        return is_published ? 0 : ERR_NOT_FOUND;
    }
    struct chat_read read;
    int rc = chat_read_begin(chat, &read);
    if (rc == 0) {
        struct store_channel row;
        rc = chat->ops->get_channel(read.read, id, &row);
        if (rc == 0) {
            *out = row.state;
        }
        chat_read_end(chat, &read);
    }
    return chat_note_damage(chat, rc);
}

int chat_find_channel_time(struct chat *chat, struct bytes id, int64_t *out)
{
    struct store_channel_state state;
    const int rc = chat_find_channel_state(chat, id, &state);
    if (rc == 0) {
        *out = state.last_timestamp_ms;
    }
    return rc;
}

/* ---- pages ---- */

/* A page that is being built. */
struct page_draft {
    uint64_t channel_number;
    size_t limit;
    uint64_t last_sequence; /* the channel's end */
    uint64_t trimmed_sequence;
    size_t bytes;
    struct message_page *page;
    /* Stored messages that were deleted, in order, which the store may still have whole. */
    struct message **erased;
    size_t erased_count;
    size_t erased_at;
};

/* Takes references to the erased messages among `count` stored ones. Under the lock. */
static int take_erased(const struct chat *chat, struct page_draft *draft, uint64_t after_sequence,
                       size_t count)
{
    const struct overlay *overlay = &chat->overlay;
    if (overlay->active->erased_count == 0 &&
        (overlay->frozen == NULL || overlay->frozen->erased_count == 0)) {
        return 0;
    }
    draft->erased = malloc((count + 1) * sizeof(struct message *));
    if (draft->erased == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < count; i++) {
        struct message *message =
            overlay_find_erased(overlay, draft->channel_number, after_sequence + 1 + i);
        if (message != NULL) {
            draft->erased[draft->erased_count++] = message_ref(message);
        }
    }
    return 0;
}

static void release_erased(struct page_draft *draft)
{
    for (size_t i = 0; i < draft->erased_count; i++) {
        message_unref(draft->erased[i]);
    }
    free(draft->erased);
}

/* Returns the stored message, or in its place the erased one. */
static struct message *without_erased(struct page_draft *draft, struct message *message)
{
    while (draft->erased_at < draft->erased_count &&
           draft->erased[draft->erased_at]->sequence < message->sequence) {
        draft->erased_at++;
    }
    if (draft->erased_at == draft->erased_count ||
        draft->erased[draft->erased_at]->sequence != message->sequence) {
        return message;
    }
    message_unref(message);
    return message_ref(draft->erased[draft->erased_at]);
}

/* Takes ownership of the reference if the message fits; at least one message always does. */
static bool draft_add(struct page_draft *draft, struct message *message)
{
    size_t bytes = message_page_bytes(message);
    if (draft->page->count > 0 && draft->bytes + bytes > PAGE_BYTES_MAX) {
        return false;
    }
    draft->page->messages[draft->page->count++] = message;
    draft->page->last_sequence = message->sequence;
    draft->bytes += bytes;
    return true;
}

static int draft_begin(struct page_draft *draft, uint64_t after_sequence, size_t capacity)
{
    draft->page = page_create(capacity);
    if (draft->page == NULL) {
        return ERR_NOMEM;
    }
    draft->page->after_sequence = after_sequence;
    draft->page->last_sequence = after_sequence;
    return 0;
}

/* Adds up to `count` messages of the store. A row that is not the next sequence means that one is
 * missing: that is damage, never skipped. Returns ERR_NOT_FOUND at the end of the stored messages.
 */
static int draft_add_stored(struct chat *chat, struct page_draft *draft, struct store_read *read,
                            size_t count, bool *is_full)
{
    *is_full = false;
    for (size_t i = 0; i < count && !*is_full; i++) {
        uint64_t after = draft->page->last_sequence;
        struct message *message = NULL;
        int rc = chat->ops->next_message(read, draft->channel_number, after, &message);
        if (rc != 0) {
            return rc;
        }
        if (message->sequence != after + 1) {
            message_unref(message);
            return ERR_CORRUPT;
        }
        message = without_erased(draft, message);
        *is_full = !draft_add(draft, message);
        if (*is_full) {
            message_unref(message);
        }
    }
    return 0;
}

/* Where a reader goes on. */
struct position {
    const struct channel_key *key;
    bool is_oldest; /* at the oldest message, */
    uint64_t after; /* else behind this one */
};

/* Finds the position in this state of the channel. Errors: ERR_NOT_FOUND, ERR_TRIMMED. */
static int find_position(const struct store_channel_state *state, const struct position *position,
                         uint64_t *after_sequence)
{
    if (state->is_deleted || state->created_index != position->key->created_index ||
        (state->is_trashed && !position->key->reads_trash)) {
        return ERR_NOT_FOUND;
    }
    uint64_t floor = position->key->floor;
    uint64_t trimmed =
        position->key->reads_kept ? store_gone_sequence(state) : state->trimmed_sequence;
    trimmed = floor > trimmed ? floor - 1 : trimmed;
    uint64_t after = position->is_oldest ? trimmed : position->after;
    if (after < trimmed) {
        return ERR_TRIMMED;
    }
    *after_sequence = after;
    return 0;
}

static int read_stored_messages(struct chat *chat, struct page_draft *draft,
                                const struct position *position, struct store_read *read)
{
    struct store_channel row;
    uint64_t after_sequence = 0;
    int rc = chat->ops->get_channel(read, position->key->id, &row);
    if (rc == 0) {
        rc = find_position(&row.state, position, &after_sequence);
    }
    if (rc != 0) {
        return rc;
    }
    draft->last_sequence = row.state.last_sequence;
    draft->trimmed_sequence = row.state.trimmed_sequence;
    uint64_t left =
        draft->last_sequence > after_sequence ? draft->last_sequence - after_sequence : 0;
    size_t capacity = left < draft->limit ? (size_t)left : draft->limit;
    bool is_full;
    rc = draft_begin(draft, after_sequence, capacity);
    if (rc == 0) {
        rc = draft_add_stored(chat, draft, read, capacity, &is_full);
        draft->page->has_more = draft->page->last_sequence < draft->last_sequence;
    }
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Reads a channel that is not in memory: it is completely stored. */
static int read_stored_page(struct chat *chat, struct page_draft *draft,
                            const struct position *position)
{
    struct chat_read read;
    int rc = chat_read_begin(chat, &read);
    if (rc == 0) {
        rc = read_stored_messages(chat, draft, position, read.read);
        chat_read_end(chat, &read);
    }
    return rc;
}

/* Takes references to up to `count_max` messages of the run, from `sequence` on. Returns their
 * number. The last one may exceed the size limit. Under the lock. */
static size_t take_run(const struct overlay_channel *channel, uint64_t sequence, size_t count_max,
                       struct message **out)
{
    size_t count = 0;
    size_t bytes = 0;
    while (count < count_max && bytes <= PAGE_BYTES_MAX) {
        struct message *message = channel_run_message(channel, sequence + count);
        bytes += message_page_bytes(message);
        out[count++] = message_ref(message);
    }
    return count;
}

/* Adds the taken messages that fit, and releases the others. */
static void draft_add_run(struct page_draft *draft, struct message *const *run, size_t count,
                          bool is_full)
{
    for (size_t i = 0; i < count; i++) {
        is_full = is_full || !draft_add(draft, run[i]);
        if (is_full) {
            message_unref(run[i]);
        }
    }
    draft->page->has_more = draft->page->last_sequence < draft->last_sequence;
}

/* Reads the first `stored_count` messages from the store, then the run, and ends `read`. That began
 * under the lock under which the run was taken: it has everything before the run, and no later trim
 * takes rows from it. */
static int read_joined_page(struct chat *chat, struct page_draft *draft, struct chat_read *read,
                            size_t stored_count, struct message *const *run, size_t run_count)
{
    bool is_full = false;
    int rc = draft_add_stored(chat, draft, read->read, stored_count, &is_full);
    chat_read_end(chat, read);
    draft_add_run(draft, run, run_count, is_full || rc != 0);
    /* What the overlay has dropped is in the store, unless the store has lost it. */
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Finds or creates the shared page of messages that are all in memory. Under the lock. */
static int read_run_page(struct chat *chat, const struct overlay_channel *channel,
                         struct page_draft *draft, uint64_t after_sequence, size_t capacity)
{
    draft->page = pages_find(&chat->pages, draft->channel_number, after_sequence, draft->limit,
                             draft->last_sequence);
    if (draft->page != NULL) {
        return 0;
    }
    struct message *run[PAGE_MESSAGES_MAX];
    int rc = draft_begin(draft, after_sequence, capacity);
    if (rc == 0) {
        size_t count = take_run(channel, after_sequence + 1, capacity, run);
        draft_add_run(draft, run, count, false);
    }
    if (rc == 0 && draft->page->count > 0) {
        pages_put(&chat->pages, draft->channel_number, draft->limit, draft->page);
    }
    return rc;
}

/* Reads a page of a channel in memory. Called with the lock held; returns without it. */
static int read_page_and_unlock(struct chat *chat, const struct overlay_channel *channel,
                                struct page_draft *draft, uint64_t after_sequence)
{
    struct list dropped;
    list_init(&dropped);
    draft->last_sequence = channel->published.last_sequence;
    draft->trimmed_sequence = channel->published.trimmed_sequence;
    uint64_t left =
        draft->last_sequence > after_sequence ? draft->last_sequence - after_sequence : 0;
    size_t capacity = left < draft->limit ? (size_t)left : draft->limit;
    uint64_t before_run = channel_run_first(channel) - 1;
    uint64_t stored = before_run > after_sequence ? before_run - after_sequence : 0;
    size_t stored_count = stored < capacity ? (size_t)stored : capacity;
    struct message *run[PAGE_MESSAGES_MAX];
    size_t run_count = 0;
    struct chat_read read;
    int rc = 0;
    if (stored_count == 0) {
        rc = read_run_page(chat, channel, draft, after_sequence, capacity);
        pages_take_dropped(&chat->pages, &dropped);
    } else {
        rc = draft_begin(draft, after_sequence, capacity);
        if (rc == 0) {
            rc = take_erased(chat, draft, after_sequence, stored_count);
        }
        if (rc == 0) {
            rc = chat_read_begin_locked(chat, &read);
        }
        if (rc == 0) {
            run_count = take_run(channel, before_run + 1, capacity - stored_count, run);
        }
    }
    pthread_mutex_unlock(&chat->lock);
    pages_free_dropped(&dropped);
    chat_count(stored_count == 0 ? &chat->tail_hits : &chat->tail_misses);
    if (rc == 0 && stored_count > 0) {
        rc = read_joined_page(chat, draft, &read, stored_count, run, run_count);
    }
    release_erased(draft);
    return rc;
}

static int read_page(struct chat *chat, const struct position *position, size_t limit,
                     struct message_page **out)
{
    CHECK(limit > 0);
    struct page_draft draft = {
        .channel_number = position->key->number,
        .limit = limit < PAGE_MESSAGES_MAX ? limit : PAGE_MESSAGES_MAX,
    };
    uint64_t after_sequence = 0;
    int rc = 0;
    pthread_mutex_lock(&chat->lock);
    const struct overlay_channel *channel =
        overlay_find_number(&chat->overlay, draft.channel_number);
    if (channel != NULL) {
        /* The former id of a channel that was made private reads nothing. */
        const bool has_moved = conversation_is_marked(channel_published_id(channel)) &&
                               !conversation_is_marked(position->key->id);
        rc = has_moved ? ERR_NOT_FOUND
                       : find_position(&channel->published, position, &after_sequence);
    }
    if (channel != NULL && rc == 0) {
        rc = read_page_and_unlock(chat, channel, &draft, after_sequence);
    } else {
        pthread_mutex_unlock(&chat->lock);
    }
    if (channel == NULL) {
        chat_count(&chat->tail_misses);
        rc = read_stored_page(chat, &draft, position);
    }
    if (rc == 0 && draft.trimmed_sequence > 0 && !position->key->reads_kept &&
        chat_command_format(chat) >= COMMAND_EVIDENCE_FORMAT) {
        rc = masks_hide_leftovers(&draft.page, draft.trimmed_sequence);
    }
    if (rc != 0) {
        page_unref(draft.page);
        return chat_note_damage(chat, rc);
    }
    if (position->key->floor == 0 && position->key->end == 0) {
        *out = draft.page;
        return 0;
    }
    rc = page_restrict(draft.page, position->key->floor, position->key->end, out);
    page_unref(draft.page);
    return rc;
}

int chat_read_page(struct chat *chat, const struct channel_key *channel, uint64_t after_sequence,
                   size_t limit, struct message_page **out)
{
    const struct position position = {.key = channel, .after = after_sequence};
    return read_page(chat, &position, limit, out);
}

int chat_read_oldest_page(struct chat *chat, const struct channel_key *channel, size_t limit,
                          struct message_page **out)
{
    const struct position position = {.key = channel, .is_oldest = true};
    return read_page(chat, &position, limit, out);
}

/* ---- lists ---- */

/* The channels in memory of a list, as of its begin. */
struct listed_infos {
    struct listed_info {
        struct channel_info info;
        bool is_absent; /* hides a row of the store */
    } *rows;
    size_t count;
    size_t capacity;
};

/* The begin of a list, and the next row of the store in it. */
struct channel_list {
    struct bytes from;
    bool is_exclusive;
    struct bytes prefix;
    bool has_trash;
    struct chat_read read;
    struct store_channel row;
    bool has_row;
    char cursor[COMMAND_ID_BYTES_MAX];
};

static bool is_in_list(const struct channel_list *list, struct bytes id)
{
    return bytes_has_prefix(id, list->prefix) &&
           conversation_is_marked(id) == conversation_is_marked(list->prefix);
}

static bool is_absent(const struct channel_list *list, const struct store_channel_state *state)
{
    return state->is_deleted || (state->is_trashed && !list->has_trash);
}

/* Copies the first `max` published channels in memory of the list, and the absent ones among them.
 * Under the lock. */
static int take_listed(struct chat *chat, const struct channel_list *list, size_t max,
                       struct listed_infos *out)
{
    size_t live = 0;
    int rc = 0;
    struct ordered_node *node =
        ordered_seek(&chat->overlay.channels, list->from, list->is_exclusive);
    for (; node != NULL && live < max && is_in_list(list, node->key) && rc == 0;
         node = ordered_next(node)) {
        const struct overlay_channel *channel =
            CONTAINER_OF(node, struct overlay_id, order)->published;
        if (!channel->is_published) {
            continue;
        }
        rc = ARRAY_RESERVE(&out->rows, out->count, &out->capacity);
        if (rc == 0) {
            struct listed_info *row = &out->rows[out->count++];
            fill_info_of_channel(channel, &row->info);
            row->is_absent = is_absent(list, &channel->published);
            live += !row->is_absent;
        }
    }
    return rc;
}

static int next_row(struct chat *chat, struct channel_list *list)
{
    int rc = chat->ops->seek_channel(list->read.read, list->from, list->is_exclusive, &list->row);
    list->has_row = rc == 0 && is_in_list(list, list->row.id);
    if (!list->has_row) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (list->row.id.size > sizeof(list->cursor)) {
        return ERR_CORRUPT;
    }
    /* Views are valid until the next call, so the cursor is a copy. */
    memcpy(list->cursor, list->row.id.data, list->row.id.size);
    list->from = (struct bytes){list->cursor, list->row.id.size};
    list->is_exclusive = true;
    return 0;
}

/* If a channel is in overlay and store, the state of the overlay counts. */
static int merge_channels(struct chat *chat, struct channel_list *list,
                          const struct listed_infos *listed, size_t limit, struct channel_info *out,
                          size_t *out_count, bool *has_more)
{
    size_t count = 0;
    size_t at = 0;
    int rc = next_row(chat, list);
    while (rc == 0 && (at < listed->count || list->has_row)) {
        const struct listed_info *row = at < listed->count ? &listed->rows[at] : NULL;
        int order = row == NULL      ? 1
                    : !list->has_row ? -1
                                     : bytes_compare(bytes_of_text(row->info.id), list->row.id);
        bool is_shown = order > 0 ? !is_absent(list, &list->row.state) : !row->is_absent;
        if (is_shown && count == limit) {
            break;
        }
        if (order <= 0) {
            at++;
        }
        if (is_shown && order <= 0) {
            out[count] = row->info;
        } else if (is_shown) {
            rc = fill_info_of_row(&list->row, &out[count]);
        }
        count += is_shown;
        if (rc == 0 && order >= 0) {
            rc = next_row(chat, list);
        }
    }
    if (rc == 0) {
        *out_count = count;
        *has_more = at < listed->count || list->has_row;
    }
    return rc;
}

static int list_channels(struct chat *chat, bool has_trash, struct bytes after, struct bytes prefix,
                         size_t limit, struct channel_info *out, size_t *out_count, bool *has_more)
{
    struct listed_infos listed = {0};
    bool is_after = bytes_compare(after, prefix) >= 0;
    struct channel_list list = {
        .from = is_after ? after : prefix,
        .is_exclusive = is_after && after.size > 0,
        .prefix = prefix,
        .has_trash = has_trash,
    };
    pthread_mutex_lock(&chat->lock);
    /* Begins under the lock, so that overlay and transaction show the same moment. */
    int rc = chat_read_begin_locked(chat, &list.read);
    bool has_read = rc == 0;
    if (rc == 0) {
        rc = take_listed(chat, &list, limit + 1, &listed);
    }
    pthread_mutex_unlock(&chat->lock);
    if (rc == 0) {
        rc = merge_channels(chat, &list, &listed, limit, out, out_count, has_more);
    }
    if (has_read) {
        chat_read_end(chat, &list.read);
    }
    free(listed.rows);
    return chat_note_damage(chat, rc);
}

int chat_list_channels(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                       struct channel_info *out, size_t *out_count, bool *has_more)
{
    return list_channels(chat, false, after, prefix, limit, out, out_count, has_more);
}

int chat_list_kept_channels(struct chat *chat, struct bytes after, struct bytes prefix,
                            size_t limit, struct channel_info *out, size_t *out_count,
                            bool *has_more)
{
    return list_channels(chat, true, after, prefix, limit, out, out_count, has_more);
}

/* ---- values ---- */

static int get_stored_value(struct chat *chat, struct bytes key, struct buf *out)
{
    struct chat_read read;
    int rc = chat_read_begin(chat, &read);
    if (rc != 0) {
        return rc;
    }
    struct bytes value;
    rc = chat->ops->get_value(read.read, key, &value);
    if (rc == 0) {
        buf_append(out, value.data, value.size);
    }
    chat_read_end(chat, &read);
    return rc;
}

int chat_get_value(struct chat *chat, struct bytes key, struct buf *out)
{
    if (key.size == 0 || key.size > COMMAND_ID_BYTES_MAX) {
        return ERR_NOT_FOUND;
    }
    pthread_mutex_lock(&chat->lock);
    struct overlay_value *value = overlay_find_published_value(&chat->overlay, key);
    if (value != NULL) {
        value_ref(value);
    }
    pthread_mutex_unlock(&chat->lock);
    int rc = 0;
    if (value == NULL) {
        rc = get_stored_value(chat, key, out);
    } else if (value->is_deleted) {
        rc = ERR_NOT_FOUND;
    } else {
        buf_append(out, value_bytes(value).data, value_bytes(value).size);
    }
    value_unref(value);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : chat_note_damage(chat, rc);
}

/* The part of a walk in the overlay: values and deletions, with references. */
struct value_list {
    struct overlay_value **values;
    size_t count;
    size_t capacity;
};

static int value_list_add(struct value_list *list, struct overlay_value *value)
{
    if (ARRAY_RESERVE(&list->values, list->count, &list->capacity) != 0) {
        return ERR_NOMEM;
    }
    list->values[list->count++] = value_ref(value);
    return 0;
}

static void value_list_finish(struct value_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        value_unref(list->values[i]);
    }
    free(list->values);
}

/* The range of a walk. */
struct value_range {
    struct bytes from;
    bool is_exclusive;
    struct bytes prefix;
};

/* Takes entries of the overlay. Deletions do not count towards the limit: each only hides a row of
 * the store. Under the lock. */
static int take_values(struct chat *chat, const struct value_range *range, size_t limit,
                       struct value_list *out)
{
    struct overlay_value_cursor cursor;
    overlay_seek_values(&chat->overlay, range->from, range->is_exclusive, &cursor);
    size_t live = 0;
    int rc = 0;
    while (rc == 0 && live < limit) {
        struct overlay_value *value = overlay_next_value(&cursor);
        if (value == NULL || !bytes_has_prefix(value_key(value), range->prefix)) {
            break;
        }
        live += value->is_deleted ? 0 : 1;
        rc = value_list_add(out, value);
    }
    return rc;
}

/* The next row of the store in a walk. */
struct value_row {
    struct chat_read read;
    struct bytes key;
    struct bytes value;
    bool has_row;
    char cursor[COMMAND_ID_BYTES_MAX];
};

static int next_value_row(struct chat *chat, struct value_row *row, const struct value_range *range)
{
    int rc = chat->ops->seek_value(row->read.read, range->from, range->is_exclusive, &row->key,
                                   &row->value);
    row->has_row = rc == 0 && bytes_has_prefix(row->key, range->prefix);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (row->key.size > sizeof(row->cursor)) {
        return ERR_CORRUPT;
    }
    memcpy(row->cursor, row->key.data, row->key.size);
    return 0;
}

static int merge_values(struct chat *chat, const struct value_list *list, struct value_row *row,
                        const struct value_range *range, size_t limit, chat_value_fn each,
                        void *context)
{
    size_t at = 0;
    size_t told = 0;
    int rc = next_value_row(chat, row, range);
    while (rc == 0 && told < limit && (at < list->count || row->has_row)) {
        const struct overlay_value *value = at < list->count ? list->values[at] : NULL;
        int order = value == NULL   ? 1
                    : !row->has_row ? -1
                                    : bytes_compare(value_key(value), row->key);
        if (order > 0) {
            told++;
            rc = each(context, row->key, row->value);
        } else {
            at++;
            if (!value->is_deleted) {
                told++;
                rc = each(context, value_key(value), value_bytes(value));
            }
        }
        if (rc == 0 && order >= 0 && told < limit) {
            const struct value_range rest = {
                .from = {row->cursor, row->key.size},
                .is_exclusive = true,
                .prefix = range->prefix,
            };
            rc = next_value_row(chat, row, &rest);
        }
    }
    return rc;
}

int chat_walk_values(struct chat *chat, struct bytes after, struct bytes prefix, size_t limit,
                     chat_value_fn each, void *context)
{
    bool is_after = bytes_compare(after, prefix) >= 0;
    const struct bytes from = is_after ? after : prefix;
    const struct value_range range = {
        .from = from.size > 0 ? from : bytes_of_text("\1"), /* behind all records */
        .is_exclusive = is_after && after.size > 0,
        .prefix = prefix,
    };
    struct value_list list = {0};
    struct value_row row = {0};
    pthread_mutex_lock(&chat->lock);
    int rc = chat_read_begin_locked(chat, &row.read);
    bool has_read = rc == 0;
    if (rc == 0) {
        rc = take_values(chat, &range, limit, &list);
    }
    pthread_mutex_unlock(&chat->lock);
    if (rc == 0) {
        rc = merge_values(chat, &list, &row, &range, limit, each, context);
    }
    if (has_read) {
        chat_read_end(chat, &row.read);
    }
    value_list_finish(&list);
    return chat_note_damage(chat, rc);
}
