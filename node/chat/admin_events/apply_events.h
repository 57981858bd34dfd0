/* The parts of admin events that depend on the state: whether a call is one, and what it changes.
 * For the files of apply. Call these before a channel changes; a refusal drops what they write. */
#ifndef RAFTOGRAM_CHAT_APPLY_EVENTS_H
#define RAFTOGRAM_CHAT_APPLY_EVENTS_H

#include "chat/admin_events/admin_event.h"
#include "chat/apply_record_access.h"

static inline bool events_have_details(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT;
}

/* Before the command runs: stores the event that it carries, unless that is left to one of the
 * functions below or the call turns out to be none. */
void events_note_command(struct record_access *records, const struct command *command,
                         struct admin_event event);
void events_note_new_account(struct record_access *records, const struct command *command,
                             const struct account *account);
/* For a call whose event was left to apply. One that is `frequent` counts toward its actor's share,
 * so that it evicts no other admin's events. */
void events_note_change(struct record_access *records, const struct command *command,
                        struct bytes target, const char *detail, bool is_frequent);
/* The person has gained or lost the channel, which is an event if they are a guest. `count` begins
 * at 0 for each command. */
void events_note_membership(struct record_access *records, const struct command *command,
                            struct bytes stored_id, struct bytes user_id, uint64_t *count);
/* An event if the command's retention is shorter in any respect. Errors: those of the store. */
[[nodiscard]] int events_note_retention(struct chat *chat, const struct command *command,
                                        const struct store_retention *before);

#endif
