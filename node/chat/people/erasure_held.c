/* Looks for an erased person among the copies, files and trimmed messages that holds keep. If a
 * hold still covers such an item, the erasure is deferred; otherwise the item must be removed
 * first. The walk stays at an item until one of these has happened, so a release in between loses
 * nothing. */
#include "chat/people/erasure_held.h"

#include "base/errors.h"
#include "chat/files/file_queries.h"
#include "chat/holds/coverage.h"
#include "chat/messages/records.h"
#include "chat/people/erasure_walk.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_types.h"
#include "store/row.h"

enum { FOUND = 1 };

struct search {
    struct chat *chat;
    struct held_walk *walk;
    struct bytes user_id;
    uint64_t round;
    struct buf *command;
    struct buf value;
    bool is_deferred;
    bool has_found; /* an item that the position may not pass yet */
    size_t budget;
};

/* Decides about an item of the person. `key` is NULL for a trimmed message, which the job of
 * retention removes within seconds. */
static int take_item(struct search *search, uint64_t life, const struct record_key *key)
{
    bool is_covered;
    const int rc = chat_is_covered(search->chat, life, &is_covered);
    if (rc != 0 || (is_covered && search->is_deferred)) {
        return rc;
    }
    search->has_found = true;
    struct buf items = {0};
    if (is_covered) {
        buf_append_u64(&items, life);
        erasure_append_command(&(struct erasure_change){.operation = ERASURE_WAIT,
                                                        .user_id = search->user_id,
                                                        .round = search->round,
                                                        .items = buf_bytes(&items)},
                               search->command);
    } else if (key != NULL) {
        command_trim_add(&items, record_key_bytes(key));
        hold_append_command(
            &(struct hold_change){.operation = HOLD_SWEEP, .items = buf_bytes(&items)},
            search->command);
    }
    search->command->failed |= buf_failed(&items);
    buf_finish(&items);
    return 0;
}

/* ---- records ---- */

/* These return ERR_NOT_FOUND if the record is not the person's. */
static int match_copy(const struct search *search)
{
    struct row_message row;
    const int rc = row_message_decode(buf_bytes(&search->value), &row);
    return rc != 0 || bytes_equal(row.author_id, search->user_id) ? rc : ERR_NOT_FOUND;
}

static int match_file(struct search *search, const uint8_t *id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct file file;
    account_subject_key(search->user_id, subject);
    const int rc = chat_find_file(search->chat, id, &search->value, &file);
    const bool is_owner =
        rc == 0 && bytes_equal(file.owner, (struct bytes){subject, sizeof(subject)});
    return rc != 0 || is_owner ? rc : ERR_NOT_FOUND;
}

/* The log of a stream names no author. Its message defers the erasure, and after the release every
 * such log has to go first. */
static int match_stream(const struct search *search, uint64_t life)
{
    bool is_covered;
    const int rc = chat_is_covered(search->chat, life, &is_covered);
    return rc != 0 || !is_covered ? rc : ERR_NOT_FOUND;
}

static int match_record(struct search *search, const struct key_parts *parts)
{
    switch (search->walk->part) {
    case HELD_COPIES:
        return match_copy(search);
    case HELD_STREAMS:
        return match_stream(search, parts->life);
    default:
        return match_file(search, parts->id.data);
    }
}

static int look_at_record(struct search *search)
{
    struct held_walk *walk = search->walk;
    const struct record_key prefixes[] = {
        [HELD_COPIES] = RECORD_PREFIX(preserved_message_record),
        [HELD_STREAMS] = RECORD_PREFIX(preserved_stream_record),
        [HELD_FILES] = RECORD_PREFIX(deferred_file_record),
    };
    struct record_key key = walk->key;
    struct key_parts parts;
    int rc = chat_next_record(search->chat, &prefixes[walk->part], &key, &search->value);
    if (rc == ERR_NOT_FOUND) {
        *walk = (struct held_walk){.part = walk->part + 1};
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    if (record_type_of(record_key_bytes(&key), &parts) == NULL) {
        return ERR_CORRUPT;
    }
    walk_charge(&search->budget, WALK_LOOKUP_COST + search->value.size / WALK_UNIT_BYTES);
    rc = match_record(search, &parts);
    if (rc == 0) {
        rc = take_item(search, parts.life, &key);
    } else if (rc == ERR_NOT_FOUND) {
        rc = 0;
    }
    if (rc == 0 && !search->has_found) {
        walk->key = key;
    }
    return rc;
}

/* ---- trimmed messages ---- */

static int match_message(void *context, const struct message *message)
{
    const struct search *search = context;
    return erasure_wants(message, search->user_id) ? FOUND : 0;
}

static int look_at_trimmed(struct search *search)
{
    struct held_walk *walk = search->walk;
    struct walk_range *range = &walk->range;
    if (walk_is_done(range)) {
        const int rc = walk_next_channel(search->chat, &walk->channel, &search->budget);
        if (rc == 0) {
            *range = walk_stored_range(&walk->channel);
            range->last = walk->channel.first_sequence - 1;
        }
        return rc;
    }
    int rc =
        walk_messages(search->chat, &walk->channel, range, &search->budget, match_message, search);
    if (rc == FOUND) {
        rc = take_item(search, channel_info_life(&walk->channel), NULL);
        /* A deferred erasure waits for the whole channel. */
        range->after = rc != 0 || search->has_found ? range->after - 1 : range->last;
    }
    return rc;
}

int erasure_held_step(struct chat *chat, struct held_walk *walk, struct bytes user_id,
                      uint64_t round, struct buf *command)
{
    struct search search = {.chat = chat,
                            .walk = walk,
                            .user_id = user_id,
                            .round = round,
                            .command = command,
                            .budget = WALK_STEP_BUDGET};
    int rc = chat_get_record(chat, RECORD_KEY(deferred_erasure_record, user_id), NULL);
    search.is_deferred = rc == 0;
    rc = rc == ERR_NOT_FOUND ? 0 : rc;
    while (rc == 0 && !search.has_found && search.budget > 0) {
        rc = walk->part == HELD_TRIMMED ? look_at_trimmed(&search) : look_at_record(&search);
    }
    buf_finish(&search.value);
    return rc;
}
