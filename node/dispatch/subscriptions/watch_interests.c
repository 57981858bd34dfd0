/* Which watchers are interested in which channel, and what each remembers of it. */
#include "dispatch/subscriptions/watch.h"

#include "base/table_hash.h"

#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#define HASH_FUNCTION(key, size, hash) ((hash) = table_hash((key), (size)))
#include <uthash.h>

/* A channel in which someone is interested. They are in a hash table, and each watcher has an index
 * of its own, so that no look-up gets slower with the number of watchers. */
struct watch_channel {
    UT_hash_handle hh;
    struct list interests;
    struct watch_scan scan;
    uint8_t stored_id[];
};

static struct watch_channel *find_channel(struct watch_channel *table, struct bytes stored_id)
{
    struct watch_channel *channel;
    HASH_FIND(hh, table, stored_id.data, stored_id.size, channel);
    return channel;
}

/* Finds or adds one. Returns NULL without memory. */
static struct watch_channel *add_channel(struct watch_channel **table, struct bytes stored_id)
{
    struct watch_channel *channel = find_channel(*table, stored_id);
    if (channel != NULL) {
        return channel;
    }
    channel = calloc(1, sizeof(*channel) + stored_id.size);
    if (channel == NULL) {
        return NULL;
    }
    list_init(&channel->interests);
    list_init(&channel->scan.link);
    channel->scan.stored_id = (struct bytes){channel->stored_id, stored_id.size};
    memcpy(channel->stored_id, stored_id.data, stored_id.size);
    HASH_ADD_KEYPTR(hh, *table, channel->stored_id, stored_id.size, channel);
    if (channel->hh.tbl == NULL) {
        free(channel);
        return NULL;
    }
    return channel;
}

struct watch_interest *watch_find_interest(const struct watch *watch, struct bytes stored_id)
{
    struct ordered_node *node = ordered_find(&watch->interests_by_id, stored_id);
    return node != NULL ? CONTAINER_OF(node, struct watch_interest, by_id) : NULL;
}

struct watch_interest *watch_add_interest(struct watch *watch, struct bytes stored_id,
                                          bool is_joined)
{
    struct watch_interest *interest = watch_find_interest(watch, stored_id);
    if (interest == NULL && (is_joined || watch->other_interest_count < WATCH_INTERESTS_MAX)) {
        interest = calloc(1, sizeof(*interest));
        struct watch_channel *channel =
            interest != NULL ? add_channel(watch->by_channel, stored_id) : NULL;
        if (channel == NULL) {
            free(interest);
            return NULL;
        }
        interest->watch = watch;
        interest->channel = channel;
        interest->by_id.key = (struct bytes){channel->stored_id, stored_id.size};
        ordered_insert(&watch->interests_by_id, &interest->by_id);
        watch_enlist(watch, &channel->interests, &interest->channel_link);
        list_push_back(&watch->interests, &interest->link);
        watch->other_interest_count++;
    }
    if (interest != NULL && is_joined && !interest->is_joined) {
        interest->is_joined = true;
        watch->other_interest_count--;
    }
    return interest;
}

void watch_drop_interest(struct watch_interest *interest)
{
    interest->watch->other_interest_count -= !interest->is_joined;
    ordered_remove(&interest->watch->interests_by_id, &interest->by_id);
    list_remove(&interest->channel_link);
    if (list_is_empty(&interest->channel->interests)) {
        HASH_DEL(*interest->watch->by_channel, interest->channel);
        list_remove(&interest->channel->scan.link);
        free(interest->channel);
    }
    list_remove(&interest->link);
    free(interest);
}

struct watch_interest *watch_next_interest(struct watch_channel *const *by_channel,
                                           struct bytes stored_id,
                                           const struct watch_interest *before)
{
    const struct watch_channel *channel =
        before != NULL ? before->channel : find_channel(*by_channel, stored_id);
    if (channel == NULL) {
        return NULL;
    }
    struct list *link = before != NULL ? before->channel_link.next : channel->interests.next;
    return link != &channel->interests ? LIST_ENTRY(link, struct watch_interest, channel_link)
                                       : NULL;
}

struct watch_scan *watch_scan_of(const struct watch_interest *interest)
{
    return &interest->channel->scan;
}
