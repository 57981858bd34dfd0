/* Whom a guest can find: their *contacts*, who have joined one of their public channels or are
 * members of one of their private ones. The cost of listing them depends on those channels.
 *
 * A search runs in slices, on a reader's thread. SetGuest is with the other methods of accounts. */
#ifndef RAFTOGRAM_SERVICES_GUESTS_H
#define RAFTOGRAM_SERVICES_GUESTS_H

#include "chat/accounts/account.h"
#include "dispatch/handler.h"

#define CONTACTS_PAGE_MAX 1000
#define CONTACTS_SIFTED_MAX 128

/* A position among the caller's channels. Zeroed: before the first. */
struct contact_cursor {
    bool skips_direct;
    size_t public_count; /* that are done */
    char private_id[PRIVATE_ID_BYTES + 1];
};

/* Zero it, and set `after`. */
struct contact_page {
    const char *after;
    struct contact_cursor cursor;
    size_t count;
    char ids[CONTACTS_PAGE_MAX][ACCOUNT_ID_BYTES_MAX + 1]; /* ascending; the guest is among them */
    /* For contacts_sift(): */
    char *sifted[CONTACTS_SIFTED_MAX];
    size_t found_count;
};

/* Runs one slice of finding the first contacts after an id, for a call of a guest.
 * Errors: ERR_BUSY (call it again), those of the store. */
[[nodiscard]] int contacts_list(const struct work *work, struct contact_page *page);

/* Runs one slice of reducing a page of up to CONTACTS_SIFTED_MAX ids to the contacts among them.
 * Its cost does not depend on the size of any channel. Errors: as contacts_list(). */
[[nodiscard]] int contacts_sift(const struct work *work, struct contact_page *page);

/* Runs one slice of finding the contacts among `ids`, which it moves to the front. `*found_count`
 * is 0 at first. Errors: as contacts_list(). */
[[nodiscard]] int contacts_find(const struct work *work, struct contact_cursor *cursor, char **ids,
                                size_t count, size_t *found_count);

/* For work->start of a guest's command: submits it if all of `ids` are contacts. They are at most
 * CONVERSATION_DIRECT_MAX, and last as long as the call. */
void contacts_submit_for(struct work *work, char *const *ids, size_t count);

/* For a prepare() whose command makes apply search the caller's contacts, if that is a guest. */
void contacts_expect_search(struct work *work);

/* Returns 0 if the person is in the channel. Any thread.
 * Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int contacts_find_in(struct chat *chat, const struct channel_info *channel,
                                   struct bytes id);

/* ---- known_people.c, for a read(): a guest may see the names and pictures of their contacts, and
 * of the authors of readable messages that the request names ---- */

#define KNOWN_PEOPLE_MAX 1000
#define KNOWN_SEQUENCES_MAX 1000

struct known_query {
    char *const *ids;
    size_t count;
    const char *channel_id; /* one that the guest cannot read has no messages */
    const uint64_t *sequences;
    size_t sequence_count;
};

/* Searches in slices, and then runs `then`, or ends the call with an error. For a caller who is no
 * guest, `then` runs at once. Copies the query, and replaces work->kept. */
void known_people_find(struct work *work, const struct known_query *query,
                       void (*then)(struct work *work));

/* For `then`. `*sequence` is that of the message by which the person is known, or 0 if none is
 * needed. */
bool known_people_has(const struct work *work, const char *id, uint64_t *sequence);

#endif
