/* What the rest of apply calls of attention. With the chat's lock held, and the channel pinned.
 * Only records change, so nothing happens unless the whole command succeeds. */
#ifndef RAFTOGRAM_CHAT_APPLY_ATTENTION_H
#define RAFTOGRAM_CHAT_APPLY_ATTENTION_H

#include "chat/channels/apply_access.h"

#include <string.h>

/* True for a command of attention's format from a caller who is logged in. */
static inline bool command_is_of_person(const struct command *command)
{
    static const uint8_t nobody[ACCOUNT_KEY_BYTES];
    bool has_sender = command->sender_id.size > 0;
    return (command->kind == COMMAND_ATTEND || command->kind == COMMAND_CHANGE_JOINS ||
            command->mentions.size > 0 ||
            (command->kind == COMMAND_CREATE_CHANNEL && has_sender)) &&
           (has_sender || memcmp(command->guard.subject, nobody, sizeof(nobody)) != 0);
}

/* ---- apply_attend.c ---- */

[[nodiscard]] int apply_attend(struct chat *chat, const struct command *command,
                               struct command_result *out);

/* ---- apply_join_change.c ---- */

[[nodiscard]] int apply_join_change(struct chat *chat, const struct command *command,
                                    struct command_result *out);

/* ---- apply_upkeep.c ---- */

[[nodiscard]] int apply_upkeep(struct chat *chat, const struct command *command,
                               struct command_result *out);
/* For somebody who is removed from a private channel. */
void attention_note_departure(struct record_access *records, struct bytes member_id);

/* The same for a command that itself needs COMMAND_UPKEEP_FORMAT. */
void attention_order_sweep(struct record_access *records, struct bytes user_id);

/* ---- apply_joins.c ---- */

/* Takes one step of turning the read marks of older releases into joins, before any other change
 * of the command. */
[[nodiscard]] int attention_migrate_joins(struct chat *chat);
/* For a public channel that is about to be created. `deleted` is its predecessor, or NULL. */
[[nodiscard]] int attention_note_creator(struct chat *chat, uint64_t life, struct bytes id,
                                         struct overlay_channel *deleted, struct bytes creator_id);
/* For a new member of a private channel. */
void attention_note_member(struct record_access *records, const struct overlay_channel *channel,
                           struct bytes member_id);
/* Has a new account start with an empty inbox. */
void attention_note_account(struct record_access *records, struct bytes user_id,
                            bool joins_defaults);
/* One bounded step of removing an erased reader's joins and inbox. True: nothing is left. */
bool attention_forget_reader(struct record_access *records, struct bytes user_id);

/* ---- apply_threads.c ---- */

/* Creates a deleted message that stands in for the trimmed root of a thread that still has replies.
 * Errors: ERR_NOT_FOUND (there is no such thread), ERR_NOMEM, those of the store. */
[[nodiscard]] int attention_find_gone_root(struct chat *chat, struct overlay_channel *channel,
                                           uint64_t sequence, struct message **out);

/* ---- apply_recipients.c ---- */

/* For a message that is about to be the channel's next one. `target` may be NULL. Fills in
 * thread_sequence and is_thread_only, and leaves only accounts in `mentions`, followed by the
 * groups (store/message.h). That is then a view of `memory`. */
[[nodiscard]] int attention_note_message(struct chat *chat, struct overlay_channel *channel,
                                         struct command *message, const struct message *target,
                                         struct buf *memory, enum command_outcome *outcome);
/* Removes a message that is being deleted from pins, inboxes and its thread's count. */
[[nodiscard]] int attention_note_deletion(struct chat *chat, struct overlay_channel *channel,
                                          const struct message *target);
/* After a reader's mark in the channel has moved. */
[[nodiscard]] int attention_note_mark(struct chat *chat, struct overlay_channel *channel,
                                      struct bytes reader_id, uint64_t mark);
/* Before a stale record is dropped: removes what depends on it. */
[[nodiscard]] int attention_note_drop(struct chat *chat, struct bytes key);

#endif
