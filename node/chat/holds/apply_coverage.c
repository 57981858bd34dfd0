#include "chat/holds/apply_coverage.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "chat/files/file.h"

#include <string.h>

enum { CACHED_CHANNELS = 1024, CACHED_WRITERS = 4096 };

/* A life of 0 is an empty place. */
struct hold_tables {
    struct cached_channel {
        uint64_t life;
        bool is_covered;
    } channels[CACHED_CHANNELS];
    struct cached_writer { /* who needs no further trace there */
        uint64_t life;
        uint8_t size;
        char user_id[ACCOUNT_ID_BYTES_MAX];
    } writers[CACHED_WRITERS];
};

/* Leaves the cache without tables if there is no hold. */
static int load_cache(struct chat *chat)
{
    struct hold_cache *cache = &chat->applier.holds;
    if (cache->is_known || chat->applier.working.command_format < COMMAND_SAFE_FORMAT) {
        return 0;
    }
    const struct record_reader reader = record_reader_of_apply(chat);
    bool has_holds;
    int rc = coverage_has_holds(&reader, &has_holds);
    if (rc == 0 && has_holds) {
        cache->tables = calloc(1, sizeof(*cache->tables));
        rc = cache->tables != NULL ? 0 : ERR_NOMEM;
    }
    cache->is_known = rc == 0;
    return rc;
}

static bool is_newly_traced(const struct hold_cache *cache, uint64_t life)
{
    for (size_t at = cache->traced_lives.size; at > 0; at -= sizeof(life)) {
        if (load_u64(cache->traced_lives.data + at - sizeof(life)) == life) {
            return true;
        }
    }
    return false;
}

/* ---- questions ---- */

int holds_cover(struct chat *chat, uint64_t life, bool *is_covered)
{
    struct hold_cache *cache = &chat->applier.holds;
    int rc = load_cache(chat);
    *is_covered = rc != 0 || is_newly_traced(cache, life);
    if (*is_covered || cache->tables == NULL) {
        return rc;
    }
    struct cached_channel *cached = &cache->tables->channels[life % CACHED_CHANNELS];
    if (cached->life != life) {
        const struct record_reader reader = record_reader_of_apply(chat);
        rc = coverage_check(&reader, life, &cached->is_covered);
        cached->life = rc == 0 ? life : 0;
    }
    *is_covered = rc != 0 || cached->is_covered;
    return rc;
}

bool records_is_covered(struct record_access *records, uint64_t life)
{
    bool is_covered = true;
    records_fail(records, records->rc == 0 ? holds_cover(records->chat, life, &is_covered) : 0);
    return is_covered;
}

int holds_refuse(struct chat *chat, struct overlay_channel *channel, enum command_outcome *outcome)
{
    bool is_covered;
    channel->pins++;
    const int rc = holds_cover(chat, apply_life_of(channel), &is_covered);
    channel->pins--;
    *outcome = is_covered ? COMMAND_ON_HOLD : *outcome;
    return rc;
}

bool records_is_on_hold(struct record_access *records, struct bytes user_id)
{
    const struct reader_key reader = reader_key_of(user_id);
    return records_get(records, RECORD_KEY(hold_person_record, &reader)).size > 0;
}

/* ---- traces ---- */

/* A trace from before the person's latest hold would end with the earlier ones. */
void holds_put_trace(struct record_access *records, uint64_t life, const struct reader_key *reader)
{
    const struct bytes since = records_get(records, RECORD_KEY(hold_person_record, reader));
    if (since.size < sizeof(uint64_t)) {
        return;
    }
    const uint64_t latest = load_u64_be((const uint8_t *)since.data + since.size - sizeof(latest));
    const struct record_key key = RECORD_KEY(hold_trace_record, life, reader);
    const struct bytes trace = records_get(records, key);
    if (trace.size == sizeof(uint64_t) && load_u64(trace.data) >= latest) {
        return;
    }
    uint8_t index[sizeof(uint64_t)];
    store_u64(index, apply_index(records->chat));
    records_put(records, key, (struct bytes){index, sizeof(index)});
    struct hold_cache *cache = &records->chat->applier.holds;
    buf_append_u64(&cache->traced_lives, life);
    records_fail(records, buf_failed(&cache->traced_lives) ? ERR_NOMEM : 0);
    if (cache->tables != NULL) {
        cache->tables->channels[life % CACHED_CHANNELS].life = 0;
    }
}

void holds_note_member(struct record_access *records, uint64_t life,
                       const struct reader_key *reader)
{
    records_fail(records, records->rc == 0 ? load_cache(records->chat) : 0);
    if (records->chat->applier.holds.tables != NULL) {
        holds_put_trace(records, life, reader);
    }
}

int holds_note_writer(struct chat *chat, uint64_t life, struct bytes user_id)
{
    struct hold_cache *cache = &chat->applier.holds;
    int rc = load_cache(chat);
    if (cache->tables == NULL || user_id.size == 0 || user_id.size > ACCOUNT_ID_BYTES_MAX) {
        return rc;
    }
    struct cached_writer *cached =
        &cache->tables->writers[checksum64_seed(life, user_id.data, user_id.size) % CACHED_WRITERS];
    if (cached->life == life &&
        bytes_equal(user_id, (struct bytes){cached->user_id, cached->size})) {
        return 0;
    }
    const struct reader_key reader = reader_key_of(user_id);
    struct record_access records = {.chat = chat};
    holds_put_trace(&records, life, &reader);
    rc = records_finish(&records);
    if (rc == 0 && !is_newly_traced(cache, life)) { /* the command may still fail */
        *cached = (struct cached_writer){.life = life, .size = (uint8_t)user_id.size};
        memcpy(cached->user_id, user_id.data, user_id.size);
    }
    return rc;
}

bool holds_defer_file(struct record_access *records, const uint8_t *id)
{
    struct file file;
    if (!RECORDS_FIND(records, &file, file_record, id) ||
        (file.state != FILE_ATTACHED && file.state != FILE_PRESERVED) ||
        !records_is_covered(records, file.life)) {
        return false;
    }
    records_put(records, RECORD_KEY(deferred_file_record, file.life, id), bytes_of_text("1"));
    return true;
}
