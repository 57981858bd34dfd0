/* What the commands of channels record about names (names.h). For the files of apply, with the
 * chat's lock held. Errors: those of the store. */
#ifndef RAFTOGRAM_CHAT_APPLY_NAMES_H
#define RAFTOGRAM_CHAT_APPLY_NAMES_H

#include "chat/apply_record_access.h"

struct name_binding;

/* Before the first command of NAMES_FORMAT. */
[[nodiscard]] int names_begin_offsets(struct chat *chat);
/* An admin gives the channel this name, or creates it without one. If it exists, it must be pinned.
 */
[[nodiscard]] int names_approve(struct chat *chat, uint64_t life, struct bytes stored_id,
                                struct bytes name);
/* An admin adds this user to a pinned channel, also if they are in it already, or removes them. */
void names_note_member(struct record_access *records, const struct overlay_channel *channel,
                       struct bytes user_id, bool is_added);
/* Also writes its copy. NULL removes both. */
void names_put_binding(struct record_access *records, const struct name_binding *binding,
                       const uint8_t bot[ACCOUNT_KEY_BYTES], struct bytes digest);
[[nodiscard]] int names_forget_channel(struct chat *chat, struct overlay_channel *channel);

#endif
