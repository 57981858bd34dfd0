/* Follows the chat's list of changed channels, and walks all channels when that list is lost. */
#include "search/channels.h"

#include "base/array.h"
#include "base/memory.h"
#include "chat/channels/channel_news.h"
#include "chat/channels/conversation.h"

#define LISTED_AT_ONCE 64

static const struct channel_extent missing = {.trimmed_sequence = UINT64_MAX};

static void init_entries(struct channels *channels, struct chat *chat)
{
    *channels = (struct channels){.chat = chat, .needs_walk = true};
    pthread_mutex_init(&channels->refresh_lock, NULL);
    pthread_mutex_init(&channels->lock, NULL);
    list_init(&channels->behind);
}

static void finish_entries(struct channels *channels)
{
    HASH_CLEAR(hh, channels->by_id);
    for (size_t i = 0; i < channels->count; i++) {
        free(channels->by_ordinal[i]);
    }
    free(channels->by_ordinal);
    pthread_mutex_destroy(&channels->lock);
    pthread_mutex_destroy(&channels->refresh_lock);
}

int channels_init(struct channels *channels, struct chat *chat, struct bytes patterns)
{
    init_entries(channels, chat);
    chat_record_changes(chat, true);
    buf_append(&channels->patterns, patterns.data, patterns.size);
    return buf_failed(&channels->patterns) ? ERR_NOMEM : 0;
}

void channels_finish(struct channels *channels)
{
    chat_record_changes(channels->chat, false);
    buf_finish(&channels->patterns);
    finish_entries(channels);
}

/* ---- entries ---- */

struct indexed_channel *channels_find(const struct channels *channels, struct bytes id)
{
    struct indexed_channel *channel = NULL;
    HASH_FIND(hh, channels->by_id, id.data, id.size, channel);
    return channel;
}

struct indexed_channel *channels_at(const struct channels *channels, uint64_t ordinal)
{
    return ordinal < channels->count ? channels->by_ordinal[ordinal] : NULL;
}

/* Gives the channel the next ordinal. Returns NULL if there is no memory. */
static struct indexed_channel *add(struct channels *channels, struct bytes id)
{
    struct indexed_channel *channel = calloc(1, sizeof(*channel) + id.size + 1);
    if (channel == NULL ||
        ARRAY_RESERVE(&channels->by_ordinal, channels->count, &channels->capacity) != 0) {
        free(channel);
        return NULL;
    }
    memcpy(channel->id, id.data, id.size);
    HASH_ADD_KEYPTR(hh, channels->by_id, channel->id, id.size, channel);
    if (channel->hh.tbl == NULL) {
        free(channel);
        return NULL;
    }
    channel->ordinal = channels->count;
    channel->extent = missing;
    channel->next_ms = INT64_MIN;
    list_init(&channel->link);
    channels->by_ordinal[channels->count++] = channel;
    if (!conversation_is_marked(id)) {
        channel->next_public = channels->last_public;
        channels->last_public = channel;
    }
    return channel;
}

int channels_load(void *context, uint64_t ordinal, struct bytes id, uint64_t sequence)
{
    struct channels *channels = context;
    if (ordinal < channels->count || ordinal >= CHANNELS_MAX || id.size == 0 ||
        id.size > COMMAND_ID_BYTES_MAX || channels_find(channels, id) != NULL) {
        return ERR_CORRUPT;
    }
    while (channels->count < ordinal) { /* of channels without a message */
        if (ARRAY_RESERVE(&channels->by_ordinal, channels->count, &channels->capacity) != 0) {
            return ERR_NOMEM;
        }
        channels->by_ordinal[channels->count++] = NULL;
    }
    struct indexed_channel *channel = add(channels, id);
    if (channel == NULL) {
        return ERR_NOMEM;
    }
    channel->indexed_sequence = sequence;
    return 0;
}

void channels_set_indexed(struct channels *channels, struct indexed_channel *channel,
                          uint64_t sequence)
{
    channel->indexed_sequence = sequence;
    uint64_t covered = channel_covered(channel);
    uint64_t last = channel->extent.last_sequence;
    uint64_t lag = last > covered ? last - covered : 0;
    atomic_fetch_add(&channels->lag, lag - channel->lag);
    channel->lag = lag;
    list_remove(&channel->link);
    if (lag > 0) {
        list_push_back(&channels->behind, &channel->link);
    }
}

void channels_rewind(struct channels *channels)
{
    for (size_t i = 0; i < channels->count; i++) {
        struct indexed_channel *channel = channels->by_ordinal[i];
        if (channel != NULL) {
            channel->next_ms = INT64_MIN;
            channel->awaited_sequence = 0;
            channels_set_indexed(channels, channel, 0);
        }
    }
}

/* ---- replays ---- */

int channels_create_replay(struct channels *channels, struct channels **out)
{
    struct channels *replay = NEW(struct channels);
    init_entries(replay, channels->chat);
    int rc = 0;
    pthread_mutex_lock(&channels->lock);
    for (size_t i = 0; i < channels->count && rc == 0; i++) {
        const struct indexed_channel *channel = channels->by_ordinal[i];
        rc = channel != NULL ? channels_load(replay, i, bytes_of_text(channel->id), 0) : 0;
        if (channel != NULL && rc == 0) {
            struct indexed_channel *again = replay->by_ordinal[i];
            again->extent = channel->extent;
            again->extent.last_sequence = channel->indexed_sequence;
            channels_set_indexed(replay, again, 0);
        }
    }
    pthread_mutex_unlock(&channels->lock);
    if (rc != 0) {
        channels_destroy_replay(replay);
        return rc;
    }
    *out = replay;
    return 0;
}

void channels_update_replay(struct channels *channels, struct channels *replay)
{
    pthread_mutex_lock(&channels->lock);
    for (size_t i = 0; i < replay->count; i++) {
        struct indexed_channel *again = replay->by_ordinal[i];
        if (again != NULL) {
            const uint64_t end = again->extent.last_sequence;
            again->extent = channels->by_ordinal[i]->extent;
            again->extent.last_sequence = end;
            channels_set_indexed(replay, again, again->indexed_sequence);
        }
    }
    pthread_mutex_unlock(&channels->lock);
}

void channels_destroy_replay(struct channels *replay)
{
    if (replay != NULL) {
        finish_entries(replay);
        free(replay);
    }
}

/* ---- refreshing ---- */

static bool is_selected(const struct channels *channels, struct bytes id)
{
    bool is_matched = conversation_is_marked(id);
    for (size_t at = 0; at < channels->patterns.size && !is_matched;) {
        const char *pattern = (const char *)channels->patterns.data + at;
        size_t size = strlen(pattern);
        is_matched = size > 0 && pattern[size - 1] == '*'
                         ? bytes_has_prefix(id, (struct bytes){pattern, size - 1})
                         : bytes_equal(id, (struct bytes){pattern, size});
        at += size + 1;
    }
    return is_matched;
}

static void set_extent(struct channels *channels, struct indexed_channel *channel,
                       struct channel_extent extent)
{
    uint64_t indexed = channel->indexed_sequence;
    uint64_t trimmed = extent.trimmed_sequence < indexed ? extent.trimmed_sequence : indexed;
    if (trimmed > channel->extent.trimmed_sequence) {
        channels->trimmed_count += trimmed - channel->extent.trimmed_sequence;
    }
    channel->extent = extent;
    channels_set_indexed(channels, channel, indexed);
}

/* `info` is NULL if the channel does not exist. */
static int note(struct channels *channels, struct bytes id, const struct channel_info *info)
{
    pthread_mutex_lock(&channels->lock);
    struct indexed_channel *channel = channels_find(channels, id);
    if (channel == NULL && info != NULL) {
        channel = add(channels, id);
    }
    if (channel != NULL) {
        channel->walk = channels->walk;
        set_extent(channels, channel,
                   info == NULL
                       ? missing
                       : (struct channel_extent){info->number, info->created_index,
                                                 info->first_sequence - 1, info->last_sequence});
    }
    pthread_mutex_unlock(&channels->lock);
    return channel == NULL && info != NULL ? ERR_NOMEM : 0;
}

static int walk_prefix(struct channels *channels, struct bytes prefix)
{
    struct channel_info *infos = malloc(LISTED_AT_ONCE * sizeof(*infos));
    char after[COMMAND_ID_BYTES_MAX + 1] = "";
    int rc = infos == NULL ? ERR_NOMEM : 0;
    for (bool has_more = true; rc == 0 && has_more;) {
        size_t count = 0;
        rc = chat_list_kept_channels(channels->chat, bytes_of_text(after), prefix, LISTED_AT_ONCE,
                                     infos, &count, &has_more);
        for (size_t i = 0; i < count && rc == 0; i++) {
            const struct bytes id = bytes_of_text(infos[i].id);
            memcpy(after, id.data, id.size + 1);
            rc = is_selected(channels, id) ? note(channels, id, &infos[i]) : 0;
        }
    }
    free(infos);
    return rc;
}

static int walk(struct channels *channels)
{
    channels->walk++;
    int rc = walk_prefix(channels, (struct bytes){0});
    rc = rc == 0 ? walk_prefix(channels, bytes_of_text(PRIVATE_MARK)) : rc;
    pthread_mutex_lock(&channels->lock);
    for (size_t i = 0; i < channels->count && rc == 0; i++) {
        struct indexed_channel *channel = channels->by_ordinal[i];
        if (channel != NULL && channel->walk != channels->walk) {
            set_extent(channels, channel, missing);
        }
    }
    pthread_mutex_unlock(&channels->lock);
    return rc;
}

static int follow(struct channels *channels, struct bytes news)
{
    struct channel_news_item item;
    int rc = 0;
    while (rc == 0 && channel_news_next(&news, &item)) {
        struct channel_info info;
        if (is_selected(channels, item.stored_id)) {
            rc = chat_find_kept_channel(channels->chat, item.stored_id, &info);
            if (rc == 0 || rc == ERR_NOT_FOUND) {
                rc = note(channels, item.stored_id, rc == 0 ? &info : NULL);
            }
        }
    }
    return rc;
}

int channels_refresh(struct channels *channels)
{
    SCOPED(buf) news = {};
    pthread_mutex_lock(&channels->refresh_lock);
    bool is_whole = chat_take_changes(channels->chat, &news);
    int rc =
        is_whole && !channels->needs_walk ? follow(channels, buf_bytes(&news)) : walk(channels);
    channels->needs_walk = rc != 0;
    pthread_mutex_unlock(&channels->refresh_lock);
    return rc;
}
