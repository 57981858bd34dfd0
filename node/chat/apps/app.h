/* Apps and their commands. An app is a bot for which an admin has called SetCommands. It stays one
 * until it is erased. A disabled app keeps its records, so check its account as well. */
#ifndef RAFTOGRAM_CHAT_APP_H
#define RAFTOGRAM_CHAT_APP_H

#include "chat/accounts/account.h"

#define APPS_MAX 100
#define APP_COMMANDS_MAX 50
#define APP_COMMAND_NAME_BYTES_MAX 32
#define APP_COMMAND_TEXT_BYTES_MAX 256 /* of a hint, and of a description */
#define APP_COMMANDS_BYTES_MAX 8192    /* of one app's list, which is its share of ListCommands */

struct chat;
struct record_access;

struct app {
    struct bytes commands; /* a list (account.h): the name, hint and description of each */
};
RECORD_TYPE(app_record, struct app, struct bytes bot_id);
/* The id of the bot that has the command. */
RECORD_TYPE(app_command_record, struct bytes, struct bytes name);

/* The texts are terminated. */
struct app_command {
    struct bytes name;
    struct bytes hint;
    struct bytes description;
};
/* Takes the next one from the front of a list. Returns false at the end. */
bool app_command_next(struct bytes *list, struct app_command *out);
/* True for [a-z0-9][a-z0-9_-]{0,31}. */
bool app_is_command_name(struct bytes name);
/* True for a whole list within the limits, whose names ascend. */
bool app_is_command_list(struct bytes list);

/* The value of a COMMAND_APPS, which replaces a bot's commands. */
struct app_change {
    struct bytes bot_id;
    uint64_t is_by_admin; /* otherwise by the bot, which must be an app already */
    struct bytes commands;
};
#define APP_CHANGE_BYTES_MAX (APP_COMMANDS_BYTES_MAX + ACCOUNT_ID_BYTES_MAX + 32)
void app_change_encode(const struct app_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int app_change_decode(struct bytes value, struct app_change *out);

/* ---- lookups, which take any bytes as an id or a name ---- */

/* In apply. Returns the id of the command's bot; empty if there is no such command. */
struct bytes records_find_command(struct record_access *records, struct bytes name);

/* On any thread. Both return ERR_NOT_FOUND for "no". Errors: also ERR_CORRUPT, ERR_IO, ERR_NOMEM.
 */
[[nodiscard]] int chat_find_app(struct chat *chat, struct bytes id);
/* Appends the id of the command's bot to `bot_id`. */
[[nodiscard]] int chat_find_command(struct chat *chat, struct bytes name, struct buf *bot_id);

#endif
