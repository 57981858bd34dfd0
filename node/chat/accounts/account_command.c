/* Encodes the commands of accounts and shares. */
#include "chat/accounts/account_command.h"

void account_change_append_command(const struct account_change *change, struct buf *out)
{
    struct buf payload = {0};
    account_change_encode(change, &payload);
    struct command command = {.kind = COMMAND_GUEST, .value = buf_bytes(&payload)};
    if (!change->is_of_guests) {
        command = (struct command){.kind = change->is_extended ? COMMAND_ACCOUNT_EXTENDED
                                                               : COMMAND_ACCOUNT,
                                   .payload = buf_bytes(&payload)};
    }
    command_encode(&command, out);
    out->failed |= buf_failed(&payload);
    buf_finish(&payload);
}

void share_change_append_command(const struct share_change *change, struct buf *out)
{
    struct buf value = {0};
    share_change_encode(change, &value);
    command_encode(&(struct command){.kind = COMMAND_SHARES, .value = buf_bytes(&value)}, out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
}
