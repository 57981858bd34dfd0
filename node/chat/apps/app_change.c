/* The value of the command that sets a bot's commands. */
#include "base/errors.h"
#include "chat/apps/app.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_BYTES(app_change, bot_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(app_change, is_by_admin),
    RECORD_BYTES(app_change, commands, APP_COMMANDS_BYTES_MAX),
};

void app_change_encode(const struct app_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

int app_change_decode(struct bytes value, struct app_change *out)
{
    const bool is_valid = record_decode(fields, RECORD_COUNT(fields), value, out) == 0 &&
                          account_is_id(out->bot_id) && out->is_by_admin <= 1 &&
                          app_is_command_list(out->commands);
    return is_valid ? 0 : ERR_CORRUPT;
}
