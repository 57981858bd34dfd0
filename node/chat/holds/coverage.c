#include "chat/holds/coverage.h"

#include "base/errors.h"
#include "chat/records/record_queries.h"

static int has_any(const struct record_reader *reader, struct record_key prefix, bool *out)
{
    struct record_key key = {0};
    struct buf value = {0};
    const int rc = reader->next(reader->chat, &prefix, &key, &value);
    buf_finish(&value);
    *out = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int coverage_has_holds(const struct record_reader *reader, bool *out)
{
    return has_any(reader, RECORD_PREFIX(hold_record), out);
}

/* True while some hold does not know all its conversations yet. */
static int is_incomplete(const struct record_reader *reader, bool *out)
{
    const int rc = has_any(reader, RECORD_PREFIX(hold_search_record), out);
    return rc == 0 && !*out ? has_any(reader, RECORD_PREFIX(hold_backfill_record), out) : rc;
}

static int check_trace(const struct record_reader *reader, const struct record_key *key,
                       struct bytes value, bool *counts)
{
    struct key_parts parts;
    struct buf since = {0};
    if (!record_key_parse(&hold_trace_record, record_key_bytes(key), &parts)) {
        return ERR_CORRUPT;
    }
    const int rc =
        reader->read(reader->chat, RECORD_KEY(hold_person_record, parts.person.data), &since);
    *counts = rc == 0 && since.size >= sizeof(uint64_t) && value.size == sizeof(uint64_t) &&
              load_u64(value.data) >= load_u64_be(since.data);
    buf_finish(&since);
    return rc;
}

int coverage_check(const struct record_reader *reader, uint64_t life, bool *is_covered)
{
    const struct record_key traces = RECORD_PREFIX(hold_trace_record, life);
    struct record_key key = {0};
    struct buf value = {0};
    int rc = reader->read(reader->chat, RECORD_KEY(hold_channel_record, life), &value);
    if (rc == 0 && value.size == 0) {
        rc = reader->read(reader->chat, RECORD_KEY(hold_channel_record, HOLD_EVERY_LIFE), &value);
    }
    *is_covered = value.size > 0;
    while (rc == 0 && !*is_covered) {
        rc = reader->next(reader->chat, &traces, &key, &value);
        rc = rc == 0 ? check_trace(reader, &key, buf_bytes(&value), is_covered) : rc;
    }
    buf_finish(&value);
    return rc == ERR_NOT_FOUND ? is_incomplete(reader, is_covered) : rc;
}

int coverage_needs(const struct record_reader *reader, struct bytes key, bool *is_needed)
{
    struct key_parts parts;
    struct record_key trace;
    *is_needed = !record_key_parse(&deferred_erasure_record, key, &parts);
    if (record_key_parse(&preserved_message_record, key, &parts) ||
        record_key_parse(&preserved_stream_record, key, &parts) ||
        record_key_parse(&deferred_file_record, key, &parts)) {
        return coverage_check(reader, parts.life, is_needed);
    }
    if (!record_key_parse(&hold_trace_record, key, &parts) || record_key_copy(key, &trace) != 0) {
        return 0;
    }
    /* For a search, the trace of a released hold may be all that is left of a conversation. */
    int rc = has_any(reader, RECORD_PREFIX(hold_search_record), is_needed);
    if (rc != 0 || *is_needed) {
        return rc;
    }
    struct buf value = {0};
    rc = reader->read(reader->chat, trace, &value);
    rc = rc == 0 ? check_trace(reader, &trace, buf_bytes(&value), is_needed) : rc;
    buf_finish(&value);
    return rc;
}

int chat_is_covered(struct chat *chat, uint64_t life, bool *is_covered)
{
    const struct record_reader reader = record_reader_of_published(chat);
    return coverage_check(&reader, life, is_covered);
}

int chat_holds_pause_expiry(struct chat *chat, bool *is_paused)
{
    const struct record_reader reader = record_reader_of_published(chat);
    *is_paused = false;
    return chat_command_format(chat) < COMMAND_EVIDENCE_FORMAT
               ? coverage_has_holds(&reader, is_paused)
               : 0;
}
