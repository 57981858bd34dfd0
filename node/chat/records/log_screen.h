/* Keeps the end of the log from widening anybody's access in a store that has lost records.
 *
 * The log has commands, but not their results. Without a record, a grant that was refused may
 * succeed, and a revocation that succeeded may be refused. Apply must not know of this, because
 * every release has to get the same result from a command. So the entries are screened around it.
 */
#ifndef RAFTOGRAM_CHAT_LOG_SCREEN_H
#define RAFTOGRAM_CHAT_LOG_SCREEN_H

#include "chat/chat.h"
#include "chat/records/record.h"
#include "store/gaps.h"

struct log_screen_keys {
    struct record_key *items;
    size_t count;
    size_t capacity;
};

/* Starts zeroed. The caller sets the first four members. */
struct log_screen {
    void (*report)(void *context, struct bytes line);
    void *context;
    bool has_unnamed_losses; /* any record in the gaps may be lost */
    struct store_gaps gaps;

    struct log_screen_keys damaged;
    struct log_screen_keys lost;    /* those of them that are not derived */
    struct log_screen_keys owners;  /* members whose ownership the store lacks */
    bool has_gaps_to_close;         /* the repair needs the gaps */
    struct log_screen_keys revoked; /* to be removed; an account only loses its password */
    struct buf to_archive;          /* see struct checker_options */
    struct buf to_trash;            /* channel ids, as a list (account.h) */
    struct buf passed_on;           /* lives of channels that may have gone to a lost member */
    struct buf reset_links;         /* see screen_accounts.c */
    struct chat *chat;
    uint64_t index; /* these two: of the current entry */
    struct buf replacement;
    int rc;
};

void log_screen_finish(struct log_screen *screen);
/* Takes the key of a damaged record that was not corrected. Errors: ERR_NOMEM. */
[[nodiscard]] int log_screen_note_loss(struct log_screen *screen, struct bytes key);
/* Follows the last loss. The damage may be in the key, so another record between the same neighbors
 * may be the lost one. Narrows the gaps to the types that such a key fits. Errors: ERR_NOMEM. */
[[nodiscard]] int log_screen_narrow_gaps(struct log_screen *screen);
/* Notes whose the reset links are, before the repair removes some. Errors: those of the store. */
[[nodiscard]] int log_screen_read_links(struct log_screen *screen, struct store *store);
/* Adds the lost members that the membership index names to `lost`, and notes the owners, before the
 * repair removes both traces. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int log_screen_read_members(struct log_screen *screen, struct store *store);
bool log_screen_is_needed(const struct log_screen *screen);

/* These report each entry whose effect may differ from the original one. All earlier entries must
 * be published. Errors: ERR_NOMEM, those of the store. */

/* May replace the next entry's data, until the next call. Without data, the entry is a no-op. */
[[nodiscard]] int log_screen_entry(struct log_screen *screen, struct chat *chat,
                                   struct bytes *data);
/* For that entry, after apply. */
[[nodiscard]] int log_screen_take_result(struct log_screen *screen, struct bytes data,
                                         const struct command_result *result);
/* Carries out the doubtful revocations. If one had been refused, doing so earlier would fail the
 * commands after it. Call it after the last flush, and before checker_repair_after_log(). */
[[nodiscard]] int log_screen_revoke(struct log_screen *screen, struct store *store);

#endif
