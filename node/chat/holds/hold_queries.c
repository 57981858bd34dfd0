/* Queries about one hold. */
#include "chat/holds/hold_queries.h"

#include "base/errors.h"
#include "chat/people/erasure.h"
#include "chat/streams/stream_queries.h"

#include <stdlib.h>

int hold_scope_create(struct chat *chat, struct bytes hold_id, struct hold_scope **out)
{
    struct hold_scope *scope = calloc(1, sizeof(*scope));
    if (scope == NULL) {
        return ERR_NOMEM;
    }
    const bool has_searches = chat_command_format(chat) >= COMMAND_EVIDENCE_FORMAT;
    int rc = CHAT_FIND(chat, &scope->memory, &scope->hold, hold_record, hold_id);
    if (rc == 0) {
        rc = chat_get_record(chat, RECORD_KEY(hold_search_record, hold_id), NULL);
        scope->is_complete =
            rc == ERR_NOT_FOUND && (has_searches || scope->hold.user_ids.size == 0);
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (rc != 0) {
        hold_scope_destroy(scope);
        return rc;
    }
    struct bytes ids = scope->hold.user_ids;
    for (struct bytes id; account_list_next(&ids, &id);) {
        (void)participants_add(&scope->people, id);
    }
    *out = scope;
    return 0;
}

void hold_scope_destroy(struct hold_scope *scope)
{
    if (scope != NULL) {
        buf_finish(&scope->memory);
        free(scope);
    }
}

static int check_named(struct chat *chat, const struct hold_scope *scope, uint64_t life,
                       struct buf *value, struct hold_coverage *out)
{
    const int rc = chat_read_record(chat, RECORD_KEY(hold_channel_record, life), value);
    if (rc == 0 && value->size == 1) {
        const bool is_own = hold_list_has_life(scope->hold.channels, life);
        out->is_covered |= is_own;
        out->is_covered_by_other |= value->data[0] > is_own;
    }
    return rc;
}

static int check_traced(struct chat *chat, const struct hold_scope *scope,
                        const struct record_key *trace, struct buf *value,
                        struct hold_coverage *out)
{
    struct key_parts parts;
    if (!record_key_parse(&hold_trace_record, record_key_bytes(trace), &parts)) {
        return ERR_CORRUPT;
    }
    const bool is_own = participants_has(&scope->people, parts.person.data);
    const int rc = chat_read_record(chat, RECORD_KEY(hold_person_record, parts.person.data), value);
    out->is_covered |= is_own;
    out->is_covered_by_other |= value->size / sizeof(uint64_t) > is_own;
    return rc;
}

int hold_scope_check(struct chat *chat, const struct hold_scope *scope, uint64_t life,
                     struct hold_coverage *out)
{
    const struct record_key traces = RECORD_PREFIX(hold_trace_record, life);
    struct hold_coverage found = {0};
    struct record_key key = {0};
    SCOPED(buf) value = {};
    int rc = check_named(chat, scope, life, &value, &found);
    rc = rc == 0 ? check_named(chat, scope, HOLD_EVERY_LIFE, &value, &found) : rc;
    while (rc == 0 && !(found.is_covered && found.is_covered_by_other)) {
        rc = chat_next_record(chat, &traces, &key, NULL);
        rc = rc == 0 ? check_traced(chat, scope, &key, &value, &found) : rc;
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    *out = found;
    return 0;
}

static int add_waiting(void *context, struct bytes key, struct bytes value)
{
    struct buf *list = context;
    struct key_parts parts;
    struct erasure erasure;
    const bool is_waiting =
        record_key_parse(&deferred_erasure_record, key, &parts) ||
        (record_key_parse(&erasure_record, key, &parts) &&
         RECORD_DECODE(erasure_record, value, &erasure) == 0 && erasure.has_waited != 0);
    if (is_waiting && account_list_count(buf_bytes(list)) < WAITING_ERASURES_MAX &&
        !account_list_has(buf_bytes(list), parts.person)) {
        account_list_add(list, parts.person);
    }
    return 0;
}

/* A sweep turns a deferred erasure into a running one, which may be deferred again and end. Reading
 * the deferred ones before and after the others misses neither change. */
int chat_list_waiting_erasures(struct chat *chat, struct buf *out)
{
    const struct record_key deferred = RECORD_PREFIX(deferred_erasure_record);
    const struct record_key prefixes[] = {deferred, RECORD_PREFIX(erasure_record), deferred};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        rc = chat_walk_records(chat, NULL, prefixes[i], WAITING_ERASURES_MAX, add_waiting, out);
    }
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

static int read_stream_log(struct chat *chat, uint64_t life, uint64_t sequence, struct buf *out)
{
    struct stream stream;
    int rc = CHAT_FIND(chat, NULL, &stream, stream_record, life, sequence);
    rc = rc == 0 ? chat_read_stream_log(chat, life, sequence, 0, stream.size_bytes, out) : rc;
    return rc == ERR_NOT_FOUND
               ? chat_read_record(chat, RECORD_KEY(preserved_stream_record, life, sequence), out)
               : rc;
}

int chat_list_streamed_texts(struct chat *chat, uint64_t life, uint64_t sequence, struct buf *out)
{
    SCOPED(buf) log = {}, text = {};
    int rc = read_stream_log(chat, life, sequence, &log);
    struct bytes rest = buf_bytes(&log);
    for (struct stream_piece piece; rc == 0 && stream_log_next(&rest, &piece);) {
        if ((piece.flags & PIECE_REPLACES_TEXT) != 0) {
            if (!bytes_has_prefix(piece.text, buf_bytes(&text))) {
                account_list_add(out, buf_bytes(&text));
            }
            buf_cut(&text, 0);
        }
        buf_append(&text, piece.text.data, piece.text.size);
    }
    if (rc == 0 && text.size > 0) {
        account_list_add(out, buf_bytes(&text));
    }
    return rc == 0 && (buf_failed(&text) || buf_failed(out)) ? ERR_NOMEM : rc;
}
