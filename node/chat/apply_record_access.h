/* Reads and writes the records of accounts and private channels during one command. For the files
 * of apply, with the chat's lock held.
 *
 * The first error stays in `rc`. After it, reads find nothing and writes do nothing, so the caller
 * checks once, at the end. What is read stays valid until records_finish(). */
#ifndef RAFTOGRAM_CHAT_APPLY_RECORD_ACCESS_H
#define RAFTOGRAM_CHAT_APPLY_RECORD_ACCESS_H

#include "chat/accounts/account.h"
#include "chat/apply_base.h"

struct record_access {
    struct chat *chat;
    uint64_t index;
    uint64_t now_ms;
    int rc;
    struct buf *kept;
    size_t kept_count;
    size_t kept_capacity;
};

/* Returns `rc`. */
[[nodiscard]] int records_finish(struct record_access *records);

/* Keeps `rc` unless there is an earlier error. */
void records_fail(struct record_access *records, int rc);

/* Moves `key` to the next record with the prefix, or from an empty key to the first, as they were
 * before this command. `value` may be NULL. Returns false at the end. */
bool records_next(struct record_access *records, struct record_key prefix, struct record_key *key,
                  struct bytes *value);
/* Calls `each` for every record with the prefix, and frees what it has read after each. For the
 * indexes that a new format adds. */
[[nodiscard]] int records_visit_all(struct chat *chat, uint64_t now_ms, struct record_key prefix,
                                    void (*each)(struct record_access *records,
                                                 struct bytes value));
/* Returns an empty value if there is no such record. */
struct bytes records_get(struct record_access *records, struct record_key key);
/* An empty value removes the record. */
void records_put(struct record_access *records, struct record_key key, struct bytes value);
/* The same, and frees the buffer. */
void records_put_buf(struct record_access *records, struct record_key key, struct buf *value);

/* RECORDS_GET(records, out, type, parts...) decodes a record into `out`. An absent one is all zero.
 */
#define RECORDS_GET(records, out, ...) \
    records_get_value((records), RECORD_TYPED(out, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
/* The same, but returns false if it is absent, and then leaves `out` as it is. */
#define RECORDS_FIND(records, out, ...) \
    records_find_value((records), RECORD_TYPED(out, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
/* RECORDS_PUT(records, value, type, parts...) encodes and writes a struct. NULL removes the record.
 */
#define RECORDS_PUT(records, value, ...) \
    records_put_value((records), RECORD_TYPED(value, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
void records_get_value(struct record_access *records, const struct record_type *type, void *out,
                       struct record_key key);
bool records_find_value(struct record_access *records, const struct record_type *type, void *out,
                        struct record_key key);
void records_put_value(struct record_access *records, const struct record_type *type,
                       const void *value, struct record_key key);

/* Call it for a restriction (restrictions/restrictions.h). A needless call only costs a backup. */
static inline void records_note_restriction(const struct record_access *records)
{
    atomic_store(&records->chat->restriction_index, apply_index(records->chat));
}

/* ---- accounts ---- */

/* True once a leaver's credentials end for good, their names go to a new account, and groups take
 * away only what they gave. */
static inline bool records_has_identity_rules(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_EVIDENCE_FORMAT;
}

bool records_get_account(struct record_access *records, struct bytes id, struct account *out);
/* True from the beginning of an erasure on. A record that is written later would outlast it. */
bool records_is_erased(struct record_access *records, struct bytes id);
/* The same for older kinds of commands, which refuse an erased id only from format 12 on. */
bool records_refuses_erased(struct record_access *records, struct bytes id);
/* Also updates the indexes of names and addresses, and the counts of roles. `before` is NULL for a
 * new account. */
void records_put_account(struct record_access *records, const struct account *before,
                         const struct account *after);
/* Returns how many enabled accounts have the role. */
uint64_t records_count_role(struct record_access *records, struct bytes role);

/* ---- the indexes of accounts/addresses.h, which follow accounts and tokens by themselves ---- */

static inline bool records_has_address_indexes(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT;
}

void records_index_address(struct record_access *records, const struct account *account,
                           bool is_added);
void records_index_invite(struct record_access *records, const struct account_token *token,
                          bool is_added);

/* ---- standings ---- */

struct account_standing records_get_standing(struct record_access *records, struct bytes subject);
/* Tells every node's dispatch to look at the subject again. */
void records_put_standing(struct record_access *records, struct bytes subject,
                          const struct account_standing *standing);
/* Fails the subject's commands that were authorized before this one. */
void records_restrict(struct record_access *records, struct bytes subject);

/* ---- tokens ---- */

static inline bool records_is_expired(const struct record_access *records, uint64_t expires_ms)
{
    return expires_ms != 0 && expires_ms <= records->now_ms;
}

/* True once tokens follow accounts/origins.h. */
static inline bool records_has_origins(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT;
}

/* Adding and ending a token do this by themselves. */
void records_index_origins(struct record_access *records, const struct account_token *token,
                           bool is_added);
/* True while its creator or its sponsor is disabled. */
bool records_is_token_paused(struct record_access *records, const struct account_token *token);
/* Also finds an expired one. */
bool records_get_token(struct record_access *records, const uint8_t id[ACCOUNT_KEY_BYTES],
                       struct account_token *out);
/* Replaces a token that exists. */
void records_put_token(struct record_access *records, const struct account_token *token);
/* Adds a token, after removing its owner's expired ones. False: the owner has too many of this
 * kind. A session replaces the oldest instead. */
bool records_add_token(struct record_access *records, const struct account_token *token);

/* Which of an owner's tokens end. Zeroed: all. */
struct records_choice {
    uint8_t kind;          /* only those of this kind */
    const uint8_t *only;   /* only the one with this id */
    const uint8_t *except; /* not the one with this id */
};
void records_end_tokens(struct record_access *records, struct bytes owner,
                        struct records_choice choice);
/* Ends the push subscriptions of the chosen sessions, also of expired ones. Ending the tokens does
 * this too. */
void records_end_push(struct record_access *records, struct bytes owner,
                      struct records_choice choice);

#endif
