/* The words that people want to be notified of, as the log and the store hold them. They are stored
 * as they were typed, and each node folds them by its own version of Unicode. */
#ifndef RAFTOGRAM_CHAT_KEYWORDS_H
#define RAFTOGRAM_CHAT_KEYWORDS_H

#include "chat/notifications/notifications.h"

#define KEYWORDS_MAX 20
#define KEYWORD_BYTES_MAX 64
#define KEYWORDS_BYTES_MAX ((size_t)KEYWORDS_MAX * (KEYWORD_BYTES_MAX + 1))
#define KEYWORD_CHANGES_MAX 128

struct keywords {
    struct bytes words; /* a list (chat/accounts/account.h) */
};
RECORD_TYPE(keywords_record, struct keywords, const struct reader_key *reader);

bool keywords_are_valid(struct bytes words);

/* Lets a copy in memory follow the records without reading all of them again. */
struct keyword_changes {
    uint64_t count;       /* of all changes so far */
    struct bytes readers; /* a struct reader_key for each of the latest, oldest first */
};
RECORD_TYPE(keyword_changes_record, struct keyword_changes, void);

/* ---- the value of a COMMAND_KEYWORDS: a SetNotifications that has keywords ---- */

struct keywords_change {
    struct language_change settings;
    uint64_t has_language; /* otherwise the stored one stays */
    struct bytes words;
};

/* Appends the whole command. */
void keywords_encode_command(const struct keywords_change *change, struct buf *out);
void keywords_change_encode(const struct keywords_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int keywords_change_decode(struct bytes value, struct keywords_change *out);

#endif
