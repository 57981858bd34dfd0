/* The commands of messages: sends, read marks, and the erasure of leftovers. */
#include "chat/command_fields.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_leftovers.h"
#include "chat/messages/apply_send.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/send.h"

#define THREAD_REPLY_ROWS 16 /* of a thread with a few followers */

/* A deletion is a new message too, but is urgent on a full node. */
static void add_message(struct command_footprint *footprint, const struct command *message)
{
    footprint->rows++;
    footprint->scattered_rows += message->client_message_id.size > 0;
    footprint->scattered_rows += message->target_sequence != 0;
    /* A mention has at least two bytes, and two records. */
    int64_t item_rows = (message->mentions.size > 1 ? (int64_t)message->mentions.size : 0) +
                        (message->thread != THREAD_NONE ? THREAD_REPLY_ROWS : 0);
    footprint->rows += item_rows;
    footprint->scattered_rows += item_rows;
    if (message->message_kind != MESSAGE_DELETE || message->payload.size > 0) {
        footprint->effect = FOOTPRINT_GROWS;
    }
}

static struct command_footprint message_footprint(const struct command *command)
{
    struct command_footprint footprint = {.effect = FOOTPRINT_URGENT};
    add_message(&footprint, command);
    return footprint;
}

static struct command_footprint batch_footprint(const struct command *command)
{
    struct command_footprint footprint = {.effect = FOOTPRINT_URGENT};
    struct command_messages messages = command_messages_of(command);
    struct command message;
    while (command_messages_next(&messages, &message)) {
        add_message(&footprint, &message);
    }
    return footprint;
}

static void describe_batch(const struct command *command, struct buf *out)
{
    buf_printf(out, " messages=%zu bytes=%zu", command->message_count, command->messages.size);
}

static enum command_fault check_mark(const struct command *command, uint32_t payload_bytes_max)
{
    if (!command_is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    return command_is_required_text(command->author_id, COMMAND_ID_BYTES_MAX)
               ? COMMAND_FINE
               : COMMAND_FAULT_READER_ID;
}

static struct command_footprint leftovers_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_FREES, LEFTOVERS_ERASED_MAX);
}

static void describe_leftovers(const struct command *command, struct buf *out)
{
    static const char *const names[] = {"drop", "scan", "end_scan"};
    struct leftovers_change change;
    if (leftovers_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s", names[change.operation - LEFTOVERS_DROP]);
    }
}

const struct command_type messages_commands[] = {
    {
        .number = COMMAND_SEND_MESSAGE,
        .name = "send_message",
        .format = 1,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(author_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(client_message_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .head = COMMAND_HEAD_SENDER,
        .check = command_check_message,
        .apply = apply_send_message,
        .footprint = message_footprint,
    },
    {
        .number = COMMAND_SEND_MESSAGES,
        .name = "send_messages",
        .format = 2,
        /* It has the fields of send_message for each message (send.h). */
        .head = COMMAND_HEAD_SENDER,
        .check = command_check_messages,
        .apply = apply_send_messages,
        .footprint = batch_footprint,
        .describe = describe_batch,
    },
    {
        .number = COMMAND_MARK_READ,
        .name = "mark_read",
        .format = 3,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(author_id, COMMAND_ID_BYTES_MAX)},
        .check = check_mark,
        .apply = apply_mark_read,
        .footprint = command_adds_row,
    },
    {
        .number = COMMAND_LEFTOVERS,
        .name = "leftovers",
        .format = COMMAND_EVIDENCE_FORMAT,
        .fields = {COMMAND_FIELD(value, LEFTOVERS_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_leftovers,
        .footprint = leftovers_footprint,
        .describe = describe_leftovers,
    },
    {0},
};
