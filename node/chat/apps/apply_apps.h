/* Changes apps. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_APPS_H
#define RAFTOGRAM_CHAT_APPLY_APPS_H

#include "chat/apply_record_access.h"
#include "chat/apps/app.h"

/* After COMMAND_COMMAND_TAKEN, out->items is a list of the name and the bot that has it. */
#define APP_RESULT_BYTES_MAX 80
[[nodiscard]] int apply_app_change(struct chat *chat, const struct command *command,
                                   struct command_result *out);
/* Decides whether the change is allowed. Appends to `result` only if a command's name is taken. */
enum command_outcome records_check_app(struct record_access *records,
                                       const struct app_change *change, bool is_app,
                                       struct buf *result);
/* Replaces the account's app and its names. NULL removes it, if it is one. */
void records_put_app(struct record_access *records, struct bytes id, const struct app *after);

#endif
