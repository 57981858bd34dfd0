/* Applies commands and edits to a store outside any cluster. */
#include "chat/restrictions/carry.h"

#include "base/errors.h"
#include "chat/cluster/finalize.h"
#include "chat/messages/apply_kinds.h"
#include "chat/records/record_queries.h"

#include <stdarg.h>
#include <stdio.h>

#define LINE_BYTES 1024

bool carry_check(struct carry *carry, int rc)
{
    carry->rc = carry->rc == 0 && rc != ERR_NOT_FOUND ? rc : carry->rc;
    return carry->rc == 0 && rc == 0;
}

bool carry_next(struct carry *carry, struct record_key prefix, struct record_key *key,
                struct buf *value)
{
    return carry_check(carry, chat_next_record(carry->chat, &prefix, key, value));
}

/* Ends the batch that the caller has begun with this entry. */
static bool end_batch(struct carry *carry, struct bytes entry)
{
    struct chat *chat = carry->chat;
    const struct store_meta *meta = &chat->applier.working;
    struct command_result result = {.outcome = COMMAND_REFUSED};
    if (carry->rc == 0) {
        carry->rc = chat_apply(chat, meta->applied_index + 1, meta->applied_term, entry, &result);
    }
    chat_apply_end(chat);
    if (carry->rc == 0 && chat_is_full(chat)) {
        carry->rc = chat_flush(chat, CHAT_FLUSH_NOW, 0);
    }
    return result.outcome == COMMAND_OK;
}

static bool apply_entry(struct carry *carry, struct buf *entry)
{
    (void)carry_check(carry, buf_failed(entry)
                                 ? ERR_NOMEM
                                 : command_stamp(entry->data, entry->size, carry->later->taken_ms));
    chat_apply_begin(carry->chat);
    const bool is_applied = end_batch(carry, buf_bytes(entry));
    buf_finish(entry);
    return is_applied;
}

static struct record_access lock_for_edit(struct carry *carry)
{
    struct chat *chat = carry->chat;
    chat_apply_begin(chat);
    pthread_mutex_lock(&chat->lock);
    carry->command = (struct command){.timestamp_ms = carry->later->taken_ms};
    chat->applier.command = &carry->command;
    meter_begin(&chat->applier.meter, apply_index(chat), 0);
    return (struct record_access){.chat = chat,
                                  .index = apply_index(chat),
                                  .now_ms = (uint64_t)carry->later->taken_ms,
                                  .rc = carry->rc};
}

void carry_end_edit(struct carry *carry, struct record_access *records)
{
    struct chat *chat = carry->chat;
    carry->rc = records_finish(records);
    if (carry->rc == 0) {
        apply_settle_changes(chat);
        /* Restored nodes compare this, so stores with different edits cannot form a cluster. */
        chat->applier.working.result_hash += chat->applier.working.content_hash;
    } else {
        apply_drop_changes(chat);
    }
    chat->applier.command = NULL;
    pthread_mutex_unlock(&chat->lock);
    (void)end_batch(carry, (struct bytes){0});
}

/* The later backup's keyed hashes need its key, and its records may need its format. The format is
 * raised no further than the last release can read, so that a rollback stays possible. */
static void begin(struct carry *carry)
{
    if (carry->has_begun) {
        return;
    }
    carry->has_begun = true;
    const struct record_key key = RECORD_KEY(hash_key_record);
    struct record_access records = lock_for_edit(carry);
    if (records_get(&records, key).size == 0) {
        records_put(&records, key, later_get(carry->later, key));
    }
    carry_end_edit(carry, &records);
    const unsigned later_format = carry->later->meta.command_format;
    const unsigned format =
        later_format < COMMAND_FORMAT_FLOOR ? later_format : COMMAND_FORMAT_FLOOR;
    if (format >= COMMAND_FINALIZE_FORMAT && format > chat_command_format(carry->chat)) {
        struct buf entry = {0};
        finalize_encode_command(format, &entry);
        (void)apply_entry(carry, &entry);
    }
}

bool carry_apply(struct carry *carry, struct buf *entry)
{
    begin(carry);
    return apply_entry(carry, entry);
}

void carry_apply_step(struct carry *carry, struct buf *entry)
{
    if (entry->size > 0 && !carry_apply(carry, entry)) {
        (void)carry_check(carry, ERR_CORRUPT);
    }
}

struct record_access carry_begin_edit(struct carry *carry)
{
    begin(carry);
    return lock_for_edit(carry);
}

void carry_report(struct carry *carry, struct restriction restriction, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    restriction.text = bytes_of_text(line);
    if (carry->rc == 0) {
        carry->options->report(carry->options->context, &restriction);
    }
}

bool carry_find_later_account(struct carry *carry, struct bytes user_id, struct account *out)
{
    const struct bytes value = account_is_id(user_id)
                                   ? later_get(carry->later, RECORD_KEY(account_record, user_id))
                                   : (struct bytes){0};
    return value.size > 0 && carry_check(carry, RECORD_DECODE(account_record, value, out));
}
