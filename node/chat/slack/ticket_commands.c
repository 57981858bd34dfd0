/* The command that sets the secret of tickets, or counts a use of a response_url. */
#include "base/errors.h"
#include "chat/channels/apply_access.h"
#include "chat/command_type.h"
#include "chat/slack/ticket.h"

#include <inttypes.h>
#include <string.h>

#define CHANGE_BYTES_MAX 256

static enum command_outcome count_use(struct record_access *records, uint64_t life,
                                      uint64_t sequence)
{
    struct ticket_count counts[TICKET_COUNTED_MAX + 1] = {0};
    struct ticket_uses uses;
    RECORDS_GET(records, &uses, ticket_uses_record, life);
    size_t count = uses.counts.size / sizeof(counts[0]);
    if (count > 0) {
        memcpy(counts, uses.counts.data, uses.counts.size);
    }
    size_t at = 0;
    while (at < count && load_u64(counts[at].sequence) != sequence) {
        at++;
    }
    if (sequence <= uses.floor || counts[at].uses >= TICKET_USES_MAX) {
        return COMMAND_SLACK_TICKET_USED;
    }
    store_u64(counts[at].sequence, sequence);
    counts[at].uses++;
    count += at == count;
    if (count > TICKET_COUNTED_MAX) {
        size_t lowest = 0;
        for (size_t i = 1; i < count; i++) {
            lowest = load_u64(counts[i].sequence) < load_u64(counts[lowest].sequence) ? i : lowest;
        }
        uses.floor = load_u64(counts[lowest].sequence);
        counts[lowest] = counts[--count];
    }
    uses.counts = (struct bytes){counts, count * sizeof(counts[0])};
    RECORDS_PUT(records, &uses, ticket_uses_record, life);
    return COMMAND_OK;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct ticket_change change;
    if (!ticket_change_decode(command->value, &change)) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.secret.size == 0) {
        struct private_id id;
        struct overlay_channel *channel;
        int rc =
            apply_find_live_channel(chat, conversation_mark_id(change.channel_id, &id), &channel);
        out->outcome = rc == 0 ? count_use(&records, apply_life_of(channel), change.sequence)
                               : COMMAND_CHANNEL_NOT_FOUND;
        records_fail(&records, rc == ERR_NOT_FOUND ? 0 : rc);
    } else if (records_get(&records, RECORD_KEY(ticket_secret_record)).size == 0) {
        records_put(&records, RECORD_KEY(ticket_secret_record), change.secret);
    }
    return records_finish(&records);
}

static void describe(const struct command *command, struct buf *out)
{
    struct ticket_change change;
    if (ticket_change_decode(command->value, &change) && change.secret.size == 0) {
        buf_append_text(out, " channel_id=");
        command_describe_text(change.channel_id, out);
        buf_printf(out, " sequence=%" PRIu64, change.sequence);
    }
}

const struct command_type ticket_commands[] = {
    {
        .number = COMMAND_TICKET,
        .name = "ticket",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = command_adds_row,
        .describe = describe,
    },
    {0},
};
