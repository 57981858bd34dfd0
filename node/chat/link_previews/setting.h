/* Whether outside links may have previews. */
#ifndef RAFTOGRAM_CHAT_LINK_PREVIEWS_SETTING_H
#define RAFTOGRAM_CHAT_LINK_PREVIEWS_SETTING_H

#include "chat/records/record.h"

struct chat;
struct record_access;

/* The record, which is absent until an admin has decided, and the value of a
 * COMMAND_LINK_PREVIEWS. */
struct link_previews_setting {
    uint64_t is_enabled;
};
RECORD_TYPE(link_previews_record, struct link_previews_setting, void);

/* For apply. */
bool records_has_link_previews(struct record_access *records);
/* Any thread that may read the store. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int chat_has_link_previews(struct chat *chat, bool *out);

/* Appends the whole command. */
void link_previews_encode_command(bool is_enabled, struct buf *out);

#endif
