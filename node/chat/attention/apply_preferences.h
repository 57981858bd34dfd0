/* Changes preferences (preferences.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_PREFERENCES_H
#define RAFTOGRAM_CHAT_APPLY_PREFERENCES_H

#include "chat/apply_record_access.h"

/* Applies a COMMAND_SET_PREFERENCE. */
[[nodiscard]] int apply_set_preference(struct chat *chat, const struct command *command,
                                       struct command_result *out);

/* Removes all preferences of a user: at most PREFERENCES_MAX + 1 records. */
void records_forget_preferences(struct record_access *records, struct bytes user_id);

#endif
