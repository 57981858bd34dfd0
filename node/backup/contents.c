/* Walks the contents of a store. */
#include "backup/contents.h"

#include "base/check.h"
#include "base/errors.h"

#include <string.h>

/* A channel's row outside the read, whose views end with its next call. */
struct kept_channel {
    struct store_channel channel;
    uint8_t id[STORE_ID_BYTES_MAX];
    uint8_t name[STORE_NAME_BYTES_MAX];
};

static struct bytes keep(struct bytes from, uint8_t *to, size_t size)
{
    CHECK(from.size <= size);
    if (from.size > 0) {
        memcpy(to, from.data, from.size);
    }
    return (struct bytes){.data = to, .size = from.size};
}

static int walk_messages(struct store *store, struct store_read *read,
                         const struct store_channel *channel,
                         const struct contents_visitor *visitor)
{
    uint64_t sequence = channel->state.trimmed_sequence;
    while (sequence < channel->state.last_sequence) {
        struct message *message;
        int rc = store->ops->next_message(read, channel->number, sequence, &message);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
        }
        sequence = message->sequence;
        rc = visitor->message(visitor->context, channel, message);
        message_unref(message);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int walk_channels(struct store *store, struct store_read *read, struct kept_channel *kept,
                         const struct contents_visitor *visitor)
{
    struct bytes from = {0};
    for (;;) {
        struct store_channel *channel = &kept->channel;
        int rc = store->ops->seek_channel(read, from, from.size > 0, channel);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        channel->id = keep(channel->id, kept->id, sizeof(kept->id));
        channel->name = keep(channel->name, kept->name, sizeof(kept->name));
        from = channel->id;
        rc = visitor->channel(visitor->context, channel);
        if (rc == 0) {
            rc = walk_messages(store, read, channel, visitor);
        }
        if (rc != 0) {
            return rc;
        }
    }
}

static int walk_values(struct store *store, struct store_read *read,
                       const struct contents_visitor *visitor)
{
    uint8_t kept[STORE_ID_BYTES_MAX];
    struct bytes from = {0};
    for (;;) {
        struct bytes key, value;
        int rc = store->ops->seek_value(read, from, from.size > 0, &key, &value);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        rc = visitor->value(visitor->context, key, value);
        if (rc != 0) {
            return rc;
        }
        from = keep(key, kept, sizeof(kept));
    }
}

int contents_walk(struct store *store, struct store_read *read,
                  const struct contents_visitor *visitor)
{
    struct kept_channel kept = {};
    const int rc = walk_channels(store, read, &kept, visitor);
    return rc == 0 ? walk_values(store, read, visitor) : rc;
}
