/* What the files of restrictions_carry() share. They change the store as apply would: by a command
 * where there is one, and otherwise by an *edit*, which counts as a log entry too. */
#ifndef RAFTOGRAM_CHAT_CARRY_H
#define RAFTOGRAM_CHAT_CARRY_H

#include "chat/apply_record_access.h"
#include "chat/restrictions/restrictions.h"

/* The first error stays in `rc`. After it, reads find nothing and changes do nothing. */
struct carry {
    struct chat *chat;
    struct later_state *later;
    const struct carry_options *options;
    uint64_t first_index;   /* of the earlier backup */
    struct command command; /* that apply sees during an edit */
    bool has_begun;         /* to change the store */
    int rc;
};

/* Keeps `rc` unless there is an earlier error, or it is ERR_NOT_FOUND. Returns true for 0. */
bool carry_check(struct carry *carry, int rc);
/* As chat_next_record(), but false at the end. */
bool carry_next(struct carry *carry, struct record_key prefix, struct record_key *key,
                struct buf *value);
/* Applies and finishes `entry`. Returns false if it was refused. */
bool carry_apply(struct carry *carry, struct buf *entry);
/* The same for a step of a leader's job, which may be empty. A refusal is an error, since the job
 * would repeat the step for ever. */
void carry_apply_step(struct carry *carry, struct buf *entry);
/* Between these two the chat's lock is held, so only the functions of apply may read. */
struct record_access carry_begin_edit(struct carry *carry);
void carry_end_edit(struct carry *carry, struct record_access *records);
/* The format gives the `text`. */
void carry_report(struct carry *carry, struct restriction restriction, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* For "%.*s". */
#define CARRY_TEXT(bytes) (int)(bytes).size, (const char *)(bytes).data

/* False if the later backup has no such account. */
bool carry_find_later_account(struct carry *carry, struct bytes user_id, struct account *out);

#endif
