/* Applies what happens to webhooks (hook.h). For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_HOOKS_H
#define RAFTOGRAM_CHAT_APPLY_HOOKS_H

#include "chat/apply_record_access.h"
#include "chat/hooks/hook.h"

/* The message that a HOOK_POST is to store. */
struct hook_post {
    struct overlay_channel *channel; /* not pinned; NULL: the command stores no message */
    struct command message;          /* has views of the command, and of `author` */
    char author[sizeof(HOOK_AUTHOR_PREFIX) + HOOK_NAME_BYTES_MAX];
};

/* Applies the command, except that the caller stores the message of a post. */
[[nodiscard]] int apply_hook(struct chat *chat, const struct command *command,
                             struct hook_post *post, enum command_outcome *outcome);
[[nodiscard]] int apply_global_hook(struct chat *chat, const struct command *command,
                                    struct command_result *out);
/* Removes the hooks of a channel that is deleted. */
[[nodiscard]] int apply_forget_hooks(struct chat *chat, struct overlay_channel *channel);
/* For a channel that is made private, once it has its members. Their incoming hooks get the
 * creator, roles and channel of `heir`, also beyond that creator's share. The others end. */
void records_move_hooks(struct record_access *records, const struct hook *heir);
/* Adds a hook, if it exists, to its creator's holding. */
void records_count_hook(struct record_access *records, const uint8_t *id);
/* Removes a hook if it exists and is of this creator. */
void records_remove_hook_of(struct record_access *records, const uint8_t *id, struct bytes creator);
/* A new owner pauses the hooks of the former one, and may resume others. */
void records_note_new_owner(struct record_access *records, uint64_t life);

/* ---- shared by both commands. `share_max` limits the creator's hooks; 0: no limit ---- */

/* An outgoing hook begins after `sequence`. */
enum command_outcome records_add_hook(struct record_access *records, const uint8_t *id,
                                      const struct hook *hook, uint64_t sequence,
                                      uint64_t share_max);
/* Gives the hook the creator and the URL of `adopted`. */
enum command_outcome records_adopt_hook(struct record_access *records, const uint8_t *id,
                                        const struct hook *hook, struct hook adopted,
                                        uint64_t share_max);
enum command_outcome records_take_hook_reports(struct record_access *records, struct bytes list);

#endif
