/* A release destroys what was deleted, what retention has trimmed, channels whose time in the trash
 * is over, and the messages of erased people. Each message and each file counts once. */
#include "chat/holds/tally.h"

#include "base/errors.h"
#include "chat/files/file_queries.h"
#include "chat/messages/records.h"
#include "chat/people/erasure.h"
#include "chat/records/record_queries.h"
#include "chat/trash/trash.h"

struct step {
    struct chat *chat;
    struct hold_tally *tally;
    size_t budget;
    struct buf value;
};

static int begin_channel(struct step *step)
{
    struct hold_tally *tally = step->tally;
    struct hold_coverage coverage;
    int rc = walk_next_channel(step->chat, &tally->channel, &step->budget);
    if (rc != 0) {
        tally->is_done = rc == ERR_NOT_FOUND;
        return tally->is_done ? 0 : rc;
    }
    const uint64_t life = channel_info_life(&tally->channel);
    rc = hold_scope_check(step->chat, tally->scope, life, &coverage);
    walk_charge(&step->budget, (size_t)4 * WALK_LOOKUP_COST);
    if (rc != 0) {
        return rc;
    }
    tally->conversation_count += coverage.is_covered;
    if (coverage.is_covered_by_other || (!coverage.is_covered && tally->scope->is_complete)) {
        return 0;
    }
    struct trashed trashed = {0};
    rc =
        tally->channel.is_trashed ? CHAT_READ(step->chat, NULL, &trashed, trashed_record, life) : 0;
    trash_restart_time(&trashed, tally->restored_ms);
    tally->is_expired =
        tally->channel.is_trashed && trash_is_due(&trashed, tally->trash_ms, tally->now_ms);
    tally->stage = TALLY_DELETED;
    return rc;
}

/* Moves to the channel's next record of the type, or after the last one to the next stage. */
static int next_record(struct step *step, const struct record_type *type, struct key_parts *parts,
                       bool *is_found)
{
    struct hold_tally *tally = step->tally;
    const struct record_key prefix = RECORD_PREFIX(*type, channel_info_life(&tally->channel));
    const int rc = chat_next_record(step->chat, &prefix, &tally->after, NULL);
    walk_charge(&step->budget, WALK_LOOKUP_COST);
    *is_found = rc == 0;
    if (rc == ERR_NOT_FOUND) {
        tally->after.size = 0;
        tally->stage++;
        return 0;
    }
    return rc != 0 || record_key_parse(type, record_key_bytes(&tally->after), parts) ? rc
                                                                                     : ERR_CORRUPT;
}

/* A message that was only rewritten has a copy too. */
static int count_if_deleted(void *context, const struct message *message)
{
    struct hold_tally *tally = context;
    tally->message_count += message->kind == MESSAGE_PLAIN && message->is_deleted;
    return 0;
}

static int count_deleted(struct step *step)
{
    struct key_parts parts;
    bool is_found;
    const int rc = next_record(step, &preserved_message_record, &parts, &is_found);
    if (rc != 0 || !is_found) {
        return rc;
    }
    struct walk_range row = {parts.sequence - 1, parts.sequence};
    size_t budget = 1;
    return walk_messages(step->chat, &step->tally->channel, &row, &budget, count_if_deleted,
                         step->tally);
}

/* Only a waiting erasure or the trash can take messages that readers still see. */
static int choose_rows(struct step *step)
{
    struct hold_tally *tally = step->tally;
    const struct record_key erasures = RECORD_PREFIX(deferred_erasure_record);
    const int rc = chat_next_record(step->chat, &erasures, &(struct record_key){0}, NULL);
    tally->rows = walk_stored_range(&tally->channel);
    if (rc == ERR_NOT_FOUND && !tally->is_expired) {
        tally->rows.last = tally->channel.first_sequence - 1;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int count_deferred_file(struct step *step)
{
    struct key_parts parts;
    bool is_found;
    const int rc = next_record(step, &deferred_file_record, &parts, &is_found);
    step->tally->file_count += is_found;
    return rc == 0 && !is_found ? choose_rows(step) : rc;
}

static int awaits_erasure(struct step *step, const struct message *message, bool *out)
{
    const struct bytes people[] = {message_author_id(message), message_sender_id(message)};
    int rc = 0;
    for (size_t i = 0; i < 2 && rc == 0 && !*out; i++) {
        if (account_is_id(people[i]) && erasure_wants(message, people[i])) {
            rc = chat_read_record(step->chat, RECORD_KEY(deferred_erasure_record, people[i]),
                                  &step->value);
            *out = rc == 0 && bytes_equal(buf_bytes(&step->value), bytes_of_text("2"));
            walk_charge(&step->budget, 2);
        }
    }
    return rc;
}

/* One whose deletion is deferred has been counted. */
static int count_attached_file(struct step *step, const uint8_t *id)
{
    struct file file;
    walk_charge(&step->budget, (size_t)2 * WALK_LOOKUP_COST);
    int rc = chat_find_file(step->chat, id, NULL, &file);
    if (rc == 0 && file.state == FILE_ATTACHED) {
        rc = chat_get_record(step->chat, RECORD_KEY(deferred_file_record, file.life, id), NULL);
        step->tally->file_count += rc == ERR_NOT_FOUND;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int count_row(void *context, const struct message *message)
{
    struct step *step = context;
    struct hold_tally *tally = step->tally;
    if (message->kind != MESSAGE_PLAIN || message->is_deleted) {
        return 0;
    }
    bool goes = tally->is_expired || message->sequence < tally->channel.first_sequence;
    int rc = awaits_erasure(step, message, &goes);
    tally->message_count += goes;
    struct bytes files = message_files(message);
    for (struct message_file file; goes && rc == 0 && message_files_next(&files, &file);) {
        rc = count_attached_file(step, file.id);
    }
    return rc;
}

static int count_rows(struct step *step)
{
    struct hold_tally *tally = step->tally;
    const int rc =
        walk_messages(step->chat, &tally->channel, &tally->rows, &step->budget, count_row, step);
    tally->stage = walk_is_done(&tally->rows) ? TALLY_CHANNEL : TALLY_ROWS;
    return rc;
}

int hold_tally_step(struct chat *chat, struct hold_tally *tally)
{
    static int (*const stages[])(struct step *step) = {
        [TALLY_CHANNEL] = begin_channel,
        [TALLY_DELETED] = count_deleted,
        [TALLY_FILES] = count_deferred_file,
        [TALLY_ROWS] = count_rows,
    };
    struct step step = {.chat = chat, .tally = tally, .budget = WALK_STEP_BUDGET};
    int rc = 0;
    while (rc == 0 && step.budget > 0 && !tally->is_done) {
        rc = stages[tally->stage](&step);
    }
    buf_finish(&step.value);
    return rc;
}
