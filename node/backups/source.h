/* Reading the store of a backups_source. */
#ifndef RAFTOGRAM_BACKUPS_SOURCE_H
#define RAFTOGRAM_BACKUPS_SOURCE_H

#include "backups/backups.h"

/* Nothing may wait for the destination while one is open. */
struct source_read {
    const struct backups_source *source;
    const struct store_ops *ops;
    struct store_read *read;
};

[[nodiscard]] static inline int source_read_begin(const struct backups_source *source, bool is_long,
                                                  struct source_read *out)
{
    struct store *store;
    int rc = source->hold(source->context, is_long, &store);
    if (rc == 0) {
        *out = (struct source_read){.source = source, .ops = store->ops};
        rc = store->ops->read_begin(store, &out->read);
        if (rc != 0) {
            source->release(source->context);
        }
    }
    return rc;
}

static inline void source_read_end(struct source_read *read)
{
    read->ops->read_end(read->read);
    read->source->release(read->source->context);
}

[[nodiscard]] static inline int source_read_meta(const struct backups_source *source,
                                                 struct store_meta *out)
{
    struct source_read read;
    int rc = source_read_begin(source, false, &read);
    if (rc == 0) {
        rc = read.ops->read_meta(read.read, out);
        source_read_end(&read);
    }
    return rc;
}

#endif
