/* Reads and checks lists of commands. */
#include "chat/apps/app.h"

bool app_command_next(struct bytes *list, struct app_command *out)
{
    struct bytes rest = *list;
    const bool is_whole = account_list_next(&rest, &out->name) &&
                          account_list_next(&rest, &out->hint) &&
                          account_list_next(&rest, &out->description);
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

static bool is_text(struct bytes text)
{
    return text.size <= APP_COMMAND_TEXT_BYTES_MAX && bytes_is_utf8(text);
}

bool app_is_command_list(struct bytes list)
{
    struct bytes rest = list;
    struct bytes previous = bytes_of_text("");
    size_t count = 0;
    for (struct app_command command; app_command_next(&rest, &command); count++) {
        if (!app_is_command_name(command.name) || bytes_compare(previous, command.name) >= 0 ||
            !is_text(command.hint) || !is_text(command.description)) {
            return false;
        }
        previous = command.name;
    }
    return rest.size == 0 && count <= APP_COMMANDS_MAX && list.size <= APP_COMMANDS_BYTES_MAX;
}
