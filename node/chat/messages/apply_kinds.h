/* Replies, edits, deletions, reactions and read marks: what a message changes beside its own row.
 * For apply.c alone, with the chat's lock held.
 *
 * The changes wait in the applier until the whole command has succeeded. Records hold what is
 * looked up by target: the edits of a message, who reacted with what, how far a reader has read. */
#ifndef RAFTOGRAM_CHAT_APPLY_KINDS_H
#define RAFTOGRAM_CHAT_APPLY_KINDS_H

#include "chat/apply_base.h"

/* Whether the message may change what somebody else wrote. Only an author destroys earlier texts.
 */
bool apply_may_moderate(const struct command *message);

/* Checks a message that is the channel's next one, and prepares its changes. `*outcome` says
 * whether it may be stored. `*repeated` is set if it repeats a reaction. `*target` is
 * a new reference if it has one, in every case. */
int apply_prepare_kind(struct chat *chat, struct overlay_channel *channel,
                       const struct command *command, enum command_outcome *outcome,
                       uint64_t *repeated, struct message **target);
/* `*out` is a new reference to a message as the command has left it so far.
 * Errors: ERR_NOT_FOUND (also: it was trimmed), those of the store. */
int apply_find_target(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                      struct message **out);
/* The same for the message's latest edit, if it has one. */
[[nodiscard]] int apply_find_latest_version(struct chat *chat, struct overlay_channel *channel,
                                            uint64_t sequence, struct message **out);
/* Prepares that a stored message, as apply_find_target() has it, loses its content: to
 * `replacement`, or with NULL as by a deletion. A hold gets a copy, unless
 * holds_have_copied_too_much(). The command must change the channel. */
int apply_replace_message(struct chat *chat, const struct overlay_channel *channel,
                          const struct message *message, struct message *replacement);
/* Prepares what a DELETE of the message would do. It may also be an edit, or a deletion. The
 * command must change the channel. */
int apply_prepare_erasure(struct chat *chat, struct overlay_channel *channel,
                          const struct message *message);
/* Makes the prepared changes; cannot fail. The command's messages are stored. */
void apply_settle_changes(struct chat *chat);
void apply_drop_changes(struct chat *chat);
/* The second drops the changes of records that were prepared since the first, and counts them.
 * Errors: ERR_NOMEM. */
const struct list *apply_savepoint(const struct chat *chat);
int apply_roll_back(struct chat *chat, const struct list *savepoint, size_t *count);

/* Notes that the channel's life is over, and its records are left over. Errors: ERR_NOMEM. */
int apply_note_end(struct chat *chat, const struct overlay_channel *channel);
/* These remove a record, and those of a list as in TRIM_CHANNELS. Errors: ERR_NOMEM. */
int apply_drop_record(struct chat *chat, struct bytes key);
int apply_drop_records(struct chat *chat, struct bytes keys);

int apply_mark_read(struct chat *chat, const struct command *command, struct command_result *out);

#endif
