/* What the owner calls. */
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "presence/presence_internal.h"

#include <stdlib.h>
#include <string.h>

/* ---- watchers ---- */

int presence_join(struct presence *presence, struct bytes channel_id, struct bytes user_id,
                  struct presence_watcher *watcher)
{
    struct presence_channel *channel = presence_channel(presence, channel_id, true);
    if (channel == NULL) {
        return ERR_NOMEM;
    }
    struct presence_user *user = NULL;
    if (user_id.size > 0) {
        user = presence_user(presence, channel, user_id, true);
        if (user == NULL) {
            presence_tidy_channel(presence, channel);
            return presence->stats.users >= PRESENCE_USERS_MAX ? ERR_FULL : ERR_NOMEM;
        }
        user->watchers++;
        presence_set(presence, user, presence->options.self, true);
    }
    watcher->channel = channel;
    watcher->user = user;
    watcher->is_new = true;
    watcher->is_partial = false;
    watcher->is_surplus = user != NULL && user->watchers > PRESENCE_USER_WATCHERS;
    channel->surplus_count += watcher->is_surplus;
    channel->has_new_watcher = true;
    channel->watcher_count++;
    presence->stats.watchers++;
    list_push_back(&channel->watchers, &watcher->link);
    presence_mark_due(presence, channel);
    return 0;
}

void presence_leave(struct presence *presence, struct presence_watcher *watcher)
{
    struct presence_channel *channel = watcher->channel;
    struct presence_user *user = watcher->user;
    list_remove(&watcher->link);
    channel->watcher_count--;
    channel->surplus_count -= watcher->is_surplus;
    presence->stats.watchers--;
    if (user != NULL && --user->watchers == 0) {
        presence_set(presence, user, presence->options.self, false);
    } else {
        presence_tidy_channel(presence, channel);
    }
}

struct bytes presence_channel_id(const struct presence_watcher *watcher)
{
    return bytes_of_text(watcher->channel->id);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void presence_get(const struct presence *presence, struct bytes channel_id,
                  struct presence_list *out)
{
    struct presence_channel *channel;
    out->count = 0;
    out->name_count = 0;
    HASH_FIND(hh, presence->channels, channel_id.data, channel_id.size, channel);
    if (channel == NULL) {
        return;
    }
    out->count = channel->count;
    for (const struct presence_user *user = channel->users;
         user != NULL && out->name_count < PRESENCE_NAMES_MAX; user = user->hh.next) {
        if (user->nodes != 0) {
            out->names[out->name_count++] = user->id;
        }
    }
    qsort(out->names, out->name_count, sizeof(out->names[0]), compare_names);
}

/* ---- who is online ---- */

static const struct bytes online_id = {"", 0};

struct presence_user *presence_begin_online(struct presence *presence, struct bytes user_id)
{
    struct presence_channel *channel = presence_channel(presence, online_id, true);
    struct presence_user *user =
        channel != NULL ? presence_user(presence, channel, user_id, true) : NULL;
    if (user != NULL) {
        user->watchers++;
        presence_set(presence, user, presence->options.self, true);
    } else if (channel != NULL) {
        presence_tidy_channel(presence, channel);
    }
    return user;
}

void presence_end_online(struct presence *presence, struct presence_user *user)
{
    if (--user->watchers == 0) {
        presence_set(presence, user, presence->options.self, false);
    }
}

bool presence_is_online(struct presence *presence, struct bytes user_id)
{
    struct presence_channel *channel = presence_channel(presence, online_id, false);
    const struct presence_user *user =
        channel != NULL ? presence_user(presence, channel, user_id, false) : NULL;
    return user != NULL && user->nodes != 0;
}

/* ---- signals ---- */

int presence_send(struct presence *presence, const struct presence_signal *signal,
                  const void *connection, uint64_t now_ns)
{
    const struct note_record record = {.kind = NOTE_SIGNAL, .signal = *signal};
    size_t before = presence->signals.size;
    if (before == 0) {
        memset(presence->sender_bytes, 0, sizeof(presence->sender_bytes));
    }
    uint16_t *own = &presence->sender_bytes[signal->sender % PRESENCE_SENDER_SLOTS];
    if (signal->sender != 0 && *own >= PRESENCE_SENDER_BYTES &&
        before >= PRESENCE_SIGNALS_BYTES_MAX / 2) {
        return ERR_FULL;
    }
    note_append(&presence->signals, &record);
    if (buf_failed(&presence->signals)) {
        /* Some parts of the record may have had room. */
        presence->signals.failed = false;
        buf_cut(&presence->signals, before);
        return ERR_FULL;
    }
    *own += (uint16_t)(presence->signals.size - before);
    return presence_deliver(presence, signal, connection, now_ns);
}

/* ---- turns ---- */

static void forget_lost_nodes(struct presence *presence, uint64_t now_ns)
{
    for (int i = 0; i < presence->options.member_count; i++) {
        struct presence_node *node = &presence->nodes[i];
        if (node->heard_ns != 0 && now_ns >= node->heard_ns + PRESENCE_LOST_NS) {
            node->heard_ns = 0;
            node->heard_session = 0;
            presence_forget_node(presence, i, false);
        }
    }
}

uint64_t presence_turn(struct presence *presence, uint64_t now_ns)
{
    forget_lost_nodes(presence, now_ns);
    uint64_t spread_ns = presence_spread(presence, now_ns);
    uint64_t tell_ns = presence_tell(presence, now_ns);
    return spread_ns < tell_ns ? spread_ns : tell_ns;
}

/* ---- life ---- */

struct presence *presence_create(const struct presence_options *options)
{
    struct presence *presence = NEW(struct presence);
    CHECK(options->member_count <= CLUSTER_MEMBERS_MAX);
    presence->options = *options;
    presence->last_session = options->seed;
    buf_init(&presence->signals, PRESENCE_SIGNALS_BYTES_MAX);
    list_init(&presence->due);
    list_init(&presence->local);
    list_init(&presence->changed);
    return presence;
}

void presence_destroy(struct presence *presence)
{
    if (presence == NULL) {
        return;
    }
    CHECK(presence->stats.watchers == 0);
    struct presence_channel *channel;
    struct presence_channel *next_channel;
    HASH_ITER (hh, presence->channels, channel, next_channel) {
        struct presence_user *user;
        struct presence_user *next_user;
        HASH_ITER (hh, channel->users, user, next_user) {
            HASH_DEL(channel->users, user);
            free(user);
        }
        HASH_DEL(presence->channels, channel);
        free(channel);
    }
    buf_finish(&presence->signals);
    buf_finish(&presence->scratch);
    free(presence);
}

void presence_get_stats(const struct presence *presence, struct presence_stats *out)
{
    struct presence_channel *online;
    HASH_FIND(hh, presence->channels, online_id.data, online_id.size, online);
    *out = presence->stats;
    out->users -= online != NULL ? HASH_COUNT(online->users) : 0;
}
