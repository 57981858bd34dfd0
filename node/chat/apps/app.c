/* Reads lists of commands, and looks up apps and commands. */
#include "chat/apps/app.h"

#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/records/record_queries.h"

#include <string.h>

static bool take_text(struct bytes *list, struct bytes *out)
{
    const uint8_t *end = list->size > 0 ? memchr(list->data, 0, list->size) : NULL;
    if (end == NULL) {
        return false;
    }
    *out = (struct bytes){list->data, (size_t)(end - (const uint8_t *)list->data)};
    *list = (struct bytes){end + 1, list->size - out->size - 1};
    return true;
}

bool app_command_next(struct bytes *list, struct app_command *out)
{
    struct bytes rest = *list;
    const bool is_whole = take_text(&rest, &out->name) && take_text(&rest, &out->hint) &&
                          take_text(&rest, &out->description);
    *list = is_whole ? rest : *list;
    return is_whole;
}

bool app_is_command_name(struct bytes name)
{
    const char *text = name.data;
    for (size_t i = 0; i < name.size; i++) {
        const bool is_word =
            (text[i] >= 'a' && text[i] <= 'z') || (text[i] >= '0' && text[i] <= '9');
        if (!is_word && (i == 0 || (text[i] != '-' && text[i] != '_'))) {
            return false;
        }
    }
    return name.size > 0 && name.size <= APP_COMMAND_NAME_BYTES_MAX;
}

bool records_is_app(struct record_access *records, struct bytes id)
{
    return account_is_id(id) && records_get(records, RECORD_KEY(app_record, id)).size > 0;
}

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
