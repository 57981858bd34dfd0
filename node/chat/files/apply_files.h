/* Applies what happens to files (file.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_FILES_H
#define RAFTOGRAM_CHAT_APPLY_FILES_H

#include "chat/apply_record_access.h"

[[nodiscard]] int apply_file(struct chat *chat, const struct command *command,
                             struct command_result *out);
/* Attaches the files of `message`, which becomes the next one of the pinned channel, and appends
 * them to `list` (store/message_files.h). */
[[nodiscard]] int apply_attach_files(struct chat *chat, const struct overlay_channel *channel,
                                     const uint8_t sender[ACCOUNT_KEY_BYTES],
                                     const struct command *message, struct buf *list,
                                     enum command_outcome *outcome);
/* Keeps them for a scheduled message. False: one could not be attached in the pinned channel. */
bool records_hold_files(struct record_access *records, struct bytes ids,
                        const struct overlay_channel *channel,
                        const uint8_t sender[ACCOUNT_KEY_BYTES], uint64_t scheduled_id);
/* Makes them unbound uploads of this moment. */
void records_release_files(struct record_access *records, struct bytes ids, uint64_t scheduled_id);
/* Makes an attached file FILE_PRESERVED. */
void records_preserve_file(struct record_access *records, const uint8_t *id);

/* These two do nothing if there is no such file. The first adds it to its uploader's holding. The
 * second frees its quota, and leaves its chunks to the leader's sweep. */
void records_count_file(struct record_access *records, const uint8_t *id);
void records_discard_file(struct record_access *records, const uint8_t *id);
/* Discards a file of this owner that no message has. */
void records_discard_upload_of(struct record_access *records, const uint8_t *id,
                               const uint8_t owner[ACCOUNT_KEY_BYTES]);
/* As apply_attach_files() for an imported message, whose author becomes their owner. False: one of
 * them cannot be attached, and nothing has changed. */
bool records_attach_for_author(struct record_access *records, const struct overlay_channel *channel,
                               const uint8_t sender[ACCOUNT_KEY_BYTES],
                               const struct command *message, struct buf *list);

#endif
