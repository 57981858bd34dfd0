/* Writes origins, and compares them with a store. */
#include "backups/history.h"

#include "backups/manifest.h"
#include "base/errors.h"

int history_describe(struct backups *backups, const struct run *run, struct backups_entry *entry)
{
    struct origin origin;
    const int rc = origin_read(backups, run, &origin);
    memcpy(entry->host, origin.host, sizeof(entry->host));
    if (origin.parent != 0) {
        run_write_id(origin.parent, entry->parent);
    }
    return rc;
}

/* ---- witnesses ---- */

/* Gives 0 for a message that was trimmed. */
static int read_timestamp(const struct store_ops *ops, struct store_read *read,
                          const struct store_channel *channel, uint64_t sequence, int64_t *out)
{
    struct store_extent extent = {0};
    const bool is_there = !channel->state.is_deleted && sequence > channel->state.trimmed_sequence;
    const int rc = is_there ? ops->next_extent(read, channel->number, sequence - 1, &extent) : 0;
    *out = extent.timestamp_ms;
    return rc;
}

/* Returns the place for a witness of that time; NULL if all are later. */
static struct witness *find_place(struct origin *origin, int64_t timestamp_ms)
{
    if (origin->witness_count < ORIGIN_WITNESSES_MAX) {
        return &origin->witnesses[origin->witness_count++];
    }
    struct witness *oldest = &origin->witnesses[0];
    for (size_t i = 1; i < ORIGIN_WITNESSES_MAX; i++) {
        if (origin->witnesses[i].timestamp_ms < oldest->timestamp_ms) {
            oldest = &origin->witnesses[i];
        }
    }
    return timestamp_ms > oldest->timestamp_ms ? oldest : NULL;
}

static int find_witnesses(const struct store_ops *ops, struct store_read *read,
                          struct origin *origin)
{
    struct witness witness = {0};
    for (int rc = 0;;) {
        struct store_channel channel;
        const struct bytes after = {witness.id, witness.id_size};
        rc = rc == 0 ? ops->seek_channel(read, after, true, &channel) : rc;
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        if (channel.id.size > sizeof(witness.id)) {
            return ERR_CORRUPT;
        }
        const struct store_channel_state *state = &channel.state;
        witness.channel_number = channel.number;
        witness.sequence = state->last_sequence;
        witness.id_size = (uint16_t)channel.id.size;
        memcpy(witness.id, channel.id.data, channel.id.size);
        struct witness *place = find_place(
            origin, state->last_sequence > state->trimmed_sequence ? state->last_timestamp_ms : 0);
        if (place != NULL) {
            *place = witness;
            rc = read_timestamp(ops, read, &channel, witness.sequence, &place->timestamp_ms);
            rc = rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
        }
    }
}

int history_make_origin(struct source_read *read, struct origin *origin)
{
    const struct backups_author *author = &read->source->author;
    origin->node = author->node;
    origin->tag = author->tag;
    memcpy(origin->host, author->host, sizeof(origin->host));
    return find_witnesses(read->ops, read->read, origin);
}

int history_write_origin(struct backups *backups, const struct catalog *catalog, struct run *run,
                         const struct origin *origin)
{
    SCOPED(buf) data = {};
    origin_encode(origin, &data);
    manifest_encode(catalog, run, &data);
    return part_write(backups, run, RUN_ORIGIN, &data);
}

/* ---- which head a store continues ---- */

struct choice {
    struct backups *backups;
    const struct catalog *catalog;
    const struct backups_author *author;
    const struct backups_source *source;
    uint64_t index;         /* that the store has applied */
    uint64_t last_id;       /* of the author */
    const struct run *last; /* NULL unless that is listed */
};

/* Whether the store has grown from a backup. */
enum fit {
    FIT_NONE,
    FIT_TOO_RECENT, /* it is ahead, but another node of this cluster may just have taken it */
    FIT_POSSIBLE,   /* a witness is gone, and so contradicts nothing */
    FIT_WITNESSED,
};

/* A deleted channel keeps its row and its sequences. One that is made private leaves a row with a
 * later number. */
static int check_witness(struct source_read *read, const struct run *head,
                         const struct witness *witness, enum fit *out)
{
    struct store_channel channel;
    int rc =
        read->ops->get_channel(read->read, (struct bytes){witness->id, witness->id_size}, &channel);
    *out = FIT_NONE;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (channel.number != witness->channel_number) {
        *out =
            channel.state.is_deleted || channel.number > head->log_index ? FIT_POSSIBLE : FIT_NONE;
    } else if (channel.state.last_sequence >= witness->sequence) {
        int64_t timestamp_ms;
        rc = read_timestamp(read->ops, read->read, &channel, witness->sequence, &timestamp_ms);
        *out = timestamp_ms == witness->timestamp_ms ? FIT_WITNESSED
               : timestamp_ms == 0                   ? FIT_POSSIBLE
                                                     : FIT_NONE;
    }
    return rc;
}

/* A single voter remembers its own backups. One of several may have had its disk rolled back, and
 * caught up since. Ids on another disk say nothing, so there the log index has to agree. */
static bool is_of_namesake(const struct choice *choice, const struct run *head,
                           const struct origin *origin)
{
    const struct backups_author *author = choice->author;
    const bool is_later = choice->last_id != 0 && head->id > choice->last_id &&
                          (choice->last != NULL || head->log_index > author->last_index);
    return author->is_only_voter && is_later &&
           (!origin->is_known || (origin->node == author->node && origin->tag != author->tag));
}

static int check_backup(const struct choice *choice, const struct run *head,
                        const struct origin *origin, enum fit *out)
{
    if (head->log_index > choice->index) {
        const bool is_namesake = origin->node != 0 && origin->node == choice->author->node;
        const bool is_recent = head->id > run_id_of(choice->author->seen_id);
        *out = is_recent && !is_namesake ? FIT_TOO_RECENT : FIT_NONE;
        return 0;
    }
    struct source_read read;
    int rc = source_read_begin(choice->source, false, &read);
    if (rc != 0) {
        return rc;
    }
    *out = is_of_namesake(choice, head, origin) ? FIT_NONE : FIT_WITNESSED;
    for (size_t i = 0; i < origin->witness_count && *out != FIT_NONE && rc == 0; i++) {
        enum fit fit;
        rc = check_witness(&read, head, &origin->witnesses[i], &fit);
        *out = fit < *out ? fit : *out;
    }
    source_read_end(&read);
    return rc;
}

/* A head that has lost its origin has no witnesses, and may have come from another history. So the
 * store must also have grown from the last backup of this one that has an origin. */
static int check_head(const struct choice *choice, const struct run *head, enum fit *out)
{
    struct origin origin;
    int rc = origin_read(choice->backups, head, &origin);
    rc = rc == 0 ? check_backup(choice, head, &origin, out) : rc;
    if (!origin.is_known && head->history == head->id && head != choice->last) {
        *out = FIT_NONE; /* its history has nothing else to compare with */
    }
    for (size_t i = (size_t)(head - choice->catalog->runs);
         rc == 0 && !origin.is_known && i-- > 0;) {
        const struct run *run = &choice->catalog->runs[i];
        enum fit fit = FIT_WITNESSED;
        if (run_is_backup(run) && run->history == head->history) {
            rc = origin_read(choice->backups, run, &origin);
            rc = rc == 0 && origin.is_known ? check_backup(choice, run, &origin, &fit) : rc;
        }
        *out = fit < *out ? fit : *out;
    }
    return rc;
}

/* A copy that nobody has written to contradicts nothing, so several heads may fit. The node's last
 * backup tells them apart, unless it is from before its cluster began another history. */
static int find_head(const struct choice *choice, const struct run **out)
{
    const struct catalog *catalog = choice->catalog;
    bool is_too_early = false;
    for (size_t i = 0; i < catalog->count; i++) {
        const struct run *head = &catalog->runs[i];
        enum fit fit = FIT_NONE;
        const int rc = head->is_head ? check_head(choice, head, &fit) : 0;
        if (rc != 0) {
            return rc;
        }
        const bool follows_last = choice->last != NULL && choice->last->history == head->history;
        if (follows_last && fit >= (head == choice->last ? FIT_POSSIBLE : FIT_WITNESSED)) {
            *out = head;
            return 0;
        }
        if (fit >= FIT_POSSIBLE && (*out == NULL || head->log_index >= (*out)->log_index)) {
            *out = head;
        }
        is_too_early |= fit == FIT_TOO_RECENT;
    }
    return is_too_early ? ERR_BUSY : 0;
}

int history_choose(struct backups *backups, const struct catalog *catalog,
                   const struct backups_source *source, struct run *run, uint64_t *parent)
{
    struct store_meta meta;
    int rc = source_read_meta(source, &meta);
    if (rc != 0) {
        return rc;
    }
    const uint64_t last_id = run_id_of(source->author.last_id);
    const struct run *last = catalog_find(catalog, last_id);
    const struct choice choice = {
        .backups = backups,
        .catalog = catalog,
        .author = &source->author,
        .source = source,
        .index = meta.applied_index,
        .last_id = last_id,
        .last = last != NULL && run_is_backup(last) ? last : NULL,
    };
    const struct run *head = NULL;
    rc = find_head(&choice, &head);
    if (rc != 0) {
        return rc;
    }
    const bool has_others = catalog->history_count > (head != NULL ? 1 : 0);
    *parent = head != NULL ? head->id : last_id;
    run->epoch = catalog->epoch;
    if (has_others && source->author.ends_histories) {
        run->epoch = run->id;
    } else if (head != NULL) {
        run->label = head->history;
    } else if (has_others) {
        run->label = run->id;
    }
    return 0;
}
