/* Looks up apps and commands. */
#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/apps/app.h"
#include "chat/records/record_queries.h"

struct bytes records_find_command(struct record_access *records, struct bytes name)
{
    return app_is_command_name(name) ? records_get(records, RECORD_KEY(app_command_record, name))
                                     : (struct bytes){0};
}

int chat_find_app(struct chat *chat, struct bytes id)
{
    return account_is_id(id) ? chat_get_record(chat, RECORD_KEY(app_record, id), NULL)
                             : ERR_NOT_FOUND;
}

int chat_find_command(struct chat *chat, struct bytes name, struct buf *bot_id)
{
    return app_is_command_name(name)
               ? chat_get_record(chat, RECORD_KEY(app_command_record, name), bot_id)
               : ERR_NOT_FOUND;
}
