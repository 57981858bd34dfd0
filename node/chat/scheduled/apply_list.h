/* Changes a person's list of scheduled messages, with its index, count and files. For the files of
 * apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_SCHEDULED_APPLY_LIST_H
#define RAFTOGRAM_CHAT_SCHEDULED_APPLY_LIST_H

#include "chat/apply_record_access.h"
#include "chat/scheduled/scheduled.h"

/* False: the list is full. */
bool scheduled_add(struct record_access *records, const uint8_t *subject, uint64_t id,
                   const struct scheduled *scheduled, const struct scheduled_content *content);
/* Its files become fresh uploads, which the command can attach or hold again. */
void scheduled_remove(struct record_access *records, const uint8_t *subject, uint64_t id,
                      const struct scheduled *scheduled);
/* Discards those that the command has not used since. */
void scheduled_discard_files(struct record_access *records, const uint8_t *subject,
                             const struct scheduled *removed);
/* Moves a series to its next time. */
void scheduled_move(struct record_access *records, const uint8_t *subject, uint64_t id,
                    struct scheduled scheduled, uint64_t next_ms);
/* Its time is over, and it stays listed. */
void scheduled_fail(struct record_access *records, const uint8_t *subject, uint64_t id,
                    struct scheduled scheduled, struct bytes failure);

/* None of the person's is sent any more, even if the account is enabled again. */
void scheduled_note_disabling(struct record_access *records, struct bytes user_id);
/* The same for what this API token or login has scheduled. */
void scheduled_note_revocation(struct record_access *records, const struct account_token *token);
/* The same for all but what `kept` has scheduled, which may be NULL. */
void scheduled_note_reset(struct record_access *records, struct bytes user_id,
                          const struct account_token *kept);
void scheduled_note_erasure(struct record_access *records, struct bytes user_id);

#endif
