/* Counts block by block, from the newest back, so that the latest edit of a message comes first. */
#include "chat/messages/unread.h"

#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/messages/unread_blocks.h"

#include <stdlib.h>
#include <string.h>

#define PLACES_PER_COST 128 /* of a cached block */
#define IMPORTED_MIN 16     /* a shorter count is not worth the look-up of an import */

/* The two bits of a sequence in unread_progress.edited. */
enum { IS_EDITED = 1, EDIT_MENTIONS = 2 };

/* One step of a count: the places [begin, end) of a block. */
struct step {
    struct unread *unread;
    const struct channel_info *channel;
    struct unread_progress *progress;
    struct mention_reader reader;
    uint32_t author; /* the tag of the reader's own messages */
    struct unread_key key;
    uint32_t begin;
    uint32_t end;
};

void unread_progress_finish(struct unread_progress *progress)
{
    free(progress->edited);
    *progress = (struct unread_progress){0};
}

static unsigned edit_bits(const struct unread_progress *progress, uint64_t sequence)
{
    uint64_t i = sequence - progress->first;
    return progress->edited != NULL ? progress->edited[i / 4] >> (i % 4 * 2) & 3u : 0;
}

static int note_edit(struct unread_progress *progress, uint64_t target, bool mentions_reader)
{
    if (target < progress->first && target > progress->counts.changed_sequence) {
        progress->counts.changed_sequence = target;
    }
    if (target < progress->first || edit_bits(progress, target) != 0) {
        return 0;
    }
    if (progress->edited == NULL) {
        progress->edited = calloc((size_t)(progress->next - progress->first) / 4 + 1, 1);
    }
    if (progress->edited == NULL) {
        return ERR_NOMEM;
    }
    uint64_t i = target - progress->first;
    unsigned bits = IS_EDITED | (mentions_reader ? EDIT_MENTIONS : 0);
    progress->edited[i / 4] |= (uint8_t)(bits << (i % 4 * 2));
    return 0;
}

static void mark_mentions(const struct unread_block *block, const struct mention_reader *reader,
                          bool *is_mentioned)
{
    for (size_t i = 0; block != NULL && i < block->mention_count; i++) {
        if (mention_is_of(reader, block->mentions[i].tag)) {
            is_mentioned[block->mentions[i].at] = true;
        }
    }
}

/* `own` may be NULL. Errors: ERR_NOMEM. */
static int count_block(const struct step *step, const struct unread_block *block,
                       const struct unread_block *own)
{
    struct unread_progress *progress = step->progress;
    bool is_mentioned[UNREAD_BLOCK_MESSAGES] = {0};
    mark_mentions(block, &step->reader, is_mentioned);
    mark_mentions(own, &step->reader, is_mentioned);
    for (size_t i = block->edit_count; i > 0; i--) {
        const struct unread_edit *edit = &block->edits[i - 1];
        if (edit->at >= step->begin && edit->at < step->end &&
            note_edit(progress, edit->target_sequence, is_mentioned[edit->at]) != 0) {
            return ERR_NOMEM;
        }
    }
    struct unread_counts counts = progress->counts;
    uint64_t other_count = 0;
    for (uint32_t at = step->begin; at < step->end; at++) {
        uint32_t author = block->authors[at - block->begin];
        other_count += author != UNREAD_IMPORTED;
        if (author >= UNREAD_AUTHOR_MIN && author != step->author) {
            unsigned bits = edit_bits(progress, block->key.start + at);
            counts.messages++;
            counts.mentions += bits != 0 ? (bits & EDIT_MENTIONS) != 0 : is_mentioned[at];
        }
    }
    progress->counts = counts;
    progress->has_met_imported |= other_count < step->end - step->begin;
    progress->import.other_count -=
        other_count < progress->import.other_count ? other_count : progress->import.other_count;
    progress->next = block->key.start + step->begin;
    return 0;
}

/* Returns the sequence from which the block must be read; 0 if it has all that the step needs. A
 * block that ends earlier is continued, or counts from two positions would each begin it anew. */
static uint64_t find_missing(const struct step *step, const struct unread_block *block)
{
    if (block == NULL || block->begin > step->begin) {
        return step->key.start + step->begin;
    }
    return block->end < step->end ? step->key.start + block->end : 0;
}

/* Counts the block, or reads a page of it. */
static int take_step(const struct step *step, size_t *cost)
{
    struct unread *unread = step->unread;
    struct unread_key key = step->key;
    const struct unread_block *own = NULL;
    pthread_mutex_lock(&unread->lock);
    const struct unread_block *block = unread_block_find(unread, &key);
    uint64_t missing = find_missing(step, block);
    if (missing == 0 && unread_block_may_name(block, &step->reader)) {
        key.reader = UINT64_C(1) + step->reader.own;
        own = unread_block_find(unread, &key);
        missing = find_missing(step, own);
    }
    int rc = missing == 0 ? count_block(step, block, own) : 0;
    pthread_mutex_unlock(&unread->lock);
    if (missing == 0) {
        *cost = 1 + (step->end - step->begin) / PLACES_PER_COST;
        return rc;
    }
    rc = unread_block_read(unread, step->channel, &key, missing, step->end, &step->reader, cost);
    uint64_t needed = key.start + step->begin;
    if (rc == ERR_TRIMMED && missing < needed) {
        rc = unread_block_read(unread, step->channel, &key, needed, step->end, &step->reader, cost);
    }
    return rc;
}

/* Passes over imported entries once no other is left among them. Returns the first sequence of the
 * next step, which need not reach further back than where that may be so. */
static uint64_t skip_imported(struct unread_progress *progress, uint64_t first)
{
    const struct import_span *import = &progress->import;
    if (import->first_sequence == 0 || progress->next <= import->first_sequence) {
        return first;
    }
    if (import->other_count == 0) {
        progress->next = import->first_sequence > first ? import->first_sequence : first;
        return first;
    }
    /* Once an imported entry was met, short steps would each read their block again. */
    const bool is_short =
        !progress->has_met_imported && import->other_count < progress->next - first;
    return is_short ? progress->next - import->other_count : first;
}

int unread_count(struct unread *unread, const struct channel_info *channel, uint64_t after_sequence,
                 struct unread_reader reader, struct unread_progress *progress, size_t *budget,
                 struct unread_counts *out)
{
    uint64_t first =
        after_sequence < channel->first_sequence ? channel->first_sequence : after_sequence + 1;
    if (progress->life != channel_info_life(channel) ||
        progress->after_sequence != after_sequence || progress->has_account != reader.has_account ||
        first < progress->first || first > progress->next) {
        unread_progress_finish(progress);
        *progress = (struct unread_progress){.life = channel_info_life(channel),
                                             .first = first,
                                             .next = channel->last_sequence + 1,
                                             .after_sequence = after_sequence,
                                             .has_account = reader.has_account,
                                             .counts.last_sequence = channel->last_sequence};
        int rc = progress->next >= first + IMPORTED_MIN
                     ? chat_find_import_span(unread->chat, channel, &progress->import)
                     : 0;
        if (rc != 0) {
            return rc;
        }
    }
    struct step step = {.unread = unread,
                        .channel = channel,
                        .progress = progress,
                        .reader = mention_reader_of(reader.id),
                        .author = reader.id.size > 0 ? unread_author_tag(reader.id) : 0};
    unread_refresh(unread);
    for (uint64_t begin = skip_imported(progress, first); progress->next > first;
         begin = skip_imported(progress, first)) {
        if (*budget == 0) {
            return ERR_BUSY;
        }
        uint64_t start = (progress->next - 1) / UNREAD_BLOCK_MESSAGES * UNREAD_BLOCK_MESSAGES;
        step.key = (struct unread_key){channel->number, start, 0, reader.has_account};
        step.begin = begin > start ? (uint32_t)(begin - start) : 0;
        step.end = (uint32_t)(progress->next - start);
        size_t cost = 0;
        int rc = take_step(&step, &cost);
        if (rc != 0) {
            return rc;
        }
        *budget -= cost < *budget ? cost : *budget;
    }
    *out = progress->counts;
    unread_progress_finish(progress);
    return 0;
}
