/* Surveys the shards, and empties those with few messages left. */
#include "search/reclaim.h"

#include "base/errors.h"
#include "search/batch.h"

#define SURVEY_SHARE 8 /* a survey is due when one document in so many has been trimmed */
#define MOVED_MAX 2048 /* documents in one transaction, and BATCH_BYTES_MAX */

/* The documents of a block that are not trimmed. */
struct survivors {
    int64_t block;
    size_t count;
    struct document documents[BLOCK_DOCUMENTS];
    struct channel_key keys[BLOCK_DOCUMENTS];
};

/* Errors: ERR_NOT_FOUND (the shard has no more blocks), those of the writer. */
static int next_survivors(struct channels *channels, struct writer *writer, int64_t shard,
                          struct survivors *out)
{
    size_t count = 0;
    int rc = writer_next_block(writer, shard, &out->block, out->documents, &count);
    out->count = 0;
    pthread_mutex_lock(&channels->lock);
    for (size_t i = 0; i < count; i++) {
        const struct indexed_channel *channel = channels_at(channels, out->documents[i].channel);
        if (channel != NULL && out->documents[i].sequence > channel->extent.trimmed_sequence) {
            out->keys[out->count] = channel_key_in(channel);
            out->documents[out->count++] = out->documents[i];
        }
    }
    pthread_mutex_unlock(&channels->lock);
    return rc;
}

static int survey_next(struct reclaim *reclaim, struct channels *channels, struct writer *writer)
{
    int rc = writer_next_shard(writer, reclaim->shard, &reclaim->shard, &reclaim->documents);
    if (rc != 0) {
        reclaim->is_idle = true;
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    struct survivors survivors = {0};
    uint64_t count = 0;
    while (rc == 0 && 2 * count < reclaim->documents) {
        rc = next_survivors(channels, writer, reclaim->shard, &survivors);
        count += survivors.count;
    }
    reclaim->is_emptying = rc == ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int move_block(struct chat *chat, struct writer *writer, const struct survivors *survivors,
                      size_t *bytes, int *read_error)
{
    int rc = 0;
    for (size_t i = 0; i < survivors->count && rc == 0; i++) {
        const struct document *document = &survivors->documents[i];
        struct content content;
        int error = content_read(chat, &survivors->keys[i], document->sequence, &content);
        if (error == 0) {
            *bytes += content_text(&content).size;
            rc = writer_add(writer, document->channel, &content);
            content_finish(&content);
        } else if (error != ERR_NOT_FOUND) {
            *read_error = error;
            return 0;
        }
    }
    return rc == 0 ? writer_remove_block(writer, survivors->block) : rc;
}

static int empty_some(struct reclaim *reclaim, struct channels *channels, struct writer *writer,
                      int *read_error)
{
    struct survivors survivors = {0};
    size_t moved = 0;
    size_t bytes = 0;
    int rc = writer_begin(writer);
    while (rc == 0 && *read_error == 0 && moved < MOVED_MAX && bytes < BATCH_BYTES_MAX) {
        rc = next_survivors(channels, writer, reclaim->shard, &survivors);
        rc = rc == 0 ? move_block(channels->chat, writer, &survivors, &bytes, read_error) : rc;
        moved += survivors.count;
    }
    if (rc == ERR_NOT_FOUND) {
        reclaim->is_emptying = false;
        rc = writer_remove_shard(writer, reclaim->shard);
    }
    return rc == 0 ? batch_commit(channels->chat, writer) : rc;
}

int reclaim_step(struct reclaim *reclaim, struct channels *channels, struct writer *writer,
                 int *read_error)
{
    pthread_mutex_lock(&channels->lock);
    uint64_t trimmed_count = channels->trimmed_count;
    pthread_mutex_unlock(&channels->lock);
    if (reclaim->is_idle &&
        trimmed_count - reclaim->trimmed_count > writer_document_count(writer) / SURVEY_SHARE) {
        *reclaim = (struct reclaim){.trimmed_count = trimmed_count};
    }
    if (reclaim->is_idle) {
        return 0;
    }
    return reclaim->is_emptying ? empty_some(reclaim, channels, writer, read_error)
                                : survey_next(reclaim, channels, writer);
}
