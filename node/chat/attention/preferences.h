/* Preferences: small texts that clients keep for their user, by a key of their own choice. */
#ifndef RAFTOGRAM_CHAT_PREFERENCES_H
#define RAFTOGRAM_CHAT_PREFERENCES_H

#include "chat/accounts/account.h"

#define PREFERENCES_MAX 256 /* of one subject */
#define PREFERENCE_KEY_BYTES_MAX 256
#define PREFERENCE_VALUE_BYTES_MAX 4096
#define PREFERENCE_ID_BYTES ACCOUNT_KEY_BYTES

struct chat;

struct preference {
    struct bytes key;
    struct bytes value;
};
/* Its id is the start of a SHA-256 of its key. */
RECORD_TYPE(preference_record, struct preference, const uint8_t subject[ACCOUNT_KEY_BYTES],
            const uint8_t id[PREFERENCE_ID_BYTES]);
/* The ids of the subject's preferences, ascending. */
RECORD_TYPE(preference_list_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES]);

/* Calls `each` for the subject's preferences, in no useful order. The views are valid during the
 * call. A result other than 0 ends the walk, and is returned. Any thread.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
typedef int (*chat_preference_fn)(void *context, const struct preference *preference);
[[nodiscard]] int chat_walk_preferences(struct chat *chat, struct bytes subject,
                                        chat_preference_fn each, void *context);

#endif
