/* What the other commands ask of the holds, and tell them. For the files of apply, with the chat's
 * lock held. All may read the store, so the channel must be pinned. */
#ifndef RAFTOGRAM_CHAT_HOLDS_APPLY_COVERAGE_H
#define RAFTOGRAM_CHAT_HOLDS_APPLY_COVERAGE_H

#include "chat/apply_record_access.h"
#include "chat/holds/coverage.h"

/* True once holds search the past, and keep what retention trims and what bots replace. */
static inline bool holds_keep_evidence(const struct chat *chat)
{
    return chat->applier.working.command_format >= COMMAND_EVIDENCE_FORMAT;
}

/* Whatever destroys a message, a version or an attached file asks this first. */
[[nodiscard]] int holds_cover(struct chat *chat, uint64_t life, bool *is_covered);
/* The same. True after an error. */
bool records_is_covered(struct record_access *records, uint64_t life);
/* The same for a command that fails then: it sets COMMAND_ON_HOLD. Pins the channel itself. */
[[nodiscard]] int holds_refuse(struct chat *chat, struct overlay_channel *channel,
                               enum command_outcome *outcome);

/* Marks an attached file to be discarded once no hold covers its channel. False if none does. */
bool holds_defer_file(struct record_access *records, const uint8_t *id);

bool records_is_on_hold(struct record_access *records, struct bytes user_id);

/* The person writes in the channel. */
[[nodiscard]] int holds_note_writer(struct chat *chat, uint64_t life, struct bytes user_id);
/* The person enters or leaves the channel. */
void holds_note_member(struct record_access *records, uint64_t life,
                       const struct reader_key *reader);
/* The same, without asking whether there is any hold. */
void holds_put_trace(struct record_access *records, uint64_t life, const struct reader_key *reader);

#endif
